"""The schema and example of a request, response, event or frame, and whether the example is valid."""

from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

from ..record.base import Part
from ..record.contracts import Operation, Response
from ..record.events import Event
from ..record.websockets import Frame
from . import schema_traversal, schemas
from .envelopes import has_whole_envelope

WITH_JSON = (Event, Operation, Response, Frame)


class Body(NamedTuple):
    """A schema and its example. If `member` is set, only that member of the example must be valid for the schema."""

    schema_field: str
    schema: str | None
    example_field: str
    example: str | None
    member: str = ""


def get_body(part: Part) -> Body:
    """Return the schema and example of any part that has them."""
    match part:
        case Event():
            member = "data" if has_whole_envelope(part) else ""
            return Body("data_schema", part.data_schema, "example", part.example, member)
        case Operation():
            return Body("request_schema", part.request_schema, "request_example", part.request_example)
        case Response():
            return Body("body_schema", part.body_schema, "body_example", part.body_example)
        case Frame():
            return Body("body_schema", part.body_schema, "example", part.example)
        case _:
            raise TypeError(f"{type(part).__name__} has no schema")


@lru_cache(maxsize=512)
def read_remote_references(schema: str) -> tuple[str, ...]:
    return tuple(schema_traversal.list_remote_references(schemas.read(schema).value))


def validate_example(body: Body) -> schemas.Comparison | None:
    """Validate the example. Return None if the schema or the example is missing, or if they cannot be compared."""
    if body.schema is None or body.example is None:
        return None
    if schemas.read(body.schema).problem or schemas.read(body.example).problem or schemas.find_problem(body.schema):
        return None
    example = schemas.read(body.example).value
    has_member = not body.member or (isinstance(example, dict) and body.member in example)
    if not has_member or read_remote_references(body.schema):
        return None
    comparison = schemas.compare(body.schema, body.example, body.member)
    if not body.member:
        return comparison
    # Add the member to the paths, so that they refer to the whole example.
    return replace(comparison, wrong=tuple(message.replace("$", f"$.{body.member}", 1) for message in comparison.wrong))
