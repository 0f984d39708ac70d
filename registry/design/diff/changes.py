"""Lists all differences between two records, field by field."""

import json
import math
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Literal

from ..fields.specs import Spec, get_specs
from ..record import DesignRecord, pointers
from ..record.base import Part, holds_parts
from ..record.documents import dump
from ..untrusted import parse_untrusted
from .matching import find_moved, match

Kind = Literal["added", "removed", "changed", "reformatted", "renamed", "moved"]


@dataclass(frozen=True, slots=True)
class Change:
    """A difference. `before` and `after` are plain data: a scalar, a list of scalars, or the dict of a whole item.

    For a renamed item they are its names, and for a moved one its positions, starting at 1. A field is "reformatted" if
    its source text changed but not its meaning.
    """

    path: str
    titles: tuple[str, ...]
    """The name of each field and item on the way to it."""
    kind: Kind
    before: Any = None
    after: Any = None
    spec: Spec | None = None
    """Only set if a single value has changed, and not a whole item."""
    was: str = ""
    """The path with the names of the old record, if they differ."""
    place: int = 0
    """The position of an added item in its list, starting at 1."""

    @property
    def label(self) -> str:
        return " › ".join(self.titles)

    @property
    def unit(self) -> str:
        return self.spec.unit if self.spec else ""

    @property
    def language(self) -> str:
        return self.spec.language if self.spec else ""

    @property
    def section(self) -> str:
        return pointers.get_section(self.path)


def compare(old: DesignRecord | None, new: DesignRecord) -> list[Change]:
    """Return all differences from `old` to `new`, in the order of the document. Paths are those of `new`, except for
    removed items.

    List items are matched by key, and those without a key or with a changed one by their content.
    """
    return list(_compare_parts(old or DesignRecord(), new, _Paths("", "", ())))


@dataclass(frozen=True, slots=True)
class _Paths:
    """The location of two compared parts: by the new names, by the old ones, and for display."""

    path: str
    old_path: str
    titles: tuple[str, ...]

    def enter_field(self, name: str, title: str) -> _Paths:
        return _Paths(pointers.join(self.path, name), pointers.join(self.old_path, name), (*self.titles, title))

    def enter_item(self, part: Part, step: str, old_step: str) -> _Paths:
        return _Paths(self.path + step, self.old_path + old_step, (*self.titles, part.item_key or step.strip("[]")))

    def change(self, kind: Kind, before: Any = None, after: Any = None, **details: Any) -> Change:
        old_path = "" if self.old_path == self.path else self.old_path
        return Change(self.path, self.titles, kind, dump(before), dump(after), was=old_path, **details)


def _compare_parts(old: Part, new: Part, place: _Paths, *, skip_field: str | None = None) -> Iterator[Change]:
    for field in get_specs(type(new)):
        before, after = getattr(old, field.name), getattr(new, field.name)
        if field.name == skip_field or before == after:
            continue
        field_place = place.enter_field(field.name, field.label)
        if isinstance(after, Part):
            yield from _compare_parts(before, after, field_place)
        elif holds_parts(before) or holds_parts(after):
            yield from _compare_items(before, after, field_place)
        else:
            kind = _classify_change(before, after, field.language)
            yield field_place.change(kind, before, after, spec=field)


def _compare_items(old: tuple[Part, ...], new: tuple[Part, ...], place: _Paths) -> Iterator[Change]:
    old_steps = pointers.list_item_steps(old)
    new_steps = pointers.list_item_steps(new)
    pairs = match(old, new)
    moved_indexes = find_moved(pairs)
    for index, part in enumerate(new):
        if index not in pairs:
            yield place.enter_item(part, new_steps[index], new_steps[index]).change(
                "added", after=part, place=index + 1
            )
            continue
        origin = pairs[index]
        item_place = place.enter_item(part, new_steps[index], old_steps[origin])
        before = old[origin]
        is_renamed = _is_renamed(before, part)
        if is_renamed:
            yield item_place.change("renamed", _get_name(before), _get_name(part))
        if index in moved_indexes:
            yield item_place.change("moved", origin + 1, index + 1)
        yield from _compare_parts(before, part, item_place, skip_field=part.KEY if is_renamed else None)
    matched = set(pairs.values())
    for index, part in enumerate(old):
        if index not in matched:
            titles = (*place.titles, part.item_key or old_steps[index].strip("[]"))
            yield Change(place.old_path + old_steps[index], titles, "removed", before=dump(part))


def _is_renamed(old: Part, new: Part) -> bool:
    has_keys = new.KEY is not None and old.item_key is not None and new.item_key is not None
    return has_keys and _get_name(old) != _get_name(new)


def _get_name(part: Part) -> str:
    return str(getattr(part, str(part.KEY)))


def _classify_change(before: Any, after: Any, language: str) -> Kind:
    if before in (None, ()):
        return "added"
    if after in (None, ()):
        return "removed"
    return "reformatted" if language and _is_equivalent_code(before, after, language) else "changed"


def _is_equivalent_code(before: str, after: str, language: str) -> bool:
    """Whether only the formatting differs: in JSON the order of keys and whitespace, otherwise indentation and blank
    lines. Never in Markdown, where these have a meaning.
    """
    if language == "markdown":
        return False
    if language != "json":
        return _normalize_lines(before) == _normalize_lines(after)
    meaning = _normalize_json(before)
    return meaning is not None and meaning == _normalize_json(after)


def _normalize_lines(text: str) -> list[str]:
    return [line for raw_line in text.splitlines() if (line := raw_line.strip())]


def _normalize_json(text: str) -> str | None:
    """Return normalized JSON as text, because `true` equals 1 in Python. Return None if the text isn't valid JSON."""
    try:
        parse_untrusted(text)
        # A fraction keeps its digits. NaN marks it, because valid JSON has none.
        parsed = json.loads(text.removeprefix("\ufeff"), parse_float=lambda digits: [math.nan, digits])
    except ValueError:
        return None
    return json.dumps(parsed, sort_keys=True)
