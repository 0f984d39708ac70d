"""The URLs of the console."""

from collections.abc import Callable

from django.http import HttpResponseBase
from django.urls import URLPattern, path, register_converter
from django.urls.converters import StringConverter

from console import demo, redirects, search
from console.accounts import (
    access,
    account,
    links,
    people,
    provider_answers,
    security,
    session,
    sign_in,
    single_sign_on,
)
from console.audit import data_flows, export, log
from console.authoring import (
    attachments,
    corrections,
    descriptions,
    difference,
    exports,
    followed_sources,
    history,
    integrations,
    labels,
    lifecycle,
    lists,
    new_integration,
    notes,
    presence,
    rules,
    yaml_editor,
)
from console.authoring.importing import imports, landscape_imports
from console.catalog import custom_fields, editing, environments, landscape, systems, teams, topics
from console.charts import history_charts
from console.dead_letters import (
    brokers,
    bulk_actions,
    cause,
    conventions,
    destinations,
    first_look,
    grouping,
    letter,
    letters,
    redrives,
    retry_dialog,
    sources,
)
from console.document import block_views, commands, old_addresses
from console.document import page as document
from console.inbox import inbox
from console.integration import overview
from console.lists import list_exports
from console.live import dialects, live, overrides, releases, rollouts
from console.monitoring import synthetic_checks
from console.notifications import delegations, notices, webhooks
from console.observations import actions as observation_actions
from console.observations import calls as observed_calls
from console.observations import telemetry
from console.problems import page as problems
from console.review import (
    adopted,
    approval_rules,
    invitations,
    quick_change,
    review,
    signing,
    submit,
    threads,
    verification,
)
from console.set_up import connect, connections, invitation, organisation, reviews
from registry.design.record.base import SLUG_PATTERN

View = Callable[..., HttpResponseBase]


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


def moved_path(route: str, to: str, name: str) -> URLPattern:
    """Return the URL of a page that has moved, such as `to="problems?source=alerts"`."""
    return protected_path(route, redirects.build_redirect(to), name)


urlpatterns = [
    path("sign-in/", sign_in.sign_in, name="sign-in"),
    path("sign-in/code/", sign_in.code, name="sign-in-code"),
    path("sign-in/passkey/", sign_in.passkey, name="sign-in-passkey"),
    path("sign-in/new-password/", sign_in.new_password, name="sign-in-new-password"),
    path("sign-in/forgot/", links.forgot, name="password-forgot"),
    path("sign-in/reset/", links.reset, name="password-reset"),
    path("sign-in/invitation/", invitation.accept, name="invitation"),
    path("sign-in/sso/", single_sign_on.start, name="sso"),
    path("sign-in/sso/callback/", single_sign_on.callback, name="sso-callback"),
    path("sign-out/", single_sign_on.sign_out, name="sign-out"),
    path("account/theme/", session.theme, name="theme"),
    protected_path("", inbox.inbox, "home"),
    protected_path("search/", search.search, "search"),
    protected_path("account/", account.account, "account"),
    protected_path("account/mail/", notices.set_mail, "account-mail"),
    protected_path("account/away/", delegations.away, "away"),
    protected_path("account/away/<int:key>/end/", delegations.end_delegation, "away-end"),
    moved_path("account/security/", "account", "security"),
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
    protected_path("people/invite/", people.invite, "person-invite"),
    protected_path("people/<int:key>/", people.person, "person"),
    protected_path("people/<int:key>/active/", people.set_active, "person-active"),
    protected_path("people/<int:key>/invite/", people.invite_again, "person-invite-again"),
    protected_path("notices/", notices.notices, "notices"),
    protected_path("notices/<int:key>/", notices.open_notice, "notice"),
    path("notices/count/", notices.unread_count, name="notices-count"),
    protected_path("access/", access.set_mode, "access"),
    protected_path("set-up/", organisation.set_up, "set-up"),
    protected_path("set-up/hide/", organisation.hide_steps, "set-up-hide"),
    protected_path("organisation/", organisation.edit, "organisation"),
    protected_path("organisation/review-dates/", reviews.set_review_periods, "review-periods"),
    protected_path("organisation/keywords/", reviews.mark_keyword, "mark-keyword"),
    protected_path("organisation/logo/", organisation.set_logo, "logo"),
    moved_path("custom-fields/", "organisation#custom-fields", "custom-fields"),
    protected_path("custom-fields/new/", custom_fields.edit, "custom-field-new"),
    protected_path("custom-fields/<int:key>/", custom_fields.edit, "custom-field"),
    protected_path("data-flows/", data_flows.flows, "data-flows"),
    protected_path("data-flows/export.<str:format>", data_flows.export, "data-flows-export"),
    protected_path("attachments/<str:digest>/<any:name>", attachments.download, "attachment"),
    protected_path("diagram-frame/", notes.diagram_frame, "diagram-frame"),
    protected_path("approval-rules/", reviews.reviews_and_checks, "approval-rules"),
    protected_path("approval-rules/new/", approval_rules.edit, "approval-rule-new"),
    protected_path("approval-rules/<int:key>/", approval_rules.edit, "approval-rule"),
    protected_path("connections/", connections.connections, "connections"),
    moved_path("webhooks/", "connections#webhooks", "webhooks"),
    protected_path("webhooks/new/", webhooks.edit, "webhook-new"),
    protected_path("webhooks/<int:key>/", webhooks.webhook, "webhook"),
    protected_path("webhooks/<int:key>/edit/", webhooks.edit, "webhook-edit"),
    protected_path("webhooks/<int:key>/new-secret/", webhooks.new_secret, "webhook-new-secret"),
    protected_path("webhooks/deliveries/<int:key>/", webhooks.delivery, "delivery"),
    protected_path("account/tokens/", account.issue, "token-new"),
    protected_path("account/tokens/<int:key>/rotate/", account.rotate, "token-rotate"),
    protected_path("account/tokens/<int:key>/revoke/", account.revoke, "token-revoke"),
    protected_path("integrations/", integrations.integrations, "integrations"),
    protected_path("integrations/new/", new_integration.new, "integration-new"),
    protected_path("landscape/import/", landscape_imports.choose, "landscape-import"),
    protected_path("landscape/import/<uuid:upload>/", landscape_imports.preview, "landscape-import-preview"),
    protected_path("imports/<uuid:upload>/", imports.new, "import-new"),
    protected_path("imports/<uuid:upload>/source/", imports.source, "import-source"),
    protected_path("integrations/<plain:slug>/", overview.overview, "integration"),
    protected_path("integrations/<plain:slug>/design/", document.document, "design"),
    protected_path("integrations/<plain:slug>/design/open/", block_views.open_block, "design-open"),
    protected_path("integrations/<plain:slug>/design/save/", block_views.save_block, "design-save"),
    protected_path("integrations/<plain:slug>/design/add/", commands.add_item, "design-add"),
    protected_path("integrations/<plain:slug>/design/keep/", commands.keep_defaults, "design-keep"),
    protected_path("integrations/<plain:slug>/design/repair/", commands.repair, "design-repair"),
    protected_path("integrations/<plain:slug>/design/undo/", commands.restore_item, "design-undo"),
    protected_path("integrations/<plain:slug>/monitoring/charts/", history_charts.chart_data, "chart-data"),
    protected_path("integrations/<plain:slug>/paper.css", document.print_styles, "paper"),
    protected_path("integrations/<plain:slug>/draft/", document.start_draft, "draft-new"),
    protected_path("integrations/<plain:slug>/edit/", old_addresses.redirect_to_document, "edit-start"),
    protected_path("integrations/<plain:slug>/edit/yaml/", yaml_editor.edit_yaml, "edit-yaml"),
    protected_path("integrations/<plain:slug>/edit/rename/", old_addresses.redirect_to_document, "edit-rename"),
    protected_path("integrations/<plain:slug>/edit/notes/preview/", notes.preview, "note-preview"),
    protected_path("integrations/<plain:slug>/edit/attachments/new/", attachments.attach, "attachment-new"),
    protected_path("integrations/<plain:slug>/edit/<str:section>/", old_addresses.redirect_to_document, "edit"),
    protected_path("integrations/<plain:slug>/edit/<str:section>/autosave/", old_addresses.refuse_autosave, "autosave"),
    protected_path("integrations/<plain:slug>/edit/<str:section>/here/", presence.heartbeat, "here"),
    protected_path("integrations/<plain:slug>/descriptions/", descriptions.redirect_to_list, "descriptions"),
    protected_path("integrations/<plain:slug>/descriptions/<plain:name>/", descriptions.reference, "description"),
    protected_path(
        "integrations/<plain:slug>/descriptions/<plain:name>/file/", descriptions.download, "description-download"
    ),
    protected_path(
        "integrations/<plain:slug>/descriptions/<plain:name>/remove/", descriptions.remove, "description-remove"
    ),
    protected_path("integrations/<plain:slug>/sources/new/", followed_sources.follow, "follow-source"),
    protected_path(
        "integrations/<plain:slug>/sources/<int:key>/", followed_sources.read_or_unfollow, "followed-source"
    ),
    protected_path("integrations/<plain:slug>/import/", imports.choose_file, "import"),
    protected_path("integrations/<plain:slug>/import/<uuid:upload>/", imports.into_draft, "import-into"),
    protected_path("integrations/<plain:slug>/submit/", submit.submit, "submit"),
    protected_path("integrations/<plain:slug>/review/", review.review, "review"),
    protected_path("integrations/<plain:slug>/review/carry/<str:role>/", signing.carry, "carry-over"),
    protected_path("integrations/<plain:slug>/review/viewed/", threads.mark_viewed, "review-viewed"),
    protected_path("integrations/<plain:slug>/comments/", threads.comments, "comments"),
    protected_path("integrations/<plain:slug>/design/comment/", threads.ask, "comment-form"),
    protected_path("integrations/<plain:slug>/threads/", threads.begin, "thread-new"),
    protected_path("integrations/<plain:slug>/threads/<int:key>/", threads.thread, "thread"),
    protected_path("integrations/<plain:slug>/proposals/<int:key>/", threads.proposal, "proposal"),
    protected_path("integrations/<plain:slug>/review/sign/<str:role>/", signing.sign, "sign"),
    protected_path("integrations/<plain:slug>/review/withdraw-signature/", signing.withdraw, "signature-withdraw"),
    protected_path("integrations/<plain:slug>/review/invite/", invitations.invite, "reviewer-invite"),
    protected_path("integrations/<plain:slug>/rename/", corrections.rename, "rename"),
    protected_path("integrations/<plain:slug>/discard/", corrections.discard, "discard"),
    protected_path("integrations/<plain:slug>/deprecate/", lifecycle.deprecate, "deprecate"),
    protected_path("integrations/<plain:slug>/confirm/", lifecycle.confirm, "confirm"),
    protected_path("integrations/<plain:slug>/retire/", lifecycle.retire, "retire"),
    protected_path("integrations/<plain:slug>/changes/", history.history, "changes"),
    moved_path("integrations/<plain:slug>/history/", "changes", "history"),
    protected_path("integrations/<plain:slug>/diff/", difference.difference, "diff"),
    protected_path("integrations/<plain:slug>/restore/", history.restore, "restore"),
    protected_path("integrations/<plain:slug>/dead-letters/", sources.sources, "integration-dead-letters"),
    protected_path("integrations/<plain:slug>/dead-letters/new/", sources.new, "source-new"),
    moved_path("integrations/<plain:slug>/monitoring/", "integration?show=checks#checks", "monitoring"),
    protected_path(
        "integrations/<plain:slug>/monitoring/checks/<plain:environment>/<plain:contract>/",
        synthetic_checks.edit,
        "synthetic-check",
    ),
    protected_path("integrations/<plain:slug>/live/", live.live, "live"),
    protected_path("integrations/<plain:slug>/live/connect/", connect.connect, "connect"),
    moved_path("integrations/<plain:slug>/live/releases/", "changes", "releases"),
    protected_path("integrations/<plain:slug>/live/diff/", releases.diff, "releases-diff"),
    protected_path("integrations/<plain:slug>/live/release/", releases.release, "release"),
    protected_path("integrations/<plain:slug>/live/roll-back/", releases.roll_back, "roll-back"),
    protected_path("integrations/<plain:slug>/live/scheduled/<int:key>/cancel/", releases.cancel, "scheduled-cancel"),
    protected_path("integrations/<plain:slug>/live/rollouts/<int:key>/", rollouts.rollout, "rollout"),
    protected_path("integrations/<plain:slug>/live/change/", quick_change.change, "live-change"),
    protected_path("integrations/<plain:slug>/live/stop-retries/", overrides.stop_retries, "stop-retries"),
    protected_path("integrations/<plain:slug>/live/open-breaker/", overrides.open_breaker, "open-breaker"),
    protected_path("integrations/<plain:slug>/live/override/picture/", overrides.picture, "override-picture"),
    protected_path("integrations/<plain:slug>/live/override/", overrides.begin, "override-new"),
    protected_path("integrations/<plain:slug>/live/overrides/<int:key>/", overrides.override, "override"),
    protected_path("integrations/<plain:slug>/libraries/", dialects.libraries, "dialects"),
    protected_path("integrations/<plain:slug>/libraries/<str:name>/", dialects.libraries, "dialect"),
    protected_path("integrations/<plain:slug>/libraries/<str:name>/file/", dialects.download, "dialect-file"),
    protected_path("integrations/<plain:slug>/exports/", exports.exports, "exports"),
    protected_path("integrations/<plain:slug>/exports/<str:name>/", exports.export, "export"),
    protected_path("observations/", problems.redirect_observations, "observations"),
    protected_path("observations/calls/", observed_calls.calls, "observed-calls"),
    protected_path("observations/<int:key>/accept/", observation_actions.accept, "observation-accept"),
    protected_path("observations/decide/", observation_actions.decide, "observations-decide"),
    protected_path("observations/sign/", adopted.sign_adopted, "sign-adopted"),
    protected_path("observations/names/", observation_actions.names, "observed-names"),
    protected_path("observations/<int:key>/fix/", observation_actions.propose_fix, "observation-fix"),
    protected_path("observations/<int:key>/names/<str:side>/", observation_actions.match_name, "observed-name"),
    moved_path("observations/telemetry/", "connections#telemetry", "telemetry"),
    protected_path("observations/telemetry/<plain:environment>/", telemetry.connect, "telemetry-connect"),
    moved_path(
        "integrations/<plain:slug>/observations/", "integration?show=observed#observed", "integration-observations"
    ),
    moved_path("alerts/", "problems?source=alerts", "alerts"),
    protected_path("dead-letters/", letters.dead_letters, "dead-letters"),
    protected_path("dead-letters/letters/<int:letter>/", letter.letter, "letter"),
    protected_path("dead-letters/letters/<int:letter>/edit/", letter.edit, "letter-edit"),
    protected_path("dead-letters/letters/<int:letter>/raw/", letter.raw, "letter-raw"),
    protected_path("dead-letters/<int:source>/", letters.source, "source"),
    protected_path("dead-letters/<int:source>/causes/", grouping.change_causes, "causes-change"),
    protected_path("dead-letters/<int:source>/causes/<int:group>/", cause.cause, "cause"),
    protected_path("dead-letters/<int:source>/letters/", letters.letter_list, "letters"),
    protected_path("dead-letters/<int:source>/letters/all/", bulk_actions.bulk_action, "letters-all"),
    protected_path("dead-letters/<int:source>/letters/search/", letters.search, "letters-search"),
    protected_path("dead-letters/<int:source>/letters/export.<str:format>", letters.export, "letters-export"),
    protected_path("dead-letters/redrives/", redrives.all_redrives, "redrives"),
    protected_path("dead-letters/redrives/<int:job>/", redrives.redrive, "redrive"),
    protected_path("dead-letters/<int:source>/redrive/", retry_dialog.retry, "redrive-new"),
    protected_path("dead-letters/<int:source>/settings/", sources.source_settings, "source-settings"),
    protected_path("dead-letters/<int:source>/conventions/", conventions.edit, "source-conventions"),
    protected_path("dead-letters/<int:source>/destinations/", destinations.source_destinations, "source-destinations"),
    protected_path("dead-letters/<int:source>/look/", first_look.look, "source-look"),
    protected_path("dead-letters/<int:source>/design/", first_look.start_design, "source-design"),
    protected_path("brokers/<int:key>/queues/", first_look.pick_queue, "broker-queues"),
    moved_path("brokers/", "connections#brokers", "brokers"),
    protected_path("brokers/new/", brokers.edit, "broker-new"),
    protected_path("brokers/<int:key>/", brokers.edit, "broker-edit"),
    moved_path("live/", "problems", "board"),
    protected_path("demo/", demo.panel, "demo"),
    protected_path("landscape/", landscape.landscape, "landscape"),
    protected_path("landscape/mermaid/", landscape.mermaid, "landscape-mermaid"),
    protected_path("systems/", systems.systems, "systems"),
    protected_path("systems/new/", editing.edit_system, "system-new"),
    protected_path("systems/<plain:slug>/", systems.system, "system"),
    protected_path("systems/<plain:slug>/edit/", editing.edit_system, "system-edit"),
    protected_path("systems/<plain:slug>/delete/", editing.delete_system, "system-delete"),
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
    protected_path("lists/integrations/labels/", labels.label, "labels"),
    protected_path("lists/integrations/export.<str:format>", list_exports.integrations, "integrations-export"),
    protected_path("lists/<plain:page>/views/", lists.views, "list-views"),
    protected_path("lists/<plain:page>/views/<int:key>/", lists.view, "list-view"),
    protected_path("lists/<plain:page>/default/", lists.set_default, "list-default"),
    protected_path("lists/<plain:page>/columns/", lists.set_columns, "list-columns"),
    moved_path("tags/", "organisation#tags", "tags"),
    protected_path("trail/", log.audit_log, "audit-log"),
    protected_path("trail/export.<str:format>", export.audit_log, "audit-log-export"),
    protected_path("verify/", verification.verify, "verify-any"),
    protected_path("verify/<str:digest>/", verification.verify, "verify"),
    protected_path("integrations/<plain:slug>/evidence/", verification.evidence, "evidence"),
    protected_path("problems/", problems.problems, "problems"),
    moved_path("findings/", "problems?source=findings", "findings"),
    protected_path("rules/", rules.rules, "rules"),
    protected_path("rules/<str:code>/", rules.rule, "rule"),
    protected_path("rules/<path:code>/", rules.house_rule, "rule"),
]
