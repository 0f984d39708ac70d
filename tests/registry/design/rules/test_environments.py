"""Policies are checked for each environment, and a finding refers to the environment it concerns."""

from typing import Any

from registry.design.record import documents
from registry.design.rules import check

from .sample import CATALOG, edit_sample

POLICY = "contracts.0.policy."


def list_findings(changes: dict[str, Any]) -> list[tuple[str, str]]:
    return [(finding.code, finding.path) for finding in check(documents.parse(edit_sample(changes)), CATALOG)]


def test_environment_specific_finding_points_at_the_environment() -> None:
    staging = {"environment": "staging", "timeouts": {"total_ms": 4_000}}
    assert list_findings({POLICY + "environments": [staging]}) == [
        ("budget-exceeded", "contracts[payments-api].policy.environments[staging].timeouts.total_ms")
    ]


def test_finding_for_all_environments_is_reported_once() -> None:
    staging = {"environment": "staging", "timeouts": {"connect_ms": 400}}
    assert list_findings({POLICY + "environments": [staging], POLICY + "retry.jitter": "none"}) == [
        ("retry-no-jitter", "contracts[payments-api].policy.retry.jitter")
    ]


def test_finding_fixed_in_an_environment_points_at_the_common_policy() -> None:
    staging = {"environment": "staging", "timeouts": {"total_ms": 9_000}}
    assert list_findings({POLICY + "environments": [staging], POLICY + "timeouts.total_ms": 5_000}) == [
        ("budget-exceeded", "contracts[payments-api].policy.timeouts.total_ms")
    ]


def test_first_of_two_entries_for_an_environment_applies() -> None:
    first = {"environment": "staging", "timeouts": {"total_ms": 9_000}}
    second = {"environment": "staging", "timeouts": {"total_ms": 1}}
    assert list_findings({POLICY + "environments": [first, second]}) == [
        ("key-twice", "contracts[payments-api].policy.environments")
    ]
