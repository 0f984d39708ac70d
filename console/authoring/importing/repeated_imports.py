"""When a file is imported into a draft again, distinguishes the file's changes from people's edits."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from registry.design.merge import Side
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import InvalidRecord
from registry.formats import importers
from registry.formats.importers.moved_urls import align_environments, list_successor_urls
from registry.models import Description, Revision

Values = dict[str, Any]


@dataclass(slots=True)
class PreviousImports:
    aligned: Values
    """The new document, whose servers have the environments of those that they replace."""
    documents: list[Values] = field(default_factory=list)
    moved_urls: set[str] = field(default_factory=set)
    """The new URLs of servers whose environment someone has already chosen."""
    take: dict[str, Side] = field(default_factory=dict)


def follow_previous_imports(
    draft: Revision | None, parsed: importers.ImportResult, document: Values
) -> PreviousImports:
    """Servers keep their environments, and values that no one has edited follow the file."""
    previous = PreviousImports(document)
    if draft is None:
        return previous
    for stored in _load_previous_documents(draft, parsed, document):
        current = documents.dump(draft.record)
        earlier, previous.aligned = align_environments(current, stored, previous.aligned)
        previous.documents.append(earlier)
        previous.moved_urls.update(list_successor_urls(current, earlier, previous.aligned))
        previous.take = _choose_unedited(current, earlier, previous.aligned) | previous.take
    return previous


def _load_previous_documents(draft: Revision, parsed: importers.ImportResult, document: Values) -> list[Values]:
    """Return what was imported from the descriptions that this import replaces."""
    if not parsed.descriptions:
        return []
    names = [contract.get("name") for contract in document.get("contracts", [])]
    names += [description.name for description in parsed.descriptions if "contracts" not in description.document]
    return list(Description.objects.for_revision(draft).filter(name__in=names).values_list("document", flat=True))


def _choose_unedited(current: Values, previous: Values, incoming: Values) -> dict[str, Side]:
    """Choose the file's value wherever the draft still has that of the previous file."""
    try:
        changes = importers.merge(previous, incoming).conflicts
    except InvalidRecord:
        return {}
    previous_values = {change.path: change.mine for change in changes}
    conflicts = importers.merge(current, incoming).conflicts
    return {conflict.path: "theirs" for conflict in conflicts if previous_values.get(conflict.path) == conflict.mine}


def drop_catalog_details(
    document: Values, draft: DesignRecord | None, systems: Mapping[str, Mapping[str, str]]
) -> None:
    """The catalog's team and contact only fill gaps. In a conflict, they would pass for values of the file."""
    if draft is None:
        return
    draft_parties = {party.system: party for party in draft.parties}
    for party in document.get("parties", []):
        for name in systems.get(party["system"], {}):
            if getattr(draft_parties.get(party["system"]), name, None):
                del party[name]
