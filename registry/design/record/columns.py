"""The fields of a file's lines."""

import re
from typing import ClassVar

from .base import Integer, Line, Part, YesNo, optional_field
from .meanings import BREAKS_READERS, HARMLESS, compare_by, if_replaced

MAX_COLUMNS = 1_000
MAX_POSITION = 1_000_000
_FILLER = re.compile(r"filler[\s_-]*\d*", re.IGNORECASE)


class Column(Part):
    """A column of a file, or a field of a fixed-width record."""

    TITLE: ClassVar[str] = "Column"
    KEY: ClassVar[str | None] = "name"

    name: Line | None = optional_field("amount", on_change=HARMLESS)
    """The column's name."""
    type: Line | None = optional_field("decimal(12,2)", on_change=if_replaced(BREAKS_READERS))
    """The type or format of its values."""
    required: YesNo | None = optional_field(True, on_change=compare_by("required_column"))
    """Whether every row has a value."""
    description: Line | None = optional_field(
        "In euros, negative for refunds", on_change=compare_by("column_description")
    )
    """What it means."""
    record_type: Line | None = optional_field("Detail", on_change=HARMLESS)
    """The kind of line that has it, such as header, detail or trailer."""
    start: Integer | None = optional_field(22, ge=1, le=MAX_POSITION, on_change=HARMLESS)
    """The position of its first character. A line begins at 1."""
    length: Integer | None = optional_field(12, ge=1, le=MAX_POSITION, on_change=HARMLESS)
    """How many characters it has."""
    filler: YesNo | None = optional_field(True, on_change=HARMLESS)
    """Whether readers ignore these characters. A field that is called Filler is one by default."""

    @property
    def item_key(self) -> str | None:
        """Header and trailer may each have a field of one name."""
        return f"{self.name} ({self.record_type})" if self.name and self.record_type else self.name

    @property
    def positions(self) -> range:
        """Empty unless start and length are stated."""
        return range(self.start, self.start + self.length) if self.start and self.length else range(0)

    @property
    def is_filler(self) -> bool:
        if self.filler is None:
            return _FILLER.fullmatch(self.name or "") is not None
        return self.filler
