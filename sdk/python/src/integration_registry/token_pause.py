"""Keeps a failing token endpoint from being asked at the full rate of calls."""

import threading
import time
from collections.abc import Iterator
from concurrent.futures import CancelledError
from contextlib import contextmanager
from contextvars import ContextVar
from math import inf
from types import TracebackType

from .errors import OutOfTime

FAILURES_BEFORE_PAUSE = 3
PAUSE_S = 1.0
LATE_CREDENTIALS = "the credentials didn't arrive within the total time of the call"
_TIMER_SLACK_S = 0.005

call_ends_at: ContextVar[float] = ContextVar("call_ends_at", default=inf)
"""The end of a call's total time arrives as a cancellation, but it means that the endpoint hasn't answered."""


class TokenPause:
    """After three failures in a row, allows one request a second."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._failures = 0
        self._ends_at = 0.0
        self._error: Exception | None = None
        self._traceback: TracebackType | None = None

    @contextmanager
    def watch_request(self) -> Iterator[None]:
        """During the pause, raise the last error instead."""
        self._admit()
        try:
            yield
        except BaseException as error:
            if isinstance(error, Exception) and not isinstance(error, CancelledError):
                self._record_failure(error)
            elif time.monotonic() >= call_ends_at.get() - _TIMER_SLACK_S:
                self._record_failure(OutOfTime(LATE_CREDENTIALS))
            raise
        with self._lock:
            self._failures, self._error, self._traceback = 0, None, None

    def _admit(self) -> None:
        with self._lock:
            if self._error is None or self._failures < FAILURES_BEFORE_PAUSE:
                return
            if time.monotonic() < self._ends_at:
                # Each raise would otherwise make its traceback longer.
                raise self._error.with_traceback(self._traceback)
            self._ends_at = time.monotonic() + PAUSE_S

    def _record_failure(self, error: Exception) -> None:
        with self._lock:
            self._failures += 1
            self._ends_at = time.monotonic() + PAUSE_S
            self._error, self._traceback = error, error.__traceback__
