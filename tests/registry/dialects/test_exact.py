"""If no difference is reported, the file means exactly what the design record says, according to the target's rules."""

from typing import Any

from hypothesis import example, given
from hypothesis import strategies as st

from registry.dialects import DIALECTS
from registry.live.document import compile_settings
from registry.record import documents
from tests.registry.rules.sample import spoiled

from . import gateway_meanings, meanings, module_meanings
from .meanings import NAME, Does

READERS = meanings.READERS | module_meanings.READERS | gateway_meanings.READERS
COMPARED = (
    "retry.max_retries", "retry.delays_ms", "retry.jitter", "retry.retry_on_statuses", "retry.retry_on_network_errors",
    "retry.attempt_timeout_ms", "timeouts.connect_ms", "timeouts.read_ms", "timeouts.total_ms",
    "circuit_breaker.failure_percent", "circuit_breaker.minimum_calls", "circuit_breaker.window_seconds",
    "circuit_breaker.open_seconds", "circuit_breaker.half_open_calls",
    "rate_limit.requests_per_minute", "rate_limit.burst_per_second", "rate_limit.daily_quota",
)  # fmt: skip
ONLY_WITH_RETRIES = ("retry.delays_ms", "retry.jitter", "retry.retry_on_statuses", "retry.retry_on_network_errors")


def numbers(low: int, high: int) -> st.SearchStrategy[int]:
    return st.integers(low, high)


def some(**fields: st.SearchStrategy[Any]) -> st.SearchStrategy[dict[str, Any]]:
    return st.fixed_dictionaries({}, optional=fields)


WAITING = {"max_retries": 3, "base_delay_ms": 200}
POLICIES = st.fixed_dictionaries({
    "retry": some(
        max_retries=numbers(0, 6),
        retry_on_statuses=st.lists(st.sampled_from([408, 413, 429, 500, 502, 503, 504]), unique=True),
        retry_on_network_errors=st.booleans(),
        strategy=st.sampled_from(["exponential", "fixed"]),
        base_delay_ms=numbers(100, 5_000),
        multiplier=st.sampled_from(["1", "1.5", "2", "3"]),
        max_delay_ms=numbers(100, 20_000),
        jitter=st.sampled_from(["full", "equal", "none"]),
        attempt_timeout_ms=numbers(10, 90_000),
    ),
    "circuit_breaker": some(
        failure_percent=numbers(1, 100),
        window_seconds=numbers(1, 600),
        minimum_calls=numbers(2, 500),
        open_seconds=numbers(1, 600),
        half_open_calls=numbers(1, 20),
    ),
    "rate_limit": some(
        requests_per_minute=numbers(1, 100_000), burst_per_second=numbers(1, 5_000), daily_quota=numbers(1, 10**7)
    ),
    "timeouts": some(connect_ms=numbers(1, 60_000), read_ms=numbers(1, 60_000), total_ms=numbers(10, 600_000)),
})  # fmt: skip


@given(policy=POLICIES, is_idempotent=st.booleans())
@example(policy={"retry": WAITING}, is_idempotent=True)
@example(policy={"retry": WAITING | {"retry_on_statuses": [503], "jitter": "full"}}, is_idempotent=True)
@example(policy={"retry": WAITING | {"retry_on_network_errors": True, "strategy": "fixed"}}, is_idempotent=False)
@example(policy={"retry": WAITING | {"jitter": "equal"}, "timeouts": {"total_ms": 92}}, is_idempotent=False)
def test_what_is_not_in_the_loss_report_is_exact(policy: dict[str, Any], is_idempotent: bool) -> None:
    changes = {"contracts.0.policy": policy, "contracts.0.idempotent": is_idempotent}
    served = compile_settings(documents.parse(spoiled(changes)), "production")
    contract = served["contracts"][NAME]
    asked = {path: value for path in COMPARED if (value := _stated(contract, path)) not in (None, [])}
    differences = {}
    for dialect in DIALECTS:
        contract["protocol"] = "grpc" if dialect.name == "grpc-service-config" else "rest"
        rendering = dialect.write(served)
        told = {each.path.removeprefix(f"contracts[{NAME}].") for each in rendering.losses}
        if found := silent(asked, READERS[dialect.name](rendering.text, asked), told):
            differences[dialect.name] = found
    assert differences == {}


def _stated(contract: dict[str, Any], path: str) -> Any:
    part, _, name = path.partition(".")
    return contract.get(part, {}).get(name)


def silent(asked: Does, does: Does, told: set[str]) -> dict[str, tuple[Any, Any]]:
    """Return the unreported differences, as the value in the record and the value in the target."""
    if "timeouts.read_ms" not in asked and does.get("timeouts.read_ms") in _ends(asked):
        # A read timeout as long as the call or the attempt has no effect of its own.
        does = {path: each for path, each in does.items() if path != "timeouts.read_ms"}
    is_retried = bool(does.get("retry.max_retries", asked.get("retry.max_retries")))
    if not is_retried:
        asked, does = _once(asked), _once(does)
        told = told | ({"timeouts.total_ms"} if "retry.attempt_timeout_ms" in told else set())
    for whole, path in (("retry", "retry.max_retries"), ("circuit_breaker", "circuit_breaker.failure_percent")):
        # A report that the target uses its own default covers the whole part.
        if path not in asked and (path in told or not does.get(path)):
            told = told | {whole}
    if "retry.delays_ms" not in asked and "retry.delays_ms" in told:
        told = told | {"retry.jitter"}
    return {
        path: (asked.get(path), does.get(path))
        for path in COMPARED
        if path not in told and path.partition(".")[0] not in told and not same(path, asked.get(path), does.get(path))
    }


def _once(values: Does) -> Does:
    """Simplify the settings for a call without retries: it ends with its only attempt, and settings for further
    attempts have no effect.
    """
    left = {path: each for path, each in values.items() if path not in (*ONLY_WITH_RETRIES, "retry.attempt_timeout_ms")}
    return left | {"timeouts.total_ms": min(_ends(values), default=None)}


def _ends(values: Does) -> list[int]:
    return [each for path in ("retry.attempt_timeout_ms", "timeouts.total_ms") if (each := values.get(path))]


def same(path: str, asked: Any, done: Any) -> bool:
    if path == "retry.max_retries":
        return (asked or 0) == (done or 0)
    if path == "circuit_breaker.half_open_calls":
        return (asked or 1) == (done or 1)
    if path == "retry.retry_on_network_errors" and asked is None:
        return True
    if path == "retry.jitter":
        return done == "any" or (asked or "none") == (done or "none")
    if path == "retry.retry_on_statuses":
        return set(asked or []) == set(done or [])
    if isinstance(asked, list) and isinstance(done, list):
        return all(abs(one - other) <= max(3, one / 50) for one, other in zip(asked, done, strict=False))
    if isinstance(asked, int) and isinstance(done, int | float):
        return abs(asked - done) < 0.01
    return bool(asked == done)
