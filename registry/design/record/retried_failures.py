"""Which failures the SDKs and generated files retry, from the retry list and the error table together."""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import groupby

from .contracts import Contract
from .error_rows import ASK_FOR_RETRY, FORBID_RETRY, ErrorRow, find_row
from .policy import Retry

TOO_MANY_REQUESTS, UNAVAILABLE, DEADLINE_EXCEEDED = 429, 503, 504
GRPC_STATUSES = {
    "INVALID_ARGUMENT": 400, "UNAUTHENTICATED": 401, "PERMISSION_DENIED": 403, "NOT_FOUND": 404, "ABORTED": 409,
    "FAILED_PRECONDITION": 412, "OUT_OF_RANGE": 416, "ALREADY_EXISTS": 422, "RESOURCE_EXHAUSTED": 429,
    "CANCELLED": 499, "INTERNAL": 500, "UNIMPLEMENTED": 501, "UNAVAILABLE": 503, "DEADLINE_EXCEEDED": 504,
    "DATA_LOSS": 507, "UNKNOWN": 520,
}  # fmt: skip
"""The SDKs take each code for this HTTP status."""
NEVER_RETRY = (*FORBID_RETRY, "refresh_credentials_and_retry_once")
MAX_LISTED_IN_A_ROW = 5


@dataclass(frozen=True, slots=True)
class RetriedFailures:
    """What is retried if the policy has retries, and the call may be repeated."""

    statuses: frozenset[int]
    has_network_errors: bool

    @property
    def is_empty(self) -> bool:
        return not self.statuses and not self.has_network_errors

    @property
    def may_follow_work(self) -> bool:
        """Whether the provider may have carried out a call that is retried."""
        return self.has_network_errors or bool(self.statuses - {TOO_MANY_REQUESTS})


def find_retried(contract: Contract, retry: Retry) -> RetriedFailures:
    return combine_retried(
        contract.protocol,
        contract.applied_errors,
        retry.retry_on_statuses,
        on_network_errors=bool(retry.retry_on_network_errors),
    )


def combine_retried(
    protocol: str | None, rows: tuple[ErrorRow, ...], listed_statuses: Iterable[int], *, on_network_errors: bool
) -> RetriedFailures:
    """Return what is retried, given the rows of the error table and the statuses of the retry list."""
    listed = set(listed_statuses)
    if protocol != "grpc":
        return RetriedFailures(_select_retried(rows, listed), on_network_errors)
    rows = tuple(row.model_copy(update={"status": _translate_code(row)}) for row in rows)
    # gRPC reports network errors, and what HTTP calls 502 and 408, by these two codes.
    if on_network_errors or 502 in listed:
        listed.add(UNAVAILABLE)
    if on_network_errors or 408 in listed:
        listed.add(DEADLINE_EXCEEDED)
    return RetriedFailures(_select_retried(rows, listed).intersection(GRPC_STATUSES.values()), has_network_errors=False)


def _translate_code(row: ErrorRow) -> str:
    return str(GRPC_STATUSES.get(row.status or "", row.status))


def _select_retried(rows: tuple[ErrorRow, ...], listed: set[int]) -> frozenset[int]:
    candidates = listed.union(*(row.list_error_statuses() for row in rows if row.action in ASK_FOR_RETRY))
    statuses = set()
    for status in candidates:
        row = find_row(rows, status) if status >= 400 else None
        action = row.action if row else None
        if action in ASK_FOR_RETRY or (status in listed and action not in NEVER_RETRY):
            statuses.add(status)
    return frozenset(statuses)


def name_statuses(contract: Contract, statuses: Iterable[int]) -> list[str]:
    """Return gRPC's codes, or numbers. Many numbers in a row become a range."""
    return name_codes(statuses) if contract.protocol == "grpc" else name_ranges(statuses)


def name_codes(statuses: Iterable[int]) -> list[str]:
    named_statuses = set(statuses)
    return [code for code, status in GRPC_STATUSES.items() if status in named_statuses]


def name_ranges(statuses: Iterable[int]) -> list[str]:
    names = []
    # Consecutive numbers have the same distance from their index.
    for _, neighbors in groupby(enumerate(sorted(statuses)), lambda pair: pair[1] - pair[0]):
        numbers = [str(status) for _, status in neighbors]
        names += numbers if len(numbers) <= MAX_LISTED_IN_A_ROW else [f"{numbers[0]}–{numbers[-1]}"]
    return names
