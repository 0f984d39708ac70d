"""Fields with a unit: converts typed text to the stored value, or explains why that is not possible."""

import re
from dataclasses import replace

from registry.design.quantities import Quantity, UnclearQuantity
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.findings import Problem

MAX_WORDS = 5 * MAX_LIST_LENGTH
"""More words than any valid list has, even with a unit and another word after each value."""
_STORED_FORMATS = {
    "whole": re.compile(r"[+-]?[0-9]{1,30}"),
    "duration": re.compile(r"P[0-9DWTHMS]*"),
    "percent": re.compile(r"[0-9]+(?:\.[0-9]+)?"),
    "decimal": re.compile(r"(?![1-9][0-9]{0,2}\.[0-9]{2}0$)[0-9]+(?:\.[0-9]+)?"),
}
"""Formats of stored values. `1.500` is excluded, because people who type it usually mean 1500, not 1.5."""


def parse_value(quantity: Quantity, typed: str) -> int | str:
    """Return the value, or the text itself if it is invalid. The record then refuses that text."""
    text = typed.strip()
    number = text.removesuffix(quantity.unit).rstrip()
    if _STORED_FORMATS[quantity.measure].fullmatch(number):
        return int(number) if quantity.measure == "whole" else number
    try:
        parsed = quantity.read(text)
    except UnclearQuantity:
        # The prefix makes the value invalid; without it, the record would accept `1.500` as a number.
        return f"~ {text}"
    return text if parsed is None else parsed


def parse_values(quantity: Quantity, typed: str) -> list[int | str]:
    """Return the values of a list. If the text as a whole is not a list, each word is converted separately."""
    words = [word for word in re.split(r"[,;\s]+", typed) if word]
    if len(words) > MAX_WORDS:
        return [int(word) if _STORED_FORMATS["whole"].fullmatch(word) else word for word in words]
    try:
        parsed = quantity.read_list(typed)
    except UnclearQuantity:
        return [typed.strip()]
    return [parse_value(quantity, word) for word in words] if parsed is None else [*parsed]


def explain_problem(quantity: Quantity, typed: str, problem: Problem) -> Problem:
    """Explain a refused value. If it is ambiguous, the explanation names both possible meanings."""
    try:
        read = quantity.read_list if problem.location and isinstance(problem.location[-1], int) else quantity.read
        read(typed)
    except UnclearQuantity as error:
        return replace(problem, message=error.message, fix=error.fix)
    if quantity.measure == "duration":
        return replace(problem, message="is not a duration", fix="Write 15 minutes, 4 hours or 7 days.")
    if quantity.unit in ("ms", "s") and re.search(r"[0-9] ?[^\W\d]", typed):
        return replace(problem, message="is not a time", fix="Write a number with its unit, such as 10 s or 2 min.")
    return problem
