"""Compares the stored telemetry with all designs."""

import time
from contextlib import suppress
from datetime import datetime

from django.core.cache import cache
from django.db import connection, transaction
from django.utils import timezone
from redis.exceptions import RedisError

from registry.models import ObservedReading, TelemetryServer
from registry.monitoring.observations import contract_readings, entries, topics
from registry.monitoring.observations.calls import CallComparison
from registry.monitoring.observations.designs import Designs
from registry.monitoring.observations.naming import Names

PAUSE_KEY = "observations:pause"
PAUSE_FACTOR = 10
"""After a comparison, the next waits this many times its processor time, which a busy machine doesn't add to."""
LOCK = "SELECT pg_try_advisory_xact_lock(hashtext('compare observations'))"


def run() -> None:
    with suppress(RedisError):
        if cache.get(PAUSE_KEY):
            refresh_readings()
            return
    started_at = time.process_time()
    compare()
    with suppress(RedisError):
        cache.set(PAUSE_KEY, True, int(PAUSE_FACTOR * (time.process_time() - started_at)))


@transaction.atomic
def refresh_readings() -> None:
    """Keep the current readings up to date while comparisons pause."""
    if _try_lock():
        for server in TelemetryServer.objects.all():
            contract_readings.replace_all(server)


def _try_lock() -> bool:
    """Return False at once if another worker has the lock, because that worker is already comparing."""
    with connection.cursor() as cursor:
        cursor.execute(LOCK)
        return bool(cursor.fetchone()[0])


@transaction.atomic
def compare(*, at: datetime | None = None) -> None:
    """Replace the measurements and the lists. Does nothing while another comparison runs."""
    if not _try_lock():
        return
    now = at or timezone.now()
    new_entries = list(topics.list_entries(now))
    if servers := list(TelemetryServer.objects.select_related("environment")):
        names = Names()
        designs = Designs()
        for server in servers:
            comparison = CallComparison(server, names, designs, now)
            comparison.store_measurements()
            comparison.store_left_out()
            contract_readings.replace_all(server)
            new_entries += comparison.list_entries()
    # A comparison may have been running while a server was disconnected.
    ObservedReading.objects.exclude(environment__in=[server.environment_id for server in servers]).delete()
    entries.replace_all(new_entries, now)
