"""Uploaded files, stored for one day until their user imports them. They aren't part of a record, so no events are
logged.
"""

import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import cache
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import importers
from registry.access import permissions
from registry.catalog.catalog_names import find_slugs
from registry.design.attached_files import compute_digest
from registry.design.record.findings import InvalidRecord
from registry.importers import EncodingQuestion, Folder, ImportOptions, ImportResult
from registry.importers.reading import encodings
from registry.importers.reading.folders import in_file
from registry.models import ImportRun, Person, Upload
from registry.support.errors import Invalid

RETENTION = timedelta(days=1)
MAX_UPLOADS = 20
"""The maximum number of files per user. The oldest one is deleted first, unless it is being imported."""
MAX_NAME_LENGTH = 200
MAX_SELECTED = 200
PASTED = "pasted text"


@dataclass(frozen=True, slots=True)
class Source:
    """The file a change was imported from, for the audit log: its name, its digest, and the sections it changed."""

    filename: str
    sha256: str
    format: str
    sections: tuple[str, ...] = ()
    base: str = ""
    """For a record in Git, the hash of the version that it was pulled from."""

    @property
    def event_data(self) -> dict[str, Any]:
        event_data = {
            "filename": self.filename,
            "sha256": self.sha256,
            "format": self.format,
            "sections": list(self.sections),
        }
        return event_data | {"base": self.base} if self.base else event_data


def validate_and_store(content: bytes, *, filename: str, format: str = "", by: Person) -> Upload:  # noqa: A002
    """Store a file if it can be parsed. Otherwise raise Invalid with the position of the error."""
    permissions.require_importer(by)
    name = clean_filename(filename)
    options = ImportOptions(encoding=propose_encoding(content))
    return store(content, filename=name, format=read(content, name, format, options).format, by=by)


@transaction.atomic
def store(content: bytes, *, filename: str, format: str, by: Person) -> Upload:  # noqa: A002
    """Store a file that the caller has checked."""
    upload = Upload.objects.create(
        person=by,
        filename=clean_filename(filename) or PASTED,
        format=format,
        content=content,
        sha256=compute_digest(content),
        created_at=timezone.now(),
    )
    excess_keys = (
        Upload.objects.filter(person=by).order_by("-created_at", "key").values_list("pk", flat=True)[MAX_UPLOADS:]
    )
    running_keys = ImportRun.objects.filter(finished_at=None).values("upload")
    Upload.objects.filter(pk__in=list(excess_keys)).exclude(pk__in=running_keys).delete()
    return upload


def find(key: uuid.UUID, *, by: Person) -> Upload | None:
    """Return the file with this key if this user uploaded it within the last day."""
    return Upload.objects.filter(pk=key, person=by, created_at__gt=_compute_cutoff(timezone.now())).first()


def read(content: bytes, filename: str, format: str = "", options: ImportOptions = ImportOptions()) -> ImportResult:  # noqa: A002, B008
    """Parse a file or zip archive. Raises Invalid with the position of the error."""
    options = replace(options, find_slugs=cache(find_slugs))
    with convert_errors():
        return importers.read_folder(
            Folder.from_upload(content, "" if filename == PASTED else filename, options.encoding),
            format or None,
            options,
        )


def ask_for_encoding(content: bytes) -> EncodingQuestion | None:
    """Return the question about an uploaded file, or about the files of a zip archive."""
    try:
        return encodings.ask_for_encoding(Folder.from_upload(content, "").files.values())
    except InvalidRecord:
        return None


def propose_encoding(content: bytes) -> str:
    """Return what a preview preselects, or "" if it needn't ask."""
    question = ask_for_encoding(content)
    return question.proposal if question else ""


def split_selection(text: str) -> tuple[str, ...]:
    """Split tags, paths or channels that are separated by commas."""
    return tuple(part.strip()[:300] for part in text.split(",") if part.strip())[:MAX_SELECTED]


@contextmanager
def convert_errors(filename: str = "") -> Iterator[None]:
    """Convert the errors of importers to those of services."""
    try:
        with in_file(filename):
            yield
    except InvalidRecord as error:
        raise Invalid(error.problems) from None


def clean_filename(filename: str) -> str:
    """Return the file name without directories and unprintable characters."""
    basename = filename.replace("\\", "/").rpartition("/")[2]
    return "".join(char for char in basename if char.isprintable()).strip()[-MAX_NAME_LENGTH:]


def prune() -> int:
    """Delete files that were uploaded more than a day ago."""
    deleted, _ = Upload.objects.filter(created_at__lte=_compute_cutoff(timezone.now())).delete()
    return deleted


def _compute_cutoff(now: datetime) -> datetime:
    return now - RETENTION
