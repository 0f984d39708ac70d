"""A call without the service's own credentials has failed, but that is no fault of the provider."""

import time
from typing import Any

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Provider
from .own_faults import NO_RETRIES, TOUCHY

NEEDS = ("credentials", "credential-failures", "consecutive-failures")
FAILS = {"fails": True}
FAULTS: dict[str, Any] = {"an error": FAILS, "nothing": None, "too late": {"token": "late", "after_ms": 2_000}}
ERRORS = {"an error": "credentials", "too late": "timeout"}
SHORT = {"connect_ms": 1_500, "read_ms": 1_500, "total_ms": 1_500}
PAUSE_S = 1.0
COUNTERS = ("calls", "failures", "credential_failures", "attempts", "failed_attempts", "rejected", "refused")


@case_per_variant("calls", FAULTS, *NEEDS)
def a_call_without_credentials_fails_and_is_no_attempt(bench: Bench, fault: str) -> None:
    _start(bench, [FAULTS[fault]], timeouts=SHORT)
    _check_error(bench.call(), fault)
    assert bench.provider.seen == []
    assert bench.state()["breakers"]["payments-api"] == "closed"
    _check_counters(bench, calls=1, failures=1, credential_failures=1)


@case_per_variant("calls", FAULTS, *NEEDS)
def a_failed_refresh_of_credentials_fails_the_call(bench: Bench, fault: str) -> None:
    _start(bench, ["old", FAULTS[fault]], timeouts=SHORT)
    bench.provider.tokens = set()
    _check_error(bench.call(), fault)
    assert len(bench.provider.seen) == 1
    assert bench.state()["breakers"]["payments-api"] == "closed"
    _check_counters(bench, calls=1, failures=1, credential_failures=1, attempts=1)


@case("calls", *NEEDS)
def a_call_without_credentials_uses_no_quota(bench: Bench) -> None:
    _start(bench, [FAILS, FAILS, "good"], rate_limit={"daily_quota": 1})
    answers = [bench.call() for _ in range(3)]
    assert [answer.get("error") for answer in answers] == ["credentials", "credentials", None], answers
    _check_counters(bench, calls=3, failures=2, credential_failures=2, attempts=1)


@case("calls", *NEEDS)
def a_call_without_credentials_uses_no_trial(bench: Bench) -> None:
    bench.publish(1, retry=NO_RETRIES, circuit_breaker=TOUCHY | {"open_seconds": 1})
    bench.start(credentials=[FAILS, "good"], wait_s=PATIENCE_S)
    with Provider() as other_origin:  # it gets no credentials, so it can open the breaker without any
        other_origin.will(500)
        assert bench.call(path=other_origin.url)["status"] == 500
    time.sleep(1.2)
    assert bench.call().get("error") == "credentials"
    assert bench.state()["breakers"]["payments-api"] == "half_open"
    assert bench.call().get("status") == 200
    assert bench.state()["breakers"]["payments-api"] == "closed"


@case_per_variant("calls", ("first token", "refresh"), *NEEDS, "token-pause")
def a_failing_token_endpoint_is_asked_once_a_second(bench: Bench, occasion: str) -> None:
    """Each failure has its number as its message, so the errors show when the endpoint was asked."""
    failures = [FAILS | {"message": f"failure {number}"} for number in range(1, 1_000)]
    _start(bench, ["old", *failures] if occasion == "refresh" else failures)
    bench.provider.tokens = set()
    assert [_read_failure(bench.call()) for _ in range(2)] == [1, 2]
    started_at = time.monotonic()
    numbers = [_read_failure(bench.call())]
    while numbers[-1] < 5 and time.monotonic() < started_at + PATIENCE_S:
        time.sleep(0.02)
        numbers.append(_read_failure(bench.call()))
    assert numbers == sorted(numbers) and set(numbers) == {3, 4, 5}, numbers
    assert time.monotonic() - started_at >= 2 * PAUSE_S, numbers
    reported = bench.stop_and_read_counters()
    assert reported["calls"] == reported["credential_failures"] == 2 + len(numbers), reported


@case("calls", *NEEDS, "token-pause", "concurrent-calls")
def calls_at_once_ask_a_failing_token_endpoint_once(bench: Bench) -> None:
    _start(bench, [FAILS | {"message": f"failure {number}"} for number in range(1, 100)])
    assert [_read_failure(bench.call()) for _ in range(3)] == [1, 2, 3]
    time.sleep(PAUSE_S + 0.1)
    started_at = time.monotonic()
    answers = bench.harness.query("call_together", count=20, contract="payments-api", method="GET", path="/")["answers"]
    assert 4 <= max(map(_read_failure, answers)) <= 4 + (time.monotonic() - started_at) / PAUSE_S, answers


@case("calls", *NEEDS, "token-pause")
def a_token_ends_the_pause_and_the_row_of_failures(bench: Bench) -> None:
    _start(bench, [FAILS, FAILS, FAILS, "first", FAILS, FAILS, "second"])
    assert [bench.call().get("error") for _ in range(3)] == ["credentials"] * 3
    time.sleep(PAUSE_S + 0.1)
    assert bench.call().get("status") == 200
    bench.provider.tokens = {"second"}
    assert [bench.call().get("error") for _ in range(3)] == ["credentials", "credentials", None]


@case("calls", *NEEDS, "token-pause")
def an_answer_without_a_token_is_a_failure_of_the_token_endpoint(bench: Bench) -> None:
    _start(bench, [None, None, None, "good"])
    for _ in range(2):
        assert "error" in bench.call()
    started_at = time.monotonic()
    while "error" in bench.call():
        assert time.monotonic() < started_at + PATIENCE_S
        time.sleep(0.02)
    assert time.monotonic() - started_at >= PAUSE_S


@case("calls", *NEEDS, "token-pause")
def a_cancellation_is_no_failure_of_the_token_endpoint(bench: Bench) -> None:
    _start(bench, [FAILS, FAILS, *[{"is_cancelled": True}] * 3, "good"])
    errors = [bench.call().get("error") for _ in range(6)]
    assert errors == ["credentials", "credentials", "cancelled", "cancelled", "cancelled", None], errors


def _start(bench: Bench, credentials: list[Any], **changes: Any) -> None:
    bench.publish(1, retry=NO_RETRIES | {"attempt_timeout_ms": None}, circuit_breaker=TOUCHY, **changes)
    bench.start(credentials=credentials, wait_s=PATIENCE_S)


def _read_failure(answer: dict[str, Any]) -> int:
    assert answer.get("error") == "credentials", answer
    return int(answer["message"].rpartition("failure ")[2])


def _check_error(answer: dict[str, Any], fault: str) -> None:
    """Each SDK has its own error for a token that is none."""
    assert "error" in answer, answer
    assert answer["error"] == ERRORS.get(fault, answer["error"]), answer


def _check_counters(bench: Bench, **expected: int) -> None:
    reported = bench.stop_and_read_counters()
    counters = {name: reported.get(name) for name in COUNTERS}
    assert counters == dict.fromkeys(COUNTERS, 0) | expected, counters
