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
from registry.errors import Invalid
from registry.models import (
    ME,
    NOBODY,
    DeadLetter,
    DeadLetterSource,
    LetterWords,
    Page,
    Person,
    paginate,
    paginate_search,
)
from registry.models.letters import SEARCH_TEXT, DeadLetterQuerySet
from registry.record.findings import Problem
from registry.services.text import Validator

MAX_NAMED = 1_000
"""The maximum number of messages that can be selected one by one."""
MAX_MS = 3_000
"""The maximum duration of the query for a page of messages, in milliseconds."""
MIN_SOUGHT_LENGTH = 3
"""The search index consists of trigrams, so shorter words can't be found."""
MAX_FACTS = 10
AGES: Mapping[str, tuple[str, timedelta | None, timedelta | None]] = {
    "under-1h": ("Under an hour", timedelta(hours=1), None),
    "under-1d": ("Under a day", timedelta(days=1), None),
    "under-7d": ("Under a week", timedelta(days=7), None),
    "over-1d": ("Over a day", None, timedelta(days=1)),
    "over-7d": ("Over a week", None, timedelta(days=7)),
    "over-30d": ("Over thirty days", None, timedelta(days=30)),
}
"""The options of the age filter, as the maximum and minimum time since the failure."""
_TEXTS = {"error_class": 300, "event_type": 300, "ordering_key": 300, "wire_id": 500, "assignee": 300, "q": 300}
"""The maximum length of each text filter."""


@dataclass(frozen=True, slots=True)
class Selector:
    """A selection of messages: a list of keys, or all that match a filter."""

    letters: tuple[int, ...] = ()
    group: int | None = None
    error_class: str = ""
    event_type: str = ""
    ordering_key: str = ""
    wire_id: str = ""
    assignee: str = ""
    """A username, or NOBODY."""
    q: str = ""
    age: str = ""
    """The age as it was requested. `since` and `until` contain the resulting times."""
    since: datetime | None = None
    until: datetime | None = None
    facts: Mapping[str, str] = field(default_factory=dict)
    """Values of searchable fields and headers, by name."""

    @classmethod
    def read(cls, given: Mapping[str, Any], *, by: Person | None = None) -> Self:
        """Parse a selector from JSON, as stored with a redrive. With `by`, an `age` is converted to times, and ME to
        the user's name. Raises Invalid.
        """
        reading = Validator()
        for name in given.keys() - cls.__dataclass_fields__.keys():
            reading.add_error(name, "is not a filter for dead letters", "Remove it.")
        age = str(given.get("age") or "")
        younger, older = _aged(reading, age) if by else (None, None)
        since, until = (_moment(reading, name, given.get(name)) for name in ("since", "until"))
        made = cls(
            letters=tuple(sorted(set(_numbers(reading, given.get("letters") or ())))),
            group=_number(reading, "group", given.get("group")),
            age=age,
            since=max(filter(None, (since, younger)), default=None),
            until=min(filter(None, (until, older)), default=None),
            facts=_facts(reading, given.get("facts") or {}),
            **{
                name: reading.line(name, str(given.get(name) or ""), max_length=longest, required=False)
                for name, longest in _TEXTS.items()
            },
        )
        reading.done()
        return replace(made, assignee=by.username) if by and made.assignee == ME else made

    def kept(self) -> dict[str, Any]:
        """Return the selector as JSON, without empty filters."""
        told = {name: value for name, value in asdict(self).items() if value}
        return {
            name: value.isoformat() if isinstance(value, datetime) else _listed(value) for name, value in told.items()
        }

    def known_to(self, source: DeadLetterSource) -> Self:
        """Return the selector if the source stores the fields it filters by. Raises Invalid."""
        known, reading = sources.searched_by(source), Validator()
        for name in self.facts.keys() - set(known):
            fix = (
                f"Choose {' or '.join(known)}."
                if known
                else "The source's owner chooses the searchable fields and headers."
            )
            reading.add_error(f"facts.{name}", "is not searchable", fix)
        reading.done()
        return self

    def of(self, source: DeadLetterSource) -> DeadLetterQuerySet:
        """Select the messages of this source, in any state. Raises Invalid."""
        self._refuse_short()
        return self._lying(source).filter(self._equal(), self._found(source))

    def page(self, source: DeadLetterSource, *, state: str = "", cursor: str = "", size: int = 50) -> Page[DeadLetter]:
        """Return a page of messages in this state ("" for all), the latest failures first. Raises Invalid.

        The cost doesn't grow with the number of messages: sorted filters use an index, others are searched as described
        at `keyset_sought`. A query that takes longer than MAX_MS is stopped with advice on how to narrow it.
        """
        rows = self._lying(source).select_related("assignee")
        if state:
            # With a state, the messages of a group are also sorted by an index.
            rows = rows.filter(state=state).filter(**({"group": self.group} if self.group else {}))
        sought = [name for name in ("q", "error_class", "event_type", "facts") if getattr(self, name)]
        sought += ["group"] if self.group and not state else []
        sought += ["assignee"] if self.assignee == NOBODY else []
        if not sought:
            return paginate(rows, order="-died_at", cursor=cursor, size=size)
        self._refuse_short()
        seen, found = self._equal() & self._said(), self._equal() & self._found(source)
        fix = "Add a time range or a state."
        with in_time(MAX_MS, Problem(sought[0], "matches too many old messages", fix)):
            return paginate_search(
                rows, scan_condition=seen, index_condition=found, order="-died_at", cursor=cursor, size=size
            )

    def _refuse_short(self) -> None:
        """Refuse words of one or two letters: the trigram index can't find them, so all messages would be read."""
        if 0 < len(self.q) < MIN_SOUGHT_LENGTH:
            raise Invalid([Problem("q", f"is shorter than {MIN_SOUGHT_LENGTH} characters", "Enter more characters.")])

    def _lying(self, source: DeadLetterSource) -> DeadLetterQuerySet:
        found: DeadLetterQuerySet = DeadLetter.objects.filter(source=source)
        if self.letters:
            found = found.filter(pk__in=self.letters)
        return found.matching(
            ordering_key=self.ordering_key,
            wire_id=self.wire_id,
            assignee=self.assignee,
            since=self.since,
            until=self.until,
        )

    def _equal(self) -> Q:
        asked = {
            "group": self.group,
            "error_class": self.error_class,
            "event_type": self.event_type,
            "assignee__isnull": self.assignee == NOBODY,
            "facts__contains": self.facts,
        }
        return Q(**{name: value for name, value in asked.items() if value})

    def _said(self) -> Q:
        """Return the condition for `q`, evaluated for each message."""
        return Q(IContains(SEARCH_TEXT, self.q)) if self.q else Q()

    def _found(self, source: DeadLetterSource) -> Q:
        """Return the condition for `q`, using the search index."""
        held = LetterWords.objects.filter(source=source, words__icontains=self.q)
        return Q(pk__in=held.values("letter")) if self.q else Q()


def _numbers(reading: Validator, given: Any) -> list[int]:
    if not isinstance(given, list | tuple) or not all(type(each) is int and 0 < each < 2**63 for each in given):
        reading.add_error("letters", "are not numbers of messages", "Send a list of message numbers.")
        return []
    if len(given) > MAX_NAMED:
        reading.add_error("letters", f"are more than {MAX_NAMED:,}", "Choose by a group or a filter instead.")
    return list(given)


def _number(reading: Validator, path: str, given: Any) -> int | None:
    if given in (None, ""):
        return None
    if type(given) is not int or not 0 < given < 2**63:
        reading.add_error(path, "is not a number", "Send the number of a group.")
        return None
    return given


def _moment(reading: Validator, path: str, given: Any) -> datetime | None:
    if not given:
        return None
    try:
        found = given if isinstance(given, datetime) else parse_datetime(str(given))
    except ValueError:
        found = None
    if found is None or found.tzinfo is None:
        reading.add_error(path, "is not a date and time", "Include the time zone, such as 2026-01-31T14:00:00Z.")
        return None
    return found


def read_facts(told: Iterable[str], source: DeadLetterSource) -> dict[str, str]:
    """Parse texts such as `tenant=nl`. The names of known fields may contain an equals sign."""
    known = sorted(sources.searched_by(source), key=len, reverse=True)
    return dict(_fact(each, known) for each in told)


def _fact(text: str, known: list[str]) -> tuple[str, str]:
    name = next((each for each in known if text.startswith(f"{each}=")), text.partition("=")[0])
    return name, text[len(name) + 1 :]


def _aged(reading: Validator, given: Any) -> tuple[datetime | None, datetime | None]:
    """Return the range of failure times for this age."""
    if not given:
        return None, None
    if given not in AGES:
        reading.add_error("age", "is not one of the choices", f"Choose {', '.join(AGES)}.")
        return None, None
    _, under, over = AGES[given]
    now = timezone.now()
    return now - under if under else None, now - over if over else None


def _facts(reading: Validator, given: Any) -> dict[str, str]:
    if not isinstance(given, Mapping):
        reading.add_error("facts", "are not names with values", "Send an object with names and values.")
        return {}
    if len(given) > MAX_FACTS:
        reading.add_error("facts", f"are more than {MAX_FACTS}", "Use fewer.")
    return {
        str(name): reading.line(f"facts.{name}", str(value), max_length=300)
        for name, value in list(given.items())[:MAX_FACTS]
    }


@contextmanager
def in_time(milliseconds: int, too_long: Problem) -> Iterator[None]:
    """Raise Invalid with this problem if a statement takes longer."""
    try:
        with transaction.atomic():
            _limit(milliseconds)
            yield
            _limit(0)
    except OperationalError as failed:
        if not isinstance(failed.__cause__, QueryCanceled):
            raise
        raise Invalid([too_long]) from None


def _limit(milliseconds: int) -> None:
    """Set the maximum duration of each following statement in this transaction; 0 for no limit."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT set_config('statement_timeout', %s, true)", [str(milliseconds)])


def _listed(value: Any) -> Any:
    return list(value) if isinstance(value, tuple) else value
