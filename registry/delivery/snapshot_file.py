"""Saves the latest settings to a local file, which is replaced atomically and only loaded if its checksum is valid."""

import hashlib
import json
import logging
import os
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

from .release_loading import FeedState, Mark, Marks
from .snapshot import TokenRow
from .wire import Release

log = logging.getLogger(__name__)

FORMAT = "registry settings 1"


def save(path: Path, state: FeedState) -> None:
    """Replace the file. If the process is killed while writing, the previous file remains."""
    temporary_path = path.with_name(f"{path.name}.{os.getpid()}")
    checksum = hashlib.sha256()
    with os.fdopen(os.open(temporary_path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        for line in _serialize(state):
            checksum.update(line)
            file.write(line)
        file.write(checksum.hexdigest().encode())
        file.flush()
        os.fsync(file.fileno())
    temporary_path.replace(path)
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def confirm(path: Path) -> None:
    """Record that the content of the file is still current."""
    if path.exists():
        os.utime(path)


def load(path: Path) -> tuple[FeedState, float] | None:
    """Return the content of the file, and when it was last known to be current. None if there is no valid file."""
    try:
        verified_at = path.stat().st_mtime
        content = path.read_bytes()
        return _parse(content), verified_at
    except FileNotFoundError:
        return None
    except (OSError, ValueError, KeyError, TypeError) as error:
        log.warning("the snapshot in %s cannot be used: %s", path, error)
        return None


def _serialize(state: FeedState) -> Iterator[bytes]:
    environments = {name: asdict(mark) for name, mark in state.marks.environments.items()}
    yield _dump_line({"format": FORMAT, "tokens": state.marks.tokens, "environments": environments})
    for token in state.tokens:
        yield _dump_line({"token": {**asdict(token), "ends_at": str(token.ends_at)}})
    for release in state.releases.values():
        fields = {**asdict(release), "parties": sorted(release.parties), "body": release.body.decode()}
        yield _dump_line({"release": fields})


def _dump_line(value: object) -> bytes:
    return json.dumps(value, ensure_ascii=False).encode() + b"\n"


def _parse(content: bytes) -> FeedState:
    lines, _, checksum = content.rpartition(b"\n")
    if hashlib.sha256(lines + b"\n").hexdigest().encode() != checksum:
        raise ValueError("its checksum is wrong")
    header, *entries = map(json.loads, lines.split(b"\n"))
    if header["format"] != FORMAT:
        raise ValueError("it was written by another version")
    environments = {name: Mark(**mark) for name, mark in header["environments"].items()}
    tokens = tuple(_parse_token(entry["token"]) for entry in entries if "token" in entry)
    releases = [_parse_release(entry["release"]) for entry in entries if "release" in entry]
    if not all(release.is_intact for release in releases):
        raise ValueError("a release does not match its hash")
    by_key = {(release.environment, release.integration): release for release in releases}
    return FeedState(Marks(header["tokens"], environments), by_key, tokens)


def _parse_token(fields: dict[str, str]) -> TokenRow:
    ends_at = float(fields["ends_at"])
    return TokenRow(int(fields["id"]), fields["digest"], fields["system"], fields["environment"], ends_at)


def _parse_release(fields: dict[str, object]) -> Release:
    body = fields["body"]
    parties = fields["parties"]
    assert isinstance(body, str) and isinstance(parties, list)
    return Release(**(fields | {"body": body.encode(), "parties": frozenset(parties)}))  # type: ignore[arg-type]
