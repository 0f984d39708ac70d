"""Imports the text of one file, in the format that it is recognized as."""

import itertools
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from registry.design.definitions import schemas
from registry.design.definitions.bodies import WITH_JSON, get_body, validate_example
from registry.design.definitions.envelopes import has_whole_envelope
from registry.design.record import characters, documents, pointers
from registry.design.record.events import Event
from registry.design.rules.base import Scope, iter_scopes
from registry.design.rules.interfaces.events import check_event_envelope

from .base import Importer, ImportOptions, ImportResult, Note
from .descriptions.asyncapi import ASYNCAPI
from .descriptions.event import EVENT
from .descriptions.graphql import GRAPHQL
from .descriptions.openapi import OPENAPI
from .descriptions.postman import POSTMAN
from .descriptions.proto import PROTO
from .design_record import DESIGN_RECORD
from .documents.design_document import MARKDOWN
from .formats import detect_importer, strip_code_fence
from .reading.files import refuse

IMPORTERS: list[Importer] = [MARKDOWN, OPENAPI, ASYNCAPI, POSTMAN, DESIGN_RECORD, PROTO, GRAPHQL, EVENT]
MAX_NODES, MAX_STEPS = 1_500, 8_000
"""Limits for validating the examples of one file against their schemas. The rules validate all of them later."""
MAX_HIDDEN = 200
"""The maximum number of lines with invisible characters that are reported."""
_HIDDEN = re.compile("[\x00\ud800-\udfff]")


def read(
    text: str,
    filename: str = "",
    format: str | None = None,  # noqa: A002
    options: ImportOptions = ImportOptions(),  # noqa: B008
) -> ImportResult:
    """Read the partial record in `text`, in the given format or the first one that recognizes the text.

    Raises InvalidRecord with the position of a syntax error, or if no format recognizes the text.
    """
    readable = _ensure_readable(text)
    cleaned = strip_code_fence(characters.remove_hidden(readable))
    requested = next((importer for importer in IMPORTERS if importer.name == format), None)
    importer = requested or detect_importer(cleaned, filename, IMPORTERS)
    if len(cleaned) > importer.max_length:
        message = f"is {len(cleaned):,} characters long; the limit for this format is {importer.max_length:,}"
        refuse(message, "Leave out what is not needed.")
    with schemas.limit_validation(nodes=MAX_NODES, steps=MAX_STEPS):
        imported = importer.read(cleaned, options)
    if imported.reference is not None:
        imported = _drop_wrong_examples(imported)
    return replace(imported, left_out=(*report_hidden_characters(readable), *imported.left_out))


def get_label(name: str) -> str:
    return next((importer.label for importer in IMPORTERS if importer.name == name), name)


def report_hidden_characters(text: str) -> Iterator[Note]:
    """Yield a note for each line from which invisible or reordering characters were removed."""
    lines = () if characters.is_plain(text) else enumerate(text.split("\n"), 1)
    hidden_lines = (
        (number, description) for number, line in lines if (description := characters.describe_hidden(line))
    )
    for number, description in itertools.islice(hidden_lines, MAX_HIDDEN):
        yield Note(number, "", "", f"Taken out: {description}.", "left")


def _ensure_readable(text: str) -> str:
    if match := _HIDDEN.search(text):
        line_number, column = text.count("\n", 0, match.start()) + 1, match.start() - text.rfind("\n", 0, match.start())
        message = f"contains a character that cannot be displayed (U+{ord(match[0]):04X})"
        refuse(f"line {line_number}, column {column}: {message}", "Remove it.")
    return text.removeprefix("\ufeff")


def _drop_wrong_examples(imported: ImportResult) -> ImportResult:
    """Remove the examples that the rules would refuse, so that a valid description causes no errors.

    The importers check examples within a small limit. This goes as far as the rules do, in their order.
    """
    record = documents.parse_stored(imported.document)
    scopes = [scope for scope in iter_scopes(record, None) if isinstance(scope.part, WITH_JSON)]
    if not any(get_body(scope.part).example for scope in scopes):
        return imported
    notes = []
    with schemas.limit_validation(steps=2 * schemas.MAX_TOTAL_STEPS):
        for scope in scopes:
            body = get_body(scope.part)
            if body.schema and body.example is None:
                schemas.reserve_nodes(body.schema)
            elif text := _describe_wrong_example(scope):
                pointer = pointers.join(scope.pointer, body.example_field)
                record = documents.replace_value(record, pointer, None)
                notes.append(Note(None, "", pointer, text, "left"))
    return replace(imported, document=documents.dump(record), left_out=(*imported.left_out, *notes))


def _describe_wrong_example(scope: Scope[Any]) -> str:
    if (comparison := validate_example(get_body(scope.part))) and comparison.wrong:
        return f"Example does not match its schema: {comparison.wrong[0][:200]}."
    # Without a schema, the example is all that is known of the event.
    event = scope.part
    if not (isinstance(event, Event) and event.data_schema and event.example and has_whole_envelope(event)):
        return ""
    for finding in check_event_envelope(scope):
        return f"Example is not a valid CloudEvent: {finding[1]}"
    envelope = schemas.read(event.example).value
    for field in ("type", "source"):
        if getattr(event, field) not in (None, envelope.get(field)):
            return f"Example has another {field} than its event."
    return ""
