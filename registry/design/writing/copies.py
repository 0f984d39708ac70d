"""Puts other systems into the copy of a record."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..record import DesignRecord, addresses, documents
from ..record.contracts import BaseUrl
from ..record.references import Reference, list_address_owners, list_references
from ..record.system_names import SystemNames
from .renames import rename_systems


def replace_parties(
    record: DesignRecord, new_parties: Sequence[dict[str, str]], catalog: Mapping[str, str]
) -> dict[str, Any]:
    """Return the record's document with new parties. Each takes the place of the first party with its role.

    The addresses and consumer groups of a replaced system are left out, because services would otherwise call it, or
    take its messages. `catalog` has the names of systems by their slugs.
    """
    parties = documents.dump(record).get("parties", [])
    roles = [party.get("role") for party in parties]
    new_slugs = {}
    for party in new_parties:
        if party["role"] not in roles:
            parties.append(party)
            continue
        index = roles.index(party["role"])
        old_slug = parties[index].get("system")
        if old_slug != party["system"]:
            parties[index] = party
            if old_slug:
                new_slugs[old_slug] = party["system"]
    names = SystemNames(record, catalog)
    copy = rename_systems(record, names, new_slugs)
    for reference in reversed([*list_addresses(record, names, new_slugs), *list_groups(names, new_slugs)]):
        copy = _leave_out(copy, reference)
    document: dict[str, Any] = documents.dump(copy)
    if parties:
        document["parties"] = parties
    return document


def list_addresses(record: DesignRecord, names: SystemNames, systems: Collection[str]) -> list[Reference]:
    """Return the values that are addresses of these systems, such as their URLs."""
    references = list_references(record, "address_of")
    return [
        address
        for address in references
        if set(map(names.find, list_address_owners(record, address))).intersection(systems)
    ]


def list_groups(names: SystemNames, systems: Collection[str]) -> list[Reference]:
    groups = [reference for reference in names.references if reference.meaning.names_system == "group"]
    return [group for group in groups if names.identify(group) in systems]


def _leave_out(record: DesignRecord, reference: Reference) -> DesignRecord:
    """Return the record without this value. A base URL takes its whole row with it."""
    address, content = reference.address, None
    if isinstance(reference.parts[-1], BaseUrl):
        address = address.rpartition(".")[0]
    parent, _, step = address.rpartition(".")
    if step.isdigit():
        entries = addresses.get(record, parent)
        address, content = parent, entries[: int(step)] + entries[int(step) + 1 :]
    changed: DesignRecord = addresses.replace(record, address, content)
    return changed
