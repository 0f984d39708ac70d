"""A broker that can't be asked is no evidence against a consumer."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import consumption, waves
from registry.inbox import tasks
from registry.models import DeadLetterSource, RedriveJob
from registry.monitoring import queue_states
from registry.notifications.task_kinds import TaskKind
from tests import letters
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import run_cycles


def refuse_connection(*arguments):
    raise BrokerError("Redis is not responding.")


@pytest.fixture
def job(source, stream, ops_on_call):
    job = run_cycles(redriving.start_redrive(source, letters.create_letter(source), by=ops_on_call))
    job.items.update(settled_at=timezone.now() - timedelta(minutes=6))
    DeadLetterSource.objects.update(looked_at=timezone.now())
    return job


def list_remarks(job):
    return [remark.text for remark in queue_states.load(job.source).remarks]


@pytest.mark.long("dead_letters")
def test_only_the_brokers_own_word_says_that_a_message_was_not_taken(job, stream, monkeypatch):
    consumption.record_reading(job)
    assert list_remarks(job) == ["1 sent, not taken by a consumer"]
    assert waves._build_consumer_wait(job).question == RedriveJob.Question.NOT_TAKEN
    stream.consume()
    with monkeypatch.context() as outage:
        outage.setattr(connections, "open", refuse_connection)
        consumption.record_reading(job)
    assert list_remarks(job) == ["1 sent, not known whether taken"]
    assert waves._build_consumer_wait(job).question == RedriveJob.Question.BLOCKED
    consumption.record_reading(job)
    assert list_remarks(job) == []


@pytest.mark.long("dead_letters")
def test_a_redrive_that_waits_for_its_broker_asks_for_no_answer(source, stream, ops_on_call):
    job = redriving.start_redrive(source, letters.create_letter(source), by=ops_on_call)
    RedriveJob.objects.update(state="running", question=RedriveJob.Question.BLOCKED)
    assert list_remarks(job)[0].startswith(f"Redrive {job.pk} waits for the broker")
    assert [task.action for task in tasks.load_tasks(ops_on_call) if task.kind == TaskKind.DECIDE_REDRIVE] == ["Open"]
