"""The parts of a reference page, which are the same for every format."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

MAX_ENTRIES = 50_000
MAX_LENGTH = 60_000_000
ROW_LENGTH = 30
"""What a row costs in addition to its texts."""


class Row(NamedTuple):
    """A field, a parameter or a value. `link` names the entry that describes its type."""

    name: str
    type: str = ""
    text: str = ""
    is_required: bool = False
    link: str = ""


@dataclass(frozen=True)
class Entry:
    """An operation, a channel or a type, with its tables by title."""

    kind: str
    name: str
    summary: str = ""
    text: str = ""
    tables: dict[str, list[Row]] = field(default_factory=dict)
    tags: tuple[str, ...] = ()

    @cached_property
    def words(self) -> str:
        """All that a search looks at."""
        rows = (f"{row.name} {row.type} {row.text}" for table in self.tables.values() for row in table)
        return "\n".join((self.name, self.summary, self.text, *self.tags, *rows)).casefold()


def limit_entries(entries: Iterable[Entry], file_size: int) -> Iterator[Entry]:
    """Yield as many entries as suit the size of their files, which references could otherwise multiply."""
    remaining = min(2_000_000 + 10 * file_size, MAX_LENGTH)
    for count, entry in enumerate(entries):
        remaining -= len(entry.words) + ROW_LENGTH * sum(map(len, entry.tables.values()))
        if remaining < 0 or count == MAX_ENTRIES:
            yield Entry(
                "Note", "The reference ends here", "The description is too large. Download it to read the rest."
            )
            return
        yield entry
