"""Filters of a list of messages: reads them from an address, describes them, and writes them into an address."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlencode

from django.db.models import Exists, OuterRef, Q
from django.http import QueryDict

from console.dead_letters import statuses
from console.forms.numbers import parse_number
from console.lists.list_pages import Choice
from console.lists.listings import clean_param
from console.text import visible_text
from registry.dead_letters import sources
from registry.dead_letters.redrives.selector import AGES, Selector, parse_facts
from registry.design.record.findings import Problem
from registry.models import ME, NOBODY, DeadLetter, DeadLetterGroup, DeadLetterSource, Person
from registry.models.dead_letters.letters import DeadLetterQuerySet
from registry.support.errors import Invalid
from registry.support.shortening import shorten

MAX_LENGTH = 300
MAX_ERROR_CHOICES = 50
LABELS: Mapping[str, str] = {
    "body": "Contains",
    "q": "Error, ID or key",
    "state": "State",
    "age": "Age",
    "error_class": "Error",
    "event_type": "Event",
    "origin": "Origin",
    "consumer": "Consumer",
    "ordering_key": "Key",
    "assignee": "Assigned",
    "since": "Failed after",
    "until": "Failed before",
    "group": "Cause",
    "wire_id": "Id",
    "letters": "Messages",
}
"""Labels of the filters."""
TEXT_FILTERS = [name for name in LABELS if name != "letters"]


@dataclass(frozen=True, slots=True)
class LetterFilters:
    """Filters by name, where an empty string matches everything, and values of searchable fields and headers."""

    texts: Mapping[str, str]
    facts: Mapping[str, str]
    unnamed_value: str = ""
    """A value that was typed without choosing its field."""
    selected: tuple[str, ...] = ()
    """The numbers of the selected messages. If empty, all matching messages are meant."""

    @classmethod
    def from_query(cls, query: QueryDict, source: DeadLetterSource) -> "LetterFilters":
        """Read the filters from a query. Facts are written as `fact=tenant=nl`; a form adds one as `fact_name` and
        `fact_value`.
        """
        facts = parse_facts((clean_param(fact, max_length=2 * MAX_LENGTH) for fact in query.getlist("fact")), source)
        name, value = (clean_param(query.get(key, ""), max_length=MAX_LENGTH) for key in ("fact_name", "fact_value"))
        facts |= {name: value} if name else {}
        texts = {key: clean_param(query.get(key, ""), max_length=MAX_LENGTH) for key in TEXT_FILTERS}
        return cls(texts, facts, "" if name else value, _parse_numbers(query))

    @property
    def state(self) -> str:
        return self.texts["state"]

    def build_selector(self, source: DeadLetterSource, by: Person) -> Selector:
        """Return the selector for these filters, without the state. Raises Invalid."""
        if self.state and statuses.build_condition(self.state) is None:
            raise Invalid([Problem("state", "is not a message state", "Choose an option from the list.")])
        if self.unnamed_value:
            raise Invalid([Problem("fact_name", "is missing", "Choose the field or header whose value you typed.")])
        criteria: dict[str, Any] = {name: value for name, value in self.texts.items() if name != "state"}
        criteria |= {"facts": self.facts, "group": parse_number(self.texts["group"]) or self.texts["group"]}
        criteria["letters"] = [parse_number(key) or key for key in self.selected]
        return Selector.read(criteria, by=by).require_searchable(source)

    def select_letters(self, source: DeadLetterSource, by: Person) -> DeadLetterQuerySet:
        """Return the matching messages, unordered. Raises Invalid."""
        rows = self.build_selector(source, by).select(source)
        return rows.filter(statuses.build_condition(self.state) or Q())

    @property
    def query(self) -> str:
        """The canonical query string of these filters."""
        params = [(name, value) for name, value in self.texts.items() if value]
        params += [("letters", ",".join(self.selected))] if self.selected else []
        return urlencode(params + [("fact", fact) for fact in self.fact_params])

    @property
    def fact_params(self) -> list[str]:
        """The facts as they are written in an address."""
        return [f"{name}={value}" for name, value in self.facts.items()]

    def chips(self, group: DeadLetterGroup | None) -> Iterator[tuple[str, str]]:
        """Return a description of each filter, with the query string without that filter."""
        for name, value in self.texts.items():
            if value:
                yield (
                    f"{LABELS[name]}: {describe_value(name, value, group)}",
                    replace(self, texts={**self.texts, name: ""}).query,
                )
        if self.selected:
            yield f"Messages: {len(self.selected):,} by hand", replace(self, selected=()).query
        for name, value in self.facts.items():
            others = {key: other_value for key, other_value in self.facts.items() if key != name}
            yield f"{name}: {value}", replace(self, facts=others).query


def _parse_numbers(query: QueryDict) -> tuple[str, ...]:
    """Read message numbers, given either as `letters=1,2` or as repeated parameters."""
    text = ",".join(query.getlist("letters"))
    return tuple(dict.fromkeys(part.strip() for part in text.split(",") if part.strip()))


def build_menus(source: DeadLetterSource, filters: LetterFilters) -> dict[str, Any]:
    """Return the choices for the list's filters."""
    groups = DeadLetterGroup.objects.filter(source=source).exclude(error_class="").order_by("-last_at", "-pk")
    errors = shorten(groups.values_list("error_class", flat=True), MAX_ERROR_CHOICES, "errors to filter by")
    return {
        "states": statuses.LABELS.items(),
        "ages": [(value, label) for value, (label, *_) in AGES.items()],
        # Options cannot contain badges for invisible characters. Errors that need one can be found through their cause.
        "errors": dict.fromkeys(
            error_class for error_class in errors if visible_text.replace_with_code_points(error_class) == error_class
        ),
        "assignees": _list_assignees(source, filters.texts["assignee"]),
        "fact_names": sources.list_searchable_names(source),
    }


def _list_assignees(source: DeadLetterSource, selected: str) -> list[Choice]:
    assigned = DeadLetter.objects.filter(source=source, assignee=OuterRef("pk"))
    assignees = Person.objects.filter(Exists(assigned)).order_by("username")
    choices = {ME: "Me", NOBODY: "Nobody"} | {person.username: person.name for person in assignees}
    return list(({selected: selected} | choices if selected and selected not in choices else choices).items())


def describe_value(name: str, value: Any, group: DeadLetterGroup | None) -> str:
    if name == "state":
        return str(value).replace("_", " ")
    if name == "age":
        return AGES[value][0].lower() if value in AGES else value
    if name == "assignee" and value in (ME, NOBODY):
        return str(value)[1:]
    return str(group) if name == "group" and group else str(value)
