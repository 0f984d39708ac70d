"""Finds the purpose of an API in its description, which is often a whole manual."""

import re
from typing import Any

from ..coercion import to_prose

MAX_LENGTH = 500
_CODE = re.compile(r"(```|~~~).*?(?:\1|\Z)|<pre\b.*?(?:</pre>|\Z)", re.DOTALL)
_HEADING = re.compile(r"^#{1,6} .*|^.+\n[=-]{3,}$|<h[1-6]>[^<]*</h[1-6]>|</?p>", re.MULTILINE)
_NOT_PROSE = ("    ", "\t", "|", "![", "[![", "curl ", "$ ", "<img", "<!--", "---")
_LINK = re.compile(r"\[([^\[\]]*)\]\([^()]*\)")


def extract_purpose(description: Any) -> str | None:
    """Return the first paragraph of prose. A long one ends after a sentence."""
    text = _CODE.sub("\n\n", to_prose(description) or "")
    for paragraph in re.split(r"\n\s*\n", _HEADING.sub("\n\n", text)):
        if paragraph.strip() and not paragraph.startswith(_NOT_PROSE):
            return _shorten(" ".join(_LINK.sub(r"\1", paragraph).split()))
    return None


def _shorten(paragraph: str) -> str:
    if len(paragraph) <= MAX_LENGTH:
        return paragraph
    if sentences := re.match(r".*(?:[.!?](?= )|。)", paragraph[:MAX_LENGTH]):
        return sentences[0]
    return f"{paragraph[:MAX_LENGTH]}…"
