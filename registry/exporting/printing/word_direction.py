"""Lets each paragraph of a Word document run in the direction of its first letter."""

import copy
import re
from typing import Any

from docx.document import Document
from docx.oxml import OxmlElement
from docx.oxml.ns import qn

# The scripts that run from right to left, such as Hebrew and Arabic.
_LETTERS = "\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc"
_STARTS_AT_RIGHT = re.compile(rf"[\W\d_]*[{_LETTERS}]")
_OTHER_WORDS = re.compile(rf"([^\W\d_{_LETTERS}](?:[^{_LETTERS}]*[^\W{_LETTERS}])?)")
_AFTER_BIDI = ("w:spacing", "w:ind", "w:jc", "w:outlineLvl", "w:rPr", "w:sectPr")


def set_directions(document: Document) -> None:
    for paragraph in list(document.element.body.iter(qn("w:p"))):
        if _STARTS_AT_RIGHT.match("".join(text.text or "" for text in paragraph.iter(qn("w:t")))):
            paragraph.get_or_add_pPr().insert_element_before(OxmlElement("w:bidi"), *_AFTER_BIDI)
            for run in list(paragraph.iter(qn("w:r"))):
                if run.text:
                    _split_by_direction(run)


def _split_by_direction(run: Any) -> None:
    """Word takes the direction of words from their run, and not from their letters."""
    pieces = _OTHER_WORDS.split(run.text)
    run.text = ""
    for position, text in enumerate(pieces):
        if text:
            piece = copy.deepcopy(run)
            piece.text = text
            if position % 2 == 0:
                piece.get_or_add_rPr().get_or_add_rtl()
            run.addprevious(piece)
    run.getparent().remove(run)
