"""The operations that are ticked in the import of a GraphQL schema."""

from collections.abc import Collection

from console.authoring.importing import matching
from registry.design.definitions.graphql_operations import complete_operation
from registry.design.record import DesignRecord, pointers
from registry.formats.importers import ImportResult
from registry.models import Description, Revision


def recall_ticks(draft: Revision, parsed: ImportResult) -> tuple[str, ...]:
    """Return the operations that the draft lists, or none if they are simply all of the last file."""
    name = matching.find_target_contract(parsed.document, draft.record)
    titles = _map_titles(draft.record, name)
    stored = Description.objects.for_revision(draft).filter(name=name, format="graphql").first()
    if stored and not stored.options.get("only"):
        if len(titles) == len(stored.document["contracts"][0].get("operations", ())):
            return ()
    return tuple(dict.fromkeys(titles.values()))


def list_unticked(record: DesignRecord, parsed: ImportResult, contract_name: str, ticks: Collection[str]) -> set[str]:
    """Return the pointers of the listed operations that the file offers, and that aren't ticked."""
    if parsed.format != "graphql" or not ticks:
        return set()
    unticked = {group.name for group in parsed.groups}.difference(ticks)
    return {pointer for pointer, title in _map_titles(record, contract_name).items() if title in unticked}


def list_boxes(parsed: ImportResult, ticks: Collection[str]) -> list[tuple[str, bool]]:
    """Return each operation and whether the file has it, the ticked ones first."""
    offered = dict.fromkeys(group.name for group in parsed.groups)
    return [(title, title in offered) for title in dict.fromkeys([*ticks, *offered])]


def _map_titles(record: DesignRecord, contract_name: str) -> dict[str, str]:
    titles = {}
    for contract in record.contracts:
        if contract.name != contract_name:
            continue
        for step, operation in zip(pointers.list_item_steps(contract.operations), contract.operations, strict=True):
            if title := complete_operation(contract, operation).graphql_title:
                titles[f"contracts{pointers.format_key_step(contract_name)}.operations{step}"] = title
    return titles
