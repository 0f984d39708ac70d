"""Extracts the text of an uploaded file, or identifies other types of files. No I/O."""

from typing import NoReturn

import chardet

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
_ESCAPED_ENCODINGS = ("utf-7", "hz", "iso2022_jp_2", "iso2022_jp_2004", "iso2022_jp_ext", "iso2022_kr")
"""They look like ASCII, so that code with `~{` or `+A` could pass for them."""


def decode_text(content: bytes, encoding: str = "") -> str:
    """Return the text of an imported file. `encoding` is used if the file is neither Unicode nor declares its own.

    Raises InvalidRecord with the type of the file if it is not text, or if its encoding isn't known.
    """
    if len(content) > MAX_FILE_SIZE:
        refuse(f"is {len(content):,} bytes long; the limit is {MAX_FILE_SIZE:,}", "Leave out what is not needed.")
    if not content.strip():
        refuse("is empty", "Choose a file with content, or paste its text.")
    own_encoding = find_own_encoding(content)
    if own_encoding is None or not (own_encoding or encoding):
        _refuse_kind(content)
    if own_encoding is None:
        refuse("contains null bytes or other control characters, so it is not text", "Choose a text file.")
    try:
        text = content.decode(own_encoding or encoding or "utf-8")
    except LookupError:
        refuse(f"can't be read as {encoding}", "Save the file as UTF-8.")
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        fix = "Save the file as UTF-8, or name its encoding, as in encoding=windows-1252."
        refuse(f"line {line}: is not {own_encoding or encoding or 'UTF-8'} text", fix)
    if "\x00" in text:
        line = text.count("\n", 0, text.index("\x00")) + 1
        refuse(f"line {line}: contains null bytes, so it is not text", "Choose a text file.")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def find_own_encoding(content: bytes) -> str | None:
    """Return the encoding if it is certain, "" if a person has to name it, and None if the content is not text."""
    detected = chardet.detect(
        content, max_bytes=len(content) or 1, exclude_encodings=_ESCAPED_ENCODINGS, prefer_superset=True
    )
    name = detected["encoding"]
    is_declared = detected["mime_type"] in ("text/html", "text/xml")
    if name is None or is_declared or content.isascii() or name.lower().startswith("utf"):
        return name
    return ""


def _refuse_kind(content: bytes) -> None:
    for signature, kind, fix in _SIGNATURES:
        if content.startswith(signature):
            refuse(f"is {kind}, not text", fix)


def refuse(message: str, fix: str, file: str = "") -> NoReturn:
    raise InvalidRecord([Problem(file, message, fix)]) from None
