"""API descriptions that come with a record's file. With them, a plan judges a change as `sync` and the review do."""

from collections.abc import Sequence
from dataclasses import dataclass

from registry import importers
from registry.authoring import descriptions, uploads
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Problem
from registry.importing import description_updates
from registry.models import Description, Person, Revision
from registry.support.errors import Invalid

ONLY_RECORDS = (
    "Only the records were compared. If one was converted from an API description, changes to its error bodies, "
    "response and message headers, limits of parameters, servers or first credentials may be missing."
)


@dataclass(frozen=True, slots=True)
class DescriptionFile:
    integration: str
    filename: str
    content: bytes


def read_changed(
    revision: Revision, record: DesignRecord, files: Sequence[DescriptionFile]
) -> list[importers.Description]:
    """Return the descriptions that the newest version lacks. For a new integration, `revision` is unsaved."""
    stored = {}
    if revision.pk:
        stored = {description.name: description for description in Description.objects.for_revision(revision)}
    else:
        revision.document = documents.dump(record)
        revision.integration.current = revision
    selection = description_updates.Selection()
    incoming = {}
    for file in files:
        with uploads.convert_errors(file.filename):
            folder = importers.Folder.from_upload(file.content, file.filename)
        for description in description_updates.read(revision.integration, folder, selection):
            if description.name in incoming:
                raise Invalid([Problem(file.filename, f"describes {description.name} again", "Send one file for it.")])
            incoming[description.name] = description
    return [new for name, new in incoming.items() if not descriptions.is_same(stored.get(name), new)]


def are_unsubmitted(draft: Revision) -> bool:
    """Whether a draft has other descriptions than its base, which no reviewer has seen."""
    if draft.based_on is None or draft.reviews.exists():
        return False
    return descriptions.load_hashes(draft) != descriptions.load_hashes(draft.based_on)


def describe_limit(in_force: Revision | None, *, has_descriptions: bool) -> str:
    """Say what a plan's verdict doesn't cover."""
    if in_force is None:
        return ""
    if has_descriptions and Description.objects.for_revision(in_force).exists():
        return ""
    if in_force.record.events or any(contract.operations for contract in in_force.record.contracts):
        return ONLY_RECORDS
    return ""


def save(draft: Revision, incoming: Sequence[importers.Description], *, by: Person) -> None:
    for description in incoming:
        descriptions.save(draft, description, by=by)
    if incoming:
        # A page that was opened before must not submit a description that no one has seen.
        draft.lock_version += 1
        draft.save(update_fields=("lock_version",))
