"""The headers X-Request-ID, traceparent and tracestate, taken from the incoming request or created for the call."""

import os
import re
import secrets
from collections.abc import Iterator, MutableMapping
from contextlib import contextmanager
from contextvars import ContextVar
from random import Random
from typing import NamedTuple

from .settings import Tracing

_REQUEST_ID: ContextVar[str | None] = ContextVar("request_id", default=None)
_TRACEPARENT: ContextVar[str | None] = ContextVar("traceparent", default=None)
_TRACESTATE: ContextVar[str | None] = ContextVar("tracestate", default=None)
# W3C Trace Context. Later versions may add fields at the end. Ids that consist of zeros are invalid.
_W3C = re.compile(r"(?!ff)([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(-.*)?")
_SAMPLED = 1


class Parent(NamedTuple):
    """A span of another process, to whose trace a call belongs."""

    trace_id: str
    span_id: str
    is_sampled: bool


@contextmanager
def tracing(
    *, request_id: str | None = None, traceparent: str | None = None, tracestate: str | None = None
) -> Iterator[None]:
    """Use the tracing headers of an incoming request for all calls within this context."""
    tokens = _REQUEST_ID.set(request_id), _TRACEPARENT.set(traceparent), _TRACESTATE.set(tracestate)
    try:
        yield
    finally:
        _REQUEST_ID.reset(tokens[0])
        _TRACEPARENT.reset(tokens[1])
        _TRACESTATE.reset(tokens[2])


def add_headers(request: MutableMapping[str, str], settings: Tracing, random: Random) -> None:
    """Add the request ID and the trace to a call, the same for all its attempts. Existing headers are kept."""
    header_names = {name.lower(): name for name in settings.headers}
    if "x-request-id" in header_names and "x-request-id" not in request:
        request[header_names["x-request-id"]] = _REQUEST_ID.get() or new_uuid()
    if "traceparent" not in header_names or "traceparent" in request:
        return
    parent = incoming()
    child = parent and f"00-{parent.trace_id}-{secrets.token_hex(8)}-{int(parent.is_sampled):02x}"
    request[header_names["traceparent"]] = child or _start_trace(settings, random)
    state = (_TRACESTATE.get() or "").strip()
    if child and state and state.isascii() and state.isprintable():  # tracestate is only valid with its own trace
        request.setdefault("tracestate", state)


def new_uuid() -> str:
    """Return what `str(uuid.uuid4())` does, faster."""
    digits = os.urandom(16).hex()
    variant = "89ab"[int(digits[16], 16) % 4]
    return f"{digits[:8]}-{digits[8:12]}-4{digits[13:16]}-{variant}{digits[17:20]}-{digits[20:]}"


def incoming() -> Parent | None:
    """Return the span of the incoming request that `tracing` was given."""
    return parse(_TRACEPARENT.get())


def parse(traceparent: str | None) -> Parent | None:
    """Read a traceparent header. Returns None if it is invalid."""
    match = _W3C.fullmatch((traceparent or "").strip())
    if match is None or (match[1] == "00" and match[5]):
        return None
    return Parent(match[2], match[3], bool(int(match[4], 16) & _SAMPLED))


def is_sampled(settings: Tracing, random: Random) -> bool:
    """Decide whether a new trace is sampled, as the design record says."""
    percent = 100.0 if settings.sampling_percent is None else settings.sampling_percent
    return percent >= 100 or random.uniform(0, 100) < percent


def _start_trace(settings: Tracing, random: Random) -> str:
    digits = os.urandom(24).hex()
    return f"00-{digits[:32]}-{digits[32:]}-{int(is_sampled(settings, random)):02x}"
