"""Stores API descriptions with a draft, and returns their files unchanged."""

import json
import posixpath
from collections.abc import Iterable, Sequence
from dataclasses import asdict

from django.db import transaction
from django.utils import timezone

from registry import importers
from registry.access import permissions
from registry.audit import events
from registry.authoring import comparisons, indexing, revisions
from registry.design.attached_files import compute_digest
from registry.design.phrases import join_first, keep_first
from registry.importers import Note
from registry.importers.reading import archives
from registry.importers.reference.entries import Entry, limit_entries
from registry.models import Description, Person, ReferenceEntry, Revision, locks
from registry.support.errors import Conflict

MAX_NOTES = 100
BATCH_SIZE = 500
EXTENSIONS = {"proto": "proto", "graphql": "graphql"}


@transaction.atomic
def save(draft: Revision, incoming: importers.Description, *, by: Person, remarks: Sequence[str] = ()) -> bool:
    """Keep a description with a draft, in place of the one with the same name. Return whether it differs."""
    locked_draft = _lock_draft(draft, by=by)
    stored = Description.objects.for_revision(locked_draft).filter(name=incoming.name).first()
    if stored and is_same(stored, incoming) and not _is_read_differently(stored, incoming):
        return False
    _delete(locked_draft, incoming.name)
    previous = Description.objects.for_revision(locked_draft).filter(name=incoming.name).first()
    content = _pack_content(incoming)
    entries = list(limit_entries(incoming.reference(), len(content)))
    description = Description.objects.create(
        integration=locked_draft.integration,
        revision=locked_draft,
        name=incoming.name,
        title=incoming.title,
        format=incoming.format,
        paths=[path or _build_default_path(incoming) for path in incoming.files],
        content=content,
        size=len(content),
        sha256=compute_digest(content),
        document=incoming.document,
        options={
            "only": incoming.options.only,
            "sides": asdict(incoming.options.sides),
            "topic": incoming.options.topic,
            "envelope": incoming.options.envelope,
            "encoding": incoming.options.encoding,
            "archive": incoming.archive_name,
            "fingerprint": _compute_fingerprint(incoming),
            "secrets": incoming.locate_secrets(),
        },
        notes=keep_first([*remarks, *_summarize_notes(incoming.left_out)], MAX_NOTES, "And {} more."),
        comparison=comparisons.compare(previous, incoming) if previous else None,
        saved_by=by,
        saved_at=timezone.now(),
    )
    ReferenceEntry.objects.bulk_create(
        (_build_entry_row(description, entry) for entry in entries), batch_size=BATCH_SIZE
    )
    _update_findings(locked_draft, description, stored)
    _record("description.saved", locked_draft, description, by=by)
    return True


@transaction.atomic
def remove(draft: Revision, name: str, *, by: Person) -> None:
    """Remove a description from a draft. Approved versions keep theirs, and the record doesn't change."""
    locked_draft = _lock_draft(draft, by=by)
    description = Description.objects.for_revision(locked_draft).filter(name=name).first()
    if description is None:
        return
    if locked_draft.integration.followed_sources.filter(contract=name).exists():
        raise Conflict(f"{name} is read from a URL.", "Stop following the URL first.")
    _delete(locked_draft, name)
    Description.objects.create(
        integration=locked_draft.integration,
        revision=locked_draft,
        name=name,
        is_removed=True,
        sha256=description.sha256,
        saved_by=by,
        saved_at=timezone.now(),
    )
    _update_findings(locked_draft, description)
    _record("description.removed", locked_draft, description, by=by)


def is_same(stored: Description | None, incoming: importers.Description) -> bool:
    """Whether the same files were imported with the same selection."""
    return stored is not None and stored.options.get("fingerprint") == _compute_fingerprint(incoming)


def _is_read_differently(stored: Description, incoming: importers.Description) -> bool:
    """Whether the same files now give other values, because of an answer or because an earlier release read them.

    The description is then saved again, so that the verdict doesn't take the corrections for edits.
    """
    options = comparisons.get_import_options(stored)
    if options.envelope != incoming.options.envelope:
        return True
    return options.sides == incoming.options.sides and stored.document != incoming.document


def _compute_fingerprint(description: importers.Description) -> str:
    """Hash the files and the selected operations.

    Ignores paths, because Git hosts name the folder in an archive after the commit.
    """
    return compute_digest(
        json.dumps([[*map(compute_digest, description.files.values())], sorted(description.options.only)]).encode()
    )


def load_hashes(revision: Revision) -> dict[str, str]:
    """Return the SHA-256 of each description of a version, by name."""
    return dict(Description.objects.for_revision(revision).values_list("name", "sha256"))


def get_file(description: Description, path: str = "") -> tuple[str, bytes] | None:
    """Return the name and bytes of one file. Without a path, return the only file or a zip archive of all."""
    if path and path not in description.paths:
        return None
    content = bytes(description.content)
    if len(description.paths) == 1:
        return posixpath.basename(description.paths[0]), content
    return (posixpath.basename(path), archives.unpack(content)[path]) if path else (f"{description.name}.zip", content)


def _lock_draft(draft: Revision, *, by: Person) -> Revision:
    permissions.require_writer(by, draft.integration)
    integration, locked_draft = locks.lock_revision(draft.pk)
    revisions.require_open(integration, locked_draft)
    return locked_draft


def _delete(draft: Revision, name: str) -> None:
    Description.objects.filter(revision=draft, name=name).only("pk").delete()


def _update_findings(draft: Revision, *changed: Description | None) -> None:
    """Check the draft again if one of these descriptions has secrets.

    The record's own save may have come first, and then didn't know of this description's secrets.
    """
    if any(description and description.options.get("secrets") for description in changed):
        integration = draft.integration
        findings = revisions.check_record_unredacted(draft, draft.record)
        indexing.rewrite(integration, draft, draft.record, findings, at=timezone.now())
        integration.save()


def _record(kind: str, draft: Revision, description: Description, *, by: Person) -> None:
    revisions.note_contribution(draft, by=by, at=timezone.now())
    data = {
        "name": description.name,
        "filename": description.paths[0],
        "files": len(description.paths),
        "sha256": description.sha256,
    }
    events.record(kind, by=by, integration=draft.integration, subject=revisions.format_subject(draft), data=data)


def _pack_content(description: importers.Description) -> bytes:
    return (
        archives.pack(description.files.items())
        if len(description.files) > 1
        else next(iter(description.files.values()))
    )


def _build_default_path(description: importers.Description) -> str:
    is_json = _pack_content(description).lstrip().startswith((b"{", b"["))
    return f"{description.name}.{EXTENSIONS.get(description.format, 'json' if is_json else 'yaml')}"


def _build_entry_row(description: Description, entry: Entry) -> ReferenceEntry:
    return ReferenceEntry(
        description=description,
        kind=entry.kind,
        name=entry.name,
        summary=entry.summary,
        text=entry.text,
        tags=entry.tags,
        tables=[(title, rows) for title, rows in entry.tables.items() if rows],
        words=entry.words,
    )


def _summarize_notes(notes: Iterable[Note]) -> list[str]:
    """Return each reason once, with its first place."""
    by_text: dict[str, list[Note]] = {}
    for note in notes:
        by_text.setdefault(note.text, []).append(note)
    sentences = []
    for text, (first, *others) in by_text.items():
        place = ", ".join(filter(None, (first.file, f"line {first.line}" if first.line else "")))
        places = join_first([place], 1, total=1 + len(others))
        sentences.append(f"{text} ({places})" if place else text)
    return sentences
