"""Lists the ways in which programs write a value into an error, and unwraps values that are encoded."""

import base64
import binascii
import html
import json
import re
import zlib
from collections.abc import Iterator
from decimal import Decimal
from urllib.parse import quote, quote_plus

MIN_ENCODED_SIZE = 4
"""Fewer bytes have encodings that occur by chance."""
MAX_ENCODED_SIZE = 2_000
"""Longer values are only searched for as text."""
MAX_UNPACKED_SIZE = 1_000_000
_BASE64 = re.compile(r"[A-Za-z0-9+/_-]{2,}={0,2}")
_FROM_URL_SAFE, _TO_URL_SAFE = str.maketrans("-_", "+/", "\r\n"), str.maketrans("+/", "-_")
_DECIMAL = re.compile(r"-?[0-9]{1,30}(\.[0-9]{1,30})?")
_ACCOUNT_NUMBER = re.compile(r"[A-Za-z]{0,2}[0-9][0-9A-Za-z]{11,33}")
_ESCAPED_BY_LIBRARIES = (re.compile("[<>&]"), re.compile("[<>&=']"), re.compile("[<>&'+`]"))
"""Go, Gson and .NET write these characters as \\u0026 in JSON."""


def list_spellings(value: str) -> set[str]:
    spellings = {*_list_escaped(value), *_list_number_formats(value), *_list_encoded(value.encode(errors="replace"))}
    if raw := decode_base64(value):
        # Avro's and Protobuf's bytes are shown in Base64, but the consumer had the bytes.
        spellings.update(_list_encoded(raw))
        if len(raw) >= MIN_ENCODED_SIZE:
            spellings.update((repr(raw)[2:-1], raw.decode("latin-1"), raw.decode(errors="replace").strip("\ufffd")))
    return spellings - {""}


def decode_base64(text: str) -> bytes:
    """Return the bytes of any variant of Base64, unpacked if they are gzip. Empty if the text isn't Base64."""
    text = text.translate(_FROM_URL_SAFE)
    if not _BASE64.fullmatch(text):
        return b""
    try:
        raw = base64.b64decode(text + "==")
        is_gzip = raw.startswith(b"\x1f\x8b")
        return zlib.decompressobj(wbits=31).decompress(raw, MAX_UNPACKED_SIZE) if is_gzip else raw
    except (binascii.Error, zlib.error):
        return b""


def decode_base64_text(text: str) -> str:
    """Return the text that this one encodes, or "". Most short words are valid Base64, but not of a readable text."""
    try:
        decoded = decode_base64(text).decode()
    except UnicodeDecodeError:
        return ""
    is_complete = len(text) % 4 == 0 or len(decoded) > MIN_ENCODED_SIZE
    return decoded if is_complete and "".join(decoded.split()).isprintable() else ""


def _list_escaped(value: str) -> Iterator[str]:
    yield value
    if value.isascii() and value.isalnum():
        return
    encoded = value.encode(errors="replace")
    yield from (html.escape(value), html.escape(value, quote=False), value.replace("'", "''"))
    yield html.escape(value).replace("&#x27;", "&#39;")
    yield html.escape(value).replace("&#x27;", "&apos;")
    yield value.encode("ascii", errors="xmlcharrefreplace").decode()
    yield from (quote(encoded, safe=""), quote(encoded, safe="/@"), quote_plus(encoded))
    yield from (repr(value)[1:-1], ascii(value)[1:-1], repr(encoded)[2:-1], encoded.decode("latin-1"))
    for escaped in {json.dumps(value)[1:-1], json.dumps(value, ensure_ascii=False)[1:-1]}:
        variants = {escaped, escaped.replace("/", "\\/")}
        variants |= {pattern.sub(_escape_character, escaped) for pattern in _ESCAPED_BY_LIBRARIES}
        for variant in variants:
            # JSON in a string of other JSON is escaped once more.
            yield from (variant, json.dumps(variant, ensure_ascii=False)[1:-1])


def _escape_character(match: re.Match[str]) -> str:
    return f"\\u{ord(match[0]):04x}"


def _list_number_formats(value: str) -> Iterator[str]:
    compact = value.replace(" ", "").replace("-", "")
    if _ACCOUNT_NUMBER.fullmatch(compact):
        groups = [compact[start : start + 4] for start in range(0, len(compact), 4)]
        yield from (separator.join(groups) for separator in ("", " ", "-"))
    if _DECIMAL.fullmatch(value):
        yield f"{Decimal(value):,f}"
        if "." in value:
            yield from (value.replace(".", ","), value.rstrip("0").removesuffix("."))


def _list_encoded(raw: bytes) -> Iterator[str]:
    if not MIN_ENCODED_SIZE <= len(raw) <= MAX_ENCODED_SIZE:
        return
    yield from (raw.hex(), raw.hex(" "), raw.hex("-"), raw.hex(":"))
    yield from (", ".join(map(str, memoryview(raw).cast("b"))), " ".join(map(str, raw)), ",".join(map(str, raw)))
    texts = [base64.b64encode(raw).decode()]
    # Within a longer Base64 text, the characters depend on the position. Those at the ends also hold other bytes.
    for offset in range(3):
        text = base64.b64encode(bytes(offset) + raw).decode()
        texts.append(text[(offset * 4 + 2) // 3 : (offset + len(raw)) * 4 // 3])
    for text in texts:
        yield from (text, text.translate(_TO_URL_SAFE))
