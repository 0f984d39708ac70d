"""Which errors of a GraphQL provider count as failed calls, if the SDKs read its answers."""

import re

from .contracts import Contract
from .error_rows import ErrorRow

CALLER_ACTIONS = ("fix_request", "check_resource")
REFUSAL_CODES = ("FORBIDDEN", "UNAUTHENTICATED")
FAILED_MARK = "Counts as failed"
"""What the document writes after the action of such a row. In Markdown, it heads a column."""
_NEVER_FAILED = re.compile(
    "not.?found|bad.?user.?input|validation|persisted_?query_?not_?(?:found|supported)", re.IGNORECASE
)
"""The mistakes that the SDKs know by themselves."""


def list_caller_error_codes(contract: Contract) -> list[str]:
    """Return the codes whose own rows say that the caller made a mistake. Those for status 200 take precedence."""
    codes = []
    for code in sorted({row.code for row in contract.errors if row.code}):
        own_rows = [row for row in contract.errors if row.code == code]
        deciding_rows = [row for row in own_rows if row.covers(200)] or own_rows
        if all(row.action in CALLER_ACTIONS for row in deciding_rows):
            codes.append(code)
    return codes


def counts_as_refused(contract: Contract, row: ErrorRow) -> bool:
    """Whether the row is about a GraphQL response with status 200 that denies access."""
    return contract.is_graphql and row.covers(200) and row.code in REFUSAL_CODES


def counts_as_failed(contract: Contract, row: ErrorRow) -> bool:
    """Whether this error counts for the figures and the circuit breaker, if it comes without data."""
    if counts_as_refused(contract, row):
        return False
    if row.covers(200):
        return not _NEVER_FAILED.fullmatch(row.code or "") and row.code not in list_caller_error_codes(contract)
    for status in row.list_error_statuses():
        applied_row = contract.find_error_row(status)
        if applied_row and applied_row.status == row.status and (status >= 500 or applied_row.action == "fail_fast"):
            return True
    return False
