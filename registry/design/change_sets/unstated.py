"""The choices and numbers that the rules miss in a record, and that can be the same in many records.

A *subject* is a pointer without its contract's name, such as `contracts.timeouts.read_ms`.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Any

from ..fields.specs import find_spec
from ..record import DesignRecord, pointers
from ..record.findings import Finding, InvalidRecord
from ..rules.completeness import ABSENCE_RULES
from .edits import DoesNotFit, Edit, apply_edits

_ESSENTIALS = ("overview.type", "overview.criticality", "contracts.protocol")
"""`essentials` fills these, because more follows from them."""


def find_places(findings: Iterable[Finding]) -> dict[str, list[str]]:
    """Return the pointers of the missing values, by their subject."""
    places = defaultdict(list)
    for finding in findings:
        if finding.code in ABSENCE_RULES:
            for pointer in (finding.path, *finding.further_paths):
                if subject := _find_subject(pointer):
                    places[subject].append(pointer)
    return dict(places)


def _find_subject(pointer: str) -> str:
    """Return "" for a text, or for a field of a row such as an operation. Those differ from record to record."""
    spec = find_spec(pointer)
    if spec is None or not (spec.quantity or spec.kind in ("choice", "yesno")):
        return ""
    steps = list(pointers.split(pointer))
    if steps[0] == "contracts":
        del steps[1]
    subject = ".".join(steps)
    return "" if "[" in subject or subject in _ESSENTIALS else subject


def fill(record: DesignRecord, findings: Iterable[Finding], values: Mapping[str, Any]) -> DesignRecord:
    """Return the record with the values, by their subjects, wherever the findings miss them. Raises DoesNotFit."""
    places = find_places(findings)
    edits: list[Edit] = []
    for subject, value in values.items():
        edits += [Edit(pointer, value) for pointer in places.get(subject, ())]
    try:
        return apply_edits(record, edits)
    except InvalidRecord as error:
        raise DoesNotFit(f"A value doesn't fit it: {error.problems[0].message}.") from None
