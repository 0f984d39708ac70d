"""The SDK doesn't import the registry's code, so these tests compare the definitions that exist in both."""

from typing import Any, get_args

import pytest
from integration_registry import bounds
from integration_registry.settings import ErrorRow, parse_defaults

from registry.delivery.document import compile_settings
from registry.design.record import documents, error_rows, policy
from registry.models.releases import releases
from tests.sample_data import build_document

PARTS: dict[str, type[Any]] = {
    "retry": policy.Retry,
    "retry_budget": policy.RetryBudget,
    "circuit_breaker": policy.CircuitBreaker,
    "rate_limit": policy.RateLimit,
    "timeouts": policy.Timeouts,
}


def test_sdk_bounds_match_the_record() -> None:
    for name, bound in bounds.WHOLE.items():
        part, _, field = name.partition(".")
        info = PARTS[part].model_fields[field]
        constraints = {type(constraint).__name__: constraint for constraint in info.metadata}
        assert (constraints["Ge"].ge, constraints["Le"].le) == bound, name
    assert releases.MAX_BODY_SIZE <= bounds.LARGEST_BODY


def test_sdk_choices_match_the_record() -> None:
    assert get_args(policy.Jitter) == bounds.JITTERS
    assert get_args(policy.LimitAction) == bounds.LIMIT_ACTIONS
    assert get_args(error_rows.ErrorAction) == bounds.ERROR_ACTIONS


@pytest.mark.parametrize("status", ["429", "502/503", "500-504", "5xx", "UNAVAILABLE", "4xx"])
def test_a_row_of_the_error_table_covers_the_same_statuses(status: str) -> None:
    ours, theirs = error_rows.ErrorRow(status=status), ErrorRow(status, None, None)
    assert [code for code in range(100, 600) if theirs.covers(code)] == [
        code for code in range(100, 600) if ours.covers(code)
    ]


def test_sdk_parses_compiled_settings() -> None:
    compiled = compile_settings(documents.parse(build_document()), "production")
    contract = parse_defaults("orders-to-payments", compiled).contracts["payments-api"]
    expected = compiled["contracts"]["payments-api"]
    assert contract.endpoint == expected["endpoint"]
    assert contract.retry.delays_ms == tuple(expected["retry"]["delays_ms"])
    assert contract.retry.max_retries == expected["retry"]["max_retries"]
    assert {limit.name: limit.calls for limit in contract.limits} == {
        name: expected["rate_limit"][name] for name in ("requests_per_minute", "burst_per_second", "daily_quota")
    }
    assert [row.action for row in contract.errors] == [row["action"] for row in expected["errors"]]
