"""The main navigation, the pages of the settings, and the pages that the command palette offers."""

import functools
from collections.abc import Callable
from dataclasses import dataclass

from django.urls import reverse

from registry.access import permissions
from registry.models import Person


@functools.cache
def get_url(name: str) -> str:
    """Return the address of a page without arguments. Cached, because every page needs several of them."""
    return reverse(name)


def _allow_everyone(by: Person) -> bool:
    return True


def _is_internal(by: Person) -> bool:
    return not by.is_restricted


@dataclass(frozen=True, slots=True)
class Page:
    """A page, or a part of one."""

    label: str
    name: str
    suffix: str = ""
    """A query or a fragment."""
    words: str = ""
    """Other words by which the page can be found."""
    within: tuple[str, ...] = ()
    """Prefixes of other addresses that belong to the page."""
    is_open_to: Callable[[Person], bool] = _allow_everyone

    @property
    def url(self) -> str:
        return get_url(self.name) + self.suffix


INBOX = Page("Inbox", "home", words="home start notifications notices", within=("/notices/", "/reviews/"))
SETTINGS = Page("Settings", "organisation")
"""Opens on a page that every user may open."""
ENTRIES = (
    INBOX,
    Page("Integrations", "integrations", words="list", within=("/lists/", "/imports/", "/landscape/", "/change-sets/")),
    Page(
        "Systems",
        "systems",
        words="catalog services applications",
        within=(
            "/teams/",
            "/topics/",
            "/events/",
            "/data-flows/",
            "/lists/teams/",
            "/lists/systems/",
            "/lists/topics/",
            "/lists/events/",
        ),
    ),
    Page("Problems", "problems", words="operations live settings instances releases board", within=("/observations/",)),
    Page("Dead letters", "dead-letters", words="messages causes dlq"),
    SETTINGS,
)
AUDIT = Page(
    "Audit",
    "audit-log",
    words="log trail events history",
    within=("/verify/", "/withheld/"),
    is_open_to=_is_internal,
)
EXTERNAL_AUDIT = Page("Audit", "verify-any")
"""External users can't read the log."""
SETTINGS_PAGES = (
    Page("Organisation", "organisation", words="organization name logo", within=("/custom-fields/",)),
    Page("People and teams", "people", words="users invite accounts", within=("/reorganise/",)),
    Page("Environments", "environments", words="production staging"),
    Page(
        "Reviews and checks",
        "approval-rules",
        words="mode alone dates",
        within=("/rules/", "/organisation/review-dates/", "/organisation/keywords/"),
    ),
    Page(
        "Connections",
        "connections",
        within=("/brokers/", "/webhooks/", "/observations/telemetry/", "/alerts/"),
        is_open_to=_is_internal,
    ),
    AUDIT,
)
OTHER_PAGES = (
    Page("Open reviews", "open-reviews", words="in review approvals remind overdue"),
    Page("Map", "map", words="landscape diagram"),
    Page("Topics", "topics", words="queues"),
    Page("Events", "events", words="cloudevents"),
    Page("Design conflicts", "problems", "?source=findings", words="findings problems warnings"),
    Page("Drift", "problems", "?source=differences", words="observed differences from designs silent different"),
    Page("Calls without a design", "problems", "?source=undesigned", words="observed undesigned traffic"),
    Page("Change sets", "change-sets", words="many records bulk batch sign adopted designs"),
    Page("Alerts", "problems", "?source=alerts", words="alertmanager incidents firing"),
    Page("Set up alerts", "alerts-set-up", words="pagerduty paging sync", is_open_to=_is_internal),
    Page("Redrives", "redrives", words="replay retry retries dead letters messages"),
    Page("Self-check", "self-check", words="health worker beat backup", is_open_to=permissions.may_manage_catalog),
    Page("Custom fields", "organisation", "#custom-fields", words="attributes properties"),
    Page("Tags", "organisation", "#tags", words="labels"),
    Page("Withheld text", "withholdings", words="secret leak redact hide", is_open_to=_is_internal),
    Page("Teams", "teams"),
    Page(
        "Reorganise",
        "reorganise",
        words="reorganize move merge leaver hand over",
        is_open_to=permissions.may_manage_catalog,
    ),
    Page("Access", "people", "#access", words="roles permissions strict external auditor"),
    Page("Access to production", "production-access", words="audit who tokens", is_open_to=permissions.may_read_people),
    Page("Single sign-on", "people", "#single-sign-on", words="sso oidc", is_open_to=permissions.may_manage_catalog),
    Page("Approval rules", "approval-rules", "#approval-rules", words="signatures required"),
    Page("Rules", "rules", words="checks house"),
    Page("Brokers", "connections", "#brokers", words="kafka rabbitmq nats redis sqs", is_open_to=_is_internal),
    Page(
        "Telemetry",
        "connections",
        "#telemetry",
        words="prometheus opentelemetry istio micrometer",
        is_open_to=permissions.may_manage_catalog,
    ),
    Page(
        "Webhooks",
        "connections",
        "#webhooks",
        words="deliveries cloudevents",
        is_open_to=permissions.may_manage_catalog,
    ),
    Page("Data flows", "data-flows", words="personal privacy gdpr classification pii"),
    Page("Verify", "verify-any", words="signature hash evidence"),
    Page("Account", "account", words="and tokens profile deputy away api"),
    Page("Security", "account", words="password passkey authenticator 2fa sessions"),
    Page("Manual", "manual", words="help documentation docs guide troubleshooting"),
    Page("REST API", "api-docs", words="openapi swagger endpoints"),
)
"""Pages that are in no menu. Other pages link to them, and the command palette finds them."""
CREATE_PAGES = (
    Page("New integration", "integration-new", words="create add import", is_open_to=permissions.may_edit),
    Page(
        "Import a spreadsheet",
        "sheet-import",
        words="csv excel backstage landscape",
        is_open_to=permissions.may_import_landscape,
    ),
    Page("New system", "system-new", words="create add", is_open_to=permissions.may_add_system),
    Page("New team", "team-new", words="create add", is_open_to=permissions.may_manage_catalog),
    Page("New environment", "environment-new", words="create add", is_open_to=permissions.may_manage_catalog),
)


def find_page(path: str) -> Page | None:
    """Return the entry of the main navigation, or the page of the settings, that an address belongs to."""
    if path == INBOX.url:
        return INBOX
    return next((page for prefix, page in _list_prefixes() if path.startswith(prefix)), None)


def find_entry(path: str) -> Page | None:
    """Return the entry of the main navigation that an address belongs to."""
    page = find_page(path)
    return SETTINGS if page in SETTINGS_PAGES else page


@functools.cache
def _list_prefixes() -> list[tuple[str, Page]]:
    """Return the prefixes of addresses with their pages, longest first."""
    prefixes = [
        (prefix, page) for page in (*SETTINGS_PAGES, *ENTRIES) for prefix in (page.url, *page.within) if prefix != "/"
    ]
    return sorted(prefixes, key=lambda pair: -len(pair[0]))


def list_settings_pages(by: Person) -> list[Page]:
    """Return the pages of the settings that this user can open."""
    pages = [page for page in SETTINGS_PAGES if page.is_open_to(by)]
    return pages if AUDIT in pages else [*pages, EXTERNAL_AUDIT]


def search_pages(text: str, by: Person) -> list[Page]:
    """Return the pages and forms that this user can open and that have a word starting with each word of `text`."""
    terms = text.lower().split()
    if not terms:
        return []
    pages = (*CREATE_PAGES, *ENTRIES, *SETTINGS_PAGES, *OTHER_PAGES)
    return [page for page in pages if _matches(page, terms) and page.is_open_to(by)]


def _matches(page: Page, terms: list[str]) -> bool:
    words = f"{page.label} {page.words}".lower().split()
    return all(any(word.startswith(term) for word in words) for term in terms)
