"""The state shared by all connections of this process: the snapshot, its feed, waiting clients and counters."""

import asyncio
import random
import time
from collections import Counter
from collections.abc import Callable, Iterable
from email.utils import formatdate
from pathlib import Path
from typing import Any

from registry.delivery.feed import Feed
from registry.delivery.hints import HintListener
from registry.delivery.snapshot import Change, Scope, Snapshot
from registry.delivery.wire import NOT_MODIFIED, OK, PreparedResponse, encode_chunk
from server.front.large_responses import LargeResponses
from server.front.report_writer import ReportWriter

HEARTBEAT_EVERY_S = 15
SWEEP_EVERY_S = 5
RECHECK_WITHIN_S = 3.0
STARTS_WITHIN_S = 1.0
"""The maximum wait for the first response of the database. After that, the snapshot on disk is served."""
HEARTBEAT_BATCH_SIZE = 500
"""The number of followers that get a heartbeat before other tasks can run."""
HEARTBEAT = encode_chunk(b":\n\n")
MIN_RETRY_S = 0.5
SPREAD_PER_FOLLOWER_S = 0.06
MAX_SPREAD_S = 60.0
"""If all followers lose their stream at the same time, at most 17 per second reconnect, or all within a minute."""


class FrontState:
    """The shared state of one process. Only the thread of its event loop uses it, so it needs no locks."""

    def __init__(self, *, database_url: str, redis_url: str, folder: Path, writer: ReportWriter | None = None) -> None:
        self.writer = writer
        """None if the front has no database to write to."""
        self.snapshot = Snapshot()
        self.feed = Feed(
            database_url, self._deliver, file=folder / "settings-snapshot", get_used_tokens=self._take_used_tokens
        )
        self.hints = HintListener(redis_url, self.feed.wake)
        self.loop: asyncio.AbstractEventLoop | None = None
        self.now = time.time()
        self.stale_seconds = 0
        self.common_headers = self.ok = self.not_modified = b""
        self.large = LargeResponses()
        self.counts: Counter[str] = Counter()
        self.report_counts: Counter[str] = Counter()
        self.rechecks: list[tuple[int, float, Callable[[], None]]] = []
        self.bookmarked: dict[str, int] = {}
        self.spread_s = self.announced_spread_s = 0.0
        """The time over which current followers would reconnect, and the value that most of them received."""
        self.refresh()

    async def run(self, connections: Callable[[], Iterable[Any]]) -> None:
        """Every second, update the date. At longer intervals, send heartbeats and close idle connections."""
        ticks = 0
        while True:
            self.refresh()
            self._recheck()
            self._end_followers()
            ticks += 1
            if ticks % SWEEP_EVERY_S == 0:
                for connection in list(connections()):
                    connection.sweep()
            if ticks % HEARTBEAT_EVERY_S == 0:
                await self._send_heartbeats()
            await asyncio.sleep(1)

    async def start(self) -> None:
        """Load the snapshot that the previous process saved, so that settings are served even without the database.
        Then update it if the database answers.
        """
        if saved := self.feed.load_from_disk():
            self.snapshot.apply(saved)
        self.loop = asyncio.get_running_loop()
        self.feed.start()
        self.hints.start()
        deadline = self.loop.time() + STARTS_WITHIN_S
        while not self.snapshot.turn and self.loop.time() < deadline:
            await asyncio.sleep(0.01)
        self.refresh()

    def stop(self) -> None:
        self.loop = None
        self.hints.stop()
        self.feed.stop()
        if self.writer:
            self.writer.stop()

    def refresh(self) -> None:
        """Update what changes every second: the date, the number of followers, and the age of settings while the feed
        is down.
        """
        self.now = time.time()
        self.stale_seconds = self.snapshot.stale_seconds(self.now)
        age = f"Age: {self.stale_seconds}\r\nX-Settings-Stale: {self.stale_seconds}\r\n" if self.stale_seconds else ""
        self.common_headers = f"Date: {formatdate(self.now, usegmt=True)}\r\n{age}".encode()
        self.ok, self.not_modified = OK + self.common_headers, NOT_MODIFIED + self.common_headers
        self.large.reset(self.ok)
        self.spread_s = min(MAX_SPREAD_S, self.followers * SPREAD_PER_FOLLOWER_S)

    def recheck(self, callback: Callable[[], None]) -> int:
        """Call `callback` after the next query of the database, or after a timeout. Return that query's number."""
        turn = self.feed.turn + 1
        self.rechecks.append((turn, self.now + RECHECK_WITHIN_S, callback))
        self.feed.wake()
        return turn

    @property
    def followers(self) -> int:
        return sum(len(grant.followers) for grant in self.snapshot.grants.values())

    @property
    def waiting(self) -> int:
        return sum(len(waiters) for scope in self.snapshot.scopes.values() for waiters in scope.waiting.values())

    # --- changes ------------------------------------------------------------------------------------------------

    def _deliver(self, change: Change) -> None:
        """Pass a change from the feed's thread to the event loop, because only the loop may change the state."""
        if self.loop is not None and not self.loop.is_closed():
            self.loop.call_soon_threadsafe(self.apply, change)

    def apply(self, change: Change) -> None:
        """Apply a change before telling the followers, so that a client that reacts to the message gets the new
        settings.
        """
        for scope, prepared in self.snapshot.apply(change):
            broadcast(scope, prepared.event)
            self._wake(scope, prepared)
        if change.tokens is not None:
            self._end_followers()
        if self.stale_seconds:
            self.refresh()
        self._recheck()

    def _wake(self, scope: Scope, prepared: PreparedResponse) -> None:
        for path in (prepared.path, b"/api/v1/settings"):
            for resume in scope.waiting.pop(path, ()):
                resume()

    def _recheck(self) -> None:
        pending, self.rechecks = self.rechecks, []
        for turn, deadline, callback in pending:
            if turn <= self.snapshot.turn or deadline <= self.now:
                callback()
            else:
                self.rechecks.append((turn, deadline, callback))

    def _end_followers(self) -> None:
        for grant in self.snapshot.list_ended_grants(self.now):
            for follower in list(grant.followers):
                follower.close()

    async def _send_heartbeats(self) -> None:
        """Send all followers a heartbeat, or their environment's newest number if it changed since the last one."""
        spread_s = self.spread_s
        has_spread_changed = abs(spread_s - self.announced_spread_s) > max(1.0, self.announced_spread_s / 4)
        if has_spread_changed:
            self.announced_spread_s = spread_s
        numbers = self.snapshot.numbers
        moved = {name for name, number in numbers.items() if self.bookmarked.get(name) != number}
        for scope in list(self.snapshot.scopes.values()):
            for grant in list(scope.grants):
                waiting = list(grant.followers)
                for start in range(0, len(waiting), HEARTBEAT_BATCH_SIZE):
                    # Read again for each batch, because a follower that has received a newer release needs its higher
                    # number.
                    number = self.snapshot.numbers.get(scope.environment, 0)
                    message = build_bookmark(number) if scope.environment in moved else HEARTBEAT
                    for follower in waiting[start : start + HEARTBEAT_BATCH_SIZE]:
                        follower.write(build_retry(spread_s) + message if has_spread_changed else message)
                    await asyncio.sleep(0)
        self.bookmarked = dict(numbers)

    def _take_used_tokens(self) -> list[int]:
        """Return the tokens used since the last call. Called by the feed's thread."""
        used = [grant for grant in list(self.snapshot.grants.values()) if grant.was_used]
        for grant in used:
            grant.was_used = False
        return [grant.id for grant in used]


def broadcast(scope: Scope, event: bytes) -> None:
    for grant in scope.grants:
        for follower in list(grant.followers):
            follower.write(event)


def build_retry(spread_s: float) -> bytes:
    """Return how long a follower waits before reconnecting, at random, since all lose their stream at once."""
    return encode_chunk(b"retry: %d\n\n" % (1_000 * (MIN_RETRY_S + random.uniform(0, spread_s))))  # noqa: S311


def build_bookmark(number: int) -> bytes:
    return encode_chunk(b"event: bookmark\nid: %d\ndata: {}\n\n" % number)
