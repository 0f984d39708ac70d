"""Exports the document as PDF/A, with Typst."""

import json
from dataclasses import asdict
from functools import cache
from pathlib import Path
from typing import Any

import typst

from ...record import DesignRecord
from ...record.documents import hash_content
from ..base import CannotExport
from ..markdown import Cover
from .blocks import split_blocks

LAYOUT = Path(__file__).with_name("document.typ")
PICTURE = (
    b'#set page(width: 18cm, height: auto, margin: 0pt)\n#align(center, image(bytes(sys.inputs.svg), format: "svg"))'
)


def write_pdf(record: DesignRecord, cover: Cover) -> bytes:
    document = asdict(cover) | {"hash": hash_content(record), "blocks": list(map(asdict, split_blocks(record, cover)))}
    try:
        return _compile(LAYOUT.read_bytes(), sys_inputs={"document": json.dumps(document)}, pdf_standards=["a-2b"])
    except typst.TypstError as error:
        # PDF/A doesn't allow characters that no font has. They would otherwise be empty boxes.
        fix = "Print the web page instead, or ask the operator to install a font for this text."
        raise CannotExport(f"The PDF can't be written: {error.message}.", fix) from None


def render_png(svg: str) -> bytes:
    """Return a diagram as a picture with the width of a page."""
    return _compile(PICTURE, sys_inputs={"svg": svg}, format="png", ppi=220)


def _compile(source: bytes, **options: Any) -> bytes:
    output = typst.compile(source, None, font_paths=_load_fonts(), **options)
    assert isinstance(output, bytes)
    return output


@cache
def _load_fonts() -> typst.Fonts:
    """The fonts of Typst cover Latin, Greek and Cyrillic. The system's fonts are used for other scripts."""
    return typst.Fonts()
