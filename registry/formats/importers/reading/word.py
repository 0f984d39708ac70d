"""Converts a Word document to HTML."""

import html
import io
import re
import zipfile
from xml.parsers.expat import ExpatError

from . import archives
from .files import refuse

MAIN_PART = "word/document.xml"
MAX_TEXT_SIZE = 12_000_000
"""The maximum size of the XML in bytes, which is enough for about 500 pages."""
STYLE_MAP = "\n".join(
    (
        "p[style-name='Title'] => h1:separator(' ')",
        *(f"p[style-name='Heading {level}'] => h{min(level + 1, 6)}:fresh" for level in range(1, 7)),
        *(f"p.Heading{level} => h{min(level + 1, 6)}:fresh" for level in range(1, 7)),
        *(
            f"p[style-name='{name}'] => pre:separator('\\n')"
            for name in ("Code", "Source Code", "HTML Preformatted", "macro")
        ),
        # The table of contents only repeats the headings, with page numbers.
        "p[style-name^='toc '] => !",
        "comment-reference => sup",
    )
)
_MARGIN_PART = re.compile(r"word/(?:header|footer)\d*\.xml")
_PARAGRAPH_END = "</w:p>"
_RUN_TEXT = re.compile(r"<w:t(?: [^<>]*)?>([^<]*)</w:t>|<w:tab/>")


def is_word(content: bytes) -> bool:
    if not archives.is_zip(content):
        return False
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            return MAIN_PART in archive.namelist()
    except archives.ERRORS:
        return False


def convert_word(content: bytes) -> str:
    """Return the document with its pictures as data URLs. Raises InvalidRecord."""
    # Most processes never need this library.
    import mammoth

    parts = archives.unpack(content)
    xml_parts = [part for name, part in parts.items() if name.endswith((".xml", ".rels"))]
    if (size := sum(map(len, xml_parts))) > MAX_TEXT_SIZE:
        refuse(f"has {size:,} bytes of text and formatting; the limit is {MAX_TEXT_SIZE:,}", "Split the document.")
    if any(b"<!DOCTYPE" in part for part in xml_parts):
        refuse("is a Word document with a document type definition", "Open it in Word, and save it again.")
    try:
        conversion = mammoth.convert_to_html(
            io.BytesIO(archives.pack(parts.items())), style_map=STYLE_MAP, include_embedded_style_map=False
        )
    except (ExpatError, OSError, KeyError, ValueError, AttributeError, TypeError, IndexError, RecursionError):
        refuse("is a Word document that is damaged", "Open it in Word, and save it again.")
    return str(conversion.value) + _convert_margins(parts)


def _convert_margins(parts: dict[str, bytes]) -> str:
    """Return the text of page headers and footers, which the library leaves out. It often has the classification."""
    margins = "".join(part.decode(errors="replace") for name, part in parts.items() if _MARGIN_PART.fullmatch(name))
    texts = ("".join(run or " " for run in _RUN_TEXT.findall(paragraph)) for paragraph in margins.split(_PARAGRAPH_END))
    lines = dict.fromkeys(html.escape(html.unescape(text.strip())) for text in texts if any(map(str.isalpha, text)))
    return "<h2>Page headers and footers</h2>" + "".join(f"<p>{line}</p>" for line in lines) if lines else ""
