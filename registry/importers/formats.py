"""Detects the format of a text by its top-level names if it is data, or else by its beginning."""

import json
import re
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from ..record.findings import InvalidRecord, Problem
from ..untrusted.json_text import has_too_many_brackets
from .base import Importer
from .source import is_json, without_comments

__all__ = ["importer_of", "unwrapped"]

HEAD = 20_000
_FENCE = re.compile(r"\s*(```+|~~~+)[^\n`]*\n")
_KEY = re.compile(
    r"""([ \t]*)(?:"([^"\n]{1,200})"|'([^'\n]{1,200})'|([^\s"'#&*!|>%@`{\[,:][^:\n#]{0,200}?))[ \t]*:(?=\s|$)"""
)
_PASSED = re.compile(r"(?:\n++|[ \t]*+(?:#[^\n]*+)?\n|---[^\n]*+\n|%[^\n]*+\n)*+")
_ANY_KEY = re.compile(r"""["']?([$\w]{2,40})["']?\s*:""")
OTHERS = (
    (("protocol", "types"), "an Avro protocol", "Import one of its records by itself."),
    (
        ("apiVersion", "kind"),
        "a Kubernetes manifest or a Backstage entity",
        "Import the description of the API, or a Backstage catalog under Systems → Import.",
    ),
)
"""Common files that cannot be imported: the names that identify them, what they are, and what to do instead."""
TEXTS = (
    (
        re.compile(r'\s*\{\s*(?:"data"\s*:\s*\{\s*)?"__schema"'),
        "the answer to a GraphQL introspection query",
        "Save the schema as SDL, and import that.",
    ),
    (
        re.compile(r"\s*(?:<!doctype html|<html)", re.IGNORECASE),
        "a web page",
        "Download the file itself, such as “Raw”.",
    ),
    (re.compile(r"\s*<[?!\w]"), "XML", "Import OpenAPI, AsyncAPI or another format of the list."),
)


def importer_of(text: str, filename: str, importers: Iterable[Importer]) -> Importer:
    """Return the first importer that recognizes the text. Raises InvalidRecord, which names the type if known."""
    names = names_in(text)
    head = "\n".join(line for line in text[:HEAD].split("\n") if line.strip())
    known = list(importers)
    for each in known:
        if each.accepts(filename, head) or any(names.issuperset(told) for told in each.names):
            return each
    raise InvalidRecord([_problem(text, names, known)])


def names_in(text: str) -> frozenset[str]:
    """Return the top-level names of JSON or YAML.

    For a list, these are the names in its first item. For invalid JSON, they are all names near the start.
    """
    if not is_json(text):
        return frozenset(_yaml_names(text))
    for change in () if has_too_many_brackets(text) else (str, without_comments):
        with suppress(ValueError, RecursionError):
            value: Any = json.loads(change(text))
            first = value[0] if isinstance(value, list) and value else value
            return frozenset(first if isinstance(first, dict) else ())
    return frozenset(_ANY_KEY.findall(text[:HEAD]))


def _yaml_names(text: str) -> Iterable[str]:
    """Return the names with the same indentation as the first one, if the text starts with a name."""
    start = _PASSED.match(text)
    first = _KEY.match(text, start.end() if start else 0)
    if first is None:
        return
    indent = len(first[1])
    for line in set(text[first.start() :].split("\n")):
        if (
            len(line) > indent
            and not line[indent].isspace()
            and (found := _KEY.match(line))
            and len(found[1]) == indent
        ):
            yield found[2] or found[3] or found[4]


def unwrapped(text: str) -> str:
    """Remove the ``` lines that chats and wikis put around code. Line numbers stay the same."""
    opening = _FENCE.match(text)
    if opening is None:
        return text
    body, closing, rest = text[opening.end() :].rstrip().rpartition("\n")
    if closing and rest.strip() == opening[1] and f"\n{opening[1]}" not in f"\n{body}":
        return "\n" * text.count("\n", 0, opening.end()) + body + "\n"
    return text


def _problem(text: str, names: frozenset[str], known: list[Importer]) -> Problem:
    """Describe what the text is instead, and what to do."""
    told = [(what, fix) for together, what, fix in OTHERS if names.issuperset(together)]
    told += [(what, fix) for pattern, what, fix in TEXTS if pattern.match(text)]
    for what, fix in told:
        return Problem("", f"line 1, column 1: is {what}", fix)
    if fence := re.search(r"^[ \t]*(?:```|~~~)", text, re.MULTILINE):
        at = text.count("\n", 0, fence.start()) + 1
        message = f"line {at}, column 1: code begins here between ``` lines, with other text around it"
        return Problem("", message, "Paste only the text between the two ``` lines.")
    labels = ", ".join(each.label for each in known)
    return Problem("", "line 1, column 1: is not a supported format", f"Choose one of: {labels}.")
