"""The limits of attachments, and which of them are pictures. No I/O."""

import codecs
import hashlib
import io
import posixpath
import re
from urllib.parse import unquote

lazy from PIL import Image

MAX_SIZE = 10_000_000
MAX_TOTAL_SIZE = 50_000_000
"""The limit for all attachments of one record together, in bytes."""
MAX_PIXELS = 40_000_000
SVG = "image/svg+xml"
DOWNLOAD = "application/octet-stream"
PICTURE_TYPES = {
    "PNG": "image/png",
    "JPEG": "image/jpeg",
    "MPO": "image/jpeg",
    "GIF": "image/gif",
    "WEBP": "image/webp",
}
PICTURE_ENDINGS = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".svg")
_SVG_START = re.compile(
    rb"(?:\xef\xbb\xbf)?(?:\s|<\?xml[^>]*+>|<!--.*?-->|<!DOCTYPE svg[^>\[]*+>)*+<svg[\s>]", re.DOTALL
)


def compute_digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def detect_media_type(content: bytes) -> str:
    """Return the type of a picture by its content, never by its name. Everything else is a download."""
    if _SVG_START.match(content[:5_000]):
        return SVG
    try:
        with Image.open(io.BytesIO(content), formats=("PNG", "JPEG", "GIF", "WEBP")) as picture:
            if picture.width * picture.height > MAX_PIXELS:
                return DOWNLOAD
            picture.verify()
            return PICTURE_TYPES[picture.format or ""]
    except OSError, ValueError, SyntaxError, Image.DecompressionBombError, Image.DecompressionBombWarning:
        return DOWNLOAD


def is_text(content: bytes) -> bool:
    """A PDF file may begin like a text, but its pages are compressed."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return True
    # Zero bytes alone prove nothing: UTF-16 has them, and so has a log after a crash.
    is_binary = b"\0" in content[:8_000] and re.search(rb"[\x01-\x06]", content[:8_000])
    return not is_binary and not content.startswith(b"%PDF-")


def to_attachment_name(reference: str) -> str:
    """Return the name of the attachment that a picture or link in a note refers to, or "" for a web address."""
    if re.match(r"[A-Za-z][A-Za-z0-9+.-]*:|//|#", reference):
        return ""
    return posixpath.basename(unquote(re.split("[?#]", reference)[0]))


def to_file_name(name: str) -> str:
    """Return a name that is safe in an archive: without folders, and without what Windows refuses."""
    return re.sub(r'[\\/:*?"<>|\t]|^\.+', "_", name)
