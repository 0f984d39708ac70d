"""Calls are counted after a release has taken their contract away."""

import json

from ..bench import PATIENCE_S, Bench, case_per_variant


def _rename_contract(bench: Bench) -> None:
    document = json.loads(bench.registry.release(2, endpoint=bench.provider.url).body)
    document["contracts"] = {"payments-v2": document["contracts"]["payments-api"]}
    bench.registry.serve(bench.registry.signed(document))


@case_per_variant("reports", ("running", "started later"))
def a_call_whose_contract_is_gone_passes_and_counts(bench: Bench, process: str) -> None:
    if process == "running":
        bench.obey()
    _rename_contract(bench)
    if process == "started later":
        bench.start(wait_s=PATIENCE_S)
    bench.wait_until(PATIENCE_S, lambda: bench.get_last_report().get("release") == 2, "a report of release 2")
    bench.provider.will(500, 200)
    assert [bench.call(path=bench.provider.url)["status"] for _ in range(2)] == [500, 200]
    counters = bench.stop_and_read_counters(is_unserved=process == "started later")
    outcomes = counters["calls"], counters["failures"], counters["rejected"]
    assert outcomes == (2, 1, 0), outcomes


@case_per_variant("reports", ("renamed", "never known", "no endpoint", "no endpoint, with credentials"))
def a_call_without_a_url_counts_as_failed(bench: Bench, cause: str) -> None:
    if cause == "renamed":
        bench.obey()
        _rename_contract(bench)
        bench.wait_for_release(2)
    elif cause == "never known":
        _rename_contract(bench)
        bench.start(wait_s=PATIENCE_S)
    else:
        bench.publish(2, endpoint=None)
        bench.start(wait_s=PATIENCE_S, **({"credentials": ["token"]} if "credentials" in cause else {}))
    bench.wait_until(PATIENCE_S, lambda: bench.get_last_report().get("release") == 2, "a report of release 2")
    answers = [bench.call(path="/payments") for _ in range(2)]
    assert all("error" in answer for answer in answers), answers
    counters = bench.stop_and_read_counters(is_unserved=cause == "never known")
    counts = [counters[name] for name in ("calls", "failures", "rejected", "retries")]
    assert counts == [2, 2, 0, 0], counts
