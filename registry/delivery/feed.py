"""Polls PostgreSQL and passes on changes in order. Runs in its own thread, so that requests never wait for it.

Marks are the latest numbers of the releases and tokens. An epoch rises when the database is restored from a backup.
"""

import logging
import random
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import psycopg

from . import release_loading, snapshot_file
from .release_loading import Database, FeedState, Marks
from .snapshot import Change, Key
from .wire import PreparedResponse, Release, prepare_release

log = logging.getLogger(__name__)

POLL_EVERY_S = 0.4
"""The polling interval in seconds without hints. A revoked token may work for this much longer."""
PAUSE_S = 0.01
"""Hints within this many seconds are handled by one query."""
RELOAD_EVERY_S = 300.0
"""How often everything is read again, in seconds. Catches changes without a new number, such as a renamed integration.
"""
NOTE_EVERY_S = 60.0
"""How often the use of tokens is recorded."""
CONFIRM_EVERY_S = 10.0
"""How often the saved file is marked as still current."""
LIMITS: Any = {"options": "-c statement_timeout=10000"}
CONNECTION_TIMEOUTS = {
    "connect_timeout": 3,
    "keepalives_idle": 5,
    "keepalives_interval": 2,
    "keepalives_count": 3,
    "tcp_user_timeout": 10_000,
}


class Feed(threading.Thread):
    """Reads all settings in force, and then newer ones, as long as the process runs."""

    def __init__(
        self,
        url: str,
        deliver: Callable[[Change], None],
        *,
        file: Path,
        get_used_tokens: Callable[[], Iterable[int]] = tuple,
    ) -> None:
        super().__init__(name="feed", daemon=True)
        self.url = url
        self.deliver = deliver
        self.file = file
        self.get_used_tokens = get_used_tokens
        self.state = FeedState()
        self.turn = 0
        """The number of the last round. Everything committed before a round starts is included in its change."""
        self.is_up = False
        self.wake_event = threading.Event()
        self.stop_event = threading.Event()
        self.reload_due_at = self.note_due_at = self.save_due_at = self.confirm_due_at = 0.0
        self.is_unsaved = self.has_failed_to_save = False

    # --- called by others ---------------------------------------------------------------------------------------

    def wake(self) -> None:
        self.wake_event.set()

    def stop(self) -> None:
        self.stop_event.set()
        self.wake_event.set()

    def load_from_disk(self) -> Change | None:
        """Return the settings that the previous process saved to disk."""
        saved_snapshot = snapshot_file.load(self.file)
        if saved_snapshot is None:
            return None
        self.state, verified_at = saved_snapshot
        prepared_releases = _prepare_all(sort_releases(self.state.releases.values()))
        return Change(0, verified_at, get_numbers(self.state.marks), prepared_releases, (), self.state.tokens)

    # --- the thread ---------------------------------------------------------------------------------------------

    def run(self) -> None:
        while not self.stop_event.is_set():
            try:
                with connect(self.url) as database:
                    self._follow(database)
            except (psycopg.Error, release_loading.DatabaseBehindError, OSError) as error:
                if self.is_up or self.turn <= 1:
                    log.error("settings are served as last read: %s", _describe_error(error))
                self.is_up = False
                self.stop_event.wait(random.uniform(0.3, 0.7))  # noqa: S311 - so that fronts do not ask in step
            finally:
                self._save()

    def _follow(self, database: Database) -> None:
        release_loading.require_same_history(database, self.state, release_loading.read_marks(database))
        while not self.stop_event.is_set():
            self.wake_event.clear()
            self.turn += 1
            self.deliver(self._poll(database))
            if not self.is_up:
                log.info("settings follow the database: %s releases in force", len(self.state.releases))
            self.is_up = True
            self._do_housekeeping(database)
            self.stop_event.wait(PAUSE_S)
            self.wake_event.wait(POLL_EVERY_S)

    def _poll(self, database: Database) -> Change:
        """Return what is new. Reads everything in the first round, at regular intervals, and after a change of the
        epoch.
        """
        now = time.time()
        turn = self.turn
        marks = release_loading.read_marks(database)
        if time.monotonic() >= self.reload_due_at or not self._continues_state(marks):
            return self._reload(database, now, turn)
        new_releases = list(self._read_newer(database, marks))
        releases = {(release.environment, release.integration): release for release in new_releases}
        tokens = None
        if marks.tokens != self.state.marks.tokens:
            tokens = release_loading.read_tokens(database)
            for release in release_loading.read_newly_retired(database, (self.state.releases | releases).values()):
                releases[release.environment, release.integration] = release
                new_releases.append(release)
            self.state.tokens = tokens
        self.is_unsaved |= marks != self.state.marks
        self.state.marks = marks
        self.state.releases |= releases
        return Change(turn, now, get_numbers(marks), _prepare_all(sort_releases(new_releases)), (), tokens)

    def _reload(self, database: Database, now: float, turn: int) -> Change:
        before = self.state
        release_loading.require_same_history(database, before, release_loading.read_marks(database))
        new_state = release_loading.read_all(database, before)
        changed_releases = {
            (release.environment, release.number): release
            for key, release in new_state.releases.items()
            if before.releases.get(key) != release
        }
        if self._continues_state(new_state.marks):
            # Clients that follow changes also receive releases that were already replaced by newer ones.
            changed_releases |= {
                (release.environment, release.number): release
                for release in self._read_newer(database, new_state.marks)
            }
        removed_keys: tuple[Key, ...] = tuple(key for key in before.releases if key not in new_state.releases)
        self.state = new_state
        self.is_unsaved = True
        self.reload_due_at = time.monotonic() + RELOAD_EVERY_S
        return Change(
            turn,
            now,
            get_numbers(new_state.marks),
            _prepare_all(sort_releases(changed_releases.values())),
            removed_keys,
            new_state.tokens,
        )

    def _continues_state(self, marks: Marks) -> bool:
        """Whether the database continues from the state held: the same epoch, and no lower number."""
        current_marks = marks.environments
        return all(
            name in current_marks
            and current_marks[name].epoch == mark.epoch
            and current_marks[name].number >= mark.number
            for name, mark in self.state.marks.environments.items()
        )

    def _read_newer(self, database: Database, marks: Marks) -> Iterator[Release]:
        known_marks = self.state.marks.environments
        for name, mark in marks.environments.items():
            above = known_marks[name].number if name in known_marks else 0
            if mark.number > above:
                yield from release_loading.read_newer(database, name, above, mark.number)

    def _do_housekeeping(self, database: Database) -> None:
        """Do the less urgent work: save the file, and record when tokens were used."""
        now = time.monotonic()
        if self.is_unsaved and now >= self.save_due_at:
            self._save()
        elif now >= self.confirm_due_at and not self.is_unsaved:
            self.confirm_due_at = now + CONFIRM_EVERY_S
            snapshot_file.confirm(self.file)
        if now >= self.note_due_at:
            self.note_due_at = now + NOTE_EVERY_S
            if ids := list(self.get_used_tokens()):
                release_loading.note_use(database, ids)

    def _save(self) -> None:
        """Write the file. The larger it is, the less often it is written."""
        if not self.is_unsaved:
            return
        started_at = time.monotonic()
        try:
            snapshot_file.save(self.file, self.state)
            self.is_unsaved = self.has_failed_to_save = False
        except OSError as error:
            if not self.has_failed_to_save:
                log.error("the snapshot cannot be kept in %s: %s", self.file, error.strerror)
            self.has_failed_to_save = True
        self.save_due_at = time.monotonic() + 20 * (time.monotonic() - started_at)


def connect(url: str) -> Database:
    """Connect in a way that also works with PgBouncer, which rejects session settings and may send each statement to
    another server.
    """
    options: Any = CONNECTION_TIMEOUTS | {"autocommit": True, "prepare_threshold": None}
    try:
        return psycopg.connect(url, **options, **LIMITS)
    except psycopg.OperationalError as error:
        if "unsupported startup parameter" not in str(error):
            raise
        return psycopg.connect(url, **options)


def sort_releases(releases: Iterable[Release]) -> list[Release]:
    return sorted(releases, key=lambda release: (release.environment, release.number))


def get_numbers(marks: Marks) -> dict[str, int]:
    return {name: mark.number for name, mark in marks.environments.items()}


def _prepare_all(releases: Iterable[Release]) -> tuple[tuple[Release, PreparedResponse], ...]:
    return tuple((release, prepare_release(release)) for release in releases)


def _describe_error(error: Exception) -> str:
    if isinstance(error, release_loading.DatabaseBehindError):
        return f"{error}. If the database was restored, run manage.py raise_epoch"
    return type(error).__name__
