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
from typing import Any, Tuple  # noqa: UP035

Point = Tuple[int, int, int, int]  # noqa: UP006 - this file runs on old Pythons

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


def _add(one: Point, other: Point) -> Point:
    a = (one[1] - one[0]) * (other[1] - other[0]) % P
    b = (one[1] + one[0]) * (other[1] + other[0]) % P
    c = 2 * one[3] * other[3] * D % P
    d = 2 * one[2] * other[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return (e * f % P, g * h % P, f * g % P, e * h % P)


def _times(scalar: int, point: Point) -> Point:
    total = (0, 1, 1, 0)
    while scalar:
        if scalar & 1:
            total = _add(total, point)
        point = _add(point, point)
        scalar >>= 1
    return total


def _point(encoded: bytes) -> Point | None:
    y = int.from_bytes(encoded, "little")
    sign, y = y >> 255, y & ((1 << 255) - 1)
    x = _recover_x(y, sign)
    return None if x is None else (x, y, 1, x * y % P)


def _same(one: Point, other: Point) -> bool:
    return (one[0] * other[2] - other[0] * one[2]) % P == 0 and (one[1] * other[2] - other[1] * one[2]) % P == 0


def verify(public_key: bytes, message: bytes, signature: bytes) -> bool:
    """Whether the holder of `public_key` (32 bytes) signed `message` (bytes) with `signature` (64 bytes)."""
    if len(public_key) != 32 or len(signature) != 64:
        return False
    key, nonce = _point(public_key), _point(signature[:32])
    scalar = int.from_bytes(signature[32:], "little")
    if key is None or nonce is None or scalar >= L:
        return False
    digest = hashlib.sha512(signature[:32] + public_key + message).digest()
    challenge = int.from_bytes(digest, "little") % L
    return _same(_times(scalar, BASE), _add(nonce, _times(challenge, key)))


# --- what the registry signs ------------------------------------------------------------------------------------------


def canonical(value: Any) -> bytes:
    """Plain data as the bytes that are hashed and signed: sorted keys, no spaces, UTF-8."""
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def sha256(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def chained_hash(*fields: str) -> str:
    """SHA-256 of the fields of an event, each as "<bytes>:<text>"."""
    digest = hashlib.sha256()
    for field in fields:
        content = field.encode()
        digest.update(b"%d:" % len(content) + content)
    return digest.hexdigest()


MANIFEST, MANIFEST_SIGNATURE, SUMS = "manifest.json", "manifest.signature.json", "SHA256SUMS"
LEFT_BY_COMPUTERS = (".DS_Store", "Thumbs.db", "desktop.ini")
UNPROVEN = (
    "that no signature, finding, justification or note was removed or rewritten",
    "that the required signatures are the ones the registry asked for",
    "that the log was not cut at its end or written anew",
    "that the files in document/ show this record",
)
"""What a bundle without a signed manifest cannot prove."""


class Check:
    """Goes through the files of a bundle and writes down what is right and what is not."""

    def __init__(self, folder: str | Path, trusted: list[str] | None = None, needs_manifest: bool = True) -> None:
        self.folder = Path(folder)
        self.wrong: list[str] = []
        self.right: list[str] = []
        self.unproven: tuple[str, ...] = ()
        self.trusted = trusted
        self.needs_manifest = needs_manifest

    def run(self) -> bool:
        steps = {
            "the manifest": self.manifest,
            "the list of files": self.sums,
            "the record": self.record,
            "the signatures": self.sign_offs,
            "the releases": self.releases,
            "the log": self.log,
        }
        for name, step in steps.items():
            try:
                step()
            except FileNotFoundError as problem:
                self.say(False, f"{Path(problem.filename).name} is missing, so {name} cannot be checked")
            except (OSError, ValueError, KeyError, TypeError, AttributeError) as problem:
                self.say(False, f"{name} cannot be read ({type(problem).__name__}: {problem})")
        return not self.wrong

    def say(self, is_right: bool, text: str) -> None:
        (self.right if is_right else self.wrong).append(text)

    def load(self, name: str) -> Any:
        return json.loads((self.folder / name).read_text(encoding="utf-8"))

    def keys(self) -> dict[str, bytes]:
        known = {sha256(bytes.fromhex(key))[:16]: bytes.fromhex(key) for key in self.load("keys.json").values()}
        if self.trusted is None:
            return known
        return {sha256(key)[:16]: key for key in map(bytes.fromhex, self.trusted)}

    def published(self) -> dict[str, str]:
        """The keys that came with the bundle, to be compared by a person; none where they cannot be read."""
        try:
            return {key_id: key.hex() for key_id, key in self.keys().items()}
        except (OSError, ValueError, AttributeError):
            return {}

    def signed_by(self, key_id: str, message: bytes, signature: str) -> bool:
        key = self.keys().get(key_id)
        return key is not None and verify(key, message, base64.b64decode(signature))

    def present(self) -> dict[str, str]:
        """The hash of every file in the folder, by name."""
        files = (each for each in self.folder.rglob("*") if each.is_file() and each.name not in LEFT_BY_COMPUTERS)
        return {each.relative_to(self.folder).as_posix(): sha256(each.read_bytes()) for each in files}

    def manifest(self) -> None:
        if not (self.folder / MANIFEST).exists():
            self.unproven = UNPROVEN
            if self.needs_manifest:
                self.say(
                    False,
                    f"{MANIFEST} is missing. If this bundle is older than signed manifests, check it with"
                    " --no-manifest; otherwise the file was removed",
                )
            return
        content, signature = (self.folder / MANIFEST).read_bytes(), self.load(MANIFEST_SIGNATURE)
        if signature["key_id"] not in self.keys():
            self.say(False, f"the manifest is signed with the key {signature['key_id']}, which is not trusted here")
            return
        good = self.signed_by(signature["key_id"], content, signature["signature"])
        self.say(good, "the manifest is signed by the registry" if good else "the manifest was changed after signing")
        stated = json.loads(content)
        present = self.present()
        for name in (MANIFEST, MANIFEST_SIGNATURE, SUMS):
            present.pop(name, None)
        for name, digest in sorted(stated["files"].items()):
            if name not in present:
                self.say(False, f"{name} was removed")
            elif present[name] != digest:
                self.say(False, f"{name} was changed")
        for name in sorted(present.keys() - stated["files"].keys()):
            self.say(False, f"{name} was added")
        if present == stated["files"]:
            self.say(True, f"{len(present)} files, each as the manifest lists it")

    def sums(self) -> None:
        present = self.present()
        present.pop(SUMS, None)
        lines = (line.partition("  ") for line in (self.folder / SUMS).read_text("utf-8").splitlines())
        stated = {name: digest for digest, _, name in lines}
        differ = sorted(name for name in stated.keys() | present.keys() if stated.get(name) != present.get(name))
        self.say(
            not differ,
            f"{SUMS} does not match these files: {', '.join(differ)}"
            if differ
            else f"{SUMS} has the hash of each file",
        )

    def record(self) -> None:
        record, review = self.load("record.json"), self.load("review.json")
        digest, stated = sha256(canonical(record)), review["content_hash"]
        same = digest == stated
        self.say(
            same,
            f"the record has the hash {digest}"
            if same
            else f"record.json was changed: its hash is {digest}, and {stated} was reviewed",
        )
        sections = {name: sha256(canonical(record.get(name, empty(name)))) for name in review["section_hashes"]}
        changed = [name for name, value in review["section_hashes"].items() if sections[name] != value]
        for name in changed:
            self.say(False, f"the section {name} was changed")
        if not changed:
            self.say(True, "each section of the record has the hash that was reviewed")

    def sign_offs(self) -> None:
        review = self.load("review.json")
        for each in review["sign_offs"]:
            self.sign_off(each, review)
        if review["state"] != "approved":
            return
        standing = [each["statement"]["role"] for each in review["sign_offs"] if each["voided_at"] is None]
        missing = [role for role, wanted in review["requirement"]["minimums"].items() if standing.count(role) < wanted]
        self.say(
            not missing,
            f"signatures are missing: {', '.join(missing)}"
            if missing
            else "every signature that was required is there",
        )

    def sign_off(self, each: dict[str, Any], review: dict[str, Any]) -> None:
        stated = each["statement"]
        who = f"{stated['printed_name']} as {stated['role']}" + ("" if each["voided_at"] is None else " (void)")
        if each["key_id"] not in self.keys():
            self.say(False, f"the signature of {who} was made with the key {each['key_id']}, which is not trusted here")
        elif self.signed_by(each["key_id"], canonical(stated), each["signature"]):
            self.say(True, f"signature of {who}")
        else:
            self.say(False, f"the signature of {who} does not fit its text: one of them was changed")
        if each["voided_at"] is None:
            bound = stated["content_hash"] == review["content_hash"] and all(
                review["section_hashes"].get(name) == value for name, value in stated["section_hashes"].items()
            )
            self.say(bound, f"{who} signed this record" if bound else f"{who} signed another record than this one")

    def releases(self) -> None:
        review = self.load("review.json")
        for each in self.load("releases.json"):
            body = (self.folder / each["file"]).read_bytes()
            good = sha256(body) == each["sha256"] and self.signed_by(each["key_id"], body, each["signature"])
            name = f"release {each['number']} in {each['environment']}"
            self.say(good, f"{name} is signed" if good else f"{name} is not what the registry signed")
            same = json.loads(body)["content_hash"] == review["content_hash"]
            self.say(same, f"{name} comes from this record" if same else f"{name} comes from another record")

    def log(self) -> None:
        """Each event holds the hash of the one before it; the manifest holds the hash of the last."""
        previous, count = "", 0
        if (self.folder / MANIFEST).exists() and "archived.json" in self.load(MANIFEST)["files"]:
            archived = self.load("archived.json")
            previous, count = archived["head"], archived["events"]
            self.say(True, f"the registry states that the first {count} events are archived; they are not checked here")
        for line in (self.folder / "trail.jsonl").read_text("utf-8").splitlines():
            event = json.loads(line)
            count += 1
            digest = chained_hash(event["previous_hash"], *(event[name] for name in EVENT_FIELDS))
            if event["sequence"] != str(count) or event["previous_hash"] != previous:
                self.say(False, f"the log has no event {count}, or it was changed")
                return
            if event["hash"] != digest:
                self.say(False, f"event {count} of the log was changed")
                return
            previous = digest
        self.say(True, f"{count} events of the log, each chained to the one before it; the last is {previous[:16]}…")
        if (self.folder / MANIFEST).exists():
            stated = self.load(MANIFEST)["log"]
            same = (stated["events"], stated["head"]) == (count, previous)
            self.say(
                same,
                "the log ends where the manifest says"
                if same
                else f"the log was truncated or rewritten: it has {count} events that"
                f" end with {previous[:16]}…, and the"
                f" registry signed {stated['events']} that end with {stated['head'][:16]}…",
            )


EVENT_FIELDS = (
    "chain", "sequence", "at", "actor", "actor_name", "origin_ip", "request_id", "kind", "subject", "data",
)  # fmt: skip
"""What the hash of an event is over, in this order, after the hash of the event before it."""


def empty(section: str) -> Any:
    """What a section that states nothing is hashed as."""
    lists = ("parties", "contracts", "events", "topics", "ordering")
    return [] if section in lists else {}


def public_key(text: str) -> str:
    """A public key as it is typed: 64 hex digits."""
    plain = text.strip().lower()
    if len(plain) != 64 or any(each not in "0123456789abcdef" for each in plain):
        raise argparse.ArgumentTypeError(f"a public key has 64 hex digits (0-9, a-f); {text!r} has not")
    return plain


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description="Checks a bundle of evidence.")
    parser.add_argument("folder", nargs="?", default=str(Path(__file__).resolve().parent))
    parser.add_argument(
        "--key", action="append", type=public_key, help="a public key to trust, 64 hex digits; may be given again"
    )
    parser.add_argument(
        "--no-manifest", action="store_true", help="check a bundle made before bundles had a signed manifest"
    )
    asked = parser.parse_args(arguments)
    check = Check(asked.folder, asked.key, needs_manifest=not asked.no_manifest)
    is_right = check.run()
    for text in check.right:
        print("  ok     ", text)
    for text in check.wrong:
        print("  WRONG  ", text)
    if check.unproven:
        print("\nWithout a signed manifest this bundle does not prove:")
        for text in check.unproven:
            print("  -", text)
    if asked.key is None:
        print("\nThe keys came with the bundle. Compare them with the registry's, or give those with --key:")
        for key_id, key in check.published().items():
            print(f"  {key_id}  {key}")
    print("\nUnchanged since it was signed." if is_right else "\nSome content differs from what was signed.")
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
