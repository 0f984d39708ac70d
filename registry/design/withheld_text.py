"""Recognizes a withheld text in any case and in the usual escapes, and puts a marker in its place."""

import html
import json
import re
from urllib.parse import quote

from .common_starts import count_common_start
from .secret_text import KEY_BEGINNING

MARKER = re.compile(r"withheld-text-(\d{1,9})")
MIN_BEGINNING_LENGTH = 8
_ALIKE_SIGNS = ("'\u2018\u2019\u00b4", '"\u201c\u201d\u201e', "-\u2010\u2011\u2013\u2014")
"""Word processors and phones replace apostrophes, quotation marks and hyphens while people type."""
_SPACE = r"(?:\s|\\{1,4}[nrt]|%20|%0A)+"


class WithheldText:
    """A text that readers must no longer see, such as a leaked key.

    Its markers need no escaping in JSON, HTML or CSV. The short one is also a valid name and part of a URL.
    """

    def __init__(self, text: str, number: int = 0, by_name: str = "", reason: str = "") -> None:
        self.text, self.number, self.by_name, self.reason = text, number, by_name, reason
        self.short_marker = f"withheld-text-{number}"
        self.marker = f"({self.short_marker} by {_simplify(by_name)} - {_simplify(reason)})"
        self.clues = _choose_clues(text)
        """Every spelling contains one of these, which are much quicker to look for."""
        self.beginning_clues = _choose_clues(text[:MIN_BEGINNING_LENGTH])
        words = ["".join(map(_build_spellings, word)) for word in text.split()]
        self._pattern = re.compile(_SPACE.join(words), re.IGNORECASE)

    def is_in(self, text: str) -> bool:
        return self._pattern.search(text) is not None

    def replace(self, text: str, marker: str) -> str:
        return self._pattern.sub(marker, text)

    def replace_beginnings(self, text: str, marker: str) -> str:
        """The audit log shortens long values, and has what an autosave caught while the text was typed."""
        head = self.text[:MIN_BEGINNING_LENGTH]
        start = text.find(head)
        while start >= 0:
            length = count_common_start(self.text, text[start : start + len(self.text)])
            if self._is_cut_off(length, following=text[start + length : start + length + 1]):
                text = text[:start] + marker + text[start + length :]
                length = len(marker)
            start = text.find(head, start + length)
        return text

    def _is_cut_off(self, length: int, following: str) -> bool:
        """A beginning is withheld if it was shortened, or is that of a key. Any other needs half of the text."""
        if following == "…":
            return True
        if KEY_BEGINNING.match(self.text):
            return not following.isalnum()
        # Whole words, such as the first of "Customer 4711", are usually about something else.
        return not following and 2 * length >= len(self.text) and self.text[length - 1 : length + 1].isalnum()


def _simplify(text: str) -> str:
    return " ".join(re.sub(r"[^\w.’/-]", " ", text.replace("'", "’")).split())


def _choose_clues(text: str) -> set[str]:
    """Return the longest word of a text, in each spelling that escaping can give it."""
    plain_word = max(re.findall("[A-Za-z0-9]*", text), key=len)
    word = max(re.findall(r"[^\W_]*", text), key=len)
    if len(plain_word) >= min(len(word), 4):
        return {plain_word.lower()}
    escaped_part = max(json.dumps(word)[1:-1].split("\\"), key=len)
    return {word, word.lower(), escaped_part.lower(), quote(word).lower()}


def _build_spellings(character: str) -> str:
    for signs in _ALIKE_SIGNS:
        if character in signs:
            return f"(?:{'|'.join(map(_build_escapes, signs))})"
    return _build_escapes(character)


def _build_escapes(character: str) -> str:
    if character.isascii() and character.isalnum():
        return character
    spellings = {re.escape(spelling) for spelling in (character, html.escape(character), quote(character, safe=""))}
    if character.isascii():
        spellings.add(r"\\{1,7}" + re.escape(character))
    else:
        spellings.add(json.dumps(character)[1:-1].replace("\\", r"\\{1,4}"))
    return f"(?:{'|'.join(sorted(spellings, key=len, reverse=True))})"
