"""A repair removes its finding."""

from typing import Any

import pytest
from hypothesis import example, given

from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding, Repair
from registry.design.rules import check
from tests.strategies import records

from .cases import CASES
from .filled_template import REST, edit
from .sample import CATALOG, edit_sample


def count_alike(finding: Finding, findings: list[Finding]) -> int:
    return sum((other.code, other.message) == (finding.code, finding.message) for other in findings)


def try_repairs(record: DesignRecord) -> set[str]:
    """Apply each repair by itself, and return the codes of their findings."""
    codes = set()
    findings = check(record, CATALOG)
    for finding in findings:
        if finding.repair:
            repaired = record
            for pointer, value in finding.repair.values:
                repaired = documents.replace_value(repaired, pointer, value)
            remaining = check(repaired, CATALOG)
            if finding in remaining:
                # A second row with the same name takes over the pointer of a renamed row.
                assert count_alike(finding, remaining) < count_alike(finding, findings)
            codes.add(finding.code)
    return codes


@pytest.mark.long("authoring")
def test_repairs_leave_nothing_of_their_rule_in_its_case() -> None:
    repaired_codes = set()
    for changes, [(code, *_), *_] in CASES:
        record = documents.parse(edit_sample(changes))
        repairs = [finding.repair for finding in check(record, CATALOG) if finding.code == code]
        if all(repairs):
            for repair in filter(None, repairs):
                for pointer, value in repair.values:
                    record = documents.replace_value(record, pointer, value)
            assert code not in {finding.code for finding in check(record, CATALOG)}
            repaired_codes.add(code)
    assert len(repaired_codes) >= 30


@pytest.mark.long("sweeps")
@given(records())
@example(documents.parse({"monitoring": {"metrics": [{"name": "error rate"}, {"name": "error rate"}]}}))
def test_repairs_work_in_any_record(record: DesignRecord) -> None:
    try_repairs(record)


@pytest.mark.parametrize(
    ("field", "row"), [("environments", {"environment": "staging"}), ("operations", {"operation": "post-refunds"})]
)
def test_repairs_work_in_the_policy_of_an_environment_or_operation(field: str, row: dict[str, Any]) -> None:
    retry = {"attempt_timeout_ms": 9_000, "delays_ms": [900, 500, 100]}
    record = edit({f"{REST}.policy.retry.base_delay_ms": 200, f"{REST}.policy.{field}": [row | {"retry": retry}]})
    assert try_repairs(record) >= {"budget-exceeded", "retry-delays-unused", "retry-delays-shrink"}


@pytest.mark.parametrize(
    ("attempt_ms", "repair"),
    [(3_000, Repair("Set the total to 14 s", ((f"{REST}.policy.timeouts.total_ms", 14_000),))), (80_000_000, None)],
)
def test_total_offers_to_follow_the_attempts_as_far_as_it_can(attempt_ms: int, repair: Repair | None) -> None:
    record = edit({f"{REST}.policy.timeouts.total_ms": 10_000, f"{REST}.policy.retry.attempt_timeout_ms": attempt_ms})
    assert [finding.repair for finding in check(record) if finding.code == "budget-exceeded"] == [repair]


def test_an_idempotency_header_may_have_any_name() -> None:
    operation = {"method": "POST", "path": "/orders", "headers": [{"name": "Accept"}]}
    record = documents.parse({"contracts": [{"idempotency_header": "Request-Token", "operations": [operation]}]})
    assert "idempotency-header-unsent" in try_repairs(record)
