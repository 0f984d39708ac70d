"""Which checks apply to a record: those of its stated type, and those of what it holds."""

from ..record import DesignRecord
from ..record.findings import Severity

TYPES = {"synchronous": "S", "asynchronous": "A", "bidirectional": "B", "file_based": "F"}
"""A letter for each type of integration. A check names the types that it applies to as a text, such as "SB"."""


def fit_to_type(severity: Severity | None, types: str, record: DesignRecord) -> Severity | None:
    """Return the severity that a check has for this record, or None if it doesn't apply.

    `types` has the letters of the types that the check is for. If the record states another type, but has the calls or
    messages of one of these, the result is a hint. So a record that passed with its stated type still passes.
    """
    if record.overview.type and TYPES[record.overview.type] in types:
        return severity
    if severity and any(TYPES[kind] in types for kind in record.unstated_types):
        return Severity.HINT
    return None
