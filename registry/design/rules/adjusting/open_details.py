"""Details that an author may not know, and without which a record still works (ADR 45)."""

from ...record import DesignRecord, pointers
from ...record.findings import Finding


def may_stay_open(finding: Finding, record: DesignRecord) -> bool:
    """Whether demanding this value would make the author invent it."""
    part, _, name = finding.path.rpartition(".")
    match finding.code, name:
        case ("retry-incomplete", "jitter" | "strategy") | ("error-row-incomplete", "action"):
            return True
        case "metric-incomplete", "type":
            return pointers.resolve(record, part).condition is None
        case ("ordering-incomplete", "topic") | ("topics-missing", _):
            return _has_only_calls(record)
    return False


def _has_only_calls(record: DesignRecord) -> bool:
    if record.topics or record.events or not record.contracts:
        return False
    return all(contract.traits.is_call for contract in record.contracts)
