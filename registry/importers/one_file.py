"""Imports the text of one file, in the format that it is recognized as."""

import itertools
import re
from collections.abc import Iterator
from dataclasses import replace

from ..definitions.schemas import limit_validation
from ..record import characters
from ..record.findings import InvalidRecord, Problem
from .asyncapi import ASYNCAPI
from .base import Imported, Importer, ImportOptions, Note
from .design_record import OWN
from .event import EVENT
from .files import refuse
from .formats import importer_of, unwrapped
from .graphql import GRAPHQL
from .markdown import MARKDOWN
from .openapi import OPENAPI
from .postman import POSTMAN
from .proto import PROTO

__all__ = ["IMPORTERS", "label", "read", "taken_out"]

IMPORTERS: list[Importer] = [MARKDOWN, OPENAPI, ASYNCAPI, POSTMAN, OWN, PROTO, GRAPHQL, EVENT]
MAX_NODES, MAX_STEPS = 1_500, 8_000
"""Limits for validating the examples of one file against their schemas. The rules validate all of them later."""
MAX_HIDDEN = 200
"""The maximum number of lines with invisible characters that are reported."""
_HIDDEN = re.compile("[\x00\ud800-\udfff]")


def read(text: str, filename: str = "", format: str | None = None, asked: ImportOptions = ImportOptions()) -> Imported:  # noqa: A002, B008
    """Read the partial record in `text`, in the given format or the first one that recognizes the text.

    Raises InvalidRecord with the position of a syntax error, or if no format recognizes the text.
    """
    readable = _readable(text)
    plain = unwrapped(characters.remove_hidden(readable))
    importer = _importer(plain, filename, format)
    if len(plain) > importer.max_length:
        message = f"is {len(plain):,} characters long; the limit for this format is {importer.max_length:,}"
        refuse(message, "Leave out what is not needed.")
    with limit_validation(nodes=MAX_NODES, steps=MAX_STEPS):
        found = importer.read(plain, asked)
    return replace(found, left_out=(*taken_out(readable), *found.left_out))


def label(name: str) -> str:
    """Return the display name of a format."""
    return next((each.label for each in IMPORTERS if each.name == name), name)


def _importer(text: str, filename: str, name: str | None) -> Importer:
    named = next((each for each in IMPORTERS if each.name == name), None)
    return named or importer_of(text, filename, IMPORTERS)


def taken_out(text: str) -> Iterator[Note]:
    """Yield a note for each line from which invisible or reordering characters were removed."""
    lines = () if characters.is_plain(text) else enumerate(text.split("\n"), 1)
    found = ((number, said) for number, line in lines if (said := characters.describe_hidden(line)))
    for number, said in itertools.islice(found, MAX_HIDDEN):
        yield Note(number, "", "", f"Taken out: {said}.", "left")


def _readable(text: str) -> str:
    if found := _HIDDEN.search(text):
        at, column = text.count("\n", 0, found.start()) + 1, found.start() - text.rfind("\n", 0, found.start())
        message = f"line {at}, column {column}: contains a character that cannot be displayed (U+{ord(found[0]):04X})"
        raise InvalidRecord([Problem("", message, "Remove it.")])
    return text.removeprefix("\ufeff")
