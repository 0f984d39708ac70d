"""Filters of a list of messages: reads them from an address, describes them, and writes them into an address."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlencode

from django.db.models import Exists, OuterRef
from django.http import QueryDict

from console import visible_text
from console.list_pages import MAX_CHOICES, Choice
from console.listings import plain
from console.numbers import number
from registry.dead_letters import sources
from registry.dead_letters.redrives.selector import AGES, Selector, parse_facts
from registry.errors import Invalid
from registry.models import ME, NOBODY, DeadLetter, DeadLetterGroup, DeadLetterSource, Person
from registry.models.letters import DeadLetterQuerySet
from registry.record.findings import Problem

MAX_LENGTH = 300
ERRORS_OFFERED = 50
State = DeadLetter.State
LABELS: Mapping[str, str] = {
    "q": "Holds",
    "state": "State",
    "age": "Age",
    "error_class": "Error",
    "event_type": "Event",
    "ordering_key": "Key",
    "assignee": "Assigned",
    "since": "Failed after",
    "until": "Failed before",
    "group": "Group",
    "wire_id": "Id",
    "letters": "Messages",
}
"""Labels of the filters."""
TEXTS = [each for each in LABELS if each != "letters"]


@dataclass(frozen=True, slots=True)
class LetterFilters:
    """Filters by name, where an empty string matches everything, and values of searchable fields and headers."""

    texts: Mapping[str, str]
    facts: Mapping[str, str]
    nameless: str = ""
    """A value that was typed without choosing its field."""
    marked: tuple[str, ...] = ()
    """The numbers of the selected messages. If empty, all matching messages are meant."""

    @classmethod
    def of(cls, query: QueryDict, source: DeadLetterSource) -> "LetterFilters":
        """Read the filters from a query. Facts are written as `fact=tenant=nl`; a form adds one as `fact_name` and
        `fact_value`.
        """
        facts = parse_facts((plain(each, max_length=2 * MAX_LENGTH) for each in query.getlist("fact")), source)
        name, value = (plain(query.get(each, ""), max_length=MAX_LENGTH) for each in ("fact_name", "fact_value"))
        facts |= {name: value} if name else {}
        texts = {each: plain(query.get(each, ""), max_length=MAX_LENGTH) for each in TEXTS}
        return cls(texts, facts, "" if name else value, _numbers(query))

    @property
    def state(self) -> str:
        return self.texts["state"]

    @property
    def has_any(self) -> bool:
        return any(self.texts.values()) or bool(self.facts or self.marked)

    def selector(self, source: DeadLetterSource, by: Person) -> Selector:
        """Return the selector for these filters, without the state. Raises Invalid."""
        if self.state and self.state not in State.values:
            raise Invalid([Problem("state", "is not a message state", "Choose an option from the list.")])
        if self.nameless:
            raise Invalid([Problem("fact_name", "is missing", "Choose the field or header whose value you typed.")])
        given: dict[str, Any] = {name: value for name, value in self.texts.items() if name != "state"}
        given |= {"facts": self.facts, "group": number(self.texts["group"]) or self.texts["group"]}
        given["letters"] = [number(each) or each for each in self.marked]
        return Selector.read(given, by=by).require_searchable(source)

    def letters(self, source: DeadLetterSource, by: Person) -> DeadLetterQuerySet:
        """Return the matching messages, unordered. Raises Invalid."""
        rows = self.selector(source, by).select(source)
        return rows.of_state(self.state) if self.state else rows

    @property
    def query(self) -> str:
        """The canonical query string of these filters."""
        said = [(name, value) for name, value in self.texts.items() if value]
        said += [("letters", ",".join(self.marked))] if self.marked else []
        return urlencode(said + [("fact", each) for each in self.kept])

    @property
    def kept(self) -> list[str]:
        """The facts as they are written in an address."""
        return [f"{name}={value}" for name, value in self.facts.items()]

    def chips(self, group: DeadLetterGroup | None) -> Iterator[tuple[str, str]]:
        """Return a description of each filter, with the query string without that filter."""
        for name, value in self.texts.items():
            if value:
                yield (
                    f"{LABELS[name]}: {in_words(name, value, group)}",
                    replace(self, texts={**self.texts, name: ""}).query,
                )
        if self.marked:
            yield f"Messages: {len(self.marked):,} by hand", replace(self, marked=()).query
        for name, value in self.facts.items():
            others = {each: told for each, told in self.facts.items() if each != name}
            yield f"{name}: {value}", replace(self, facts=others).query


def _numbers(query: QueryDict) -> tuple[str, ...]:
    """Read message numbers, given either as `letters=1,2` or as repeated parameters."""
    told = ",".join(query.getlist("letters"))
    return tuple(dict.fromkeys(each.strip() for each in told.split(",") if each.strip()))


def menus(source: DeadLetterSource, asked: LetterFilters) -> dict[str, Any]:
    """Return the choices for the list's filters."""
    groups = DeadLetterGroup.objects.filter(source=source).exclude(error_class="").order_by("-last_at", "-pk")
    errors = groups.values_list("error_class", flat=True)[:ERRORS_OFFERED]
    return {
        "states": State.choices,
        "ages": [(value, label) for value, (label, *_) in AGES.items()],
        # Options cannot contain badges for invisible characters. Errors that need one can be found through their cause.
        "errors": dict.fromkeys(each for each in errors if visible_text.named(each) == each),
        "assignees": _assignees(source, asked.texts["assignee"]),
        "fact_names": sources.list_searchable_names(source),
    }


def _assignees(source: DeadLetterSource, chosen: str) -> list[Choice]:
    held = DeadLetter.objects.filter(source=source, assignee=OuterRef("pk"))
    holding = Person.objects.filter(Exists(held)).order_by("username")[:MAX_CHOICES]
    known = {ME: "Me", NOBODY: "Nobody"} | {each.username: each.name for each in holding}
    return list(({chosen: chosen} | known if chosen and chosen not in known else known).items())


def in_words(name: str, value: Any, group: DeadLetterGroup | None) -> str:
    """Describe the value of a filter."""
    if name == "state":
        return str(dict(State.choices).get(value, value)).lower()
    if name == "age":
        return AGES[value][0].lower() if value in AGES else value
    if name == "assignee" and value in (ME, NOBODY):
        return str(value)[1:]
    return str(group) if name == "group" and group else str(value)
