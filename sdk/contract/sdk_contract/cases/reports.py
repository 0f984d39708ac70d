"""What an SDK tells the registry."""

from ..bench import PATIENCE_S, Bench, case
from ..provider import Reply
from ..registry import INTEGRATION


@case("reports")
def it_reports_what_it_obeys(bench: Bench) -> None:
    bench.obey()
    bench.within(3, lambda: bench.reported().get("release") == 1, "a report of release 1")
    last = bench.registry.reports[-1]
    assert last["instance"] == "bench-1" and last["sdk"] and last["started_at"]
    assert len(bench.reported()["content_hash"]) == 64 and bench.reported()["applied_at"]


@case("reports")
def it_reports_what_it_refuses_and_why(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.publish(2, retry={"max_retries": 1_000})
    bench.within(3, lambda: (bench.reported().get("refused") or {}).get("release") == 2, "a report of the refusal")
    assert "max_retries" in bench.reported()["refused"]["reason"] and bench.reported()["release"] == 1


@case("reports")
def it_reports_a_breaker_that_opens_and_what_it_counted(bench: Bench) -> None:
    bench.obey(circuit_breaker={"minimum_calls": 2}, retry={"max_retries": 0})
    bench.provider.usual = Reply(500)
    bench.call()
    bench.call()
    is_open = {"payments-api": "open"}
    bench.within(3, lambda: _breakers(bench) == is_open, "a report of the open breaker")
    counters = bench.reported()["counters"]["payments-api"]
    assert (counters["calls"], counters["failures"], counters["retries"]) == (2, 2, 0)


@case("reports")
def it_reports_a_breaker_that_is_forced_open(bench: Bench) -> None:
    bench.obey()
    bench.change(2, circuit_breaker={"forced": "open"})
    bench.call()
    bench.within(PATIENCE_S, lambda: _breakers(bench) == {"payments-api": "forced_open"}, "a report of the breaker")


@case("reports", "resolved")
def it_reports_a_redriven_message_as_resolved(bench: Bench) -> None:
    bench.obey()
    for attempt in (None, "not a number", "17"):
        bench.harness.ask("resolved", attempt=attempt)
    bench.within(PATIENCE_S, lambda: bench.registry.resolved, "a report of the message")
    assert bench.registry.resolved == [{"integration": INTEGRATION, "attempts": [17]}]


def _breakers(bench: Bench) -> dict[str, str]:
    return {name: each["state"] for name, each in bench.reported().get("breakers", {}).items()}
