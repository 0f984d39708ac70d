"""Stores the last known good settings on disk, per integration and per token. Files are complete even after a crash."""

import contextlib
import json
import logging
import os
import re
import threading
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
lazy import fcntl  # Windows doesn't have it.

from .acceptance import Answer
from .settings import Unusable, read_object

log = logging.getLogger("integration_registry")
FORMAT = 1
LEFT_BEHIND_S = 60
KEPT_TOKENS = 10
"""For each integration and environment."""
PRIVATE = 0o600
_NAME = re.compile(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?")


@dataclass(frozen=True, slots=True)
class StoredRelease:
    """An accepted response, with the keys to verify it again."""

    answer: Answer
    keys: Mapping[str, str] = field(default_factory=dict)
    origin: str = ""
    clock_offset_s: float = 0.0
    """How far the registry's clock was ahead of this machine's."""


class Store:
    """A folder that processes can share. A cached file names its token, and a bootstrap file names none."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def path(self, integration: str, fingerprint: str = "") -> Path:
        if not _NAME.fullmatch(integration) or len(integration) > 100:
            raise ValueError(f"{integration[:100]!r} is not the name of an integration")
        return self.folder / (f"{integration}@{fingerprint}.json" if fingerprint else f"{integration}.json")

    def find_newest(self, integration: str, stored: StoredRelease) -> StoredRelease:
        """Return the newest response of the same environment, whichever token has fetched it."""
        for other in self._read_all(integration).values():
            if _is_behind(stored, other):
                stored = other
        return stored

    def save(self, integration: str, fingerprint: str, stored: StoredRelease) -> None:
        """Replace the file atomically. After a crash or a power failure, either the old or the new file exists."""
        path = self.path(integration, fingerprint)
        self.folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        with self._lock(integration):
            existing = read_stored(path)  # another process may have stored something newer in the meantime
            if existing is None or not _is_behind(stored, existing):
                self.replace(path, serialize(stored))
            self._delete_old_copies(integration, stored)

    def sweep(self) -> None:
        """Delete temporary files of processes that were killed."""
        with contextlib.suppress(OSError):
            for leftover in self.folder.glob(".*.tmp"):
                if time.time() - leftover.stat().st_mtime > LEFT_BEHIND_S:
                    leftover.unlink(missing_ok=True)

    def replace(self, path: Path, content: bytes, mode: int = PRIVATE) -> None:
        """Write to a temporary file, flush it to disk, and rename it."""
        temporary = self.folder / f".{path.stem}.{os.getpid()}.{threading.get_ident()}.tmp"
        try:
            with open(temporary, "wb", opener=_open_private) as file:
                file.write(content)
                file.flush()
                os.chmod(temporary, mode)
                os.fsync(file.fileno())
            os.replace(temporary, path)
        except BaseException:
            temporary.unlink(missing_ok=True)
            raise
        _sync_folder(self.folder)

    def _read_all(self, integration: str) -> dict[Path, StoredRelease]:
        """Return the complete files of all tokens that this user can read."""
        paths: list[Path] = []
        with contextlib.suppress(OSError):
            paths += self.folder.glob(f"{integration}@*.json")
        return {path: stored for path in paths if (stored := read_stored(path, logging.DEBUG))}

    def _delete_old_copies(self, integration: str, stored: StoredRelease) -> None:
        copies = [
            path
            for path, other in self._read_all(integration).items()
            if _get_environment(other) == _get_environment(stored)
        ]
        with contextlib.suppress(FileNotFoundError):  # another process is deleting them
            for path in sorted(copies, key=os.path.getmtime)[:-KEPT_TOKENS]:
                path.unlink()

    @contextlib.contextmanager
    def _lock(self, integration: str) -> Iterator[None]:
        if os.name != "posix":  # other systems have no lock between writers, but the file is still complete
            yield
            return
        with open(self.folder / f".{integration}.lock", "ab", opener=_open_private) as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield


def read_stored(path: Path, log_level: int = logging.WARNING) -> StoredRelease | None:
    try:
        document = read_object(path.read_bytes())
    except FileNotFoundError, Unusable:
        return None
    except OSError as error:  # for example, a file that another user wrote
        log.log(log_level, "the settings on disk cannot be read: %s", error)
        return None
    texts = [document.get(name) for name in ("body", "etag", "key_id", "signature")]
    keys = document.get("keys")
    if (
        document.get("format") != FORMAT
        or not all(isinstance(text, str) for text in texts)
        or not isinstance(keys, dict)
    ):
        return None
    body, etag, key_id, signature = map(str, texts)
    answer = Answer(body.encode(errors="replace"), etag, key_id, signature)
    keys = {str(name): str(key) for name, key in keys.items()}
    offset_s = document.get("clock_offset_s")
    if not isinstance(offset_s, int | float):
        offset_s = 0.0
    return StoredRelease(answer, keys, str(document.get("origin", "")), offset_s)


def serialize(stored: StoredRelease) -> bytes:
    """Return the content of the file."""
    answer = stored.answer
    document = {
        "format": FORMAT,
        "origin": stored.origin,
        "etag": answer.etag,
        "key_id": answer.key_id,
        "signature": answer.signature,
        "keys": dict(stored.keys),
        "body": answer.body.decode(),
        **({"clock_offset_s": stored.clock_offset_s} if stored.clock_offset_s else {}),
    }
    return json.dumps(document, ensure_ascii=False, indent=1).encode()


def _is_behind(stored: StoredRelease, other: StoredRelease) -> bool:
    """Whether the other response is a newer release of the same registry and environment."""
    order, other_order = _get_order(stored), _get_order(other)
    return order is not None and other_order is not None and order[:2] == other_order[:2] and order < other_order


def _get_environment(stored: StoredRelease) -> tuple[str, str] | None:
    order = _get_order(stored)
    return order[:2] if order else None


def _get_order(stored: StoredRelease) -> tuple[str, str, int, int] | None:
    """Return the registry, environment, epoch and release number of a stored response."""
    try:
        body = read_object(stored.answer.body)
    except Unusable:
        return None
    environment, epoch, release = body.get("environment"), body.get("epoch"), body.get("release")
    if not isinstance(epoch, int) or not isinstance(release, int):
        return None
    return stored.origin, str(environment), epoch, release


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, PRIVATE)


def _sync_folder(folder: Path) -> None:
    """Flush the folder, so that the new file name survives a power failure. Some systems cannot open folders."""
    with contextlib.suppress(OSError):
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
