"""Finds the stored description that an incoming one replaces, and those that a folder no longer brings."""

import posixpath
from collections.abc import Sequence
from typing import Any

from registry import importers
from registry.design.change_sets.apis import identify_route
from registry.design.record.contracts import Contract
from registry.models import Description, Revision

StoredByName = dict[str, Description]


def find_names(revision: Revision, incoming: Sequence[importers.Description], stored: StoredByName) -> list[str]:
    """Return the name that each description has in an integration. No two get the same one."""
    taken_names = {description.name for description in incoming}
    names = []
    for description in incoming:
        names.append(_find_name(revision, description, stored, taken_names - {description.name}))
        taken_names.add(names[-1])
    return names


def _find_name(
    revision: Revision, description: importers.Description, stored: StoredByName, taken_names: set[str]
) -> str:
    """Match by the name, the title, the main file, or the operations of a contract that was written by hand."""
    contracts = {
        contract["name"]: contract for contract in revision.document.get("contracts", []) if contract.get("name")
    }
    if description.name in stored or description.name in contracts:
        return description.name
    candidates = [row for row in stored.values() if row.format == description.format and row.name not in taken_names]
    if len(same_title := [row.name for row in candidates if row.title == description.title]) == 1:
        return same_title[0]
    if len(same_file := [row.name for row in candidates if _is_same_file(row, description)]) == 1:
        return same_file[0]
    handwritten_names = contracts.keys() - stored.keys() - taken_names
    alike = [name for name in handwritten_names if _fits_contract(description, contracts[name])]
    return str(alike[0]) if len(alike) == 1 else description.name


def _is_same_file(row: Description, description: importers.Description) -> bool:
    """Many APIs are called openapi.yaml, so such files must also share a part. A .proto is named after its subject."""
    if posixpath.basename(row.paths[0]) != posixpath.basename(next(iter(description.files))):
        return False
    return row.format == "proto" or not _list_parts(row.document).isdisjoint(_list_parts(description.document))


def _list_parts(document: dict[str, Any]) -> set[str]:
    """Return the routes and names of the operations, and the names of the events and topics."""
    contracts = document.get("contracts", [])
    operations = [call for contract in contracts for call in contract.get("operations", [])]
    parts = [*operations, *document.get("events", []), *document.get("topics", [])]
    return {part.get("name", "") for part in parts}.union(*map(_list_routes, contracts)) - {""}


def _fits_contract(description: importers.Description, contract: dict[str, Any]) -> bool:
    imported_contract = description.document.get("contracts", [{}])[0]
    if not imported_contract or contract.get("protocol") != imported_contract.get("protocol"):
        return False
    return not contract.get("operations") or not _list_routes(imported_contract).isdisjoint(_list_routes(contract))


def _list_routes(contract: dict[str, Any]) -> set[str]:
    return {identify_route(operation) for operation in Contract.model_validate(contract).operations if operation.path}


def list_deleted(incoming: Sequence[importers.Description], stored: StoredByName) -> list[Description]:
    """Return the stored descriptions that came from the same folder as these, and are no longer in it."""
    if incoming[0].archive_name == "":
        return []
    names = {description.name for description in incoming}
    formats = {description.format for description in incoming}
    replaced = [row for row in stored.values() if row.name in names]
    archive_names = {incoming[0].archive_name, *(row.options.get("archive") for row in replaced)} - {""}

    def is_from_folder(row: Description) -> bool:
        if row.options.get("archive") is None:
            # Release 0.3.0 didn't record where a description came from.
            return row.format in formats and (bool(replaced) or None in archive_names)
        return row.options["archive"] in archive_names

    return [row for row in stored.values() if row.name not in names and is_from_folder(row)]
