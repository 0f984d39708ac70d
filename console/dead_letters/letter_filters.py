"""Filters of a list of messages: reads them from an address, describes them, and writes them into an address."""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import parse_qsl, urlencode

from django.db.models import Exists, OuterRef
from django.http import QueryDict
from django.urls import reverse

from console.dead_letters import statuses
from console.forms.numbers import parse_number
from console.lists.list_pages import Choice
from console.lists.listings import clean_param
from registry.dead_letters.content import search_parsing, search_terms
from registry.dead_letters.redrives.selector import AGES, Selector, parse_facts
from registry.design.record.findings import Problem
from registry.models import ME, NOBODY, DeadLetter, DeadLetterGroup, DeadLetterSource, Person
from registry.models.dead_letters.letters import DeadLetterQuerySet
from registry.support.errors import Invalid

MAX_LENGTH = 300
LABELS: Mapping[str, str] = {
    "search": "Search",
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
PLACE = ("cursor", "near")
"""Where someone works in the list: its page, and a message. If that one has left the list, the next one is opened."""


@dataclass(frozen=True, slots=True)
class LetterFilters:
    """Filters by name, where an empty string matches everything, and values of searchable fields and headers."""

    texts: Mapping[str, str]
    facts: Mapping[str, str]
    selected: tuple[str, ...] = ()
    """The numbers of the selected messages. If empty, all matching messages are meant."""
    place: Mapping[str, str] = field(default_factory=dict)
    """The parameters of PLACE. They have nothing to do with a source's place."""

    @classmethod
    def from_query(cls, query: QueryDict, source: DeadLetterSource) -> LetterFilters:
        """Read the filters from a query. Facts are written as `fact=tenant=nl`."""
        facts = parse_facts((clean_param(fact, max_length=2 * MAX_LENGTH) for fact in query.getlist("fact")), source)
        texts = {key: clean_param(query.get(key, ""), max_length=MAX_LENGTH) for key in TEXT_FILTERS}
        # A search that is too long is refused, because a part of it would match other messages.
        texts["search"] = re.sub(r"[\t\r\n]", " ", clean_param(query.get("search", ""), 2 * search_terms.MAX_LENGTH))
        place = {name: query.get(name, "") for name in PLACE if query.get(name)}
        return cls(texts, facts, _parse_numbers(query), place)

    @property
    def state(self) -> str:
        return self.texts["state"]

    @property
    def group_id(self) -> int | None:
        return parse_number(self.texts["group"])

    def change(self, **texts: str) -> LetterFilters:
        return replace(self, texts={**self.texts, **texts}, place={})

    def narrow_to_selection(self) -> LetterFilters:
        """Return the filters for an action: only the selected messages, if there are any."""
        return replace(self, texts=dict.fromkeys(self.texts, ""), facts={}) if self.selected else self

    def build_url(self, source: DeadLetterSource) -> str:
        """Return the queue's page with these filters, at the same place, and without the selection."""
        return f"{reverse('source', args=[source.pk])}?{replace(self, selected=()).query_with_place}".removesuffix("?")

    def select_only(self, letter: DeadLetter) -> LetterFilters:
        return replace(self, selected=(str(letter.pk),))

    def build_selector(self, source: DeadLetterSource, by: Person, **bounds: Any) -> Selector:
        """Return the selector for these filters, without the state. Raises Invalid."""
        if self.state and not statuses.list_conditions(self.state):
            raise Invalid([Problem("state", "is not a message state", "Choose an option from the list.")])
        if self.texts["search"] and self.texts["body"]:
            raise Invalid([Problem("search", "can't be combined with “Contains”", "Remove one of them.")])
        criteria: dict[str, Any] = {name: value for name, value in self.texts.items() if name != "state"}
        criteria |= {"facts": self.facts, "group": self.group_id or self.texts["group"]}
        criteria["letters"] = [parse_number(key) or key for key in self.selected]
        criteria["searches_closed"] = self.texts["search"] and self.state not in statuses.UNCLOSED
        return Selector.read(criteria | bounds, by=by).require_searchable(source)

    def select_letters(
        self, source: DeadLetterSource, by: Person, *, with_doubtful: bool = False
    ) -> DeadLetterQuerySet:
        """Return the matching messages, unordered: see `Selector.select`. Raises Invalid."""
        rows = self.build_selector(source, by).select(source, with_doubtful=with_doubtful)
        return rows.filter(statuses.build_condition(self.state))

    @property
    def query(self) -> str:
        """The canonical query string of these filters."""
        params = [(name, value) for name, value in self.texts.items() if value]
        params += [("letters", ",".join(self.selected))] if self.selected else []
        return urlencode(params + [("fact", fact) for fact in self.fact_params])

    @property
    def query_with_place(self) -> str:
        return "&".join(filter(None, (self.query, urlencode(self.place))))

    @property
    def fact_params(self) -> list[str]:
        """The facts as they are written in an address."""
        return [f"{name}={value}" for name, value in self.facts.items()]

    def chips(self, group: DeadLetterGroup | None, without: Collection[str] = ()) -> Iterator[tuple[str, str]]:
        """Return a description of each filter, with the query string without that filter."""
        for name, value in self.texts.items():
            if name == "search":
                yield from self._list_search_chips()
            elif value and name not in without and (name, value) != ("state", "open"):
                yield f"{LABELS[name]}: {describe_value(name, value, group)}", self.change(**{name: ""}).query
        if self.selected:
            yield f"{len(self.selected):,} selected", replace(self, selected=()).query
        for name, value in self.facts.items():
            others = {key: other_value for key, other_value in self.facts.items() if key != name}
            yield f"{name}: {value}", replace(self, facts=others).query

    @property
    def clauses(self) -> search_terms.Clauses:
        """The terms of the search; none if it is invalid."""
        try:
            return search_parsing.parse(self.texts["search"])
        except Invalid:
            return []

    @property
    def hidden_inputs(self) -> list[tuple[str, str]]:
        """The other filters, which a new search keeps."""
        return [pair for pair in parse_qsl(self.query) if pair[0] not in ("search", "body")]

    def _list_search_chips(self) -> Iterator[tuple[str, str]]:
        clauses = self.clauses
        for clause in clauses:
            others = [other for other in clauses if other != clause]
            yield search_terms.write([clause]), self.change(search=search_terms.write(others)).query


def _parse_numbers(query: QueryDict) -> tuple[str, ...]:
    """Read message numbers, given either as `letters=1,2` or as repeated parameters."""
    text = ",".join(query.getlist("letters"))
    return tuple(dict.fromkeys(part.strip() for part in text.split(",") if part.strip()))


@dataclass(frozen=True, slots=True)
class FilterMenu:
    name: str
    label: str
    """The chosen option."""
    options: list[tuple[str, str, bool]]
    """The label and the query of each option, and whether it is chosen."""


def build_menus(source: DeadLetterSource, filters: LetterFilters) -> list[FilterMenu]:
    choices: dict[str, list[Choice]] = {
        "state": [*statuses.LABELS.items(), (statuses.ALL, "Any state")],
        "age": [("", "Any time"), *((value, label) for value, (label, *_) in AGES.items())],
        "assignee": [("", "Anyone"), *_list_assignees(source, filters.texts["assignee"])],
    }
    menus = []
    for name, options in choices.items():
        chosen = filters.texts[name]
        links = [(label, filters.change(**{name: value}).query, value == chosen) for value, label in options]
        menus.append(FilterMenu(LABELS[name], dict(options).get(chosen, chosen), links))
    return menus


def _list_assignees(source: DeadLetterSource, selected: str) -> list[Choice]:
    assigned = DeadLetter.objects.filter(source=source, assignee=OuterRef("pk"))
    assignees = Person.objects.filter(Exists(assigned)).order_by("username")
    choices = {ME: "Me", NOBODY: "Nobody"} | {person.username: person.name for person in assignees}
    return list(({selected: selected} | choices if selected and selected not in choices else choices).items())


def describe_value(name: str, value: Any, group: DeadLetterGroup | None) -> str:
    if name == "state":
        return statuses.LABELS.get(value, str(value)).replace("_", " ").lower()
    if name == "age":
        return AGES[value][0].lower() if value in AGES else value
    if name == "assignee" and value in (ME, NOBODY):
        return str(value)[1:]
    return str(group) if name == "group" and group else str(value)
