"""Follows a body of aiohttp, which arrives whether or not its caller reads it."""

import time
from functools import partial
from typing import Any

import aiohttp

from .body_progress import BodyProgress
from .graphql_calls.answers import Answer


async def read_ahead(response: aiohttp.ClientResponse) -> Answer:
    """Read the beginning of an answer, and put it back as the deprecated `unread_data` does."""
    content, answer = response.content, Answer()
    while not content.at_eof() and answer.needs_more:
        answer.add(await content.readany())
    if beginning := b"".join(answer.parts):
        content._buffer.appendleft(beginning)
        content._size += len(beginning)
        content._cursor -= len(beginning)
    return answer


def watch_body(response: aiohttp.ClientResponse, timeout: aiohttp.ClientTimeout) -> BodyProgress | None:
    """Return None if the body has arrived with the headers."""
    content: Any = response.content
    if content.is_eof() or response.connection is None:
        return None
    watch = content._timer = _Watch(content._timer, timeout)
    response.connection.add_callback(partial(watch.note_release, content))
    return watch.body


class _Watch:
    """Wraps the timer of a StreamReader, which is entered for each wait and asked for each read."""

    def __init__(self, timer: Any, timeout: aiohttp.ClientTimeout) -> None:
        self._timer, self._timeout = timer, timeout
        self._arrived_at: float | None = None
        self.body = BodyProgress()

    def assert_timeout(self) -> None:
        self._call_timer(self._timer.assert_timeout)
        self.body.note_read()
        if self._arrived_at is not None:
            self.body.active_at = self._arrived_at
            self.body.end()

    def __enter__(self) -> None:
        self.body.note_read(is_waiting=True)
        self._call_timer(self._timer.__enter__)

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.body.note_read()
        self._call_timer(self._timer.__exit__, kind, error, traceback)
        if isinstance(error, Exception):
            self._end_with(error)

    def note_release(self, content: aiohttp.StreamReader) -> None:
        error = content.exception()
        if content.is_eof() and not self.body.has_begun:
            self._arrived_at = time.monotonic()
        elif content.is_eof():
            self.body.close()
        elif error is None:  # the response was collected
            self.body.end()
        elif error.__traceback__ is None:  # no read has raised it
            self.body.close()
        else:
            self._end_with(error)

    def _call_timer(self, method: Any, *arguments: object) -> None:
        try:
            method(*arguments)
        except TimeoutError:
            self.body.fail(has_timed_out=True, own_timeout_s=self._timeout.total)
            raise

    def _end_with(self, error: BaseException) -> None:
        if type(error) is aiohttp.ClientConnectionError:  # the caller has closed the response
            self.body.close()
            return
        own_timeout_s = self._timeout.sock_read if isinstance(error, aiohttp.SocketTimeoutError) else None
        self.body.fail(has_timed_out=isinstance(error, TimeoutError), own_timeout_s=own_timeout_s)
