"""Makes bodies readable: removes compression, binary formats and character sets, and applies them to edits again.

Only what people see, search and mask is decoded. The original bytes are stored and sent. No I/O.

Each encoding that is removed leaves a *layer*, which can apply it again. A *frame* is the ID of a schema, together with
the bytes that were written with it.
"""

from dataclasses import dataclass, field, replace

from registry.dead_letters.brokers import Headers, get_header
from registry.dead_letters.content.payloads import PlainPayload
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json

from . import celery_tasks, charsets, compression, framing
from .base import (
    MAX_PARSED_SIZE,
    Decoded,
    DecodeError,
    EncodeError,
    Layer,
    MissingSchema,
    SchemaFinder,
    WriterSchema,
)
from .framing import Frame
lazy from . import avro, protobuf


@dataclass(frozen=True, slots=True)
class DecodedPayload(PlainPayload):
    """A payload whose body is UTF-8. If there is a problem, the body is as far as decoding got."""

    layers: tuple[Layer, ...] = field(default=(), compare=False)
    """The encodings of the body, the outermost first."""
    problem: str = ""
    awaits_schema: bool = False
    key_json: bytes = b""
    """The key as JSON, if it was written with a schema."""
    packed: PlainPayload | None = field(default=None, compare=False)
    """The stored entry of Watermill from which the body and the headers were unpacked."""

    @property
    def encodings(self) -> str:
        return ", ".join(layer.label for layer in self.layers)

    @property
    def type_name(self) -> str:
        return self.layers[-1].type_name if self.layers else ""

    def encode_body(self) -> bytes:
        """Return the body in the encodings that it came in. Raises EncodeError."""
        if self.problem:
            raise EncodeError("can't be decoded")
        body = self.body
        for layer in reversed(self.layers):
            body = layer.encode(body)
        return body


def decode(payload: PlainPayload, schemas: SchemaFinder) -> DecodedPayload:
    """Never fails, whatever the payload contains."""
    decoder = _BodyDecoder(payload.body, payload.headers, schemas)
    problem = None
    try:
        decoder.remove_layers()
    except DecodeError as error:
        problem = error
    return DecodedPayload(
        decoder.body,
        payload.headers,
        payload.key,
        layers=tuple(decoder.layers),
        problem=str(problem or ""),
        awaits_schema=isinstance(problem, MissingSchema),
        key_json=_decode_key(payload, schemas),
    )


class _BodyDecoder:
    def __init__(self, body: bytes, headers: Headers, schemas: SchemaFinder) -> None:
        self.body = body
        self.headers = headers
        self.schemas = schemas
        self.layers: list[Layer] = []

    def remove_layers(self) -> None:
        if not self.body:
            return
        if envelope := celery_tasks.open_envelope(self.body):
            inner_body, self.headers, layer = envelope
            self._remove((inner_body, layer))
        self._remove(compression.decompress(self.body, self.headers))
        celery_tasks.refuse_other_serializers(self.headers)
        is_text = self._remove(charsets.convert(self.body, self.headers)) if self._may_be_text() else False
        if not is_text:
            self._remove(_decode_binary(self.body, self.headers, self.schemas))
        self._remove(celery_tasks.name_arguments(self.body, self.headers))

    def _may_be_text(self) -> bool:
        """A schema's ID starts with two zero bytes, as text only does in UTF-32."""
        return not self.body.startswith(b"\0\0") or self.body.startswith(b"\0\0\xfe\xff")

    def _remove(self, decoded: Decoded | None) -> bool:
        if decoded:
            self.body, layer = decoded
            self.layers.append(layer)
        return decoded is not None


def _decode_key(payload: PlainPayload, schemas: SchemaFinder) -> bytes:
    """A binary key may look like a schema's ID by chance, so one that can't be decoded isn't a problem."""
    frame = framing.find_frame(payload.key, payload.headers, "key") if payload.key else None
    if frame is None:
        return b""
    try:
        schema = schemas.find_registered(frame.schema_id)
        return _decode_with(schema, frame)[0] if schema else b""
    except DecodeError:
        return b""


def _decode_binary(body: bytes, headers: Headers, schemas: SchemaFinder) -> Decoded | None:
    frame = framing.find_frame(body, headers, "value")
    if frame is None:
        return None if _is_text(body) else _decode_with_design(Frame("", body, is_in_header=True), schemas)
    if frame.content.startswith((b"{", b"[")) and _is_json(frame.content):
        is_avro = get_header(headers, "apicurio.value.encoding") == "JSON"
        text = frame.content
        layer = Layer("Avro as JSON" if is_avro else "JSON Schema", bytes)
    elif schema := schemas.find_registered(frame.schema_id):
        text, layer = _decode_with(schema, frame)
    elif decoded := _decode_with_design(frame, schemas):
        text, layer = decoded
    else:
        raise DecodeError(
            f"It was written with the schema {frame.schema_id}. Add the schema registry to the broker, or the schema"
            " to the design's event."
        )
    prefix = body[: len(body) - len(frame.content)]
    label = f"{layer.label} (schema {frame.schema_id})"
    return text, Layer(label, lambda edited: prefix + layer.encode(edited), layer.type_name)


def _decode_with(schema: WriterSchema, frame: Frame) -> Decoded:
    if schema.language == "json":
        try:
            return avro.decode(frame.content, schema)
        except DecodeError:
            if _is_json(frame.content):
                return frame.content, Layer("JSON Schema", bytes)
            raise
    choice, content = framing.split_message_choice(frame)
    text, layer = protobuf.decode(content, schema, schema.message_name or choice)
    prefix = frame.content[: len(frame.content) - len(content)]
    return text, replace(layer, encode=lambda edited: prefix + layer.encode(edited))


def _decode_with_design(frame: Frame, schemas: SchemaFinder) -> Decoded | None:
    """The producer may have used another schema, so exactly one of the design's must fit: all bytes, or else some."""
    candidates = []
    for schema in schemas.list_designed():
        try:
            candidates.append(_decode_with(schema, frame))
        except DecodeError:
            continue
    candidates = [candidate for candidate in candidates if not candidate[1].is_partial] or candidates
    if len(candidates) > 1:
        raise DecodeError("The schemas of several events fit it. Add the schema registry to the broker.")
    if not candidates:
        return None
    text, layer = candidates[0]
    return text, replace(layer, label=f"{layer.label} as in the design")


def _is_text(body: bytes) -> bool:
    """Short binary messages can be valid UTF-8, but then contain control characters."""
    try:
        text = body.decode()
    except UnicodeDecodeError:
        return False
    return text[:1] in '{[<"' or "".join(text[:200].split()).isprintable()


def _is_json(content: bytes) -> bool:
    try:
        exact_json.parse(content, max_bytes=MAX_PARSED_SIZE)
    except InvalidRecord:
        return False
    return True
