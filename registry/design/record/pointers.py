"""Pointers into a record, such as `contracts[payments-api].policy.retry.max_retries`, which remain valid when lists are
reordered.

List items are identified by their key. Items without a key, or with a duplicate one, are identified by position:
`contracts[#2]`.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import quote

from .base import Part

_STEP = re.compile(r"\.?([a-z_][a-z0-9_]*)|\[((?:\\.|[^\]\\])*)\]")


def format_key_step(key: str) -> str:
    escaped = key.replace("\\", "\\\\").replace("]", "\\]")
    return f"[\\{escaped}]" if escaped.startswith("#") else f"[{escaped}]"


def format_index_step(index: int) -> str:
    """Return the step for the list item at this index, starting at 0."""
    return f"[#{index + 1}]"


def join(pointer: str, name: str) -> str:
    return f"{pointer}.{name}" if pointer else name


def list_item_steps(items: Sequence[Any]) -> list[str]:
    """Return the steps of a list's items: by key if it is unique, else by position."""
    used_keys: set[str] = set()
    steps = []
    for index, element in enumerate(items):
        key = element.item_key if isinstance(element, Part) else None
        steps.append(format_key_step(key) if key and key not in used_keys else format_index_step(index))
        used_keys.add(key or "")
    return steps


def iter_fields(part: Part, pointer: str = "") -> Iterator[tuple[str, str, Any]]:
    """Yield the fields of one part as (pointer, name, value)."""
    for name in type(part).model_fields:
        yield join(pointer, name), name, getattr(part, name)


def walk(part: Part, pointer: str = "") -> Iterator[tuple[str, Part]]:
    """Yield `part` and all parts in it with their pointers, in the order of the document."""
    yield pointer, part
    for name, value in vars(part).items():
        if not value or isinstance(value, (str, int)):
            continue
        field_pointer = join(pointer, name)
        if isinstance(value, Part):
            yield from walk(value, field_pointer)
        elif isinstance(value, tuple) and value and isinstance(value[0], Part):
            for step, child in zip(list_item_steps(value), value, strict=True):
                yield from walk(child, field_pointer + step)


def iter_texts(root: Part) -> Iterator[tuple[str, str]]:
    """Yield every text in `root` with the pointer of its field. The texts of a list have one line each."""
    for part_pointer, part in walk(root):
        for name, value in vars(part).items():
            if isinstance(value, str):
                yield join(part_pointer, name), value
            elif isinstance(value, tuple) and value and isinstance(value[0], str):
                yield join(part_pointer, name), "\n".join(value)


def split(pointer: str) -> list[str]:
    """Split a pointer into its steps: field names, and list items in brackets. Raises ValueError if it is malformed."""
    steps = []
    end = 0
    for match in _STEP.finditer(pointer):
        if match.start() != end:
            break
        steps.append(match[1] or match[0])
        end = match.end()
    if end != len(pointer):
        raise ValueError(f"not a pointer: {pointer!r}")
    return steps


def get_section(pointer: str) -> str:
    return pointer.split(".")[0].split("[")[0]


def resolve(part: Part, pointer: str) -> Any:
    """Return the value at `pointer`. Raises KeyError if there is none, and ValueError if the pointer is malformed."""
    value: Any = part
    for step in split(pointer):
        if step.startswith("["):
            value = _get_item(value, step, pointer)
        elif isinstance(value, Part) and step in type(value).model_fields:
            value = getattr(value, step)
        else:
            raise KeyError(pointer)
    return value


def _get_item(items: Any, step: str, pointer: str) -> Any:
    if isinstance(items, tuple):
        for name, element in zip(list_item_steps(items), items, strict=True):
            if name == step:
                return element
    raise KeyError(pointer)


def to_location(part: Part, pointer: str) -> tuple[int | str, ...]:
    """Convert a pointer to names and list positions in the part's plain data. Raises the same errors as `resolve`."""
    node: Any = part
    location: list[int | str] = []
    for step in split(pointer):
        if not step.startswith("["):
            location.append(step)
            node = resolve(node, step) if isinstance(node, Part) else _get_item(None, step, pointer)
        else:
            items, node = node, _get_item(node, step, pointer)
            location.append(list_item_steps(items).index(step))
    return tuple(location)


def to_fragment(pointer: str) -> str:
    """Return the anchor of a value in the document, which links to it use."""
    return quote(pointer, safe="[]")
