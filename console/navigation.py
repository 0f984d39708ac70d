"""The main navigation with its pages, and the pages that the command palette offers."""

import functools
from collections.abc import Callable
from dataclasses import dataclass

from django.urls import reverse

from registry.access import permissions
from registry.models import Person


@functools.cache
def get_url(name: str) -> str:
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
        return get_url(self.name) + self.query


@dataclass(frozen=True, slots=True)
class NavEntry:
    """An entry of the main navigation."""

    label: str
    pages: tuple[Page, ...]

    def list_pages(self, *, is_restricted: bool) -> list[Page]:
        return [page for page in self.pages if not (is_restricted and page.is_internal)]


ENTRIES = (
    NavEntry("Inbox", (Page("Inbox", "home", words="home start"), Page("Notifications", "notices", words="notices"))),
    NavEntry(
        "Integrations",
        (
            Page("Integrations", "integrations", words="integrations list", within=("/lists/", "/imports/")),
            Page("In review", "integrations", "?revision_state=in_review", words="reviews approvals"),
            Page("Findings", "findings", words="problems warnings"),
            Page("Rules", "rules", words="checks"),
            Page("Tags", "tags", words="labels"),
        ),
    ),
    NavEntry(
        "Catalog",
        (
            Page("Map", "landscape", words="landscape diagram"),
            Page("Systems", "systems", words="services applications"),
            Page("Topics", "topics", words="queues"),
            Page("Events", "events", words="cloudevents"),
            Page("Teams", "teams", words="people"),
            Page("Environments", "environments", words="production staging"),
        ),
    ),
    NavEntry(
        "Operations",
        (
            Page("Live settings", "board", words="instances releases board"),
            Page("Observed", "observations", words="telemetry drift undesigned silent different traffic"),
            Page("Alerts", "alerts", words="alertmanager incidents firing"),
            Page("Dead letters", "dead-letters", words="messages causes dlq"),
            Page("Redrives", "redrives", words="replay retry messages"),
            Page("Brokers", "brokers", words="kafka rabbitmq nats redis sqs", is_internal=True),
        ),
    ),
    NavEntry(
        "Audit",
        (
            Page("Audit log", "audit-log", words="trail events history", is_internal=True),
            Page("Data flows", "data-flows", words="personal privacy gdpr classification pii"),
            Page("Verify", "verify-any", words="signature hash evidence"),
        ),
    ),
)
SETTINGS = (
    Page("Account and tokens", "account", words="profile deputy away api"),
    Page("Security", "security", words="password passkey authenticator 2fa sessions"),
    Page("People", "people", words="users invite roles accounts", for_staff=True),
    Page("Organisation", "organisation", words="organization review mode alone dates logo", for_staff=True),
    Page("Access", "access", words="roles permissions strict external auditor"),
    Page("Approval rules", "approval-rules", words="signatures required"),
    Page("Custom fields", "custom-fields", words="attributes properties"),
    Page("Telemetry", "telemetry", words="prometheus opentelemetry istio micrometer", for_staff=True),
    Page("Webhooks", "webhooks", words="deliveries cloudevents", for_staff=True),
)
CREATE_PAGES: tuple[tuple[Page, Callable[[Person], bool]], ...] = (
    (Page("New integration", "integration-new", words="create add import"), permissions.may_edit),
    (Page("Import a landscape", "landscape-import", words="csv excel backstage"), permissions.may_import_landscape),
    (Page("New system", "system-new", words="create add"), permissions.may_add_system),
    (Page("New team", "team-new", words="create add"), permissions.may_manage_catalog),
    (Page("New environment", "environment-new", words="create add"), permissions.may_manage_catalog),
)
"""Forms that create something, and who can use each."""


def find_entry(path: str) -> NavEntry | None:
    """Return the entry of the main navigation that an address belongs to."""
    if path == get_url("home"):
        return ENTRIES[0]
    return next((entry for prefix, entry in _list_prefixes() if path.startswith(prefix)), None)


@functools.cache
def _list_prefixes() -> list[tuple[str, NavEntry]]:
    """Return the prefixes of addresses with their navigation entries, longest first."""
    prefixes = [
        (prefix, entry)
        for entry in ENTRIES
        for page in entry.pages
        for prefix in (get_url(page.name), *page.within)
        if prefix != "/"
    ]
    return sorted(prefixes, key=lambda pair: -len(pair[0]))


def is_listed(entry: NavEntry, path: str) -> bool:
    """Whether the address is one of the pages in the navigation, and not the page of a single object."""
    return any(get_url(page.name) == path for page in entry.pages)


def search_pages(text: str, by: Person) -> list[Page]:
    """Return the pages and forms that this user can open and that have a word starting with each word of `text`."""
    terms = text.lower().split()
    if not terms:
        return []
    create_pages = [page for page, is_allowed in CREATE_PAGES if _matches(page, terms) and is_allowed(by)]
    pages = (
        *(page for entry in ENTRIES for page in entry.list_pages(is_restricted=by.is_restricted)),
        *list_settings_pages(by),
    )
    return create_pages + [page for page in pages if _matches(page, terms)]


def list_settings_pages(by: Person) -> list[Page]:
    """Return the settings pages that this user can open."""
    return [page for page in SETTINGS if by.is_staff or not page.for_staff]


def _matches(page: Page, terms: list[str]) -> bool:
    words = f"{page.label} {page.words}".lower().split()
    return all(any(word.startswith(term) for word in words) for term in terms)
