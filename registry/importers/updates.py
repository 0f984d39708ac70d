"""Updates a record that people have edited from a newer file. The console, `sync` and followed URLs all use this."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from registry.design.diff.matching import match
from registry.design.merge import Conflict, Side
from registry.design.record import DesignRecord, addresses, documents, pointers
from registry.design.record.contracts import Contract
from registry.design.record.operation_policies import is_guard
from registry.design.record.ordering import Ordering
from registry.design.record.policy import OperationPolicy
from registry.design.writing.removals import remove_items
from registry.design.writing.renames import replace_names

from .base import Description, Sides
from .base_urls import PlacedUrl, UrlPlacer
from .event_answers import add_topic
from .keyless_writes import protect_contract
from .merging import Merger
from .system_guesses import apply_sides

Values = dict[str, Any]
SECTIONS = ("contracts", "events", "topics")
INTERFACE = frozenset({"operations", "definition", "data_schema", "avro_schema", "proto_schema"})
"""Fields in which a description is preferred to an edit."""
REPLACED = "the value of the description replaces an edit"


@dataclass(frozen=True, slots=True, kw_only=True)
class Decisions:
    """What a person has decided about an update. In a conflict, "mine" is the record and "theirs" the file."""

    take: Mapping[str, Side] = field(default_factory=dict)
    """By pointer, the side that wins a conflict."""
    removed: Collection[str] = ()
    """The pointers of the items to remove, among those that the file has dropped."""
    environments: Mapping[str, str] = field(default_factory=dict)
    """The environment chosen for each base URL."""
    prefers_file: bool = False
    """Decides the other conflicts: the file wins in its interface, and what it has dropped is removed."""

    def choose(self, conflict: Conflict) -> Side:
        if conflict.path in self.take:
            return self.take[conflict.path]
        steps = pointers.split(conflict.path)
        is_interface = "policy" not in steps and not INTERFACE.isdisjoint(steps)
        is_authors_own = steps[-1] == "name" or steps[-1].startswith("[")
        return "theirs" if self.prefers_file and is_interface and not is_authors_own else "mine"


PREFER_FILE = Decisions(prefers_file=True)


@dataclass(frozen=True, slots=True, kw_only=True)
class Update:
    document: Values
    conflicts: list[Conflict]
    dropped: list[str]
    """The pointers of the record's items that only the earlier file had."""
    overwritten: list[str]
    """The pointers of the edits that the file replaces."""
    urls: list[PlacedUrl]

    def describe_conflicts(self) -> list[str]:
        sentences = [f"{pointer}: {REPLACED}." for pointer in self.overwritten]
        for conflict in self.conflicts:
            if conflict.mine is None and conflict.path.endswith("]"):
                sentences.append(f"{conflict.path}: changed in the description, but is no longer in the record.")
            elif conflict.path not in self.overwritten and not conflict.path.endswith(".name"):
                sentences.append(f"{conflict.path}: differs from the description, and is kept.")
        return sentences


def apply_update(
    record: Values, old: Values, new: Values, decisions: Decisions, environments: Collection[str] | None = None
) -> Update:
    """Apply what changed from `old` to `new`. `old` is empty the first time, and then nothing is removed.

    `environments` are those of the catalog. The result may be too large for a record.
    """
    current, before, after = map(documents.parse_stored, (record, old, new))
    before, after = _follow_authors_names(current, before, after)
    placer = UrlPlacer(decisions.environments, environments)
    before, after = _place_urls(current, before, after, placer)
    current = placer.drop_declined(current)
    merger = Merger(decisions.choose)
    merged = merger.merge(current, before, after)
    dropped = merger.dropped
    removals = [item for item in dropped if decisions.prefers_file or item.path in decisions.removed]
    overwritten = [item.path for item in removals if item.mine != item.base]
    if removals:
        remaining = remove_items(current, [item.path for item in removals])
        overwritten += _list_lost_settings(current, remaining)
        merged = Merger(decisions.choose).merge(remaining, before, after)
    overwritten += [conflict.path for conflict in merger.conflicts if decisions.choose(conflict) == "theirs"]
    return Update(
        document=documents.dump(merged),
        conflicts=merger.conflicts,
        dropped=[item.path for item in dropped],
        overwritten=overwritten,
        urls=list(placer.urls.values()),
    )


def _list_lost_settings(record: DesignRecord, remaining: DesignRecord) -> list[str]:
    """Return the pointers of what people had set for the removed operations and topics."""
    remaining_pointers = {pointer for pointer, _ in pointers.walk(remaining)}
    lost = []
    for pointer, part in pointers.walk(record):
        is_setting = isinstance(part, Ordering) or (isinstance(part, OperationPolicy) and not is_guard(part))
        if is_setting and pointer not in remaining_pointers:
            lost.append(pointer)
    return lost


def apply_description(
    record: Values, old: Values, new: Values, decisions: Decisions, environments: Collection[str] | None = None
) -> Update:
    """Like `apply_update`, and then guard the changed contracts: a key and a write may come from either side."""
    update = apply_update(record, select_sections([old]), new, decisions, environments)
    described_names = {contract.get("name") for contract in new.get("contracts", [])}
    contracts = update.document.get("contracts", [])
    for position, contract in enumerate(contracts):
        if contract.get("name") in described_names or contract not in record.get("contracts", []):
            contracts[position] = protect_contract(contract)
    return update


def select_sections(described: Iterable[Values]) -> Values:
    """Return the contracts, events and topics of these documents. Of the rest, a description only proposes values."""
    sections: Values = {section: [] for section in SECTIONS}
    for document in described:
        for section, entries in sections.items():
            entries += [entry for entry in document.get(section, []) if entry not in entries]
    return sections


def _follow_authors_names(record: DesignRecord, old: DesignRecord, new: DesignRecord) -> list[DesignRecord]:
    """Give the contracts, events and topics of both files the names that people have given them in the record."""
    files = [old, new]
    for section in SECTIONS:
        own, earlier = getattr(record, section), getattr(old, section)
        file_names = {part.name for part in (*earlier, *getattr(new, section))}
        new_names = {}
        for index, origin in match(earlier, own).items():
            if own[index].name and own[index].name not in file_names:
                new_names[earlier[origin].name] = own[index].name
        patterns = [f"{section}.*.name", *(["events.*.topic", "topics.*.dead_letter"] if section == "topics" else [])]
        files = [replace_names(file, patterns, new_names) for file in files]
    return files


def _place_urls(
    record: DesignRecord, old: DesignRecord, new: DesignRecord, placer: UrlPlacer
) -> tuple[DesignRecord, DesignRecord]:
    own_contracts = {contract.name: contract for contract in record.contracts}
    origins = {contract.name: origin for origin, contract in enumerate(old.contracts)}
    for position, contract in enumerate(new.contracts):
        origin = origins.get(contract.name)
        earlier = Contract() if origin is None else old.contracts[origin]
        old_rows, new_rows = placer.place(own_contracts.get(contract.name, Contract()), earlier, contract)
        new = addresses.replace(new, f"contracts.{position}.base_urls", tuple(new_rows))
        if origin is not None:
            old = addresses.replace(old, f"contracts.{origin}.base_urls", tuple(old_rows))
    return old, new


def adapt_description(description: Description, guessed: Sides, sides: Sides, name: str = "") -> Description:
    """Return the description with the systems and the topic of an integration, and the name that it has there."""
    document = add_topic(apply_sides(description.document, guessed, sides, {}), description.options.topic, sides)
    options = replace(description.options, sides=sides)
    return replace(
        description, name=name or description.name, document=rename_contract(document, name), options=options
    )


def rename_contract(document: Values, name: str) -> Values:
    """Rename the first contract, and the contract of its webhooks."""
    contracts = document.get("contracts")
    if not name or not contracts:
        return document
    old = contracts[0].get("name")
    names = {old: name, f"{old}-webhooks": f"{name[:90]}-webhooks"}
    renamed = [contract | {"name": names.get(contract.get("name"), contract.get("name"))} for contract in contracts]
    notes = [dict(note) for note in document.get("notes", [])]
    for note in notes:
        if "about" in note:
            note["about"] = note["about"].replace(f"contracts[{old}]", f"contracts[{name}]")
    return document | {"contracts": renamed} | ({"notes": notes} if notes else {})


def apply_removal(record: Values, old: Values, others: list[Values]) -> Update:
    """Remove what a deleted description brought, except what the other descriptions bring too."""
    remaining = {}
    for section, entries in select_sections(others).items():
        names = {entry.get("name") for entry in entries}
        remaining[section] = [entry for entry in old.get(section, []) if entry.get("name") in names]
    return apply_description(record, old, remaining, PREFER_FILE)


def undo_removal(record: Values, old: Values, approved: Values) -> Values:
    """Bring back what a returning description once brought, with the values that people gave it in `approved`."""
    restored = dict(record)
    for section in SECTIONS:
        entries = restored[section] = list(record.get(section) or [])
        lost_names = {entry.get("name") for entry in old.get(section, [])} - {entry.get("name") for entry in entries}
        for position, entry in enumerate(approved.get(section, [])):
            if entry.get("name") in lost_names:
                entries.insert(position, entry)
    return restored
