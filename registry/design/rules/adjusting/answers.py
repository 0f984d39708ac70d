"""Adjusts the findings about blanks for which the author has given an answer, such as "not known"."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ...record import DesignRecord
from ...record.answers import Answer, find_answer
from ...record.findings import Finding
from ...record.policy import LIMITS_BY_ACTION


def apply_answers(findings: Iterable[Finding], record: DesignRecord) -> Iterator[Finding]:
    """An answer takes its blank off the checklist. Every other finding stays as severe as it is."""
    for finding in findings:
        answer = _find_for(finding.path, record)
        if answer is None:
            yield finding
        elif not finding.is_checklist:
            yield replace(finding, message=f"{finding.message} The answer ({answer.text}) is not a value.")


def _find_for(pointer: str, record: DesignRecord) -> Answer | None:
    """Return the answer for a place. The answer for a limit also covers what happens beyond that limit."""
    part, _, name = pointer.rpartition(".")
    if name in LIMITS_BY_ACTION and (answer := find_answer(record.answers, f"{part}.{LIMITS_BY_ACTION[name]}")):
        return answer
    return find_answer(record.answers, pointer)
