"""Detects the format of a text by its top-level names if it is data, or else by its beginning."""

import json
import re
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from registry.design.record.findings import InvalidRecord, Problem
from registry.design.untrusted.json_text import has_too_many_brackets

from .base import Importer
from .reading.source import is_json, strip_comments

HEAD_LENGTH = 20_000
MIN_SENTENCES = 3
_SENTENCE_END = re.compile(r"[^\W\d_][.?!](?:\s|$)|。")
_HEADINGS = re.compile(r"^##+ \w", re.MULTILINE)
_FENCE = re.compile(r"\s*(```+|~~~+)[^\n`]*\n")
_KEY = re.compile(
    r"""([ \t]*)(?:"([^"\n]{1,200})"|'([^'\n]{1,200})'|([^\s"'#&*!|>%@`{\[,:][^:\n#]{0,200}?))[ \t]*:(?=\s|$)"""
)
_YAML_PREAMBLE = re.compile(r"(?:\n++|[ \t]*+(?:#[^\n]*+)?\n|---[^\n]*+\n|%[^\n]*+\n)*+")
_ANY_KEY = re.compile(r"""["']?([$\w]{2,40})["']?\s*:""")
UNSUPPORTED_BY_NAMES = (
    (("protocol", "types"), "an Avro protocol", "Import one of its records by itself."),
    (
        ("apiVersion", "kind"),
        "a Kubernetes manifest or a Backstage entity",
        "Import the description of the API, or a Backstage catalog under Systems → Import.",
    ),
)
"""Common files that cannot be imported: the names that identify them, what they are, and what to do instead."""
UNSUPPORTED_BY_PATTERN = (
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


def detect_importer(text: str, filename: str, importers: Iterable[Importer]) -> Importer:
    """Return the first importer that recognizes the text. Raises InvalidRecord, which names the type if known."""
    names = find_top_level_names(text)
    head = "\n".join(line for line in text[:HEAD_LENGTH].split("\n") if line.strip())
    candidates = list(importers)
    for importer in candidates:
        if importer.accepts(filename, head) or any(names.issuperset(group) for group in importer.names):
            return importer
    if _is_prose(text, filename, names):
        return next(importer for importer in candidates if importer.name == "markdown")
    raise InvalidRecord([_describe_unsupported(text, names, candidates)])


def _is_prose(text: str, filename: str, names: frozenset[str]) -> bool:
    """Whether this is a text file, or pasted text that is neither data nor a few words around code."""
    if is_json(text) or any(pattern.match(text) for pattern, _, _ in UNSUPPORTED_BY_PATTERN):
        return False
    if filename.lower().endswith(".txt"):
        return True
    sentences = _SENTENCE_END.findall(text[:HEAD_LENGTH].partition("```")[0])
    is_yaml = any(name[0].islower() for name in names)
    return "." not in filename and not is_yaml and (len(sentences) >= MIN_SENTENCES or bool(_HEADINGS.search(text)))


def find_top_level_names(text: str) -> frozenset[str]:
    """Return the top-level names of JSON or YAML.

    For a list, these are the names in its first item. For invalid JSON, they are all names near the start.
    """
    if not is_json(text):
        return frozenset(_find_yaml_names(text))
    for preprocess in () if has_too_many_brackets(text) else (str, strip_comments):
        with suppress(ValueError, RecursionError):
            value: Any = json.loads(preprocess(text))
            first = value[0] if isinstance(value, list) and value else value
            return frozenset(first if isinstance(first, dict) else ())
    return frozenset(_ANY_KEY.findall(text[:HEAD_LENGTH]))


def _find_yaml_names(text: str) -> Iterable[str]:
    """Return the names with the same indentation as the first one, if the text starts with a name."""
    start = _YAML_PREAMBLE.match(text)
    first = _KEY.match(text, start.end() if start else 0)
    if first is None:
        return
    indent = len(first[1])
    for line in set(text[first.start() :].split("\n")):
        match = _KEY.match(line) if line[indent : indent + 1].strip() else None
        if match and len(match[1]) == indent:
            yield match[2] or match[3] or match[4]


def strip_code_fence(text: str) -> str:
    """Remove the ``` lines that chats and wikis put around code. Line numbers stay the same."""
    opening = _FENCE.match(text)
    if opening is None:
        return text
    body, closing, rest = text[opening.end() :].rstrip().rpartition("\n")
    if closing and rest.strip() == opening[1] and f"\n{opening[1]}" not in f"\n{body}":
        return "\n" * text.count("\n", 0, opening.end()) + body + "\n"
    return text


def _describe_unsupported(text: str, names: frozenset[str], importers: list[Importer]) -> Problem:
    """Describe what the text is instead, and what to do."""
    matches = [(what, fix) for group, what, fix in UNSUPPORTED_BY_NAMES if names.issuperset(group)]
    matches += [(what, fix) for pattern, what, fix in UNSUPPORTED_BY_PATTERN if pattern.match(text)]
    for what, fix in matches:
        return Problem("", f"line 1, column 1: is {what}", fix)
    if fence := re.search(r"^[ \t]*(?:```|~~~)", text, re.MULTILINE):
        line_number = text.count("\n", 0, fence.start()) + 1
        message = f"line {line_number}, column 1: code begins here between ``` lines, with other text around it"
        return Problem("", message, "Paste only the text between the two ``` lines.")
    labels = ", ".join(importer.label for importer in importers)
    return Problem("", "line 1, column 1: is not a supported format", f"Choose one of: {labels}.")
