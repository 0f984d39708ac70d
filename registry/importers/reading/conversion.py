"""Reads Word documents, web pages and pages of Confluence as Markdown."""

import codecs
import functools
import io
import re
import zipfile

from ..accounting.markup import find_missing_texts
from . import archives
from .files import decode_text
lazy from .web_archives import unpack_page
lazy from .web_pages import MAX_LOSSES, convert_html, convert_stored_page
lazy from .word import MAIN_PART, convert_word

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
_ROOT = re.compile(
    rb"(?:\s|<\?xml[^>]*+>|<!--.*?-->|<!DOCTYPE[^\[>]*+(?:\[[^\]]*+\]\s*)?>)*+"
    rb"<(ac:confluence|confluence|root|page|content|document|storage|xml|(?!ac:)[\w:-]++(?=[^>]*xmlns:ac))(?:\s[^>]*+)?>",
    re.DOTALL,
)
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
    if not may_be_page:
        return False
    return bool(_PAGE_START.match(head) or _STORAGE_START.match(head)) or _is_wrapped_page(
        _remove_byte_order_mark(content)
    )


def _remove_byte_order_mark(content: bytes) -> bytes:
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return content.decode("utf-16", "replace").encode()
    return content.removeprefix(codecs.BOM_UTF8)


@functools.lru_cache(maxsize=1)
def convert(content: bytes, encoding: str = "") -> tuple[str, list[str]]:
    """Return the text and the losses. Raises InvalidRecord. A preview reads the same file again after every answer."""
    markup = _remove_byte_order_mark(content)
    if is_word(content):
        text, losses = convert_html(convert_word(content))
        source = archives.unpack(content)[MAIN_PART].decode(errors="replace")
    elif _WEB_ARCHIVE.match(markup[:HEAD_SIZE]):
        source, losses = unpack_page(markup, encoding)
        text, losses = convert_html(source, losses)
    elif _STORAGE_ELEMENT.search(markup) or _is_wrapped_page(markup):
        source = _remove_root(decode_text(content, encoding).encode()).decode()
        text, losses = convert_stored_page(source)
    else:
        source = decode_text(content, encoding)
        text, losses = convert_html(source)
    # Beyond that limit, the list itself says that more is missing.
    if len(losses) <= MAX_LOSSES and (missing := find_missing_texts(source, text, losses, is_word=is_word(content))):
        paragraphs = [re.sub(r"[\\`*_<\[#|]", r"\\\g<0>", paragraph) for paragraph in missing]
        text = "\n\n".join((text, "## Other text", *paragraphs))
    return text, losses


def _is_wrapped_page(markup: bytes) -> bool:
    root = _ROOT.match(markup)
    if root is None:
        return False
    inner = markup[root.end() : root.end() + HEAD_SIZE]
    return root[1] == b"ac:confluence" or bool(_PAGE_START.match(inner) or _STORAGE_START.match(inner))


def _remove_root(markup: bytes) -> bytes:
    """Converters add a root and a doctype, so that a stored page is XML. Its entities are never expanded."""
    root = _ROOT.match(markup)
    if root is None:
        return markup
    return markup[root.end() :].rstrip().removesuffix(b"</" + root[1] + b">")
