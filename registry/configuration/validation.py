"""Checks the fields of an entry, and says how to correct them."""

import difflib
from collections.abc import Iterable, Iterator
from typing import Any

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from registry.configuration.base import Entry, Fields
from registry.design.record.findings import Problem
from registry.support import null_collections
from registry.support.errors import Invalid

MAX_PROBLEMS = 20
EXPLANATIONS = {
    "missing": ("is missing", "Add it."),
    "string_type": ("is not text", 'Put it in quotes, or write "" for none.'),
    "bool_type": ("is neither true nor false", "Write true or false, without quotes."),
    "int_type": ("is not a whole number", "Write digits, without quotes."),
    "list_type": ("is not a list", "Write it as [first, second], or [] for none."),
    "dict_type": ("is not a mapping", "Write names, each with a colon and its value."),
}


def parse_entry(entry: type[Entry], raw_fields: Fields) -> Fields:
    """Return all fields, with defaults for the absent ones. Null is the empty text, list or mapping. Raises Invalid."""
    stated_fields = dict(raw_fields)
    for name, about in entry.model_fields.items():
        if about.default == "" and name in raw_fields and raw_fields[name] is None:
            stated_fields[name] = ""
    try:
        fields = null_collections.validate(entry, stated_fields).model_dump()
    except ValidationError as error:
        raise Invalid(_explain(entry, detail) for detail in error.errors()[:MAX_PROBLEMS]) from None
    if problems := list(_check_choices(entry, fields)):
        raise Invalid(problems)
    return fields


def suggest(name: str, choices: Iterable[str]) -> str:
    """Return the fix for an unknown name."""
    names = list(choices)
    if similar_names := difflib.get_close_matches(name[:100], names, n=1):
        return f"Did you mean {similar_names[0]}?"
    return f"Choose from: {', '.join(filter(None, names))}."


def _explain(entry: type[Entry], detail: ErrorDetails) -> Problem:
    location = detail["loc"]
    path = ".".join(map(str, location))[:200]
    if detail["type"] == "extra_forbidden":
        return Problem(path, "is not a field", suggest(path, entry.model_fields), location)
    reason = detail["msg"].removeprefix("Value error, ").removeprefix("Input ")
    message, fix = EXPLANATIONS.get(detail["type"], (reason, "Correct it."))
    return Problem(path, message, fix, location)


def _check_choices(entry: type[Entry], fields: Fields) -> Iterator[Problem]:
    for name, about in entry.model_fields.items():
        schema: Any = about.json_schema_extra or {}
        choices = schema.get("items", schema.get("propertyNames", schema)).get("enum")
        if choices is None:
            continue
        for text in [fields[name]] if isinstance(fields[name], str) else fields[name]:
            if text not in choices:
                yield Problem(name, f"{text[:100]!r} is not known", suggest(text, choices), (name,))
