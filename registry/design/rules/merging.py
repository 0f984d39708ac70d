"""Turns many equal findings into one, which needs one justification."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

from ..phrases import join_words, keep_first
from ..record.findings import Finding, Repair
from .base import RULES

MIN_EQUAL_FINDINGS = 5
MAX_NAMED_SUBJECTS = 30


def merge_equal_findings(findings: Sequence[Finding]) -> list[Finding]:
    """Findings are equal if only their place and their subject differ."""
    groups = defaultdict(list)
    for finding in findings:
        groups[_build_group_key(finding)].append(finding)
    merged = []
    for finding in findings:
        group = groups[_build_group_key(finding)]
        # An organisation may want each breach of its own rules justified.
        if len(group) < MIN_EQUAL_FINDINGS or finding.code not in RULES:
            merged.append(finding)
        elif finding is group[0]:
            merged.append(_merge(group))
    return merged


def _build_group_key(finding: Finding) -> tuple[object, ...]:
    return finding.code, finding.severity, finding.message[len(finding.subject) :], finding.fix, finding.others


def _merge(group: list[Finding]) -> Finding:
    _, *further_paths = dict.fromkeys(finding.path for finding in group)
    _, *further_subjects = dict.fromkeys(finding.subject for finding in group)
    further_subjects = keep_first(further_subjects, MAX_NAMED_SUBJECTS)
    message = group[0].message
    if further_subjects:
        message += f" The same goes for {join_words(further_subjects)}."
    if further_paths:
        message += f" This concerns {len(further_paths) + 1:,} places."
    return replace(group[0], message=message, further_paths=tuple(further_paths), repair=_merge_repairs(group))


def _merge_repairs(group: list[Finding]) -> Repair | None:
    """Return one repair for all places, if it is the same change of a different field in each."""
    repairs = [finding.repair for finding in group if finding.repair]
    if len(repairs) < len(group) or len({repair.label for repair in repairs}) > 1:
        return None
    values: dict[str, object] = {}
    for repair in repairs:
        values |= dict(repair.values)
    return Repair(repairs[0].label, tuple(values.items()))
