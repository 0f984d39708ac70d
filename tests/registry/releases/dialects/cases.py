"""Contracts with failing providers, and what every library and gateway must do with them."""

from contextlib import ExitStack, contextmanager
from typing import Any, NamedTuple

from registry.delivery.document import compile_settings
from registry.design.record import documents

from . import flaky
from .rendering import choose_policy, render

RETRY = {"max_retries": 2, "retry_on_statuses": [503], "strategy": "exponential", "base_delay_ms": 40, "jitter": "none"}
BREAKER = {"failure_percent": 100, "minimum_calls": 3, "window_seconds": 60, "open_seconds": 60}
FAILS, HANGS = {"failures": 99}, {"failures": 1, "silent_s": 20}


class Case(NamedTuple):
    """The calls that succeed, and the number of requests that the provider gets."""

    policy: dict[str, Any]
    provider: dict[str, Any]
    successes: list[bool]
    requests: int


CASES = {
    "recovers": Case({"retry": RETRY}, {"failures": 2}, [True], 3),
    "gives.up": Case({"retry": RETRY}, FAILS, [False], 3),
    "other-status": Case({"retry": RETRY}, FAILS | {"status": 500}, [False], 1),
    "no-retries": Case({}, FAILS, [False], 1),
    "not-idempotent": Case({"retry": RETRY}, FAILS, [False], 1),
    "slow-attempt": Case(
        {"retry": RETRY | {"retry_on_network_errors": True, "attempt_timeout_ms": 1_500}}, HANGS, [True], 2
    ),
    "slow-call": Case({"timeouts": {"total_ms": 1_000}}, HANGS | {"status": 200}, [False], 1),
    "breaker": Case({"circuit_breaker": BREAKER}, FAILS, [False] * 5, 3),
    "breaker-without-minimum": Case({"circuit_breaker": BREAKER}, FAILS | {"status": 500}, [False] * 2, 1),
    "limited": Case({"rate_limit": {"requests_per_minute": 2}}, {}, [True, True, False], 2),
}


@contextmanager
def check_cases(dialect, extra_cases):
    """Yield the file, the calls to make, a list for their statuses, and the providers. Then check the results."""
    cases = {name: CASES[name] for name in (*list(CASES)[:4], *extra_cases.split())}
    with ExitStack() as stack:
        providers = {name: stack.enter_context(flaky.serve_http(**case.provider)) for name, case in cases.items()}
        urls = {name: f"http://127.0.0.1:{provider.port}" for name, provider in providers.items()}
        contracts = [
            {
                "name": name,
                "protocol": "rest",
                "idempotent": name != "not-idempotent",
                "idempotency_header": "Idempotency-Key",
                "policy": case.policy,
                "base_urls": [{"environment": "production", "url": f"{urls[name]}/v1"}],
            }
            for name, case in cases.items()
        ]
        served = compile_settings(documents.parse({"contracts": contracts}), "production")
        text, statuses = render(dialect, served).text, list[int]()
        calls = [(choose_policy(name, text), urls[name]) for name, case in cases.items() for _ in case.successes]
        yield text, calls, statuses, providers
    results = iter(statuses)
    actual = {
        name: ([next(results) == 200 for _ in case.successes], len(providers[name].asked_at))
        for name, case in cases.items()
    }
    wrong = {name: actual[name] for name, case in cases.items() if actual[name] != (case.successes, case.requests)}
    assert not wrong, (wrong, statuses)
