"""Writes the current settings to files that a program can start with, for container images, CI and init containers."""

import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from random import SystemRandom

from .acceptance import KeyUnknown, Refused, judge
from .cadence import Backoff
from .follower import Keys
from .remote import Away, NotFound, Remote, Unauthorized
from .store import Store, StoredRelease, serialize

READABLE = 0o644
"""Readable for all users, because a program often runs as another user than the image build. Settings contain no
secrets.
"""
WITHOUT_SIGNED_VALUES = (
    "no file to start from is written, because the release has an override, and is too large for the signed values "
    "beside it. Pull again when the override has ended"
)


@dataclass(frozen=True, slots=True)
class PullResult:
    """The result for one integration: its file and release, or the problem."""

    name: str
    path: Path | None = None
    release: int = 0
    environment: str = ""
    problem: str = ""


class Pull:
    """Downloads settings from one registry. Temporary errors are retried for up to `wait_s` seconds in total."""

    def __init__(self, remote: Remote, folder: Path, *, public_keys: Mapping[str, str] | None, wait_s: float) -> None:
        self._remote, self._store = remote, Store(folder)
        self._keys = Keys(public_keys, remote)
        self._ends_at = time.monotonic() + wait_s

    def names(self) -> list[str]:
        """Return all integrations of the token's system."""
        return self._with_retries(self._remote.names)

    def files(self, names: list[str]) -> Iterator[PullResult]:
        """Write the files one after another. If an update fails, the old file is kept."""
        self._store.folder.mkdir(parents=True, exist_ok=True)
        for name in names:
            try:
                yield self._with_retries(lambda name=name: self._write_file(name))  # type: ignore[misc]
            except (Away, NotFound, Unauthorized, Refused, OSError, ValueError) as error:
                yield PullResult(name, problem=str(error))

    def _write_file(self, name: str) -> PullResult:
        path = self._store.path(name)
        answer = self._remote.settings(name, None)
        assert answer, "a question without an ETag is answered whole"
        try:
            accepted = judge(answer, integration=name, keys=self._keys.known, held=None, source="server")
        except KeyUnknown:
            if not self._keys.query():
                raise
            accepted = judge(answer, integration=name, keys=self._keys.known, held=None, source="server")
        keys = {answer.key_id: self._keys.known[answer.key_id]}
        stored = StoredRelease(replace(answer, etag=accepted.etag or ""), keys, self._remote.origin)
        # An init container writes into the service's cache folder, where only the token's own file is read.
        self._store.replace(self._store.path(name, self._remote.token.fingerprint), serialize(stored), READABLE)
        if accepted.settings.override and accepted.override_end is None:
            return PullResult(name, problem=WITHOUT_SIGNED_VALUES)
        self._store.replace(path, serialize(stored), READABLE)
        return PullResult(name, path, accepted.settings.release, accepted.settings.environment)

    def _with_retries[T](self, request: Callable[[], T]) -> T:
        backoff = Backoff(SystemRandom())
        while True:
            try:
                return request()
            except Away as error:
                wait_s = backoff.record_failure(error.retry_after_s)
                if time.monotonic() + wait_s > self._ends_at:
                    raise
                time.sleep(wait_s)
