"""Selects messages of a source, either one by one or with a filter."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any, Self

from django.db import OperationalError, connection, transaction
from django.db.models import Q
from django.db.models.lookups import IContains
from django.utils import timezone
from django.utils.dateparse import parse_datetime
from psycopg.errors import QueryCanceled

from registry.dead_letters import sources
from registry.dead_letters.collection import rereading
from registry.dead_letters.content import content_search, search_terms
from registry.design.record.findings import Problem
from registry.models import (
    ME,
    NOBODY,
    DeadLetter,
    DeadLetterSource,
    LetterSearch,
    LetterWords,
    Page,
    Person,
    paginate,
    paginate_search,
)
from registry.models.dead_letters.letters import SEARCH_TEXT, DeadLetterQuerySet
from registry.support.errors import Invalid
from registry.support.validation import Validator

MAX_NAMED = 1_000
"""The maximum number of messages that can be selected one by one."""
MAX_MS = 3_000
"""The maximum duration of the query for a page of messages, in milliseconds."""
MIN_SEARCH_LENGTH = 3
"""The search index consists of trigrams, so shorter words can't be found."""
MAX_FACTS = 10
MAX_COUNTED = 10_000
AGES: Mapping[str, tuple[str, timedelta | None, timedelta | None]] = {
    "under-1h": ("Under an hour", timedelta(hours=1), None),
    "under-1d": ("Under a day", timedelta(days=1), None),
    "under-7d": ("Under a week", timedelta(days=7), None),
    "over-1d": ("Over a day", None, timedelta(days=1)),
    "over-7d": ("Over a week", None, timedelta(days=7)),
    "over-30d": ("Over thirty days", None, timedelta(days=30)),
}
"""The options of the age filter, as the maximum and minimum time since the failure."""
_TEXT_FILTER_LENGTHS = {
    "error_class": 300,
    "event_type": 300,
    "origin": 300,
    "consumer": 300,
    "ordering_key": 300,
    "wire_id": 500,
    "assignee": 300,
    "q": 300,
    "body": 300,
    "search": search_terms.MAX_LENGTH,
}
"""The maximum length of each text filter."""


@dataclass(frozen=True, slots=True)
class Selector:
    """A selection of messages: a list of keys, or all that match a filter."""

    letters: tuple[int, ...] = ()
    group: int | None = None
    error_class: str = ""
    event_type: str = ""
    origin: str = ""
    consumer: str = ""
    ordering_key: str = ""
    wire_id: str = ""
    assignee: str = ""
    """A username, or NOBODY."""
    q: str = ""
    body: str = ""
    """A text or `field=value` in the body, the headers or the stack."""
    search: str = ""
    """The terms of the console's search: see `search_terms`."""
    searches_closed: bool = False
    """Whether `search` also reads the messages that are done or discarded."""
    newest: int | None = None
    shown_at: datetime | None = None
    """The newest message that a person saw, and when. Messages that were collected, reopened or assigned since are left
    out.
    """
    age: str = ""
    """The age as it was requested. `since` and `until` contain the resulting times."""
    since: datetime | None = None
    until: datetime | None = None
    facts: Mapping[str, str] = field(default_factory=dict)
    """Values of searchable fields and headers, by name."""
    limit: int | None = None
    """Only so many of the open messages, the oldest first."""

    @classmethod
    def read(cls, raw: Mapping[str, Any], *, by: Person | None = None) -> Self:
        """Parse a selector from JSON, as stored with a redrive. With `by`, an `age` is converted to times, and ME to
        the user's name. Raises Invalid.
        """
        validator = Validator()
        for name in raw.keys() - cls.__dataclass_fields__.keys():
            validator.add_error(name, "is not a filter for dead letters", "Remove it.")
        age = str(raw.get("age") or "")
        shown_at = _parse_time(validator, "shown_at", raw.get("shown_at"))
        younger, older = _parse_age(validator, age, shown_at or timezone.now()) if by else (None, None)
        since, until = (_parse_time(validator, name, raw.get(name)) for name in ("since", "until"))
        selector = cls(
            letters=tuple(sorted(set(_parse_letter_ids(validator, raw.get("letters") or ())))),
            group=_parse_group_id(validator, "group", raw.get("group")),
            limit=_parse_limit(validator, raw.get("limit")),
            age=age,
            searches_closed=bool(raw.get("searches_closed")),
            newest=_parse_group_id(validator, "newest", raw.get("newest")),
            shown_at=shown_at,
            since=max(filter(None, (since, younger)), default=None),
            until=min(filter(None, (until, older)), default=None),
            facts=_validate_facts(validator, raw.get("facts") or {}),
            **{
                name: validator.clean_line(
                    name, str(raw.get(name) or ""), max_length=max_length, required=False, verbatim=True
                )
                for name, max_length in _TEXT_FILTER_LENGTHS.items()
            },
        )
        validator.raise_if_invalid()
        return replace(selector, assignee=by.username) if by and selector.assignee == ME else selector

    def to_json(self) -> dict[str, Any]:
        """Return the selector as JSON, without empty filters."""
        filters = {name: value for name, value in asdict(self).items() if value}
        return {
            name: value.isoformat() if isinstance(value, datetime) else _tuple_to_list(value)
            for name, value in filters.items()
        }

    def require_searchable(self, source: DeadLetterSource) -> Self:
        """Return the selector if the source stores the fields it filters by. Raises Invalid."""
        searchable_names = sources.list_searchable_names(source)
        validator = Validator()
        for name in self.facts.keys() - set(searchable_names):
            fix = (
                f"Choose {' or '.join(searchable_names)}."
                if searchable_names
                else "The source's owner chooses the searchable fields and headers."
            )
            validator.add_error(f"facts.{name}", "is not searchable", fix)
        validator.raise_if_invalid()
        return self

    def select(self, source: DeadLetterSource, *, with_doubtful: bool = False) -> DeadLetterQuerySet:
        """Select the messages of this source, in any state. Raises Invalid.

        Those in which a mask may hide what the search excludes are only for reading, with `with_doubtful`.
        """
        if self.group and source.is_regrouping:
            raise Invalid(
                [Problem("group", "may still change, because messages are being regrouped", "Try again soon.")]
            )
        search = self.find_search(source)
        if search and not self._is_covered_by(search):
            fix = "Let the search finish, or search for something that fewer messages contain."
            raise Invalid([Problem("body", f"was not searched in {search.remaining:,} messages", fix)])
        letters = self.select_so_far(source, search)
        if search and search.doubtful_matches and not with_doubtful:
            letters = letters.exclude(pk__in=content_search.select_keys(search.doubtful_matches))
        if self.limit is None:
            return letters
        oldest = letters.of_state(DeadLetter.State.OPEN).order_by("died_at", "pk")[: self.limit]
        return DeadLetter.objects.filter(source=source, pk__in=oldest.values("pk"))

    def is_searched(self, source: DeadLetterSource) -> bool:
        """Whether an action may begin, because all messages that it could apply to were searched."""
        search = self.find_search(source)
        return search is None or self._is_covered_by(search)

    def _is_covered_by(self, search: LetterSearch) -> bool:
        return search.state == LetterSearch.State.DONE or (self.newest is not None and self.newest <= search.after_id)

    def select_so_far(self, source: DeadLetterSource, search: LetterSearch | None) -> DeadLetterQuerySet:
        """Select what a search has found until now. That is only for display. Raises Invalid."""
        self._refuse_short()
        return self._select_base(source, search).filter(self._build_equality_filter(), self._build_index_filter(source))

    def select_candidates(self, source: DeadLetterSource) -> DeadLetterQuerySet:
        """Select what the filters find without the search, also beyond its newest match."""
        return replace(self, newest=None).select_so_far(source, None)

    def find_search(self, source: DeadLetterSource) -> LetterSearch | None:
        """Return the search for `search` or `body`, which is started if necessary. Raises Invalid."""
        if self.search:
            kind = LetterSearch.Kind.ALL_TERMS if self.searches_closed else LetterSearch.Kind.TERMS
            return content_search.find_or_start(source, self.search, kind)
        return content_search.find_or_start(source, self.body) if self.body else None

    def count_unindexed(self, source: DeadLetterSource) -> int:
        """Count the messages that `facts` can't find, up to MAX_COUNTED: their fields aren't read, or not yet."""
        if not self.facts:
            return 0
        is_stale = rereading.build_stale_condition(source)
        letters = DeadLetter.objects.filter(is_stale | Q(has_unread_fields=True), source=source)
        return letters.order_by()[:MAX_COUNTED].count()

    def load_page(
        self,
        source: DeadLetterSource,
        *,
        search: LetterSearch | None = None,
        state: str = "",
        cursor: str = "",
        size: int = 50,
    ) -> Page[DeadLetter]:
        """Return a page of messages in this state ("" for all), the latest failures first. Raises Invalid.

        The cost doesn't grow with the number of messages: sorted filters use an index, others are searched as described
        at `paginate_search`. A query that takes longer than MAX_MS is stopped with advice on how to narrow it.
        With `body`, the page has the matches that `search` has so far.
        """
        rows = self._select_base(source, search or self.find_search(source)).select_related("assignee")
        if state:
            # With a state, the messages of a group are also sorted by an index.
            rows = rows.filter(state=state).filter(**({"group": self.group} if self.group else {}))
        search_filters = [
            name for name in ("q", "error_class", "event_type", "origin", "consumer", "facts") if getattr(self, name)
        ]
        search_filters += ["group"] if self.group and not state else []
        search_filters += ["assignee"] if self.assignee == NOBODY else []
        if not search_filters:
            return paginate(rows, order="-died_at", cursor=cursor, size=size)
        self._refuse_short()
        scan_condition = self._build_equality_filter() & self._build_scan_filter()
        index_condition = self._build_equality_filter() & self._build_index_filter(source)
        fix = "Add a time range."
        with limit_duration(MAX_MS, Problem(search_filters[0], "matches too many old messages", fix)):
            return paginate_search(
                rows,
                scan_condition=scan_condition,
                index_condition=index_condition,
                order="-died_at",
                cursor=cursor,
                size=size,
            )

    def _refuse_short(self) -> None:
        """Refuse words of one or two letters: the trigram index can't find them, so all messages would be read."""
        if 0 < len(self.q) < MIN_SEARCH_LENGTH:
            raise Invalid([Problem("q", f"is shorter than {MIN_SEARCH_LENGTH} characters", "Enter more characters.")])

    def _select_base(self, source: DeadLetterSource, search: LetterSearch | None) -> DeadLetterQuerySet:
        letters: DeadLetterQuerySet = DeadLetter.objects.filter(source=source)
        if self.letters:
            letters = letters.filter(pk__in=self.letters)
        if search:
            letters = letters.filter(pk__in=content_search.select_keys(search.matches))
        if self.newest:
            letters = letters.filter(pk__lte=self.newest)
        if self.shown_at:
            letters = letters.exclude(state=DeadLetter.State.OPEN, version__gt=1, moved_at__gt=self.shown_at)
        if self.shown_at and self.assignee:
            letters = letters.exclude(assigned_at__gt=self.shown_at)
        return letters.matching(
            ordering_key=self.ordering_key,
            wire_id=self.wire_id,
            assignee=self.assignee,
            since=self.since,
            until=self.until,
        )

    def _build_equality_filter(self) -> Q:
        filters = {
            "group": self.group,
            "error_class": self.error_class,
            "event_type": self.event_type,
            "origin": self.origin,
            "consumer": self.consumer,
            "assignee__isnull": self.assignee == NOBODY,
            "facts__contains": self.facts,
        }
        return Q(**{name: value for name, value in filters.items() if value})

    def _build_scan_filter(self) -> Q:
        """Return the condition for `q`, evaluated for each message."""
        return Q(IContains(SEARCH_TEXT, self.q)) if self.q else Q()

    def _build_index_filter(self, source: DeadLetterSource) -> Q:
        """Return the condition for `q`, using the search index."""
        matches = LetterWords.objects.filter(source=source, words__icontains=self.q)
        return Q(pk__in=matches.values("letter")) if self.q else Q()


def _parse_letter_ids(validator: Validator, raw: Any) -> list[int]:
    if not isinstance(raw, list | tuple) or not all(
        type(letter_id) is int and 0 < letter_id < 2**63 for letter_id in raw
    ):
        validator.add_error("letters", "are not numbers of messages", "Send a list of message numbers.")
        return []
    if len(raw) > MAX_NAMED:
        validator.add_error("letters", f"are more than {MAX_NAMED:,}", "Choose by a group or a filter instead.")
    return list(raw)


def _parse_group_id(validator: Validator, path: str, raw: Any) -> int | None:
    if raw in (None, ""):
        return None
    if type(raw) is not int or not 0 < raw < 2**63:
        validator.add_error(path, "is not a number", "Send the number of a group.")
        return None
    return raw


def _parse_limit(validator: Validator, raw: Any) -> int | None:
    if raw is None or (type(raw) is int and 0 < raw < 2**63):
        return raw
    validator.add_error("limit", "is not a number of messages", "Write a number such as 100, or nothing for all.")
    return None


def _parse_time(validator: Validator, path: str, raw: Any) -> datetime | None:
    if not raw:
        return None
    try:
        parsed_time = raw if isinstance(raw, datetime) else parse_datetime(str(raw))
    except ValueError:
        parsed_time = None
    if parsed_time is None or parsed_time.tzinfo is None:
        validator.add_error(path, "is not a date and time", "Include the time zone, such as 2026-01-31T14:00:00Z.")
        return None
    return parsed_time


def parse_facts(texts: Iterable[str], source: DeadLetterSource) -> dict[str, str]:
    """Parse texts such as `tenant=nl`. The names of known fields may contain an equals sign."""
    searchable_names = sorted(sources.list_searchable_names(source), key=len, reverse=True)
    return dict(_split_fact(text, searchable_names) for text in texts)


def _split_fact(text: str, searchable_names: list[str]) -> tuple[str, str]:
    name = next(
        (candidate for candidate in searchable_names if text.startswith(f"{candidate}=")), text.partition("=")[0]
    )
    return name, text[len(name) + 1 :]


def _parse_age(validator: Validator, age: Any, now: datetime) -> tuple[datetime | None, datetime | None]:
    """Return the range of failure times for this age."""
    if not age:
        return None, None
    if age not in AGES:
        validator.add_error("age", "is not one of the choices", f"Choose {', '.join(AGES)}.")
        return None, None
    _, under, over = AGES[age]
    return now - under if under else None, now - over if over else None


def _validate_facts(validator: Validator, raw: Any) -> dict[str, str]:
    if not isinstance(raw, Mapping):
        validator.add_error("facts", "are not names with values", "Send an object with names and values.")
        return {}
    if len(raw) > MAX_FACTS:
        validator.add_error("facts", f"are more than {MAX_FACTS}", "Use fewer.")
    return {
        str(name): validator.clean_line(f"facts.{name}", str(value), max_length=300, verbatim=True)
        for name, value in list(raw.items())[:MAX_FACTS]
    }


@contextmanager
def limit_duration(milliseconds: int, problem: Problem) -> Iterator[None]:
    """Raise Invalid with this problem if a statement takes longer."""
    try:
        with transaction.atomic():
            _set_statement_timeout(milliseconds)
            yield
            _set_statement_timeout(0)
    except OperationalError as error:
        if not isinstance(error.__cause__, QueryCanceled):
            raise
        raise Invalid([problem]) from None


def _set_statement_timeout(milliseconds: int) -> None:
    """Set the maximum duration of each following statement in this transaction; 0 for no limit."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT set_config('statement_timeout', %s, true)", [str(milliseconds)])


def _tuple_to_list(value: Any) -> Any:
    return list(value) if isinstance(value, tuple) else value
