"""Takes back the default settings that contradict what a file or a draft states."""

from collections.abc import Iterator
from typing import Any

from registry.design import diff, rules
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Severity
from registry.design.skeletons import remove_defaults


def remove_contradictions(filled: dict[str, Any], stated: dict[str, Any]) -> DesignRecord:
    record, original = documents.parse(filled), documents.parse(stated)
    for pointer in _find_contradictions(_parse_without_schemas(filled), _parse_without_schemas(stated)):
        record = remove_defaults(record, original, pointer)
    return record


def _find_contradictions(record: DesignRecord, original: DesignRecord) -> Iterator[str]:
    """Yield the pointers of the defaults that the rules object to, or without which they find less."""
    existing = _list_findings(original)
    caused = _list_findings(record) - existing
    paths = [path for _, path in sorted(caused)]
    added = [change.path for change in reversed(diff.compare(original, record))]
    for pointer in [*paths, *added]:
        if not any(path.startswith(pointer.split(".")[0]) for _, path in caused):
            continue
        trial = remove_defaults(record, original, pointer)
        remaining = _list_findings(trial) - existing
        if pointer in paths or remaining < caused:
            record, caused = trial, remaining
            yield pointer


def _list_findings(record: DesignRecord) -> set[tuple[str, str]]:
    """Return the code and path of each error and warning, except those about something that is not stated."""
    findings = (finding for finding in rules.check(record) if finding.severity != Severity.HINT)
    return {(finding.code, finding.path) for finding in findings if not rules.RULES[finding.code].is_checklist}


def _parse_without_schemas(document: dict[str, Any]) -> DesignRecord:
    """Schemas make a check slow, and have no defaults."""
    contracts = [dict(contract) for contract in document.get("contracts", [])]
    for contract in contracts:
        operations = contract.get("operations", [])
        contract["operations"] = [{key: row.get(key) for key in ("name", "method", "path")} for row in operations]
    return documents.parse(document | {"contracts": contracts, "events": []})
