"""Decodes external bytes within a size limit, and creates errors with line and column."""

import re
from typing import NoReturn

from ..record.findings import InvalidRecord, Problem

HIDDEN = re.compile("[\x00\ud800-\udfff]")


def decode(text: str | bytes, limit: int) -> str:
    # Each character has at least one byte, so text with more characters than the limit does not have to be encoded.
    size = len(text) if isinstance(text, bytes) or len(text) > limit else len(text.encode("utf-8", "surrogatepass"))
    if size > limit:
        message = f"is {size:,} bytes long; the limit is {limit:,}"
        raise InvalidRecord([Problem("", message, "Move large examples out of it.")])
    decoded_text = _decode_utf8(text) if isinstance(text, bytes) else text
    match = HIDDEN.search(decoded_text)
    if match:
        refuse(describe_unprintable(match[0]), "Remove it.", decoded_text, match.start())
    return decoded_text


def _decode_utf8(text: bytes) -> str:
    try:
        return text.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        before = text[: error.start].decode("utf-8", "replace")
        refuse("is not UTF-8 text", "Save the file as UTF-8.", before, len(before))


def describe_unprintable(character: str) -> str:
    return f"contains a character that cannot be displayed (U+{ord(character):04X})"


def refuse(message: str, fix: str, text: str, position: int) -> NoReturn:
    line = text.count("\n", 0, position) + 1
    refuse_at(message, fix, line, position - text.rfind("\n", 0, position))


def refuse_at(message: str, fix: str, line: int, column: int) -> NoReturn:
    raise InvalidRecord([Problem("", f"line {line}, column {column}: {message}", fix, line=line)]) from None


def quote_short(name: str) -> str:
    return f"“{name[:40]}…”" if len(name) > 40 else f"“{name}”"
