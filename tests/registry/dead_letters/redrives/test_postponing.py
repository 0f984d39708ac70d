"""On RabbitMQ, an SDK without its database acknowledges a message, and keeps it in a wait queue."""

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.dead_letters.brokers.receipts import TAKEN
from registry.dead_letters.redrives import consumption, jobs, postponing, results
from registry.models import Broker, DeadLetterSource, IndexedTopic, Instance, RedriveJob, System
from registry.models.monitoring.traffic import ProcessTotal
from tests import letters
from tests.registry.dead_letters.redrives.progressing import run_cycles
from tests.registry.dead_letters.redrives.redriving import get_future_time, list_states

pytestmark = pytest.mark.long("dead_letters")


@pytest.fixture
def job(source, start_redrive, monkeypatch):
    """Its one message has left the queue."""
    letters.create_letter(source)
    job = run_cycles(start_redrive())
    Broker.objects.update(kind="rabbitmq")
    monkeypatch.setattr(consumption, "_ask_destination", lambda job, *_: [(job.items.get().pk, TAKEN)])
    return RedriveJob.objects.get(pk=job.pk)


def report_outage(source):
    now = timezone.now()
    instance = baker.make(Instance, system=System.objects.first(), environment=source.broker.environment, seen_at=now)
    entry = {"topic": "orders", "group": "billing", "grown_at": now.isoformat(), "stuck_seconds": 9, "stuck_on": ""}
    baker.make(ProcessTotal, instance_id=instance.pk, integration=source.integration, reported_at=now)
    ProcessTotal.objects.update(postponements=[entry])


@pytest.mark.long("dead_letters")
def test_a_message_is_not_taken_while_its_consumer_puts_messages_off(job, source):
    report_outage(source)
    consumption.record_reading(job)
    assert [note for note, _ in jobs.load_outlook(job).notes] == [postponing.NOTE]
    assert job.items.get().read_at is None

    ProcessTotal.objects.all().delete()
    consumption.record_reading(job)
    assert job.items.get().read_at is not None


@pytest.mark.parametrize(("has_outage", "state"), [(True, "published"), (False, "presumed_resolved")])
def test_a_report_that_comes_after_the_brokers_answer_still_counts(job, source, has_outage, state):
    consumption.record_reading(job)
    if has_outage:
        report_outage(source)
    results.decide_results(at=get_future_time())
    assert list_states(source) == [state]
    assert consumption.select_unread().exists() == has_outage


def test_a_design_that_names_a_teams_queue_holds_its_messages_too(job, source):
    report_outage(source)
    source = DeadLetterSource(broker=job.source.broker, place="shared.dead")
    assert not postponing.may_hold_messages(source)
    IndexedTopic.objects.exclude(dead_letter="").update(broker=source.broker.slug, dead_letter=source.place)
    assert postponing.may_hold_messages(source)
