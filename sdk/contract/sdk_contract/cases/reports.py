"""What an SDK tells the registry."""

import time
from contextlib import closing
from dataclasses import replace
from typing import Any

from ..bench import LATE_S, PATIENCE_S, Bench, case, case_per_variant
from ..harness import Harness
from ..provider import Reply

LATENCY_BUCKETS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000]
LAST_REPORT_S = 2.0


@case("reports")
def it_reports_what_it_obeys(bench: Bench) -> None:
    bench.obey()
    bench.wait_until(3, lambda: bench.get_last_report().get("release") == 1, "a report of release 1")
    last = bench.registry.reports[-1]
    assert last["instance"] == "bench-1" and last["sdk"] and last["started_at"]
    assert len(bench.get_last_report()["content_hash"]) == 64 and bench.get_last_report()["applied_at"]


@case("reports")
def it_reports_what_it_refuses_and_why(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.publish(2, retry={"max_retries": 1_000})
    bench.wait_until(
        3, lambda: (bench.get_last_report().get("refused") or {}).get("release") == 2, "a report of the refusal"
    )
    assert "max_retries" in bench.get_last_report()["refused"]["reason"] and bench.get_last_report()["release"] == 1


@case("reports")
def it_reports_a_breaker_that_opens_and_what_it_counted(bench: Bench) -> None:
    bench.obey(circuit_breaker={"minimum_calls": 2}, retry={"max_retries": 0})
    bench.provider.default_reply = Reply(500)
    bench.call()
    bench.call()
    is_open = {"payments-api": "open"}
    bench.wait_until(3, lambda: _get_breaker_states(bench) == is_open, "a report of the open breaker")
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"], counters["retries"]) == (2, 2, 0)


@case("reports")
def it_reports_a_breaker_that_is_forced_open(bench: Bench) -> None:
    bench.obey()
    bench.change(2, circuit_breaker={"forced": "open"})
    bench.call()
    bench.wait_until(
        PATIENCE_S, lambda: _get_breaker_states(bench) == {"payments-api": "forced_open"}, "a report of the breaker"
    )


@case("reports")
def a_call_counts_once_with_its_last_outcome(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(503, 200, 500, 500, 500, 404)
    assert [bench.call()["status"] for _ in range(3)] == [200, 500, 404]
    expected = {"calls": 3, "failures": 1, "attempts": 6, "failed_attempts": 4, "retries": 3}
    assert bench.stop_and_read_counters().items() >= (expected | {"rejected": 0, "timeouts": 0}).items()


@case("reports")
def refused_calls_are_counted_apart_from_failures(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 1, "on_statuses": [429]})
    bench.provider.will(401, 403, 429, 429, 429, 200, 404)
    assert [bench.call()["status"] for _ in range(5)] == [401, 403, 429, 200, 404]
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"], counters["refused"]) == (5, 0, 3)


@case("reports")
def calls_that_are_not_found_are_counted_apart_from_failures(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(404, 400, 200, 503, 404)
    assert [bench.call()["status"] for _ in range(4)] == [404, 400, 200, 404]
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"], counters["not_found"]) == (4, 0, 2)


@case_per_variant("reports", ("the breaker", "a limit", "a limit that waits too long"))
def a_rejected_call_has_no_latency(bench: Bench, rejected_by: str) -> None:
    changes: dict[str, dict[str, Any]] = {
        "the breaker": {"circuit_breaker": {"minimum_calls": 1, "open_seconds": 60}},
        "a limit": {"rate_limit": {"daily_quota": 1}},
        "a limit that waits too long": {"rate_limit": {"daily_quota": 1, "daily_action": "wait"}},
    }
    bench.obey(retry={"max_retries": 0}, **changes[rejected_by])
    bench.provider.default_reply = Reply(500, after_s=0.06)
    for _ in range(4):
        bench.call()
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"], counters["rejected"]) == (1, 1, 3)
    buckets = counters["latency"]["buckets"]
    assert sum(buckets) == 1 and buckets[:4] == [0, 0, 0, 0]


@case("reports")
def stopping_sends_a_last_report(bench: Bench) -> None:
    bench.obey()
    bench.wait_until(PATIENCE_S, bench.get_last_report, "the first report")
    bench.call()
    assert bench.stop_and_read_counters()["calls"] == 1


@case("reports")
def stopping_waits_only_briefly_for_a_silent_registry(bench: Bench) -> None:
    bench.registry.report_after_s = PATIENCE_S
    bench.obey()
    bench.call()
    started_at = time.monotonic()
    bench.harness.query("stop")
    assert time.monotonic() - started_at < LAST_REPORT_S + 2 * LATE_S


@case("reports")
def a_process_that_ends_without_stopping_sends_a_last_report(bench: Bench) -> None:
    with closing(Harness(bench.harness.command)) as harness:
        alone = replace(bench, harness=harness)
        alone.obey()
        alone.wait_until(PATIENCE_S, alone.get_last_report, "the first report")
        alone.call()
        harness.end()
    assert bench.get_last_report()["counters"]["payments-api"]["calls"] == 1


def _get_breaker_states(bench: Bench) -> dict[str, str]:
    return {name: breaker["state"] for name, breaker in bench.get_last_report().get("breakers", {}).items()}
