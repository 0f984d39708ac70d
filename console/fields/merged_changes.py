"""Merges what others saved into a form that a user is editing, without changing what that user typed."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from registry.design.merge import match
from registry.design.record.base import Part

from .specs import Spec, get_section_spec, get_specs
from .text import OPEN, Text, value_to_text


@dataclass(frozen=True, slots=True)
class MergedText:
    """The merged text of a form, with the controls whose values changed and the lists whose rows changed."""

    text: Text
    names: tuple[str, ...]
    lists: tuple[str, ...]
    moved: Mapping[str, str]

    def get_new_name(self, name: str) -> str:
        """Return the new name of the field `name`, or an empty string if its item was deleted."""
        steps = name.split(".")
        for end in range(len(steps), 0, -1):
            prefix = ".".join(steps[:end])
            if prefix in self.moved:
                return ".".join([self.moved[prefix], *steps[end:]]) if self.moved[prefix] else ""
        return name


@dataclass(slots=True)
class _TextMerger:
    names: list[str] = field(default_factory=list)
    lists: list[str] = field(default_factory=list)
    moved: dict[str, str] = field(default_factory=dict)

    def merge_value(self, spec: Spec, text: Text, mine: Any, merged: Any, old_name: str, new_name: str) -> Text:
        if mine == merged:
            return text
        if isinstance(text, dict):
            return self.merge_part(spec, text, mine, merged, old_name, new_name)
        if isinstance(text, list):
            return self.merge_items(spec, text, mine, merged, old_name, new_name)
        self.names.append(new_name)
        return value_to_text(spec, merged)

    def merge_part(
        self, spec: Spec, text: Mapping[str, Text], mine: Any, merged: Any, old_name: str, new_name: str
    ) -> dict[str, Text]:
        inner = {
            child.name: self.merge_value(
                child,
                text[child.name],
                getattr(mine, child.name),
                getattr(merged, child.name),
                f"{old_name}.{child.name}",
                f"{new_name}.{child.name}",
            )
            for child in get_specs(spec.inner)
        }
        return {**inner, OPEN: text[OPEN]} if OPEN in text else inner

    def merge_items(
        self,
        spec: Spec,
        texts: Sequence[Text],
        mine: Sequence[Part],
        merged: Sequence[Part],
        old_name: str,
        new_name: str,
    ) -> list[Text]:
        """Return the rows in their new order. Blank rows exist only in this form and stay at the end."""
        filled = [index for index, item in enumerate(mine) if item != type(item)()]
        matches = match([mine[index] for index in filled], merged)
        new_indexes = {filled[old]: new for old, new in sorted(matches.items())}
        if list(new_indexes) == filled and list(new_indexes.values()) == list(range(len(merged))):
            rows = list(texts)
            for old, new in new_indexes.items():
                rows[old] = self._merge_item(
                    spec, texts[old], mine[old], merged[new], f"{old_name}.{old}", f"{new_name}.{old}"
                )
            return rows
        self.lists.append(new_name)
        self.moved |= {f"{old_name}.{index}": "" for index in range(len(texts))}
        old_indexes = {new: old for old, new in new_indexes.items()}
        rows = [
            self._merge_row(spec, texts, mine, part, old_indexes.get(index), old_name, f"{new_name}.{index}")
            for index, part in enumerate(merged)
        ]
        for index in sorted({*range(len(texts))} - {*filled}):
            self.moved[f"{old_name}.{index}"] = f"{new_name}.{len(rows)}"
            rows.append(texts[index])
        return rows

    def _merge_row(
        self,
        spec: Spec,
        texts: Sequence[Text],
        mine: Sequence[Part],
        merged: Part,
        old: int | None,
        old_name: str,
        new_name: str,
    ) -> Text:
        if old is None:
            added = {child.name: value_to_text(child, getattr(merged, child.name)) for child in get_specs(spec.inner)}
            self.names += _list_filled_names(added, new_name)
            return added
        self.moved[f"{old_name}.{old}"] = new_name
        return self._merge_item(spec, texts[old], mine[old], merged, f"{old_name}.{old}", new_name)

    def _merge_item(self, spec: Spec, text: Text, mine: Any, merged: Any, old_name: str, new_name: str) -> Text:
        return self.merge_part(spec, text, mine, merged, old_name, new_name) if isinstance(text, dict) else text


def _list_filled_names(text: Text, name: str) -> Iterator[str]:
    if isinstance(text, dict):
        for step, child in text.items():
            yield from _list_filled_names(child, f"{name}.{step}")
    elif isinstance(text, list):
        for index, child in enumerate(text):
            yield from _list_filled_names(child, f"{name}.{index}")
    elif text:
        yield name


def merge_into_text(section: str, text: Text, mine: Any, merged: Any) -> MergedText:
    """Return `text`, whose parsed value is `mine`, updated wherever `merged` differs."""
    merger = _TextMerger()
    merged_text = merger.merge_value(get_section_spec(section), text, mine, merged, section, section)
    outermost = [name for name in merger.lists if not any(name.startswith(f"{parent}.") for parent in merger.lists)]
    return MergedText(merged_text, tuple(merger.names), tuple(outermost), merger.moved)
