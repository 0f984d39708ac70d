"""Lists the forms of a value that decoding a text can't bring back: formatted numbers, and dumps of its bytes."""

import base64
import binascii
import re
import zlib
from collections.abc import Iterator
from decimal import Decimal

MIN_ENCODED_SIZE = 4
"""Fewer bytes have encodings that occur by chance."""
MAX_ENCODED_SIZE = 2_000
"""Longer values are only searched for as text."""
MAX_UNPACKED_SIZE = 1_000_000
_BASE64 = re.compile(r"[A-Za-z0-9+/_-]{2,}={0,2}")
_FROM_URL_SAFE = str.maketrans("-_", "+/", "\r\n")
_DECIMAL = re.compile(r"-?[0-9]{1,30}(\.[0-9]{1,30})?")
_ACCOUNT_NUMBER = re.compile(r"[A-Za-z]{0,2}[0-9][0-9A-Za-z]{11,33}")


def list_spellings(value: str) -> set[str]:
    utf8 = value.encode(errors="replace")
    spellings = {value, utf8.decode("latin-1"), *_list_number_formats(value), *_list_encoded(utf8)}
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
    except binascii.Error, zlib.error:
        return b""


def decode_base64_text(text: str) -> str:
    """Return the text that this one encodes, or "". Most short words are valid Base64, but not of a readable text."""
    is_short_fragment = len(text) % 4 and len(text) * 3 // 4 <= MIN_ENCODED_SIZE
    if is_short_fragment or " " in text or "." in text:
        return ""
    try:
        decoded = decode_base64(text).decode()
    except UnicodeDecodeError:
        return ""
    is_complete = len(text) % 4 == 0 or len(decoded) > MIN_ENCODED_SIZE
    return decoded if is_complete and "".join(decoded.split()).isprintable() else ""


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
    numbers = str(list(raw))[1:-1]
    # Java prints bytes as signed numbers.
    yield numbers if raw.isascii() else ", ".join(map(str, memoryview(raw).cast("b")))
    yield from (numbers.replace(",", ""), numbers.replace(" ", ""))
    texts = [base64.b64encode(raw).decode()]
    # Within a longer Base64 text, the characters depend on the position. Those at the ends also hold other bytes.
    for offset in range(3):
        text = base64.b64encode(bytes(offset) + raw).decode()
        texts.append(text[(offset * 4 + 2) // 3 : (offset + len(raw)) * 4 // 3])
    for text in texts:
        yield from (text, text.replace("+", "-").replace("/", "_"))
