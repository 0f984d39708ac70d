"""Archived events leave the database, and every chain can still be proven from its first event."""

import gzip
import io
import zipfile

import pytest
from django.core.management import CommandError, call_command
from django.db import IntegrityError, transaction

from registry.audit import events, integrity
from registry.models import ChainCheckpoint, Event, Review
from registry.operations import audit_archives
from registry.review import evidence
from registry.review.evidence_files.check import BundleCheck


@pytest.mark.long("authoring")
def test_chains_continue_through_two_archives(approved, as_owner, tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    total, middle = Event.objects.count(), Event.objects.get(chain=approved.slug, sequence=3)
    audit_archives.archive(first, before=middle.at)
    assert Event.objects.filter(chain=approved.slug).earliest("sequence") == middle
    with pytest.raises(IntegrityError), transaction.atomic():
        middle.delete()
    for name in ("partly", "completely"):
        with zipfile.ZipFile(io.BytesIO(evidence.build_bundle(Review.objects.get()))) as bundle:
            bundle.extractall(tmp_path / name)
        check = BundleCheck(next((tmp_path / name).iterdir()))
        assert check.run(), check.failures
        assert integrity.verify().is_intact
        if name == "partly":
            call_command("archive_events", second, "--older-than=0")
    assert Event.objects.get().kind == "audit.archived"
    events.record("integration.changed", by=None, integration=approved, subject="later")
    call_command("verify_trail", "--archives", second, first)
    assert audit_archives.verify([first, second]) == integrity.verify().archived == total + 1

    for incomplete in ([first], [second], [first, first, second], [tmp_path]):
        with pytest.raises(CommandError):
            call_command("verify_trail", "--archives", *incomplete)
    file = first / audit_archives.FILE
    file.write_bytes(gzip.compress(gzip.decompress(file.read_bytes()).replace(b"ann", b"bob")[1:]))
    with pytest.raises(CommandError, match=audit_archives.FILE):
        call_command("verify_trail", "--archives", first, second)


def test_deleted_events_do_not_pass_as_archived(approved, as_owner, tmp_path):
    oldest = Event.objects.get(chain=approved.slug, sequence=1)
    ChainCheckpoint.objects.create(chain=oldest.chain, sequence=1, hash=oldest.hash)
    oldest.delete()
    assert [(fault.chain, fault.sequence) for fault in integrity.verify().faults] == [(approved.slug, 1)]
    with pytest.raises(CommandError, match="verify_trail"):
        call_command("archive_events", tmp_path / "new", "--older-than=0")


def test_the_application_role_cannot_archive(approved, tmp_path):
    with pytest.raises(CommandError, match="owner"):
        call_command("archive_events", tmp_path / "new", "--older-than=0")
    assert not (tmp_path / "new").exists()
