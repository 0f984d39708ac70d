"""Parses JSON with limits for depth and digits, and refuses repeated names."""

import json
import re
from itertools import accumulate
from typing import Any, NoReturn

from ..phrases import lower_first
from .texts import quote_short, refuse, refuse_at

MAX_BRACKETS = 250_000
MAX_DIGITS = 18

_STRING = r'"[^"\\]*(?:\\.[^"\\]*)*"?'  # also matches unterminated strings, so that they take only one pass
_TOKENS = re.compile(
    rf"(?P<strings>{_STRING}(?:[\s,:]*+{_STRING})*+)|(?P<brackets>[\[{{\]}}][\[{{\]}}\s,]*)"
    rf"|(?P<constant>-?(?:NaN|Infinity))"
    rf"|(?P<number>[0-9]{{{MAX_DIGITS + 1},}}|[-+.0-9eE]{{41,}}|[0-9.]{{1,40}}[eE]\+?[0-9]{{3,}})",
    re.DOTALL,
)
_STEPS = {"[": 1, "{": 1, "]": -1, "}": -1}
_LONE_ESCAPES = re.compile(
    r"\\(?:\\|u0000|u[dD][89abAB][0-9a-fA-F]{2}(?:\\u[dD][c-fC-F][0-9a-fA-F]{2})?|u[dD][c-fC-F][0-9a-fA-F]{2})"
)
_FIXES = {
    "Expecting value": "Write a value: text in double quotes, a number, true, false, null, a list or an object.",
    "Expecting ',' delimiter": "Put a comma between items, or close the bracket.",
    "Expecting ':' delimiter": "Put a colon between a name and its value.",
    "Expecting property name enclosed in double quotes": "Write the name in double quotes.",
    "Illegal trailing comma before end of object": "Remove the comma.",
    "Illegal trailing comma before end of array": "Remove the comma.",
    "Extra data": "Remove what follows the end.",
    "Unterminated string starting at": "Close the text with a double quote.",
}


class _RepeatedName(Exception):
    """A JSON object contains a name twice. The position is determined separately."""


def read_json(text: str, max_depth: int, max_digits: int) -> Any:
    _check_tokens(text, max_depth, max_digits)
    try:
        return json.loads(text, object_pairs_hook=_build_object)
    except _RepeatedName:
        _refuse_repeated(text)
    except json.JSONDecodeError as error:
        fix = _FIXES.get(error.msg, "Fix the JSON there.")
        refuse_at(lower_first(error.msg), fix, error.lineno, error.colno)


def has_too_many_brackets(text: str) -> bool:
    return text.count("[") + text.count("{") > _get_max_brackets(text)


def _get_max_brackets(text: str) -> int:
    return max(MAX_BRACKETS, len(text) // 12)


def _check_tokens(text: str, max_depth: int, max_digits: int) -> None:
    """Refuse what the JSON parser would accept or fail on: deep nesting, huge numbers, NaN and lone surrogates."""
    if has_too_many_brackets(text):
        refuse(f"contains more than {_get_max_brackets(text):,} lists and objects", "Split it.", text, 0)
    depth = 0
    for token in _TOKENS.finditer(text):
        match token.lastgroup:
            case "brackets":
                depth = _track_depth(text, token, depth, max_depth)
            case "number" if not (token[0].isdecimal() and len(token[0]) <= max_digits):
                refuse("a number is too large or too exact to be kept", "Put it in quotes.", text, token.start())
            case "constant":
                refuse(f"{token[0]} is not JSON", "Write a number or null.", text, token.start())
            case "strings":
                _check_escapes(text, token)


def _track_depth(text: str, token: re.Match[str], depth: int, max_depth: int) -> int:
    """Return the depth after a sequence of brackets. It is processed as a whole, because there may be very many."""
    depths = list(accumulate([_STEPS[character] for character in token[0] if character in _STEPS], initial=depth))
    if max(depths) > max_depth:
        brackets = [position for position, character in enumerate(token[0], token.start()) if character in _STEPS]
        too_deep = next(position for position, level in zip(brackets, depths[1:], strict=True) if level > max_depth)
        refuse(f"is nested more than {max_depth} levels deep", "Flatten it.", text, too_deep)
    return depths[-1]


def _check_escapes(text: str, token: re.Match[str]) -> None:
    if "\\u" not in token[0]:
        return
    for escape in _LONE_ESCAPES.finditer(token[0]):
        # A single escape is a null character or half a surrogate pair. A whole pair has 12 characters.
        if len(escape[0]) == 6:
            position = token.start() + escape.start()
            refuse(f"{escape[0]} is not a character that can be shown", "Remove it.", text, position)


def _build_object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) < len(pairs):
        raise _RepeatedName
    return members


def _refuse_repeated(text: str) -> NoReturn:
    """Report the position of a repeated name. The text must be valid up to the end of the object that contains it."""
    names: list[set[str]] = []
    for token in re.finditer(rf"({_STRING})(\s*:)?|[\[\]{{}}]", text, re.DOTALL):
        if token[0] in ("{", "["):
            names.append(set())
        elif token[0] in ("}", "]"):
            names.pop()
        elif token[2]:
            name = json.loads(token[1])
            if name in names[-1]:
                refuse(f"{quote_short(name)} occurs twice", "Keep one of the two.", text, token.start())
            names[-1].add(name)
    raise AssertionError("a repeated name was reported and not found")
