"""Reads Word documents, web pages and pages of Confluence as Markdown."""

import codecs
import functools
import io
import re
import zipfile

from . import archives

PAGE_ENDINGS = (".html", ".htm", ".xhtml")
_PAGE_START = re.compile(
    rb"(?:\s|<\?xml[^>]*+>|<!--.*?-->)*+"
    rb"<(?:!doctype html|html|head|body|meta|h[1-6]|p|div|table)[\s>]",
    re.IGNORECASE | re.DOTALL,
)
STORAGE_ENDINGS = (".xml", ".txt", ".storage", ".confluence", ".csf")
ARCHIVE_ENDINGS = (".doc", ".mht", ".mhtml")
HEAD_SIZE = 4_000
_WEB_ARCHIVE = re.compile(rb"\s*+(?:(?:[\w-]++:|[ \t])[^\n]*+\n)*?Content-Type:\s*multipart/related", re.IGNORECASE)
_STORAGE_START = re.compile(rb"(?:\s|<\?xml[^>]*+>|<!--.*?-->)*+<(?:ac:|(?:[uo]l|hr|pre|blockquote)\b)", re.DOTALL)
_STORAGE_ELEMENT = re.compile(rb"<(?:ac|ri):[a-z]|<time [^<>]{1,200}/>")


def is_word(content: bytes) -> bool:
    try:
        return archives.is_zip(content) and "word/document.xml" in zipfile.ZipFile(io.BytesIO(content)).namelist()
    except archives.ERRORS:
        return False


def is_convertible(content: bytes, path: str) -> bool:
    """A web page under another name, such as openapi.yaml, is usually a wrong download, and is not converted."""
    if is_word(content) or path.lower().endswith(PAGE_ENDINGS):
        return True
    head = _remove_byte_order_mark(content[:HEAD_SIZE])
    if _WEB_ARCHIVE.match(head):
        return True
    may_be_page = "." not in path or path.lower().endswith((*STORAGE_ENDINGS, *ARCHIVE_ENDINGS))
    return may_be_page and bool(_PAGE_START.match(head) or _STORAGE_START.match(head))


def _remove_byte_order_mark(content: bytes) -> bytes:
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return content.decode("utf-16", "replace").encode()
    return content.removeprefix(codecs.BOM_UTF8)


@functools.lru_cache(maxsize=1)
def convert(content: bytes) -> tuple[str, list[str]]:
    """Return the text and the losses. Raises InvalidRecord. A preview reads the same file again after every answer."""
    # Most processes never need their libraries.
    from .web_archives import unpack_page
    from .web_pages import convert_html, convert_stored_page
    from .word import convert_word

    if is_word(content):
        return convert_html(convert_word(content))
    markup = _remove_byte_order_mark(content)
    if _WEB_ARCHIVE.match(markup[:HEAD_SIZE]):
        return convert_html(*unpack_page(markup))
    if _STORAGE_ELEMENT.search(markup):
        return convert_stored_page(markup)
    return convert_html(content)
