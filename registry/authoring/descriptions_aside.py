"""Keeps the API descriptions of a draft while it is put aside."""

from collections.abc import Mapping
from typing import Any

from django.db.models import Model

from registry.access import withholding
from registry.authoring import descriptions
from registry.design.merge import Conflict, Side
from registry.models import Description, DescriptionAside, DraftAside, ReferenceEntry, Revision

_OWN_COLUMNS = ("name", "is_removed", "sha256", "content", "saved_at")
_KEYS = ("id", "revision_id", "description_id")


def store(draft_aside: DraftAside) -> None:
    with withholding.read_originals(are_shown=False):
        for description in Description.objects.filter(revision=draft_aside.revision):
            columns = _read_columns(description)
            own_columns = {name: columns.pop(name) for name in _OWN_COLUMNS}
            entries = [_read_columns(entry) for entry in description.entries.order_by("pk")]
            DescriptionAside.objects.create(draft=draft_aside, other_columns=columns, entries=entries, **own_columns)


def merge(
    draft_aside: DraftAside, newest: Revision, sides: Mapping[str, Side]
) -> tuple[dict[int, str], list[Conflict]]:
    """Return the names of the descriptions that come back, by their keys, and those that both versions changed.

    `sides` decides conflicts by their paths. "mine" keeps the draft's description.
    """
    assert draft_aside.revision.based_on is not None
    base_hashes = descriptions.load_hashes(draft_aside.revision.based_on)
    signed_hashes = descriptions.load_hashes(newest)
    names, conflicts = {}, []
    for row in draft_aside.descriptions.defer("content", "other_columns", "entries").order_by("name"):
        own_hash = None if row.is_removed else row.sha256
        signed_hash = signed_hashes.get(row.name)
        if signed_hash not in (base_hashes.get(row.name), own_hash):
            path = f"descriptions[{row.name}]"
            label = f"API description {row.name}"
            conflicts.append(Conflict(path, label, None, _name_file(own_hash), _name_file(signed_hash)))
            if sides.get(path) != "mine":
                continue
        names[row.pk] = row.name
    return names, conflicts


def bring_back(keys: list[int], draft: Revision) -> None:
    # A masked file wouldn't match its hash. Nobody can sign a file with withheld text.
    with withholding.read_originals(are_shown=False):
        for row in DescriptionAside.objects.filter(pk__in=keys):
            own_columns = {name: getattr(row, name) for name in _OWN_COLUMNS}
            description = Description.objects.create(revision=draft, **own_columns, **row.other_columns)
            entries = [ReferenceEntry(description=description, **columns) for columns in row.entries]
            ReferenceEntry.objects.bulk_create(entries, batch_size=descriptions.BATCH_SIZE)


def _name_file(sha256: str | None) -> str:
    return f"the file with the hash {sha256[:12]}" if sha256 else "removed"


def _read_columns(row: Model) -> dict[str, Any]:
    names = [column.attname for column in row._meta.concrete_fields]
    return {name: getattr(row, name) for name in names if name not in _KEYS}
