"""Actions on all matching dead letters."""

from collections.abc import Iterator
from typing import Any

import pytest

from registry.dead_letters import actions, bulk_actions, edits
from registry.models import DeadLetter, DeadLetterSource, Environment, Event, Integration, Payload, Person
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters as letters
from tests import sample_data
from tests.letters import count_imbalance, set_second_person_limit
from tests.on_call import ops_on_call as ops_on_call
from tests.states import shared_fixture

State = DeadLetter.State


@pytest.fixture(autouse=True)
def _ledger_balances(db: None) -> Iterator[None]:
    yield
    assert count_imbalance() == 0


@shared_fixture
def source(approved: Integration, ops_on_call: Person) -> DeadLetterSource:
    return letters.create_source(
        approved, letters.create_broker(Environment.objects.get(slug="production")), by=ops_on_call
    )


@pytest.fixture
def second(cora: Person) -> Person:
    cora.groups.add(sample_data.get_group("on-call"))
    return cora


def filter_letters(source: DeadLetterSource, **filters: Any) -> Any:
    return DeadLetter.objects.filter(source=source, **filters)


def preview(source: DeadLetterSource, act: str, by: Person, **filters: Any) -> bulk_actions.BulkPreview:
    return bulk_actions.build_preview(source, filter_letters(source, **filters), act, by=by)


def run_action(source: DeadLetterSource, action: str, by: Person, **filters: Any) -> bulk_actions.BulkOutcome:
    planned = preview(source, action, by, **filters)
    return bulk_actions.apply(planned, planned.seen, reason="Because", by=by)


def list_states(source: DeadLetterSource) -> list[str]:
    return list(filter_letters(source).order_by("pk").values_list("state", flat=True))


def test_bulk_action_previews_counts_by_state(source: DeadLetterSource, ops_on_call: Person) -> None:
    first_letter, second_letter, third_letter, *_ = [letters.create_letter(source) for _ in range(5)]
    letters.park(first_letter, by=ops_on_call)
    actions.archive(source, [second_letter.pk, third_letter.pk], reason="Old", by=ops_on_call)
    planned = preview(source, "archive", ops_on_call)
    assert (planned.states, planned.others, planned.count) == ({State.OPEN: 2, State.PARKED: 1}, 2, 3)
    assert preview(source, "archive", ops_on_call, state="parked").count == 1
    assert list_states(source) == ["parked", "archived", "archived", "open", "open"]


def test_bulk_action_runs_in_batches_with_an_event_per_batch(
    source: DeadLetterSource, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_actions, "BATCH", 2)
    for error in ("TimeoutError", "ValueError", "TimeoutError", "TimeoutError"):
        letters.create_letter(source, error_class=error)
    assert run_action(source, "archive", ops_on_call, error_class="TimeoutError") == bulk_actions.BulkOutcome(3)
    assert list_states(source) == ["archived", "open", "archived", "archived"]
    counts = [event.details["count"] for event in Event.objects.filter(kind="letter.archived").order_by("id")]
    assert counts == [2, 1]
    assert run_action(source, "reopen", ops_on_call).done == 3
    assert run_action(source, "take", ops_on_call).done == 4
    assert preview(source, "take", ops_on_call).count == 0


def test_bulk_action_skips_letters_that_arrived_after_the_preview(
    source: DeadLetterSource, ops_on_call: Person
) -> None:
    for _ in range(2):
        letters.create_letter(source)
    planned = preview(source, "archive", ops_on_call)
    letters.create_letter(source)
    actions.archive(source, [filter_letters(source).earliest("pk").pk], reason="Mine", by=ops_on_call)
    fresh = preview(source, "archive", ops_on_call)
    assert bulk_actions.apply(fresh, planned.seen, reason="Because", by=ops_on_call).done == 1
    assert list_states(source) == ["archived", "archived", "open"]
    with pytest.raises(Conflict, match="None of the selected messages"):
        bulk_actions.apply(fresh, planned.seen, reason="Because", by=ops_on_call)
    with pytest.raises(Conflict):
        bulk_actions.apply(fresh, bulk_actions.Confirmation.decode("forged"), reason="Because", by=ops_on_call)


@pytest.mark.long("dead_letters")
def test_a_message_that_someone_worked_on_after_the_preview_is_not_discarded(source, ops_on_call):
    untouched, edited, reopened, assigned, noted = (letters.create_letter(source) for _ in range(5))
    actions.add_note(untouched, text="Can go", by=ops_on_call)
    actions.assign(source, [untouched.pk], to=ops_on_call, by=ops_on_call)
    actions.archive(source, [reopened.pk], reason="Later", by=ops_on_call)
    open_letters = filter_letters(source).filter(state="open")
    seen = bulk_actions.build_preview(source, open_letters, "discard", by=ops_on_call).seen
    actions.reopen(source, [reopened.pk], reason="Needed", by=ops_on_call)
    edits.edit(edited, body='{"order": 2}', headers=[], reason="Repaired", by=ops_on_call)
    actions.assign(source, [assigned.pk], to=ops_on_call, by=ops_on_call)
    actions.add_note(noted, text="Do not discard", by=ops_on_call)
    fresh = bulk_actions.build_preview(source, open_letters, "discard", by=ops_on_call)
    bulk_actions.apply(fresh, seen, reason="Because", by=ops_on_call)
    assert list(source.letters.filter(state="discarded")) == [untouched]


def test_bulk_action_is_limited_in_size(
    source: DeadLetterSource, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_actions, "MAX_AT_ONCE", 2)
    for _ in range(5):
        letters.create_letter(source)
    planned = preview(source, "archive", ops_on_call)
    assert (planned.count, planned.fits_one_run) == (3, False)
    assert run_action(source, "archive", ops_on_call).done == 2
    again = preview(source, "archive", ops_on_call)
    with pytest.raises(Conflict, match="None of the selected messages"):
        bulk_actions.apply(again, planned.seen, reason="A second click", by=ops_on_call)
    assert list_states(source) == ["open"] * 3 + ["archived"] * 2
    assert [run_action(source, "archive", ops_on_call).done for _ in range(2)] == [2, 1]


def test_discarding_many_needs_two_people_whatever_the_batch_size(
    source: DeadLetterSource, ops_on_call: Person, second: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 3)
    monkeypatch.setattr(bulk_actions, "BATCH", 1)
    for _ in range(5):
        letters.create_letter(source)
    planned = preview(source, "discard", ops_on_call)
    assert (planned.count, planned.second_because) == (0, "there are more than 3")
    with pytest.raises(Conflict, match="None of the selected messages"):
        bulk_actions.apply(planned, preview(source, "archive", ops_on_call).seen, reason="Because", by=ops_on_call)
    with pytest.raises(Conflict, match="Discarding these messages requires two people"):
        actions.discard(
            source,
            [filter_letters(source).earliest("pk").pk],
            reason="Because",
            by=ops_on_call,
            batch_total=planned.eligible_count,
        )
    actions.archive(
        source, filter_letters(source).order_by("pk").values_list("pk", flat=True)[:3], reason="Old", by=ops_on_call
    )
    actions.archive(source, [filter_letters(source).latest("pk").pk], reason="Old", by=second)
    assert preview(source, "discard", ops_on_call).count == 1
    assert run_action(source, "discard", second).done == 3
    assert list_states(source) == ["discarded"] * 3 + ["open", "archived"]
    assert Payload.objects.count() == 2
    assert run_action(source, "discard", ops_on_call).done == 2


def test_earlier_discards_count_toward_the_two_person_limit(
    source: DeadLetterSource, ops_on_call: Person, second: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 3)
    for _ in range(4):
        letters.create_letter(source)
    assert run_action(source, "discard", ops_on_call, pk__lte=filter_letters(source).order_by("pk")[1].pk).done == 2
    planned = preview(source, "discard", ops_on_call)
    assert (planned.eligible_count, planned.count) == (2, 0)
    assert planned.second_because.startswith(f"with those that {ops_on_call.name} discarded alone in the last 24 hours")
    run_action(source, "archive", second)
    assert run_action(source, "discard", ops_on_call).done == 2


def test_discarding_critical_letters_always_needs_two_people(
    source: DeadLetterSource, ops_on_call: Person, second: Person
) -> None:
    Integration.objects.update(criticality="critical")
    letters.get_integration(source).refresh_from_db()
    letters.create_letter(source)
    assert preview(source, "discard", ops_on_call).second_because == "Orders to payments is critical"
    run_action(source, "archive", ops_on_call)
    assert (preview(source, "discard", ops_on_call).count, run_action(source, "discard", second).done) == (0, 1)


def test_bulk_action_stops_at_a_refused_batch_and_reports_progress(
    source: DeadLetterSource, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_actions, "BATCH", 1)
    for _ in range(2):
        letters.create_letter(source)
    planned = preview(source, "archive", ops_on_call)
    archive = actions.archive

    def archive_and_interfere(source: DeadLetterSource, keys: list[int], **kwargs: Any) -> int:
        count = archive(source, keys, **kwargs)
        archive(
            source, filter_letters(source, state="open").values_list("pk", flat=True), reason="Mine", by=ops_on_call
        )
        return count

    monkeypatch.setattr(actions, "archive", archive_and_interfere)
    swept = bulk_actions.apply(planned, planned.seen, reason="Because", by=ops_on_call)
    assert (swept.done, str(swept.error)) == (1, "None of them is in a state that allows this.")


def test_bulk_action_needs_permission_and_a_reason(
    source: DeadLetterSource, ops_on_call: Person, mallory: Person
) -> None:
    letters.create_letter(source)
    with pytest.raises(NotAllowed):
        preview(source, "archive", mallory)
    planned = preview(source, "archive", ops_on_call)
    with pytest.raises(NotAllowed):
        bulk_actions.apply(planned, planned.seen, reason="Because", by=mallory)
    with pytest.raises(Invalid, match="why: is missing"):
        bulk_actions.apply(planned, planned.seen, reason=" ", by=ops_on_call)
    assert list_states(source) == ["open"]
