"""Extracts the text of an uploaded file, or identifies other types of files. No I/O."""

import codecs
from typing import NoReturn

from registry.design.record.findings import InvalidRecord, Problem

MAX_FILE_SIZE = 25_000_000
"""The maximum size in bytes, also of all files of one import together."""
_SIGNATURES = (
    (b"\x1f\x8b", "a gzip archive", "Unpack it, and choose the file inside."),
    (b"PK\x03\x04", "a zip archive, or an Office document, which is one", "Unpack it or save it as text."),
    (b"PK\x05\x06", "an empty zip archive", "Choose another file."),
    (b"BZh", "a bzip2 archive", "Unpack it, and choose the file inside."),
    (b"\xfd7zXZ", "an xz archive", "Unpack it, and choose the file inside."),
    (b"7z\xbc\xaf", "a 7-Zip archive", "Unpack it, and choose the file inside."),
    (b"\x28\xb5\x2f\xfd", "a zstd archive", "Unpack it, and choose the file inside."),
    (b"%PDF-", "a PDF", "Choose the file it was made from, such as its Word document."),
    (b"\xd0\xcf\x11\xe0", "an old .doc file, or an Office file with a password", "Save it as .docx, without one."),
    ((b"\x89PNG", b"\xff\xd8\xff", b"GIF8"), "a picture", "Choose the text it shows."),
    ((b"\x7fELF", b"MZ"), "a program", "Choose a text file."),
    (b"SQLite format 3", "a database", "Choose a text file."),
)
_UTF_16 = (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


def decode_text(content: bytes) -> str:
    """Decode UTF-8, or UTF-16 with a byte order mark.

    Raises InvalidRecord with the type of the file if it is not text, or with the position of the invalid character.
    """
    if len(content) > MAX_FILE_SIZE:
        refuse(f"is {len(content):,} bytes long; the limit is {MAX_FILE_SIZE:,}", "Leave out what is not needed.")
    if not content.strip():
        refuse("is empty", "Choose a file with content, or paste its text.")
    try:
        text = content.decode("utf-16" if content.startswith(_UTF_16) else "utf-8-sig")
    except UnicodeDecodeError as error:
        _refuse_kind(content)
        before = content[: error.start].decode("utf-8", "replace")
        position = f"line {before.count(chr(10)) + 1}, column {len(before) - before.rfind(chr(10))}"
        refuse(f"{position}: is not UTF-8 text", "Save the file as UTF-8.")
    if "\x00" in text:
        _refuse_kind(content)
        line = text.count("\n", 0, text.index("\x00")) + 1
        fix = "Choose a text file; if it is one, save it as UTF-8."
        refuse(f"line {line}: contains null bytes, so it is not text", fix)
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _refuse_kind(content: bytes) -> None:
    for signature, kind, fix in _SIGNATURES:
        if content.startswith(signature):
            refuse(f"is {kind}, not text", fix)


def refuse(message: str, fix: str, file: str = "") -> NoReturn:
    raise InvalidRecord([Problem(file, message, fix)]) from None
