"""Compares two design records field by field, and describes the effects in words and numbers. Pure functions."""

from .changes import Change, Kind, compare
from .consequence import Consequence
from .consequences import assess
from .verdicts import Verdict, judge_records
