"""Each rule with one change to the sample record: the exact message. The unchanged sample has no findings."""

from typing import Any

import pytest

from registry.design.record.findings import Finding
from registry.design.rules import CROSS_RULES, RULES
from registry.design.rules.completeness import REQUIREMENTS

from .cases import CASES
from .sample import list_findings


@pytest.mark.slow
@pytest.mark.parametrize(("changes", "expected"), CASES, ids=[expected[0][0] for _, expected in CASES])
def test_rule_reports_message_path_and_fix(changes: dict[str, Any], expected: list[tuple[str, str, str, str]]) -> None:
    code = expected[0][0]
    severity = RULES[code].severity
    assert list_findings(code, changes) == [
        Finding(code, severity, path, message, fix) for code, path, message, fix in expected
    ]
    assert list_findings(code, {}) == []


def test_every_rule_has_its_case() -> None:
    of_one_record = set(RULES) - {rule.code for rule in CROSS_RULES}
    assert {expected[0][0] for _, expected in CASES} | {needed.code for needed in REQUIREMENTS} == of_one_record


def test_a_providers_limit_below_the_expected_load_is_a_warning() -> None:
    path = "contracts.0.policy.rate_limit.provider_requests_per_minute"
    [finding] = list_findings("limit-below-load", {path: 119})
    assert finding.message == "120 calls a minute are expected, but the provider accepts 119."
    assert finding.severity.value == "warning"
    assert list_findings("limit-below-load", {path: 120}) == []
