"""An uploaded file is stored unchanged for a day, for the user who uploaded it. The audit log contains what was
imported.
"""

import hashlib
import json
import uuid
from datetime import timedelta

import pytest
from django.db import IntegrityError, connection
from django.utils import timezone

from registry.authoring import integrations, revisions, uploads
from registry.models import Event, Person, Revision, Upload
from registry.support.errors import Invalid, NotAllowed

TEXT = b"openapi: 3.1.0\r\ninfo: {title: Shop}\r\npaths: {/a: {get: {responses: {}}}}\r\n"


def test_upload_is_stored_unchanged_with_its_digest(ann: Person) -> None:
    upload = uploads.validate_and_store(TEXT, filename="C:\\apis\\shop\x07.yaml", by=ann)
    stored = uploads.find(upload.key, by=ann)
    assert stored is not None
    assert bytes(stored.content) == TEXT
    assert (stored.filename, stored.format) == ("shop.yaml", "openapi")
    assert stored.sha256 == hashlib.sha256(TEXT).hexdigest()
    assert not Event.objects.exists()


def test_upload_is_private_and_expires(ann: Person, zoe: Person) -> None:
    upload = uploads.validate_and_store(TEXT, filename="a", by=ann)
    assert uploads.find(upload.key, by=zoe) is None
    assert uploads.find(uuid.uuid4(), by=ann) is None
    Upload.objects.update(created_at=timezone.now() - timedelta(days=1, seconds=1))
    assert uploads.find(upload.key, by=ann) is None
    assert uploads.prune() == 1
    assert not Upload.objects.exists()


def test_oldest_uploads_are_deleted_above_the_limit(ann: Person) -> None:
    first = uploads.validate_and_store(TEXT, filename="first", by=ann)
    for number in range(uploads.MAX_UPLOADS):
        uploads.validate_and_store(TEXT, filename=str(number), by=ann)
    assert Upload.objects.count() == uploads.MAX_UPLOADS
    assert uploads.find(first.key, by=ann) is None


def test_unreadable_file_is_not_stored(ann: Person) -> None:
    with pytest.raises(Invalid, match="line 1, column 1: is not a supported format"):
        uploads.validate_and_store(b"Dear all,", filename="a.eml", by=ann)
    with pytest.raises(Invalid, match="is a gzip archive"):
        uploads.validate_and_store(b"\x1f\x8b\x08\x00\xff", filename="a.yaml", by=ann)
    assert not Upload.objects.exists()


def test_only_an_architect_uploads_files(mallory: Person) -> None:
    with pytest.raises(NotAllowed):
        uploads.validate_and_store(TEXT, filename="a", by=mallory)


@pytest.mark.parametrize("name", ["../../etc/passwd", "a/" * 500 + "x" * 500, "", "\x00\x1b[31m", "صورة.yaml"])
def test_filename_is_made_short_and_printable(name: str, ann: Person) -> None:
    upload = uploads.validate_and_store(TEXT, filename=name, by=ann)
    assert upload.filename.isprintable()
    assert 0 < len(upload.filename) <= uploads.MAX_NAME_LENGTH
    assert "/" not in upload.filename


def test_database_refuses_an_invalid_digest(ann: Person) -> None:
    upload = uploads.validate_and_store(TEXT, filename="a", by=ann)
    with pytest.raises(IntegrityError, match="upload_sha256_is_one"), connection.cursor() as cursor:
        cursor.execute("UPDATE registry_upload SET sha256 = 'x' WHERE key = %s", [upload.key])


SOURCE = uploads.Source("shop.yaml", "a" * 64, "openapi", ("contracts",))


def test_audit_log_names_the_imported_file(draft: Revision, ann: Person) -> None:
    document = draft.document | {"overview": {**draft.document["overview"], "purpose": "As the file says."}}
    revisions.save(draft, document, by=ann, if_match=draft.etag, source=SOURCE)
    details = json.loads(Event.objects.filter(kind="revision.imported").get().data)
    assert details["imported"] == {
        "filename": "shop.yaml",
        "format": "openapi",
        "sections": ["contracts"],
        "sha256": "a" * 64,
    }
    assert [change["path"] for change in details["changes"]] == ["overview.purpose"]


def test_audit_log_names_the_file_that_created_an_integration(ann: Person) -> None:
    integrations.create(name="Shop", slug="shop", by=ann, source=SOURCE)
    integrations.create(name="Other", slug="other", by=ann)
    imported, other = (
        json.loads(event.data) for event in Event.objects.filter(kind="integration.created").order_by("id")
    )
    assert imported["imported"]["sha256"] == "a" * 64
    assert "imported" not in other
