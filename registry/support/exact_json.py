"""Parses, prints and changes JSON bodies without changing what nobody edited: digits, escapes and white space."""

import json
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Self

from registry.design.untrusted import parse_untrusted

MAX_NUMBER_LENGTH = 300
BOM = "\ufeff"
_LONG_NUMBER = re.compile(rb"[0-9.]{19}|[0-9][eE][-+0-9]")
_STRING_OR_NUMBER = re.compile(
    rb'"[^"\\]*(?:\\.[^"\\]*)*"?|-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?', re.DOTALL
)
_SEPARATORS = re.compile(r"[ \t\r\n,:]*")


class Number(float):
    """A number that is printed as it was written."""

    text: str

    def __new__(cls, text: str) -> Self:
        number = super().__new__(cls, text)
        number.text = text
        return number

    def __repr__(self) -> str:
        return self.text


def _read_integer(text: str) -> int | Number:
    return Number(text) if text == "-0" else int(text)


_DECODER = json.JSONDecoder(parse_float=Number, parse_int=_read_integer)


def parse(body: bytes, *, max_bytes: int) -> Any:
    """Parse a body. Raises InvalidRecord if it is invalid or exceeds the limits."""
    has_long_numbers = len(body) <= max_bytes and _LONG_NUMBER.search(body)
    checkable_body = _STRING_OR_NUMBER.sub(_blank_number, body) if has_long_numbers else body
    parse_untrusted(checkable_body, "json", max_bytes=max_bytes)
    return _DECODER.decode(body.decode().removeprefix(BOM))


def _blank_number(token: re.Match[bytes]) -> bytes:
    """Replace a number by a zero of the same width: the limits for digits protect floats, which aren't printed here."""
    if token[0].startswith(b'"') or len(token[0]) > MAX_NUMBER_LENGTH or math.isinf(float(token[0])):
        return token[0]
    return b"0".ljust(len(token[0]))


def parse_at(text: str, start: int) -> Any:
    """Parse the value that begins at this position, whatever follows. Raises ValueError or RecursionError."""
    return _DECODER.raw_decode(text, start)[0]


def dump(value: Any, *, indent: int | None = None, sort_keys: bool = False, ensure_ascii: bool = False) -> str:
    """Print a value like `json.dumps`, with each number as it was written."""
    encode = json.JSONEncoder(ensure_ascii=ensure_ascii).encode

    def write(node: Any, depth: int) -> str:
        if isinstance(node, Number):
            return node.text
        if not node or not isinstance(node, dict | list):
            return encode(node)
        if isinstance(node, dict):
            names = sorted(node) if sort_keys else node
            brackets, parts = "{}", [f"{encode(name)}: {write(node[name], depth + 1)}" for name in names]
        else:
            brackets, parts = "[]", [write(element, depth + 1) for element in node]
        if indent is None:
            return brackets[0] + ", ".join(parts) + brackets[1]
        outer = "\n" + " " * indent * depth
        inner = outer + " " * indent
        return brackets[0] + inner + f",{inner}".join(parts) + outer + brackets[1]

    return write(value, 0)


@dataclass(frozen=True, slots=True)
class _Member:
    """A member of an object or an item of a list, with its original text."""

    separator: str
    """The comma and white space before it."""
    name: str
    label: str
    """The name and the colon as they were written; "" in a list."""
    text: str
    value: Any


def split_object(text: str) -> list[tuple[str, str]]:
    """Return the names of an object's members with their values as JSON. Raises ValueError if it isn't an object."""
    if not isinstance(_DECODER.decode(text), dict):
        raise ValueError("The text is not a JSON object.")
    return [(member.name, member.text) for member in _split(text.strip())]


def rewrite(original: bytes, value: Any) -> bytes:
    """Return `value` as JSON, with the original bytes of everything that didn't change. `original` must be valid."""
    text = original.decode()
    start = len(text) - len(text.removeprefix(BOM).lstrip())
    old_value, end = _DECODER.raw_decode(text, start)
    # A body that is all ASCII may be labelled with any encoding.
    new_text = _rewrite(text[start:end], old_value, value, ensure_ascii=text.isascii())
    return (text[:start] + new_text + text[end:]).encode()


def _rewrite(text: str, old: Any, new: Any, *, ensure_ascii: bool) -> str:
    if dump(old) == dump(new):
        return text
    if not (old and new and isinstance(old, dict | list) and type(old) is type(new)):
        return dump(new, ensure_ascii=ensure_ascii)
    members = list(_split(text))
    default_separator = members[1].separator if len(members) > 1 else "," + members[0].separator
    colon = members[0].label.rpartition('"')[2]
    parts = [text[0]]
    for index, (name, value, member) in enumerate(_pair(members, new)):
        parts.append(members[index].separator if index < len(members) else default_separator)
        if member:
            parts += [member.label, _rewrite(member.text, member.value, value, ensure_ascii=ensure_ascii)]
            continue
        if isinstance(new, dict):
            parts += [dump(name, ensure_ascii=ensure_ascii), colon]
        parts.append(dump(value, ensure_ascii=ensure_ascii))
    return "".join(parts) + text[len(text[:-1].rstrip()) :]


def _pair(members: list[_Member], new: dict[str, Any] | list[Any]) -> list[tuple[str, Any, _Member | None]]:
    """Return each new name and value with the member it was before. Changed items of a list are paired in order."""
    if isinstance(new, dict):
        by_name = {member.name: member for member in members}
        return [(name, value, by_name.get(name)) for name, value in new.items()]
    indexes: dict[str, list[int]] = {}
    for index in reversed(range(len(members))):
        indexes.setdefault(dump(members[index].value), []).append(index)
    matches = [candidates.pop() if (candidates := indexes.get(dump(item))) else None for item in new]
    unmatched = iter(sorted(set(range(len(members))) - set(matches)))
    pairs: list[tuple[str, Any, _Member | None]] = []
    for item, match in zip(new, matches, strict=True):
        old_index = next(unmatched, None) if match is None else match
        pairs.append(("", item, None if old_index is None else members[old_index]))
    return pairs


def _split(text: str) -> Iterator[_Member]:
    """Yield the members of a valid object or list."""
    end = 1
    while (start := _skip_separators(text, end)) < len(text) - 1:
        separator = text[end:start]
        name = ""
        value_start = start
        if text[0] == "{":
            name, name_end = _DECODER.raw_decode(text, start)
            value_start = _skip_separators(text, name_end)
        value, end = _DECODER.raw_decode(text, value_start)
        yield _Member(separator, name, text[start:value_start], text[value_start:end], value)


def _skip_separators(text: str, start: int) -> int:
    separators = _SEPARATORS.match(text, start)
    return separators.end() if separators else start
