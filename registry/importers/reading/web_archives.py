"""Unpacks a web page in a mail envelope (MHTML), which is what Confluence exports for Word."""

import base64
import email
import posixpath
import re
from email.errors import CloseBoundaryNotFoundDefect
from email.message import Message
from html import unescape
from urllib.parse import unquote

from registry.design.definitions.files import find_codec

from .files import MAX_FILE_SIZE, decode_text, refuse

MAX_PARTS = 5_000
PICTURE_TYPES = {b"\x89PNG": "png", b"\xff\xd8\xff": "jpeg", b"GIF8": "gif", b"WEBP": "webp", b"<svg": "svg"}
"""By a signature near the start, because Confluence calls every picture application/octet-stream."""
EXPORT_AGAIN = "Export the page again."
_PADDING = re.compile(rb"(=|quoted-printable|base64)[ \t]++(?=\r?\n)")
"""Spaces at the end of a line, which a mail may have, and which keep Python from decoding it."""
_PICTURE = re.compile(r"""(<img\b[^<>]*?\ssrc=["'])([^"'<>]++)""", re.IGNORECASE)


def unpack_page(content: bytes, encoding: str) -> tuple[str, list[str]]:
    """Return the HTML with its pictures as data URLs, and a sentence for each loss. Raises InvalidRecord."""
    parts = _list_parts(content)
    page = next((part for part in parts if part.get_content_type() == "text/html"), None)
    if page is None:
        refuse("is a web archive without a page", EXPORT_AGAIN)
    markup = decode_text(_decode(page), find_codec(page.get_content_charset("")) or encoding)
    files = _Files([part for part in parts if part is not page])
    return _PICTURE.sub(files.embed_picture, markup), files.list_losses()


def _list_parts(content: bytes) -> list[Message]:
    if content.count(b"\n--") > MAX_PARTS:
        refuse(f"is a web archive with more than {MAX_PARTS:,} parts", "Split the document.")
    try:
        archive = email.message_from_bytes(_PADDING.sub(rb"\1", content.lstrip()))
        parts = [part for part in archive.walk() if not part.is_multipart()]
    except RecursionError, ValueError:
        refuse("is a web archive that is damaged", EXPORT_AGAIN)
    if any(isinstance(defect, CloseBoundaryNotFoundDefect) for defect in archive.defects):
        refuse("is a web archive whose end is missing", EXPORT_AGAIN)
    return parts


def _decode(part: Message) -> bytes:
    content = part.get_payload(decode=True)
    return content if isinstance(content, bytes) else b""


class _Files:
    """The parts beside the page. A relative address finds one by its name, if no other has that name."""

    def __init__(self, parts: list[Message]) -> None:
        self.unused: dict[Message, str] = {}
        self.by_address: dict[str, list[Message]] = {}
        self.missing: list[str] = []
        self.size_left = 2 * MAX_FILE_SIZE  # One picture can be shown any number of times.
        for part in parts:
            location = unquote(str(part.get("Content-Location", "")).strip())
            content_id = str(part.get("Content-ID", "")).strip("<> ")
            for address in {location, posixpath.basename(location), f"cid:{content_id}"}:
                self.by_address.setdefault(address, []).append(part)
            if part.get_content_type() != "text/css":
                self.unused[part] = posixpath.basename(location) or content_id or part.get_content_type()

    def embed_picture(self, match: re.Match[str]) -> str:
        address = unquote(unescape(match[2]))
        if address.startswith("data:"):
            return match[0]
        parts = self.by_address.get(address) or self.by_address.get(posixpath.basename(address), [])
        # Confluence repeats the part of a picture that is shown twice.
        contents = list(map(_decode, parts)) if self.size_left > 0 else []
        self.size_left -= sum(map(len, contents)) + 100 * len(parts)
        if len(set(contents)) == 1 and (kind := _find_picture_type(contents[0])):
            for part in parts:
                self.unused.pop(part, None)
            return f"{match[1]}data:image/{kind};base64,{base64.b64encode(contents[0]).decode()}"
        if "emoticon" not in match[0]:
            self.missing.append(address)
        return match[0]

    def list_losses(self) -> list[str]:
        pictures = [f"A picture can't be read from the export: “{address[:200]}”" for address in self.missing]
        return pictures + [f"A file in the export is not imported: “{name[:200]}”" for name in self.unused.values()]


def _find_picture_type(content: bytes) -> str | None:
    return next((kind for signature, kind in PICTURE_TYPES.items() if signature in content[:500]), None)
