"""The main navigation with its pages, and the pages that the command palette offers."""

import functools
from collections.abc import Callable
from dataclasses import dataclass

from django.urls import reverse

from registry import permissions
from registry.models import Person


@functools.cache
def address(name: str) -> str:
    """Return the address of a page without arguments. Cached, because every page needs about 25 of them."""
    return reverse(name)


@dataclass(frozen=True, slots=True)
class Page:
    """A page in the navigation."""

    label: str
    name: str
    query: str = ""
    words: str = ""
    """Other words by which the page can be found."""
    within: tuple[str, ...] = ()
    """Prefixes of the addresses that belong to the page, if they differ from its own address."""
    for_staff: bool = False
    """Whether only administrators may open it."""
    is_internal: bool = False
    """Whether it is hidden from external users."""

    @property
    def url(self) -> str:
        return address(self.name) + self.query


@dataclass(frozen=True, slots=True)
class Place:
    """An entry of the main navigation."""

    label: str
    pages: tuple[Page, ...]

    def pages_for(self, *, is_restricted: bool) -> list[Page]:
        return [page for page in self.pages if not (is_restricted and page.is_internal)]


PLACES = (
    Place("Inbox", (Page("Inbox", "home", words="home start"), Page("Notifications", "notices", words="notices"))),
    Place(
        "Integrations",
        (
            Page("All", "integrations", words="integrations list", within=("/lists/", "/imports/")),
            Page("In review", "integrations", "?revision_state=in_review", words="reviews approvals"),
            Page("Findings", "findings", words="problems warnings"),
            Page("Rules", "rules", words="checks"),
            Page("Tags", "tags", words="labels"),
        ),
    ),
    Place(
        "Catalogue",
        (
            Page("Map", "landscape", words="landscape diagram"),
            Page("Systems", "systems", words="services applications"),
            Page("Topics", "topics", words="queues"),
            Page("Events", "events", words="cloudevents"),
            Page("Teams", "teams", words="people"),
            Page("Environments", "environments", words="production staging"),
        ),
    ),
    Place(
        "Operations",
        (
            Page("Live settings", "board", words="instances releases board"),
            Page("Alerts", "alerts", words="alertmanager incidents firing"),
            Page("Dead letters", "dead-letters", words="messages causes dlq"),
            Page("Redrives", "redrives", words="replay retry messages"),
            Page("Brokers", "brokers", words="kafka rabbitmq nats redis sqs", is_internal=True),
        ),
    ),
    Place(
        "Audit",
        (
            Page("Audit log", "audit-log", words="trail events history", is_internal=True),
            Page("Verify", "verify-any", words="signature hash evidence"),
        ),
    ),
)
SETTINGS = (
    Page("Account and tokens", "account", words="profile deputy away api"),
    Page("Security", "security", words="password passkey authenticator 2fa sessions"),
    Page("People", "people", words="users invite roles accounts", for_staff=True),
    Page("Access", "access", words="roles permissions strict external auditor"),
    Page("Approval rules", "approval-rules", words="signatures required"),
    Page("Webhooks", "webhooks", words="deliveries cloudevents", for_staff=True),
)
NEW: tuple[tuple[Page, Callable[[Person], bool]], ...] = (
    (Page("New integration", "integration-new", words="create add import"), permissions.may_edit),
    (Page("Import a landscape", "landscape-import", words="csv excel backstage"), permissions.may_import_landscape),
    (Page("New system", "system-new", words="create add"), permissions.may_add_system),
    (Page("New team", "team-new", words="create add"), permissions.may_manage_catalog),
    (Page("New environment", "environment-new", words="create add"), permissions.may_manage_catalog),
)
"""Forms that create something, and who can use each."""


def place_of(path: str) -> Place | None:
    """Return the entry of the main navigation that an address belongs to."""
    if path == address("home"):
        return PLACES[0]
    return next((place for start, place in _starts() if path.startswith(start)), None)


@functools.cache
def _starts() -> list[tuple[str, Place]]:
    """Return the prefixes of addresses with their navigation entries, longest first."""
    found = [
        (start, place)
        for place in PLACES
        for page in place.pages
        for start in (address(page.name), *page.within)
        if start != "/"
    ]
    return sorted(found, key=lambda each: -len(each[0]))


def is_listed(place: Place, path: str) -> bool:
    """Whether the address is one of the pages in the navigation, and not the page of a single object."""
    return any(address(page.name) == path for page in place.pages)


def matching(text: str, by: Person) -> list[Page]:
    """Return the pages and forms that this user can open and that have a word starting with each word of `text`."""
    wanted = text.lower().split()
    if not wanted:
        return []
    made = [page for page, may in NEW if _fits(page, wanted) and may(by)]
    listed = (
        *(page for place in PLACES for page in place.pages_for(is_restricted=by.is_restricted)),
        *settings_for(by),
    )
    return made + [page for page in listed if _fits(page, wanted)]


def settings_for(by: Person) -> list[Page]:
    """Return the settings pages that this user can open."""
    return [page for page in SETTINGS if by.is_staff or not page.for_staff]


def _fits(page: Page, wanted: list[str]) -> bool:
    words = f"{page.label} {page.words}".lower().split()
    return all(any(word.startswith(each) for word in words) for each in wanted)
