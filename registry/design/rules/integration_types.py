"""Which checks apply to a record: those of its stated type, and those of what it holds."""

from ..record import DesignRecord
from ..record.findings import Severity

TYPES = {"synchronous": "S", "asynchronous": "A", "bidirectional": "B", "file_based": "F"}


def fit_to_type(severity: Severity | None, types: str, record: DesignRecord) -> Severity | None:
    """Return the severity of a check for these letters of `TYPES`, or None if it doesn't apply to the record.

    What only the content calls for is a hint, so that a record that passed with its stated type still passes.
    """
    if record.overview.type and TYPES[record.overview.type] in types:
        return severity
    if severity and any(TYPES[kind] in types for kind in record.unstated_types):
        return Severity.HINT
    return None
