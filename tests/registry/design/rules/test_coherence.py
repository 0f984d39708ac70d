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
    # tests/api/authoring/test_keys.py has the rules that need a file.
    of_one_record = set(RULES) - {rule.code for rule in CROSS_RULES} - {"secret-in-description", "secret-in-attachment"}
    assert {expected[0][0] for _, expected in CASES} | {needed.code for needed in REQUIREMENTS} == of_one_record


def test_a_providers_limit_below_the_expected_load_is_a_warning() -> None:
    path = "contracts.0.policy.rate_limit.provider_requests_per_minute"
    [finding] = list_findings("limit-below-load", {path: 119})
    assert finding.message == "120 calls a minute are expected, but the provider accepts 119."
    assert finding.severity.value == "warning"
    assert list_findings("limit-below-load", {path: 120}) == []


@pytest.mark.parametrize(
    ("name", "unit", "is_error"),
    [
        ("consumer_lag", "s", True),
        ("consumer_lag", "MB", True),
        ("consumer_lag", "records", False),
        ("dlq_depth", "minutes", True),
        ("dlq_depth", "messages", False),
        ("circuit_open", "minutes", True),
        ("error_rate", "ms", True),
        ("error_rate", "ratio", False),
        ("latency_p99_ms", "%", True),
        ("latency_p99_ms", "seconds", False),
        ("requests_total", "per second", True),
        ("oldest_message_age", "seconds", False),
    ],
)
def test_an_alert_in_a_unit_that_cannot_be_compared_is_an_error(name: str, unit: str, is_error: bool) -> None:
    metric = {"name": f"integration_{name}", "condition": "above", "threshold": "30", "unit": unit}
    findings = list_findings("alert-unit-unfit", {"monitoring.metrics": [metric]})
    assert [finding.severity for finding in findings] == ["error"] * is_error
