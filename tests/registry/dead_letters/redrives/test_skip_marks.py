"""Other groups may only skip a redriven message if they have certainly had its event."""

import json

import pytest

from registry.dead_letters import edits
from registry.dead_letters.brokers import redis_streams
from registry.dead_letters.brokers.hazards import Answer, Hazard
from registry.dead_letters.redrives import sending
from registry.models import DeadLetter, Environment, IndexedTopic
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.dialog_steps import open_dialog
from tests.registry.dead_letters.redrives import redriving

MARK = "x-registry-skip"


@pytest.fixture
def topic_kind():
    return "topic"


@pytest.fixture
def design_document(stream, topic_kind):
    document = redriving.build_document(stream.name)
    document["topics"][0] |= {"consumer_groups": ["billing", "mailer"], "kind": topic_kind}
    return document


@pytest.fixture
def create_letter(source, stream):
    def create(**headers):
        headers = {"x-registry-group": "billing", "x-registry-topic": stream.name, **headers}
        return letters.create_letter(source, headers=tuple(header for header in headers.items() if header[1]))

    return create


@pytest.fixture
def read_mark(stream, start_redrive):
    Environment.objects.update(second_person="never")

    def redrive(letter):
        sending.advance(start_redrive(letter).pk)
        [message] = stream.messages()
        return json.loads(message.get(MARK, "null"))

    return redrive


@pytest.mark.long("dead_letters")
def test_each_redrive_names_the_other_groups_of_the_live_record(create_letter, read_mark, stream):
    earlier_mark = json.dumps({"topic": stream.name, "groups": ["billing"]})
    assert read_mark(create_letter(**{MARK: earlier_mark})) == {"topic": stream.name, "groups": ["mailer"]}


@pytest.mark.long("dead_letters")
def test_a_group_of_another_live_record_may_skip_too(create_letter, read_mark, stream, approved):
    IndexedTopic.objects.create(
        revision=approved.releases.first().revision, name=stream.name, consumer_groups=["audit"]
    )
    assert read_mark(create_letter())["groups"] == ["audit", "mailer"]


@pytest.mark.slow
@pytest.mark.parametrize("group", ["billing", "old-billing"])
def test_the_dialog_says_when_no_group_skips(create_letter, source, stream, ops_on_call, group):
    create_letter(**{"x-registry-group": group})
    DeadLetter.objects.update(origin_conflict="")
    assert ("so no group skips it" in text(open_dialog(ops_on_call, source))) == (group != "billing")


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    "headers", [{"x-registry-group": "renamed"}, {"x-registry-group": ""}, {"x-registry-topic": ""}], ids=str
)
def test_no_mark_unless_the_live_record_names_the_group_on_that_topic(create_letter, read_mark, stream, headers):
    earlier_mark = json.dumps({"topic": stream.name, "groups": ["mailer"]})
    assert read_mark(create_letter(**headers, **{MARK: earlier_mark})) is None


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("topic_kind", ["queue"])
def test_no_mark_on_a_queue(create_letter, read_mark):
    assert read_mark(create_letter()) is None


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("answer", [Answer.YES, Answer.UNKNOWN])
def test_no_mark_on_a_topic_that_may_be_compacted(create_letter, read_mark, monkeypatch, answer):
    monkeypatch.setattr(redis_streams.RedisStreams, "assess_replacement", lambda _: Hazard(answer))
    monkeypatch.setattr(redis_streams.RedisStreams, "has_newer_value", lambda *_: False)
    assert read_mark(create_letter()) is None


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("is_new_event", [False, True])
def test_a_new_event_is_for_all_groups_and_loses_its_position(
    create_letter, read_mark, stream, ops_on_call, is_new_event
):
    letter = create_letter(message_id="1-2-3")
    headers = [(header.name, header.value) for header in edits.start(letter, by=ops_on_call).headers]
    edits.edit(
        letter, body='{"total": 5}', headers=headers, reason="Corrected", is_new_event=is_new_event, by=ops_on_call
    )
    assert (read_mark(letter) is None) == is_new_event
    assert (stream.messages()[0]["message_id"] == "1-2-3") != is_new_event
