"""Finds the earlier import that a file replaces, with its content and its answers."""

from collections.abc import Mapping
from typing import Any

from registry import importers
from registry.design.record import DesignRecord, documents
from registry.importers import updates
from registry.models import Description, Revision

Values = dict[str, Any]


def load_previous(draft: Revision | None, parsed: importers.ImportResult, contract_name: str) -> list[Description]:
    """Return the stored descriptions that this import replaces. `contract_name` is the contract that it goes into."""
    if draft is None or not parsed.descriptions:
        return []
    stored = {description.name: description for description in Description.objects.for_revision(draft)}
    contract_names = {contract.name for contract in draft.record.contracts}
    previous = []
    for description in parsed.descriptions:
        name = description.name
        if (
            contract_name
            and "contracts" in description.document
            and (contract_name in stored or name in contract_names)
        ):
            # Otherwise someone has renamed the contract, and its description still has the file's name.
            name = contract_name
        if name in stored:
            previous.append(stored[name])
    return previous


def recall_answer(previous: list[Description], name: str) -> str:
    return next((description.options[name] for description in previous if description.options.get(name)), "")


def join_documents(previous: list[Description], contract_name: str) -> Values:
    return updates.select_sections(updates.rename_contract(stored.document, contract_name) for stored in previous)


def drop_unchanged_sections(document: Values, previous: list[Description]) -> Values:
    """Leave out the overview and the monitoring if the last import had the same.

    A description only proposes a purpose and tracing headers. The same proposal isn't made twice.
    """
    changed = dict(document)
    for section in ("overview", "monitoring"):
        if any(stored.document.get(section) == document.get(section) for stored in previous):
            changed.pop(section, None)
    return changed


def keep_listed_operations(old: Values, record: DesignRecord) -> Values:
    """Return the last import without the operations that the record no longer lists.

    They then count as new, so that a tick brings back a GraphQL operation that someone has deleted.
    """
    listed = {operation.operation_id for contract in record.contracts for operation in contract.operations}
    contracts = []
    for contract in documents.parse_stored(old).contracts:
        operations = tuple(operation for operation in contract.operations if operation.operation_id in listed)
        contracts.append(documents.dump(contract.model_copy(update={"operations": operations})))
    return old | {"contracts": contracts}


def drop_catalog_details(
    document: Values, draft: DesignRecord | None, systems: Mapping[str, Mapping[str, str]]
) -> None:
    """Remove a party's team and contact from the document where the draft has its own.

    The catalog's team and contact only fill gaps. In a conflict, they would pass for values of the file.
    """
    if draft is None:
        return
    draft_parties = {party.system: party for party in draft.parties}
    for party in document.get("parties", []):
        for name in systems.get(party["system"], {}):
            if getattr(draft_parties.get(party["system"]), name, None):
                del party[name]
