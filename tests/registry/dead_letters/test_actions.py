"""Actions on single dead letters."""

import hashlib
from collections.abc import Iterator
from datetime import timedelta
from importlib import import_module

import pytest
from django.db import connection

from registry.dead_letters import actions, ledger, second_person
from registry.models import DeadLetter, DeadLetterSource, Environment, Event, Integration, Payload, Person
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters as factories
from tests import sample_data
from tests.letters import count_imbalance, set_second_person_limit
from tests.on_call import ops_on_call as ops_on_call
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

State = DeadLetter.State


@pytest.fixture(autouse=True)
def _ledger_balances(db: None) -> Iterator[None]:
    yield
    assert count_imbalance() == 0


@shared_fixture
def source(approved: Integration, ops_on_call: Person) -> DeadLetterSource:
    return factories.create_source(
        approved, factories.create_broker(Environment.objects.get(slug="production")), by=ops_on_call
    )


@pytest.mark.slow
def test_parked_and_archived_letters_can_be_reopened(source: DeadLetterSource, ops_on_call: Person) -> None:
    keys = [factories.create_letter(source).pk for _ in range(3)]
    factories.park(*source.letters.filter(pk__in=keys[:2]), by=ops_on_call)
    assert actions.archive(source, keys[1:], reason="Broken for good", by=ops_on_call) == 2
    assert actions.reopen(source, keys, reason="Mended", by=ops_on_call) == 3
    kinds = Event.objects.filter(kind__startswith="letter.").order_by("id").values_list("kind", flat=True)
    assert list(kinds) == ["letter.archived", "letter.reopened"]
    event = Event.objects.get(kind="letter.archived")
    assert event.subject == f"integration/orders-to-payments/production/source/{source.pk}"
    assert factories.read_details(event) == {
        "count": 2,
        "letters": keys[1:],
        "source": source.place,
        "topic": "orders.events",
        "reason": "Broken for good",
    }


def test_action_requires_reason_permission_and_a_matching_letter(
    source: DeadLetterSource, ops_on_call: Person, mallory: Person
) -> None:
    letter = factories.create_letter(source)
    with pytest.raises(NotAllowed):
        actions.archive(source, [letter.pk], reason="Because", by=mallory)
    with pytest.raises(Invalid, match="why: is missing"):
        actions.archive(source, [letter.pk], reason=" ", by=ops_on_call)
    with pytest.raises(Conflict, match="None of them is in a state"):
        actions.reopen(source, [letter.pk], reason="Because", by=ops_on_call)
    other = factories.create_source(factories.get_integration(source), source.broker)
    with pytest.raises(Conflict):
        actions.archive(other, [letter.pk], reason="Because", by=ops_on_call)


def test_discard_deletes_the_content_and_keeps_the_row(source: DeadLetterSource, ops_on_call: Person) -> None:
    letter, other = (factories.create_letter(source, facts={"order": "o-1"}) for _ in range(2))
    assert actions.discard(source, [letter.pk], reason="A test order", by=ops_on_call) == 1
    letter.refresh_from_db()
    assert (letter.state, letter.moved_by, letter.why) == ("discarded", ops_on_call, "A test order")
    assert list(Payload.objects.values_list("letter", flat=True)) == [other.pk]
    matching = DeadLetter.objects.filter(facts__contains={"order": "o-1"})
    assert list(matching) == [other], "nor is it found by what it held"


def test_migration_clears_facts_of_discarded_letters(source: DeadLetterSource) -> None:
    discarded, _untouched = (factories.create_letter(source, facts={"order": "o-1"}) for _ in range(2))
    ledger.move(discarded, State.DISCARDED)
    with connection.cursor() as cursor:
        cursor.execute(import_module("registry.migrations.0032_what_is_gone").GONE)
    assert list(DeadLetter.objects.order_by("pk").values_list("facts", flat=True)) == [{}, {"order": "o-1"}]


def test_discarding_critical_letters_requires_two_people(
    source: DeadLetterSource, ops_on_call: Person, cora: Person
) -> None:
    Integration.objects.update(criticality="critical")
    factories.get_integration(source).refresh_from_db()
    cora.groups.add(sample_data.get_group("on-call"))
    letter = factories.create_letter(source)
    with pytest.raises(Conflict, match="Discarding these messages requires two people: Orders to payments is critical"):
        actions.discard(source, [letter.pk], reason="Test orders", by=ops_on_call)
    actions.archive(source, [letter.pk], reason="Test orders", by=ops_on_call)
    with pytest.raises(Conflict, match="two people"):
        actions.discard(source, [letter.pk], reason="Test orders", by=ops_on_call)
    assert actions.discard(source, [letter.pk], reason="Seen, they are", by=cora) == 1


@pytest.mark.long("dead_letters")
def test_two_person_discard_threshold_counts_across_batches(
    source: DeadLetterSource, ops_on_call: Person, cora: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 3)
    cora.groups.add(sample_data.get_group("on-call"))
    keys = [factories.create_letter(source).pk for _ in range(8)]
    assert actions.discard(source, keys[:2], reason="Test orders", by=ops_on_call) == 2
    with pytest.raises(
        Conflict, match=f"with those that {ops_on_call.name} discarded alone in the last 24 hours, .* than 3"
    ):
        actions.discard(source, keys[2:4], reason="Test orders", by=ops_on_call)
    actions.archive(source, keys[3:4], reason="Test orders", by=ops_on_call)
    with pytest.raises(Conflict, match="Discarding these messages requires two people"):
        actions.discard(source, keys[2:4], reason="Test orders", by=ops_on_call)
    actions.archive(source, keys[4:7], reason="Test orders", by=cora)
    assert actions.discard(source, keys[4:7], reason="Seen, they are", by=ops_on_call) == 3
    assert actions.discard(source, keys[2:3], reason="The third", by=ops_on_call) == 1, (
        "what two discarded is nobody's alone"
    )
    with pytest.raises(Conflict, match="Discarding these messages requires two people"):
        actions.discard(source, keys[7:], reason="The fourth", by=ops_on_call)
    other = factories.create_source(factories.get_integration(source), source.broker, by=ops_on_call)
    assert actions.discard(other, [factories.create_letter(other).pk], reason="Elsewhere", by=ops_on_call) == 1
    assert actions.discard(source, keys[7:], reason="By another", by=cora) == 1
    monkeypatch.setattr(second_person, "COUNTED_TIME", timedelta())
    assert actions.discard(source, keys[3:4], reason="The next day", by=ops_on_call) == 1


def test_letters_can_be_assigned_and_annotated(source: DeadLetterSource, ops_on_call: Person, cora: Person) -> None:
    letter = factories.create_letter(source)
    assert actions.assign(source, [letter.pk], to=cora, by=ops_on_call) == 1
    noted = actions.add_note(letter, text="The customer called.", by=ops_on_call)
    letter.refresh_from_db()
    assert letter.assignee == cora
    assert [note.text for note in letter.notes.all()] == ["The customer called."]
    event = Event.objects.get(kind="letter.noted")
    sha256 = hashlib.sha256(b"The customer called.").hexdigest()
    assert (event.actor, event.details) == (ops_on_call, {"letter": letter.pk, "note": noted.pk, "sha256": sha256})
    assert actions.assign(source, [letter.pk], to=None, by=ops_on_call) == 1


def test_only_uncertain_letters_can_be_settled_manually(source: DeadLetterSource, ops_on_call: Person) -> None:
    with pytest.raises(Conflict, match="It is open"):
        actions.settle_uncertain(factories.create_letter(source), arrived=True, reason="I looked", by=ops_on_call)
