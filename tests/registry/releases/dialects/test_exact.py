"""If no difference is reported, the file means exactly what the design record says, according to the target's rules."""

from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import DIALECTS
from tests.registry.design.rules.sample import edit_sample

from . import gateway_meanings, meanings, module_meanings
from .meanings import NAME, Behavior
from .rendering import render

READERS = meanings.READERS | module_meanings.READERS | gateway_meanings.READERS
COMPARED = (
    "retry.max_retries", "retry.delays_ms", "retry.jitter", "retry.retry_on_statuses", "retry.retry_on_network_errors",
    "retry.attempt_timeout_ms", "timeouts.connect_ms", "timeouts.read_ms", "timeouts.total_ms",
    "circuit_breaker.failure_percent", "circuit_breaker.minimum_calls", "circuit_breaker.window_seconds",
    "circuit_breaker.open_seconds", "circuit_breaker.half_open_calls",
    "rate_limit.requests_per_minute", "rate_limit.burst_per_second", "rate_limit.daily_quota",
)  # fmt: skip
ONLY_WITH_RETRIES = ("retry.delays_ms", "retry.jitter", "retry.retry_on_statuses", "retry.retry_on_network_errors")


def integers(low: int, high: int) -> st.SearchStrategy[int]:
    return st.integers(low, high)


def optional_fields(**fields: st.SearchStrategy[Any]) -> st.SearchStrategy[dict[str, Any]]:
    return st.fixed_dictionaries({}, optional=fields)


WAITING = {"max_retries": 3, "base_delay_ms": 200}
POLICIES = st.fixed_dictionaries({
    "retry": optional_fields(
        max_retries=integers(0, 6),
        retry_on_statuses=st.lists(st.sampled_from([408, 413, 429, 500, 502, 503, 504]), unique=True),
        retry_on_network_errors=st.booleans(),
        strategy=st.sampled_from(["exponential", "fixed"]),
        base_delay_ms=integers(100, 5_000),
        multiplier=st.sampled_from(["1", "1.5", "2", "3"]),
        max_delay_ms=integers(100, 20_000),
        jitter=st.sampled_from(["full", "equal", "none"]),
        attempt_timeout_ms=integers(10, 90_000),
    ),
    "circuit_breaker": optional_fields(
        failure_percent=integers(1, 100),
        window_seconds=integers(1, 600),
        minimum_calls=integers(2, 500),
        open_seconds=integers(1, 600),
        half_open_calls=integers(1, 20),
    ),
    "rate_limit": optional_fields(
        requests_per_minute=integers(1, 100_000), burst_per_second=integers(1, 5_000), daily_quota=integers(1, 10**7)
    ),
    "timeouts": optional_fields(connect_ms=integers(1, 60_000), read_ms=integers(1, 60_000),
    total_ms=integers(10, 600_000)),
})  # fmt: skip


@pytest.mark.long("releases")
@given(policy=POLICIES, is_idempotent=st.booleans())
@example(policy={"retry": WAITING}, is_idempotent=True)
@example(policy={"retry": WAITING | {"retry_on_statuses": [503], "jitter": "full"}}, is_idempotent=True)
@example(policy={"retry": WAITING | {"retry_on_network_errors": True, "strategy": "fixed"}}, is_idempotent=False)
@example(policy={"retry": WAITING | {"jitter": "equal"}, "timeouts": {"total_ms": 92}}, is_idempotent=False)
def test_values_without_a_reported_loss_are_exact(policy: dict[str, Any], is_idempotent: bool) -> None:
    changes = {"contracts.0.policy": policy, "contracts.0.idempotent": is_idempotent, "contracts.0.errors": []}
    served = compile_settings(documents.parse(edit_sample(changes)), "production")
    contract = served["contracts"][NAME]
    requested = {path: value for path in COMPARED if (value := _get_setting(contract, path)) not in (None, [])}
    differences = {}
    for dialect in DIALECTS:
        contract["protocol"] = "grpc" if dialect.name == "grpc-service-config" else "rest"
        rendering = render(dialect.name, served)
        reported = {loss.path.removeprefix(f"contracts[{NAME}].") for loss in rendering.losses}
        actual = READERS[dialect.name](_select_repeatable(dialect.name, rendering.text), requested)
        if unreported := find_unreported(requested, actual, reported):
            differences[dialect.name] = unreported
    assert differences == {}


def _select_repeatable(dialect: str, text: str) -> str:
    """Give the contract's name to the policy for calls that may be repeated. Of two equal keys, the later counts."""
    if dialect == "smallrye" and "_repeatable" in text:
        text = "\n".join(line for line in text.splitlines() if "_repeatable" in line)
    return text.replace(f"{NAME}_repeatable", NAME)


def _get_setting(contract: dict[str, Any], path: str) -> Any:
    part, _, name = path.partition(".")
    return contract.get(part, {}).get(name)


def find_unreported(requested: Behavior, actual: Behavior, reported: set[str]) -> dict[str, tuple[Any, Any]]:
    """Return the unreported differences, as the value in the record and the value in the target."""
    if "timeouts.read_ms" not in requested and actual.get("timeouts.read_ms") in _list_timeouts(requested):
        # A read timeout as long as the call or the attempt has no effect of its own.
        actual = {path: value for path, value in actual.items() if path != "timeouts.read_ms"}
    is_retried = bool(actual.get("retry.max_retries", requested.get("retry.max_retries")))
    if not is_retried:
        requested, actual = _drop_retries(requested), _drop_retries(actual)
        reported = reported | ({"timeouts.total_ms"} if "retry.attempt_timeout_ms" in reported else set())
    for part, path in (("retry", "retry.max_retries"), ("circuit_breaker", "circuit_breaker.failure_percent")):
        # A report that the target uses its own default covers the whole part.
        if path not in requested and (path in reported or not actual.get(path)):
            reported = reported | {part}
    if "retry.delays_ms" not in requested and "retry.delays_ms" in reported:
        reported = reported | {"retry.jitter"}
    return {
        path: (requested.get(path), actual.get(path))
        for path in COMPARED
        if path not in reported
        and path.partition(".")[0] not in reported
        and not is_equivalent(path, requested.get(path), actual.get(path))
    }


def _drop_retries(values: Behavior) -> Behavior:
    """Simplify the settings for a call without retries: it ends with its only attempt, and settings for further
    attempts have no effect.
    """
    remaining = {
        path: value for path, value in values.items() if path not in (*ONLY_WITH_RETRIES, "retry.attempt_timeout_ms")
    }
    return remaining | {"timeouts.total_ms": min(_list_timeouts(values), default=None)}


def _list_timeouts(values: Behavior) -> list[int]:
    return [timeout for path in ("retry.attempt_timeout_ms", "timeouts.total_ms") if (timeout := values.get(path))]


def is_equivalent(path: str, requested: Any, actual: Any) -> bool:
    if path == "retry.max_retries":
        return (requested or 0) == (actual or 0)
    if path == "circuit_breaker.half_open_calls":
        return (requested or 1) == (actual or 1)
    if path == "retry.retry_on_network_errors" and requested is None:
        return True
    if path == "retry.jitter":
        return actual == "any" or (requested or "none") == (actual or "none")
    if path == "retry.retry_on_statuses":
        return set(requested or []) == set(actual or [])
    if isinstance(requested, list) and isinstance(actual, list):
        return all(
            abs(expected_ms - actual_ms) <= max(3, expected_ms / 50)
            for expected_ms, actual_ms in zip(requested, actual, strict=False)
        )
    if isinstance(requested, int) and isinstance(actual, int | float):
        return abs(requested - actual) < 0.01
    return bool(requested == actual)
