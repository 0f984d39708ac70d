"""Finds the numbers of payment cards in a text.

A number needs its check digit, and either the prefix and length of a large brand, or a label that calls it a card.
"""

import re
from collections.abc import Iterator

SEPARATOR = r"[ +.\-\u00a0\u2000-\u2015\u202f\u205f\u2212\u3000]"
"""A space or dash of any width, or a dot. A form writes a space as a plus. Commas and line breaks separate numbers."""
# Digits beside a decimal point are an amount, and groups after DE89 are an IBAN.
_NUMBER = re.compile(
    r"[2-6](?:(?<![0-9A-Za-z].)|(?<=[Cc]ard.))(?<!\d\..)(?<![A-Z]{2}\d\d[ \u00a0\u202f].)\d{3}"
    rf"(?:\d{{10,15}}|({SEPARATOR})\d{{6}}\1\d{{4,5}}|({SEPARATOR})\d{{4}}\2\d{{4}}\2\d{{4}}(?P<tail>\2\d{{3}})?)"
    r"(?![0-9A-Za-z]|\.\d)",
    re.ASCII,
)
_ISSUED = re.compile(
    r"""
      4\d{15}(?:\d{3})?  # Visa. Its 13 digits are no longer issued, and German barcodes look like them.
    | (?:5[1-5]\d\d|222[1-9]|22[3-9]\d|2[3-6]\d\d|27[01]\d|2720)\d{12}  # Mastercard
    | 3[47]\d{13}  # American Express
    | 3(?:0[0-5]|[689]\d)\d{11}(?:\d\d)?  # Diners Club
    | 35(?:2[89]|[3-8]\d)\d{12,15}  # JCB
    | 6(?:011|4[4-9]\d|[25]\d\d)\d{12,15}  # Discover and UnionPay
    """,
    re.VERBOSE,
)
_POSSIBLE = re.compile(rf"(?<!\d)(?=(?:\d|{SEPARATOR}){{12}})\d{{4,}}+(?:{SEPARATOR}\d{{3,}}+)*+", re.ASCII)
_GROUP = re.compile(r"\d+", re.ASCII)
_LABEL = re.compile(
    r"(?:(?i:(?<!dis)cards?|karten?)|(?<![A-Za-z])(?i:pan|cc|primary.?account)|(?<=[a-z])(?:Pan|PAN|Cc|CC))"
    r"(?i:[\W_]{0,12}(?:number|nummer|num|no|nr)s?)?\W{0,30}\Z"
)
MAX_LABEL_LENGTH = 70
MAX_GROUPS = 6
MIN_DIGITS, MAX_DIGITS = 12, 19


def find_spans(text: str) -> Iterator[tuple[int, int]]:
    for match in _NUMBER.finditer(text):
        if _is_card(match[0]) or (match["tail"] and _is_card(match[0].removesuffix(match["tail"]))):
            yield match.span()
    for match in _POSSIBLE.finditer(text):
        if is_label(text[max(0, match.start() - MAX_LABEL_LENGTH) : match.start()]):
            yield from _find_in_groups(text, match)


def is_label(text: str) -> bool:
    """Whether a text ends in a name for a card's number, such as cardNumber or card.number."""
    return _LABEL.search(text) is not None


def find_possible_spans(text: str) -> Iterator[tuple[int, int]]:
    """Yield each number that may be a card's, whatever its brand and however a person grouped its digits."""
    for match in _POSSIBLE.finditer(text):
        yield from _find_in_groups(text, match)


def _find_in_groups(text: str, match: re.Match[str]) -> Iterator[tuple[int, int]]:
    groups = list(_GROUP.finditer(text, *match.span()))
    for index, first in enumerate(groups):
        digits = ""
        for last in groups[index : index + MAX_GROUPS]:
            digits += last[0]
            if _is_possible(digits):
                yield first.start(), last.end()


def _is_possible(digits: str) -> bool:
    """Only the cards of airlines begin with 1. That keeps most times in milliseconds readable."""
    if not MIN_DIGITS <= len(digits) <= MAX_DIGITS or digits[0] == "0" or (digits[0] == "1" and len(digits) != 15):
        return False
    return _has_check_digit(digits)


def _is_card(number: str) -> bool:
    digits = "".join(filter(str.isdigit, number))
    return bool(_ISSUED.fullmatch(digits)) and _has_check_digit(digits)


def _has_check_digit(digits: str) -> bool:
    """Luhn's algorithm."""
    total = 0
    for position, digit in enumerate(reversed(digits)):
        product = int(digit) * (1 + position % 2)
        total += product // 10 + product % 10
    return total % 10 == 0
