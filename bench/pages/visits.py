"""The measured pages and their URLs."""

from collections.abc import Callable
from dataclasses import dataclass

from django.urls import reverse
from django.utils.http import urlencode

from bench.pages import bare, records
from registry.models import IndexedEvent, IndexedTopic, Integration, Revision, paginate

FAR_PAGE = 400
PAGE_SIZE = 50
FULL, IN_REVIEW, WITH_DRAFT = 45, 198, 216
"""Numbers of integrations with a complete document: one in force, one in review, and one with a draft of 1.1 (see
bench.pages.load). All make calls, so that the checks across integrations run.
"""


@dataclass(frozen=True, slots=True)
class Visit:
    """A page: its name, and its URL in the registry that is currently connected."""

    name: str
    address: Callable[[], str]
    user: str = "ann"
    part: str = ""
    """The ID of the element that htmx would replace with the response. Empty for a full page."""


def list_visits() -> list[Visit]:
    full_slug = _make_slug(FULL)
    return [
        Visit(bare.NAME, lambda: bare.ADDRESS, user=""),
        Visit("inbox, an architect's", _lazy_url("home")),
        Visit("inbox, a lead's", _lazy_url("home"), user="cora"),
        Visit("list", _lazy_url("integrations")),
        Visit("list, by change", _lazy_url("integrations", order="-updated")),
        Visit("list, by criticality", _lazy_url("integrations", order="-criticality")),
        Visit("list, one type", _lazy_url("integrations", type="file_based")),
        Visit("list, one team's", _lazy_url("integrations", team=records.make_team_slug(3))),
        Visit("list, one system's", _lazy_url("integrations", system=records.make_system_slug(5))),
        Visit("list, critical and active", _lazy_url("integrations", criticality="critical", state="active")),
        Visit("list, one tag's", _lazy_url("integrations", tag="tag-20")),
        Visit("list, a common word", _lazy_url("integrations", q="order")),
        Visit("list, a word in three", _lazy_url("integrations", q=records.MARKER)),
        Visit("list, an unknown word", _lazy_url("integrations", q="zzqqxx")),
        Visit("list, one rare letter", _lazy_url("integrations", q="q")),
        Visit(f"list, page {FAR_PAGE} or the last", _build_far_page_url),
        Visit("search, a common word", _lazy_url("search", q="order")),
        Visit("search, a very common word", _lazy_url("search", q="error")),
        Visit("search, two words", _lazy_url("search", q="order not_found")),
        Visit("search, a word in three", _lazy_url("search", q=records.MARKER)),
        Visit("search, a name", _lazy_url("search", q=full_slug)),
        Visit("search, a path", _lazy_url("search", q="POST /orders")),
        Visit("search, mistyped", _lazy_url("search", q="quetzzal")),
        Visit("search, two letters", _lazy_url("search", q="or")),
        Visit("search, one kind, narrowed", _lazy_url("search", q="order in:operations criticality:critical")),
        Visit("search, a hash", _build_hash_search_url),
        Visit("search, as one types", _lazy_url("search", q="ord"), part="jump-found"),
        Visit("problems", _lazy_url("problems")),
        Visit("problems, a lead's", _lazy_url("problems"), user="cora"),
        Visit("problems, conflicts", _lazy_url("problems", source="conflicts")),
        Visit("overview", _lazy_url("integration", full_slug)),
        Visit("document", _lazy_url("design", full_slug)),
        Visit("document, 42 contracts", _lazy_url("design", records.LARGE)),
        Visit("changes", _lazy_url("changes", full_slug)),
        Visit("difference", _build_diff_url),
        Visit("review, open", _lazy_url("review", _make_slug(IN_REVIEW))),
        Visit("live settings", _lazy_url("live", full_slug)),
        Visit("test results", _lazy_url("report-results", full_slug)),
        Visit("change a setting", _lazy_url("live-change", full_slug, environment="production")),
        Visit("design of a draft", _lazy_url("design", _make_slug(WITH_DRAFT))),
        Visit("new integration", _lazy_url("integration-new")),
        Visit("systems", _lazy_url("systems")),
        Visit("one system", _lazy_url("system", records.make_system_slug(5))),
        Visit("one system is down", _lazy_url("downtime", records.make_system_slug(5))),
        Visit("list, live on a day", _lazy_url("integrations", live_on="2026-12-01")),
        Visit("list, not confirmed lately", _lazy_url("integrations", checked_before="2026-12-01")),
        Visit("data flows", _lazy_url("data-flows", classification="unclassified")),
        Visit("data flows on a day", _lazy_url("data-flows", classification="unclassified", on="2026-12-01")),
        Visit("API, live on a day", _lazy_url("api-live-versions", on="2026-12-01")),
        Visit("teams", _lazy_url("teams")),
        Visit("one team", _lazy_url("team", records.make_team_slug(3))),
        Visit("environments", _lazy_url("environments")),
        Visit("one environment", _lazy_url("environment", "production")),
        Visit("topics", _lazy_url("topics")),
        Visit("one topic", _build_topic_url),
        Visit("events", _lazy_url("events")),
        Visit("one event", _build_event_url),
        Visit("organisation", _lazy_url("organisation")),
        Visit("withheld text", _lazy_url("withholdings")),
        Visit("audit log", _lazy_url("audit-log")),
        Visit("audit log of one integration", _lazy_url("audit-log", chain=full_slug)),
        Visit("designed against observed", _lazy_url("problems", source="differences")),
        Visit("open reviews", _lazy_url("open-reviews")),
        Visit("change sets", _lazy_url("change-sets")),
        Visit("findings across integrations", _lazy_url("problems", source="findings")),
        Visit("verification of a hash", _build_verification_url),
        Visit("notices", _lazy_url("home", show="earlier")),
        Visit("map", _lazy_url("map")),
        Visit("map, a lead's", _lazy_url("map"), user="cora"),
        Visit("map around one system", _lazy_url("map", system=records.make_system_slug(5))),
    ]


def _make_slug(number: int) -> str:
    """Return the slug of an integration, which is the same in registries of every size."""
    return records.make_design(number, systems=20, teams=10).slug


def _lazy_url(name: str, *args: str, **query: str) -> Callable[[], str]:
    return lambda: reverse(name, args=args) + (f"?{urlencode(query)}" if query else "")


def _build_far_page_url() -> str:
    count = Integration.objects.count()
    before = min((FAR_PAGE - 1) * PAGE_SIZE, count - PAGE_SIZE)
    page = paginate(Integration.objects.only("name"), order="name", size=before)
    return f"{reverse('integrations')}?{urlencode({'cursor': page.next})}"


def _build_hash_search_url() -> str:
    return f"{reverse('search')}?{urlencode({'q': _get_newest_hash()[:12]})}"


def _build_verification_url() -> str:
    return reverse("verify", args=[_get_newest_hash()])


def _build_topic_url() -> str:
    return reverse("topic", args=[IndexedTopic.objects.order_by("revision").values_list("name", flat=True)[0]])


def _build_event_url() -> str:
    return reverse("event", args=[IndexedEvent.objects.order_by("revision").values_list("type", flat=True)[0]])


def _get_newest_hash() -> str:
    ordinary = Revision.objects.filter(state=Revision.State.APPROVED).exclude(integration__slug=records.LARGE)
    return ordinary.order_by("-pk").values_list("content_hash", flat=True)[0]


def _build_diff_url() -> str:
    return reverse("diff", args=[_make_slug(WITH_DRAFT)]) + "?from=1.0&to=1.1"
