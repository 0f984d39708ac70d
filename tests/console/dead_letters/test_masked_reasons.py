"""A masked value that someone types into a reason is stored nowhere, because every employee reads the audit log."""

import json

import pytest
from django.core import mail, serializers

from registry.brokers import BrokerMessage
from registry.dead_letters import actions
from registry.dead_letters.content import contents
from registry.dead_letters.redrives import jobs
from registry.models import Environment, Event, LetterMove, Notice, OutboxMessage, RedriveJob
from tests import letters
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import design_document as design_document
from tests.registry.dead_letters.redrives.conftest import stream as stream

REASON = "Mrs Quillfeather called"


@pytest.fixture
def source(approved, stream, oncall):
    source = redriving.create_source(approved, stream.name, by=oncall, masked=["name"])
    bodies = [json.dumps({"name": name}).encode() for name in ("Ada Quillfeather", "Bo Other")]
    letters.collect(source, *(BrokerMessage(str(number), body, ()) for number, body in enumerate(bodies)))
    return source


def assert_hidden(*kinds):
    rows = [row for model in (Event, LetterMove, Notice, OutboxMessage, RedriveJob) for row in model.objects.all()]
    assert "Quillfeather" not in serializers.serialize("json", rows) + str([sent.body for sent in mail.outbox])
    for kind in kinds:
        assert "Mrs •" in str(Event.objects.filter(kind=kind).latest("pk").details)


def test_actions_on_messages(source, oncall):
    first, second = source.letters.order_by("pk")
    contents.reveal(first, "body/name", reason=REASON, by=oncall)
    contents.download(first, reason=REASON, by=oncall)
    for act in (actions.archive, actions.reopen, actions.discard):
        act(source, [first.pk, second.pk], reason=REASON, by=oncall)
    assert_hidden("letter.revealed", "letter.downloaded", "letter.archived", "letter.reopened", "letter.discarded")


def test_steps_of_a_redrive(source, oncall, zoe):
    Environment.objects.update(second_person_above=0)
    job = redriving.drive(redriving.start_redrive(source, by=oncall, reason=REASON, override_reason=REASON))
    jobs.approve(job, note=REASON, by=zoe)
    jobs.pause(job, reason=REASON, by=oncall)
    jobs.resume(job, note=REASON, by=oncall)
    jobs.cancel(job, reason=REASON, by=oncall)
    assert_hidden("redrive.requested", "redrive.approved", "redrive.paused", "redrive.resumed", "redrive.cancelled")
