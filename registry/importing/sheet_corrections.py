"""Finds the drafts that an earlier sheet or catalog made, that no one has touched, and that a new file would change."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from registry.access import permissions
from registry.design import diff
from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.importers.sheets import NewIntegration, SheetContents
from registry.importing.sheet_matching import IMPORT_KINDS, has_same_sides, is_read_otherwise
from registry.models import Event, Person, Revision

FORMAT = "landscape"


@dataclass(frozen=True, slots=True)
class Correction:
    draft: Revision
    document: dict[str, Any]
    sections: list[str]
    """The sections of the record that change."""


def find_corrections(contents: SheetContents, drafts: Mapping[str, Revision], *, by: Person) -> dict[str, Correction]:
    """Return the corrections by the row's slug. `drafts` has the version that each row was matched with."""
    untouched = _filter_untouched({draft.integration.slug for draft in drafts.values() if draft.may_change})
    corrections = {}
    for slug, draft in drafts.items():
        new = contents.integrations[slug]
        if draft.integration.slug not in untouched or new.descriptions or not all(new.parties.values()):
            continue
        # If its type was known, a draft in the opposite direction is another integration.
        if draft.integration.slug != slug and draft.record.overview.type and not has_same_sides(draft, new):
            continue
        # A row that doesn't tell its direction can't correct a draft that knows it.
        if draft.record.overview.type and is_read_otherwise(draft, new):
            continue
        document = _build_document(draft, new)
        try:
            changes = diff.compare(draft.record, documents.parse(document))
        except InvalidRecord as error:
            contents.note(new.place, f"{new.name} can't be corrected: {error.problems[0].message}.")
            continue
        if changes and permissions.may_edit(by, draft.integration):
            corrections[slug] = Correction(draft, document, list(dict.fromkeys(change.section for change in changes)))
    return corrections


def _filter_untouched(slugs: set[str]) -> set[str]:
    """Keep the integrations whose whole history consists of such imports."""
    # The mark *running* stands outside the record, and the import itself sets it.
    events = Event.objects.exclude(kind="integration.running_set")
    other_events = events.filter(chain__in=slugs).exclude(kind__in=IMPORT_KINDS)
    touched = set(other_events.order_by().values_list("chain", flat=True).distinct())
    created = set()
    for event in events.filter(chain__in=slugs - touched):
        if event.details.get("imported", {}).get("format") != FORMAT:
            touched.add(event.chain)
        elif event.kind == IMPORT_KINDS[0]:
            created.add(event.chain)
    return created - touched


def _build_document(draft: Revision, new: NewIntegration) -> dict[str, Any]:
    """Return the corrected document.

    What the new file doesn't mention stays, unless it depends on sides or a type that have changed.
    """
    old = draft.document
    overview = old.get("overview", {}) | new.document.get("overview", {})
    old_parties = {party.get("system"): party for party in old.get("parties", [])}
    parties = [old_parties.get(system, {}) | {"system": system, "role": role} for system, role in new.parties.items()]
    document = new.document | {"overview": overview, "parties": parties}
    if has_same_sides(draft, new) and overview.get("type") == draft.record.overview.type:
        old_contracts = {contract.get("name"): contract for contract in old.get("contracts", [])}
        if contracts := document.get("contracts"):
            document["contracts"] = [
                _overlay(old_contracts.get(contract["name"], {}), contract) for contract in contracts
            ]
        return _overlay(old, document)
    return document


def _overlay(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    part = dict(old)
    for name, content in new.items():
        part[name] = _overlay(old.get(name, {}), content) if isinstance(content, dict) else content
    return part
