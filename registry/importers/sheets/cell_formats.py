"""Turns the value and the number format of a workbook's cell into the text that it shows.

A number isn't rounded, and has no thousands separator, which differs by the reader's country.
"""

import operator
import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

lazy from openpyxl.utils.datetime import to_excel

LOCAL_DATES = {"mm-dd-yy": "yyyy-mm-dd", "m/d/yy h:mm": "yyyy-mm-dd hh:mm"}
"""The built-in formats that each reader sees in the order of their own country."""
COMPARISONS = {"<": operator.lt, "<=": operator.le, "=": operator.eq, "<>": operator.ne, ">=": operator.ge}
DATE_NAMES = {"yy": "%y", "yyyy": "%Y", "mmm": "%b", "mmmm": "%B", "ddd": "%a", "dddd": "%A", "am/pm": "%p"}
SECONDS = {"h": 3600, "m": 60, "s": 1}
_DIGITS = r"general|[#?]* *[0#?]+/[\d#?]+|\.?[0#?][0#?.,]*(?:e[+-][0#]+)?"
_PART = re.compile(rf'"[^"]*"|[\\_*].|\[[^\]]*\]|{_DIGITS}|am/pm|y+|m+|d+|h+|s+|.', re.IGNORECASE)
_CONDITION = re.compile(r"\[(<>|[<>]=?|=)(-?\d+(?:\.\d+)?)\]")


def format_cell(value: Any, number_format: str) -> str:
    sections: list[list[str]] = [[]]
    for part in _PART.findall(LOCAL_DATES.get(number_format, number_format[:255])):
        if part == ";":
            sections.append([])
        else:
            sections[-1].append(part)
    text_section = sections.pop() if "@" in sections[-1] or len(sections) > 3 else ["@"]
    if isinstance(value, str):
        return "".join(value if part == "@" else _format_literal(part) for part in text_section)
    if isinstance(value, bool):
        return str(value).upper()
    if isinstance(value, int | float):
        return _format_number(
            Decimal(f"{value:.15g}" if isinstance(value, float) else value), sections or [["General"]]
        )
    return _format_time(value, sections[0]) if sections and sections[0] != ["General"] else str(value)


def _format_literal(part: str) -> str:
    """`_x` and `*x` pad the cell. Square brackets hold a colour, a condition, or a currency and its locale."""
    if part.startswith("[$"):
        return part[2:-1].partition("-")[0]
    return {'"': part[1:-1], "\\": part[1:], "_": " ", "*": "", "[": ""}.get(part[0], part)


def _choose_section(number: Decimal, sections: list[list[str]]) -> list[str]:
    """Without conditions, the sections are for positive numbers, negative numbers and zero."""
    usual_conditions = (number > 0 or (number == 0 and len(sections) == 2), number < 0, True)
    for section, applies in zip(sections[:-1], usual_conditions, strict=False):
        if condition := next(filter(None, map(_CONDITION.fullmatch, section)), None):
            if COMPARISONS.get(condition[1], operator.gt)(number, Decimal(condition[2])):
                return section
        elif applies:
            return section
    return sections[-1]


def _format_number(number: Decimal, sections: list[list[str]]) -> str:
    parts = _choose_section(number, sections)
    texts = list(map(_format_literal, parts))
    places = [index for index, part in enumerate(parts) if re.fullmatch(_DIGITS, part, re.IGNORECASE)]
    if not any(parts[index].strip("?") for index in places) and not number:
        return "".join(texts).replace("?", "")
    if not places:
        return "".join(texts)
    pattern = parts[places[-1]]
    thousands = len(pattern) - len(pattern.rstrip(","))
    scaled_number = abs(number).scaleb(2 * ("%" in parts) - 3 * thousands).normalize()
    whole, _, decimals = f"{scaled_number:f}".partition(".")
    # Zeros tell version 1.10 from 1.1. Before a unit they only add doubt: 2.500 s may be 2500 s.
    if re.fullmatch(r"0+\.0+", parts[-1]):
        decimals = decimals.ljust(len(pattern.partition(".")[2]), "0")
    # A format such as 000-000 spreads the digits over its groups, from the right.
    for index in reversed(places):
        group = re.split("[.eE/]", parts[index])[0]
        width = len(whole) if index == places[0] else len(group)
        texts[index], whole = whole[-width:].zfill(group.count("0")), whole[:-width]
    texts[places[-1]] += f".{decimals}" if decimals else ""
    return ("-" if number < 0 and parts is sections[0] else "") + "".join(texts)


def _format_time(value: Any, parts: list[str]) -> str:
    elapsed = timedelta(milliseconds=round(to_excel(value) * 86_400_000))  # type: ignore[no-untyped-call]
    moment = value if isinstance(value, datetime) else datetime.min.replace(tzinfo=UTC) + abs(elapsed)
    codes = [part.lower() for part in parts]
    hour = (moment.hour % 12 or 12) if "am/pm" in codes else moment.hour
    units = [(index, code.lstrip("[")[0]) for index, code in enumerate(codes) if re.match(r"\[?[ymdhs]", code)]
    texts = list(map(_format_literal, parts))
    letters = "".join(letter for _, letter in units)
    for position, (index, letter) in enumerate(units):
        code = codes[index]
        is_minute = letters[:position].endswith("h") or letters[position + 1 :].startswith("s")
        numbers = {"d": moment.day, "m": moment.minute if is_minute else moment.month, "h": hour, "s": moment.second}
        if re.fullmatch(r"\[(h+|m+|s+)\]", code):
            texts[index] = str(int(elapsed.total_seconds()) // SECONDS[letter]).zfill(len(code) - 2)
        elif code.isalpha():
            texts[index] = str(numbers.get(letter, moment.year)).zfill(len(code))
    for index, code in enumerate(codes):
        if code in DATE_NAMES:
            texts[index] = moment.strftime(DATE_NAMES[code])
        elif code.startswith(".0"):
            texts[index] = f".{moment.microsecond:06}"[: len(code)]
    return "".join(texts)
