"""How an SDK processes each event once."""

from ..bench import Bench, case


@case("events", "events")
def an_event_takes_effect_once(bench: Bench) -> None:
    bench.obey()
    outcomes = [
        bench.harness.query("process", event_id=event, group="payers")["result"] for event in ("e-1", "e-1", "e-2")
    ]
    assert outcomes == ["done", "duplicate", "done"]
    assert bench.harness.query("process", event_id="e-3", group="payers", fail=True)["result"] == "failed"
    assert bench.harness.query("process", event_id="e-3", group="payers")["result"] == "done"


@case("events", "events")
def an_effect_that_rolls_back_is_not_done(bench: Bench) -> None:
    bench.obey()
    assert bench.harness.query("process", event_id="e-4", group="payers", roll_back=True)["result"] == "failed"
    outcomes = [bench.harness.query("process", event_id="e-4", group="payers")["result"] for _ in range(2)]
    assert outcomes == ["done", "duplicate"], "it is done once it is delivered again"


@case("events", "events", "forget")
def an_event_is_forgotten_after_the_window(bench: Bench) -> None:
    bench.obey()
    outcomes = [
        bench.harness.query("process", event_id="e-5", group="payers", window_s=s)["result"] for s in (600, 600, 0)
    ]
    assert outcomes == ["done", "duplicate", "done"]


@case("events", "events")
def the_same_id_from_another_source_is_another_event(bench: Bench) -> None:
    bench.obey()
    sources = ("/shop/nl", "/shop/be", "/shop/nl", "/shop/be")
    assert [_process(bench, "e-6", source=source) for source in sources] == ["done", "done", "duplicate", "duplicate"]
    assert _process(bench, "e-6", source="/shop/de", fail=True) == "failed"
    assert _process(bench, "e-6", source="/shop/de", roll_back=True) == "failed"
    assert _process(bench, "e-6", source="/shop/de") == "done"


@case("events", "events")
def an_id_that_was_stored_without_a_source_counts_for_every_source(bench: Bench) -> None:
    bench.obey()
    assert _process(bench, "e-7") == "done"
    assert _process(bench, "e-7", source="/shop/nl", group="shippers") == "done"
    sources = ("/shop/nl", "/shop/be", "/shop/nl")
    assert [_process(bench, "e-7", source=source) for source in sources] == ["duplicate"] * 3


@case("events", "events")
def a_consumer_that_passes_no_source_sees_events_that_had_one(bench: Bench) -> None:
    bench.obey()
    assert _process(bench, "e-8", source="/shop/nl") == "done"
    assert _process(bench, "e-8") == "duplicate", "old and new consumers run together during a deployment"


def _process(bench: Bench, event_id: str, group: str = "payers", **details: object) -> object:
    return bench.harness.query("process", event_id=event_id, group=group, **details)["result"]
