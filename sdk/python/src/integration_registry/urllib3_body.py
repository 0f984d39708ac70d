"""Follows a streamed body of `requests`. Every way to read one passes through urllib3's `_error_catcher`."""

import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

import urllib3
from urllib3.exceptions import ReadTimeoutError

from .body_progress import BodyProgress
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
