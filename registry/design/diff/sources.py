"""Compares the schemas, .proto sources and GraphQL that a record contains as text."""

from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache

from .. import compatibility
from ..compatibility import Effect
from ..compatibility.documents import Document
from ..compatibility.effects import EVENT, RESPONSE, Direction
from ..compatibility.graphql import GraphqlApi
from ..compatibility.messages import Channel, Message, MessageApi, Payload
from ..compatibility.protobuf import ProtoApi
from ..definitions import graphql, proto, schemas
from ..record.events import Event

MAX_SOURCE_LENGTH = 500_000
"""The maximum total length of the changed .proto and GraphQL sources of a record that are compared, in characters. JSON
is quick to parse and has no such limit.
"""
INVALID = "One version is not valid"
_SUBJECT, _LABEL = "\0subject", "\0label"
"""Stand for the names of an operation and its body, so that copies of a schema are compared once."""


class SourceComparer:
    """Compares the texts of one pair of records."""

    def __init__(self) -> None:
        self._remaining = MAX_SOURCE_LENGTH
        self._paid_for: set[tuple[str, str]] = set()

    def compare_source(self, language: str, old: str, new: str, subject: str) -> Iterator[Effect]:
        if not self._reserve(old, new):
            yield _report_too_long(subject)
        elif (effects := _compare_sources(language, old, new)) is None:
            yield Effect("not_compared", subject, "the source changed", INVALID)
        else:
            yield from (replace(effect, subject=f"{subject} › {effect.subject}") for effect in effects)

    def _reserve(self, old: str, new: str) -> bool:
        """Count two sources against `MAX_SOURCE_LENGTH`, once, and return whether they may still be compared."""
        if (old, new) not in self._paid_for:
            self._remaining -= len(old) + len(new)
            if self._remaining < 0:
                return False
            self._paid_for.add((old, new))
        return True

    def compare_body(
        self, old: str | None, new: str | None, directions: tuple[Direction, ...], subject: str, label: str
    ) -> Iterator[Effect]:
        """Compare the JSON Schemas of a body. A record may have left out the schema of a body that was always there."""
        schema = f"the schema of the {label}" if label else "the schema"
        if new is None:
            yield Effect("breaking", subject, f"{schema} was removed", "Programs that rely on it can fail", (subject,))
        elif old is None and directions == (RESPONSE,):
            yield Effect("harmless", subject, f"{schema} is new", reaches=(subject,))
        elif old is None:
            yield Effect("not_compared", subject, f"{schema} is new", "There is nothing to compare it with", (subject,))
        elif (effects := _compare_schemas(old, new, directions, has_label=bool(label))) is None:
            yield Effect("not_compared", subject, f"{schema} changed", INVALID, (subject,))
        else:
            yield from (_fill_in_names(effect, subject, label) for effect in effects)

    def compare_event(self, old: Event, new: Event, field: str) -> Iterator[Effect]:
        """An event in Avro or Protobuf is judged by that schema. Its JSON Schema only documents it."""
        name = new.name or "An event"
        before, after = _find_own_payload(old), _find_own_payload(new)
        if field == "data_schema" and not (before and after):
            yield from self.compare_body(old.data_schema, new.data_schema, EVENT, name, "")
        elif field in ("avro_schema", "proto_schema", "proto_message") and before != after:
            if "Protobuf" in (before and before.language, after and after.language):
                if not self._reserve(old.proto_schema or "", new.proto_schema or ""):
                    yield _report_too_long(name)
                    return
            yield from compatibility.compare(_build_event_api(name, before), _build_event_api(name, after))


def _fill_in_names(effect: Effect, subject: str, label: str) -> Effect:
    def fill_in(text: str) -> str:
        return text.replace(_SUBJECT, subject).replace(_LABEL, label)

    example = effect.example and effect.example._replace(place=fill_in(effect.example.place))
    return replace(
        effect, subject=fill_in(effect.subject), what=fill_in(effect.what), reaches=(subject,), example=example
    )


def _report_too_long(subject: str) -> Effect:
    return Effect("not_compared", subject, "the source changed", "The changed sources are too long together")


def _find_own_payload(event: Event) -> Payload | None:
    """Return an event's Avro or Protobuf schema, or None if it has neither."""
    if event.avro_schema:
        parsed = schemas.read(event.avro_schema)
        return Payload("Avro", event.avro_schema if parsed.problem else parsed.value)
    return Payload("Protobuf", event.proto_schema, event.proto_message or "") if event.proto_schema else None


def _build_event_api(name: str, payload: Payload | None) -> MessageApi:
    return MessageApi(Document({}), [Channel("", "send", [Message(name, payload, key=name)])])


@lru_cache(maxsize=256)
def _compare_schemas(old: str, new: str, directions: tuple[Direction, ...], *, has_label: bool) -> list[Effect] | None:
    parsed = schemas.read(old), schemas.read(new)
    if any(schema.problem or not isinstance(schema.value, dict | bool) for schema in parsed):
        return None
    label = _LABEL if has_label else ""
    return compatibility.compare_schemas(parsed[0].value, parsed[1].value, directions, _SUBJECT, label)


@lru_cache(maxsize=32)
def _compare_sources(language: str, old: str, new: str) -> list[Effect] | None:
    if language == "graphql":
        before, after = graphql.read(old).document, graphql.read(new).document
        return compatibility.compare(GraphqlApi(before), GraphqlApi(after)) if before and after else None
    old_file, new_file = proto.read(old).file, proto.read(new).file
    return compatibility.compare(ProtoApi([old_file]), ProtoApi([new_file])) if old_file and new_file else None
