"""*Insert the usual values…*: what a block shows before the click, and the edit that inserts exactly that."""

import zlib
from dataclasses import dataclass
from typing import Any

from registry.design.record import addresses
from registry.design.skeletons.usual import Offer, build_offer
from registry.design.writing.identities import Identities
from registry.document.nodes import Node
from registry.document.pickers import Names
from registry.document.wording import format_value


@dataclass(frozen=True, slots=True)
class BlockOffer:
    block: Node
    offer: Offer
    names: Names

    @property
    def checksum(self) -> str:
        """The button sends this checksum, so that only the values that were shown can be inserted."""
        return f"{zlib.crc32(ascii(self.offer.content).encode()):x}"

    def build_preview(self) -> Node:
        content = addresses.parse_at(self.block.address, self.offer.content)
        preview = type(self.block)(self.block.spec, content, self.block.parent, self.block.index)
        # The draft's identities are those of its own rows, which may be fewer.
        preview.identities = Identities()
        return preview

    @property
    def table(self) -> list[list[str]]:
        """The headings and the rows, without empty columns. Nothing for a block that is no table."""
        if self.block.spec.kind != "items":
            return []
        columns = []
        for cells in zip(*self.build_preview(), strict=True):
            texts = [format_value(cell, self.names) for cell in cells]
            if any(texts):
                columns.append([cells[0].label, *texts])
        return [list(row) for row in zip(*columns, strict=True)]

    @property
    def pairs(self) -> list[tuple[str, list[str]]]:
        """Each field's label with its value, or with one line for each row."""
        pairs = []
        for node in self.build_preview():
            if node.is_value and node.stored not in (None, ()):
                pairs.append((node.label, [format_value(node, self.names)]))
            elif node.spec.kind == "items" and node.stored:
                pairs.append((node.label, [self._format_row(row) for row in node]))
        return pairs

    def _format_row(self, row: Node) -> str:
        return ": ".join(format_value(cell, self.names) for cell in row if cell.stored is not None)


def find_offer(block: Node, slug: str, names: Names) -> BlockOffer | None:
    offer = build_offer(block, slug)
    if offer is None:
        return None
    if block.spec.name == "errors" and block.parent and block.parent.stored.provider in names.external_systems:
        # The template's codes are a convention among our own systems, which another company doesn't follow.
        for row in offer.content:
            row.pop("code", None)
    return BlockOffer(block, offer, names)


def insert(node: Node, content: Any) -> None:
    """Write plain data into the nodes. A row goes into the one with its name, if there is one."""
    if node.is_value:
        node.stored = addresses.parse_at(node.address, content)
    elif node.spec.kind == "group":
        for name, plain in content.items():
            insert(node[name], plain)
    else:
        rows_by_key = {row.stored.full_key: row for row in node if row.stored.full_key}
        for fields in content:
            row = rows_by_key.get(node.spec.inner.model_construct(**fields).full_key)
            if row is None:
                row = node.build_row()
                node.set_rows([*node, row])
            insert(row, fields)
