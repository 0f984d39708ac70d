"""Metrics about the registry itself: its background processes, its database and its backups."""

from collections.abc import Iterator

from django.conf import settings
from django.utils import timezone
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from registry.background import heartbeats, queues
from registry.operations import backups


class ProcessCollector(Collector):
    """Collects whether the database and the worker are alive. It needs no database itself."""

    def __init__(self, *, is_database_up: bool) -> None:
        self.is_database_up = is_database_up

    def collect(self) -> Iterator[Metric]:
        text = "Whether PostgreSQL answered this scrape."
        yield GaugeMetricFamily("registry_database_up", text, value=self.is_database_up)
        silence_s = heartbeats.measure_silence_s(heartbeats.TASKS, heartbeats.name_queue(queues.OWN))
        text = "Seconds since a worker last reported."
        yield GaugeMetricFamily("registry_worker_silent_seconds", text, value=silence_s)


class BackupCollector(Collector):
    def collect(self) -> Iterator[Metric]:
        if not settings.BACKUP_EVERY_HOURS:
            return
        written_at = backups.find_last_backup_time()
        overdue_s = float("inf")
        if written_at:
            overdue_s = (timezone.now() - written_at).total_seconds() - 3_600 * settings.BACKUP_EVERY_HOURS
        text = "Seconds since the next backup was due. Negative before that, and infinite if none is recorded."
        yield GaugeMetricFamily("registry_backup_overdue_seconds", text, value=overdue_s)
