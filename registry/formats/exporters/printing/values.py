"""Writes the fields of any part in words, so that a new field of the record is printed without further code."""

from collections.abc import Collection, Iterator, Sequence

from registry.design.fields.specs import get_specs
from registry.design.record import pointers
from registry.design.record.base import Part, holds_parts

from ..markdown import Material
from .blocks import Block, build_pairs, build_paragraph, build_table, to_cell, under_heading

MAX_TABLE_COLUMNS = 7


class ValueWriter:
    def __init__(self, material: Material) -> None:
        self.names = {"systems": material.system_names, "teams": material.team_names}

    def list_pairs(self, part: Part, skip: Collection[str] = ()) -> list[tuple[str, str]]:
        """Return the labels and values of the part's own fields, without source texts."""
        pairs = []
        for spec in get_specs(type(part)):
            if not spec.part and not spec.language and spec.name not in skip:
                text = spec.format_value(getattr(part, spec.name), self.names.get(spec.suggestions))
                pairs.append((spec.label, text))
        return pairs

    def write_part(self, part: Part, skip: Collection[str] = ()) -> Iterator[Block]:
        """Yield the part's own fields, then each group and list in it below a caption."""
        yield from build_pairs(self.list_pairs(part, skip))
        for field in get_specs(type(part)):
            value = getattr(part, field.name)
            if field.name not in skip and holds_parts(value):
                content = self.write_part(value) if isinstance(value, Part) else self.write_list(value)
                yield from under_heading(build_paragraph(field.heading, is_caption=True), content)

    def write_list(self, parts: Sequence[Part], skip: Collection[str] = ()) -> Iterator[Block]:
        """Yield one table, or if the items have too many fields, one table for each."""
        rows = [self.list_pairs(part, skip) for part in parts]
        used_columns = {label for pairs in rows for label, text in pairs if text}
        is_nested = any(holds_parts(value) for part in parts for value in vars(part).values())
        if is_nested or len(used_columns) > MAX_TABLE_COLUMNS:
            yield from (block for part in parts for block in build_pairs(self._list_all_pairs(part)))
        elif rows:
            head = [to_cell(label) for label, _ in rows[0]]
            yield from build_table(head, [[to_cell(text) for _, text in pairs] for pairs in rows])

    def _list_all_pairs(self, part: Part) -> Iterator[tuple[str, str]]:
        """Yield the values at all levels, each with the title of its group."""
        for pointer, inner in pointers.walk(part):
            for label, text in self.list_pairs(inner):
                yield f"{inner.TITLE}: {label[:1].lower()}{label[1:]}" if pointer else label, text
