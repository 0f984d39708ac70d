"""Follows a streamed body of `requests`. Every way to read one passes through urllib3's `_error_catcher`."""

import io
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

import requests
import urllib3
from urllib3.exceptions import HTTPError, ProtocolError, ReadTimeoutError

from .body_progress import BodyProgress
from .graphql_calls.answers import Answer
from .urllib3_deadline import Timer


def watch_body(raw: object, timer: Timer) -> BodyProgress | None:
    """Return None if the body doesn't come from a connection, or has been read."""
    if not isinstance(raw, urllib3.HTTPResponse) or not timer.has_received or raw.isclosed():
        return None
    timer.body = BodyProgress()
    # A cycle would keep the connection of an abandoned response open.
    vars(raw)["_error_catcher"] = partial(_watch_read, weakref.ref(raw), timer.body, timer)
    return timer.body


@contextmanager
def _watch_read(get_raw: Callable[[], Any], body: BodyProgress, timer: Timer) -> Iterator[None]:
    raw = get_raw()
    if body.is_closed:
        body.end()
    body.note_read()
    try:
        with type(raw)._error_catcher(raw):
            yield
    except Exception as error:
        own_timeout_s = timer.last_caller_timeout_s if timer.is_last_timeout_callers else None
        body.fail(has_timed_out=isinstance(error, ReadTimeoutError), own_timeout_s=own_timeout_s)
        raise
    finally:
        if body.is_closed:
            body.end()


def read_ahead(response: requests.Response) -> Answer | None:
    """Read the beginning of a streamed answer, and give the response a `raw` that still has all of it."""
    raw = response.raw
    if not isinstance(raw, urllib3.HTTPResponse) or raw.closed:
        return None
    answer = Answer(response.headers.get("Content-Encoding", ""))
    try:
        body: Any = _ReadAhead(raw, answer)
    except ProtocolError as error:
        raise requests.exceptions.ChunkedEncodingError(error) from error
    except HTTPError as error:
        raise requests.ConnectionError(error) from error
    names = ("headers", "status", "version", "reason", "decode_content", "retries")
    options = {name: getattr(raw, name) for name in names}
    response.raw = urllib3.HTTPResponse(
        body, preload_content=False, original_response=raw._original_response, **options
    )
    return answer


class _ReadAhead(io.RawIOBase):
    def __init__(self, raw: urllib3.HTTPResponse, answer: Answer) -> None:
        self._raw = raw
        # urllib3 before 2.2 has no read1, and waits for a whole block.
        self._read = partial(getattr(raw, "read1", raw.read), io.DEFAULT_BUFFER_SIZE, decode_content=False)
        while answer.needs_more and (part := self._read()):
            answer.add(part)
        self._unread = io.BytesIO(b"".join(answer.parts))

    def read(self, size: int | None = -1) -> bytes:
        part = self._unread.read(size)
        if size is None or size < 0:
            return part + b"".join(iter(self._read, b""))
        if part or not size:
            return part
        self._unread = io.BytesIO(self._read())
        return self._unread.read(size)

    read1 = read

    def close(self) -> None:
        super().close()
        self._raw.close()
        self._raw.release_conn()
