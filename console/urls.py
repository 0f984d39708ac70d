"""The URLs of the console."""

from collections.abc import Callable

from django.http import HttpResponseBase
from django.urls import URLPattern, path, register_converter
from django.urls.converters import StringConverter

from console import inbox, search, sheets
from console.accounts import access, account, links, people, security, session, sign_in, single_sign_on
from console.audit import export, log
from console.authoring import (
    autosave,
    descriptions,
    difference,
    document,
    editor,
    exports,
    findings,
    followed_sources,
    history,
    imports,
    integrations,
    labels,
    landscape_imports,
    lifecycle,
    lists,
    new_integration,
    rules,
    yaml_editor,
)
from console.catalogue import editing, environments, landscape, systems, teams, topics
from console.dead_letters import brokers, bulk_actions, cause, letter, letters, redrives, sources
from console.live import board, dialects, live, overrides, releases, rollouts
from console.monitoring import alerts, monitoring, synthetic_checks
from console.notifications import notices, webhooks
from console.review import approval_rules, review, signing, threads, verification
from registry.record.base import SLUG_PATTERN

View = Callable[..., HttpResponseBase]


class PlainName(StringConverter):
    """The slug of an integration, a system, a team or an environment."""

    regex = SLUG_PATTERN


class AnyName(StringConverter):
    """The name of a topic or an event in a record, which can be any text that can be stored."""

    regex = "[^\x00]+"


register_converter(PlainName, "plain")
register_converter(AnyName, "any")


def page(route: str, view: View, name: str) -> URLPattern:
    """Return the URL of a page that requires signing in."""
    return path(route, session.asked_to_sign_in(view), name=name)


urlpatterns = [
    path("sign-in/", sign_in.sign_in, name="sign-in"),
    path("sign-in/code/", sign_in.code, name="sign-in-code"),
    path("sign-in/passkey/", sign_in.passkey, name="sign-in-passkey"),
    path("sign-in/new-password/", sign_in.new_password, name="sign-in-new-password"),
    path("sign-in/forgot/", links.forgot, name="password-forgot"),
    path("sign-in/reset/", links.reset, name="password-reset"),
    path("sign-in/invitation/", links.invitation, name="invitation"),
    path("sign-in/sso/", single_sign_on.start, name="sso"),
    path("sign-in/sso/callback/", single_sign_on.callback, name="sso-callback"),
    path("sign-out/", single_sign_on.sign_out, name="sign-out"),
    path("account/theme/", session.theme, name="theme"),
    page("", inbox.inbox, "home"),
    page("search/", search.search, "search"),
    page("account/", account.account, "account"),
    page("account/mail/", notices.mail, "account-mail"),
    page("account/away/", notices.away, "away"),
    page("account/away/<int:key>/end/", notices.end, "away-end"),
    page("account/security/", security.security, "security"),
    page("account/security/password/", security.password, "password-change"),
    page("account/security/app/", security.add_app, "app-new"),
    page("account/security/app/remove/", security.remove_app, "app-remove"),
    page("account/security/passkeys/new/", security.add_passkey, "passkey-new"),
    page("account/security/passkeys/<int:key>/remove/", security.remove_passkey, "passkey-remove"),
    page("account/security/recovery-codes/", security.recovery_codes, "recovery-codes"),
    page("account/security/sso/", security.connect, "sso-connect"),
    page("account/security/sessions/end/", security.end_sessions, "sessions-end"),
    page("account/security/sessions/<int:key>/end/", security.end_sessions, "session-end"),
    page("people/", people.everyone, "people"),
    page("people/invite/", people.invite, "person-invite"),
    page("people/<int:key>/", people.person, "person"),
    page("people/<int:key>/active/", people.set_active, "person-active"),
    page("people/<int:key>/invite/", people.invite_again, "person-invite-again"),
    page("notices/", notices.notices, "notices"),
    page("notices/<int:key>/", notices.opened, "notice"),
    path("notices/count/", notices.count, name="notices-count"),
    page("access/", access.access, "access"),
    page("approval-rules/", approval_rules.rules, "approval-rules"),
    page("approval-rules/new/", approval_rules.edit, "approval-rule-new"),
    page("approval-rules/<int:key>/", approval_rules.edit, "approval-rule"),
    page("webhooks/", webhooks.webhooks, "webhooks"),
    page("webhooks/new/", webhooks.edit, "webhook-new"),
    page("webhooks/<int:key>/", webhooks.webhook, "webhook"),
    page("webhooks/<int:key>/edit/", webhooks.edit, "webhook-edit"),
    page("webhooks/<int:key>/new-secret/", webhooks.new_secret, "webhook-new-secret"),
    page("webhooks/deliveries/<int:key>/", webhooks.delivery, "delivery"),
    page("account/tokens/", account.issue, "token-new"),
    page("account/tokens/<int:key>/rotate/", account.rotate, "token-rotate"),
    page("account/tokens/<int:key>/revoke/", account.revoke, "token-revoke"),
    page("integrations/", integrations.integrations, "integrations"),
    page("integrations/new/", new_integration.new, "integration-new"),
    page("landscape/import/", landscape_imports.choose, "landscape-import"),
    page("landscape/import/<uuid:upload>/", landscape_imports.preview, "landscape-import-preview"),
    page("imports/<uuid:upload>/", imports.new, "import-new"),
    page("imports/<uuid:upload>/source/", imports.source, "import-source"),
    page("integrations/<plain:slug>/", document.document, "integration"),
    page("integrations/<plain:slug>/paper.css", document.paper, "paper"),
    page("integrations/<plain:slug>/draft/", document.start_draft, "draft-new"),
    page("integrations/<plain:slug>/edit/", editor.edit_start, "edit-start"),
    page("integrations/<plain:slug>/edit/yaml/", yaml_editor.edit_yaml, "edit-yaml"),
    page("integrations/<plain:slug>/edit/rename/", editor.rename, "edit-rename"),
    page("integrations/<plain:slug>/edit/<str:section>/", editor.edit, "edit"),
    page("integrations/<plain:slug>/edit/<str:section>/autosave/", autosave.autosave, "autosave"),
    page("integrations/<plain:slug>/edit/<str:section>/here/", autosave.here, "here"),
    page("integrations/<plain:slug>/descriptions/", descriptions.overview, "descriptions"),
    page("integrations/<plain:slug>/descriptions/<plain:name>/", descriptions.reference, "description"),
    page("integrations/<plain:slug>/descriptions/<plain:name>/file/", descriptions.download, "description-download"),
    page("integrations/<plain:slug>/descriptions/<plain:name>/remove/", descriptions.remove, "description-remove"),
    page("integrations/<plain:slug>/sources/new/", followed_sources.follow, "follow-source"),
    page("integrations/<plain:slug>/sources/<int:key>/", followed_sources.act, "followed-source"),
    page("integrations/<plain:slug>/import/", imports.bring, "import"),
    page("integrations/<plain:slug>/import/<uuid:upload>/", imports.into, "import-into"),
    page("integrations/<plain:slug>/submit/", review.submit, "submit"),
    page("integrations/<plain:slug>/review/", review.review, "review"),
    page("integrations/<plain:slug>/review/carry/<str:role>/", signing.carry, "carry-over"),
    page("integrations/<plain:slug>/review/viewed/", threads.mark_viewed, "review-viewed"),
    page("integrations/<plain:slug>/comments/", threads.comments, "comments"),
    page("integrations/<plain:slug>/threads/", threads.begin, "thread-new"),
    page("integrations/<plain:slug>/threads/<int:key>/", threads.thread, "thread"),
    page("integrations/<plain:slug>/proposals/<int:key>/", threads.proposal, "proposal"),
    page("integrations/<plain:slug>/review/sign/<str:role>/", signing.sign, "sign"),
    page("integrations/<plain:slug>/deprecate/", lifecycle.deprecate, "deprecate"),
    page("integrations/<plain:slug>/retire/", lifecycle.retire, "retire"),
    page("integrations/<plain:slug>/history/", history.history, "history"),
    page("integrations/<plain:slug>/diff/", difference.difference, "diff"),
    page("integrations/<plain:slug>/restore/", history.restore, "restore"),
    page("integrations/<plain:slug>/dead-letters/", sources.sources, "integration-dead-letters"),
    page("integrations/<plain:slug>/dead-letters/new/", sources.new, "source-new"),
    page("integrations/<plain:slug>/monitoring/", monitoring.monitoring, "monitoring"),
    page(
        "integrations/<plain:slug>/monitoring/checks/<plain:environment>/<plain:contract>/",
        synthetic_checks.edit,
        "synthetic-check",
    ),
    page("integrations/<plain:slug>/live/", live.live, "live"),
    page("integrations/<plain:slug>/live/releases/", releases.history, "releases"),
    page("integrations/<plain:slug>/live/diff/", releases.diff, "releases-diff"),
    page("integrations/<plain:slug>/live/release/", releases.release, "release"),
    page("integrations/<plain:slug>/live/roll-back/", releases.roll_back, "roll-back"),
    page("integrations/<plain:slug>/live/scheduled/<int:key>/cancel/", releases.cancel, "scheduled-cancel"),
    page("integrations/<plain:slug>/live/rollouts/<int:key>/", rollouts.rollout, "rollout"),
    page("integrations/<plain:slug>/live/override/", overrides.begin, "override-new"),
    page("integrations/<plain:slug>/live/overrides/<int:key>/", overrides.override, "override"),
    page("integrations/<plain:slug>/libraries/", dialects.readings, "dialects"),
    page("integrations/<plain:slug>/libraries/<str:name>/", dialects.reading, "dialect"),
    page("integrations/<plain:slug>/libraries/<str:name>/file/", dialects.file, "dialect-file"),
    page("integrations/<plain:slug>/exports/", exports.exports, "exports"),
    page("integrations/<plain:slug>/exports/<str:name>/", exports.export, "export"),
    page("alerts/", alerts.alerts, "alerts"),
    page("dead-letters/", letters.dead_letters, "dead-letters"),
    page("dead-letters/letters/<int:letter>/", letter.letter, "letter"),
    page("dead-letters/letters/<int:letter>/edit/", letter.edit, "letter-edit"),
    page("dead-letters/letters/<int:letter>/raw/", letter.raw, "letter-raw"),
    page("dead-letters/<int:source>/", letters.source, "source"),
    page("dead-letters/<int:source>/causes/<int:group>/", cause.cause, "cause"),
    page("dead-letters/<int:source>/letters/", letters.found, "letters"),
    page("dead-letters/<int:source>/letters/all/", bulk_actions.every, "letters-all"),
    page("dead-letters/<int:source>/letters/export.<str:format>", letters.export, "letters-export"),
    page("dead-letters/redrives/", redrives.all_redrives, "redrives"),
    page("dead-letters/redrives/<int:job>/", redrives.redrive, "redrive"),
    page("dead-letters/<int:source>/redrive/", redrives.new, "redrive-new"),
    page("dead-letters/<int:source>/settings/", sources.keep, "source-settings"),
    page("brokers/", brokers.brokers, "brokers"),
    page("brokers/new/", brokers.edit, "broker-new"),
    page("brokers/<int:key>/", brokers.edit, "broker-edit"),
    page("live/", board.everything, "board"),
    page("landscape/", landscape.landscape, "landscape"),
    page("landscape/mermaid/", landscape.mermaid, "landscape-mermaid"),
    page("systems/", systems.systems, "systems"),
    page("systems/new/", editing.edit_system, "system-new"),
    page("systems/<plain:slug>/", systems.system, "system"),
    page("systems/<plain:slug>/edit/", editing.edit_system, "system-edit"),
    page("teams/", teams.teams, "teams"),
    page("teams/new/", editing.edit_team, "team-new"),
    page("teams/<plain:slug>/", teams.team, "team"),
    page("teams/<plain:slug>/edit/", editing.edit_team, "team-edit"),
    page("topics/", topics.topics, "topics"),
    page("topics/<any:name>/", topics.topic, "topic"),
    page("events/", topics.events, "events"),
    page("events/<any:type>/", topics.event, "event"),
    page("environments/", environments.environments, "environments"),
    page("environments/new/", editing.edit_environment, "environment-new"),
    page("environments/<plain:slug>/", environments.environment, "environment"),
    page("environments/<plain:slug>/edit/", editing.edit_environment, "environment-edit"),
    page("lists/integrations/labels/", labels.label, "labels"),
    page("lists/integrations/export.<str:format>", sheets.integrations, "integrations-export"),
    page("lists/<plain:page>/views/", lists.views, "list-views"),
    page("lists/<plain:page>/views/<int:key>/", lists.view, "list-view"),
    page("lists/<plain:page>/default/", lists.default, "list-default"),
    page("lists/<plain:page>/columns/", lists.columns, "list-columns"),
    page("tags/", labels.tags, "tags"),
    page("trail/", log.audit_log, "audit-log"),
    page("trail/export.<str:format>", export.audit_log, "audit-log-export"),
    page("verify/", verification.verify, "verify-any"),
    page("verify/<str:digest>/", verification.verify, "verify"),
    page("integrations/<plain:slug>/evidence/", verification.evidence, "evidence"),
    page("findings/", findings.findings, "findings"),
    page("rules/", rules.rules, "rules"),
    page("rules/<str:code>/", rules.rule, "rule"),
]
