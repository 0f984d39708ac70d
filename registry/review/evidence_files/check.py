#!/usr/bin/env python3
"""Checks a bundle of evidence without the registry. Needs Python 3.8 or newer and nothing else.

    python3 check.py                     checks the folder it lies in
    python3 check.py --key HEX           trusts this public key alone (64 hex digits, from a source of your own)
    python3 check.py --no-manifest DIR   checks a bundle made before bundles had a signed manifest

Exits 0 if everything is as it was signed, 1 if not, and says what differs.
"""

from __future__ import annotations

import argparse
import base64
import hashlib
import json
import sys
from pathlib import Path
from typing import Any, Tuple

Point = Tuple[int, int, int, int]

# --- Ed25519 (RFC 8032, section 5.1.7), verification only; slow, and small enough to be read ------------------------

P = 2**255 - 19
L = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, P - 2, P) % P
ROOT = pow(2, (P - 1) // 4, P)


def _recover_x(y: int, sign: int) -> int | None:
    if y >= P:
        return None
    square = (y * y - 1) * pow(D * y * y + 1, P - 2, P) % P
    if square == 0:
        return None if sign else 0
    x = pow(square, (P + 3) // 8, P)
    if (x * x - square) % P:
        x = x * ROOT % P
    if (x * x - square) % P:
        return None
    return P - x if (x & 1) != sign else x


BASE_Y = 4 * pow(5, P - 2, P) % P
BASE_X = _recover_x(BASE_Y, 0) or 0
BASE = (BASE_X, BASE_Y, 1, BASE_X * BASE_Y % P)


def _add(first: Point, second: Point) -> Point:
    a = (first[1] - first[0]) * (second[1] - second[0]) % P
    b = (first[1] + first[0]) * (second[1] + second[0]) % P
    c = 2 * first[3] * second[3] * D % P
    d = 2 * first[2] * second[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return (e * f % P, g * h % P, f * g % P, e * h % P)


def _multiply(scalar: int, point: Point) -> Point:
    total = (0, 1, 1, 0)
    while scalar:
        if scalar & 1:
            total = _add(total, point)
        point = _add(point, point)
        scalar >>= 1
    return total


def _decode_point(encoded: bytes) -> Point | None:
    y = int.from_bytes(encoded, "little")
    sign, y = y >> 255, y & ((1 << 255) - 1)
    x = _recover_x(y, sign)
    return None if x is None else (x, y, 1, x * y % P)


def _is_same_point(first: Point, second: Point) -> bool:
    return (first[0] * second[2] - second[0] * first[2]) % P == 0 and (
        first[1] * second[2] - second[1] * first[2]
    ) % P == 0


def verify(public_key: bytes, message: bytes, signature: bytes) -> bool:
    """Whether the holder of `public_key` (32 bytes) signed `message` (bytes) with `signature` (64 bytes)."""
    if len(public_key) != 32 or len(signature) != 64:
        return False
    key, nonce = _decode_point(public_key), _decode_point(signature[:32])
    scalar = int.from_bytes(signature[32:], "little")
    if key is None or nonce is None or scalar >= L:
        return False
    digest = hashlib.sha512(signature[:32] + public_key + message).digest()
    challenge = int.from_bytes(digest, "little") % L
    return _is_same_point(_multiply(scalar, BASE), _add(nonce, _multiply(challenge, key)))


# --- what the registry signs ------------------------------------------------------------------------------------------


def to_canonical_bytes(value: Any) -> bytes:
    """Plain data as the bytes that are hashed and signed: sorted keys, no spaces, UTF-8."""
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def sha256(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def hash_fields(*fields: str) -> str:
    """SHA-256 of the fields of an event, each as "<bytes>:<text>"."""
    digest = hashlib.sha256()
    for field in fields:
        content = field.encode()
        digest.update(b"%d:" % len(content) + content)
    return digest.hexdigest()


MANIFEST, MANIFEST_SIGNATURE, SUMS = "manifest.json", "manifest.signature.json", "SHA256SUMS"
IGNORED_FILES = (".DS_Store", "Thumbs.db", "desktop.ini")
UNPROVEN = (
    "that no signature, finding, justification or note was removed or rewritten",
    "that the required signatures are the ones the registry asked for",
    "that the log was not cut at its end or written anew",
    "that the files in document/ show this record",
)
"""What a bundle without a signed manifest cannot prove."""


class BundleCheck:
    """Goes through the files of a bundle and writes down what is right and what is not."""

    def __init__(self, folder: str | Path, trusted: list[str] | None = None, needs_manifest: bool = True) -> None:
        self.folder = Path(folder)
        self.failures: list[str] = []
        self.successes: list[str] = []
        self.unproven: tuple[str, ...] = ()
        self.withheld: dict[str, list[Any]] = {}
        self.unchecked: list[str] = []
        self.trusted = trusted
        self.needs_manifest = needs_manifest

    def run(self) -> bool:
        steps = {
            "the manifest": self.check_manifest,
            "the list of files": self.sums,
            "the record": self.record,
            "the attachments": self.check_attachments,
            "the signatures": self.sign_offs,
            "the releases": self.releases,
            "the log": self.check_log,
        }
        for name, step in steps.items():
            try:
                step()
            except FileNotFoundError as error:
                self.report(False, f"{Path(error.filename).name} is missing, so {name} cannot be checked")
            except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
                self.report(False, f"{name} cannot be read ({type(error).__name__}: {error})")
        return not self.failures

    def report(self, is_right: bool, text: str) -> None:
        (self.successes if is_right else self.failures).append(text)

    def is_withheld(self, kind: str, name: object, claim: str) -> bool:
        """Whether the registry has signed that it masked this part. The claim about it then stays unproven."""
        if name not in self.withheld.get(kind, ()):
            return False
        if claim not in self.unchecked:
            self.unchecked.append(claim)
        return True

    def load(self, name: str) -> Any:
        return json.loads((self.folder / name).read_text(encoding="utf-8"))

    def keys(self) -> dict[str, bytes]:
        bundled_keys = {sha256(bytes.fromhex(key))[:16]: bytes.fromhex(key) for key in self.load("keys.json").values()}
        if self.trusted is None:
            return bundled_keys
        return {sha256(key)[:16]: key for key in map(bytes.fromhex, self.trusted)}

    def list_bundled_keys(self) -> dict[str, str]:
        """The keys that came with the bundle, to be compared by a person; none where they cannot be read."""
        try:
            return {key_id: key.hex() for key_id, key in self.keys().items()}
        except (OSError, ValueError, AttributeError):
            return {}

    def is_signed_by(self, key_id: str, message: bytes, signature: str) -> bool:
        key = self.keys().get(key_id)
        return key is not None and verify(key, message, base64.b64decode(signature))

    def hash_files(self) -> dict[str, str]:
        """The hash of every file in the folder, by name."""
        files = (path for path in self.folder.rglob("*") if path.is_file() and path.name not in IGNORED_FILES)
        return {path.relative_to(self.folder).as_posix(): sha256(path.read_bytes()) for path in files}

    def check_manifest(self) -> None:
        if not (self.folder / MANIFEST).exists():
            self.unproven = UNPROVEN
            if self.needs_manifest:
                self.report(
                    False,
                    f"{MANIFEST} is missing. If this bundle is older than signed manifests, check it with"
                    " --no-manifest; otherwise the file was removed",
                )
            return
        content, signature = (self.folder / MANIFEST).read_bytes(), self.load(MANIFEST_SIGNATURE)
        if signature["key_id"] not in self.keys():
            self.report(False, f"the manifest is signed with the key {signature['key_id']}, which is not trusted here")
            return
        is_valid = self.is_signed_by(signature["key_id"], content, signature["signature"])
        self.report(
            is_valid, "the manifest is signed by the registry" if is_valid else "the manifest was changed after signing"
        )
        manifest = json.loads(content)
        present = self.hash_files()
        for name in (MANIFEST, MANIFEST_SIGNATURE, SUMS):
            present.pop(name, None)
        for name, digest in sorted(manifest["files"].items()):
            if name not in present:
                self.report(False, f"{name} was removed")
            elif present[name] != digest:
                self.report(False, f"{name} was changed")
        for name in sorted(present.keys() - manifest["files"].keys()):
            self.report(False, f"{name} was added")
        if present == manifest["files"]:
            self.report(True, f"{len(present)} files, each as the manifest lists it")
            if is_valid and "withheld.json" in present:
                self.withheld = self.load("withheld.json")

    def sums(self) -> None:
        present = self.hash_files()
        present.pop(SUMS, None)
        lines = (line.partition("  ") for line in (self.folder / SUMS).read_text("utf-8").splitlines())
        listed_hashes = {name: digest for digest, _, name in lines}
        mismatches = sorted(
            name for name in listed_hashes.keys() | present.keys() if listed_hashes.get(name) != present.get(name)
        )
        self.report(
            not mismatches,
            f"{SUMS} does not match these files: {', '.join(mismatches)}"
            if mismatches
            else f"{SUMS} has the hash of each file",
        )

    def record(self) -> None:
        record, review = self.load("record.json"), self.load("review.json")
        digest, reviewed_hash = sha256(to_canonical_bytes(record)), review["content_hash"]
        same = digest == reviewed_hash
        if not self.is_withheld("files", "record.json", "that record.json as a whole is the signed record"):
            self.report(
                same,
                f"the record has the hash {digest}"
                if same
                else f"record.json was changed: its hash is {digest}, and {reviewed_hash} was reviewed",
            )
        sections = {
            name: sha256(to_canonical_bytes(record.get(name, get_empty_section(name))))
            for name in review["section_hashes"]
        }
        changed = [name for name, value in review["section_hashes"].items() if sections[name] != value]
        for name in changed:
            if not self.is_withheld("sections", name, f"that the section {name} is the signed one"):
                self.report(False, f"the section {name} was changed")
        if not changed:
            self.report(True, "each section of the record has the hash that was reviewed")

    def check_attachments(self) -> None:
        for attachment in self.load("record.json").get("attachments", []):
            if self.is_withheld("attachments", attachment["sha256"], f"that {attachment['name']} is the signed file"):
                continue
            files = (self.folder / "attachments").glob("*/*")
            copies = [file for file in files if file.parent.name == attachment["sha256"]]
            is_intact = bool(copies) and all(sha256(file.read_bytes()) == attachment["sha256"] for file in copies)
            outcome = "has the hash in the record" if is_intact else "is missing or was changed"
            self.report(is_intact, f"the attachment {attachment['name']} {outcome}")

    def sign_offs(self) -> None:
        review = self.load("review.json")
        for sign_off in review["sign_offs"]:
            self.sign_off(sign_off, review)
        if review["state"] != "approved":
            return
        signed_roles = [
            sign_off["statement"]["role"] for sign_off in review["sign_offs"] if sign_off["voided_at"] is None
        ]
        missing = [
            role for role, minimum in review["requirement"]["minimums"].items() if signed_roles.count(role) < minimum
        ]
        self.report(
            not missing,
            f"signatures are missing: {', '.join(missing)}"
            if missing
            else "every signature that was required is there",
        )

    def sign_off(self, sign_off: dict[str, Any], review: dict[str, Any]) -> None:
        statement = sign_off["statement"]
        who = f"{statement['printed_name']} as {statement['role']}" + (
            "" if sign_off["voided_at"] is None else " (void)"
        )
        if statement["saw"].get("alone"):
            who += " (alone, without a second person)"
        if sign_off["key_id"] not in self.keys():
            self.report(
                False, f"the signature of {who} was made with the key {sign_off['key_id']}, which is not trusted here"
            )
        elif self.is_signed_by(sign_off["key_id"], to_canonical_bytes(statement), sign_off["signature"]):
            self.report(True, f"signature of {who}")
        elif not self.is_withheld("signatures", sign_off["signature"], f"that {who} signed"):
            self.report(False, f"the signature of {who} does not fit its text: one of them was changed")
        if sign_off["voided_at"] is None:
            is_bound = statement["content_hash"] == review["content_hash"] and all(
                review["section_hashes"].get(name) == value for name, value in statement["section_hashes"].items()
            )
            self.report(
                is_bound, f"{who} signed this record" if is_bound else f"{who} signed another record than this one"
            )
            for name, digest in statement["saw"].get("descriptions", {}).items():
                if self.is_withheld("files", f"descriptions/{name}", f"that {name} is the signed API description"):
                    continue
                file = self.folder / "descriptions" / name
                is_same = file.is_file() and sha256(file.read_bytes()) == digest
                self.report(is_same, f"{who} signed {'this' if is_same else 'another'} API description {name}")

    def releases(self) -> None:
        review = self.load("review.json")
        for release in self.load("releases.json"):
            body = (self.folder / release["file"]).read_bytes()
            is_valid = sha256(body) == release["sha256"] and self.is_signed_by(
                release["key_id"], body, release["signature"]
            )
            name = f"release {release['number']} in {release['environment']}"
            if not self.is_withheld("files", release["file"], f"that {name} is what was served"):
                self.report(is_valid, f"{name} is signed" if is_valid else f"{name} is not what the registry signed")
            same = json.loads(body)["content_hash"] == review["content_hash"]
            self.report(same, f"{name} comes from this record" if same else f"{name} comes from another record")

    def check_log(self) -> None:
        """Each event holds the hash of the one before it; the manifest holds the hash of the last."""
        previous, count = "", 0
        if (self.folder / MANIFEST).exists() and "archived.json" in self.load(MANIFEST)["files"]:
            archived = self.load("archived.json")
            previous, count = archived["head"], archived["events"]
            self.report(
                True, f"the registry states that the first {count} events are archived; they are not checked here"
            )
        for line in (self.folder / "trail.jsonl").read_text("utf-8").splitlines():
            event = json.loads(line)
            count += 1
            digest = hash_fields(event["previous_hash"], *(event[name] for name in EVENT_FIELDS))
            if event["sequence"] != str(count) or event["previous_hash"] != previous:
                self.report(False, f"the log has no event {count}, or it was changed")
                return
            if self.is_withheld("events", count, f"what event {count} of the log says"):
                digest = event["hash"]
            if event["hash"] != digest:
                self.report(False, f"event {count} of the log was changed")
                return
            previous = digest
        self.report(True, f"{count} events of the log, each chained to the one before it; the last is {previous[:16]}…")
        if (self.folder / MANIFEST).exists():
            signed_log = self.load(MANIFEST)["log"]
            same = (signed_log["events"], signed_log["head"]) == (count, previous)
            self.report(
                same,
                "the log ends where the manifest says"
                if same
                else f"the log was truncated or rewritten: it has {count} events that"
                f" end with {previous[:16]}…, and the"
                f" registry signed {signed_log['events']} that end with {signed_log['head'][:16]}…",
            )


EVENT_FIELDS = (
    "chain", "sequence", "at", "actor", "actor_name", "origin_ip", "request_id", "kind", "subject", "data",
)  # fmt: skip
"""What the hash of an event is over, in this order, after the hash of the event before it."""


def get_empty_section(section: str) -> Any:
    """What a section that states nothing is hashed as."""
    lists = ("parties", "contracts", "events", "topics", "ordering")
    return [] if section in lists else {}


def parse_public_key(text: str) -> str:
    """A public key as it is typed: 64 hex digits."""
    digits = text.strip().lower()
    if len(digits) != 64 or any(char not in "0123456789abcdef" for char in digits):
        raise argparse.ArgumentTypeError(f"a public key has 64 hex digits (0-9, a-f); {text!r} has not")
    return digits


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description="Checks a bundle of evidence.")
    parser.add_argument("folder", nargs="?", default=str(Path(__file__).resolve().parent))
    parser.add_argument(
        "--key", action="append", type=parse_public_key, help="a public key to trust, 64 hex digits; may be given again"
    )
    parser.add_argument(
        "--no-manifest", action="store_true", help="check a bundle made before bundles had a signed manifest"
    )
    options = parser.parse_args(arguments)
    check = BundleCheck(options.folder, options.key, needs_manifest=not options.no_manifest)
    is_right = check.run()
    for text in check.successes:
        print("  ok     ", text)
    for text in check.failures:
        print("  WRONG  ", text)
    if check.unproven:
        print("\nWithout a signed manifest this bundle does not prove:")
        for text in check.unproven:
            print("  -", text)
    if check.withheld:
        print("\nText was withheld in:", ", ".join(check.withheld["files"]))
        for text in check.withheld["notes"]:
            print("  ", text)
        print("An auditor can download the complete bundle.")
    if check.unchecked:
        print("\nWithout the withheld text this bundle does not prove:")
        for text in check.unchecked:
            print("  -", text)
    if options.key is None:
        print("\nThe keys came with the bundle. Compare them with the registry's, or give those with --key:")
        for key_id, key in check.list_bundled_keys().items():
            print(f"  {key_id}  {key}")
    if is_right and check.unchecked:
        print("\nIncomplete: only the parts without withheld text are proven unchanged.")
        return 0
    print("\nUnchanged since it was signed." if is_right else "\nSome content differs from what was signed.")
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
