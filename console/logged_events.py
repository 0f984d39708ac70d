"""Events as people read them: what each is about, and its values before and after, with names instead of keys."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from django.db.models import Q, TextChoices, Value
from django.urls import reverse
from django.utils.text import Truncator, capfirst

from registry.models import Environment, Event, Integration, Person, Role, System, Team

MAX_CHANGES = 6
MAX_VALUE_LENGTH = 300
MODELS: dict[str, Any] = {"integration": Integration, "system": System, "team": Team, "environment": Environment}
REFERENCES = {
    **dict.fromkeys(("team", "team_id", "teams", "leads", "from_team"), "team"),
    **dict.fromkeys(("environment", "environments", "promoted_from_id"), "environment"),
    **dict.fromkeys(("owner", "people", "delegate", "holder"), "person"),
    "system": "system",
}
"""The fields whose values are keys, slugs or usernames, and what those refer to."""
CHOICES: dict[str, type[TextChoices]] = {
    "role": Role,
    "release_policy": Environment.ReleasePolicy,
    "second_person": Environment.SecondPerson,
}
LABELS = {
    "groups": "Roles",
    "leads": "Lead of",
    "email": "E-mail address",
    "url": "URL",
    "status_page_url": "Status page",
    "holder": "Away",
}
FACTS = ("role", "environment", "system", "holder", "delegate", "reason", "override_reason", "note")
"""What else is worth a line, if an event has it."""
DIGESTS = ("etag", "content_hash")
LEAD = " (lead)"
"""Follows a name in a logged list of memberships, if that membership is a lead's."""


@dataclass(frozen=True, slots=True)
class Change:
    """A field with its values. One that is merely stated has no `before`, and one of a deleted entry no `after`."""

    label: str
    before: str
    after: str


@dataclass(frozen=True, slots=True)
class Entry:
    event: Event
    subject: str
    url: str
    changes: list[Change]
    more_count: int


@dataclass(frozen=True, slots=True)
class _Field:
    """A field as it was logged. `values` holds the value before and the one after, or only one of them."""

    name: str
    values: dict[str, Any]
    label: str = ""


class _Names:
    """Today's names of what some events refer to."""

    def __init__(self, references: Iterable[tuple[str, str | int]]) -> None:
        keys_by_noun = defaultdict(set)
        for noun, key in references:
            keys_by_noun[noun].add(key)
        self._people = Person.objects.in_bulk(map(str, keys_by_noun["person"]), field_name="username")
        selections = []
        for noun, model in MODELS.items():
            ids = {key for key in keys_by_noun[noun] if isinstance(key, int)}
            rows = model.objects.filter(Q(pk__in=ids) | Q(slug__in=keys_by_noun[noun] - ids)).order_by()
            selections.append(rows.values_list(Value(noun), "pk", "slug", "name"))
        self._names: dict[tuple[str, str | int], str] = {}
        for noun, key, slug, name in selections[0].union(*selections[1:], all=True).order_by():
            self._names[noun, key] = self._names[noun, slug] = name

    def find(self, noun: str, key: str | int, event: Event) -> str:
        if noun != "person":
            return self._names.get((noun, key), "")
        person = self._people.get(str(key))
        # A later account may have got the username.
        return person.name if person and person.date_joined <= event.at else ""


def describe(events: Iterable[Event]) -> list[Entry]:
    fields_by_event = {event: list(_list_fields(event)) for event in events}
    references = []
    for event, fields in fields_by_event.items():
        noun, key, _ = _split_subject(event)
        references += [(noun, key), *_list_references(fields)]
    names = _Names(references)
    return [_build_entry(event, fields, names) for event, fields in fields_by_event.items()]


def _list_fields(event: Event) -> Iterator[_Field]:
    details = event.details
    details.update(event.reasons)
    if isinstance(details.get("changes"), list):
        yield from _list_record_fields(details["changes"])
    sides = {side: details[side] for side in ("before", "after") if details.get(side) not in (None, {})}
    if all(isinstance(values, dict) for values in sides.values()):
        yield from _compare(sides)
    else:
        yield from _compare({side: {"value": value} for side, value in sides.items()})
    if patch := details.get("override_patch") or details.get("patch"):
        yield from _list_overridden(patch)
    for name in FACTS:
        # Why someone is away may be private.
        is_private = name == "reason" and event.kind.startswith("delegation.")
        if details.get(name) and not is_private:
            yield _Field(name, {"after": details[name]})


def _list_overridden(patch: dict[str, Any], path: tuple[str, ...] = ()) -> Iterator[_Field]:
    for name, value in patch.items():
        if isinstance(value, dict):
            yield from _list_overridden(value, (*path, name))
        else:
            # The first step only says whether it is a contract or a topic.
            yield _Field("", {"after": value}, label=" › ".join((*path[1:], name)).replace("_", " "))


def _list_record_fields(changes: list[Any]) -> Iterator[_Field]:
    for change in changes:
        if isinstance(change, dict) and change.get("path"):
            values = {side: change.get(side) for side in ("before", "after")}
            yield _Field("", values, label=change["path"])


def _compare(sides: dict[str, dict[str, Any]]) -> Iterator[_Field]:
    """Yield the fields that differ. Of an entry that was added or deleted, yield those that have a value."""
    names = {name for values in sides.values() for name in values}.difference(DIGESTS)
    for name in sorted(names, key=lambda name: (name != "name", name)):
        values = {side: sides[side][name] for side in sides if name in sides[side]}
        if not any(values.values()) or values.get("before") == values.get("after"):
            continue
        if all(isinstance(value, dict) for value in values.values()):
            yield from _compare(_fill_gaps(values))
        else:
            yield _Field(name, values)


def _fill_gaps(sides: dict[str, dict[str, Any]]) -> dict[str, dict[str, Any]]:
    """A mapping such as a system's custom fields leaves out what is empty."""
    gaps = {name: None for values in sides.values() for name in values}
    return {side: gaps | values for side, values in sides.items()}


def _list_references(fields: list[_Field]) -> Iterator[tuple[str, str | int]]:
    for field in fields:
        if noun := REFERENCES.get(field.name):
            for value in field.values.values():
                yield from ((noun, key) for key in _list_keys(value))


def _list_keys(value: Any) -> Iterator[str | int]:
    for key in value if isinstance(value, list) else [value]:
        if isinstance(key, str | int):
            yield key.removesuffix(LEAD) if isinstance(key, str) else key


def _split_subject(event: Event) -> tuple[str, str, str]:
    """Split such as integration/orders/1.2 into the noun, the key and the rest."""
    noun, _, rest = event.subject.partition("/")
    key, _, rest = rest.partition("/")
    return noun, key, rest


def _build_entry(event: Event, fields: list[_Field], names: _Names) -> Entry:
    noun, key, rest = _split_subject(event)
    name = names.find(noun, key, event)
    url = reverse(noun, args=[key]) if name and noun in MODELS else ""
    if noun == "token":
        name = f"{event.details.get('name', '')} (reg_{key}_…)".strip()
    subject = " · ".join(filter(None, (name, rest))) if name else event.subject
    changes = [_build_change(field, event, names) for field in fields[:MAX_CHANGES]]
    return Entry(event, subject, url, changes, len(fields[MAX_CHANGES:]))


def _build_change(field: _Field, event: Event, names: _Names) -> Change:
    words = field.name.removeprefix("is_").removesuffix("_id").replace("_", " ")
    texts = {"before": "", "after": ""}
    for side, value in field.values.items():
        texts[side] = Truncator(_format(field.name, value, event, names)).chars(MAX_VALUE_LENGTH)
    return Change(field.label or LABELS.get(field.name) or str(capfirst(words)), **texts)


def _format(name: str, value: Any, event: Event, names: _Names) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if value in (None, "", [], {}):
        return "none"
    if isinstance(value, list):
        return ", ".join(_format(name, element, event, names) for element in value)
    if isinstance(value, dict):
        return ", ".join(f"{key}: {_format(key, element, event, names)}" for key, element in value.items())
    if name in CHOICES and value in CHOICES[name].values:
        return str(CHOICES[name](value).label)
    if name not in REFERENCES:
        return str(value)
    if isinstance(value, int):
        return names.find(REFERENCES[name], value, event) or f"number {value}, now deleted"
    key = str(value).removesuffix(LEAD)
    return str(value).replace(key, names.find(REFERENCES[name], key, event) or key, 1)
