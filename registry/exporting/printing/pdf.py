"""Exports the document as PDF/A, with Typst."""

import json
import re
import unicodedata
from contextlib import suppress
from dataclasses import asdict, replace
from pathlib import Path

from registry.design.record import DesignRecord

from ..base import CannotExport
from ..markdown import Cover
from .blocks import Block, build_paragraph
from .document import Document, build_document
from .pictures import write_as_text
from .typesetting import TypesettingError, compile_source

LAYOUT = Path(__file__).with_name("document.typ")
SIMILAR_SIGNS = {"✅": "✓", "✔": "✓", "❌": "✗", "⭐": "★", "\ufe0f": "", "\u200d": "", "\u20e3": ""}
NO_FONT = "Characters that the server has no font for are printed by their name, or by their number in Unicode."


def write_pdf(record: DesignRecord, cover: Cover) -> bytes:
    """PDF/A doesn't allow characters that no font has, so a document with some is written again without them."""
    document = build_document(record, cover)
    with suppress(TypesettingError):
        return _typeset(document, cover, {})
    blocks = [part for block in document.blocks for part in _replace_if_unprintable(block)]
    try:
        return _typeset(replace(document, blocks=blocks), cover, {})
    except TypesettingError as error:
        messages = "".join(line for line in str(error).splitlines() if line.startswith("error"))
    missing = {*messages, *(chr(int(code, 16)) for code in re.findall(r"\\u\{(\w+)\}", messages))}
    names = {ord(character): _name_character(character) for character in missing if not character.isascii()}
    try:
        return _typeset(replace(document, blocks=[build_paragraph(NO_FONT), *blocks]), cover, names)
    except TypesettingError as error:
        cause = str(error).partition("\n")[0].removeprefix("error: ") or "the typesetter has crashed"
        raise CannotExport(f"The PDF can't be written: {cause}.", "Print the web page instead.") from None


def _typeset(document: Document, cover: Cover, substitutes: dict[int, str]) -> bytes:
    files: dict[str, bytes] = {}

    def name_picture(picture: bytes) -> str:
        name = f"{len(files)}.svg" if picture.startswith(b"<") else str(len(files))
        if picture:
            files[name] = picture
        return name

    content = asdict(document) | {"date": cover.date, "author": cover.author}
    text = json.dumps(content, default=name_picture, ensure_ascii=False).translate(substitutes)
    return compile_source(LAYOUT.read_bytes(), files, sys_inputs={"document": text}, pdf_standards=["a-2b"])


def _replace_if_unprintable(block: Block) -> list[Block]:
    try:
        if block.picture.startswith(b"<"):
            compile_source(b'#image("diagram.svg")', {"diagram.svg": block.picture}, pdf_standards=["a-2b"])
    except TypesettingError:
        return write_as_text(block.text)
    return [block]


def _name_character(character: str) -> str:
    name = unicodedata.name(character).lower() if unicodedata.category(character) == "So" else f"U+{ord(character):04X}"
    return SIMILAR_SIGNS.get(character, f"[{name}]")
