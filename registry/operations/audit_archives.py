"""Moves the oldest events of each chain into a signed archive. A signed checkpoint stays in their place."""

import gzip
import json
from collections.abc import Iterable
from datetime import datetime
from pathlib import Path
from typing import Any

from django.db import connection, transaction
from django.db.models import Max

from registry.audit import events, integrity
from registry.models import ChainCheckpoint, Event
from registry.operations import folders
from registry.review.evidence_files.check import EVENT_FIELDS
from registry.support import signing, streaming
from registry.support.errors import Conflict

KIND = "audit archive"
FILE = "events.jsonl.gz"
Ends = dict[str, tuple[int, str]]
"""The number and hash of the last event, by chain."""


@transaction.atomic
def archive(folder: Path, *, before: datetime) -> int:
    """Archive the events before a time, and return how many. They are deleted after the file was read back."""
    with connection.cursor() as cursor:
        cursor.execute("LOCK TABLE registry_chaincheckpoint IN EXCLUSIVE MODE")
    last_sequences = dict(
        Event.objects.filter(at__lt=before).order_by("chain").values_list("chain").annotate(Max("sequence"))
    )
    if not last_sequences:
        return 0
    if not integrity.verify().is_intact:
        raise Conflict("The audit log was changed, so nothing is archived.", "Run verify_trail to see where.")
    chains = [Event.objects.filter(chain=chain, sequence__lte=sequence) for chain, sequence in last_sequences.items()]
    ends = _load_archived_ends()
    starts = {chain: ends.get(chain, (0, "")) for chain in last_sequences}
    with folders.create(folder):
        with gzip.open(folder / FILE, "wb") as file:
            for chain in chains:
                file.writelines(map(events.serialize, streaming.iterate(chain.order_by("sequence"))))
        count = _verify_archive(folder, ends)
        covered = {chain: {"after": starts[chain], "last": ends[chain]} for chain in last_sequences}
        manifest = folders.write_manifest(folder / FILE, KIND, {"events": count, "chains": covered})
        ChainCheckpoint.objects.bulk_create(
            (_build_checkpoint(chain, *ends[chain], manifest) for chain in last_sequences), 1_000
        )
        for chain in chains:
            chain.delete()
        data = {"events": count, "older_than": events.format_time(before), "sha256": manifest["sha256"]}
        events.record("audit.archived", by=None, subject=f"archive/{folder.name}", data=data)
    return count


def verify(archives: Iterable[Path]) -> int:
    """Check that the archives have every event that was removed from the database. Return the number of events."""
    ends: Ends = {}
    sorted_folders = sorted(archives, key=lambda folder: folders.verify(folder / FILE, KIND)["made_at"])
    count = sum(_verify_archive(folder, ends) for folder in sorted_folders)
    if differing := ends.items() ^ _load_archived_ends().items():
        raise Conflict(f"The archives don't end where the chain {min(differing)[0]} continues.", "Name all archives.")
    return count


def _load_archived_ends() -> Ends:
    return {checkpoint.chain: (checkpoint.sequence, checkpoint.hash) for checkpoint in ChainCheckpoint.objects.newest()}


def _verify_archive(folder: Path, ends: Ends) -> int:
    """Recompute the hashes of an archive, continuing from `ends` and updating them. Return the number of events."""
    count = 0
    with gzip.open(folder / FILE) as file:
        for event in map(json.loads, file):
            sequence, previous = ends.get(event["chain"], (0, ""))
            if events.hash_fields(previous, *(event[name] for name in EVENT_FIELDS)) != event["hash"]:
                message = f"Event {event['sequence']} of {event['chain']} in {folder} doesn't follow event {sequence}."
                raise Conflict(message, "Name all archives, each once.")
            ends[event["chain"]] = (sequence + 1, event["hash"])
            count += 1
    return count


def _build_checkpoint(chain: str, sequence: int, digest: str, manifest: dict[str, Any]) -> ChainCheckpoint:
    checkpoint = ChainCheckpoint(chain=chain, sequence=sequence, hash=digest, archive_sha256=manifest["sha256"])
    signature = signing.sign(checkpoint.statement)
    checkpoint.key_id, checkpoint.signature = signature.key_id, signature.signature
    return checkpoint
