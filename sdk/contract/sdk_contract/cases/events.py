"""How an SDK processes each event once."""

from ..bench import Bench, case
from ..harness import HarnessError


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


@case("events", "events", "forget")
def a_group_forgets_only_its_own_events(bench: Bench) -> None:
    bench.obey()
    groups = ("billing", "Billing", "bill", "bill%", "billin_", "source:")
    events = ({"event_id": "f-1"}, {"event_id": "f-2", "source": "/nl"}, {"event_id": "f-2", "source": "/be"})

    def deliver(group: str) -> set[str]:
        return {bench.harness.query("process", group=group, **event)["result"] for event in events}

    assert all(deliver(group) == {"done"} for group in groups)
    for cleaned, window_s in [("billing", 600), *((group, 0) for group in groups)]:
        bench.harness.query("process", event_id="f-0", group=cleaned, window_s=window_s, forget_group=cleaned)
        for group in groups:
            expected = "done" if group == cleaned and not window_s else "duplicate"
            assert deliver(group) == {expected}, f"{group}, after {cleaned} has forgotten"


@case("events", "events", "forget", "warnings")
def forgetting_without_a_group_warns_of_several_groups(bench: Bench) -> None:
    bench.obey()

    def count_warnings(group: str, **forgetting: object) -> int:
        bench.harness.query("process", event_id="f-3", group=group, source="/nl", **forgetting)
        return sum("several consumer groups" in warning for warning in bench.state()["warnings"])

    earlier = count_warnings("billing", window_s=0)
    assert count_warnings("clicks", window_s=600) == earlier, "the row of a source is no second group"
    assert count_warnings("clicks", window_s=600, forget_group="clicks") == earlier
    assert count_warnings("clicks", window_s=0) == earlier + 1
    assert bench.harness.query("process", event_id="f-3", group="billing", source="/nl")["result"] == "done"


@case("events", "events", "forget")
def an_empty_group_forgets_nothing(bench: Bench) -> None:
    bench.obey()
    bench.harness.query("process", event_id="f-4", group="billing")
    refusal = ""
    try:
        bench.harness.query("process", event_id="f-5", group="billing", window_s=0, forget_group="")
    except HarnessError as error:
        refusal = str(error)
    assert "the name of the group is empty" in refusal
    assert bench.harness.query("process", event_id="f-4", group="billing")["result"] == "duplicate"
