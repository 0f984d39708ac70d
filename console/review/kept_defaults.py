"""What an author accepts by submitting without having typed it: the defaults of 0.6.0."""

from collections.abc import Collection
from dataclasses import dataclass, field

from registry.design.record import addresses
from registry.document.nodes import Node


@dataclass(frozen=True, slots=True)
class DefaultBlock:
    title: str
    is_live: bool
    rows: dict[str, list[str]] = field(default_factory=dict)
    """The labelled values of each row or group, by its address."""


def list_default_blocks(root: Node, defaults: Collection[str]) -> list[DefaultBlock]:
    blocks: dict[str, DefaultBlock] = {}
    for address in addresses.iter_stated(root.stored):
        if address not in defaults:
            continue
        node = root.descend(address)
        assert node.parent is not None
        is_live = ".policy." in address or ".idempoten" in address
        block = blocks.setdefault(node.block_path, DefaultBlock(node.block_path, is_live))
        label = node.label_in_block if is_live else node.label
        block.rows.setdefault(node.parent.address, []).append(f"{label}: {node.spec.format_value(node.stored)}")
    return list(blocks.values())
