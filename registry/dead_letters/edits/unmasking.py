"""Replaces the masks in an edited body by the hidden values, each in its original place. Other masks are refused."""

from typing import Any

from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.support import exact_json

MAX_LOST = 20
Steps = tuple[str | int, ...]
_NOTHING = object()


class Unmasker:
    """The edited body with its hidden values, and the places of masks whose value can't be determined."""

    def __init__(self, new: Any, old: Any, mask: Mask) -> None:
        self.mask = mask
        self.lost_paths: list[str] = []
        self.value = self._unmask(new, old, ())

    def _unmask(self, new: Any, old: Any, steps: Steps) -> Any:
        if new == HIDDEN:
            return self._restore_hidden(old, steps)
        if isinstance(new, str) and HIDDEN in new and (masking.parse_embedded(new) or masking.parse_embedded(old)):
            return self._unmask_embedded(new, old, steps)
        if isinstance(new, dict):
            old_members = old if isinstance(old, dict) else {}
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
        if old is not _NOTHING and next(self.mask.iter_hidden_paths(old, steps), None) == steps:
            return old
        return HIDDEN if old == HIDDEN else self._mark_lost(steps)

    def _unmask_list(self, new: list[Any], old: list[Any], steps: Steps) -> list[Any]:
        """Match list items by their displayed content. Match them by position only if no item was added, removed or
        moved.
        """
        masked_texts = [_dump(self.mask.apply(element, (*steps, index))) for index, element in enumerate(old)]
        indexes: dict[str, list[int]] = {}
        for index, text in enumerate(masked_texts):
            indexes.setdefault(text, []).append(index)
        keys = [_dump(element) for element in new]
        keeps_order = len(new) == len(old) and all(
            key == masked_texts[index] or key not in indexes for index, key in enumerate(keys)
        )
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
        return self._mark_lost(steps) if _contains_mask(new) else new

    def _mark_lost(self, steps: Steps) -> str:
        if len(self.lost_paths) < MAX_LOST:
            self.lost_paths.append(masking.format_path(steps))
        return HIDDEN


def _dump(value: Any) -> str:
    """Return a value as comparable text, in which 1, 1.0 and true differ."""
    return exact_json.dump(value, sort_keys=True)


def _contains_mask(value: Any) -> bool:
    if isinstance(value, dict):
        return any(_contains_mask(member) for member in value.values())
    return any(_contains_mask(element) for element in value) if isinstance(value, list) else HIDDEN in str(value)
