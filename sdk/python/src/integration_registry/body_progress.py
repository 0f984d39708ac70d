"""How far a caller has read a streamed body. It holds no response, so an abandoned one is collected as usual."""

import time
from collections.abc import Callable

ABANDONED_S = 60.0


class BodyProgress:
    def __init__(self) -> None:
        self.active_at = time.monotonic()
        """The time of the headers, of the last read, or of the end."""
        self.has_begun = self.is_waiting = self.is_closed = self.has_ended = False
        self.has_failed = self.has_timed_out = False
        self.own_timeout_s: float | None = None
        """The caller's own timeout, if that has cut the body."""
        self.on_end: Callable[[BodyProgress], None] | None = None

    def note_read(self, *, is_waiting: bool = False) -> None:
        if not self.has_ended:
            self.active_at, self.has_begun, self.is_waiting = time.monotonic(), True, is_waiting

    def close(self) -> None:
        """End now. A body that nobody has read lasted until its headers."""
        if self.has_begun:
            self.note_read()
        self.end()

    def fail(self, *, has_timed_out: bool, own_timeout_s: float | None) -> None:
        if not self.has_ended:
            self.has_failed, self.has_timed_out = True, has_timed_out
            self.own_timeout_s = own_timeout_s if has_timed_out else None
            self.note_read()
            self.end()

    def end(self) -> None:
        """End at `active_at`."""
        self.has_ended = True
        on_end, self.on_end = self.on_end, None
        if on_end:
            on_end(self)

    def is_abandoned(self, now: float) -> bool:
        return self.is_closed or (not self.is_waiting and now - self.active_at > ABANDONED_S)
