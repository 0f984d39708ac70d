"""Tells what a file changes from what people have changed, when it is imported into a draft."""

from collections.abc import Mapping
from typing import Any

from registry.design.merge import Side
from registry.design.record import DesignRecord
from registry.design.record.findings import InvalidRecord
from registry.formats import importers
from registry.models import Description, Revision

Values = dict[str, Any]


def load_previous_documents(draft: Revision, parsed: importers.ImportResult, document: Values) -> list[Values]:
    """Return what was imported from the descriptions that this import replaces."""
    if not parsed.descriptions:
        return []
    names = [contract.get("name") for contract in document.get("contracts", [])]
    names += [description.name for description in parsed.descriptions if "contracts" not in description.document]
    return list(Description.objects.for_revision(draft).filter(name__in=names).values_list("document", flat=True))


def choose_unedited(current: Values, previous: Values, incoming: Values) -> dict[str, Side]:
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
