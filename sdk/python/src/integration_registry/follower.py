"""Holds the settings of one integration and keeps them up to date. The caller must call `turn` regularly."""

import logging
import math
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from random import Random

from .acceptance import Answer, Held, KeyUnknown, Refused, Source, judge
from .cadence import HINT_SPREAD_S, Cadence
from .remote import Away, NotFound, Remote, Unauthorized
from .settings import Settings
from .store import Store, StoredRelease, read_stored
from .tokens import FileState, NoToken

log = logging.getLogger("integration_registry")


class Keys:
    """The trusted public keys: either pinned ones, or those of the registry, which are fetched again for an unknown key
    ID.
    """

    def __init__(self, pinned: Mapping[str, str] | None, remote: Remote) -> None:
        self._pinned = pinned
        self._remote = remote
        self.known: dict[str, str] = dict(pinned or {})

    def remember(self, keys: Mapping[str, str]) -> None:
        """Add the keys stored on disk, so that settings can be verified while the registry is unavailable."""
        if self._pinned is None:
            self.known = {**keys, **self.known}

    def query(self) -> bool:
        """Fetch the keys from the registry and return True. With pinned keys, return False."""
        if self._pinned is not None:
            return False
        self.known |= self._remote.keys()
        return True


Replaced = Callable[[Settings | None, Settings], None]
"""Called with the old and the new settings."""


@dataclass(frozen=True, slots=True)
class Refusal:
    """A release that was refused."""

    release: int
    reason: str


class Follower:
    """The settings of one integration, from these sources in rising order: default, bootstrap file, last known good,
    server.

    Settings from a file or the server are only used if `judge` accepts them.
    """

    def __init__(
        self,
        integration: str,
        *,
        remote: Remote,
        keys: Keys,
        store: Store | None,
        held: Held | None,
        random: Random,
        changed: Callable[[], None],
        replaced: Replaced,
        instance: str = "",
    ) -> None:
        self.integration, self._instance = integration, instance
        self.held = held
        self.known_contracts = set(held.settings.contracts if held else ())
        """The contracts that this process has ever had settings for."""
        self.refusal: Refusal | None = None
        self.problem: str | None = None
        """Why the last request returned no settings, or None if it did."""
        self.is_away = False
        """Whether the registry did not respond to the last request."""
        self.is_refused = False
        """Whether the token was refused."""
        self._token_file_state: FileState | None = None
        """The state of the token's file before the last request."""
        self.applied_at: datetime | None = None
        self.last_answer_at: float | None = None
        self._asked_at: float | None = None
        """When the request began that is on its way."""
        self.answered = threading.Event()
        """Set after the first request, whether it succeeded or failed."""
        self.ready = threading.Event()
        """Set when there is nothing to wait for, because settings are available or the token was refused."""
        self._remote, self._keys, self._store = remote, keys, store
        self._cadence = Cadence(random)
        self._changed, self._replaced = changed, replaced
        self._lock = threading.Lock()
        self._turning = threading.Lock()
        self._switching = threading.RLock()
        self._override_ends_at = math.inf
        self._has_asked_at_end = False
        self._overridden: Held | None = None
        """The release as it was served, after its override has been ended here."""
        self._in_use: StoredRelease | None = None
        self._saved_fingerprint = ""
        self._cache_awaits_token = False

    def load_cache(self, now: float) -> None:
        """A token from a function is only known at the first request. Until then, no environment is guessed."""
        if self._store is None:
            return
        self._cache_awaits_token = not self._remote.token.fingerprint
        self._load_for_token(self._store, now)

    def _load_for_token(self, store: Store, now: float) -> None:
        fingerprint = self._remote.token.fingerprint
        stored = read_stored(store.path(self.integration, fingerprint)) if fingerprint else None
        if stored is None:
            return
        newest = store.find_newest(self.integration, stored)
        if not self.load_stored(newest, "last known good", now) and newest is not stored:
            self.load_stored(stored, "last known good", now)

    def _load_cache_with_token(self, now: float) -> None:
        if self._store and self._cache_awaits_token:
            self._cache_awaits_token = False
            with suppress(NoToken):  # the request reports it
                self._remote.token.value()
            self._load_for_token(self._store, now)

    def load_stored(self, stored: StoredRelease, source: Source, now: float) -> bool:
        """Use the settings stored on disk, if they pass the same checks as a response. Return whether they do."""
        self._keys.remember(stored.keys)
        try:
            self.hold(self._judge(stored.answer, source, stored.origin))
        except Refused as error:
            log.warning("%s: the %s settings are not used: %s", self.integration, source, error.reason)
            return False
        self._in_use = stored
        if source == "bootstrap":
            # The file doesn't follow releases, so its override may have been ended long before its time.
            self._set_override_aside()
        else:
            self._time_override(now, stored.clock_offset_s)
            self._end_override_if_due(now)
        return True

    def give_up(self, problem: str) -> None:
        """Note why the registry will never be asked, so that nobody waits for its answer."""
        self.problem = problem
        self.answered.set()
        self.ready.set()

    def is_unreachable(self, now: float, patience_s: float) -> bool:
        """Whether the last request failed or hangs. If there are settings, the first request gets no patience."""
        if self.is_away or self._asked_at is None:
            return self.is_away
        if self.held and not self.answered.is_set():
            return True
        return now - self._asked_at > patience_s

    def begin_anew(self, instance: str) -> None:
        """Reset the locks and events in a forked process, where the threads that may have held them do not exist."""
        self._lock, self._turning = threading.Lock(), threading.Lock()
        self.answered, self.ready = _copy_event(self.answered), _copy_event(self.ready)
        self._instance, self._asked_at = instance, None
        self._switching = threading.RLock()
        # The rollout names the parent process only.
        self.held, self._overridden = _leave_rollout(self.held), _leave_rollout(self._overridden)
        self._cadence.now()

    def hint(self, etag: str, now: float, spread_s: float = HINT_SPREAD_S) -> None:
        """Request the settings soon, unless `etag` is already in use. An empty `etag` always causes a request."""
        if not etag or self.held is None or self.held.etag != etag:
            with self._lock:
                self._cadence.hint(now, spread_s)

    def confirm(self, now: float) -> None:
        """Note that the registry reported no further changes."""
        with self._lock:
            self._cadence.record_confirmation(now)

    def postpone(self, until: float) -> None:
        """Postpone the next request, because the registry will report any changes until then."""
        with self._lock:
            self._cadence.postpone(until)

    def turn(self, clock: Callable[[], float]) -> float:
        """Request the settings if that is due, and return the seconds until the next turn."""
        with self._turning:
            if self.is_refused and self._remote.token.has_changed_since(self._token_file_state):
                self._run_locked(self._cadence.now)
            self._end_override_if_due(clock())
            if clock() >= self._override_ends_at and not self._has_asked_at_end:
                self._has_asked_at_end = True
                self.hint("", clock(), spread_s=0)  # only a request shows whether the registry is still there
            if clock() >= self._cadence.due_at:
                self._request_settings(clock)
                self._end_override_if_due(clock())
            due_at = min(self._cadence.due_at, math.inf if self._has_asked_at_end else self._override_ends_at)
            return max(0.0, due_at - clock())

    @contextmanager
    def watch_override(self, clock: Callable[[], float]) -> Iterator[None]:
        """End an override on time, even if a request hangs meanwhile."""
        if self._override_ends_at == math.inf or self._overridden:
            yield
            return
        wait_s = min(self._override_ends_at - clock(), threading.TIMEOUT_MAX)
        timer = threading.Timer(wait_s, lambda: self._end_override_if_due(clock()))
        timer.start()
        try:
            yield
        finally:
            timer.cancel()

    def _time_override(self, now: float, clock_offset_s: float | None) -> None:
        """Without news of the registry's clock, an earlier estimate stays."""
        end = self.held.override_end if self.held else None
        if end and (clock_offset_s is not None or self._override_ends_at == math.inf):
            self._override_ends_at = now + end.estimate_seconds_left(clock_offset_s or 0)
            self._has_asked_at_end = self._override_ends_at <= now

    def _measure_clock_offset_s(self) -> float | None:
        date = self._remote.answer_date
        return None if date is None else date - time.time()

    def _end_override_if_due(self, now: float) -> None:
        with self._switching:
            served = self.held
            if served is None or served.override_end is None or now < self._override_ends_at or self._overridden:
                return
            if served.source == "server" and self.problem is None:
                return
            log.warning("%s: the override has expired, and ends without word from the registry", self.integration)
            self._set_override_aside()

    def _set_override_aside(self) -> None:
        """Use the signed values until the registry confirms the release."""
        with self._switching:
            served = self.held
            if served is None or served.override_end is None:
                return
            end, self._overridden = served.override_end, served
            stable = served.stable and end.apply_to(served.stable)
            self._switch(replace(served, settings=end.apply_to(served.settings), stable=stable))

    def _follow_registry_again(self, now: float) -> None:
        with self._switching:
            self._clear_problem()
            self._time_override(now, self._measure_clock_offset_s())
            served, self._overridden = self._overridden, None
            if served:
                self._switch(replace(served, source="server"))

    def _switch(self, held: Held) -> None:
        """Use other settings of the same release."""
        before, self.held = self.held, held
        self._replaced(before.settings if before else None, held.settings)
        self._changed()

    def _request_settings(self, clock: Callable[[], float]) -> None:
        self._asked_at = clock()
        self._token_file_state = self._remote.token.read_file_state()
        with self._lock:
            self._cadence.record_request(clock())
        try:
            self._load_cache_with_token(clock())
            answer = self._remote.settings(self.integration, self.held.etag if self.held else None)
            self.last_answer_at = clock()
            if answer is None:
                self._confirm()
            else:
                self._accept(answer)
        except Refused as refusal:
            self._set_refusal(refusal)
            self._record_problem(f"refused: {refusal.reason}", logging.WARNING)
            self._run_locked(lambda: self._cadence.record_failure(clock()))
        except Unauthorized as error:
            self._record_problem(f"{error}; asked again every 5 minutes", logging.WARNING, is_refused=True)
            self._run_locked(lambda: self._cadence.record_unauthorized(clock()))
            self.ready.set()
        except NotFound as error:
            self._record_problem(str(error), logging.WARNING)
            self._run_locked(lambda: self._cadence.record_failure(clock()))
        except Away as error:
            retry_after_s = error.retry_after_s
            # A bootstrap file may be of another environment than the token.
            is_harmless = self.held is not None and self.held.source != "bootstrap"
            self._record_problem(str(error), logging.INFO if is_harmless else logging.WARNING, is_away=True)
            self._run_locked(lambda: self._cadence.record_failure(clock(), retry_after_s))
        except BaseException:
            self._run_locked(lambda: self._cadence.record_failure(clock()))
            raise
        else:
            self._follow_registry_again(clock())
            self._run_locked(lambda: self._cadence.answered(clock()))
        finally:
            self._asked_at = None
            self.answered.set()
            if self.held:
                self.ready.set()

    def _record_problem(self, problem: str, level: int, *, is_away: bool = False, is_refused: bool = False) -> None:
        """Store why there are no new settings. A repeated reason is logged only once."""
        if problem != self.problem and not self._remote.is_closed:
            consequence = "the last settings stay in use" if self.held else "there are no settings yet"
            if self.held and self.held.settings.environment:
                consequence += f"; they are those of {self.held.settings.environment}"
            log.log(level, "%s: %s; %s", self.integration, problem, consequence)
        self.problem, self.is_away, self.is_refused = problem, is_away, is_refused

    def _clear_problem(self) -> None:
        if self.problem:
            log.info("%s: the registry answers again", self.integration)
        self.problem, self.is_away, self.is_refused = None, False, False

    def _run_locked(self, step: Callable[[], None]) -> None:
        with self._lock:
            step()

    def _accept(self, answer: Answer) -> None:
        try:
            accepted = self._judge(answer, "server", self._remote.origin)
        except KeyUnknown:
            if not self._keys.query():
                raise
            accepted = self._judge(answer, "server", self._remote.origin)
        if self.held and (self.held.etag, self.held.origin) == (accepted.etag, accepted.origin):
            # If a proxy removes If-None-Match, the registry sends unchanged settings again.
            return self._confirm()
        self.refusal = None
        self.hold(accepted)
        keys = {answer.key_id: self._keys.known[answer.key_id]}
        self._in_use = StoredRelease(replace(answer, etag=accepted.etag or ""), keys)
        self._save()
        self._changed()
        return None

    def _judge(self, answer: Answer, source: Source, origin: str) -> Held:
        keys = self._keys.known
        return judge(
            answer,
            integration=self.integration,
            keys=keys,
            held=self.held,
            source=source,
            origin=origin,
            instance=self._instance,
        )

    def hold(self, held: Held) -> None:
        with self._switching:
            before = self.held
            self.known_contracts.update(held.settings.contracts)
            self.held, self.applied_at = held, datetime.now(UTC)
            self._overridden, self._override_ends_at = None, math.inf
        log.info("%s: obeying release %d (%s)", self.integration, held.settings.release, held.source)
        self._replaced(before.settings if before else None, held.settings)

    def _confirm(self) -> None:
        """Note that the settings in use are the ones that the registry serves."""
        if self.held and self.held.source != "server":
            self.held = replace(self.held, source="server")
        self._set_refusal(None)
        if self._saved_fingerprint != self._remote.token.fingerprint:
            self._save()

    def _save(self) -> None:
        if self._store is None or self._in_use is None:
            return
        fingerprint = self._saved_fingerprint = self._remote.token.fingerprint
        offset_s = self._measure_clock_offset_s() if self.held and self.held.override_end else None
        stored = StoredRelease(self._in_use.answer, self._in_use.keys, self._remote.origin, offset_s or 0)
        try:
            self._store.save(self.integration, fingerprint, stored)
        except OSError as error:
            log.warning("%s: the settings could not be kept on disk: %s", self.integration, error)

    def _set_refusal(self, error: Refused | None) -> None:
        before = self.refusal
        if error is None:
            self.refusal = None
        else:
            self.refusal = Refusal(error.release, error.reason[:500]) if error.release else before
        if self.refusal != before:
            self._changed()


def _leave_rollout(held: Held | None) -> Held | None:
    return replace(held, settings=held.stable, stable=None) if held and held.stable else held


def _copy_event(event: threading.Event) -> threading.Event:
    copy = threading.Event()
    if event.is_set():
        copy.set()
    return copy
