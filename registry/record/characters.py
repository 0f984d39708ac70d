"""Finds, names and displays characters that are invisible or change the reading order of others."""

import itertools
import re
import unicodedata

__all__ = ["MAX_TOLD", "escaped", "is_plain", "told", "visible", "without"]

MAX_TOLD = 3
_HIDDEN = (
    "\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\u3164\ufeff\uffa0"
    "\ufff9-\ufffb\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e007f"
)
_JOINED = (
    "\u0600-\u109f\u1780-\u17b3\u17b6-\u180d\u1810-\u18af\u1900-\u1cff\u20e3\u2190-\u2bff\ua800-\uabff"
    "\ufb50-\ufdff\ufe0f\ufe70-\ufefe\U00010a00-\U00011fff\U0001f000-\U0001faff"
)
"""Scripts that need U+200C and U+200D between their letters, and emoji, which U+200D combines."""
_VARIED = "#*0-9\u00a9-\ufdff\ufe10-\ufefe\uff00-\U000e00ff"
"""Characters that a variation selector may follow: emoji, keycaps and symbols with several forms, but no Latin letters.
"""
_ASCII = bytes(range(128))
_ANY = re.compile(f"[{_HIDDEN}\u200c\u200d\ufe00-\ufe0f\U000e0100-\U000e01ef]")
"""A first check that is six times faster, and is sufficient for nearly all texts."""
_FOUND = re.compile(f"[{_HIDDEN}]|(?<![{_JOINED}])[\u200c\u200d]|(?<![{_VARIED}])[\ufe00-\ufe0f\U000e0100-\U000e01ef]")


def is_plain(text: str) -> bool:
    """Whether a text contains none of the characters that could be hidden."""
    if text.isascii():
        return True
    # Whole pages are checked. Dropping their ASCII characters is much faster than searching through them.
    others = text.encode(errors="surrogatepass").translate(None, _ASCII).decode(errors="surrogatepass")
    return _ANY.search(others) is None


def told(text: str) -> str:
    """Describe the hidden characters in a text and their positions, or return ""."""
    if is_plain(text):
        return ""
    first = itertools.islice(_FOUND.finditer(text), MAX_TOLD + 1)
    found = [f"{_name(each[0])} at {_place(text, each.start())}" for each in first]
    more = " and more" if len(found) > MAX_TOLD else ""
    return f"{', '.join(found[:MAX_TOLD])}{more}"


def visible(text: str) -> str:
    """Replace each hidden character by its code point."""
    return text if is_plain(text) else _FOUND.sub(lambda found: f"⟨U+{ord(found[0]):04X}⟩", text)


def without(text: str) -> str:
    """Remove hidden characters."""
    return text if is_plain(text) else _FOUND.sub("", text)


def escaped(text: str) -> str:
    """Escape hidden characters in JSON or quoted YAML. The data stays the same, and all characters become visible."""
    return text if is_plain(text) else _FOUND.sub(_escape, text)


def _escape(found: re.Match[str]) -> str:
    units = found[0].encode("utf-16-be")
    return "".join(f"\\u{units[at : at + 2].hex()}" for at in range(0, len(units), 2))


def _name(character: str) -> str:
    return f"{unicodedata.name(character, 'invisible character').lower()} (U+{ord(character):04X})"


def _place(text: str, at: int) -> str:
    line, column = text.count("\n", 0, at) + 1, at - text.rfind("\n", 0, at)
    return f"line {line}, character {column}" if "\n" in text else f"character {column}"
