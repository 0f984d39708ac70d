"""The URLs of the console."""

from django.urls import URLPattern, path, register_converter
from django.urls.converters import StringConverter

from console import buttons, demo, search
from console.accounts import (
    access,
    account,
    endings,
    links,
    people,
    person,
    production_access,
    provider_answers,
    recovery,
    security,
    session,
    sign_in,
    single_sign_on,
    superuser_pages,
)
from console.accounts import invitations as account_invitations
from console.audit import data_flows, export, log
from console.authoring import (
    attachments,
    corrections,
    descriptions,
    difference,
    drafts_aside,
    history,
    integrations,
    lifecycle,
    lists,
    new_integration,
    notes,
    presence,
    rules,
)
from console.catalog import custom_fields, downtime, editing, environments, map_page, systems, teams, topics
from console.change_sets import (
    moves as change_set_moves,
)
from console.change_sets import (
    pages as change_set_pages,
)
from console.change_sets import (
    previews as change_set_previews,
)
from console.change_sets import provider_apis
from console.change_sets import (
    starts as change_set_starts,
)
from console.dead_letters import (
    brokers,
    bulk_actions,
    cause,
    design_links,
    destinations,
    first_look,
    grouping,
    letter,
    letter_edit,
    letters,
    queue_search,
    redrives,
    sources,
)
from console.document import page as document
from console.document.editing import form_views, prose_views, script_views
from console.document.editing import history as draft_history
from console.exporting import exports
from console.file_deliveries import file_excuses
from console.importing import followed_sources, imports, run_page, sheets
from console.inbox import inbox
from console.integration import overview
from console.lists import list_exports
from console.manual import views as manual
from console.monitoring import alertmanager, alerts, dismissed_tests, report_results, synthetic_checks
from console.monitoring.charts import history_charts
from console.monitoring.observations import actions as observation_actions
from console.monitoring.observations import calls as observed_calls
from console.monitoring.observations import telemetry
from console.monitoring.problems import own_state
from console.monitoring.problems import page as problems
from console.notifications import delegations, notices, webhooks
from console.releases import dialects, live, overrides, releases
from console.reorganising import reorganising
from console.requests import View
from console.review import (
    approval_rules,
    comment_versions,
    due_date,
    invitations,
    open_reviews,
    readers,
    signing,
    threads,
    verification,
)
from console.set_up import alerts as alert_set_up
from console.set_up import connect, connections, organisation, reviews, sdk_downloads
from console.withholding import withholdings
from registry.design.record.base import SLUG_PATTERN


class SlugConverter(StringConverter):
    """The slug of an integration, a system, a team or an environment."""

    regex = SLUG_PATTERN


class NameConverter(StringConverter):
    """The name of a topic or an event in a record, which can be any text that can be stored."""

    regex = "[^\x00]+"


register_converter(SlugConverter, "plain")
register_converter(NameConverter, "any")


def protected_path(route: str, view: View, name: str) -> URLPattern:
    """Return the URL of a page that requires signing in."""
    return path(route, session.require_sign_in(view), name=name)


urlpatterns = [
    path("sign-in/", sign_in.sign_in, name="sign-in"),
    path("sign-in/code/", sign_in.code, name="sign-in-code"),
    path("sign-in/passkey/", sign_in.passkey, name="sign-in-passkey"),
    path("sign-in/new-password/", sign_in.new_password, name="sign-in-new-password"),
    path("sign-in/forgot/", links.forgot, name="password-forgot"),
    path("sign-in/reset/", links.reset, name="password-reset"),
    path("sign-in/invitation/", buttons.INVITATION, name="invitation"),
    path("sign-in/sso/", single_sign_on.start, name="sso"),
    path("sign-in/sso/callback/", single_sign_on.callback, name="sso-callback"),
    path("sign-out/", single_sign_on.sign_out, name="sign-out"),
    path("account/theme/", session.theme, name="theme"),
    path("sdk/<str:file_name>", sdk_downloads.send_package, name="sdk-package"),
    path("manual/", manual.show_page, name="manual"),
    path("manual/search/", manual.search_pages, name="manual-search"),
    path("manual/<path:address>/", manual.show_page, name="manual-page"),
    path("manual/<path:attachment>", manual.send_attachment, name="manual-attachment"),
    protected_path("", inbox.inbox, "home"),
    protected_path("search/", search.search, "search"),
    protected_path("account/", account.account, "account"),
    protected_path("account/mail/", notices.set_mail, "account-mail"),
    protected_path("account/away/", delegations.away, "away"),
    protected_path("account/away/<int:key>/end/", delegations.end_delegation, "away-end"),
    protected_path("account/security/password/", security.password, "password-change"),
    protected_path("account/security/app/", security.add_app, "app-new"),
    protected_path("account/security/app/remove/", security.remove_app, "app-remove"),
    protected_path("account/security/passkeys/new/", security.add_passkey, "passkey-new"),
    protected_path("account/security/passkeys/<int:key>/remove/", security.remove_passkey, "passkey-remove"),
    protected_path("account/security/recovery-codes/", security.recovery_codes, "recovery-codes"),
    protected_path("account/confirm/", single_sign_on.second_factor, "sso-confirm"),
    protected_path("account/security/sso/", security.connect, "sso-connect"),
    protected_path("account/security/sessions/end/", security.end_sessions, "sessions-end"),
    protected_path("account/security/sessions/<int:key>/end/", security.end_sessions, "session-end"),
    protected_path("people/", people.people_and_teams, "people"),
    protected_path("people/single-sign-on/", provider_answers.overview, "provider-answers"),
    protected_path("people/invite/", account_invitations.invite, "person-invite"),
    protected_path("people/<int:key>/", person.show, "person"),
    protected_path("people/<int:key>/deactivate/", recovery.deactivate, "person-deactivate"),
    protected_path("people/<int:key>/reactivate/", recovery.reactivate, "person-reactivate"),
    protected_path("people/<int:key>/invite/", recovery.invite_again, "person-invite-again"),
    protected_path("people/<int:key>/lost-device/", recovery.lock_out_lost_device, "person-lost-device"),
    protected_path("people/<int:key>/end/", endings.end, "person-end"),
    protected_path("people/<int:key>/correct/", superuser_pages.correct, "person-correct"),
    protected_path("people/<int:key>/rights/", superuser_pages.grant, "person-grants"),
    protected_path("people/<int:key>/password/", superuser_pages.set_password, "person-password"),
    protected_path("people/export.<str:format>", people.export, "people-export"),
    protected_path("people/production/", production_access.show, "production-access"),
    protected_path("people/production/export.<str:format>", production_access.export, "production-access-export"),
    protected_path("notices/", notices.notices, "notices"),
    protected_path("notices/<int:key>/", notices.open_notice, "notice"),
    path("notices/count/", inbox.count_tasks, name="notices-count"),
    protected_path("access/", access.set_mode, "access"),
    protected_path("set-up/", organisation.set_up, "set-up"),
    protected_path("set-up/hide/", organisation.hide_steps, "set-up-hide"),
    protected_path("organisation/", organisation.edit, "organisation"),
    protected_path("organisation/review-dates/", reviews.set_review_periods, "review-periods"),
    protected_path("organisation/keywords/", reviews.mark_keyword, "mark-keyword"),
    protected_path("organisation/keywords/remove/", reviews.unmark_keyword, "unmark-keyword"),
    protected_path("organisation/logo/", organisation.set_logo, "logo"),
    protected_path("organisation/logo/remove/", organisation.remove_logo, "logo-remove"),
    protected_path("custom-fields/new/", custom_fields.edit, "custom-field-new"),
    protected_path("custom-fields/<int:key>/", custom_fields.edit, "custom-field"),
    protected_path("custom-fields/<int:key>/delete/", custom_fields.delete, "custom-field-delete"),
    protected_path("data-flows/", data_flows.flows, "data-flows"),
    protected_path("data-flows/export.<str:format>", data_flows.export, "data-flows-export"),
    protected_path("attachments/<str:digest>/<any:name>", attachments.download, "attachment"),
    protected_path("diagram-frame/", notes.diagram_frame, "diagram-frame"),
    protected_path("approval-rules/", reviews.reviews_and_checks, "approval-rules"),
    protected_path("approval-rules/mode/", reviews.set_mode, "review-mode"),
    protected_path("approval-rules/general/", reviews.set_rules, "general-rules"),
    protected_path("approval-rules/new/", approval_rules.edit, "approval-rule-new"),
    protected_path("approval-rules/<int:key>/", approval_rules.edit, "approval-rule"),
    protected_path("connections/", connections.connections, "connections"),
    protected_path("webhooks/new/", webhooks.edit, "webhook-new"),
    protected_path("webhooks/<int:key>/", webhooks.webhook, "webhook"),
    protected_path("webhooks/<int:key>/edit/", webhooks.edit, "webhook-edit"),
    protected_path("webhooks/<int:key>/new-secret/", webhooks.new_secret, "webhook-new-secret"),
    protected_path("webhooks/deliveries/<int:key>/", webhooks.delivery, "delivery"),
    protected_path("account/tokens/personal/", account.issue_personal, "token-personal"),
    protected_path("account/tokens/service/", account.issue_service, "token-service"),
    protected_path("account/tokens/<int:key>/rotate/", account.rotate, "token-rotate"),
    protected_path("account/tokens/<int:key>/pin/", account.pin, "token-pin"),
    protected_path("account/tokens/<int:key>/revoke/", account.revoke, "token-revoke"),
    protected_path("integrations/", integrations.integrations, "integrations"),
    protected_path("integrations/new/", new_integration.new, "integration-new"),
    protected_path("landscape/import/", sheets.choose, "sheet-import"),
    protected_path("landscape/import/<uuid:upload>/", buttons.SHEET_PREVIEW, "sheet-import-preview"),
    protected_path("imports/<uuid:upload>/", buttons.IMPORT_NEW, "import-new"),
    protected_path("imports/<uuid:upload>/documents/", buttons.IMPORT_DOCUMENTS, "import-documents"),
    protected_path("imports/<uuid:upload>/progress/", run_page.progress, "import-run"),
    protected_path("imports/<uuid:upload>/source/", imports.source, "import-source"),
    protected_path("integrations/<plain:slug>/", overview.overview, "integration"),
    protected_path("integrations/<plain:slug>/design/", document.document, "design"),
    protected_path("integrations/<plain:slug>/design/edits/", script_views.receive_edits, "design-edits"),
    protected_path("integrations/<plain:slug>/design/names/", script_views.suggest_names, "design-names"),
    protected_path("integrations/<plain:slug>/design/paste/", prose_views.receive_paste, "design-paste"),
    protected_path("integrations/<plain:slug>/design/people/", prose_views.suggest_people, "design-people"),
    protected_path("integrations/<plain:slug>/design/save/", form_views.save_block, "design-save"),
    protected_path("integrations/<plain:slug>/design/add/", form_views.build_command_view("add"), "design-add"),
    protected_path(
        "integrations/<plain:slug>/design/repair/", form_views.build_command_view("repair"), "design-repair"
    ),
    protected_path(
        "integrations/<plain:slug>/design/insert/", form_views.build_command_view("insert"), "design-insert"
    ),
    protected_path("integrations/<plain:slug>/design/take/", form_views.build_command_view("take"), "design-take"),
    protected_path("integrations/<plain:slug>/design/tick/", form_views.build_command_view("tick"), "design-tick"),
    protected_path(
        "integrations/<plain:slug>/design/metric/", form_views.build_command_view("metric"), "design-metric"
    ),
    protected_path("integrations/<plain:slug>/design/undo/", form_views.build_command_view("undo"), "design-undo"),
    protected_path("integrations/<plain:slug>/design/redo/", form_views.build_command_view("redo"), "design-redo"),
    protected_path("integrations/<plain:slug>/design/history/", draft_history.show_history, "design-history"),
    protected_path("integrations/<plain:slug>/design/restore/", draft_history.restore, "design-restore"),
    protected_path("integrations/<plain:slug>/monitoring/charts/", history_charts.chart_data, "chart-data"),
    protected_path("integrations/<plain:slug>/paper.css", document.print_styles, "paper"),
    protected_path("integrations/<plain:slug>/draft/", document.start_draft, "draft-new"),
    protected_path("integrations/<plain:slug>/edit/yaml/", buttons.YAML, "edit-yaml"),
    protected_path("integrations/<plain:slug>/edit/attachments/new/", attachments.attach, "attachment-new"),
    protected_path("integrations/<plain:slug>/edit/<str:section>/here/", presence.heartbeat, "here"),
    protected_path("integrations/<plain:slug>/descriptions/<plain:name>/", descriptions.reference, "description"),
    protected_path(
        "integrations/<plain:slug>/descriptions/<plain:name>/file/", descriptions.download, "description-download"
    ),
    protected_path(
        "integrations/<plain:slug>/descriptions/<plain:name>/remove/", descriptions.remove, "description-remove"
    ),
    protected_path("integrations/<plain:slug>/sources/new/", followed_sources.follow, "follow-source"),
    protected_path("integrations/<plain:slug>/sources/<int:key>/", followed_sources.read_now, "followed-source"),
    protected_path(
        "integrations/<plain:slug>/sources/<int:key>/unfollow/", followed_sources.unfollow, "unfollow-source"
    ),
    protected_path("integrations/<plain:slug>/import/", imports.choose_file, "import"),
    protected_path("integrations/<plain:slug>/import/<uuid:upload>/", buttons.IMPORT_INTO_DRAFT, "import-into"),
    protected_path("integrations/<plain:slug>/submit/", buttons.SUBMIT, "submit"),
    protected_path("integrations/<plain:slug>/review/", buttons.REVIEW, "review"),
    protected_path("integrations/<plain:slug>/review/carry/<str:role>/", signing.carry, "carry-over"),
    protected_path("integrations/<plain:slug>/review/viewed/", threads.mark_viewed, "review-viewed"),
    protected_path("integrations/<plain:slug>/comments/", threads.send_collected, "comments"),
    protected_path("integrations/<plain:slug>/comments/delete/", threads.delete_collected, "comment-delete"),
    protected_path("integrations/<plain:slug>/comments/<int:key>/", comment_versions.list_versions, "sent-comment"),
    protected_path("integrations/<plain:slug>/comments/<int:key>/edit/", comment_versions.edit, "sent-comment-edit"),
    protected_path(
        "integrations/<plain:slug>/comments/<int:key>/delete/", comment_versions.delete, "sent-comment-delete"
    ),
    protected_path("integrations/<plain:slug>/design/comment/", threads.ask, "comment-form"),
    protected_path("integrations/<plain:slug>/threads/", buttons.NEW_THREAD, "thread-new"),
    protected_path("integrations/<plain:slug>/threads/<int:key>/", buttons.THREAD, "thread"),
    protected_path("integrations/<plain:slug>/proposals/<int:key>/", threads.apply_suggestion, "proposal"),
    protected_path(
        "integrations/<plain:slug>/proposals/<int:key>/decline/", threads.decline_suggestion, "proposal-decline"
    ),
    protected_path("integrations/<plain:slug>/review/sign/<str:role>/", signing.sign, "sign"),
    protected_path("integrations/<plain:slug>/review/withdraw-signature/", signing.withdraw, "signature-withdraw"),
    protected_path("reviews/", open_reviews.open_reviews, "open-reviews"),
    protected_path("integrations/<plain:slug>/review/remind/", open_reviews.remind, "review-remind"),
    protected_path("integrations/<plain:slug>/review/due-date/", due_date.change, "review-due-date"),
    protected_path("integrations/<plain:slug>/readers/", readers.show, "readers"),
    protected_path("integrations/<plain:slug>/readers/ask/", readers.ask, "reader-ask"),
    protected_path("integrations/<plain:slug>/readers/remove/", readers.remove, "reader-remove"),
    protected_path("integrations/<plain:slug>/readers/looks-good/", readers.agree, "reader-agree"),
    protected_path("integrations/<plain:slug>/review/invite/", invitations.invite, "reviewer-invite"),
    protected_path("integrations/<plain:slug>/rename/", corrections.rename, "rename"),
    protected_path("integrations/<plain:slug>/put-aside/", drafts_aside.put_aside, "put-aside"),
    protected_path("integrations/<plain:slug>/put-aside/<int:key>/", drafts_aside.take_up, "take-up"),
    protected_path("integrations/<plain:slug>/put-aside/<int:key>/discard/", drafts_aside.discard, "put-aside-discard"),
    protected_path("integrations/<plain:slug>/discard/", corrections.discard, "discard"),
    protected_path("integrations/<plain:slug>/deprecate/", lifecycle.deprecate, "deprecate"),
    protected_path("integrations/<plain:slug>/confirm/", lifecycle.confirm, "confirm"),
    protected_path("integrations/<plain:slug>/retire/", lifecycle.retire, "retire"),
    protected_path("integrations/<plain:slug>/retire/agree/", lifecycle.agree_to_retire, "retire-agree"),
    protected_path("integrations/<plain:slug>/retire/decline/", lifecycle.decline_retirement, "retire-decline"),
    protected_path("integrations/<plain:slug>/changes/", history.history, "changes"),
    protected_path("integrations/<plain:slug>/diff/", difference.difference, "diff"),
    protected_path("integrations/<plain:slug>/restore/", history.restore, "restore"),
    protected_path("integrations/<plain:slug>/dead-letters/", sources.sources, "integration-dead-letters"),
    protected_path("integrations/<plain:slug>/dead-letters/new/", sources.new, "source-new"),
    protected_path("integrations/<plain:slug>/dead-letters/add/", design_links.add_proposed, "source-add"),
    protected_path(
        "integrations/<plain:slug>/monitoring/checks/<plain:environment>/<plain:contract>/",
        synthetic_checks.edit,
        "synthetic-check",
    ),
    protected_path(
        "integrations/<plain:slug>/monitoring/checks/<plain:environment>/<plain:contract>/stop/",
        synthetic_checks.stop,
        "synthetic-check-stop",
    ),
    protected_path(
        "integrations/<plain:slug>/deliveries/<plain:environment>/<plain:contract>/excuse/",
        file_excuses.excuse,
        "file-excuse",
    ),
    protected_path(
        "integrations/<plain:slug>/excuses/<int:key>/withdraw/", file_excuses.withdraw, "file-excuse-withdraw"
    ),
    protected_path("integrations/<plain:slug>/test-results/", report_results.show_results, "report-results"),
    protected_path("integrations/<plain:slug>/test-results/dismiss/", dismissed_tests.dismiss, "dismiss-failed-tests"),
    protected_path("integrations/<plain:slug>/alerts/", alerts.show_alerts, "integration-alerts"),
    protected_path("integrations/<plain:slug>/alerts/test/", alerts.send_test, "alert-test"),
    protected_path("integrations/<plain:slug>/alerts/<int:key>/close/", alerts.close, "alert-close"),
    protected_path("integrations/<plain:slug>/live/", live.live, "live"),
    protected_path("integrations/<plain:slug>/live/connect/", connect.connect, "connect"),
    protected_path("integrations/<plain:slug>/live/diff/", releases.diff, "releases-diff"),
    protected_path("integrations/<plain:slug>/live/release/", buttons.RELEASE, "release"),
    protected_path("integrations/<plain:slug>/live/roll-back/", releases.roll_back, "roll-back"),
    protected_path("integrations/<plain:slug>/live/scheduled/<int:key>/cancel/", releases.cancel, "scheduled-cancel"),
    protected_path("integrations/<plain:slug>/live/rollouts/<int:key>/", buttons.ROLLOUT, "rollout"),
    protected_path("integrations/<plain:slug>/live/change/", buttons.QUICK_CHANGE, "live-change"),
    protected_path("integrations/<plain:slug>/live/stop-retries/", overrides.stop_retries, "stop-retries"),
    protected_path("integrations/<plain:slug>/live/open-breaker/", overrides.open_breaker, "open-breaker"),
    protected_path("integrations/<plain:slug>/live/close-breaker/", overrides.close_breaker, "close-breaker"),
    protected_path("integrations/<plain:slug>/live/wait-longer/", overrides.wait_longer, "wait-longer"),
    protected_path("integrations/<plain:slug>/live/override/picture/", overrides.picture, "override-picture"),
    protected_path("integrations/<plain:slug>/live/override/", buttons.NEW_OVERRIDE, "override-new"),
    protected_path("integrations/<plain:slug>/live/overrides/<int:key>/", buttons.OVERRIDE, "override"),
    protected_path("integrations/<plain:slug>/live/overrides/<int:key>/extend/", overrides.extend, "override-extend"),
    protected_path("integrations/<plain:slug>/libraries/", dialects.libraries, "dialects"),
    protected_path("integrations/<plain:slug>/libraries/<str:name>/", dialects.libraries, "dialect"),
    protected_path("integrations/<plain:slug>/libraries/<str:name>/file/", dialects.download, "dialect-file"),
    protected_path("integrations/<plain:slug>/exports/", exports.exports, "exports"),
    protected_path("integrations/<plain:slug>/exports/<str:name>/", exports.export, "export"),
    protected_path("systems/<plain:slug>/apis/change/", provider_apis.change, "system-api-change"),
    protected_path("systems/<plain:slug>/apis/deprecate/", provider_apis.deprecate, "system-api-deprecate"),
    protected_path("change-sets/", change_set_pages.change_sets, "change-sets"),
    protected_path("change-sets/new/", change_set_starts.new, "change-set-new"),
    protected_path("change-sets/drafts/", change_set_starts.start_from_drafts, "change-set-drafts"),
    protected_path("change-sets/<int:key>/", change_set_pages.change_set, "change-set"),
    protected_path("change-sets/<int:key>/progress/", change_set_pages.progress, "change-set-progress"),
    protected_path("change-sets/<int:key>/sign/", change_set_pages.sign, "change-set-sign"),
    protected_path("change-sets/<int:key>/check/", change_set_previews.check, "change-set-check"),
    protected_path("change-sets/<int:key>/submit/", change_set_previews.submit, "change-set-submit"),
    protected_path("change-sets/<int:key>/hand-over/", change_set_previews.hand_over, "change-set-hand-over"),
    protected_path("change-sets/<int:key>/remaining/", change_set_starts.start_for_remaining, "change-set-remaining"),
    protected_path("change-sets/<int:key>/discard/", change_set_previews.discard, "change-set-discard"),
    protected_path("change-sets/<int:key>/promote/", change_set_moves.promote, "change-set-promote"),
    protected_path("change-sets/<int:key>/roll-back/", change_set_moves.roll_back, "change-set-roll-back"),
    protected_path("change-sets/<int:key>/withdraw/", change_set_moves.withdraw, "change-set-withdraw"),
    protected_path("observations/calls/", observed_calls.calls, "observed-calls"),
    protected_path("observations/calls/separate/", observed_calls.separate, "observed-name-separate"),
    protected_path("observations/<int:key>/accept/", observation_actions.accept, "observation-accept"),
    protected_path("observations/decide/", observation_actions.draft, "observations-decide"),
    protected_path("observations/submit/", observation_actions.draft_and_submit, "observations-submit"),
    protected_path("observations/ignore/", observation_actions.ignore, "observations-ignore"),
    protected_path("observations/names/", observation_actions.names, "observed-names"),
    protected_path("observations/names/undo/", observation_actions.undo_name_rule, "observed-name-undo"),
    protected_path("observations/<int:key>/fix/", observation_actions.propose_fix, "observation-fix"),
    protected_path("observations/<int:key>/names/<str:side>/", observation_actions.match_name, "observed-name"),
    protected_path(
        "observations/<int:key>/names/<str:side>/ignore/", observation_actions.ignore_name, "observed-name-ignore"
    ),
    protected_path("observations/telemetry/<plain:environment>/", telemetry.connect, "telemetry-connect"),
    protected_path(
        "observations/telemetry/<plain:environment>/disconnect/", telemetry.disconnect, "telemetry-disconnect"
    ),
    protected_path("alerts/set-up/", alert_set_up.set_up_alerts, "alerts-set-up"),
    protected_path("alerts/set-up/token/", alert_set_up.issue_token, "alerts-token"),
    protected_path("alerts/alertmanager/<plain:environment>/", alertmanager.connect, "alertmanager-connect"),
    protected_path(
        "alerts/alertmanager/<plain:environment>/disconnect/", alertmanager.disconnect, "alertmanager-disconnect"
    ),
    protected_path("dead-letters/", letters.dead_letters, "dead-letters"),
    protected_path("dead-letters/letters/<int:letter>/", buttons.LETTER, "letter"),
    protected_path("dead-letters/letters/<int:letter>/edit/", letter_edit.edit, "letter-edit"),
    protected_path("dead-letters/letters/<int:letter>/raw/", letter.raw, "letter-raw"),
    protected_path("dead-letters/<int:source>/", buttons.QUEUE, "source"),
    protected_path("dead-letters/<int:source>/causes/", grouping.regroup, "causes-change"),
    protected_path("dead-letters/<int:source>/causes/merge/", grouping.merge, "causes-merge"),
    protected_path("dead-letters/<int:source>/causes/separate/", grouping.separate, "causes-separate"),
    protected_path("dead-letters/<int:source>/causes/<int:group>/", cause.cause, "cause"),
    protected_path("dead-letters/<int:source>/letters/all/", bulk_actions.bulk_action, "letters-all"),
    protected_path("dead-letters/<int:source>/letters/search/", queue_search.search, "letters-search"),
    protected_path("dead-letters/<int:source>/letters/search/stop/", queue_search.stop_search, "letters-search-stop"),
    protected_path(
        "dead-letters/<int:source>/letters/search/continue/", queue_search.continue_search, "letters-search-continue"
    ),
    protected_path("dead-letters/<int:source>/letters/export.<str:format>", letters.export, "letters-export"),
    protected_path("dead-letters/search/", queue_search.search_all, "dead-letters-search"),
    protected_path("dead-letters/redrives/", redrives.all_redrives, "redrives"),
    protected_path("dead-letters/redrives/<int:job>/", buttons.REDRIVE, "redrive"),
    protected_path("dead-letters/<int:source>/redrive/", buttons.RETRY, "redrive-new"),
    protected_path("dead-letters/<int:source>/settings/", sources.source_settings, "source-settings"),
    protected_path("dead-letters/<int:source>/conventions/", buttons.CONVENTIONS, "source-conventions"),
    protected_path("dead-letters/<int:source>/destinations/", destinations.source_destinations, "source-destinations"),
    protected_path("dead-letters/<int:source>/destinations/remove/", destinations.remove, "destination-remove"),
    protected_path(
        "dead-letters/<int:source>/destinations/remove-alias/", destinations.remove_alias, "destination-alias-remove"
    ),
    protected_path("dead-letters/<int:source>/destinations/repair/", destinations.repair_field, "destination-repair"),
    protected_path("dead-letters/<int:source>/look/", first_look.look, "source-look"),
    protected_path("dead-letters/<int:source>/take-over/", first_look.take_over, "source-take-over"),
    protected_path("dead-letters/<int:source>/link/", design_links.link, "source-link"),
    protected_path("dead-letters/<int:source>/design/", first_look.start_design, "source-design"),
    protected_path("brokers/<int:key>/queues/", buttons.QUEUES, "broker-queues"),
    protected_path("brokers/new/", brokers.edit, "broker-new"),
    protected_path("brokers/<int:key>/", buttons.BROKER, "broker-edit"),
    protected_path("demo/", demo.panel, "demo"),
    protected_path("landscape/", map_page.show_map, "map"),
    protected_path("landscape/mermaid/", map_page.mermaid, "map-mermaid"),
    protected_path("systems/", systems.systems, "systems"),
    protected_path("systems/new/", editing.edit_system, "system-new"),
    protected_path("systems/<plain:slug>/", systems.system, "system"),
    protected_path("systems/<plain:slug>/edit/", editing.edit_system, "system-edit"),
    protected_path("systems/<plain:slug>/delete/", editing.delete_system, "system-delete"),
    protected_path("systems/<plain:slug>/down/", downtime.show, "downtime"),
    protected_path("systems/<plain:slug>/down/export.<str:format>", downtime.export, "downtime-export"),
    protected_path("reorganise/", reorganising.plan, "reorganise"),
    protected_path("reorganise/start/", reorganising.start, "reorganise-start"),
    protected_path("reorganise/differences/", reorganising.differences, "team-differences"),
    protected_path("reorganise/<int:key>/", reorganising.show, "reorganisation"),
    protected_path("reorganise/<int:key>/agree/", reorganising.agree, "reorganisation-agree"),
    protected_path("reorganise/<int:key>/decline/", reorganising.decline, "reorganisation-decline"),
    protected_path("teams/", teams.teams, "teams"),
    protected_path("teams/new/", editing.edit_team, "team-new"),
    protected_path("teams/<plain:slug>/", teams.team, "team"),
    protected_path("teams/<plain:slug>/edit/", editing.edit_team, "team-edit"),
    protected_path("teams/<plain:slug>/delete/", editing.delete_team, "team-delete"),
    protected_path("topics/", topics.topics, "topics"),
    protected_path("topics/<any:name>/", topics.topic, "topic"),
    protected_path("events/", topics.events, "events"),
    protected_path("events/<any:type>/", topics.event, "event"),
    protected_path("environments/", environments.environments, "environments"),
    protected_path("environments/new/", editing.edit_environment, "environment-new"),
    protected_path("environments/<plain:slug>/", environments.environment, "environment"),
    protected_path("environments/<plain:slug>/edit/", editing.edit_environment, "environment-edit"),
    protected_path("environments/<plain:slug>/delete/", editing.delete_environment, "environment-delete"),
    protected_path("lists/integrations/labels/", buttons.LABELS, "labels"),
    protected_path("lists/integrations/export.<str:format>", list_exports.integrations, "integrations-export"),
    protected_path("lists/<plain:page>/views/", lists.views, "list-views"),
    protected_path("lists/<plain:page>/views/<int:key>/", lists.view, "list-view"),
    protected_path("lists/<plain:page>/views/<int:key>/delete/", lists.delete_view, "list-view-delete"),
    protected_path("lists/<plain:page>/default/", lists.set_default, "list-default"),
    protected_path("lists/<plain:page>/columns/", lists.set_columns, "list-columns"),
    protected_path("lists/<plain:page>/columns/reset/", lists.reset_columns, "list-columns-reset"),
    protected_path("trail/", log.audit_log, "audit-log"),
    protected_path("trail/verify/", log.verify, "audit-log-verify"),
    protected_path("trail/export.<str:format>", export.audit_log, "audit-log-export"),
    protected_path("withheld/", withholdings.list_withholdings, "withholdings"),
    protected_path("withheld/search/", withholdings.search, "withholding-search"),
    protected_path("withheld/new/", withholdings.withhold, "withholding-new"),
    protected_path("withheld/<int:key>/", withholdings.show, "withholding"),
    protected_path("withheld/<int:key>/reverse/", withholdings.show_again, "withholding-reverse"),
    protected_path("account/originals/<int:key>/", withholdings.open_original, "withholding-open"),
    protected_path("verify/", verification.verify, "verify-any"),
    protected_path("verify/<str:digest>/", verification.verify, "verify"),
    protected_path("integrations/<plain:slug>/evidence/", verification.evidence, "evidence"),
    protected_path("problems/", problems.problems, "problems"),
    protected_path("problems/self-check/", own_state.show_self_check, "self-check"),
    protected_path("rules/", rules.rules, "rules"),
    protected_path("rules/<str:code>/", rules.rule, "rule"),
    protected_path("rules/<path:code>/", rules.house_rule, "rule"),
]
