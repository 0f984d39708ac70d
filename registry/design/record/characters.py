"""Finds, names and displays characters that are invisible or change the reading order of others."""

import itertools
import re
import unicodedata

MAX_DESCRIBED = 3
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
_CANDIDATE_PATTERN = re.compile(f"[{_HIDDEN}\u200c\u200d\ufe00-\ufe0f\U000e0100-\U000e01ef]")
"""A first check that is six times faster, and is sufficient for nearly all texts."""
_HIDDEN_PATTERN = re.compile(
    f"[{_HIDDEN}]|(?<![{_JOINED}])[\u200c\u200d]|(?<![{_VARIED}])[\ufe00-\ufe0f\U000e0100-\U000e01ef]"
)


def is_plain(text: str) -> bool:
    """Whether a text contains none of the characters that could be hidden."""
    if text.isascii():
        return True
    # Whole pages are checked. Dropping their ASCII characters is much faster than searching through them.
    non_ascii = text.encode(errors="surrogatepass").translate(None, _ASCII).decode(errors="surrogatepass")
    return _CANDIDATE_PATTERN.search(non_ascii) is None


def describe_hidden(text: str) -> str:
    """Describe the hidden characters in a text and their positions, or return ""."""
    if is_plain(text):
        return ""
    matches = itertools.islice(_HIDDEN_PATTERN.finditer(text), MAX_DESCRIBED + 1)
    descriptions = [
        f"{_describe_character(match[0])} at {_describe_position(text, match.start())}" for match in matches
    ]
    suffix = " and more" if len(descriptions) > MAX_DESCRIBED else ""
    return f"{', '.join(descriptions[:MAX_DESCRIBED])}{suffix}"


def reveal_hidden(text: str) -> str:
    """Replace each hidden character by its code point."""
    return text if is_plain(text) else _HIDDEN_PATTERN.sub(lambda match: f"⟨U+{ord(match[0]):04X}⟩", text)


def remove_hidden(text: str) -> str:
    return text if is_plain(text) else _HIDDEN_PATTERN.sub("", text)


def escape_hidden(text: str) -> str:
    """Escape hidden characters in JSON or quoted YAML. The data stays the same, and all characters become visible."""
    return text if is_plain(text) else _HIDDEN_PATTERN.sub(to_unicode_escapes, text)


def to_unicode_escapes(match: re.Match[str]) -> str:
    units = match[0].encode("utf-16-be")
    return "".join(f"\\u{units[offset : offset + 2].hex()}" for offset in range(0, len(units), 2))


def _describe_character(character: str) -> str:
    return f"{unicodedata.name(character, 'invisible character').lower()} (U+{ord(character):04X})"


def _describe_position(text: str, offset: int) -> str:
    line, column = text.count("\n", 0, offset) + 1, offset - text.rfind("\n", 0, offset)
    return f"line {line}, character {column}" if "\n" in text else f"character {column}"
