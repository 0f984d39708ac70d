"""The measured pages and their URLs."""

from collections.abc import Callable
from dataclasses import dataclass

from django.urls import reverse
from django.utils.http import urlencode

from bench.pages import bare, records
from registry.models import IndexedEvent, IndexedTopic, Integration, Revision, paginate

FAR_PAGE = 400
PAGE_SIZE = 50
WHOLE, IN_REVIEW, WITH_DRAFT = 180, 18, 36
"""Numbers of integrations with a complete document: one in force, one in review, and one with a draft of 1.1 (see
bench.pages.load).
"""


@dataclass(frozen=True, slots=True)
class Visit:
    """A page: its name, and its URL in the registry that is currently connected."""

    name: str
    address: Callable[[], str]
    user: str = "ann"
    part: str = ""
    """The ID of the element that htmx would replace with the response. Empty for a full page."""
    is_cached: bool = False
    """Whether the page may reuse what was rendered in earlier rounds."""


def all_visits() -> list[Visit]:
    whole = _slug(WHOLE)
    return [
        Visit(bare.NAME, lambda: bare.ADDRESS, user=""),
        Visit("inbox, an architect's", _at("home")),
        Visit("inbox, a lead's", _at("home"), user="cora"),
        Visit("list", _at("integrations")),
        Visit("list, by change", _at("integrations", order="-updated")),
        Visit("list, one team's", _at("integrations", team=records.team_slug(3))),
        Visit("list, one system's", _at("integrations", system=records.system_slug(5))),
        Visit("list, critical and active", _at("integrations", criticality="critical", state="active")),
        Visit("list, one tag's", _at("integrations", tag="tag-20")),
        Visit("list, a common word", _at("integrations", q="order")),
        Visit("list, a word in three", _at("integrations", q=records.MARKER)),
        Visit("list, an unknown word", _at("integrations", q="zzqqxx")),
        Visit("list, one rare letter", _at("integrations", q="q")),
        Visit(f"list, page {FAR_PAGE} or the last", _far_page),
        Visit("search, a common word", _at("search", q="order")),
        Visit("search, a very common word", _at("search", q="error")),
        Visit("search, two words", _at("search", q="order not_found")),
        Visit("search, a word in three", _at("search", q=records.MARKER)),
        Visit("search, a name", _at("search", q=whole)),
        Visit("search, a path", _at("search", q="POST /orders")),
        Visit("search, mistyped", _at("search", q="quetzzal")),
        Visit("search, two letters", _at("search", q="or")),
        Visit("search, one kind, narrowed", _at("search", q="order in:operations criticality:critical")),
        Visit("search, a hash", _hash),
        Visit("search, as one types", _at("search", q="ord"), part="jump-found"),
        Visit("board of everything", _at("board")),
        Visit("board, needs attention", _at("board", show="look")),
        Visit("releases", _at("releases", whole)),
        Visit("document", _at("integration", whole)),
        Visit("document, 42 contracts", _at("integration", records.LARGE)),
        Visit("document, 42 contracts, again", _at("integration", records.LARGE), is_cached=True),
        Visit("history", _at("history", whole)),
        Visit("difference", _difference),
        Visit("review, open", _at("review", _slug(IN_REVIEW))),
        Visit("live settings", _at("live", whole)),
        Visit("editor, contracts", _at("edit", _slug(WITH_DRAFT), "contracts")),
        Visit("new integration", _at("integration-new")),
        Visit("systems", _at("systems")),
        Visit("one system", _at("system", records.system_slug(5))),
        Visit("teams", _at("teams")),
        Visit("one team", _at("team", records.team_slug(3))),
        Visit("environments", _at("environments")),
        Visit("one environment", _at("environment", "production")),
        Visit("topics", _at("topics")),
        Visit("one topic", _topic),
        Visit("events", _at("events")),
        Visit("one event", _event),
        Visit("tags", _at("tags")),
        Visit("audit log", _at("audit-log")),
        Visit("audit log of one integration", _at("audit-log", chain=whole)),
        Visit("findings across integrations", _at("findings")),
        Visit("verification of a hash", _verification),
        Visit("notices", _at("notices")),
        Visit("landscape", _at("landscape")),
        Visit("landscape around one system", _at("landscape", system=records.system_slug(5))),
    ]


def _slug(number: int) -> str:
    """Return the slug of an integration, which is the same in registries of every size."""
    return records.design(number, systems=20, teams=10).slug


def _at(name: str, *where: str, **query: str) -> Callable[[], str]:
    return lambda: reverse(name, args=where) + (f"?{urlencode(query)}" if query else "")


def _far_page() -> str:
    count = Integration.objects.count()
    before = min((FAR_PAGE - 1) * PAGE_SIZE, count - PAGE_SIZE)
    page = paginate(Integration.objects.only("name"), order="name", size=before)
    return f"{reverse('integrations')}?{urlencode({'cursor': page.next})}"


def _hash() -> str:
    return f"{reverse('search')}?{urlencode({'q': _newest_hash()[:12]})}"


def _verification() -> str:
    return reverse("verify", args=[_newest_hash()])


def _topic() -> str:
    return reverse("topic", args=[IndexedTopic.objects.order_by("revision").values_list("name", flat=True)[0]])


def _event() -> str:
    return reverse("event", args=[IndexedEvent.objects.order_by("revision").values_list("type", flat=True)[0]])


def _newest_hash() -> str:
    usual = Revision.objects.exclude(integration__slug=records.LARGE)
    return usual.order_by("-pk").values_list("content_hash", flat=True)[0]


def _difference() -> str:
    return reverse("diff", args=[_slug(WITH_DRAFT)]) + "?from=1.0&to=1.1"
