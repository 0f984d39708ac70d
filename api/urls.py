"""The URLs of the API."""

from django.urls import path, register_converter

from api import about, audit, converters, directions, me, openapi, problems, search
from api.authoring import attachments, due_dates, findings, records, schemas, signatures
from api.catalog import topics
from api.change_sets import change_sets
from api.configuration import entries, files, personal_tokens
from api.dead_letters import letters
from api.exporting import exports
from api.file_deliveries import file_deliveries
from api.guide import pages
from api.importing import descriptions, followed_sources, imports, plans, sheets
from api.monitoring import (
    alerts,
    badge,
    failed_tests,
    health,
    metrics,
    observations,
    pacts,
    promises,
    release_checks,
    rendered_files,
    scenario_results,
    synthetic_checks,
)
from api.releases import (
    instances,
    ofrep,
    release_plans,
    releases,
    renderings,
    rollouts,
    schedules,
    served,
    signed_settings,
    spring,
    versions,
    xds,
)
from api.review import readers, threads, verification

register_converter(converters.SlugConverter, "name")
register_converter(converters.VersionConverter, "version")
register_converter(converters.DigestConverter, "digest")
register_converter(converters.TextConverter, "text")
register_converter(converters.RestConverter, "rest")
register_converter(converters.ExtensionConverter, "form")

INTEGRATION = "api/v1/integrations/<name:slug>"
REVISION = f"{INTEGRATION}/revisions/<version:version>"

urlpatterns = [
    path("api/v1/settings", signed_settings.all_settings, name="api-settings-all"),
    path("api/v1/settings/stream", signed_settings.stream, name="api-settings-stream"),
    path("api/v1/settings/<name:slug>", signed_settings.integration_settings, name="api-settings"),
    path("api/v1/instances", instances.InstanceReports.as_view(), name="api-instances"),
    path("api/v1/settings/<name:slug>/as/<name:dialect>", renderings.download, name="api-settings-as"),
    path("api/v1/settings/<name:slug>/as/<name:dialect>/losses", renderings.losses, name="api-settings-losses"),
    path("spring/<str:joined>.<form:form>", spring.file, name="spring-file"),
    path("spring/<str:label>/<str:joined>.<form:form>", spring.file, name="spring-file-of-label"),
    path("spring/<str:name>/<str:profiles>", spring.environment, name="spring"),
    path("spring/<str:name>/<str:profiles>/<path:label>", spring.environment, name="spring-of-label"),
    path("spring/<rest:rest>", spring.not_found, name="spring-nothing"),
    path("ofrep/v1/evaluate/flags", ofrep.BulkEvaluation.as_view(), name="ofrep-flags"),
    path("ofrep/v1/evaluate/flags/<path:key>", ofrep.SingleEvaluation.as_view(), name="ofrep-flag"),
    path("v3/discovery:clusters", xds.discover, {"kind": "clusters"}, name="xds-clusters"),
    path("v3/discovery:routes", xds.discover, {"kind": "routes"}, name="xds-routes"),
    path("api/v1/integrations", records.IntegrationList.as_view(), name="api-integrations"),
    path("api/v1/live-versions", versions.LiveVersionList.as_view(), name="api-live-versions"),
    path(INTEGRATION, records.IntegrationDetail.as_view(), name="api-integration"),
    path(f"{INTEGRATION}/revisions", records.RevisionList.as_view(), name="api-revisions"),
    path(REVISION, records.RevisionDetail.as_view(), name="api-revision"),
    path(f"{REVISION}/findings", records.RevisionFindings.as_view(), name="api-findings"),
    path(f"{REVISION}/submit", records.RevisionSubmit.as_view(), name="api-submit"),
    path(f"{REVISION}/restore", records.RevisionRestore.as_view(), name="api-restore"),
    path(f"{INTEGRATION}/exports/<name:name>", exports.Export.as_view(), name="api-export"),
    path(f"{INTEGRATION}/attachments", attachments.AttachmentList.as_view(), name="api-attachments"),
    path("api/v1/attachments/<digest:digest>", attachments.AttachmentContent.as_view(), name="api-attachment"),
    path(f"{INTEGRATION}/diff", records.Diff.as_view(), name="api-diff"),
    path(f"{INTEGRATION}/descriptions", descriptions.DescriptionList.as_view(), name="api-descriptions"),
    path(f"{INTEGRATION}/descriptions/<name:name>", descriptions.DescriptionDetail.as_view(), name="api-description"),
    path(f"{INTEGRATION}/sources", followed_sources.FollowedSourceList.as_view(), name="api-followed-sources"),
    path(
        f"{INTEGRATION}/sources/<int:key>", followed_sources.FollowedSourceDetail.as_view(), name="api-followed-source"
    ),
    path(
        f"{INTEGRATION}/sources/<int:key>/read", followed_sources.ReadFollowedSource.as_view(), name="api-read-source"
    ),
    path(f"{INTEGRATION}/reviews", records.ReviewList.as_view(), name="api-reviews"),
    path(f"{REVISION}/signature/withdraw", signatures.Withdraw.as_view(), name="api-signature-withdraw"),
    path(f"{REVISION}/due-date", due_dates.ReviewDueDate.as_view(), name="api-due-date"),
    path(f"{REVISION}/readers", readers.ReaderList.as_view(), name="api-readers"),
    path(f"{REVISION}/readers/<text:username>", readers.OneReader.as_view(), name="api-reader"),
    path(f"{REVISION}/looks-good", readers.Agreement.as_view(), name="api-looks-good"),
    path(f"{REVISION}/threads", threads.ThreadList.as_view(), name="api-threads"),
    path(f"{INTEGRATION}/threads/<int:key>/comments", threads.Reply.as_view(), name="api-thread-comments"),
    path(f"{INTEGRATION}/threads/<int:key>/resolve", threads.Resolve.as_view(), name="api-thread-resolve"),
    path(f"{INTEGRATION}/comments/<int:key>", threads.OwnComment.as_view(), name="api-comment"),
    path(f"{INTEGRATION}/releases", releases.ReleaseList.as_view(), name="api-releases"),
    path(f"{INTEGRATION}/releases/roll-back", releases.RollBack.as_view(), name="api-roll-back"),
    path(f"{INTEGRATION}/releases/promote", releases.Promote.as_view(), name="api-promote"),
    path(f"{INTEGRATION}/releases/publish", releases.Publish.as_view(), name="api-publish"),
    path(f"{INTEGRATION}/schedules", schedules.ScheduleRelease.as_view(), name="api-schedules"),
    path(f"{INTEGRATION}/schedules/<int:key>", schedules.ScheduleDetail.as_view(), name="api-schedule"),
    path(f"{INTEGRATION}/schedules/<int:key>/cancel", schedules.CancelSchedule.as_view(), name="api-schedule-cancel"),
    path(f"{INTEGRATION}/release-plan", release_plans.ReleasePlanDetail.as_view(), name="api-release-plan"),
    path(f"{INTEGRATION}/can-release", release_checks.CanRelease.as_view(), name="api-can-release"),
    path(f"{INTEGRATION}/can-retire", release_checks.CanRetire.as_view(), name="api-can-retire"),
    path(f"{INTEGRATION}/scenario-results", scenario_results.ScenarioResultList.as_view(), name="api-scenario-results"),
    path(f"{INTEGRATION}/scenario-results/junit", scenario_results.JunitResults.as_view(), name="api-junit-results"),
    path(f"{INTEGRATION}/failed-tests", failed_tests.FailedTestList.as_view(), name="api-failed-tests"),
    path(f"{INTEGRATION}/failed-tests/dismiss", failed_tests.Dismiss.as_view(), name="api-failed-tests-dismiss"),
    path(f"{INTEGRATION}/file-deliveries", file_deliveries.FileDeliveries.as_view(), name="api-file-deliveries"),
    path(f"{INTEGRATION}/rollouts", rollouts.RolloutList.as_view(), name="api-rollouts"),
    path(f"{INTEGRATION}/rollouts/<int:key>", rollouts.RolloutDetail.as_view(), name="api-rollout"),
    path(f"{INTEGRATION}/rollouts/<int:key>/complete", rollouts.CompleteRollout.as_view(), name="api-rollout-complete"),
    path(
        f"{INTEGRATION}/rollouts/<int:key>/roll-back", rollouts.RollBackRollout.as_view(), name="api-rollout-roll-back"
    ),
    path(f"{INTEGRATION}/overrides", releases.OverrideList.as_view(), name="api-overrides"),
    path(f"{INTEGRATION}/overrides/<int:key>/end", releases.EndOverride.as_view(), name="api-override-end"),
    path(f"{INTEGRATION}/overrides/<int:key>/extend", releases.ExtendOverride.as_view(), name="api-override-extend"),
    path(f"{INTEGRATION}/board", releases.Board.as_view(), name="api-board"),
    path(
        f"{INTEGRATION}/monitoring/<name:rendering>",
        rendered_files.IntegrationMonitoringFile.as_view(),
        name="api-monitoring",
    ),
    path(
        "api/v1/monitoring/<name:rendering>",
        rendered_files.CombinedMonitoringFile.as_view(),
        name="api-monitoring-all",
    ),
    path(f"{INTEGRATION}/pacts", pacts.PactList.as_view(), name="api-pacts"),
    path(f"{INTEGRATION}/pacts/<name:consumer>/<name:provider>", pacts.PactDetail.as_view(), name="api-pact"),
    path(f"{INTEGRATION}/badges/<name:environment>.svg", badge.badge, name="api-badge"),
    path(f"{INTEGRATION}/synthetic-checks", synthetic_checks.SyntheticCheckList.as_view(), name="api-synthetic-checks"),
    path(
        f"{INTEGRATION}/synthetic-checks/<name:environment>/<name:contract>",
        synthetic_checks.SyntheticCheckDetail.as_view(),
        name="api-synthetic-check",
    ),
    path("api/v1/dead-letters", letters.SourceList.as_view(), name="api-dead-letters"),
    path("api/v1/dead-letters/resolved", letters.ResolvedReports.as_view(), name="api-dead-letters-resolved"),
    path("api/v1/dead-letters/<int:key>/letters", letters.LetterList.as_view(), name="api-letters"),
    path("api/v1/dead-letters/<int:key>/search", letters.SearchControl.as_view(), name="api-letter-search"),
    path("api/v1/dead-letters/<int:key>/redrives", letters.RedriveList.as_view(), name="api-redrives"),
    path("api/v1/dead-letters/letters/<int:key>", letters.LetterDetail.as_view(), name="api-letter"),
    path("api/v1/redrives/<int:key>", letters.RedriveDetail.as_view(), name="api-redrive"),
    path("api/v1/observations", observations.ObservationList.as_view(), name="api-observations"),
    path("api/v1/alerts", alerts.AlertWebhook.as_view(), name="api-alerts"),
    path(f"{INTEGRATION}/promises", promises.PromiseList.as_view(), name="api-promises"),
    path(f"{INTEGRATION}/alerts", alerts.AlertList.as_view(), name="api-integration-alerts"),
    path("api/v1/findings", findings.LandscapeFindings.as_view(), name="api-landscape-findings"),
    path("api/v1/search", search.Search.as_view(), name="api-search"),
    path("api/v1/import", imports.Import.as_view(), name="api-import"),
    path("api/v1/import/landscape", sheets.LandscapeImport.as_view(), name="api-landscape-import"),
    path("api/v1/plan", plans.Plan.as_view(), name="api-plan"),
    path("api/v1/apply", plans.Apply.as_view(), name="api-apply"),
    path("api/v1/change-sets", change_sets.ChangeSetList.as_view(), name="api-change-sets"),
    path("api/v1/change-sets/<int:key>", change_sets.ChangeSetDetail.as_view(), name="api-change-set"),
    path("api/v1/change-sets/<int:key>/values", change_sets.Correct.as_view(), name="api-change-set-values"),
    path("api/v1/change-sets/<int:key>/submit", change_sets.Submit.as_view(), name="api-change-set-submit"),
    path("api/v1/change-sets/<int:key>/withdraw", change_sets.Withdraw.as_view(), name="api-change-set-withdraw"),
    path("api/v1/change-sets/<int:key>/promote", change_sets.Promote.as_view(), name="api-change-set-promote"),
    path("api/v1/change-sets/<int:key>/roll-back", change_sets.RollBack.as_view(), name="api-change-set-roll-back"),
    path("api/v1/personal-tokens", personal_tokens.PersonalTokenList.as_view(), name="api-personal-tokens"),
    path("api/v1/configuration", files.Configuration.as_view(), name="api-configuration"),
    *entries.build_routes(),
    path("api/v1/topics", topics.TopicList.as_view(), name="api-topics"),
    path("api/v1/topics/<text:topic>", topics.TopicDetail.as_view(), name="api-topic"),
    path("api/v1/events", topics.EventList.as_view(), name="api-events"),
    path("api/v1/events/<text:event>", topics.EventDetail.as_view(), name="api-event"),
    path("api/v1/verify/<digest:digest>", verification.Verify.as_view(), name="api-verify"),
    path("api/v1/me", me.Me.as_view(), name="api-me"),
    path("api/v1/served-settings", served.ServedSettingsList.as_view(), name="api-served-settings"),
    path("api/v1/audit-events", audit.AuditEventList.as_view(), name="api-audit-events"),
    path("api/v1/about", about.About.as_view(), name="api-about"),
    path("api/v1/keys", verification.keys, name="api-keys"),
    path("api/schemas/design-record.json", schemas.design_record, name="api-design-record-schema"),
    path("api/schema/", openapi.document, name="api-schema"),
    path("api/docs/", pages.guide, name="api-docs"),
    path("api/docs/swagger/", pages.swagger, name="api-swagger"),
    path("api/docs/grouped.json", pages.grouped_description, name="api-grouped-schema"),
    path("api/", directions.index, name="api-index"),
    path("api/v1/", directions.index, name="api-v1-index"),
    path("api/problems/<slug:name>", problems.problem_page, name="api-problem"),
    path("api/<rest:rest>", problems.not_found, name="api-nothing"),
    path("metrics", metrics.metrics, name="metrics"),
    path("healthz/live", health.live, name="health-live"),
    path("healthz/ready", health.ready, name="health-ready"),
]
