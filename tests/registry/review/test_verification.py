"""Signatures can be verified in the registry, with a command, and without the registry."""

import base64
import io
import json
import subprocess
import sys
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from django.core.management import CommandError, call_command
from django.utils import timezone
from hypothesis import given
from hypothesis import strategies as st

from registry.accounts import delegations
from registry.authoring import exports
from registry.models import Integration, Person, Release, Review, SignOff
from registry.review import evidence, reviews, verification
from registry.review.evidence_files import check
from registry.support import signing
from tests.registry.review.bundles import rewrite_checksums, unpack_bundle

Break = Callable[[str], None]


@pytest.fixture
def signed(approved: Integration) -> Review:
    return Review.objects.select_related("integration", "revision", "submitted_by").get()


def run_verify(*arguments: str) -> str:
    out = io.StringIO()
    call_command("verify", *arguments, stdout=out, stderr=out)
    return out.getvalue()


# --- here -----------------------------------------------------------------------------------------------------------


def test_approved_text_verifies_with_its_signatures_and_releases(signed: Review) -> None:
    verified = verification.verify(signed.content_hash)
    assert (verified.is_known, verified.is_genuine, verified.is_approved) == (True, True, True)
    [review] = verified.reviews
    assert [entry.sign_off.role for entry in review.sign_offs] == [
        "author",
        "consumer_lead",
        "provider_lead",
        "platform",
        "approver",
    ]
    assert {(entry.release.environment.slug, entry.is_in_force) for entry in verified.releases} == {
        ("local", True),
        ("staging", True),
        ("production", True),
    }


def test_an_instances_etag_leads_to_the_same_text(signed: Review) -> None:
    release = Release.objects.filter(environment__slug="production").get()
    for text in (release.etag, f"W/{release.etag}", release.etag.strip('"'), release.sha256.upper()):
        verified = verification.verify(verification.extract_hash(text))
        assert (verified.content_hash, verified.requested_release) == (signed.content_hash, release)


@pytest.mark.parametrize("text", ["", "abc", "0" * 63, "x" * 64, "0" * 64 + "\x00", "1-2-" + "0" * 64])
def test_text_without_a_hash_yields_none(text: str) -> None:
    assert verification.extract_hash(text) == ""


def test_unknown_hash_is_not_verified(signed: Review) -> None:
    verified = verification.verify("0" * 64)
    assert (verified.is_known, verified.is_genuine, verified.is_approved) == (False, False, False)


TAMPERING = {
    "the text": "UPDATE registry_review SET document = jsonb_set(document, '{overview,purpose}', '\"Another\"')",
    "a name": "UPDATE registry_signoff SET printed_name = 'Somebody Else' WHERE role = 'approver'",
    "a meaning": "UPDATE registry_signoff SET meaning = 'I promise nothing.' WHERE role = 'platform'",
    "a role": "UPDATE registry_signoff SET role = 'platform' WHERE role = 'approver'",
    "a time": "UPDATE registry_signoff SET signed_at = signed_at - interval '1 day' WHERE role = 'author'",
    "what was seen": "UPDATE registry_signoff SET saw = '{}' WHERE role = 'author'",
    "a signature": "UPDATE registry_signoff SET signature = repeat('A', 86) || '==' WHERE role = 'author'",
    "a key": "UPDATE registry_signoff SET key_id = repeat('0', 16) WHERE role = 'author'",
    "a body": "UPDATE registry_release SET body = body || ' '::bytea, sha256 = encode(sha256(body || ' '), 'hex')",
}


@pytest.mark.parametrize("statement", TAMPERING.values(), ids=TAMPERING)
def test_tampering_in_the_database_is_detected(signed: Review, without_triggers: Break, statement: str) -> None:
    without_triggers(statement)
    assert not verification.verify(signed.content_hash).is_genuine
    with pytest.raises(CommandError, match="version differs from what was signed"):
        run_verify("--all")


def test_deleted_signature_is_detected(signed: Review, without_triggers: Break) -> None:
    without_triggers("DELETE FROM registry_signoff WHERE role = 'approver'")
    [review] = verification.verify(signed.content_hash).reviews
    assert [entry.text for entry in review.checks if not entry.holds] == ["All required signatures are present."]


def test_command_lists_signers_and_meanings(signed: Review) -> None:
    output = run_verify(signed.content_hash)
    assert "orders-to-payments 1.0, round 1: Approved" in output
    assert "Approver: Zoe Zimmer" in output
    assert "its settings may go live in running services" in output
    assert "Release 1 in production, in force" in output
    assert output.endswith("Unchanged since it was signed.\n")
    assert run_verify("--all") == "1 version, all unchanged since they were signed.\n"


@pytest.mark.parametrize(("argument", "problem"), [("xyz", "64 hex digits"), ("0" * 64, "Nothing found for")])
def test_command_refuses_invalid_and_unknown_hashes(db: None, argument: str, problem: str) -> None:
    with pytest.raises(CommandError, match=problem):
        run_verify(argument)


# --- without us -----------------------------------------------------------------------------------------------------


def run_bundle_check(folder: Path, *arguments: str) -> tuple[int, str]:
    """Run the bundle's own check with an isolated Python, without any installed packages."""
    command = [sys.executable, "-I", "-S", str(folder / "check.py"), *arguments]
    process = subprocess.run(command, capture_output=True, text=True, check=False, cwd="/")
    assert process.stderr == ""
    return process.returncode, process.stdout


def test_a_bundle_is_checked_with_python_and_the_public_key_alone(signed: Review, tmp_path: Path) -> None:
    folder = unpack_bundle(signed, tmp_path)
    [key] = signing.export_public_keys().values()
    code, output = run_bundle_check(folder, "--key", key)
    assert (code, output.count("  ok "), "WRONG" in output) == (0, 24, False)
    assert output.endswith("Unchanged since it was signed.\n")
    assert sorted(str(path.relative_to(folder)) for path in folder.rglob("*.*")) >= ["README.md", "check.py"]
    assert (folder / "document" / "orders-to-payments.md").read_text().startswith("#")
    assert evidence.build_bundle(signed) == evidence.build_bundle(signed)


def test_a_bundle_of_another_key_is_refused(signed: Review, tmp_path: Path) -> None:
    code, output = run_bundle_check(unpack_bundle(signed, tmp_path), "--key", "00" * 32)
    assert code == 1
    assert output.count("not trusted here") == 6


def format_json(value: Any) -> str:
    return json.dumps(value, indent=2, sort_keys=True, ensure_ascii=False) + "\n"


def forge_review(**changes: Any) -> Callable[[Path], None]:
    def forge(folder: Path) -> None:
        review = json.loads((folder / "review.json").read_text())
        assert {name: review[name] for name in changes} != changes
        (folder / "review.json").write_text(format_json(review | changes))

    return forge


def keep_only_the_authors_signature(folder: Path) -> None:
    review = json.loads((folder / "review.json").read_text())
    signed = [sign_off for sign_off in review["sign_offs"] if sign_off["statement"]["role"] == "author"]
    review |= {"sign_offs": signed, "requirement": review["requirement"] | {"minimums": {"author": 1}}}
    (folder / "review.json").write_text(format_json(review))


def forge_text(name: str, old: str, new: str) -> Callable[[Path], None]:
    def forge(folder: Path) -> None:
        before = (folder / name).read_text()
        assert old in before
        (folder / name).write_text(before.replace(old, new))

    return forge


def forge_by_dropping_events(keep: slice) -> Callable[[Path], None]:
    def forge(folder: Path) -> None:
        lines = (folder / "trail.jsonl").read_text().splitlines(keepends=True)
        assert lines[keep] != lines
        (folder / "trail.jsonl").write_text("".join(lines[keep]))

    return forge


def rewrite_audit_log(folder: Path) -> None:
    """Change the name of the user in every event, and recompute all hashes of the chain."""
    events = [json.loads(line) for line in (folder / "trail.jsonl").read_text().splitlines()]
    previous = ""
    for event in events:
        event |= {"actor_name": "Somebody Else", "previous_hash": previous}
        event["hash"] = previous = check.hash_fields(previous, *(event[name] for name in check.EVENT_FIELDS))
    (folder / "trail.jsonl").write_text("".join(json.dumps(event) + "\n" for event in events))


def sign_with_another_key(folder: Path) -> None:
    """Change a file and the manifest, and sign the manifest with another key than the registry's."""
    (folder / "document" / "orders-to-payments.md").write_text("# Another text\n")
    manifest = json.loads((folder / "manifest.json").read_text())
    manifest["files"]["document/orders-to-payments.md"] = check.sha256(b"# Another text\n")
    (folder / "manifest.json").write_text(format_json(manifest))
    key = Ed25519PrivateKey.from_private_bytes(bytes(32))
    signature = base64.b64encode(key.sign((folder / "manifest.json").read_bytes())).decode()
    key_id = check.sha256(key.public_key().public_bytes_raw())[:16]
    (folder / "manifest.signature.json").write_text(format_json({"key_id": key_id, "signature": signature}))


FORGERIES: dict[str, tuple[str, Callable[[Path], object]]] = {
    "the record": ("overview", forge_text("record.json", "Take the customer's money once", "Take it twice")),
    "a statement": ("Somebody Else as approver", forge_text("review.json", "Zoe Zimmer", "Somebody Else")),
    "a release": ("production-1", forge_text("releases/production-1.json", '"total_ms":10000', '"total_ms":10001')),
    "signatures removed and not required": ("review.json", keep_only_the_authors_signature),
    "the change note": ("review.json", forge_review(change_note="Nothing of note")),
    "justifications": ("review.json", forge_review(justifications={"retry-storm": "It is fine."})),
    "findings": ("review.json", forge_review(findings=[])),
    "the submitter": ("review.json", forge_review(submitted_by="mallory")),
    "no review": ("review.json", lambda folder: (folder / "review.json").write_text("{}")),
    "an event": ("event 1 of the log", forge_text("trail.jsonl", "Ann Archer", "Somebody Else")),
    "the first event": ("no event 1", forge_by_dropping_events(slice(1, None))),
    "the last events": ("truncated or rewritten", forge_by_dropping_events(slice(None, -2))),
    "the whole log": ("truncated or rewritten", rewrite_audit_log),
    "the web page": (
        "orders-to-payments.html",
        forge_text("document/orders-to-payments.html", "Zoe Zimmer", "Somebody"),
    ),
    "a file removed": ("releases.json", lambda folder: (folder / "releases.json").unlink()),
    "a file added": ("minutes.txt", lambda folder: (folder / "minutes.txt").write_text("All agreed.")),
    "the manifest": ("manifest", forge_text("manifest.json", '"round": 1', '"round": 2')),
    "no manifest": ("manifest.json", lambda folder: (folder / "manifest.json").unlink()),
    "no signature": ("manifest.signature.json", lambda folder: (folder / "manifest.signature.json").unlink()),
    "another key": ("not trusted", sign_with_another_key),
}


@pytest.mark.parametrize(("expected", "forge"), FORGERIES.values(), ids=FORGERIES)
def test_altered_bundle_fails_its_check_even_with_new_checksums(
    signed: Review, tmp_path: Path, expected: str, forge: Callable[[Path], object]
) -> None:
    folder = unpack_bundle(signed, tmp_path)
    forge(folder)
    rewrite_checksums(folder)
    checker = check.BundleCheck(folder, list(signing.export_public_keys().values()))
    assert not checker.run()
    assert expected in "\n".join(checker.failures)


def test_altered_checksum_list_fails_the_check(signed: Review, tmp_path: Path) -> None:
    folder = unpack_bundle(signed, tmp_path)
    forge_text("SHA256SUMS", "  check.py", "  other.py")(folder)
    assert run_bundle_check(folder)[0] == 1


@pytest.mark.long("review")
def test_bundle_without_a_manifest_verifies_and_lists_its_limits(signed: Review, tmp_path: Path) -> None:
    folder = unpack_bundle(signed, tmp_path)
    for name in ("manifest.json", "manifest.signature.json"):
        (folder / name).unlink()
    rewrite_checksums(folder)
    [key] = signing.export_public_keys().values()
    code, output = run_bundle_check(folder, "--key", key, "--no-manifest")
    assert (code, "WRONG" in output) == (0, False)
    assert all(text in output for text in check.UNPROVEN)
    assert run_bundle_check(folder, "--key", key)[0] == 1


@pytest.mark.parametrize("key", ["xyz", "0" * 63, "0x" + "0" * 62])
def test_invalid_key_is_reported(signed: Review, key: str) -> None:
    process = subprocess.run(
        [sys.executable, check.__file__, "--key", key], capture_output=True, text=True, check=False
    )
    assert process.returncode == 2
    assert "64 hex digits" in process.stderr
    assert key in process.stderr


def test_void_signatures_stay_in_the_evidence(review: Review, sign: Callable[..., None], tmp_path: Path) -> None:
    sign(review, "author")
    reviews.withdraw(review, by=review.submitted_by, reason="A better text")
    ended = Review.objects.select_related("integration", "revision", "submitted_by").get()
    code, output = run_bundle_check(unpack_bundle(ended, tmp_path))
    assert code == 0, output
    assert "Ann Archer as author (void)" in output
    assert SignOff.objects.get().void_reason == "Withdrawn by Ann Archer: A better text"


@pytest.mark.long("review")
@given(seed=st.binary(min_size=32, max_size=32), message=st.binary(max_size=200), flip=st.integers(0, 511))
def test_bundled_ed25519_agrees_with_a_library(seed: bytes, message: bytes, flip: int) -> None:
    key = Ed25519PrivateKey.from_private_bytes(seed)
    public, signature = key.public_key().public_bytes_raw(), key.sign(message)
    forged = bytearray(signature)
    forged[flip // 8] ^= 1 << flip % 8
    assert check.verify(public, message, signature)
    assert not check.verify(public, message, bytes(forged))
    assert not check.verify(public, message + b"x", signature)


# The tests 1 to 3 in section 7.1 of RFC 8032, and keys and signatures that are invalid points or too large.
VECTORS = [
    (
        "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
        "",
        "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b",
    ),
    (
        "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
        "72",
        "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
    ),
    (
        "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025",
        "af82",
        "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a",
    ),
]


@pytest.mark.parametrize(("key", "message", "signature"), VECTORS)
def test_bundled_ed25519_passes_the_rfc_test_vectors(key: str, message: str, signature: str) -> None:
    public, text, raw_signature = map(bytes.fromhex, (key, message, signature))
    assert check.verify(public, text, raw_signature)
    assert not check.verify(
        public,
        text,
        raw_signature[:32] + (int.from_bytes(raw_signature[32:], "little") + check.L).to_bytes(32, "little"),
    )
    assert not check.verify(b"\xff" * 32, text, raw_signature)
    assert not check.verify(public, text, raw_signature[:63])


def test_approval_table_shows_signer_holder_time_and_meaning(
    review: Review, cora: Person, mia: Person, sign: Callable[..., None]
) -> None:
    now = timezone.now()
    delegations.delegate(to=mia, starts_at=now, ends_at=now + timedelta(days=2), reason="On leave", by=cora)
    reviews.sign(review, role="consumer_lead", by=mia, password="mia", seen_hash=review.content_hash)
    signed = SignOff.objects.get()
    [row] = [signature for signature in exports.build_cover(review.revision).signatures if signature.name]
    assert (row.role, row.date) == ("Consumer team lead", f"{signed.signed_at:%Y-%m-%d %H:%M:%S} UTC")
    assert row.name.startswith("Mia Marsh, for Cora Cole (cora)")
    assert row.signature == f"{signed.meaning} Ed25519 {signed.signature}"
