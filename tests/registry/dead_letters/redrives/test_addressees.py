"""Which reports and failures settle a message, for the dead letters of each generation of consumers."""

import pytest

from registry.dead_letters.brokers import MESSAGE_ID
from registry.dead_letters.failure_headers.hops import read_hops
from registry.dead_letters.origins import Destination, choose_destination
from registry.dead_letters.redrives import jobs, returns, sending
from registry.models import RedriveAttempt
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.dialog_steps import open_dialog
from tests.registry.dead_letters.redrives.progressing import build_returned_message
from tests.registry.dead_letters.redrives.redriving import list_states

OF_HANDLE = (("x-registry-group", "billing"),)
OF_RECEIVE = (*OF_HANDLE, ("x-registry-reports-group", "1"))
WITHOUT_ID = (*OF_RECEIVE, ("x-registry-error-message", "the message has no ID in message_id"))


@pytest.fixture
def redrive(source, start_redrive):
    def send(headers, **columns):
        sending.advance(start_redrive(letters.create_letter(source, headers=headers, **columns)).pk)
        return RedriveAttempt.objects.get()

    return send


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("headers", "ignored_groups", "settling_group"),
    [((), (), "mailer"), (OF_HANDLE, ("mailer",), ""), (OF_RECEIVE, ("mailer", "", "Billing"), "billing")],
)
def test_whose_report_counts(source, stream, redrive, headers, ignored_groups, settling_group):
    attempt = redrive(headers)
    assert stream.messages()[0].get("x-registry-for-group") == ("billing" if headers else None)
    for group in ignored_groups:
        assert returns.resolve(source.integration, [attempt.pk], group=group) == 0
    assert returns.resolve(source.integration, [attempt.pk], group=settling_group) == 1


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(("headers", "state"), [((), "resolved"), (OF_HANDLE, "returned")])
def test_a_failure_after_a_report_only_counts_as_a_failure(source, redrive, headers, state):
    attempt = redrive(headers)
    returns.resolve(source.integration, [attempt.pk])
    letters.collect(source, build_returned_message(attempt, *headers))
    items = attempt.item.job.items
    counts = [items.filter(jobs.PROGRESS_FILTERS[name]).count() for name in ("came_back", "processed", "resolved")]
    assert (counts, list_states(source)) == ([1, 0, 0], [state, "open"])


@pytest.mark.long("dead_letters")
def test_a_failure_of_another_group_is_a_dead_letter_of_its_own(source, redrive):
    attempt = redrive(OF_RECEIVE)
    [letter] = letters.collect(source, build_returned_message(attempt, ("x-registry-group", "mailer")))
    assert (letter.parent, attempt.item.doubt, list_states(source)) == (None, "", ["published", "open"])


@pytest.mark.parametrize("consumer", ["", "billing"])
def test_a_destination_set_for_the_topic_also_takes_letters_that_name_their_queue(consumer):
    headers = (("x-registry-topic", "pay"), ("x-registry-queue", "q1"), ("x-registry-routing-key", "paid"))
    hops, exchange = read_hops(headers, "rabbitmq"), Destination("rabbitmq", "pay", "exchange")
    for_topic = Destination("rabbitmq", "second-chance", "quorum", origin="pay", consumer=consumer)
    for_queue = Destination("rabbitmq", "q1", "quorum", origin="q1", consumer="billing")
    assert choose_destination(hops, "billing", exchange, []).routing_key == "paid"
    assert choose_destination(hops, "billing", exchange, [for_topic]).destination == for_topic
    assert choose_destination(hops, "billing", exchange, [for_topic, for_queue]).destination == for_queue


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("headers", "columns", "sent_id"),
    [
        (OF_RECEIVE, {"wire_id": "reg:1"}, None),
        (WITHOUT_ID, {"wire_id": "added-by-aio-pika", "id_kind": "message_id"}, None),
        (OF_RECEIVE, {"wire_id": "reg:1", "id_kind": "message_id"}, "reg:1"),
        ((*OF_RECEIVE, (MESSAGE_ID, "of-the-producer")), {"wire_id": "of-the-producer"}, "of-the-producer"),
        (OF_RECEIVE, {"wire_id": "the-field-id-of-its-body"}, None),
        (OF_HANDLE, {"wire_id": "reg:1"}, "reg:1"),
    ],
)
def test_a_message_that_receive_got_without_an_id_is_sent_without_one(
    source, stream, redrive, headers, columns, sent_id
):
    attempt = redrive(headers, **columns)
    assert stream.messages()[0].get(MESSAGE_ID) == sent_id
    letters.collect(source, build_returned_message(attempt, *headers))
    assert list_states(source) == ["returned", "open"]


@pytest.mark.parametrize("headers", [OF_RECEIVE, WITHOUT_ID])
def test_the_dialog_warns_of_a_message_that_failed_for_lack_of_an_id(source, ops_on_call, headers):
    letters.create_letter(source, headers=(*headers, ("x-registry-topic", source.topic)), origin_conflict="")
    assert ("can't recognize its duplicates" in text(open_dialog(ops_on_call, source))) == (headers == WITHOUT_ID)
