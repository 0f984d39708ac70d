"""The expected texts of the interface, in one file by key. `make test ARGS=--reword` updates the file.

Tests refer to a text by its key, as in `wording("that-password-is-not-yours")`, so that a new wording doesn't require
changes in tests. Numbers stay in the tests, as in `wording("is-more-than", 10)`, so that rewording never changes one.
"""

import json
import re
from dataclasses import dataclass
from pathlib import Path

FILE = Path(__file__).with_suffix(".json")


@dataclass(frozen=True)
class Use:
    """A key, and what a test fills in."""

    key: str
    numbers: tuple[int | str, ...]
    values: dict[str, object]


class Wording:
    """The texts, and their uses by the resulting text: all of them, and those of the current test."""

    def __init__(self) -> None:
        self.texts: dict[str, str] = json.loads(FILE.read_text(encoding="utf-8"))
        self.uses: dict[str, Use] = {}
        self.asked: set[str] = set()

    def __call__(self, key: str, /, *numbers: int | str, **values: object) -> str:
        text = self.texts[key].format(*numbers, **values)
        self.uses[text] = Use(key, numbers, values)
        self.asked.add(text)
        return text

    def pattern(self, key: str, /, *numbers: int | str, **values: object) -> str:
        """Return the text as a pattern for `pytest.raises(match=…)`."""
        return re.escape(self(key, *numbers, **values))


wording = Wording()
