"""Exports the document as PDF/A, with Typst."""

import json
import re
import unicodedata
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

import typst

from registry.design.record import DesignRecord

from ..base import CannotExport
from ..markdown import Cover
from .document import build_document
from .typesetting import compile_source

LAYOUT = Path(__file__).with_name("document.typ")
SIMILAR_SIGNS = {"✅": "✓", "✔": "✓", "❌": "✗", "⭐": "★", "\ufe0f": "", "\u200d": "", "\u20e3": ""}
_EMOJI = re.compile("[\u200d\u20e3\u231a-\u23ff\u2600-\u27bf\u2b00-\u2bff\ufe0f\U0001f000-\U0001faff]")


def write_pdf(record: DesignRecord, cover: Cover) -> bytes:
    files: dict[str, bytes] = {}

    def name_picture(picture: bytes) -> str:
        if not picture:
            return ""
        name = f"{len(files)}.svg" if picture.startswith(b"<") else str(len(files))
        files[name] = picture
        return name

    content = asdict(build_document(record, cover)) | {"date": cover.date, "author": cover.author}
    document = json.dumps(content, default=name_picture, ensure_ascii=False)

    def typeset(text: str) -> bytes:
        return compile_source(LAYOUT.read_bytes(), files, sys_inputs={"document": text}, pdf_standards=["a-2b"])

    with suppress(typst.TypstError):
        return typeset(document)
    try:
        return typeset(_EMOJI.sub(_replace_emoji, document))
    except typst.TypstError as error:
        # PDF/A doesn't allow characters that no font has. They would otherwise be empty boxes.
        fix = "Print the web page instead, or ask the operator to install a font for this text."
        raise CannotExport(f"The PDF can't be written: {error.message}.", fix) from None


def _replace_emoji(match: re.Match[str]) -> str:
    """Few servers have a font for emoji. Without one, they are written by name."""
    return SIMILAR_SIGNS.get(match[0], f"[{unicodedata.name(match[0], 'symbol').lower()}]")
