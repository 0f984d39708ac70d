"""Folders with one large file and a signed manifest: backups, and archives of the audit log."""

import hashlib
import json
import os
import pwd
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from django.conf import settings
from django.utils import timezone

from registry.support import signing
from registry.support.errors import Conflict

MANIFEST = "manifest.json"
SIGNATURE = "manifest.signature.json"


@contextmanager
def create(folder: Path) -> Iterator[None]:
    """Create a folder that only its owner can read, and remove it if it isn't completed."""
    try:
        folder.mkdir(mode=0o700, parents=True)
    except FileExistsError as error:
        raise Conflict(f"{folder} can't be created: {error.strerror}.", "Name a new folder.") from None
    except OSError as error:
        fix = f"Name a folder in a place where {_describe_user()} can write."
        raise Conflict(f"{folder} can't be created: {error.strerror}.", fix) from None
    try:
        yield
    except BaseException:
        shutil.rmtree(folder)
        raise


def write_manifest(file: Path, kind: str, facts: dict[str, Any]) -> dict[str, Any]:
    """Write the manifest beside a file, and wait until everything is on the disk."""
    manifest = {"type": kind, "made_at": timezone.now().isoformat(), "sha256": _hash_file(file), **facts}
    content = json.dumps(manifest, indent=1).encode()
    signature = signing.sign(content)
    folder = file.parent
    (folder / MANIFEST).write_bytes(content)
    (folder / SIGNATURE).write_text(json.dumps({"key_id": signature.key_id, "signature": signature.signature}), "ascii")
    for path in (*folder.iterdir(), folder, folder.parent):
        descriptor = os.open(path, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
    return manifest


def verify(file: Path, kind: str) -> dict[str, Any]:
    """Return the manifest of a file, if this registry signed it and the file is unchanged."""
    folder = file.parent
    try:
        content = (folder / MANIFEST).read_bytes()
        signature = json.loads((folder / SIGNATURE).read_bytes())
        manifest: dict[str, Any] = json.loads(content)
        is_known = signature["key_id"] in signing.export_public_keys()
        is_signed = signing.verify(content, **signature)
        is_same = (manifest["type"], manifest["sha256"]) == (kind, _hash_file(file))
    except PermissionError as error:
        fix = f"Give the folder to that user, as root: chown -R {os.geteuid()} {folder}"
        fix += " (the user must also be able to enter the folders above it)."
        raise Conflict(f"{error.filename} can't be read by {_describe_user()}: {error.strerror}.", fix) from None
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise Conflict(f"{folder} is not a complete {kind}: {error}.", "Check the name of the folder.") from None
    if not is_known:
        fix = "Set the SIGNING_KEY of that time, or add its public key to RETIRED_PUBLIC_KEYS."
        fix += "" if settings.PRODUCTION else " With `up`, copy signing_key and secret_key from the old state folder."
        raise Conflict(f"{folder} was signed with the unknown key {signature['key_id']}.", fix)
    if not (is_signed and is_same):
        raise Conflict(f"{file if is_signed else folder / MANIFEST} is damaged or was changed.", "Use another copy.")
    return manifest


def _describe_user() -> str:
    try:
        return f"the user {pwd.getpwuid(os.geteuid()).pw_name}"
    except KeyError:
        return f"the user {os.geteuid()}"


def _hash_file(file: Path) -> str:
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()
