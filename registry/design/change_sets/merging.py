"""A three-way merge of one value: a list's items, a schema's properties, or the segments of a URL.

`before` and `after` are the value in the source record around its change, and `own` is the target's value.
"""

import json
import re
from decimal import Decimal
from typing import Any

from ..fields.specs import Spec
from ..untrusted import parse_untrusted

_ABSENT = object()
_URL = re.compile(r"([A-Za-z][\w+.-]*://|)(\[[^\]]*\]|[^\s:/?#]+)(:[0-9]+|)(/[^\s?#]*|)([?#]\S*|)")
_URL_FIELDS = ("url", "token_endpoint", "location")
_SETS_IN_SCHEMAS = ("required", "enum", "symbols", "aliases", "type")


class Unclear(Exception):
    """The target has its own change in the same place. The message says where."""


def is_unordered(spec: Spec | None) -> bool:
    """Whether the field is a list whose order means nothing."""
    return spec is not None and spec.is_list and not spec.meaning.is_ordered


def merge(spec: Spec, before: Any, after: Any, own: Any) -> Any:
    """Return `own` with the change applied. A value that has no parts is replaced. Raises Unclear."""
    if own in (before, after):
        return after
    if is_unordered(spec):
        return _merge_items(before or [], after or [], own or [])
    if spec.kind == "code" and after is not None:
        return _merge_code(spec, before, after, own)
    if spec.name.endswith(_URL_FIELDS) and before and after and own:
        return _merge_url(before, after, own)
    return after


def _merge_items(before: list[Any], after: list[Any], own: list[Any]) -> list[Any]:
    removed = [element for element in before if element not in after]
    added = [element for element in after if element not in before and element not in own]
    missing = [element for element in removed if element not in own]
    if added and missing:
        raise Unclear(f"it has no {missing[0]} to replace")
    return [element for element in own if element not in removed] + added


def _merge_url(before: str, after: str, own: str) -> str:
    matches = list(filter(None, map(_URL.fullmatch, (before, after, own))))
    if len(matches) < 3:
        raise Unclear("its address has another form")
    # The parts are 0 scheme, 1 host, 2 port, 3 path, and 4 query or fragment. Scheme and port are replaced whole.
    merged = ""
    for number, (old, new, own_part) in enumerate(zip(*(match.groups() for match in matches), strict=True)):
        if old == new:
            merged += own_part
        elif own_part in (old, new) or number in (0, 2):
            merged += new
        else:
            merged += _merge_segments(old, new, own_part, {1: ".", 3: "/", 4: "&"}[number])
    return merged


def _merge_segments(before: str, after: str, own: str, separator: str) -> str:
    """`/v1` to `/v2` makes `/eu/v1` into `/eu/v2`."""
    old, new, segments = before.split(separator), after.split(separator), own.split(separator)
    # Drop what both have at the start and at the end, which leaves the changed segments.
    for end in (0, -1):
        while old and new and old[end] == new[end]:
            del old[end], new[end]
    starts = [start for start in range(len(segments)) if old and segments[start : start + len(old)] == old]
    if len(starts) != 1:
        raise Unclear(f"it has {own or 'nothing'} where the draft had {before or 'nothing'}")
    segments[starts[0] : starts[0] + len(old)] = new
    return separator.join(segments)


def _merge_code(spec: Spec, before: str | None, after: str, own: str | None) -> str:
    if own is None:
        raise Unclear("it has none")
    if spec.language != "json" or before is None:
        raise Unclear("it has another text")
    try:
        old, new, own_content = map(_parse_json, (before, after, own))
    except ValueError:
        raise Unclear("it can't be rewritten as JSON without a loss") from None
    merged = _merge_json(old, new, own_content, "top")
    if _is_same(merged, own_content):
        return own
    indent = re.search(r"\n([ \t]+)", own)
    return json.dumps(merged, indent=indent[1] if indent else None, ensure_ascii=False) + own[len(own.rstrip()) :]


def _parse_json(text: str) -> Any:
    parse_untrusted(text)
    return json.loads(text, parse_float=_parse_fraction)


def _parse_fraction(digits: str) -> float:
    if Decimal(repr(float(digits))) != Decimal(digits):
        raise ValueError(digits)
    return float(digits)


def _is_same(one: Any, other: Any) -> bool:
    """Compare more strictly than Python does, for which True equals 1."""
    return json.dumps(one, sort_keys=True, default=id) == json.dumps(other, sort_keys=True, default=id)


def _merge_json(before: Any, after: Any, own: Any, name: str) -> Any:
    if _is_same(before, after):
        return own
    if _is_same(own, before) or _is_same(own, after):
        return after
    sides = [before, after, own]
    if name == "required":
        sides = [[] if side is _ABSENT else side for side in sides]
    if all(isinstance(side, dict) for side in sides):
        return _merge_properties(before, after, own)
    if all(isinstance(side, list) for side in sides):
        if name in _SETS_IN_SCHEMAS:
            return _merge_items(*sides) or _ABSENT
        if name == "fields":
            return list(_merge_properties(*map(_index_fields, sides)).values())
    raise Unclear(f"it differs at {name}")


def _merge_properties(before: dict[str, Any], after: dict[str, Any], own: dict[str, Any]) -> dict[str, Any]:
    merged = {}
    for key in own | after:
        content = _merge_json(before.get(key, _ABSENT), after.get(key, _ABSENT), own.get(key, _ABSENT), key)
        if content is not _ABSENT:
            merged[key] = content
    return merged


def _index_fields(fields: list[Any]) -> dict[str, Any]:
    """The fields of an Avro record are its properties."""
    by_name = {str(field["name"]): field for field in fields if isinstance(field, dict) and "name" in field}
    if len(by_name) != len(fields):
        raise Unclear("it differs at fields")
    return by_name
