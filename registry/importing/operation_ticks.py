"""The operations, channels or services that the preview of an import offers, and those that are ticked.

A tick is the `selector` of an offer, such as the method and path of an operation.
"""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from registry.design.change_sets.apis import format_route
from registry.design.definitions.graphql_operations import complete_operation
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.contracts import Operation
from registry.importers import ImportResult
from registry.importers.base import Offer
from registry.importers.pairing import pair_items
from registry.importing import matching
from registry.models import Description

Values = dict[str, Any]
MAX_LISTED = 10_000
MAX_OPEN = 6
"""Up to this number of operations, no group is folded."""
NOUNS = {"asyncapi": "channels", "proto": "services"}


@dataclass(frozen=True, slots=True)
class TickGroup:
    title: str
    offers: list[Offer]
    ticked_count: int


@dataclass(frozen=True, slots=True)
class Choice:
    """The offers of a file, in groups. Without a tick, the whole file is imported, and a later file may add to it."""

    noun: str
    groups: list[TickGroup]
    total: int
    is_required: bool
    """Whether the whole file doesn't fit into a record."""

    @property
    def ticked_count(self) -> int:
        return sum(group.ticked_count for group in self.groups)

    @property
    def is_short(self) -> bool:
        return self.total <= MAX_OPEN

    @property
    def unlisted_count(self) -> int:
        return max(self.total - MAX_LISTED, 0)


def build_choice(parsed: ImportResult, ticks: Collection[str], *, had_ticks: bool) -> Choice | None:
    """Return None if the file leaves nothing to choose."""
    offers = {offer.selector: offer for offer in parsed.offers}
    lost_offers = []
    for tick in ticks if parsed.format == "graphql" else ():
        if tick not in offers:
            lost_offers.append(Offer(selector=tick, name=tick, is_selected=True, group="Not in this file"))
    if len(offers) + len(lost_offers) < 2 and not had_ticks:
        return None
    offers_by_title: dict[str, list[Offer]] = {}
    for offer in [*lost_offers, *list(offers.values())[:MAX_LISTED]]:
        offers_by_title.setdefault(offer.group, []).append(offer)
    groups = []
    for title, members in offers_by_title.items():
        groups.append(TickGroup(title, members, sum(offer.is_selected for offer in members) if ticks else 0))
    return Choice(NOUNS.get(parsed.format, "operations"), groups, len(offers), _is_too_many(parsed.offers))


def selects_too_many(parsed: ImportResult) -> bool:
    return _is_too_many([offer for offer in parsed.offers if offer.is_selected])


def _is_too_many(offers: Collection[Offer]) -> bool:
    counts = Counter(offer.contract for offer in offers)
    return max(counts.values(), default=0) > MAX_LIST_LENGTH


def overfills(draft: Values, imported: Values) -> bool:
    """Whether the two together have more operations in a contract, or more topics, than a record takes."""
    lists = [[*draft.get("topics", []), *imported.get("topics", [])]]
    operations: dict[str, list[Values]] = {}
    for contract in (*draft.get("contracts", []), *imported.get("contracts", [])):
        operations.setdefault(contract.get("name"), []).extend(contract.get("operations", []))
    return any(len({row.get("name") for row in rows}) > MAX_LIST_LENGTH for rows in (*lists, *operations.values()))


def recall_ticks(record: DesignRecord, parsed: ImportResult, previous: list[Description]) -> tuple[str, ...]:
    """Return the choice of the last import. `parsed` is the whole new file."""
    stored = next((description for description in previous if description.format == parsed.format), None)
    last_ticks = tuple(stored.options.get("only", ())) if stored else ()
    if parsed.format != "graphql":
        return follow_moved(last_ticks, stored.document, parsed) if stored else ()
    used = list_used(record, parsed)
    if stored and not last_ticks:
        if len(used) == len(stored.document["contracts"][0].get("operations", ())):
            return ()
    return used


def follow_moved(ticks: tuple[str, ...], last_document: Values, new_import: ImportResult) -> tuple[str, ...]:
    """Return the ticks of the last import, with the new routes of the operations that the provider has moved."""
    if not ticks:
        return ticks
    selectors = {offer.selector for offer in new_import.offers}
    new_ticks = dict.fromkeys(ticks)
    last, new = (_list_operations(document) for document in (last_document, new_import.document))
    for origin, position in pair_items(last, new).items():
        last_route, route = format_route(last[origin]), format_route(new[position])
        if route != last_route and route in selectors:
            new_ticks.pop(last_route, None)
            new_ticks[route] = None
    return tuple(new_ticks)


def _list_operations(document: Values) -> list[Operation]:
    return [operation for contract in documents.parse_stored(document).contracts for operation in contract.operations]


def list_used(record: DesignRecord, parsed: ImportResult) -> tuple[str, ...]:
    """Return the ticks of what the draft already has."""
    name = matching.find_target_contract(parsed, record)
    if parsed.format == "graphql":
        return tuple(dict.fromkeys(_map_titles(record, name).values()))
    used = {topic.name for topic in record.topics}
    for contract in record.contracts:
        used.update(f"{operation.method} {operation.webhook or operation.path}" for operation in contract.operations)
    return tuple(offer.selector for offer in parsed.offers if offer.selector in used)


def list_unticked(record: DesignRecord, parsed: ImportResult, contract_name: str, ticks: Collection[str]) -> set[str]:
    """Return the pointers of the listed GraphQL operations that the file offers, and that aren't ticked."""
    if parsed.format != "graphql" or not ticks:
        return set()
    unticked = {group.name for group in parsed.groups}.difference(ticks)
    return {pointer for pointer, title in _map_titles(record, contract_name).items() if title in unticked}


def _map_titles(record: DesignRecord, contract_name: str) -> dict[str, str]:
    titles = {}
    for contract in record.contracts:
        if contract.name != contract_name:
            continue
        for step, operation in zip(pointers.list_item_steps(contract.operations), contract.operations, strict=True):
            if title := complete_operation(contract, operation).graphql_title:
                titles[f"contracts{pointers.format_key_step(contract_name)}.operations{step}"] = title
    return titles
