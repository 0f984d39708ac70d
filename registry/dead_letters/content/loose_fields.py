"""Finds the values of named fields in bodies that are neither JSON nor XML: forms, tables, lines and binary data."""

import csv
import io
import re
from collections.abc import Iterator, Set
from contextlib import suppress
from itertools import islice
from urllib.parse import parse_qsl

from registry.dead_letters.content import hidden_values, readings

MAX_LENGTH = 1_000_000
MAX_TEXTS = 500
_FORM = re.compile(r"[^\s=]+=\S*")
_QUOTED = r""""((?:[^"\\\n]|\\.){1,2000})"|'((?:[^'\\\n]|\\.|''){1,2000})'"""
_PART_CONTENT = r"(?:[^\r]{0,200}\r\n){1,5}?\r\n(?s:(.{1,2000}?))\r\n--"
_BINARY = re.compile(r"[\x00-\x08\x0e-\x1f]")
_READABLE = re.compile(r"[^\x00-\x1f\x7f\ufffd]{4,}")
_NAME = re.compile(r"[a-z_.-]+")


def list_form_values(text: str, names: Set[str]) -> Iterator[str]:
    """Yield the values of these fields if the text is a form or a URL."""
    if "=" not in text or not _FORM.fullmatch(text.strip()):
        return
    for encoding in ("utf-8", "cp1252"):
        for name, value in parse_qsl(text[:MAX_LENGTH].strip().replace("?", "&", 1), encoding=encoding):
            if _is_named(name, names):
                yield from hidden_values.list_masked_texts(value)
            else:
                yield from hidden_values.list_labelled_values(value, names)


def list_text_values(text: str, names: Set[str]) -> Iterator[str]:
    """Yield the values of these fields in a multipart form, in CSV, or in lines such as those of YAML."""
    text = text[:MAX_LENGTH]
    if _FORM.fullmatch(text.strip()):
        return
    name = "|".join(map(re.escape, names))
    part = rf'\bname="(?:[^"\n]{{0,200}}[.\[])?(?:{name})[\[\]]*"{_PART_CONTENT}'
    line = rf"\b(?:{name})'?[ \t]*(?:=>|[:=])[ \t]*(?:{_QUOTED}|([^\n]{{1,2000}}?)(?=[,;]? \w+=|$))"
    for match in islice(re.finditer(f"{part}|{line}", text, re.IGNORECASE | re.MULTILINE), hidden_values.MAX_LABELS):
        value = match[match.lastindex or 0]
        yield value
        with suppress(readings.TooManyReadings):
            yield from (reading.text for reading in readings.list_readings(value))
    for delimiter in ",;\t|":
        with suppress(csv.Error):
            yield from _list_column_values(text, names, delimiter)


def list_binary_texts(body: bytes) -> Iterator[str]:
    """Yield the texts in a binary body. Any of them may be a masked value, apart from what looks like a name."""
    text = body[:MAX_LENGTH].decode(errors="replace")
    if "\ufffd" not in text and not _BINARY.search(text):
        return
    for match in islice(_READABLE.finditer(text), MAX_TEXTS):
        # The length before a text and the tag after it may be readable characters.
        variants = {match[0], match[0][1:], match[0][2:], match[0][:-1], match[0][1:-1]}
        if not _NAME.fullmatch(match[0]):
            yield from (variant for variant in variants if len(variant) > 3 and not _NAME.fullmatch(variant))


def _list_column_values(text: str, names: Set[str], delimiter: str) -> Iterator[str]:
    rows = csv.reader(io.StringIO(text.lstrip(), newline=""), delimiter=delimiter)
    headings = next(rows, [])
    columns = [index for index, heading in enumerate(headings) if _is_named(heading, names)]
    if columns:
        for row in islice(rows, hidden_values.MAX_LABELS):
            yield from (row[index] for index in columns if index < len(row))


def _is_named(path: str, names: Set[str]) -> bool:
    """Whether a path such as customer[address][0] leads to one of these fields, or through it."""
    return not names.isdisjoint(re.split(r"[.\[\]]", path.strip("\ufeff ").lower()))
