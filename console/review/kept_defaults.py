"""What an author accepts by submitting without having typed it: the SDKs' fallbacks, and the defaults of 0.6.0."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from registry.design.record import DesignRecord, addresses
from registry.design.record.durations import format_ms
from registry.design.record.policy import FALLBACK_TIMEOUTS_MS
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


def list_fallbacks(record: DesignRecord) -> Iterator[tuple[str, list[str]]]:
    """Yield each contract that has blank timeouts, with the values that the SDKs use instead."""
    for contract in record.contracts:
        fallbacks = []
        for name, fallback_ms in FALLBACK_TIMEOUTS_MS.items():
            if getattr(contract.policy.timeouts, name) is None:
                fallbacks.append(f"{name.removesuffix('_ms')} {format_ms(fallback_ms)}")
        if fallbacks and contract.traits.is_call:
            yield contract.name or "A contract", fallbacks
