"""The credentials and card numbers of a message, which are masked in every source.

Nobody has asked for these masks, so they hide only what they match, and the rest of a text stays readable.
"""

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Any

from registry.dead_letters.content import credential_labels, hidden_values, readings
from registry.dead_letters.content.hidden_values import HIDDEN, HiddenValues, Span
from registry.dead_letters.content.readings import Reading
from registry.design import card_numbers, secret_text

MIN_COPY_LENGTH = 4
MIN_NUMBER_COPY_LENGTH = 6
"""Elsewhere in the message, a shorter number is more likely an amount or a year than a card's security code."""
MAX_CACHED_LENGTH = 200
MAX_LAYERS = 4
MAX_GROWTH = 50
"""Base64 may hold gzip. It is only opened if that makes it at most so many times as long."""
_MAY_MATCH = re.compile(rf"[=:<%&\\]|[\w+/.-]{{13}}|\d(?:\d|{card_numbers.SEPARATOR}){{11}}|(?i:bearer|basic)|-----")
"""Each credential in a text has one of these. Most fields have none."""
_READABLE = re.compile(rb"[\t\r\n -~]{7,}(?:[\x80-\xff]{1,4}[\t\r\n -~]+)*")
"""A stretch of ASCII, which may go on after a letter such as é."""
Steps = tuple[str | int, ...]
Match = tuple[Reading, int, int]


class Credentials:
    """The values that were found in a message. Without any, it still finds what a text shows to be a credential."""

    def __init__(self, values: Iterable[str] = ()) -> None:
        self.values = frozenset(values)
        copies = [value for value in self.values if len(value) >= MIN_NUMBER_COPY_LENGTH or not value.isdigit()]
        self._copies = HiddenValues(copies, min_length=MIN_COPY_LENGTH)
        self._least_length = min(map(len, self._copies.values), default=0) // 2
        """No encoding of a value is half as short as the value."""

    def __bool__(self) -> bool:
        return bool(self.values)

    def find_spans(self, text: str) -> Iterator[Span]:
        for reading, start, end in _find_matches(text):
            yield reading.locate(start, end)
        if not self._copies.values or len(text) < self._least_length:
            return
        if not _is_short_and_plain(text) or self._copies.occur_in_plain(text):
            yield from self._copies.find_spans(text)

    def occur_in(self, text: str) -> bool:
        return any(self.find_spans(text))

    def redact(self, text: str) -> str:
        return hidden_values.replace_spans(text, self.find_spans(text))

    def hides(self, value: Any, steps: Steps) -> bool:
        """Whether a value is hidden as a whole, because dots can't stand for a part of it, or its name says so."""
        if not self:
            return False
        if isinstance(value, dict):
            return any(self.occur_in(name) for name in value if not name.replace("_", "").isalpha())
        if _is_named(value, steps):
            return True
        if isinstance(value, bytes):
            return self.occur_in_binary(value)
        return type(value) is int and self.occur_in(str(value))

    def hides_header(self, name: str, value: Any) -> bool:
        return bool(self) and credential_labels.is_name(name) and any(list_values(value, (name,)))

    def occur_in_binary(self, raw: bytes) -> bool:
        """Whether bytes that aren't plain text have a credential, which dots can't replace there."""
        return bool(self) and _decode_plain(raw) is None and any(map(self.occur_in, _list_texts(raw)))

    def mask_text(self, value: Any) -> Any:
        return self.redact(value) if self and isinstance(value, str) else value


NONE = Credentials()


def list_values(root: Any, root_steps: Steps = ()) -> Iterator[str]:
    """Yield the credentials in a parsed body, a text, bytes, or the value of a header."""
    nodes = [(root, root_steps, 0)]
    while nodes:
        node, steps, depth = nodes.pop()
        if isinstance(node, dict):
            # A list of headers or settings has entries such as {"name": "x-api-key", "value": "…"}.
            if "value" in node and isinstance(label := node.get("name") or node.get("key"), str):
                steps = (*steps, label)
            for name, member in node.items():
                yield from _list_text_values(name)
                nodes.append((member, (*steps, name), depth))
        elif isinstance(node, list):
            nodes.extend((element, steps, depth) for element in node)
        elif _is_named(node, steps):
            for text in hidden_values.list_scalars(node):
                # Each copy of "Bearer abc" has the token, and a value less halves the search for copies.
                yield text.removeprefix("Bearer ")
                yield from _list_text_values(text)
        elif isinstance(node, bytes):
            nodes.extend((text, steps, depth) for text in _list_texts(node))
        elif isinstance(node, str) and depth < MAX_LAYERS and (inner := _parse_embedded(node)):
            nodes.append((inner, steps, depth + 1))
        elif type(node) in (str, int):
            yield from _list_text_values(str(node))
            yield from _list_named_cards(str(node), steps)


def list_labelled_values(raw: bytes) -> Iterator[str]:
    """Yield only the credentials that follow their name, which takes a fraction of the time."""
    for text in _list_texts(raw):
        for find_spans in (credential_labels.find_spans, card_numbers.find_spans):
            yield from (text[start:end] for start, end in find_spans(text))


def _list_named_cards(text: str, steps: Steps) -> Iterator[str]:
    if not card_numbers.MIN_DIGITS <= len(text) <= MAX_CACHED_LENGTH or not text.lstrip()[:4].isdecimal():
        return
    names = [step for step in steps if isinstance(step, str) and step.lower() not in credential_labels.WRAPPERS]
    if card_numbers.is_label(".".join(names[-2:])[-card_numbers.MAX_LABEL_LENGTH :]):
        yield from (text[start:end] for start, end in card_numbers.find_possible_spans(text))


def _decode_plain(raw: bytes) -> str | None:
    try:
        return None if b"\0" in raw else raw.decode()
    except UnicodeDecodeError:
        return None


def _list_texts(raw: bytes) -> list[str]:
    """Of binary data, only the readable stretches are searched. All of it would take seconds for each megabyte."""
    if (text := _decode_plain(raw)) is not None:
        return [text]
    # Without its zeros, UTF-16 reads like ASCII.
    variants = {raw, raw.replace(b"\0", b"")}
    return [b"\n".join(_READABLE.findall(variant)).decode(errors="replace") for variant in variants]


def _is_short_and_plain(text: str) -> bool:
    return len(text) <= MAX_CACHED_LENGTH and _is_plain(text)


_is_plain = lru_cache(maxsize=2_000)(hidden_values.is_plain)


def _parse_embedded(text: str) -> Any:
    return hidden_values.unwrap(text) if text.lstrip().startswith(("{", "[")) else None


def _is_named(value: Any, steps: Steps) -> bool:
    """An object such as a payment's `authorization` stays, and so do true, false and null."""
    if isinstance(value, dict | list) or not credential_labels.is_path(steps):
        return False
    return not all(map(credential_labels.is_placeholder, hidden_values.list_scalars(value)))


def _list_text_values(text: str) -> Iterator[str]:
    for reading, start, end in _find_matches(text):
        secret = reading.text[start:end]
        # An address is masked with its user, but an error may quote the password alone.
        for value in (secret, secret.partition(":")[2]):
            # The password in postgres://orders:orders@db must not hide the queue orders. The dots mark the find.
            yield HIDDEN if value.isalpha() and value.islower() else value


def _find_matches(text: str) -> Iterable[Match]:
    if len(text) <= MAX_CACHED_LENGTH:
        return _find_cached_matches(text)
    return _search(text)


@lru_cache(maxsize=2_000)
def _find_cached_matches(text: str) -> tuple[Match, ...]:
    """The names of fields, and many values, are the same in each message of a queue."""
    return tuple(_search(text)) if _MAY_MATCH.search(text) else ()


def _search(text: str) -> Iterator[Match]:
    for reading in _list_readings(text):
        for start, end in secret_text.find_spans(reading.text):
            # In compact JSON, an address and a later field's e-mail address look like one address with a password.
            if '","' not in reading.text[start:end] or reading.text.startswith("-----", start):
                yield reading, start, end
        for find_spans in (credential_labels.find_spans, card_numbers.find_spans):
            for start, end in find_spans(reading.text):
                yield reading, start, end


def _decode_base64(text: str) -> str:
    decoded = readings.BASE64.decode(text)
    return decoded if len(decoded) <= MAX_GROWTH * len(text) else text


_DECODERS = (readings.BACKSLASH, readings.PERCENT, readings.HTML, readings.BASE64._replace(decode=_decode_base64))


def _list_readings(text: str) -> Iterator[Reading]:
    """Undo one encoding after another. Trying every order, as for a known value, is too slow for every message."""
    reading = Reading(text)
    yield reading
    for _ in range(MAX_LAYERS):
        previous = reading
        for decoder in _DECODERS:
            decoded = reading.decode(decoder)
            if decoded.text != reading.text:
                reading = decoded
                yield reading
        if reading is previous or len(reading.text) > MAX_GROWTH * len(text):
            return
