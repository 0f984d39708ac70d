"""A short summary of what a record states."""

from dataclasses import dataclass
from typing import Any

from registry.design.fields.specs import get_spec
from registry.design.record import SECTIONS, DesignRecord, addresses


@dataclass(frozen=True, slots=True)
class SectionOutline:
    """A short summary of one section: the number of stated fields, and the names of its items."""

    section: str
    label: str
    filled: int
    names: tuple[str, ...]


def build_outline(record: DesignRecord) -> list[SectionOutline]:
    """Summarize the stated sections of a record for a first-time reader."""
    return [line for section in SECTIONS if (line := _outline_section(section, getattr(record, section))).filled]


def _outline_section(section: str, value: Any) -> SectionOutline:
    items = value if isinstance(value, tuple) else ()
    names = tuple(part.item_key for part in items if part.item_key)
    return SectionOutline(
        section, get_spec(DesignRecord, section).heading, len(list(addresses.iter_stated(value))), names
    )
