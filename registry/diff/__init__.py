"""Compares two design records field by field, and describes the effects in words and numbers. Pure functions."""

from .breaking import breaks, is_breaking
from .changes import Change, Kind, compare
from .consequence import Consequence, Verdict
from .consequences import assess, describe_consequences
from .definitions import list_not_compared
from .worst_cases import WorstCase, compute_worst_case

__all__ = [
    "Change",
    "Consequence",
    "Kind",
    "Verdict",
    "WorstCase",
    "assess",
    "breaks",
    "compare",
    "compute_worst_case",
    "describe_consequences",
    "is_breaking",
    "list_not_compared",
]
