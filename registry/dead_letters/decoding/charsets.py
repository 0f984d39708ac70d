"""Converts text in a declared character set to UTF-8."""

import codecs
import re
from functools import partial

from registry.dead_letters.brokers import Headers, get_header

from .base import CONTENT_ENCODING, CONTENT_TYPE, Decoded, DecodeError, EncodeError, Layer

BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
CHARSET_FAMILIES = ("utf-", "iso8859", "iso2022", "cp", "ascii", "shift_jis", "euc", "gb", "big5", "koi8", "mac", "tis")
"""Python also has codecs that aren't character sets, such as punycode."""
_PARAMETER = re.compile(r'charset="?([\w-]{1,40})', re.IGNORECASE)
_XML_DECLARATION = re.compile(rb"""<\?xml[^>]{0,100}encoding=["']([\w-]{1,40})""")


def convert(body: bytes, headers: Headers) -> Decoded | None:
    """Return None if the body is UTF-8, or declares no character set."""
    mark, charset = _find_charset(body, headers)
    if charset in ("", "utf-8"):
        return None
    label = charset.upper().replace("ISO8859", "ISO-8859")
    try:
        text = body.removeprefix(mark).decode(charset).encode()
    except UnicodeError:
        if mark or _is_utf8_text(body):
            return None
        raise DecodeError(f"It is labeled as {label}, but contains bytes that are not valid in it.") from None
    return text, Layer(label, partial(_encode, mark, charset, label))


def _find_charset(body: bytes, headers: Headers) -> tuple[bytes, str]:
    for mark, charset in BYTE_ORDER_MARKS:
        if body.startswith(mark) and body != mark:
            return mark, charset
    names = _PARAMETER.findall(get_header(headers, *CONTENT_TYPE))
    # Spring AMQP writes the compression and the character set into one property, as in gzip:UTF-8.
    names += re.findall(r"[\w-]{1,40}", get_header(headers, *CONTENT_ENCODING)[:200])
    if declaration := _XML_DECLARATION.match(body):
        names.append(declaration[1].decode())
    charset = next(filter(None, map(_normalize_name, names)), "")
    if charset.startswith(("utf-16", "utf-32")) and _is_utf8_text(body):
        return b"", ""
    if charset in ("utf-16", "utf-32"):
        return b"", f"{charset}-be" if body.startswith(b"\0") else f"{charset}-le"
    return b"", charset


def _is_utf8_text(body: bytes) -> bool:
    """Labels are sometimes wrong, and other bytes are hardly ever valid UTF-8 by chance."""
    return b"\0" not in body and "\ufffd" not in body.decode(errors="replace")


def _normalize_name(name: str) -> str:
    try:
        charset = codecs.lookup(name).name
    except LookupError:
        return ""
    return charset if charset.startswith(CHARSET_FAMILIES) else ""


def _encode(mark: bytes, charset: str, label: str, edited: bytes) -> bytes:
    try:
        return mark + edited.decode().encode(charset)
    except UnicodeEncodeError as error:
        raise EncodeError(f"contains U+{ord(error.object[error.start]):04X}, which {label} doesn't have") from None
