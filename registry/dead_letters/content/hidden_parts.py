"""The parts of masked values that an error quotes after its code has split, shortened or reformatted them."""

import re
import string
import unicodedata
from collections.abc import Iterable, Iterator
from itertools import islice

MIN_LENGTH = 4
MAX_NAME_WORDS = 4
"""A value of up to this many words may be a name, so its short words, such as Lee, are hidden too."""
SHARED_DIGITS = 7
"""Numbers that share this many consecutive digits count as the same, whatever their prefixes and separators."""
MAX_CUTS = 100
MAX_TOTAL_LENGTH = 200_000
"""Up to this many characters of a message's masked values are split into parts, the shortest values first."""
COMMON_WORDS = frozenset({
    "the", "and", "for", "not", "with", "from", "that", "this", "have", "been", "must", "when",
    "null", "none", "true", "false", "http", "https", "error", "failed", "invalid",
})  # fmt: skip
"""Words that aren't hidden as parts of a value. They identify nobody, and errors are hard to read without them."""
_ADDRESS = re.compile(r"([\w.+'-]{1,64})@[\w.-]{0,252}\w")
_SEPARATOR = re.compile(r"[\r\n,;|]")
_LETTERS_OR_DIGITS = re.compile(r"[^\W\d_]+|\d+")
_LONG_NUMBER = re.compile(rf"\d(?:[ ()./-]{{0,3}}\d){{{SHARED_DIGITS - 1},}}")
_LETTER = r"[\w\u0300-\u036f]"
"""Includes combining accents, because folding separates them from their letters."""
_BESIDE_ELLIPSIS = re.compile(
    rf"(?<!{_LETTER}){_LETTER}{{3,100}}(?= ?(?:\.\.\.|…))|(?:(?<=\.\.\.)|(?<=…)){_LETTER}{{3,100}}"
)
_DATE_OR_JSON = re.compile(r'\d{4}-\d\d?-\d\d?(?:[T ][\d:.+Z-]+)?|\[?\s*\{\s*".*[}\]]', re.DOTALL)
"""Dates and JSON are handled elsewhere. Splitting them here would hide every mention of a year or a field name."""


def choose_divisible(values: Iterable[str]) -> Iterator[str]:
    """Yield the values that are split into parts, the shortest first, up to MAX_TOTAL_LENGTH in all."""
    room = MAX_TOTAL_LENGTH
    for value in sorted(values, key=lambda text: (len(text), text)):
        if room > 0 and not _DATE_OR_JSON.fullmatch(value):
            yield unicodedata.normalize("NFC", value[:room])
            room -= len(value)


def list_parts(value: str) -> set[str]:
    """Return the value's lines, e-mail addresses, longer words and runs of digits."""
    pieces = _SEPARATOR.split(value)
    for address in _ADDRESS.finditer(value):
        pieces.append(address[0])
    # Many people share a domain, and its words are also those of hosts.
    without_domains = _ADDRESS.sub(r"\1", value)
    words = without_domains.split()
    pieces += words + _LETTERS_OR_DIGITS.findall(without_domains)
    parts = set()
    for piece in pieces:
        part = piece.strip(string.punctuation + string.whitespace)
        if _is_telling(part, may_be_name=len(words) <= MAX_NAME_WORDS):
            parts.add(part)
    return parts


def _is_telling(part: str, *, may_be_name: bool) -> bool:
    if len(part) < 2 or part.lower() in COMMON_WORDS:
        return False
    if len(part) >= MIN_LENGTH or unicodedata.east_asian_width(part[0]) == "W":
        return True
    return may_be_name and len(part) == MIN_LENGTH - 1 and part.isalpha()


class Fragments:
    """Finds what no list of parts has: numbers in another format, and words that were cut. All texts are folded."""

    def __init__(self, values: Iterable[str]) -> None:
        self._text = "\0".join(values)
        self._digit_runs: set[str] = set()
        for number in _LONG_NUMBER.findall(self._text):
            self._digit_runs.update(_list_digit_runs(number))

    def find(self, text: str) -> Iterator[tuple[int, int]]:
        if self._digit_runs:
            for number in _LONG_NUMBER.finditer(text):
                if not self._digit_runs.isdisjoint(_list_digit_runs(number[0])):
                    yield number.span()
        if self._text and ("..." in text or "…" in text):
            for fragment in islice(_BESIDE_ELLIPSIS.finditer(text), MAX_CUTS):
                if fragment[0] in self._text:
                    yield fragment.span()


def _list_digit_runs(number: str) -> Iterator[str]:
    digits = re.sub(r"\D", "", number)
    for end in range(SHARED_DIGITS, len(digits) + 1):
        yield digits[end - SHARED_DIGITS : end]
