"""Retries that may execute a call twice."""

import pytest

from registry.design.record.policy import Retry
from registry.design.rules.calls.retry import may_repeat_completed_call


@pytest.mark.parametrize(
    ("retry", "doubtful"),
    [
        ({"max_retries": 1, "retry_on_statuses": (500,), "retry_on_network_errors": False}, True),
        ({"max_retries": 1, "retry_on_statuses": (429, 500), "retry_on_network_errors": False}, True),
        ({"max_retries": 1, "retry_on_statuses": (429,), "retry_on_network_errors": False}, False),
        ({"max_retries": 1, "retry_on_statuses": (429,), "retry_on_network_errors": True}, True),
        ({"max_retries": 0, "retry_on_statuses": (500,)}, False),
    ],
)
def test_only_retries_on_429_cannot_repeat_a_call(retry: dict[str, object], doubtful: bool) -> None:
    assert may_repeat_completed_call(Retry.model_validate(retry)) is doubtful
