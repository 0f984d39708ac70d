"""The breaker inside a service, whose calls run in parallel, cancel each other and have timeouts of their own."""

import time
from typing import Any

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Reply
from .own_faults import NO_RETRIES, TOUCHY

HANG = Reply(after_s=6)
WAYS_TO_GIVE_UP = ("timeout_ms", "cancel_after_ms")
NEEDS = ("deadlines", "consecutive-failures")
CALL = {"contract": "payments-api", "method": "GET", "path": "/"}


def _get_state(bench: Bench) -> str:
    return str(bench.state()["breakers"]["payments-api"])


def _begin_trials(bench: Bench, reply: Reply, trials: int = 1) -> None:
    bench.obey(circuit_breaker=TOUCHY | {"open_seconds": 1, "half_open_calls": trials}, retry=NO_RETRIES)
    bench.provider.will(500)
    bench.call()
    bench.wait_until(PATIENCE_S, lambda: _get_state(bench) == "half_open", "the trials begin")
    bench.provider.forget()
    bench.provider.default_reply = reply


def _call_together(bench: Bench, count: int, **details: Any) -> list[str]:
    answers = bench.harness.query("call_together", count=count, **CALL, **details)["answers"]
    return sorted(str(answer.get("status") or answer["error"]) for answer in answers)


def _give_up(bench: Bench, way: str, after_ms: int) -> None:
    assert "error" in bench.harness.query("call", **CALL, **{way: after_ms})


def _count_warnings(bench: Bench) -> int:
    return sum("attempts in a row" in warning for warning in bench.state()["warnings"])


@case_per_variant("breakers", ("1", "2"), *NEEDS)
def calls_that_start_with_the_trials_wait_for_them(bench: Bench, trials: str) -> None:
    _begin_trials(bench, Reply(after_s=0.5), int(trials))
    assert _call_together(bench, 4) == ["200"] * 4
    assert bench.provider.seen[int(trials)].at - bench.provider.seen[0].at >= 0.5


@case("breakers", *NEEDS)
def calls_that_wait_for_a_failing_trial_are_not_sent(bench: Bench) -> None:
    _begin_trials(bench, Reply(500, after_s=0.4))
    assert _call_together(bench, 3) == ["500", "circuit_open", "circuit_open"]
    assert len(bench.provider.seen) == 1


@case("breakers", *NEEDS)
def a_later_call_does_not_wait_for_a_slow_trial(bench: Bench) -> None:
    _begin_trials(bench, Reply(after_s=1.8))
    assert _call_together(bench, 2, gap_ms=700) == ["200", "circuit_open"]


@case("breakers", *NEEDS)
def after_a_cancelled_trial_later_calls_wait_too(bench: Bench) -> None:
    _begin_trials(bench, Reply(after_s=1.2))
    _give_up(bench, "cancel_after_ms", 300)
    time.sleep(0.3)  # a cancellation may take effect in another thread
    assert _call_together(bench, 2, gap_ms=600) == ["200", "200"]


@case("breakers", *NEEDS)
def waiting_calls_do_not_try_a_hanging_provider_in_turn(bench: Bench) -> None:
    _begin_trials(bench, HANG)
    _call_together(bench, 6, timeout_ms=600)
    assert len(bench.provider.seen) <= 2


@case_per_variant("breakers", ("200", "500"), *NEEDS)
def a_trial_may_take_longer_than_the_open_time(bench: Bench, status: str) -> None:
    _begin_trials(bench, Reply(int(status), after_s=1.3))
    bench.call()
    assert _get_state(bench) == {"200": "closed", "500": "open"}[status]


@case_per_variant("breakers", WAYS_TO_GIVE_UP, *NEEDS)
def an_attempt_that_had_most_of_its_time_has_failed(bench: Bench, way: str) -> None:
    bench.obey(circuit_breaker=TOUCHY, retry=NO_RETRIES, timeouts={"read_ms": 2_000})
    bench.call()
    bench.provider.default_reply = HANG
    _give_up(bench, way, 1_900)
    bench.wait_until(2, lambda: _get_state(bench) == "open", "the breaker opens")
    counters = bench.stop_and_read_counters()
    assert (counters["failures"], counters["failed_attempts"], counters["timeouts"]) == (1, 1, 1)


@case("breakers", *NEEDS)
def a_call_that_is_cancelled_after_a_failed_attempt_has_failed(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 1, "delays_ms": [1], "retry_on_statuses": [500]}, timeouts={"read_ms": 5_000})
    bench.call()
    bench.provider.will(500)
    bench.provider.default_reply = HANG
    _give_up(bench, "cancel_after_ms", 800)
    time.sleep(0.3)  # a cancellation may take effect in another thread
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"]) == (2, 1)


@case("breakers", *NEEDS)
def a_cancelled_download_is_measured_by_the_time_of_the_attempt(bench: Bench) -> None:
    bench.obey(circuit_breaker=TOUCHY, retry=NO_RETRIES, timeouts={"read_ms": 1_000})
    bench.provider.will(Reply(drip_s=0.05, body=b"x" * 100))
    _give_up(bench, "cancel_after_ms", 1_200)
    time.sleep(0.3)
    assert _get_state(bench) == "closed"


@case_per_variant("breakers", WAYS_TO_GIVE_UP, "warnings", *NEEDS)
def many_short_attempts_in_a_row_cause_one_warning(bench: Bench, way: str) -> None:
    bench.obey(circuit_breaker=TOUCHY, retry=NO_RETRIES)
    bench.provider.default_reply = HANG
    for _ in range(12):
        _give_up(bench, way, 150)
    assert (_count_warnings(bench), _get_state(bench)) == (1, "closed")
    bench.harness.query("stop")
    assert 0 < bench.get_last_report()["breakers"]["payments-api"]["caller_timeout_ms"] < 2_400


@case("breakers", "warnings", *NEEDS)
def short_attempts_between_answers_cause_no_warning(bench: Bench) -> None:
    bench.obey(retry=NO_RETRIES)
    for _ in range(2):
        bench.provider.default_reply = HANG
        _call_together(bench, 4, timeout_ms=200)
        bench.provider.default_reply = Reply()
        bench.call()
    assert _count_warnings(bench) == 0
