"""Reads Word documents and web pages as Markdown."""

import functools
import io
import re
import zipfile

from . import archives
from .files import refuse

PAGE_ENDINGS = (".html", ".htm", ".xhtml")
_PAGE_START = re.compile(
    rb"(?:\xef\xbb\xbf)?(?:\s|<\?xml[^>]*+>|<!--.*?-->)*+"
    rb"<(?:!doctype html|html|head|body|meta|h[1-6]|p|div|table)[\s>]",
    re.IGNORECASE | re.DOTALL,
)
_WEB_ARCHIVE = re.compile(rb"^Content-Type: multipart/related", re.IGNORECASE | re.MULTILINE)


def is_word(content: bytes) -> bool:
    try:
        return archives.is_zip(content) and "word/document.xml" in zipfile.ZipFile(io.BytesIO(content)).namelist()
    except archives.ERRORS:
        return False


def is_convertible(content: bytes, path: str) -> bool:
    """A web page under another name, such as openapi.yaml, is usually a wrong download, and is not converted."""
    if is_word(content) or path.lower().endswith(PAGE_ENDINGS):
        return True
    if path.lower().endswith((".doc", ".mht", ".mhtml")) and _WEB_ARCHIVE.search(content[:2_000]):
        refuse("is a web archive, as wikis export for Word", "Open it in Word, and save it as .docx.")
    return "." not in path and _PAGE_START.match(content[:2_000]) is not None


@functools.lru_cache(maxsize=1)
def convert(content: bytes) -> tuple[str, list[str]]:
    """Return the text and the losses. Raises InvalidRecord. A preview reads the same file again after every answer."""
    # Most processes never need their libraries.
    from .web_pages import convert_html
    from .word import convert_word

    return convert_html(convert_word(content) if is_word(content) else content)
