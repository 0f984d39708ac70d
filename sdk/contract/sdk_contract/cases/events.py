"""How an SDK processes each event once."""

from ..bench import Bench, case


@case("events", "events")
def an_event_takes_effect_once(bench: Bench) -> None:
    bench.obey()
    said = [bench.harness.ask("process", event_id=event, group="payers")["result"] for event in ("e-1", "e-1", "e-2")]
    assert said == ["done", "duplicate", "done"]
    assert bench.harness.ask("process", event_id="e-3", group="payers", fail=True)["result"] == "failed"
    assert bench.harness.ask("process", event_id="e-3", group="payers")["result"] == "done"


@case("events", "events")
def an_effect_that_rolls_back_is_not_done(bench: Bench) -> None:
    bench.obey()
    assert bench.harness.ask("process", event_id="e-4", group="payers", roll_back=True)["result"] == "failed"
    said = [bench.harness.ask("process", event_id="e-4", group="payers")["result"] for _ in range(2)]
    assert said == ["done", "duplicate"], "it is done once it is delivered again"


@case("events", "events", "forget")
def an_event_is_forgotten_after_the_window(bench: Bench) -> None:
    bench.obey()
    said = [bench.harness.ask("process", event_id="e-5", group="payers", window_s=s)["result"] for s in (600, 600, 0)]
    assert said == ["done", "duplicate", "done"]
