"""Writes the bodies of requests, responses and events as tables of their fields."""

import re
from collections.abc import Iterator, Mapping

from registry.design.definitions import properties
from registry.design.definitions.bodies import WITH_JSON, get_body
from registry.design.definitions.named_types import NamedTypes
from registry.design.definitions.properties import Row, Table
from registry.design.phrases import upper_first
from registry.design.record import DesignRecord, pointers

from .blocks import Block, Cell, Run, build_code, build_heading, build_paragraph, build_table, to_cell

SHORTENED = (
    "Descriptions of fields are shortened to their first sentence, and long examples beside them are left out. "
    "The exports for other tools contain them in full."
)
MAX_WHOLE_LENGTH = 100_000
"""Schemas and examples with more characters in all would fill hundreds of pages."""
MAX_EXAMPLE_LINES = 25
MAX_DESCRIPTION_LENGTH = 160
MIN_SENTENCE_WORDS = 2
"""An opening such as "REQUIRED." says nothing without the next sentence."""
_SENTENCE_END = re.compile(r"(?<!e\.g)(?<!i\.e)\.\s+(?=[A-Z*>-])|\n\s*\n")
_MARKDOWN = re.compile(r"\[([^\[\]]*)\]\([^()]*\)|\*\*|`")


class BodyWriter:
    """Remembers the bodies that were printed, so that each appears once."""

    def __init__(self, record: DesignRecord, type_names: Mapping[frozenset[str], str]) -> None:
        bodies = [get_body(part) for _, part in pointers.walk(record) if isinstance(part, WITH_JSON)]
        self.types = NamedTypes((body.schema for body in bodies if body.schema), type_names)
        self.places: dict[Table, str] = {}
        self.may_shorten = sum(len(body.schema or "") + len(body.example or "") for body in bodies) > MAX_WHOLE_LENGTH
        self.is_shortened = False

    def write_fields(self, schema: str, place: str) -> Iterator[Block]:
        """`place` names the body, for later ones that are the same."""
        table = self.types.build_table(schema, place)
        if not table.rows:
            yield build_paragraph("Its schema names no fields.")
        elif table in self.places:
            yield build_paragraph(f"The fields are those of {self.places[table]}.")
        else:
            self.places[table] = place
            yield from self._write_table(table)

    def write_example(self, example: str, schema: str | None) -> Iterator[Block]:
        """Without a table of fields, the example is all that describes the body."""
        is_long = self.may_shorten and example.count("\n") >= MAX_EXAMPLE_LINES
        if is_long and schema and properties.build_table(schema).rows:
            self.is_shortened = True
        else:
            yield Block("paragraph", rows=[[[Run("Example", is_italic=True)]]], keeps_with_next=True)
            yield build_code(example)

    def write_appendix(self) -> Iterator[Block]:
        if self.types.tables:
            yield build_heading(1, "Data types")
        for name, table in sorted(self.types.tables.items()):
            yield build_paragraph(name, is_caption=True)
            yield from self._write_table(table)
        if self.is_shortened:
            yield build_paragraph(SHORTENED)

    def _write_table(self, table: Table) -> Iterator[Block]:
        head = [to_cell(label) for label in ("Field", "Type", "Description")]
        yield from build_table(head, [self._build_row(row) for row in table.rows])
        if table.is_cut:
            yield build_paragraph("The schema has more fields than are printed here.")

    def _build_row(self, row: Row) -> list[Cell]:
        name = to_cell("\N{EM SPACE}" * row.depth + row.name)
        type_ = [*to_cell(row.type), *([Run(", required", is_bold=True)] if row.is_required else [])]
        limits = upper_first(row.range)
        return [name, type_, to_cell("\n".join(filter(None, (self._shorten(row.doc), limits))))]

    def _shorten(self, description: str) -> str:
        """In a long document, return only the first sentence, without Markdown."""
        if not self.may_shorten:
            return description.strip()
        first, *others = _SENTENCE_END.split(description.strip()[:2_000], maxsplit=2)
        if others and len(first.split()) < MIN_SENTENCE_WORDS:
            first = f"{first.rstrip('.')}. {others.pop(0)}"
        text = " ".join(_MARKDOWN.sub(lambda match: match[1] or "", first).split()).rstrip(".")
        self.is_shortened |= bool(others) or len(text) > MAX_DESCRIPTION_LENGTH
        if len(text) > MAX_DESCRIPTION_LENGTH:
            return text[:MAX_DESCRIPTION_LENGTH].rpartition(" ")[0] + "…"
        return f"{text}." if text else ""
