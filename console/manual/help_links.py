"""The page of the manual that explains each page of the console."""

import functools
import posixpath
import re

from django.urls import reverse

from console.manual import files

INTEGRATION = "/integrations/*"
ROUTES_BY_PAGE = {
    "README.md": ("/manual/",),
    "start/demo.md": ("/demo/",),
    "start/concepts.md": (f"{INTEGRATION}/",),
    "design/write.md#create-an-integration": ("/integrations/new/",),
    "design/write.md#external-systems": ("/systems/new/", "/systems/*/edit/"),
    "design/write.md": (f"{INTEGRATION}/design/", f"{INTEGRATION}/draft/", f"{INTEGRATION}/edit/"),
    "design/write.md#undo-and-restore": (f"{INTEGRATION}/design/history/",),
    "design/write.md#notes-and-attachments": ("/attachments/", "/diagram-frame/"),
    "design/import-an-api.md": ("/imports/", f"{INTEGRATION}/import/", f"{INTEGRATION}/descriptions/"),
    "design/import-a-spreadsheet.md": ("/landscape/import/",),
    "design/import-an-api.md#follow-a-url": (f"{INTEGRATION}/sources/",),
    "design/search.md": ("/search/", "/integrations/", "/systems/", "/topics/", "/events/"),
    "design/search.md#work-on-many-integrations": ("/lists/",),
    "design/search.md#see-what-depends-on-a-system": ("/landscape/", "/systems/*/", "/systems/*/down/"),
    "design/versions.md": (f"{INTEGRATION}/changes/", f"{INTEGRATION}/diff/", f"{INTEGRATION}/restore/"),
    "design/versions.md#put-a-draft-aside": (f"{INTEGRATION}/put-aside/",),
    "design/versions.md#rename-discard-or-delete": (f"{INTEGRATION}/rename/", f"{INTEGRATION}/discard/"),
    "design/versions.md#deprecate-and-retire": (f"{INTEGRATION}/deprecate/", f"{INTEGRATION}/retire/"),
    "design/change-sets.md": ("/change-sets/",),
    "design/change-sets.md#change-your-api-for-all-its-consumers": ("/systems/*/apis/",),
    "release/sign.md#submit-a-draft": (f"{INTEGRATION}/submit/",),
    "release/sign.md#review-and-sign": (f"{INTEGRATION}/review/",),
    "release/sign.md#ask-colleagues-to-read": (f"{INTEGRATION}/readers/",),
    "release/sign.md#comment": (f"{INTEGRATION}/comments/", f"{INTEGRATION}/threads/", f"{INTEGRATION}/proposals/"),
    "release/who-signs.md": ("/approval-rules/",),
    "release/who-signs.md#house-rules": ("/rules/",),
    "reference/verdicts.md#not-compared": ("/organisation/keywords/",),
    "release/sign.md#your-inbox": ("/", "/notices/", "/reviews/"),
    "release/sign.md#let-someone-sign-while-you-are-away": ("/account/away/",),
    "design/versions.md#have-designs-confirmed-regularly": (f"{INTEGRATION}/confirm/", "/organisation/review-dates/"),
    "release/promote.md#set-up-environments": ("/environments/",),
    "release/promote.md#see-what-is-live": (f"{INTEGRATION}/live/",),
    "design/retries.md#change-one-setting": (f"{INTEGRATION}/live/change/",),
    "release/promote.md#promote": (f"{INTEGRATION}/live/release/", f"{INTEGRATION}/live/scheduled/"),
    "release/promote.md#roll-back": (f"{INTEGRATION}/live/roll-back/",),
    "release/promote.md#release-gradually": (f"{INTEGRATION}/live/rollouts/",),
    "services/connect.md": (f"{INTEGRATION}/live/connect/",),
    "services/install.md": ("/sdk/",),
    "services/generated-files.md": (f"{INTEGRATION}/libraries/",),
    "on-call/problems.md": ("/problems/",),
    "on-call/outage.md#override-live-settings": (f"{INTEGRATION}/live/override/", f"{INTEGRATION}/live/overrides/"),
    "on-call/outage.md#quick-overrides": (
        f"{INTEGRATION}/live/stop-retries/",
        f"{INTEGRATION}/live/open-breaker/",
        f"{INTEGRATION}/live/close-breaker/",
        f"{INTEGRATION}/live/wait-longer/",
    ),
    "on-call/inspect-dead-letters.md": ("/dead-letters/", f"{INTEGRATION}/dead-letters/"),
    "on-call/inspect-dead-letters.md#edit-a-message": ("/dead-letters/letters/*/edit/",),
    "on-call/redrive.md": ("/dead-letters/*/redrive/",),
    "on-call/redrive.md#know-whether-it-worked": ("/dead-letters/redrives/",),
    "connect/brokers.md": ("/brokers/", "/connections/"),
    "connect/collect.md": (
        "/brokers/*/queues/",
        "/dead-letters/*/settings/",
        "/dead-letters/*/link/",
        f"{INTEGRATION}/dead-letters/new/",
    ),
    "connect/collect.md#look-without-taking-over": ("/dead-letters/*/look/", "/dead-letters/*/take-over/"),
    "connect/destinations.md": ("/dead-letters/*/destinations/",),
    "connect/destinations.md#map-your-own-error-headers": ("/dead-letters/*/conventions/",),
    "connect/prometheus.md": ("/observations/telemetry/",),
    "connect/prometheus.md#match-names-to-systems": ("/observations/names/", "/observations/*/names/"),
    "connect/prometheus.md#find-drift": ("/observations/",),
    "connect/prometheus.md#adopt-calls-that-have-no-design": (
        "/observations/calls/",
        "/observations/submit/",
    ),
    "connect/alerts.md": ("/alerts/",),
    "connect/alerts.md#see-whether-an-alert-reaches-someone": (f"{INTEGRATION}/alerts/",),
    "connect/synthetic-checks.md": (f"{INTEGRATION}/monitoring/checks/",),
    "connect/notifications.md#webhooks": ("/webhooks/",),
    "administer/people.md": ("/people/", "/sign-in/invitation/"),
    "administer/people.md#reorganise-teams": ("/reorganise/",),
    "administer/people.md#roles": ("/access/", "/teams/"),
    "administer/audit.md#review-who-has-access": ("/people/production/",),
    "administer/single-sign-on.md": ("/people/single-sign-on/",),
    "administer/single-sign-on.md#when-someone-is-refused": ("/sign-in/sso/",),
    "administer/people.md#secure-your-account": ("/account/",),
    "administer/people.md#if-you-cant-sign-in": ("/sign-in/", "/sign-out/"),
    "administer/tokens.md": ("/account/tokens/",),
    "administer/configuration.md#custom-fields": ("/custom-fields/",),
    "administer/audit.md#take-back-a-pasted-secret": ("/withheld/",),
    "administer/audit.md": ("/trail/", "/data-flows/"),
    "administer/audit.md#verify-a-signature": ("/verify/", f"{INTEGRATION}/evidence/"),
    "operate/troubleshooting.md#the-self-check": ("/problems/self-check/",),
    "operate/install.md#set-up-your-organisation": ("/set-up/", "/organisation/"),
    "reference/records-api.md#exports": (f"{INTEGRATION}/exports/",),
}
"""The beginnings of the routes that each page in `docs` explains. A star stands for a parameter. The longest
beginning counts, and "/" is only the inbox."""


@functools.cache
def find_target(route: str) -> str | None:
    """Return the page, with its anchor, that explains a route such as `systems/<plain:slug>/`."""
    starred_route = "/" + re.sub(r"<[^>]+>", "*", route)
    targets = dict[str, str]()
    for target, beginnings in ROUTES_BY_PAGE.items():
        targets |= {beginning: target for beginning in beginnings if starred_route.startswith(beginning)}
    if route:
        del targets["/"]
    if not targets:
        return None
    return targets[max(targets, key=len)]


def build_url(target: str) -> str:
    """Return the URL of a page in `docs`, such as `design/write.md#keys`."""
    name, separator, anchor = target.partition("#")
    return (files.find_url(posixpath.normpath(f"docs/{name}")) or reverse("manual")) + separator + anchor
