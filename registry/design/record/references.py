"""Finds the values that name a system or a topic, or are a system's address, by what their fields declare.

*Address* has two meanings here. `Reference.address` is a place in the record, by positions. The address *of a system*
is a value, such as its URL.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Literal

from . import DesignRecord, addresses, pointers
from .base import Part, Slug, get_meaning
from .documents import get_part_type
from .meanings import Meaning

Mark = Literal["names_system", "refers_to", "address_of"]
"""An attribute of `Meaning`. A field has the mark if its declaration sets that attribute."""


@dataclass(frozen=True, slots=True)
class Reference:
    """A stated value. Each entry of a list of names is one."""

    text: str
    field: str
    parts: tuple[Part, ...]
    """From the record down to the part that has the field."""
    address: str
    """Its place by positions, such as `contracts.0.provider`."""
    pointer: str

    @property
    def meaning(self) -> Meaning:
        return get_meaning(type(self.parts[-1]), self.field)

    @property
    def section(self) -> str:
        return pointers.get_section(self.pointer)

    @property
    def is_slug(self) -> bool:
        """Whether the field only takes the catalog's slugs, and no free text."""
        return _takes_slugs(type(self.parts[-1]), self.field)


def list_references(record: DesignRecord, mark: Mark) -> list[Reference]:
    """Return the stated values of all fields with this mark."""
    return list(_iter_references((record,), mark, "", ""))


def _iter_references(parts: tuple[Part, ...], mark: Mark, part_address: str, part_pointer: str) -> Iterator[Reference]:
    for field in _list_fields_towards(type(parts[-1]), mark):
        content = getattr(parts[-1], field)
        if not content:
            continue
        address, pointer = addresses.join(part_address, field), pointers.join(part_pointer, field)
        if isinstance(content, str):
            yield Reference(content, field, parts, address, pointer)
        elif isinstance(content, Part):
            yield from _iter_references((*parts, content), mark, address, pointer)
        elif isinstance(content[0], Part):
            for index, step in enumerate(pointers.list_item_steps(content)):
                yield from _iter_references((*parts, content[index]), mark, f"{address}.{index}", pointer + step)
        else:
            for index, text in enumerate(content):
                yield Reference(text, field, parts, f"{address}.{index}", pointer)


@cache
def _list_fields_towards(part: type[Part], mark: Mark) -> tuple[str, ...]:
    """Return the fields that have the mark or lead to it, so that thousands of operations are never visited."""
    names = []
    for name, info in part.model_fields.items():
        inner = get_part_type(info.annotation)
        if getattr(get_meaning(part, name), mark) or (inner and _list_fields_towards(inner, mark)):
            names.append(name)
    return tuple(names)


@cache
def _takes_slugs(part: type[Part], field: str) -> bool:
    return Slug in getattr(part.model_fields[field].annotation, "__args__", ())


def list_address_owners(record: DesignRecord, address: Reference) -> list[str]:
    """Return the systems that an address, such as a URL, belongs to.

    Its row, such as its contract or event, names them. If the row names none, they are the parties on that side.
    """
    role = address.meaning.address_of
    if role == "step" and "://" not in address.text:
        # An action without a host fits another service too.
        return []
    # Only the items of lists have a `KEY`, so this is the outermost item around the value.
    row = next(part for part in address.parts if part.KEY)
    names = _iter_references((row,), "names_system", "", "")
    owners = [name.text for name in names if name.meaning.names_system == role]
    if owners or role in ("party", "step"):
        return owners
    side = "consumer" if role in ("consumer", "reader") else "provider"
    return [party.system for party in record.parties if party.system and party.role == side]


def rename(record: DesignRecord, references: Iterable[Reference], new_names: Mapping[str, str]) -> DesignRecord:
    for reference in references:
        if reference.text in new_names:
            record = addresses.replace(record, reference.address, new_names[reference.text])
    return record
