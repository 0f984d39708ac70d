"""Replaces the masks in an edited body by the hidden values, each in its original place. Other masks are refused.

A "mask" here is the five dots (HIDDEN) that the form shows for a value. Dots are *lost* if it is unclear which value
they stand for, and *altered* if the user has changed them. `steps` is the path to a value.
"""

from collections.abc import Iterator
from typing import Any

from registry.dead_letters.content import hidden_values, masking
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.support import exact_json

MAX_LOST = 20
DOT = HIDDEN[0]
Steps = tuple[str | int, ...]
_NOTHING = object()


def has_stray_dots(new: str, old: Any, *, is_hidden: bool) -> bool:
    """Whether an edited text has what remains of a mask, which a consumer would get in place of the value."""
    if is_hidden:
        return DOT in new
    return DOT * 2 in new and DOT * 2 not in str(old)


def restore_credentials(new: str, old: str, mask: Mask) -> str | None:
    """Return an edited text with the credentials in place of their dots, or None if it is unclear what dots mean."""
    spans = hidden_values.merge_spans(mask.credentials.find_spans(old)) if mask.credentials else []
    if not spans or DOT not in new:
        return new
    masked_text = hidden_values.replace_spans(old, spans)
    if new == masked_text:
        return old
    secrets = [old[start:end] for start, end in spans]
    pieces = new.split(HIDDEN)
    if len(pieces) != len(secrets) + 1 or new.count(DOT) != masked_text.count(DOT):
        return None
    # Different values are only told apart by what stands before them.
    if len(set(secrets)) > 1 and _list_labels(new) != _list_labels(masked_text):
        return None
    restored = "".join(piece + secret for piece, secret in zip(pieces, [*secrets, ""], strict=True))
    # An edit must not bring a credential into view, or change it by text beside its dots.
    return restored if mask.credentials.redact(restored) == new else None


def _list_labels(text: str) -> list[str]:
    """Return what stands before each group of dots in its line."""
    return [piece.rpartition("\n")[2] for piece in text.split(HIDDEN)[:-1]]


class Unmasker:
    """The edited body with its hidden values, and the places of masks that were lost or altered."""

    def __init__(self, new: Any, old: Any, mask: Mask) -> None:
        self.mask = mask
        self.lost_paths: list[str] = []
        self.altered_paths: list[str] = []
        self.value = self._unmask(new, old, ())

    def _unmask(self, new: Any, old: Any, steps: Steps) -> Any:
        if new == HIDDEN:
            return self._restore_hidden(old, steps)
        if isinstance(new, str) and HIDDEN in new and (masking.parse_embedded(new) or masking.parse_embedded(old)):
            return self._unmask_embedded(new, old, steps)
        if isinstance(new, str) and DOT in new:
            if self._is_partly_hidden(old, steps):
                return self._restore_parts(new, old, steps)
            self._check_dots(new, old, steps)
        if isinstance(new, dict):
            old_members = old if isinstance(old, dict) else {}
            for name in new:
                if DOT in name and name not in old_members:
                    self._check_dots(name, _NOTHING, (*steps, name))
            return {
                name: self._unmask(member, old_members.get(name, _NOTHING), (*steps, name))
                for name, member in new.items()
            }
        if isinstance(new, list):
            return self._unmask_list(new, old if isinstance(old, list) else [], steps)
        return new

    def _unmask_embedded(self, new: str, old: Any, steps: Steps) -> str:
        new_fields, old_fields = masking.parse_embedded(new), masking.parse_embedded(old)
        if not (new_fields and old_fields):
            return self._mark_lost(steps)
        return exact_json.rewrite(old.encode(), self._unmask(new_fields, old_fields, steps)).decode()

    def _restore_hidden(self, old: Any, steps: Steps) -> Any:
        if self._is_hidden(old, steps) and not self._is_partly_hidden(old, steps):
            return old
        return HIDDEN if old == HIDDEN else self._mark_lost(steps)

    def _is_hidden(self, old: Any, steps: Steps) -> bool:
        return old is not _NOTHING and next(self.mask.iter_hidden_paths(old, steps), None) == steps

    def _is_partly_hidden(self, old: Any, steps: Steps) -> bool:
        return isinstance(old, str) and self._is_hidden(old, steps) and self.mask.apply(old, steps) != HIDDEN

    def _restore_parts(self, new: str, old: str, steps: Steps) -> str:
        restored = restore_credentials(new, old, self.mask)
        if restored is None:
            self._check_dots(new, old, steps)
        return restored or new

    def _check_dots(self, new: str, old: Any, steps: Steps) -> None:
        if has_stray_dots(new, old, is_hidden=self._is_hidden(old, steps)) and len(self.altered_paths) < MAX_LOST:
            self.altered_paths.append(masking.format_path(steps))

    def _unmask_list(self, new: list[Any], old: list[Any], steps: Steps) -> list[Any]:
        """Match list items by their displayed content. Match them by position only if no item was added, removed or
        moved.
        """
        masked_items = [self.mask.apply(element, (*steps, index)) for index, element in enumerate(old)]
        masked_texts = list(map(_dump, masked_items))
        indexes: dict[str, list[int]] = {}
        for index, text in enumerate(masked_texts):
            indexes.setdefault(text, []).append(index)
        keys = [_dump(element) for element in new]
        keeps_order = False
        if len(new) == len(old):
            changed = [index for index, key in enumerate(keys) if key != masked_texts[index]]
            has_moved_item = any(keys[index] in indexes for index in changed)
            keeps_order = not has_moved_item and not _has_moved_value(new, masked_items, changed)
        return [
            self._unmask_item(element, old, index if keeps_order else None, indexes.get(key, []), (*steps, index))
            for index, (element, key) in enumerate(zip(new, keys, strict=True))
        ]

    def _unmask_item(
        self, new: Any, old: list[Any], own_index: int | None, matching_indexes: list[int], steps: Steps
    ) -> Any:
        if own_index is not None:
            return self._unmask(new, old[own_index], steps)
        if len({_dump(old[index]) for index in matching_indexes}) == 1:
            return self._unmask(new, old[matching_indexes[0]], steps)
        return self._mark_lost(steps) if DOT * 2 in _dump(new) else new

    def _mark_lost(self, steps: Steps) -> str:
        if len(self.lost_paths) < MAX_LOST:
            self.lost_paths.append(masking.format_path(steps))
        return HIDDEN


def _has_moved_value(new: list[Any], old: list[Any], changed: list[int]) -> bool:
    """Whether a changed item now has a value of another changed item, as when two are swapped and then renumbered."""
    old_values = {index: set(_iter_values(old[index])) for index in changed}
    all_old_values = set().union(*old_values.values())
    return any((set(_iter_values(new[index])) - old_values[index]) & all_old_values for index in changed)


def _iter_values(value: Any, steps: Steps = ()) -> Iterator[tuple[Steps, str]]:
    value = masking.parse_embedded(value) or value
    if isinstance(value, dict | list):
        for step, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _iter_values(member, (*steps, step))
    else:
        yield steps, _dump(value)


def _dump(value: Any) -> str:
    """Return a value as comparable text, in which 1, 1.0 and true differ."""
    return exact_json.dump(value, sort_keys=True)
