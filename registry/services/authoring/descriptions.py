"""Stores API descriptions with a draft, and returns their files unchanged."""

import json
import posixpath
import re
from collections.abc import Iterable, Sequence
from dataclasses import asdict

from django.db import transaction
from django.utils import timezone

from registry import importers, permissions
from registry.errors import Conflict
from registry.importers import Folder, ImportOptions, Note, Sides, archives
from registry.importers.reference.breaking import find_breaking_changes, get_used_operations
from registry.importers.reference.entries import Entry, Row, limit_entries
from registry.importers.reference.interfaces import list_changes_outside_record
from registry.models import Description, Person, ReferenceEntry, Revision
from registry.record.findings import InvalidRecord
from registry.services import locks
from registry.services.audit import events
from registry.services.authoring import revisions, uploads

MAX_NOTES = 100
BATCH_SIZE = 500
EXTENSIONS = {"proto": "proto", "graphql": "graphql"}


@transaction.atomic
def save(draft: Revision, found: importers.Description, *, by: Person, conflicts: Sequence[str] = ()) -> bool:
    """Keep a description with a draft, in place of the one with the same name. Return whether it differs."""
    held = _held(draft, by=by)
    if is_same(Description.objects.of(held).filter(name=found.name).first(), found):
        return False
    _delete(held, found.name)
    previous = Description.objects.of(held).filter(name=found.name).first()
    content = _content(found)
    entries = list(limit_entries(found.reference(), len(content)))
    approved = _approved_entries(previous, found)
    breaking = [change for entry in entries for change in find_breaking_changes(approved, entry)]
    kept = Description.objects.create(
        integration=held.integration,
        revision=held,
        name=found.name,
        title=found.title,
        format=found.format,
        paths=[path or _default_path(found) for path in found.files],
        content=content,
        size=len(content),
        sha256=uploads.digest(content),
        document=found.document,
        options={
            "only": found.options.only,
            "sides": asdict(found.options.sides),
            "domain": found.options.domain,
            "fingerprint": _fingerprint(found),
        },
        notes=_first([*conflicts, *_sentences(found.left_out)]),
        breaking_changes=_first(breaking),
        not_compared=_first(_list_not_compared(previous, found, breaking)),
        saved_by=by,
        saved_at=timezone.now(),
    )
    ReferenceEntry.objects.bulk_create((_row(kept, entry) for entry in entries), batch_size=BATCH_SIZE)
    _record("description.saved", held, kept, by=by)
    return True


@transaction.atomic
def remove(draft: Revision, name: str, *, by: Person) -> None:
    """Remove a description from a draft. Approved versions keep theirs, and the record doesn't change."""
    held = _held(draft, by=by)
    kept = Description.objects.of(held).filter(name=name).first()
    if kept is None:
        return
    if held.integration.followed_sources.filter(contract=name).exists():
        raise Conflict(f"{name} is read from a source.", "Stop following the source first.")
    _delete(held, name)
    Description.objects.create(
        integration=held.integration,
        revision=held,
        name=name,
        is_removed=True,
        sha256=kept.sha256,
        saved_by=by,
        saved_at=timezone.now(),
    )
    _record("description.removed", held, kept, by=by)


def is_same(kept: Description | None, found: importers.Description) -> bool:
    """Whether the same files were imported with the same selection."""
    return kept is not None and kept.options.get("fingerprint") == _fingerprint(found)


def _fingerprint(found: importers.Description) -> str:
    """Ignores paths, because Git hosts name the folder in an archive after the commit."""
    return uploads.digest(
        json.dumps([[*map(uploads.digest, found.files.values())], sorted(found.options.only)]).encode()
    )


def options_of(kept: Description) -> ImportOptions:
    """Return the options that a description was imported with."""
    return ImportOptions(tuple(kept.options["only"]), Sides(**kept.options["sides"]), kept.options["domain"])


def file_of(kept: Description, path: str = "") -> tuple[str, bytes] | None:
    """Return the name and bytes of one file. Without a path, return the only file or a zip archive of all."""
    if path and path not in kept.paths:
        return None
    content = bytes(kept.content)
    if len(kept.paths) == 1:
        return posixpath.basename(kept.paths[0]), content
    return (posixpath.basename(path), archives.unpack(content)[path]) if path else (f"{kept.name}.zip", content)


def _held(draft: Revision, *, by: Person) -> Revision:
    permissions.require_writer(by, draft.integration)
    integration, held = locks.revision(draft.pk)
    revisions.require_open(integration, held)
    return held


def _delete(draft: Revision, name: str) -> None:
    Description.objects.filter(revision=draft, name=name).only("pk").delete()


def _record(kind: str, draft: Revision, kept: Description, *, by: Person) -> None:
    revisions.note_contribution(draft, by=by, at=timezone.now())
    data = {"name": kept.name, "filename": kept.paths[0], "files": len(kept.paths), "sha256": kept.sha256}
    events.record(kind, by=by, integration=draft.integration, subject=revisions.subject(draft), data=data)


def _content(found: importers.Description) -> bytes:
    return archives.pack(found.files.items()) if len(found.files) > 1 else next(iter(found.files.values()))


def _default_path(found: importers.Description) -> str:
    is_json = _content(found).lstrip().startswith((b"{", b"["))
    return f"{found.name}.{EXTENSIONS.get(found.format, 'json' if is_json else 'yaml')}"


def _list_not_compared(previous: Description | None, new: importers.Description, breaking: list[str]) -> list[str]:
    """Describe the changes that neither the record nor the list of breaking changes shows."""
    if previous is None:
        return []
    old = _read_again(previous)
    if old is None or old.format != new.format:
        return [f"{new.name}: the previous description has another format, or can no longer be read."]
    judged_places = {_find_place(sentence) for sentence in breaking}
    changes = list_changes_outside_record(old.interface(), new.interface())
    return [sentence for sentence in changes if _find_place(sentence) not in judged_places]


def _find_place(sentence: str) -> str:
    """Return the operation and parameter, or the message and field, that a sentence begins with."""
    return re.split(" › | was | is now | changed", sentence, maxsplit=1)[0].lower()


def _read_again(description: Description) -> importers.Description | None:
    content, main = bytes(description.content), description.paths[0]
    try:
        files = archives.unpack(content) if len(description.paths) > 1 else {main: content}
        imported = importers.read_folder(Folder(files, main=main), None, options_of(description))
    except InvalidRecord:
        return None
    return next(iter(imported.descriptions), None)


def _approved_entries(previous: Description | None, found: importers.Description) -> dict[str, Entry]:
    """Return the entries of the previous version that callers rely on."""
    if previous is None:
        return {}
    entries = ReferenceEntry.objects.filter(description=previous)
    relied_on = entries if found.format == "proto" else entries.filter(name__in=get_used_operations(found))
    return {
        name: Entry("", name, tables={title: [Row(*each) for each in rows] for title, rows in tables})
        for name, tables in relied_on.values_list("name", "tables")
    }


def _row(kept: Description, entry: Entry) -> ReferenceEntry:
    return ReferenceEntry(
        description=kept,
        kind=entry.kind,
        name=entry.name,
        summary=entry.summary,
        text=entry.text,
        tags=entry.tags,
        tables=[(title, rows) for title, rows in entry.tables.items() if rows],
        words=entry.words,
    )


def _sentences(notes: Iterable[Note]) -> list[str]:
    """Return each reason once, with its first place."""
    by_text: dict[str, list[Note]] = {}
    for each in notes:
        by_text.setdefault(each.text, []).append(each)
    sentences = []
    for text, (first, *others) in by_text.items():
        place = ", ".join(filter(None, (first.file, f"line {first.line}" if first.line else "")))
        more = f" and {len(others):,} more" if others else ""
        sentences.append(f"{text} ({place}{more})" if place else text)
    return sentences


def _first(sentences: list[str]) -> list[str]:
    rest = sentences[MAX_NOTES:]
    return [*sentences[:MAX_NOTES], *([f"And {len(rest):,} more."] if rest else [])]
