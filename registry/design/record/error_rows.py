"""A contract's error table, and which of its rows services follow."""

from collections import defaultdict
from typing import Annotated, ClassVar, Literal

from pydantic import Field

from .base import Line, Part, build_pattern_validator, optional_field
from .meanings import HARMLESS

FORBID_RETRY = ("fix_request", "alert_and_stop", "check_resource", "skip_as_duplicate", "escalate")
ASK_FOR_RETRY = ("retry_with_backoff", "back_off_retry_after")
ErrorAction = Literal[
    "fix_request",
    "refresh_credentials_and_retry_once",
    "alert_and_stop",
    "check_resource",
    "skip_as_duplicate",
    "escalate",
    "back_off_retry_after",
    "retry_with_backoff",
    "fail_fast",
]
StatusRange = Annotated[
    str,
    Field(max_length=20),
    build_pattern_validator(
        "status",
        r"[A-Z][A-Z_]{1,18}|[1-5](?:\d\d|xx)(?:[-/][1-5]\d\d)?",
        "is not a status",
        "Write 429, 5xx, 502/503 or 500-599; for gRPC a code such as UNAVAILABLE.",
    ),
]


class ErrorRow(Part):
    """What the consumer does when the provider returns this error."""

    TITLE: ClassVar[str] = "Error"
    KEY: ClassVar[str | None] = "status"
    ON_CHANGE = HARMLESS

    status: StatusRange | None = optional_field("429")
    """An HTTP status, a range such as 5xx, or a gRPC code."""
    code: Line | None = optional_field("RATE_LIMITED")
    """The provider's error code. A status can have a row for each code. Services follow the one that repeats least."""
    action: ErrorAction | None = optional_field("back_off_retry_after")
    """What the consumer does. Its client library follows this. A retry waits as the contract's retries say."""
    notes: Line | None = optional_field("Wait as long as Retry-After says.", is_wording=True)
    """Additional information."""

    @property
    def full_key(self) -> str | None:
        return f"{self.status} {self.code}" if self.status and self.code else self.status

    def covers(self, status: int) -> bool:
        """Whether this row applies to `status`: 502/503 lists two, 500-504 and 5xx are ranges."""
        text = self.status or ""
        if "/" in text:
            return str(status) in text.split("/")
        low, _, high = text.partition("-")
        if high:
            return low.isdigit() and int(low) <= status <= int(high)
        return text == str(status) or (text.endswith("xx") and text[0] == str(status)[0])

    def list_error_statuses(self) -> list[int]:
        if self.status and self.status.isdigit():
            return [int(self.status)] if int(self.status) >= 400 else []
        return list(filter(self.covers, range(400, 600)))


def find_row(rows: tuple[ErrorRow, ...], status: int) -> ErrorRow | None:
    """Return the row that covers a status. Exact rows take precedence over ranges."""
    return min((row for row in rows if row.covers(status)), key=lambda row: row.status != str(status), default=None)


def choose_rows(rows: tuple[ErrorRow, ...], retried_statuses: tuple[int, ...]) -> tuple[ErrorRow, ...]:
    """Return one row for each status: of several, the one whose action repeats a call least."""
    by_status: dict[str | int, list[ErrorRow]] = defaultdict(list)
    for index, row in enumerate(rows):
        by_status[row.status or index].append(row)
    chosen = []
    for candidates in by_status.values():
        row = min(candidates, key=lambda candidate: _rank_repeats(candidate, retried_statuses))
        if row.action == "skip_as_duplicate" and any(other.action != row.action for other in candidates):
            # Skipping would let the other errors of this status pass for work that is done.
            row = row.model_copy(update={"action": "escalate"})
        chosen.append(row)
    return tuple(chosen)


def _rank_repeats(row: ErrorRow, retried_statuses: tuple[int, ...]) -> int:
    """Return how readily a row repeats a call, from 0 for never to 5 for a retry that it asks for."""
    if row.action in FORBID_RETRY:
        return 1 if row.action == "skip_as_duplicate" else 0
    if row.action in ASK_FOR_RETRY:
        return 5
    if row.action == "refresh_credentials_and_retry_once":
        return 3
    # The remaining rows leave the decision to the list of retried statuses.
    return 4 if any(map(row.covers, retried_statuses)) else 2
