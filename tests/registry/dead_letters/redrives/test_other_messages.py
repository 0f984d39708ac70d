"""What a redrive does if the broker doesn't say whether sending harms other messages."""

from dataclasses import replace

import pytest

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.hazards import Answer, Hazard
from registry.dead_letters.brokers.redis_streams import RedisStreams
from registry.dead_letters.redrives import sending
from registry.dead_letters.redrives.holds import Hold
from registry.models import Environment, RedriveJob
from registry.support.errors import Conflict
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.dialog_steps import open_dialog
from tests.registry.dead_letters.redrives import redriving


@pytest.fixture
def answer(monkeypatch, source):
    """Let the tests' stream have keys, and give this answer to a question."""
    Environment.objects.update(second_person="never")
    monkeypatch.setitem(BROKERS, source.broker.kind, replace(BROKERS[source.broker.kind], has_partitions=True))

    def set_answer(question, reply):
        monkeypatch.setattr(RedisStreams, question, lambda *_: Hazard(reply, "Its settings say so."))

    return set_answer


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("included", "sent_ids"),
    [([], ["plain"]), ([Hold.INVALID], ["plain"]), ([Hold.KEYED], ["plain", "keyed"])],
)
def test_keyed_messages_stay_out_until_they_are_included(source, stream, start_redrive, answer, included, sent_ids):
    answer("assess_replacement", Answer.UNKNOWN)
    letters.create_letter(source, wire_id="plain")
    letters.create_letter(source, wire_id="keyed", key=b"order-1")
    letters.create_letter(source, wire_id="invalid", key=b"order-2", schema_problem="total is missing")
    job = redriving.drive(start_redrive(asks_broker=True, included=included))
    assert (stream.read_ids(), job.plan["sending"]) == (sent_ids, len(sent_ids))


def test_the_dialog_says_why_all_stay_out(source, start_redrive, answer, ops_on_call):
    answer("assess_replacement", Answer.UNKNOWN)
    letters.create_letter(source, key=b"order-1", origin_conflict="")
    dialog = open_dialog(ops_on_call, source)
    assert "1 may replace a newer value of its key" in text(dialog)
    assert "Not known: whether newer values are replaced" in text(dialog)
    assert 'name="include:keyed"' in dialog.text
    with pytest.raises(Conflict, match="All are left out unless you include them"):
        start_redrive(asks_broker=True)


def test_a_redrive_that_was_planned_without_the_question_sends_keyed_messages(source, stream, start_redrive, answer):
    letter = letters.create_letter(source, key=b"order-1")
    job = start_redrive(asks_broker=True)
    del job.plan["replaces_newer"], job.plan["removes_waiting"]
    job.save(update_fields=["plan"])
    answer("assess_replacement", Answer.UNKNOWN)
    answer("assess_removal", Answer.UNKNOWN)
    sending.advance(job.pk)
    assert stream.read_ids() == [letter.wire_id]


@pytest.mark.parametrize(
    ("question", "state", "words"),
    [("assess_replacement", "open", "couldn't be read to look for"), ("assess_removal", "queued", "has room")],
)
def test_a_hazard_of_the_plan_counts_when_the_broker_stops_answering(
    source, stream, start_redrive, answer, question, state, words
):
    letters.create_letter(source, key=b"order-1")
    answer(question, Answer.YES)
    job = start_redrive(asks_broker=True)
    answer(question, Answer.UNKNOWN)
    sending.advance(job.pk)
    assert (stream.messages(), redriving.list_states(source)) == ([], [state])
    assert words in RedriveJob.objects.get().items.get().note
