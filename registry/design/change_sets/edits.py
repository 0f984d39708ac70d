"""Sets values in a record by their pointers."""

import copy
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..fields.specs import Spec, find_spec
from ..record import DesignRecord, documents, labels, pointers
from ..record.base import Part
from ..writing import deriving

ASKED = ""
"""The value of an edit that its author still has to type."""
NO_ITEMS = "(none)"
"""How an empty list is typed, because an empty cell is still asked for."""
_YES_OR_NO = {"yes": True, "true": True, "no": False, "false": False}


class DoesNotFit(Exception):
    """A change doesn't fit a record. The message says why."""


@dataclass(slots=True)
class Edit:
    path: str
    value: Any
    """Plain data. None removes what is there."""
    api: str = ""
    """Edits with the same text here are asked for once, and get the same typed value."""
    provider: str = ""
    is_order: bool = False
    """Whether the value lists the indexes of a list's rows, after the other edits, in their new order."""

    @property
    def is_list(self) -> bool:
        spec = self.spec
        return spec is not None and spec.is_list

    @property
    def is_typable(self) -> bool:
        """Whether the value can be shown and corrected as one line of text."""
        if isinstance(self.value, list | tuple | None) and self.is_list:
            return not any("," in str(element) for element in self.value or ())
        return isinstance(self.value, str | int) and "\n" not in self.text

    @property
    def text(self) -> str:
        if isinstance(self.value, bool):
            return "yes" if self.value else "no"
        if isinstance(self.value, list | tuple | None):
            return ", ".join(map(str, self.value or ())) or NO_ITEMS
        return str(self.value)

    def parse(self, text: str) -> Any:
        """Return the value for a typed text. Commas separate the items of a list."""
        spec = self.spec
        if text == ASKED or spec is None or not spec.is_list:
            return text
        if text == NO_ITEMS:
            return None
        # `_convert` takes the type from an example, here a number or a text.
        return [_convert(word.strip(), [0 if spec.quantity else ""]) for word in text.split(",")]

    @property
    def spec(self) -> Spec | None:
        """None if the path names no field."""
        return find_spec(self.path)


def apply_edits(record: DesignRecord, edits: Sequence[Edit]) -> DesignRecord:
    """Return the record with the edits, and with what follows from them in the editor. Pointers use the old names.

    Raises DoesNotFit or InvalidRecord.
    """
    document = documents.dump(record)
    places = [_locate(record, document, edit) for edit in edits if not edit.is_order]
    orders = [_locate(record, document, edit) for edit in edits if edit.is_order]
    for container, key, value in places:
        container[key] = copy.deepcopy(value)
    for container, _, _ in places:
        if isinstance(container, list):
            container[:] = [row for row in container if row is not None]
    for container, key, indexes in orders:
        container[key] = [container[key][index] for index in indexes]
    derived = deriving.derive(record, documents.parse(document))
    return documents.parse(documents.dump(derived))


def _locate(record: DesignRecord, document: dict[str, Any], edit: Edit) -> tuple[Any, int | str, Any]:
    """Return the dict or list that an edit writes to, its key there, and the value."""
    missing_path = DoesNotFit(f"It has no {labels.format_path(edit.path)}.")
    steps = pointers.split(edit.path)
    stored: Any = record
    container: Any = document
    part_type: type[Part] | None = DesignRecord
    for number, step in enumerate(steps, 1):
        is_last = number == len(steps)
        if isinstance(stored, Part) and step in type(stored).model_fields:
            field = type(stored).model_fields[step]
            if is_last:
                return container, step, _convert(edit.value, field.examples or [None])
            part_type = documents.get_part_type(field.annotation)
            if part_type is None:
                raise missing_path
            stored = getattr(stored, step)
            if stored is None:
                stored = part_type()
            container = container.setdefault(step, [] if isinstance(stored, tuple) else {})
        elif isinstance(stored, tuple) and step.startswith("[") and part_type:
            item_steps = pointers.list_item_steps(stored)
            if step in item_steps:
                index = item_steps.index(step)
                stored = stored[index]
            elif is_last:
                index = len(container)
                container.append(None)
            elif part_type.KEY == "environment" and edit.value is not None:
                index = _provide_environment(container, step[1:-1])
                stored = part_type()
            else:
                raise missing_path
            if is_last:
                return container, index, edit.value
            container = container[index]
        else:
            break
    raise missing_path


def _provide_environment(rows: list[Any], environment: str) -> int:
    row = {"environment": environment}
    for index, other in enumerate(rows):
        if other and other.get("environment") == environment:
            return index
    rows.append(row)
    return len(rows) - 1


def _convert(value: Any, examples: list[Any]) -> Any:
    """Convert typed text to the field's number or boolean. Other text is left for the record's parser to refuse."""
    if not isinstance(value, str):
        return value
    if isinstance(examples[0], bool):
        return _YES_OR_NO.get(value.lower(), value)
    if isinstance(examples[0], int) and re.fullmatch(r"[0-9]{1,18}", value):
        return int(value)
    return value
