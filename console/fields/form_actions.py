"""Actions on the lists of a form: adding, copying, moving and deleting items."""

from collections.abc import Callable, Mapping
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from console.numbers import parse_number
from registry.design.definitions import examples
from registry.design.record import labels
from registry.design.record.base import Part

from .specs import Spec, get_section_spec, get_specs
from .text import MAX_ITEMS, OPEN, Text, build_item_title, value_to_text

FIELD_REMOVED = "That field no longer exists. Nothing was changed."


@dataclass(frozen=True, slots=True)
class ActionResult:
    """The result of an action: the changed list, the next field to focus, and the deleted item."""

    list_name: str
    focus: str
    message: str
    index: int = 0
    item: Text | None = None


def apply_action(
    section: str, text: Text, command: str, *, item: Text | None = None, index: int = 0
) -> ActionResult | None:
    """Apply a command such as `add:contracts.0.operations` or `up:contracts.1` to `text`, in place.

    `restore:` puts `item` back at `index`, or restores a whole list. Returns None if the list or the item does not
    exist.
    """
    verb, _, name = command.partition(":")
    if verb in ("add", "restore"):
        spec, items = find_items(section, text, name)
        if spec is None or items is None or len(items) >= MAX_ITEMS:
            return None
        if verb == "add":
            return _insert_after(spec, items, name, len(items) - 1)
        return _restore(spec, items, name, item, index)
    list_name, _, step = name.rpartition(".")
    position = parse_number(step)
    spec, items = find_items(section, text, list_name)
    if spec is None or items is None or position is None or position >= len(items) or verb not in _ACTIONS:
        return None
    return _ACTIONS[verb](spec, items, list_name, position)


def fill_example(section: str, text: Text, value: Any, name: str) -> str:
    """Fill the empty field `name` with an example generated from the schema next to it.

    `value` is the parsed value of `text`. Reports the reason if no example can be generated.
    """
    first, *steps = name.split(".")
    if first != section or not steps:
        return FIELD_REMOVED
    *parents, last = steps
    part = value
    for step in parents:
        index = parse_number(step)
        if isinstance(text, list) and isinstance(part, tuple) and index is not None and index < len(part):
            text, part = text[index], part[index]
        elif isinstance(text, dict) and isinstance(text.get(step), dict | list):
            text, part = text[step], getattr(part, step)
        else:
            return FIELD_REMOVED
    spec = (
        next((candidate for candidate in get_specs(type(part)) if candidate.name == last), None)
        if isinstance(part, Part)
        else None
    )
    if not isinstance(text, dict) or spec is None or not spec.example_of:
        return FIELD_REMOVED
    if str(text[last]).strip():
        return "The field already has an example. Clear it to generate a new one."
    example = examples.generate(part)
    if example is None:
        return "An example can only be generated from a valid schema."
    text[last] = example
    return ""


def find_items(section: str, text: Text, name: str) -> tuple[Spec | None, list[Text] | None]:
    spec = get_section_spec(section)
    first, *steps = name.split(".")
    if first != section:
        return None, None
    for step in steps:
        if isinstance(text, list):
            index = parse_number(step)
            if index is None or index >= len(text):
                return None, None
            text = text[index]
        elif isinstance(text, dict) and step in text and step != OPEN:
            text, spec = (text[step], next(candidate for candidate in get_specs(spec.inner) if candidate.name == step))
        else:
            return None, None
    return (spec, text) if isinstance(text, list) else (None, None)


def build_blank_item(part: type[Part]) -> dict[str, Text]:
    """Return the text of an empty item."""
    return {spec.name: value_to_text(spec, getattr(part(), spec.name)) for spec in get_specs(part)}


def _get_first_control(part: type[Part]) -> str:
    return next(spec.name for spec in get_specs(part) if spec.kind not in ("group", "items"))


def _insert_after(spec: Spec, items: list[Text], name: str, index: int) -> ActionResult:
    items.insert(index + 1, {**build_blank_item(spec.inner), OPEN: "1"})
    return ActionResult(
        name, f"{name}.{index + 1}.{_get_first_control(spec.inner)}", f"Added a {spec.inner.TITLE.lower()}."
    )


def _restore(spec: Spec, items: list[Text], name: str, item: Text | None, index: int) -> ActionResult | None:
    if isinstance(item, list):
        items[:] = [_fit_to_spec(spec, entry) for entry in item if isinstance(entry, dict)]
        return ActionResult(name, f"{name}.add", f"{spec.label} are unchanged.")
    if not isinstance(item, dict):
        return None
    position = min(max(index, 0), len(items))
    items.insert(position, _fit_to_spec(spec, item))
    return ActionResult(
        name,
        f"{name}.{position}.{_get_first_control(spec.inner)}",
        f"Restored {build_item_title(spec.inner, item, position)}.",
    )


def _fit_to_spec(spec: Spec, item: Mapping[str, Text]) -> dict[str, Text]:
    """Return a deleted item with exactly the current fields of its type, which may have changed since."""
    return {
        **build_blank_item(spec.inner),
        **{name: text for name, text in item.items() if name in spec.inner.model_fields},
    }


def _duplicate(spec: Spec, items: list[Text], name: str, index: int) -> ActionResult:
    copy = deepcopy(items[index])
    if isinstance(copy, dict) and spec.inner.KEY:
        copy[spec.inner.KEY] = ""
    items.insert(index + 1, {**copy, OPEN: "1"} if isinstance(copy, dict) else copy)
    focus = f"{name}.{index + 1}.{spec.inner.KEY or _get_first_control(spec.inner)}"
    return ActionResult(
        name, focus, f"Duplicated. Give the copy its own {labels.format_field(spec.inner.KEY or 'values').lower()}."
    )


def _move_up(spec: Spec, items: list[Text], name: str, index: int) -> ActionResult:
    return _move(items, name, index, max(index - 1, 0), "up")


def _move_down(spec: Spec, items: list[Text], name: str, index: int) -> ActionResult:
    return _move(items, name, index, min(index + 1, len(items) - 1), "down")


def _move(items: list[Text], name: str, index: int, to: int, verb: str) -> ActionResult:
    items.insert(to, items.pop(index))
    at_end = to in (0, len(items) - 1)
    focus_verb = (
        {"up": "down", "down": "up"}[verb] if at_end and to == (0 if verb == "up" else len(items) - 1) else verb
    )
    return ActionResult(name, f"{name}.{to}:{focus_verb}", f"Moved to place {to + 1} of {len(items)}.")


def _delete(spec: Spec, items: list[Text], name: str, index: int) -> ActionResult:
    item = items.pop(index)
    title = build_item_title(spec.inner, item, index) if isinstance(item, dict) else ""
    return ActionResult(name, f"{name}.add", f"Deleted {title}.", index, item)


_ACTIONS: dict[str, Callable[[Spec, list[Text], str, int], ActionResult]] = {
    "after": _insert_after,
    "duplicate": _duplicate,
    "up": _move_up,
    "down": _move_down,
    "delete": _delete,
}
