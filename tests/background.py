"""Runs a worker's tasks once in the test's own process, so that a test needn't start Celery or wait for it."""

import pytest
from django.conf import settings

from registry.background import heartbeats
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import connections, consumer_lag, depths
from registry.dead_letters.redrives import sending
from registry.document.sheet_editor import load_editor
from registry.importing import runs
from registry.models import ImportRun
from registry.monitoring import pact_broker
from registry.notifications import deliveries
from tests import states

HEARTBEATS = [heartbeats.TASKS, heartbeats.BEAT, *map(heartbeats.name_queue, settings.CELERY_TASK_QUEUES)]


@pytest.fixture
def empty_cache():
    """Pauses and heartbeats are in the cache, which no rollback empties."""
    states.forget_caches()
    yield
    states.forget_caches()


def record_heartbeats():
    heartbeats.record(*HEARTBEATS)


def finish_imports():
    while ImportRun.objects.filter(finished_at=None).exists():
        runs.continue_all(runs.include_sheets(load_editor))


def drive_redrives():
    sending.update_results()
    return sum(map(sending.drive, sending.list_due_brokers()))


def collect_all(**options):
    return sum(collecting.collect_all(broker_id, **options) for broker_id in collecting.list_due_brokers())


def count_depths():
    return sum(map(depths.count_depths, connections.list_broker_ids()))


def count_lags():
    return sum(map(consumer_lag.count_lags, connections.list_broker_ids()))


def deliver_webhooks():
    return sum(map(deliveries.deliver, deliveries.list_due_webhooks()))


def read_pact_brokers():
    return sum(map(pact_broker.read_all, pact_broker.list_broker_urls()))
