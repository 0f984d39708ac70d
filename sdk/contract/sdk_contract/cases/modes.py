"""Only what is signed changes a call, and in the mode `off` nothing does."""

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Reply

ADDED_HEADERS = {"idempotency-key", "x-request-id", "traceparent"}


def check_call_is_unchanged(bench: Bench) -> None:
    bench.provider.will(500)
    assert bench.call("POST", f"{bench.provider.url}/a")["status"] == 500
    [request] = bench.provider.seen
    assert ADDED_HEADERS.isdisjoint(request.headers)


@case("modes")
def a_blank_contract_only_counts_calls(bench: Bench) -> None:
    bench.registry.publish(1, contract={}, tracing={})
    bench.start(wait_s=PATIENCE_S)
    check_call_is_unchanged(bench)
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"]) == (1, 1)


@case("modes")
def the_default_mode_may_be_stated(bench: Bench) -> None:
    bench.publish(1)
    bench.start(wait_s=PATIENCE_S, mode="signed")
    bench.provider.will(500, 200)
    assert bench.call()["status"] == 200


@case_per_variant("modes", ("401", "404", "503"))
def a_call_without_settings_passes_unchanged(bench: Bench, status: str) -> None:
    bench.registry.status = int(status)
    bench.start(wait_s=0)
    bench.wait_until(PATIENCE_S, lambda: bench.registry.asked, "a request")
    check_call_is_unchanged(bench)


@case("modes")
def signed_settings_apply_once_they_arrive(bench: Bench) -> None:
    bench.start(wait_s=0)
    check_call_is_unchanged(bench)
    bench.change(1)
    bench.provider.will(500, 200)
    assert bench.call("POST")["status"] == 200
    assert bench.provider.seen[-1].headers.keys() >= ADDED_HEADERS


@case("modes")
def a_long_retry_after_ends_a_call_without_a_total_time(bench: Bench) -> None:
    bench.publish(1, timeouts=None)
    bench.start(wait_s=PATIENCE_S)
    bench.provider.will(Reply(429, {"Retry-After": "3600"}))
    assert bench.call()["status"] == 429


@case("modes")
def off_ignores_the_registry_and_the_cache(bench: Bench) -> None:
    bench.obey()
    bench.harness.query("stop")
    bench.start(mode="off", instance="switched-off")
    check_call_is_unchanged(bench)
    assert bench.state()["release"] is None
    bench.harness.query("stop")
    assert "switched-off" not in [report["instance"] for report in bench.registry.reports]


@case("modes", "problems")
def an_unknown_mode_is_refused(bench: Bench) -> None:
    assert "observe" in bench.start(mode="observe")["invalid"]
