"""An event that several groups gave up is sent once, and each of its dead letters gets a result of its own."""

import json

import pytest

from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.redrives import consumption, read_back, returns, sending
from registry.models import Environment, RedriveAttempt, RedriveItem
from tests import letters
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import list_states

pytestmark = pytest.mark.long("dead_letters")
GROUPS = ["audit", "billing", "mailer"]
BODY = b'{"order": 1}'


@pytest.fixture
def design_document(stream):
    document = redriving.build_document(stream.name)
    document["topics"][0]["consumer_groups"] = GROUPS
    return document


@pytest.fixture
def fail(source, stream):
    Environment.objects.update(second_person="never")

    def create(group, event_id="paid-1", *, has_sdk=True, event_source="shop", **columns):
        headers = {"ce_id": event_id, "ce_source": event_source}
        if has_sdk:
            headers |= {"x-registry-group": group, "x-registry-topic": stream.name, "x-registry-reports-group": "1"}
        columns = {"body": BODY, "key": b"order-1", "wire_id": event_id, "consumer": group} | columns
        return letters.create_letter(source, headers=tuple(headers.items()), **columns)

    return create


@pytest.fixture
def send_all(start_redrive, stream):
    def send():
        sending.advance(start_redrive().pk)
        [message] = stream.messages()
        return message

    return send


@pytest.mark.long("dead_letters")
def test_the_message_names_all_groups_and_each_report_counts_for_its_own(source, fail, send_all):
    fail("mailer")
    fail("billing")
    message = send_all()
    assert (message["x-registry-for-group"], json.loads(message["x-registry-for-groups"])) == ("mailer", GROUPS[1:])
    assert json.loads(message["x-registry-skip"])["groups"] == ["audit"]
    numbers = [int(message["x-registry-attempt"])]
    assert [returns.resolve(source.integration, numbers, group=group) for group in ("audit", "", "billing")] == [
        0,
        0,
        1,
    ]
    assert list_states(source) == ["published", "resolved"]


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("failing_groups", [["billing"], ["mailer"], ["billing", "mailer"]])
def test_a_second_failure_belongs_to_the_letter_of_its_group(source, fail, send_all, failing_groups):
    first_letters = {group: fail(group) for group in ("mailer", "billing")}
    headers = tuple((name, text) for name, text in send_all().items() if name != "body")
    for number, group in enumerate(failing_groups):
        [letter] = letters.collect(source, BrokerMessage(f"9-{number}", BODY, (*headers, ("x-registry-group", group))))
        assert letter.parent == first_letters[group]
    assert sorted(source.letters.filter(state="returned").values_list("consumer", flat=True)) == failing_groups


def test_the_broker_tells_the_result_of_a_group_that_does_not_report(source, stream, fail, send_all):
    for group in GROUPS:
        stream.client.xgroup_create(stream.name, group)
        fail(group, has_sdk=group == "billing")
    message = send_all()
    assert "x-registry-skip" not in message
    returns.resolve(source.integration, [int(message["x-registry-attempt"])], group="billing")
    stream.consume("mailer")
    consumption.record_reading(source.redrives.get())
    assert list_states(source) == ["published", "resolved", "published"]
    assert list(RedriveItem.objects.exclude(read_at=None).values_list("letter__consumer", flat=True)) == ["mailer"]


@pytest.mark.parametrize(
    "difference", [{"event_id": "paid-2"}, {"event_source": "till"}, {"body": b"{}"}, {"key": b"order-2"}]
)
def test_another_event_is_sent_too(stream, fail, start_redrive, difference):
    fail("mailer")
    fail("billing", **difference)
    redriving.drive(start_redrive())
    assert len(stream.messages()) == 2


def test_a_stream_position_identifies_a_message_without_an_id(source, fail, send_all):
    for group in GROUPS:
        fail(group, wire_id=f"reg:{group}", stream_position="ORDERS:7", has_sdk=False)
    send_all()
    assert list_states(source) == ["published"] * 3


def test_a_letter_that_was_not_chosen_stays_open(source, fail, start_redrive):
    chosen, _ = fail("mailer"), fail("billing")
    sending.advance(start_redrive(chosen).pk)
    assert list_states(source) == ["published", "open"]


@pytest.mark.parametrize("failures", ["mailer:2 billing:1 billing:2", "billing:1 billing:2 mailer:1 mailer:2"])
def test_each_group_gets_the_events_of_a_key_in_its_order(stream, fail, start_redrive, failures):
    for failure in failures.split():
        fail(*failure.split(":"))
    redriving.drive(start_redrive())
    assert [message["ce_id"] for message in stream.messages()] == ["1", "2"]


@pytest.fixture
def uncertain_redrive(source, fail, start_redrive, monkeypatch):
    """The worker dies after the broker has taken the message."""
    for group in GROUPS:
        fail(group)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(sending, "settle_with_retries", redriving.kill_worker)
        with pytest.raises(redriving.WorkerKilled):
            sending.advance(job.pk)
    redriving.release_lease(job)
    assert list_states(source) == ["uncertain"] * 3
    return job


def test_finding_an_uncertain_message_confirms_all_its_letters(source, uncertain_redrive):
    read_back.search_destination(uncertain_redrive)
    assert list_states(source) == ["published"] * 3
    assert RedriveAttempt.objects.values("position").order_by().distinct().count() == 1


@pytest.mark.long("dead_letters")
def test_an_uncertain_event_is_repeated_once(source, stream, uncertain_redrive):
    sending.advance(uncertain_redrive.pk)
    assert (list_states(source), len(stream.messages())) == (["published"] * 3, 2)
