"""Replaces hidden values in messages by masks, wherever they occur in a message."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache, lru_cache
from itertools import chain
from typing import Any, Self

from registry.dead_letters.brokers import Headers, Value, to_text
from registry.dead_letters.brokers.base import AMQP_TYPES
from registry.dead_letters.content import credentials, hidden_values, html_texts, loose_fields, spellings
from registry.dead_letters.content.credentials import Credentials
from registry.dead_letters.content.hidden_values import HIDDEN as HIDDEN
from registry.dead_letters.content.hidden_values import HiddenValues
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.readings import MIN_BASE64_LENGTH
from registry.dead_letters.decoding import MAX_PARSED_SIZE, DecodedPayload, xml_fields
from registry.dead_letters.failure_headers import NO_FAILURE, Failure
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json
from registry.support.sealing import SourceCipher

DIGEST_LENGTH = 16
"""The length of the digest that replaces a hidden key: long enough to rule out collisions."""
MAX_SHOWN_LENGTH = 200_000
"""The maximum length of a displayed body, in characters. A note says if it was cut."""
_LIST_INDEX = re.compile(r"\[[0-9*]*\]|\.(?:[0-9]+|\*)(?=\.|$)")
BODY, HEADER = "body", "headers/"
CHARS_PER_INVALID = 10
"""Bytes are displayed as text if at most one character in this many is invalid."""
MIN_COPY_LENGTH = 4
"""A shorter value in another field, a key or an ID is taken for a coincidence, and not for a copy of a masked value."""
_XML = re.compile(r"<(?:[?!]|[A-Za-z_][^<>]*/>|[A-Za-z_][^<>]*>.*</)", re.DOTALL)
MAX_PLAIN_LENGTH = 1_000
MAX_EMBEDDED_DEPTH = 20
"""Below this depth, JSON in a string is hidden as a whole."""
MAX_PATH_GROWTH = 50
"""The listed paths of hidden values are at most so many times as long as the body. Each repeats the keys above it."""
ENCODED = "data_base64"
"""The field of a CloudEvent that holds binary data, which isn't searched."""


@dataclass(frozen=True, slots=True)
class MaskedHeader:
    name: str
    value: str
    is_hidden: bool = False
    raw_value: Value = field(default=None, compare=False)
    """The original value without its hidden parts, for code that reads headers by name."""


@dataclass(frozen=True, slots=True)
class MaskedPayload:
    """The payload of a message without its hidden values."""

    body: str
    form: str
    """"json", "text" or "bytes"; "hidden" if all of it is hidden; "gone" if the payload was deleted."""
    headers: tuple[MaskedHeader, ...] = ()
    hidden: tuple[str, ...] = ()
    """Paths of the values that can be revealed, such as body, body/customer/email or headers/x-user."""
    is_cut: bool = False
    readable: str = ""
    """The text of a body that is text except for a few bytes."""
    mask: Mask = field(default_factory=lambda: Mask(()), compare=False, repr=False)
    """It knows the hidden values, and removes them from other texts about the message."""
    encodings: str = ""
    """How the body was decoded, such as "gzip, Avro (schema id 7)"."""
    problem: str = ""
    """Why the body couldn't be decoded."""
    key: str = ""
    """The key as JSON, if it was written with a schema."""
    is_xml: bool = False
    """Whether the body is XML, which is displayed as JSON because values are hidden in it."""
    is_too_large: bool = False
    """Whether the body is above the size up to which its fields are read."""
    failure: Failure = NO_FAILURE

    @property
    def is_hidden(self) -> bool:
        return bool(self.hidden)


class Mask:
    """The fields and headers a source hides. Fields are paths such as customer.email, which match at any depth.

    Once it is bound to a message, it also hides that message's credentials. It is false if it hides nothing.
    """

    def __init__(self, names: Iterable[str]) -> None:
        self.names = tuple(names)
        patterns = {
            _LIST_INDEX.sub("", name.strip().lower().removeprefix("$.").replace("/", ".")) for name in self.names
        } - {""}
        patterns |= {pattern.removeprefix("data.") for pattern in patterns}
        self.paths = frozenset(tuple(pattern.strip(".").split(".")) for pattern in patterns)
        self.headers = frozenset(patterns | {pattern.removeprefix("headers.") for pattern in patterns})
        self.field_names = frozenset(path[-1] for path in self.paths)
        self.values = self.copies = HiddenValues()
        """The masked values of one message, and those that are long enough to recognize a copy: see `bind`."""
        self._known_values = self.values
        """Like `values`, but without the texts of a binary body, which only may be masked values."""
        self.credentials = credentials.NONE
        self._is_plain = lru_cache(maxsize=2_000)(hidden_values.is_plain)
        self.hides_sentences = False
        """Whether the body's schema is missing: its masked values are unknown then, and any text may quote one."""

    def bind(self, *payloads: PlainPayload, fields: Any = None) -> Self:
        """Return a mask that also hides the masked values of these payloads wherever else they occur.

        `fields` is the parsed body of a single payload, if the caller already has it.
        """
        mask = self._bind_credentials(payloads, fields)
        if not self.paths:
            return mask
        if any(isinstance(payload, DecodedPayload) and payload.packed for payload in payloads):
            mask = mask._add_unpacked_names()
        return mask._bind_values(payloads, fields)

    def _bind_credentials(self, payloads: Sequence[PlainPayload], fields: Any) -> Self:
        values = set(self.credentials.values)
        for payload in payloads:
            values.update(_list_credentials(payload, fields, has_masks=bool(self.paths)))
        if values == self.credentials.values:
            return self
        mask = copy(self)
        mask.credentials = Credentials(values)
        return mask

    def _add_unpacked_names(self) -> Self:
        """A mask such as payload.email names a field by its place in Watermill's entry."""
        inner_paths = {path[1:] for path in self.paths if path[0] in ("payload", "metadata") and path[1:]}
        mask = copy(self)
        mask.paths |= inner_paths
        mask.headers |= {".".join(path) for path in inner_paths}
        return mask

    def _bind_values(self, payloads: Sequence[PlainPayload], fields: Any) -> Self:
        values = set(self.copies.values)
        possible_values = set(self.values.values)
        for payload in payloads:
            values.update(self._list_values(fields) if fields else self._list_body_values(payload.body))
            values.update(self._list_header_values(payload.headers))
            if isinstance(payload, DecodedPayload) and payload.key_json:
                values.update(self._list_body_values(payload.key_json))
            if not may_have_fields(payload.body):
                possible_values.update(loose_fields.list_binary_texts(payload.body))
        spell = cache(hidden_values.fold_spellings)
        bound_mask = copy(self)
        bound_mask.hides_sentences |= any(isinstance(part, DecodedPayload) and part.awaits_schema for part in payloads)
        bound_mask.values = HiddenValues(values | possible_values, with_parts=True, spell=spell)
        bound_mask.copies = HiddenValues(values, min_length=MIN_COPY_LENGTH, spell=spell)
        bound_mask._known_values = bound_mask.values
        if not possible_values <= values:
            bound_mask._known_values = HiddenValues(values, with_parts=True, spell=spell)
        return bound_mask

    def redact(self, text: str, *, with_parts: bool = True) -> str:
        """Return the text with dots in place of masked values and credentials."""
        return hidden_values.replace_spans(text, self.find_spans(text, with_parts=with_parts))

    def find_spans(self, text: str, *, with_parts: bool = True) -> Iterator[hidden_values.Span]:
        return chain(self.values.find_spans(text, with_parts=with_parts), self.credentials.find_spans(text))

    def redact_copies(self, text: str) -> str:
        """Redact a text that isn't a sentence. A short value or a part of one is a coincidence there."""
        return hidden_values.replace_spans(text, chain(self.copies.find_spans(text), self.credentials.find_spans(text)))

    def redact_name(self, name: str) -> str:
        return self.credentials.redact(self.values.redact_name(name))

    def occurs_in_id(self, wire_id: str) -> bool:
        """A part counts too, such as the 1020 of ann1020@example.com, because the ID's header has dots for it."""
        if self.redact_copies(wire_id) != wire_id:
            return True
        return any(end - start >= MIN_COPY_LENGTH for start, end in self._known_values.find_spans(wire_id))

    def _list_body_values(self, body: bytes) -> Iterator[str]:
        try:
            yield from self._list_values(parse_fields(body))
        except InvalidRecord:
            yield from self._list_values(body)
            for text in hidden_values.decode_loosely(body):
                yield from loose_fields.list_text_values(text, self.field_names)

    def _list_header_values(self, headers: Headers) -> Iterator[str]:
        for name, value in headers:
            if self.hides_header(name):
                yield from hidden_values.list_masked_texts(value)
            elif name != AMQP_TYPES:
                yield from self._list_values(value)

    def _list_values(self, value: Any, steps: tuple[str | int, ...] = (), depth: int = 0) -> Iterator[str]:
        if self.hides(steps):
            yield from hidden_values.list_masked_texts(value)
        elif isinstance(value, dict | list):
            for step, member in value.items() if isinstance(value, dict) else enumerate(value):
                if not self._is_ordinary(step, member):
                    yield from self._list_values(member, (*steps, step), depth)
        elif isinstance(value, str | bytes):
            for content in [value] if isinstance(value, str) else hidden_values.decode_loosely(value):
                if not html_texts.is_plain(content, self.field_names):
                    yield from hidden_values.list_labelled_values(content, self.field_names)
                yield from loose_fields.list_form_values(content, self.field_names)
            if depth < hidden_values.MAX_WRAPPINGS and (inner := hidden_values.unwrap(value)) is not None:
                yield from self._list_values(inner, steps, depth + 1)

    def _is_ordinary(self, step: str | int, value: Any) -> bool:
        """Whether this is a number or a plain text that no mask names. Most fields are, and can only be copies."""
        if step == ENCODED or str(step).lower() in self.field_names:
            return False
        if type(value) is str:
            return len(value) <= MAX_PLAIN_LENGTH and self._is_plain(value)
        return type(value) in (int, exact_json.Number)

    def __bool__(self) -> bool:
        return bool(self.paths or self.credentials)

    def hides(self, steps: Sequence[str | int]) -> bool:
        """Whether the value at this path is hidden. List indexes are ignored."""
        if not steps or isinstance(steps[-1], int) or str(steps[-1]).lower() not in self.field_names:
            return False
        keys = [step for step in steps if not isinstance(step, int)]
        names = tuple(str(key).lower() for key in keys[-max(map(len, self.paths)) :])
        return any(names[-len(path) :] == path for path in self.paths)

    def hides_header(self, name: str) -> bool:
        return name.lower() in self.headers or name.lower().removeprefix("amqp:") in self.headers

    def covers(self, name: str) -> bool:
        """Whether a field with this path, one of its parents, or a header of this name is hidden."""
        steps = name.lower().removeprefix("$.").split(".")
        return self.hides_header(name) or any(self.hides(steps[:end]) for end in range(1, len(steps) + 1))

    def apply_to_headers(self, headers: Headers) -> Headers:
        """Return the headers with masks in place of hidden values."""
        return tuple((name, self._apply_to_header(name, value)) for name, value in headers)

    def _apply_to_header(self, name: str, value: Value) -> Value:
        if self.hides_header(name) or self.credentials.hides_header(name, value):
            return HIDDEN
        return self._apply_to_header_part(value, ())

    def _apply_to_header_part(self, value: Value, steps: tuple[str | int, ...]) -> Value:
        """Unlike a field of the body, a text keeps all but the masked values, so that errors stay readable."""
        if not self.hides_sentences and (inner := self._open(value, steps)):
            text = to_text(_embed(self._apply_to_header_part(inner, steps), inner, value))
            return self.redact(text)
        if self.hides(steps) or self.is_opaque(value, steps) or self.credentials.hides(value, steps):
            return HIDDEN
        if isinstance(value, dict):
            members = value.items()
            return {
                self.redact_copies(name): self._apply_to_header_part(part, (*steps, name)) for name, part in members
            }
        if isinstance(value, list):
            return [self._apply_to_header_part(part, (*steps, index)) for index, part in enumerate(value)]
        if not isinstance(value, str | bytes):
            return HIDDEN if self._is_copy(value) else value
        if self.values.occur_encoded_in(value) or (self.hides_sentences and _is_sentence(value)):
            return HIDDEN
        text = to_text(value)
        redacted = self.redact(text)
        return value if redacted == text else redacted

    def _is_copy(self, value: Any) -> bool:
        """Whether a field that isn't masked contains a masked value, or an object has one among its names."""
        if not self.copies.values or isinstance(value, list):
            return False
        if isinstance(value, dict):
            # A word such as "order" is a field's name, even if it is also a masked value.
            return any(self.copies.occur_in(name) for name in value if not name.replace("_", "").isalpha())
        if isinstance(value, str) and self.copies.occur_in(spellings.decode_base64_text(value)):
            return True
        return any(map(self.copies.occur_in, hidden_values.list_scalars(value)))

    def apply(self, value: Any, steps: tuple[str | int, ...] = ()) -> Any:
        """Return the value with masks in place of hidden values."""
        if inner := self._open(value, steps):
            return _embed(self.apply(inner, steps), inner, value)
        if self._hides_whole(value, steps):
            return HIDDEN
        if isinstance(value, dict):
            return {name: self._apply_to_member(member, steps, name) for name, member in value.items()}
        if isinstance(value, list):
            return [self._apply_to_member(element, steps, index) for index, element in enumerate(value)]
        return self.credentials.mask_text(value)

    def _hides_whole(self, value: Any, steps: tuple[str | int, ...]) -> bool:
        if self.credentials.hides(value, steps):
            return True
        return self.hides(steps) or self.is_opaque(value, steps) or self._is_copy(value)

    def _apply_to_member(self, value: Any, parent: tuple[str | int, ...], step: str | int) -> Any:
        if type(value) is dict and type(step) is int and all(map(str.isalpha, value)):
            # No mask names an element of a list, and its keys are no copies.
            steps = (*parent, step)
            return {name: self._apply_to_member(member, steps, name) for name, member in value.items()}
        if self.credentials or not self._is_ordinary(step, value):
            return self.apply(value, (*parent, step))
        if type(value) is str:
            return HIDDEN if self.copies.occur_in_plain(value) else value
        text = repr(value)
        if len(text) >= MIN_BASE64_LENGTH or (type(value) is not int and text != float.__repr__(value)):
            return HIDDEN if self._is_copy(value) else value
        return HIDDEN if self.copies.occur_in_plain(text) else value

    def iter_hidden_paths(self, value: Any, steps: tuple[str | int, ...] = ()) -> Iterator[tuple[str | int, ...]]:
        value = self._open(value, steps) or value
        if self._hides_whole(value, steps):
            yield steps
        elif isinstance(value, dict):
            for name, member in value.items():
                yield from self.iter_hidden_paths(member, (*steps, name))
        elif isinstance(value, list):
            for index, element in enumerate(value):
                yield from self.iter_hidden_paths(element, (*steps, index))
        elif self.credentials.mask_text(value) != value:
            yield steps

    def _open(self, value: Any, steps: tuple[str | int, ...]) -> Any:
        """Return the JSON in a string whose fields can be masked one by one, or None."""
        inner = parse_embedded(value) if self and len(steps) < MAX_EMBEDDED_DEPTH else None
        if not inner or self.hides(steps) or self.credentials.hides(value, steps):
            return None
        return None if to_text(value).strip() in self.values.values else inner

    def is_opaque(self, value: Any, steps: tuple[str | int, ...] = ()) -> bool:
        """Whether a value may contain hidden fields in a form that isn't parsed, such as XML in a string, or bytes."""
        if not self.paths or not isinstance(value, str | bytes):
            return False
        if steps and steps[-1] == ENCODED:
            return True
        text = to_text(value)
        if is_document(text):
            return not html_texts.is_plain(text, self.field_names) or self.copies.occur_in(html_texts.strip_tags(text))
        decoded = spellings.decode_base64_text(text)
        return bool(decoded) and any(self._list_values(decoded, steps))


def _list_credentials(payload: PlainPayload, fields: Any, *, has_masks: bool) -> Iterator[str]:
    if not fields:
        with suppress(InvalidRecord):
            fields = parse_fields(payload.body)
    yield from credentials.list_values(fields)
    if has_masks and len(payload.body) > MAX_PARSED_SIZE:
        # The body is hidden as a whole. If an error quotes a key of a known form, it is recognized there.
        yield from credentials.list_labelled_values(payload.body)
    # XML is displayed as its text, which has more than its fields.
    elif fields is None or xml_fields.starts_like_xml(payload.body):
        yield from credentials.list_values(payload.body)
    for name, value in payload.headers:
        if name != AMQP_TYPES:
            yield from credentials.list_values(value, (name,))
    if isinstance(payload, DecodedPayload) and payload.key_json:
        yield from credentials.list_values(payload.key_json)


def parse_embedded(value: Any) -> Any:
    """Return the JSON object or list that a text consists of, or None."""
    is_json = isinstance(value, str | bytes) and to_text(value).lstrip().startswith(("{", "["))
    return hidden_values.unwrap(value) if is_json else None


def _embed(masked: Any, unmasked: Any, text: Value) -> Value:
    if masked == unmasked:
        return text
    return HIDDEN if masked == HIDDEN else exact_json.dump(masked)


def _is_sentence(value: str | bytes) -> bool:
    return re.search(r"[\s@=]", to_text(value).strip()) is not None


def is_document(content: str) -> bool:
    """Whether a whole text is XML, or a JSON object, list or string."""
    content = content.strip()
    if content.startswith("<"):
        return content.endswith(">") and _XML.match(content) is not None
    if not content.startswith(("{", "[", '"')):
        return False
    try:
        json.loads(content, parse_int=str)
    except ValueError:
        return False
    except RecursionError:
        return True
    return True


def mask_payload(payload: PlainPayload, masked: Iterable[str] | Mask) -> MaskedPayload:
    """Return body and headers without hidden values. For an edit, pass a mask that is bound to the original."""
    return apply_bound_mask(payload, (masked if isinstance(masked, Mask) else Mask(masked)).bind(payload))


def apply_bound_mask(payload: PlainPayload, mask: Mask) -> MaskedPayload:
    """Like `mask_payload`, with a mask that is bound to this payload already."""
    body, form, hidden = mask_body(payload.body, mask)
    headers = tuple(_mask_header(name, value, mask) for name, value in payload.headers)
    hidden += tuple(HEADER + header.name for header in headers if header.is_hidden)
    readable = decode_if_mostly_text(payload.body) if form == "bytes" else ""
    content = MaskedPayload(
        body[:MAX_SHOWN_LENGTH],
        form,
        headers,
        tuple(dict.fromkeys(hidden)),
        is_cut=len(body) > MAX_SHOWN_LENGTH,
        readable=readable[:MAX_SHOWN_LENGTH],
        mask=mask,
        is_xml=form == "json" and xml_fields.starts_like_xml(payload.body),
        is_too_large=len(payload.body) > MAX_PARSED_SIZE,
    )
    if not isinstance(payload, DecodedPayload):
        return content
    key = exact_json.dump(mask_key(payload, mask)) if payload.key_json else ""
    return replace(content, encodings=payload.encodings, problem=payload.problem, key=key[:MAX_SHOWN_LENGTH])


def get_value_at(payload: PlainPayload, path: str) -> str | None:
    """Return the value at this path in clear text, or None if there is none."""
    if path.startswith(HEADER):
        header_name = path.removeprefix(HEADER)
        texts = [format_header_value(value) for name, value in payload.headers if name == header_name]
        return "\n".join(texts) if texts else None
    if path == BODY:
        return decode_if_mostly_text(payload.body) or _decode(payload.body)[0]
    node = parse_fields(payload.body)
    for step in path.removeprefix(f"{BODY}/").split("/"):
        node = parse_embedded(node) or node
        name = step.replace("~1", "/").replace("~0", "~")
        if isinstance(node, dict) and name in node:
            node = node[name]
        elif isinstance(node, list) and name.isascii() and name.isdigit() and len(name) < 9 and int(name) < len(node):
            node = node[int(name)]
        else:
            return None
    return node if isinstance(node, str) else exact_json.dump(node, indent=2)


def hash_key(cipher: SourceCipher, key: str) -> str:
    """Return the digest that replaces a hidden key. Messages with the same key get the same digest, and so keep their
    order.
    """
    return HIDDEN + cipher.digest(key)[:DIGEST_LENGTH]


def parse_body(body: bytes) -> Any:
    """Parse the body as JSON. Raises InvalidRecord if it is invalid or exceeds the limits."""
    return exact_json.parse(body, max_bytes=MAX_PARSED_SIZE)


def parse_fields(body: bytes) -> Any:
    """Parse the body as JSON or XML. Raises InvalidRecord."""
    return xml_fields.parse(body) or parse_body(body)


def may_have_fields(body: bytes) -> bool:
    """Whether a body looks like JSON or XML within the limit, without parsing it."""
    text = body.removeprefix(exact_json.BOM.encode()).strip()
    return len(body) <= MAX_PARSED_SIZE and text[:1] + text[-1:] in (b"{}", b"[]", b"<>")


def mask_key(payload: DecodedPayload, mask: Mask) -> Any:
    """Return the decoded key without hidden values, or {} if there is none. A mask hides a key without field names."""
    try:
        key = parse_body(payload.key_json) if payload.key_json else {}
    except InvalidRecord:
        return {}
    return HIDDEN if mask.paths and not isinstance(key, dict) else mask.apply(key)


def format_header_value(value: Value) -> str:
    """Return a header's value as text, in the format that edits are submitted in."""
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return _decode(value)[0]
    return json.dumps(value, ensure_ascii=False, default=_to_json_text)


def _to_json_text(value: bytes | datetime) -> str:
    return _decode(value)[0] if isinstance(value, bytes) else value.isoformat()


def decode_if_mostly_text(raw: bytes) -> str:
    """Decode bytes as text if at most one character in CHARS_PER_INVALID is invalid; else return ""."""
    decoded_text = raw.decode(errors="replace")
    return decoded_text if decoded_text.count("\ufffd") * CHARS_PER_INVALID <= len(decoded_text) else ""


def is_text(raw: bytes) -> bool:
    return _decode(raw)[1] == "text"


def format_path(steps: Sequence[str | int]) -> str:
    return "/".join([BODY, *(str(step).replace("~", "~0").replace("/", "~1") for step in steps)])


def mask_body(body: bytes, mask: Mask) -> tuple[str, str, tuple[str, ...]]:
    """Return the displayed text, its form, and the paths of its hidden values."""
    if not body:
        return "", "text", ()
    try:
        value = parse_fields(body) if mask.paths else parse_body(body)
    except InvalidRecord:
        # Content that can't be parsed may contain hidden values.
        if mask.paths or mask.credentials.occur_in_binary(body):
            return HIDDEN, "hidden", (BODY,)
        text, form = _decode(body)
        redacted = mask.credentials.mask_text(text) if form == "text" else text
        return redacted, form, () if redacted == text else (BODY,)
    hidden = tuple(_list_hidden_paths(value, mask, MAX_PATH_GROWTH * len(body)))
    if BODY in hidden or (mask.paths and isinstance(value, str)):
        return HIDDEN, "hidden", (BODY,)
    return exact_json.dump(mask.apply(value), indent=2), "json", hidden


def _list_hidden_paths(value: Any, mask: Mask, room: int) -> Iterator[str]:
    for path in map(format_path, mask.iter_hidden_paths(value)):
        yield path
        room -= len(path)
        if room < 0:
            return


def _mask_header(name: str, value: Value, mask: Mask) -> MaskedHeader:
    [(_, visible)] = mask.apply_to_headers(((name, value),)) if mask else [(name, value)]
    is_hidden = mask.hides_header(name) or format_header_value(visible) != format_header_value(value)
    return MaskedHeader(name, format_header_value(visible), is_hidden=is_hidden, raw_value=visible)


def _decode(raw: bytes) -> tuple[str, str]:
    """Decode bytes as text, or else as hexadecimal digits. Also return which of the two."""
    try:
        return raw.decode(), "text"
    except UnicodeDecodeError:
        return raw.hex(" "), "bytes"
