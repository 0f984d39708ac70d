"""What a consumer should do with a message, and the headers to send with it."""

import traceback
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Literal

TryNumber = int | str | bytes | None
TRY_HEADER = "x-registry-try"
MAX_MESSAGE_LENGTH, MAX_STACK_LENGTH = 1_000, 8_000
_GAP = "\n  ...\n"


@dataclass(frozen=True, slots=True)
class Outcome:
    """Acknowledge the message after "done" and "duplicate". After the others, publish it first."""

    action: Literal["done", "duplicate", "retry", "dead_letter"]
    delay_s: float = 0.0
    """How long to wait before a retry."""
    dead_letter: str | None = None
    """The queue for a dead letter, if the record names one."""
    headers: Mapping[str, str] = field(default_factory=dict)
    """They replace the message's own headers of the same names."""
    error: Exception | None = None
    """Why the try failed. With "done", what a hook raised after the commit."""


def parse_try_number(try_number: TryNumber) -> int:
    """Anyone can write a header, so an unreadable one must not stop the consumer."""
    try:
        return max(1, int(try_number or 1))
    except (TypeError, ValueError, OverflowError):
        return 1


def build_failure_headers(error: Exception, topic: str, group: str, tries: int) -> dict[str, str]:
    error_class = type(error).__qualname__
    if type(error).__module__ not in ("builtins", "__main__"):
        error_class = f"{type(error).__module__}.{error_class}"
    description = traceback.TracebackException.from_exception(error)
    stack = _make_sendable("".join(description.format()))
    if len(stack) > MAX_STACK_LENGTH:
        half = (MAX_STACK_LENGTH - len(_GAP)) // 2
        stack = stack[:half] + _GAP + stack[-half:]
    return {
        # Even a redrive that keeps all headers begins with the first try.
        TRY_HEADER: "1",
        "x-registry-tries": str(tries),
        "x-registry-topic": topic,
        "x-registry-group": group,
        "x-registry-failed-at": datetime.now(UTC).isoformat(timespec="milliseconds"),
        "x-registry-error-class": error_class,
        "x-registry-error-message": _make_sendable(str(description))[:MAX_MESSAGE_LENGTH] or error_class,
        "x-registry-error-stack": stack,
    }


def _make_sendable(text: str) -> str:
    """An error may quote half a surrogate pair from the message, which no client can encode."""
    return text.encode(errors="backslashreplace").decode()
