"""Replaces hidden values in messages by masks, wherever they occur in a message."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Self

from registry.dead_letters import exact_json, hidden_values
from registry.dead_letters.brokers import Headers, Value, text_of
from registry.dead_letters.brokers.base import AMQP_TYPES
from registry.dead_letters.hidden_values import HIDDEN as HIDDEN
from registry.dead_letters.hidden_values import HiddenValues
from registry.dead_letters.payloads import Opened
from registry.record.findings import InvalidRecord
from registry.sealing import Seal

DIGITS = 16
"""The length of the digest that replaces a hidden key: long enough to rule out collisions."""
MAX_SHOWN_LENGTH = 200_000
"""The maximum length of a displayed body, in characters. A note says if it was cut."""
_PLACES = re.compile(r"\[[0-9*]*\]|\.(?:[0-9]+|\*)(?=\.|$)")
MAX_READ_SIZE = 1_000_000
BODY, HEADER = "body", "headers/"
MAX_ODD = 10
"""Bytes are displayed as text if at most one character in this many is invalid."""
MIN_COPY_LENGTH = 4
"""A shorter value in another field, a key or an id is taken for a coincidence, and not for a copy of a masked value."""
_XML = re.compile(r"<(?:[?!]|[A-Za-z_][^<>]*/>|[A-Za-z_][^<>]*>.*</)", re.DOTALL)
ENCODED = "data_base64"
"""The field of a CloudEvent that holds binary data, which isn't searched."""


@dataclass(frozen=True, slots=True)
class ShownHeader:
    name: str
    value: str
    is_hidden: bool = False
    told: Value = field(default=None, compare=False)
    """The original value without its hidden parts, for code that reads headers by name."""


@dataclass(frozen=True, slots=True)
class Shown:
    """The payload of a message without its hidden values."""

    body: str
    form: str
    """"json", "text" or "bytes"; "hidden" if all of it is hidden; "gone" if the payload was deleted."""
    headers: tuple[ShownHeader, ...] = ()
    hidden: tuple[str, ...] = ()
    """Paths of the values that can be revealed, such as body, body/customer/email or headers/x-user."""
    is_cut: bool = False
    readable: str = ""
    """The text of a body that is text except for a few bytes."""
    values: HiddenValues = field(default_factory=HiddenValues, compare=False, repr=False)
    """The hidden values, to remove them from other texts about the message."""

    @property
    def is_hidden(self) -> bool:
        return bool(self.hidden)


class Mask:
    """The fields and headers a source hides. Fields are paths such as customer.email, which match at any depth."""

    def __init__(self, names: Iterable[str]) -> None:
        self.names = tuple(names)
        told = {_PLACES.sub("", each.strip().lower().removeprefix("$.").replace("/", ".")) for each in self.names} - {
            ""
        }
        told |= {each.removeprefix("data.") for each in told}
        self.paths = frozenset(tuple(each.strip(".").split(".")) for each in told)
        self.headers = frozenset(told | {each.removeprefix("headers.") for each in told})
        self.values = self.copies = HiddenValues()
        """The masked values of one message, and those that are long enough to recognize a copy: see `bind`."""

    def bind(self, *payloads: Opened) -> Self:
        """Return a mask that also hides the masked values of these payloads wherever else they occur."""
        if not self:
            return self
        values = set(self.values.values)
        for payload in payloads:
            values.update(self._list_body_values(payload.body), self._list_header_values(payload.headers))
        bound = copy(self)
        bound.values = HiddenValues(values)
        bound.copies = HiddenValues(value for value in values if len(value.strip()) >= MIN_COPY_LENGTH)
        return bound

    def redact(self, text: str) -> str:
        """Return the text with dots in place of masked values."""
        return self.values.redact(text)

    def _list_body_values(self, body: bytes) -> Iterator[str]:
        try:
            yield from self._list_values(parsed(body))
        except InvalidRecord:
            yield from self._list_values(body)

    def _list_header_values(self, headers: Headers) -> Iterator[str]:
        for name, value in headers:
            if self.hides_header(name):
                yield from hidden_values.list_scalars(value)
            elif name != AMQP_TYPES:
                yield from self._list_values(value)

    def _list_values(self, value: Any, steps: tuple[str | int, ...] = ()) -> Iterator[str]:
        if self.hides(steps):
            yield from hidden_values.list_scalars(value)
        elif isinstance(value, dict | list):
            for step, member in value.items() if isinstance(value, dict) else enumerate(value):
                yield from self._list_values(member, (*steps, step))
        elif isinstance(value, str | bytes):
            for content in [value] if isinstance(value, str) else hidden_values.decode_loosely(value):
                yield from hidden_values.list_labelled_values(content, {path[-1] for path in self.paths})

    def __bool__(self) -> bool:
        return bool(self.paths)

    def hides(self, steps: Sequence[str | int]) -> bool:
        """Whether the value at this path is hidden. List indexes are ignored."""
        names = tuple(str(each).lower() for each in steps if not isinstance(each, int))
        if not names or isinstance(steps[-1], int):
            return False
        return any(names[-len(path) :] == path for path in self.paths)

    def hides_header(self, name: str) -> bool:
        return name.lower() in self.headers or name.lower().removeprefix("amqp:") in self.headers

    def covers(self, name: str) -> bool:
        """Whether a field with this path, one of its parents, or a header of this name is hidden."""
        steps = name.lower().removeprefix("$.").split(".")
        return self.hides_header(name) or any(self.hides(steps[:end]) for end in range(1, len(steps) + 1))

    def over_headers(self, headers: Headers) -> Headers:
        """Return the headers with masks in place of hidden values."""
        return tuple((name, self._over_header(name, value)) for name, value in headers)

    def _over_header(self, name: str, value: Value) -> Value:
        if self.hides_header(name):
            return HIDDEN
        return self._over_header_part(value, ())

    def _over_header_part(self, value: Value, steps: tuple[str | int, ...]) -> Value:
        """Unlike a field of the body, a text keeps all but the masked values, so that errors stay readable."""
        if self.hides(steps) or self.is_opaque(value, steps):
            return HIDDEN
        if isinstance(value, dict):
            members = value.items()
            return {self.copies.redact(name): self._over_header_part(part, (*steps, name)) for name, part in members}
        if isinstance(value, list):
            return [self._over_header_part(part, (*steps, index)) for index, part in enumerate(value)]
        if not isinstance(value, str | bytes):
            return HIDDEN if self._is_copy(value) else value
        if self.values.occur_encoded_in(value):
            return HIDDEN
        return self.redact(text_of(value)) if self.values.occur_in(text_of(value)) else value

    def _is_copy(self, value: Any) -> bool:
        """Whether a field that isn't masked contains a masked value, or an object has one among its names."""
        if not self.copies.values or isinstance(value, list):
            return False
        if isinstance(value, dict):
            # A word such as "order" is a field's name, even if it is also a masked value.
            return any(self.copies.occur_in(name) for name in value if not name.replace("_", "").isalpha())
        return any(map(self.copies.occur_in, hidden_values.list_scalars(value)))

    def over(self, value: Any, steps: tuple[str | int, ...] = ()) -> Any:
        """Return the value with masks in place of hidden values."""
        if self.hides(steps) or self.is_opaque(value, steps) or self._is_copy(value):
            return HIDDEN
        if isinstance(value, dict):
            return {name: self.over(each, (*steps, name)) for name, each in value.items()}
        if isinstance(value, list):
            return [self.over(each, (*steps, place)) for place, each in enumerate(value)]
        return value

    def found(self, value: Any, steps: tuple[str | int, ...] = ()) -> Iterator[tuple[str | int, ...]]:
        """Yield the paths of hidden values."""
        if self.hides(steps) or self.is_opaque(value, steps) or self._is_copy(value):
            yield steps
        elif isinstance(value, dict):
            for name, each in value.items():
                yield from self.found(each, (*steps, name))
        elif isinstance(value, list):
            for place, each in enumerate(value):
                yield from self.found(each, (*steps, place))

    def is_opaque(self, value: Any, steps: tuple[str | int, ...] = ()) -> bool:
        """Whether a value may contain hidden fields in a form that isn't parsed, such as JSON in a string or bytes."""
        if not self.paths or not isinstance(value, str | bytes):
            return False
        if steps and steps[-1] == ENCODED:
            return True
        return is_document(text_of(value))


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


def shown(opened: Opened, masked: Iterable[str] | Mask) -> Shown:
    """Return body and headers without hidden values. For an edit, pass a mask that is bound to the original."""
    mask = (masked if isinstance(masked, Mask) else Mask(masked)).bind(opened)
    body, form, hidden = _body(opened.body, mask)
    headers = tuple(_header(name, value, mask) for name, value in opened.headers)
    hidden += tuple(HEADER + each.name for each in headers if each.is_hidden)
    readable = nearly_text(opened.body) if form == "bytes" else ""
    return Shown(
        body[:MAX_SHOWN_LENGTH],
        form,
        headers,
        tuple(dict.fromkeys(hidden)),
        is_cut=len(body) > MAX_SHOWN_LENGTH,
        readable=readable[:MAX_SHOWN_LENGTH],
        values=mask.values,
    )


def value_at(opened: Opened, path: str) -> str | None:
    """Return the value at this path in clear text, or None if there is none."""
    if path.startswith(HEADER):
        wanted = path.removeprefix(HEADER)
        found = [text(value) for name, value in opened.headers if name == wanted]
        return "\n".join(found) if found else None
    if path == BODY:
        return nearly_text(opened.body) or _decoded(opened.body)[0]
    here = parsed(opened.body)
    for step in path.removeprefix(f"{BODY}/").split("/"):
        name = step.replace("~1", "/").replace("~0", "~")
        if isinstance(here, dict) and name in here:
            here = here[name]
        elif isinstance(here, list) and name.isascii() and name.isdigit() and len(name) < 9 and int(name) < len(here):
            here = here[int(name)]
        else:
            return None
    return here if isinstance(here, str) else exact_json.dump(here, indent=2)


def hidden_key(seal: Seal, key: str) -> str:
    """Return the digest that replaces a hidden key. Messages with the same key get the same digest, and so keep their
    order.
    """
    return HIDDEN + seal.digest(key)[:DIGITS]


def parsed(body: bytes) -> Any:
    """Parse the body as JSON. Raises InvalidRecord if it is invalid or exceeds the limits."""
    return exact_json.parse(body, max_bytes=MAX_READ_SIZE)


def text(value: Value) -> str:
    """Return a header's value as text, in the format that edits are submitted in."""
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return _decoded(value)[0]
    return json.dumps(_plain(value), ensure_ascii=False)


def nearly_text(raw: bytes) -> str:
    """Decode bytes as text if at most one character in MAX_ODD is invalid; else return ""."""
    told = raw.decode(errors="replace")
    return told if told.count("\ufffd") * MAX_ODD <= len(told) else ""


def is_text(raw: bytes) -> bool:
    return _decoded(raw)[1] == "text"


def path_of(steps: Sequence[str | int]) -> str:
    return "/".join([BODY, *(str(each).replace("~", "~0").replace("/", "~1") for each in steps)])


def _body(body: bytes, mask: Mask) -> tuple[str, str, tuple[str, ...]]:
    """Return the displayed text, its form, and the paths of its hidden values."""
    if not body:
        return "", "text", ()
    try:
        value = parsed(body)
    except InvalidRecord:
        # Content that can't be parsed may contain hidden values.
        if mask:
            return HIDDEN, "hidden", (BODY,)
        return (*_decoded(body), ())
    hidden = tuple(path_of(steps) for steps in mask.found(value))
    if BODY in hidden or (mask and isinstance(value, str)):
        return HIDDEN, "hidden", (BODY,)
    return exact_json.dump(mask.over(value), indent=2), "json", hidden


def _header(name: str, value: Value, mask: Mask) -> ShownHeader:
    [(_, visible)] = mask.over_headers(((name, value),)) if mask else [(name, value)]
    is_hidden = mask.hides_header(name) or text(visible) != text(value)
    return ShownHeader(name, text(visible), is_hidden=is_hidden, told=visible)


def _decoded(raw: bytes) -> tuple[str, str]:
    """Decode bytes as text, or else as hexadecimal digits. Also return which of the two."""
    try:
        return raw.decode(), "text"
    except UnicodeDecodeError:
        return raw.hex(" "), "bytes"


def _plain(value: Any) -> Any:
    match value:
        case bytes():
            return _decoded(value)[0]
        case datetime():
            return value.isoformat()
        case dict():
            return {name: _plain(each) for name, each in value.items()}
        case list():
            return [_plain(each) for each in value]
        case _:
            return value
