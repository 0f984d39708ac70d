"""Stores attachments, and adds them to drafts."""

import re
from collections.abc import Iterable, Mapping

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.authoring import revisions, uploads
from registry.design import attached_files
from registry.design.record import DesignRecord, characters, documents
from registry.design.record.findings import Problem
from registry.models import AttachedFile, Person, Review, Revision, locks, sql
from registry.support.errors import Invalid


@transaction.atomic
def attach(draft: Revision, contents: Mapping[str, bytes], *, by: Person) -> list[tuple[str, AttachedFile]]:
    """Add files by name to a draft, or replace those with the same names. Either all are attached, or none."""
    permissions.require_writer(by, draft.integration)
    names = [characters.remove_hidden(uploads.clean_filename(filename)) for filename in contents]
    files = [(name, build_file(name, content)) for name, content in zip(names, contents.values(), strict=True)]
    integration, locked_draft = locks.lock_revision(draft.pk)
    revisions.require_open(integration, locked_draft)
    document = documents.dump(locked_draft.record)
    listed = document.setdefault("attachments", [])
    for name, file in files:
        attachment = next((attachment for attachment in listed if attachment.get("name") == name), None)
        if attachment is None:
            listed.append({"name": name, "sha256": file.sha256})
        else:
            attachment["sha256"] = file.sha256
    record = revisions.parse(document)
    store(file for _, file in files)
    _require_room(record)
    revisions.replace(integration, locked_draft, record, by=by)
    return files


def build_file(name: str, content: bytes) -> AttachedFile:
    """Return the unsaved row of an uploaded file. Raises Invalid."""
    if not name:
        raise Invalid([Problem("filename", "is missing", "Give the file a name.")])
    if not content:
        raise Invalid([Problem(name, "is empty", "Choose a file with content.")])
    if len(content) > attached_files.MAX_SIZE:
        message = f"is {len(content):,} bytes long; the limit is {attached_files.MAX_SIZE:,}"
        raise Invalid([Problem(name, message, "Keep it elsewhere, and link to it.")])
    file = _build_row(content)
    if name.lower().endswith(attached_files.PICTURE_ENDINGS) and not file.is_picture:
        fix = f"Save it again as PNG, JPEG, GIF, WebP or SVG, with at most {attached_files.MAX_PIXELS:,} pixels."
        raise Invalid([Problem(name, "is named like a picture, but can't be read as one", fix)])
    return file


def store_imported(contents: Mapping[str, bytes], record: DesignRecord) -> None:
    """Store those files of an import that the record lists, in the transaction that saves it."""
    digests = {attachment.sha256 for attachment in record.attachments}
    store(_build_row(content) for digest, content in contents.items() if digest in digests)


def store(files: Iterable[AttachedFile]) -> None:
    AttachedFile.objects.bulk_create(files, batch_size=1, ignore_conflicts=True)


def prune() -> None:
    """Remove the files that no version or review has listed for 30 days."""
    sql.select("SELECT registry_remove_unnamed_files()")


def find(digest: str, *, by: Person) -> AttachedFile | None:
    """Return a file. External users only get those that a version of their own integrations lists."""
    if not re.fullmatch("[0-9a-f]{64}", digest):
        return None
    is_listed = {"document__attachments__contains": [{"sha256": digest}]}
    if by.is_restricted and not any(model.objects.filter(**is_listed).exists() for model in (Revision, Review)):
        return None
    return AttachedFile.objects.filter(pk=digest).first()


def _build_row(content: bytes) -> AttachedFile:
    return AttachedFile(
        sha256=attached_files.compute_digest(content),
        content=content,
        size=len(content),
        media_type=attached_files.detect_media_type(content),
        created_at=timezone.now(),
    )


def _require_room(record: DesignRecord) -> None:
    files = AttachedFile.objects.filter(pk__in=[attachment.sha256 for attachment in record.attachments])
    total = sum(files.values_list("size", flat=True))
    if total > attached_files.MAX_TOTAL_SIZE:
        message = f"would have {total:,} bytes together; the limit is {attached_files.MAX_TOTAL_SIZE:,}"
        raise Invalid([Problem("attachments", message, "Remove some, and link to them instead.")])
