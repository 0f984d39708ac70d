"""Problems in source texts, with their positions."""

from dataclasses import dataclass
from typing import NamedTuple, NoReturn

from ..phrases import shorten_text

MAX_PROBLEMS = 12
"""The maximum number of reported problems per text. The next ones are reported after these are fixed."""


class Position(NamedTuple):
    """A line and column in a text, both starting at 1."""

    line: int = 1
    column: int = 1


START = Position()
Problem = tuple[Position, str, str]
"""The fields of a SyntaxProblem."""


@dataclass(frozen=True, slots=True, order=True)
class SyntaxProblem:
    at: Position
    message: str
    fix: str

    def __str__(self) -> str:
        return f"line {self.at.line}, column {self.at.column}: {self.message}"


class ParseError(Exception):
    """The text cannot be parsed beyond this problem."""

    def __init__(self, problem: SyntaxProblem) -> None:
        super().__init__(str(problem))
        self.problem = problem


def refuse(position: Position, message: str, fix: str) -> NoReturn:
    """Stop parsing with this problem."""
    raise ParseError(SyntaxProblem(position, message, fix)) from None


def locate(text: str, offset: int) -> Position:
    return Position(text.count("\n", 0, offset) + 1, offset - text.rfind("\n", 0, offset))


def quote_short(text: str, max_length: int = 60) -> str:
    """Return a piece of source text in quotes, shortened if necessary."""
    return f"“{shorten_text(text, max_length)}”"
