"""Applies the rules to a record."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from ..definitions.schemas import limit_validation
from ..record import DesignRecord, pointers
from ..record.findings import Finding, Repair, Severity
from . import house
from .adjusting.answers import apply_answers
from .adjusting.open_details import may_stay_open
from .base import RULES, RULES_BY_PART, About, Catalog, Rule, iter_scopes
from .repairs import locate_repair
from .reusing import RuleFilter


def check(record: DesignRecord, catalog: Catalog | None = None, *, reuses: bool = False) -> list[Finding]:
    """Everything the rules say about a record, in the document's order. `reuses` only makes the next check faster."""
    # Each finding in the policy of an environment or operation has a twin: the same finding in the common policy.
    twins: dict[Finding, Finding | None] = {}
    with limit_validation() as budget:
        rule_filter = RuleFilter(record, budget) if reuses else None
        for scope in iter_scopes(record, catalog):
            rules: Iterable[Rule] = RULES_BY_PART.get(type(scope.part), [])
            if rule_filter:
                rules = rule_filter.drop_passed(rules, scope)
            for part_rule in rules:
                for outcome in part_rule.check(scope):
                    twin = None if scope.common is None else _build_finding(part_rule, scope.common, outcome)
                    finding = _build_finding(part_rule, scope.pointer, outcome)
                    if isinstance(outcome[-1], Repair):
                        finding = replace(finding, repair=locate_repair(outcome[-1], record, scope.pointer))
                    twins[finding] = twin
    # A finding that applies everywhere is not repeated for each environment.
    findings = [finding for finding, twin in twins.items() if twin not in twins]
    if catalog and not catalog.requires_completeness:
        for index, finding in enumerate(findings):
            if RULES[finding.code].is_checklist or (catalog.allows_open_details and may_stay_open(finding, record)):
                findings[index] = _move_to_checklist(finding)
    findings = list(apply_answers(findings, record))
    if catalog:
        findings += house.check(record, catalog.house_rules, catalog.system_values, catalog.environment_names)
    return sort_findings(record, findings)


def _move_to_checklist(finding: Finding) -> Finding:
    return replace(finding, severity=Severity.HINT, is_checklist=True)


def sort_findings(record: DesignRecord, findings: Iterable[Finding]) -> list[Finding]:
    """Findings in the order of the fields they are about."""
    position = _Positions(record)
    return sorted(findings, key=lambda finding: position(finding.path))


def _build_finding(rule: Rule, pointer: str, outcome: tuple[Any, ...]) -> Finding:
    """Turn what a rule has yielded into a finding: perhaps a code, then path, message, fix, and any extras."""
    if rule.codes:
        rule, outcome = RULES[outcome[0]], outcome[1:]
    severity = next((extra for extra in outcome[3:] if isinstance(extra, Severity)), rule.severity)
    path, message, fix = outcome[:3]
    place = pointers.join(pointer, path) if path else pointer
    if isinstance(message, About):
        subject = str(message.subject)
        return Finding(rule.code, severity, place, f"{subject} {message.predicate}", fix, subject=subject)
    return Finding(rule.code, severity, place, message, fix)


class _Positions:
    """Turns pointers into numbers, so that findings can be sorted in the order of the document."""

    def __init__(self, record: DesignRecord) -> None:
        self._record = record
        self._items: dict[str, dict[str, int]] = {}

    def __call__(self, path: str) -> tuple[int, ...]:
        value: Any = self._record
        pointer = ""
        position = []
        for step in pointers.split(path):
            if step.startswith("["):
                index = self._index_steps(pointer, value)[step]
                value = value[index]
                pointer += step
            else:
                index = list(type(value).model_fields).index(step)
                value = getattr(value, step)
                pointer = pointers.join(pointer, step)
            position.append(index)
        return tuple(position)

    def _index_steps(self, pointer: str, items: tuple[Any, ...]) -> dict[str, int]:
        if pointer not in self._items:
            self._items[pointer] = {step: index for index, step in enumerate(pointers.list_item_steps(items))}
        return self._items[pointer]
