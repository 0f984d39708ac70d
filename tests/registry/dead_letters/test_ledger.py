"""The ledger of dead letters."""

import itertools

import pytest
from django.db import IntegrityError, connection, transaction
from django.utils import timezone

from registry.dead_letters import ledger
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.letters import count_imbalance
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

State = DeadLetter.State
TRANSITIONS: dict[str, frozenset[str]] = {
    State.OPEN: frozenset(
        {State.QUEUED, State.UNCERTAIN, State.PARKED, State.ARCHIVED, State.DISCARDED, State.EXPIRED}
    ),
    State.QUEUED: frozenset({State.PUBLISHING, State.OPEN, State.UNCERTAIN, State.EXPIRED}),
    State.PUBLISHING: frozenset({State.PUBLISHED, State.OPEN, State.UNCERTAIN}),
    State.PUBLISHED: frozenset({State.RESOLVED, State.PRESUMED_RESOLVED, State.RETURNED, State.UNCERTAIN}),
    State.UNCERTAIN: frozenset(
        {
            *(State.PUBLISHING, State.OPEN, State.PUBLISHED, State.RESOLVED, State.PRESUMED_RESOLVED),
            *(State.RETURNED, State.ARCHIVED, State.DISCARDED, State.EXPIRED),
        }
    ),
    State.RESOLVED: frozenset({State.RETURNED}),
    State.PRESUMED_RESOLVED: frozenset({State.RESOLVED, State.RETURNED, State.OPEN}),
    State.PARKED: frozenset({State.OPEN, State.ARCHIVED, State.DISCARDED, State.EXPIRED}),
    State.ARCHIVED: frozenset({State.OPEN, State.DISCARDED, State.EXPIRED}),
}
"""The permitted transitions from each state."""


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    return letters.create_source(approved, letters.create_broker(production), by=ops)


@pytest.mark.slow
def test_concurrent_moves_apply_only_once(source: DeadLetterSource, ops: Person) -> None:
    letter = letters.create_letter(source)
    stale = DeadLetter.objects.get(pk=letter.pk)
    assert ledger.move(letter, State.PARKED, by=ops, reason="Broken for good")
    assert not ledger.move(stale, State.ARCHIVED, by=ops)
    letter.refresh_from_db()
    assert (letter.state, letter.version, letter.moved_by, letter.why) == ("parked", 2, ops, "Broken for good")


def test_the_database_writes_the_history(source: DeadLetterSource, ops: Person) -> None:
    letter = letters.create_letter(source)
    ledger.move(letter, State.PARKED, by=ops, reason="Broken for good")
    ledger.move(letter, State.OPEN, reason="Mended")
    history = letter.moves.values_list("version", "was", "became", "by__username", "why")
    assert list(history) == [
        (1, "", "open", None, ""),
        (2, "open", "parked", "ops", "Broken for good"),
        (3, "parked", "open", None, "Mended"),
    ]


def test_database_allows_the_same_transitions(db: None) -> None:
    with connection.cursor() as cursor:
        cursor.execute(
            "SELECT was, became FROM unnest(%s::text[]) was, unnest(%s::text[]) became"
            " WHERE registry_letter_may_become(was, became)",
            [State.values, State.values],
        )
        allowed = set(cursor.fetchall())
    assert allowed == {
        (str(old_state), str(new_state)) for old_state, next_states in TRANSITIONS.items() for new_state in next_states
    }


def test_other_transitions_are_refused(source: DeadLetterSource) -> None:
    letter = letters.create_letter(source)
    for state in set(State.values) - {str(next_state) for next_state in TRANSITIONS[State.OPEN]} - {State.OPEN}:
        with pytest.raises(IntegrityError, match="letter_moves_as_it_may"), transaction.atomic():
            ledger.move(DeadLetter.objects.get(pk=letter.pk), state)


@pytest.mark.parametrize(
    "statement",
    [
        "DELETE FROM registry_deadletter",
        "UPDATE registry_lettermove SET why = 'never was'",
        "DELETE FROM registry_lettermove",
        "UPDATE registry_payload SET body = 'other'",
        "UPDATE registry_deadletter SET identity = 'other'",
        "UPDATE registry_deadletter SET state = 'parked'",
    ],
)
def test_history_cannot_be_rewritten(source: DeadLetterSource, as_owner: None, statement: str) -> None:
    letters.create_letter(source)
    with pytest.raises(IntegrityError), transaction.atomic(), connection.cursor() as cursor:
        cursor.execute(statement)


def test_identity_is_unique_except_for_letters_without_an_id(source: DeadLetterSource) -> None:
    letters.create_letter(source, identity="7")
    with pytest.raises(IntegrityError, match="letter_once_per_identity"), transaction.atomic():
        letters.create_letter(source, identity="7")
    for _ in range(2):
        letters.create_letter(source, id_kind=DeadLetter.IdKind.WEAK, identity="")
    assert source.letters.count() == 3


def test_only_one_letter_per_key_is_in_flight(source: DeadLetterSource) -> None:
    first, second = (letters.create_letter(source, key=b"order-1") for _ in range(2))
    for letter in (first, second):
        assert ledger.move(letter, State.QUEUED)
    assert ledger.move(first, State.PUBLISHING)
    with pytest.raises(IntegrityError, match="letter_one_in_flight_per_key"), transaction.atomic():
        ledger.move(second, State.PUBLISHING)


def test_ledger_balances_until_a_letter_is_lost(source: DeadLetterSource) -> None:
    for _ in range(3):
        letters.create_letter(source)
    assert count_imbalance() == 0
    DeadLetterSource.objects.update(harvested=5)
    [balance] = ledger.list_balances()
    assert (balance.harvested, balance.total, balance.missing, balance.imbalance) == (5, 3, 2, 2)


def test_sending_without_an_attempt_unbalances_the_ledger(source: DeadLetterSource) -> None:
    letter = letters.create_letter(source)
    for state in (State.QUEUED, State.PUBLISHING):
        ledger.move(letter, state)
        assert count_imbalance() == 1


def test_many_letters_move_at_once(source: DeadLetterSource, ops: Person) -> None:
    dead_letters = [letters.create_letter(source) for _ in range(3)]
    ledger.move(dead_letters[0], State.PARKED)
    at = timezone.now()
    assert (
        ledger.move_all([letter.pk for letter in dead_letters], State.OPEN, State.ARCHIVED, by=ops, reason="Old", at=at)
        == 2
    )
    states = list(source.letters.order_by("pk").values_list("state", "version", "moved_at"))
    assert states[1:] == list(itertools.repeat(("archived", 2, at), 2))
