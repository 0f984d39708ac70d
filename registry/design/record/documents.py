"""Converts between records and documents: parses with clear errors, serializes without empty fields, and hashes the
canonical bytes.
"""

import difflib
import functools
import hashlib
import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from . import FREE_SECTIONS, SECTIONS, DesignRecord, pointers
from .base import Part
from .findings import InvalidRecord, Problem
from .labels import format_setting
from .upgrades import upgrade

MAX_DOCUMENT_SIZE = 2_000_000
"""The maximum size of the canonical JSON in bytes. The largest known real record has 60,000."""
MAX_PROBLEMS = 100
"""The maximum number of problems reported at once."""


def parse(document: Mapping[str, Any]) -> DesignRecord:
    """Parse a document. Raises InvalidRecord with one problem for each invalid value."""
    if not isinstance(document, Mapping):
        raise InvalidRecord(
            [Problem("", "is not a design record", f"Write sections such as {', '.join(SECTIONS[:3])}.")]
        )
    record = parse_stored(document)
    size = len(to_canonical_bytes(dump(record)))
    if size > MAX_DOCUMENT_SIZE:
        message = f"is {size:,} bytes long; the limit is {MAX_DOCUMENT_SIZE:,}"
        raise InvalidRecord([Problem("", message, "Move large examples out of the record.")])
    return record


def parse_stored(document: Mapping[str, Any]) -> DesignRecord:
    """Parse a document whose size was checked when it was saved. That check takes longer than parsing."""
    try:
        return DesignRecord.model_validate(upgrade(dict(document)))
    except ValidationError as error:
        raise InvalidRecord(_list_problems(error, document)) from None


def replace_value(record: DesignRecord, pointer: str, value: Any) -> DesignRecord:
    """Return the record with `value` at `pointer`. `value` is plain data, and None removes the current value.

    Raises KeyError if the record has no such place, and InvalidRecord if the value is invalid.
    """
    *parent_steps, last = pointers.to_location(record, pointer)
    document = dump(record)
    node: Any = document
    for step in parent_steps:
        # Plain data omits empty parts, but never items of a list.
        node = node[step] if isinstance(step, int) else node.setdefault(step, {})
    if isinstance(last, int) and value is None:
        del node[last]
    else:
        node[last] = value
    return parse(document)


def is_empty_place(record: DesignRecord, pointer: str) -> bool:
    """Whether the record has this place, and no value there."""
    try:
        return dump(pointers.resolve(record, pointer)) in (None, {}, [])
    except KeyError, ValueError:
        return False


def end_answers(record: DesignRecord) -> DesignRecord:
    """Return the record without the answers whose place has a value."""
    answers = tuple(answer for answer in record.answers if not (answer.about and has_value(record, answer.about)))
    if answers == record.answers:
        return record
    return record.model_copy(update={"answers": answers})


def has_value(record: DesignRecord, pointer: str) -> bool:
    try:
        return dump(pointers.resolve(record, pointer)) not in (None, {}, [])
    except KeyError, ValueError:
        return False


def dump(value: Any) -> Any:
    """Convert a record or part to plain data, without empty fields."""
    if type(value) in (str, int, bool):
        return value
    if isinstance(value, (tuple, list)):
        return [dump(element) for element in value]
    if not isinstance(value, Part):
        return value
    fields, document = vars(value), {}
    for name in value.__pydantic_fields__:
        if fields[name] is not None and (plain := dump(fields[name])) not in ({}, []):
            document[name] = plain
    return document


def to_canonical_bytes(value: Any) -> bytes:
    """Serialize plain data to its canonical bytes: sorted keys, no spaces, UTF-8. Raises ValueError for floats."""
    _reject_floats(value)
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def hash_content(record: DesignRecord) -> str:
    """Return the SHA-256 of the record's canonical bytes, in hexadecimal."""
    return hash_plain(dump(record))


def hash_sections(record: DesignRecord) -> dict[str, str]:
    """Return the SHA-256 of each section's canonical bytes, in hexadecimal, in the order of the document."""
    sections = (section for section in SECTIONS if section not in FREE_SECTIONS or getattr(record, section))
    return {section: hash_plain(dump(getattr(record, section))) for section in sections}


@functools.cache
def build_json_schema() -> dict[str, Any]:
    """Return the JSON Schema (2020-12) of a design record, for editors and other tools."""
    schema = DesignRecord.model_json_schema(mode="validation")
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Design record", **schema}


def hash_plain(value: Any) -> str:
    return hashlib.sha256(to_canonical_bytes(value)).hexdigest()


def _reject_floats(value: Any) -> None:
    if isinstance(value, float):
        raise ValueError("canonical data hold whole numbers and text, no floats")
    if isinstance(value, (dict, list)):
        for child in value.values() if isinstance(value, dict) else value:
            if type(child) is not str:
                _reject_floats(child)


def _list_problems(error: ValidationError, document: Mapping[str, Any]) -> list[Problem]:
    error_details = error.errors(include_url=False, include_input=False)[:MAX_PROBLEMS]
    return [replace(_build_problem(details, document), location=details["loc"]) for details in error_details]


_ERROR_MESSAGES = {
    "literal_error": ("is not one of the choices", "Choose {expected}."),
    "int_type": ("is not a whole number", "Write digits only, such as 3."),
    "int_from_float": ("is not a whole number", "Write digits only, such as 3."),
    "bool_type": ("is neither yes nor no", "Write true or false."),
    "string_type": ("is not text", "Put it in quotes."),
    "string_too_long": ("is longer than {max_length:,} characters", "Shorten it."),
    "string_unicode": ("is not valid Unicode text", "Type it again; half a character was pasted."),
    "greater_than_equal": ("is less than {ge:,}", "Write {ge:,} or more."),
    "less_than_equal": ("is more than {le:,}", "Write {le:,} or less."),
    "tuple_type": ("is not a list", "Write a list."),
    "too_long": ("has more than {max_length:,} items", "Split the integration in two."),
    "model_type": ("is not a group of fields", "Write named fields below it."),
    "model_attributes_type": ("is not a group of fields", "Write named fields below it."),
}
"""The problem and the fix for each error type of Pydantic. {placeholders} are replaced from the error's context."""


def _build_problem(details: ErrorDetails, document: Mapping[str, Any]) -> Problem:
    context = details.get("ctx", {})
    part, path = _locate_problem(details["loc"], document)
    if fix := context.get("fix"):
        return Problem(path, details["msg"], str(fix))
    if details["type"] == "extra_forbidden":
        return _build_unknown_field_problem(path, str(details["loc"][-1]), part)
    if details["type"] == "less_than_equal" and path.endswith(("_ms", "_seconds")):
        # Files and the API take only the number.
        limit = format_setting(path, context["le"])
        return Problem(path, f"is more than {limit}", f"Write {limit} or less. As a number, that is {context['le']}.")
    # Pydantic reports text that passed another validator first as it reports a list.
    kind = "string_too_long" if details["type"] == "too_long" and context["field_type"] == "Value" else details["type"]
    message, fix = _ERROR_MESSAGES.get(kind, (details["msg"].replace("{", "(").replace("}", ")"), ""))
    return Problem(path, message.format(**context), fix.format(**context))


def _build_unknown_field_problem(path: str, name: str, part: type[Part] | None) -> Problem:
    field_names = list(part.model_fields) if part else []
    close_matches = difflib.get_close_matches(name, field_names, n=1)
    fix = f"Did you mean {close_matches[0]}?" if close_matches else f"Valid values: {', '.join(field_names)}."
    return Problem(path, "is not a field of a design record", fix)


def _locate_problem(location: tuple[int | str, ...], document: Mapping[str, Any]) -> tuple[type[Part] | None, str]:
    """Return the part that contains a problem, and its pointer, in which list items are identified by their key in the
    raw document.
    """
    part: type[Part] | None = DesignRecord
    node: Any = document
    path = ""
    for depth, step in enumerate(location):
        is_last = depth == len(location) - 1
        if isinstance(step, int):
            items = node if isinstance(node, list | tuple) else []
            node = items[step] if step < len(items) else None
            path += _build_item_step(node, step, part)
        else:
            node = node.get(step) if isinstance(node, Mapping) else None
            path = pointers.join(path, step)
            if not is_last:
                part = _get_field_part_type(part, step)
    return part, path


def _build_item_step(raw: Any, index: int, part: type[Part] | None) -> str:
    key = raw.get(part.KEY) if part is not None and part.KEY and isinstance(raw, Mapping) else None
    return (
        pointers.format_key_step(key)
        if isinstance(key, str) and 0 < len(key) <= 100
        else pointers.format_index_step(index)
    )


def _get_field_part_type(part: type[Part] | None, name: str) -> type[Part] | None:
    """Return the part type of a field, or of its items."""
    if part is None or name not in part.model_fields:
        return None
    return get_part_type(part.model_fields[name].annotation)


def get_part_type(annotation: Any) -> type[Part] | None:
    """Return the Part type in an annotation such as `Retry` or `tuple[Contract, ...]`, or None."""
    if isinstance(annotation, type) and issubclass(annotation, Part):
        return annotation
    first = next(iter(getattr(annotation, "__args__", ())), None)
    return first if isinstance(first, type) and issubclass(first, Part) else None
