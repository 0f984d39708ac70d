"""Creates the evidence of a review: a ZIP file with the reviewed text, signatures, keys, audit log, and instructions to
verify them. Read-only.
"""

import hashlib
import json
import re
from collections.abc import Iterator
from typing import Any

from registry.access import withholding
from registry.audit import events, integrity, letter_reasons
from registry.authoring import exports
from registry.design.attached_files import compute_digest, to_file_name
from registry.exporting import EVIDENCE
from registry.models import ChainCheckpoint, Description, Event, Person, Release, Review
from registry.review import comment_versions, log_reading
from registry.review.evidence_files import SCRIPT, omissions
from registry.support import signing, streaming
from registry.support.zip_files import write_zip

README = """\
# Evidence: {name} {version}

What was agreed under the content hash

    {content_hash}

and how to check it without the registry it comes from.

    python3 check.py

needs Python 3.8 or newer and nothing else. The registry signed manifest.json, which holds the hash of every file and of
the last event in the log. So a file that was changed, added or removed is found, and named.

The public keys in keys.json came with the bundle. Compare them with those the registry publishes at /api/v1/keys, or
with what you noted earlier, and give that one: `python3 check.py --key <64 hex digits>`.

| file | holds |
|---|---|
| record.json | the design record; SHA-256 of its canonical bytes (sorted keys, no spaces, UTF-8) is the hash above |
| review.json | the round of review: what was needed, what was found, and each signature with the words it is over |
| descriptions/ | the API descriptions, each as its file or a zip archive; signatures name their hashes |
| releases.json, releases/ | what services were served from this text, byte by byte |
| keys.json | public keys, Ed25519, by the id that stands beside each signature |
| trail.jsonl | the audit log of this integration; each event holds the hash of the one before it |
| archived.json | if older events were archived: their number, and the hash that trail.jsonl continues from |
| withheld.json | if text was withheld: the parts that have a marker instead, and can't be checked |
| attachments/ | the attached files, if any, each in a folder with the hash that record.json lists for it |
| document/ | the same record for people and other tools |
| manifest.json | the hash of every file, and where the log ended when this was made |
| manifest.signature.json | the registry's signature over the bytes of manifest.json |
| SHA256SUMS | the same hashes for `sha256sum -c SHA256SUMS` |
"""


def build_bundle(review: Review, reader: Person | None = None) -> bytes:
    """Return the ZIP file for one round of a review, whether it was approved or not."""
    files = dict(_iter_files(review, reader))
    if withheld_parts := _describe_withheld_parts(review, files):
        files["withheld.json"] = _dump_json(withheld_parts)
    files |= _build_signed_manifest(review, files)
    checksums = "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in sorted(files.items()))
    files["SHA256SUMS"] = checksums.encode()
    folder = build_folder_name(review)
    return write_zip(((f"{folder}/{name}", content) for name, content in sorted(files.items())), at=review.submitted_at)


def build_folder_name(review: Review) -> str:
    """Return the name of the folder in the ZIP file, and of the file itself."""
    version = (
        review.revision.version if review.state == Review.State.APPROVED else f"{review.version}-round-{review.round}"
    )
    return f"evidence-{review.integration.slug}-{version}"


def _describe_withheld_parts(review: Review, files: dict[str, bytes]) -> dict[str, Any]:
    notes = []
    for withheld in withholding.get_hidden_texts():
        marker = re.compile(rf"{withheld.short_marker}(?!\d)".encode())
        if any(map(marker.search, files.values())):
            notes.append(f"{withheld.short_marker} was withheld by {withheld.by_name}: {withheld.reason}")
    if comment_versions.HIDDEN.encode() in files["trail.jsonl"]:
        notes.append("The earlier texts of comments that their writers edited or deleted are left out.")
    if letter_reasons.HIDDEN.encode() in files["trail.jsonl"]:
        notes.append("Reasons about dead letters are left out, because they may quote masked values.")
    if not notes and not withholding.get_hidden_texts():
        return {}
    with withholding.read_originals(are_shown=False):
        originals = dict(_iter_files(Review.objects.get(pk=review.pk), None))
    parts = omissions.compare(originals, files)
    if not parts["files"]:
        return {}
    return parts | {"notes": notes}


def _iter_files(review: Review, reader: Person | None) -> Iterator[tuple[str, bytes]]:
    name = review.integration.name
    version = review.revision.version
    yield "README.md", README.format(name=name, version=version, content_hash=review.content_hash).encode()
    yield "check.py", SCRIPT.read_bytes()
    yield "record.json", _dump_json(review.document)
    yield "review.json", _dump_json(_describe_review(review))
    descriptions = Description.objects.for_revision(review.revision)
    if review.state not in (Review.State.OPEN, Review.State.APPROVED):
        descriptions = descriptions.filter(saved_at__lte=review.submitted_at)
    for description_name, content in descriptions.values_list("name", "content"):
        yield f"descriptions/{description_name}", bytes(content)
    yield "keys.json", _dump_json(signing.export_public_keys())
    releases = Release.objects.filter(revision=review.revision, content_hash=review.content_hash)
    release_entries = []
    for release in releases.select_related("environment").order_by("environment__slug", "number"):
        file = f"releases/{release.environment.slug}-{release.number}.json"
        yield file, bytes(release.body)
        release_entries.append(_describe_release(release, file))
    yield "releases.json", _dump_json(release_entries)
    trail = Event.objects.filter(chain=review.integration.slug).order_by("sequence")
    visible_trail = log_reading.prepare(streaming.iterate(trail), reader) if reader else streaming.iterate(trail)
    yield "trail.jsonl", b"".join(map(events.serialize, visible_trail))
    for checkpoint in ChainCheckpoint.objects.filter(chain=review.integration.slug).newest():
        if integrity.is_signed(checkpoint):
            archived = {"events": checkpoint.sequence, "head": checkpoint.hash, "archive": checkpoint.archive_sha256}
            yield "archived.json", _dump_json(archived)
    for name, content in exports.load_attachments(review.record).items():
        yield f"attachments/{compute_digest(content)}/{to_file_name(name)}", content
    cover = exports.build_cover(review.revision)
    for exporter in EVIDENCE:
        if isinstance(text := exporter.write(review.record, cover), str) and text:
            yield f"document/{review.integration.slug}{exporter.ending}", text.encode()


def _build_signed_manifest(review: Review, files: dict[str, bytes]) -> dict[str, bytes]:
    """Return the manifest with the hashes of all files and the last audit event, signed with the registry's key."""
    log = files["trail.jsonl"].splitlines()
    archived = json.loads(files.get("archived.json", b'{"events": 0, "head": ""}'))
    manifest = _dump_json(
        {
            "type": "evidence-manifest",
            "integration": review.integration.slug,
            "version": review.revision.version,
            "round": review.round,
            "content_hash": review.content_hash,
            "files": {name: hashlib.sha256(content).hexdigest() for name, content in files.items()},
            "log": {
                "events": archived["events"] + len(log),
                "head": json.loads(log[-1])["hash"] if log else archived["head"],
            },
        }
    )
    signature = signing.sign(manifest)
    return {
        "manifest.json": manifest,
        "manifest.signature.json": _dump_json({"key_id": signature.key_id, "signature": signature.signature}),
    }


def _dump_json(value: Any) -> bytes:
    return json.dumps(value, indent=2, sort_keys=True, ensure_ascii=False).encode() + b"\n"


def _describe_review(review: Review) -> dict[str, Any]:
    return {
        "integration": review.integration.slug,
        "name": review.integration.name,
        "version": review.revision.version,
        "reviewed_as": review.version,
        "round": review.round,
        "state": review.state,
        "content_hash": review.content_hash,
        "section_hashes": review.section_hashes,
        "requirement": review.requirement,
        "change_note": review.change_note,
        "findings": review.findings,
        "justifications": review.justifications,
        "dispute": review.dispute,
        "submitted_by": review.submitted_by.username,
        "submitted_at": review.submitted_at.isoformat(),
        "ended_at": review.ended_at and review.ended_at.isoformat(),
        "outcome_note": review.outcome_note,
        "sign_offs": [
            {
                "statement": sign_off.statement,
                "key_id": sign_off.key_id,
                "signature": sign_off.signature,
                "voided_at": sign_off.voided_at and sign_off.voided_at.isoformat(),
                "void_reason": sign_off.void_reason,
            }
            for sign_off in review.sign_offs.all()
        ],
    }


def _describe_release(release: Release, file: str) -> dict[str, Any]:
    return {
        "environment": release.environment.slug,
        "number": release.number,
        "etag": release.etag,
        "sha256": release.sha256,
        "file": file,
        "key_id": release.key_id,
        "signature": release.signature,
        "released_at": release.released_at.isoformat(),
    }
