"""Runs the synthetic checks that are due. The table is the queue, so any number of workers can run them."""

import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache
from pathlib import Path

from django.conf import settings
from django.db import connection, transaction
from django.utils import timezone

from registry import probes
from registry.models import Revision, SyntheticCheck, SyntheticCheckHour, SyntheticCheckOutage
from registry.monitoring.synthetic_requests import (
    Brokers,
    CannotCheck,
    SyntheticRequest,
    build_synthetic_request,
    compute_next_run,
    get_trigger,
)
from registry.probes import Access, Result
from registry.services.monitoring import synthetic_checks

BATCH, THREADS = 100, 25
MAX_RUN_S = 50.0
"""A task ends after this time, and the next one continues."""
SECOND_TRY_AFTER_S = 2.0
KEPT = timedelta(days=90)
GOLDEN_RATIO = 0.618034
"""Its multiples modulo 1 are spread evenly."""
_COUNT = """
    INSERT INTO registry_syntheticcheckhour AS kept (synthetic_check_id, hour, passed, failed)
    VALUES (%s, %s, %s, %s)
    ON CONFLICT (synthetic_check_id, hour) DO UPDATE SET
        passed = kept.passed + excluded.passed, failed = kept.failed + excluded.failed
"""


@dataclass(frozen=True, slots=True)
class Planned:
    """What a check does, and when. `problem` says why it has no request."""

    trigger: str
    request: SyntheticRequest | None
    problem: str = ""


def run_due() -> int:
    """Run all checks that are due, and return how many."""
    done, deadline = 0, time.monotonic() + MAX_RUN_S
    with ThreadPoolExecutor(THREADS) as pool:
        while time.monotonic() < deadline and (claimed := _claim()):
            for check, result in zip([check for check, _ in claimed], pool.map(_try, claimed), strict=True):
                _store(check, result)
            done += len(claimed)
    return done


def prune(*, at: datetime | None = None) -> None:
    """Delete results that are older than 90 days."""
    before = (at or timezone.now()) - KEPT
    SyntheticCheckHour.objects.filter(hour__lt=before).delete()
    SyntheticCheckOutage.objects.filter(ended_at__lt=before).delete()


def _claim() -> list[tuple[SyntheticCheck, Planned]]:
    """Take the next checks, and schedule their next runs. If this process is killed, these runs are skipped."""
    now = timezone.now()
    with transaction.atomic():
        due = SyntheticCheck.objects.due(now).select_for_update(skip_locked=True, of=("self",)).order_by("due_at")
        about = due.select_related("integration__in_force", "environment").defer("integration__in_force__document")
        found = list(about[:BATCH])
        brokers = synthetic_checks.amqp_brokers() if found else {}
        claimed = [(check, _planned(check, brokers.get(check.environment_id, ()))) for check in found]
        for check, planned in claimed:
            check.due_at = compute_next_run(planned.trigger, now, check.pk * GOLDEN_RATIO % 1)
        SyntheticCheck.objects.bulk_update(found, ("due_at",))
    return claimed


def _planned(check: SyntheticCheck, brokers: Brokers) -> Planned:
    revision = check.integration.in_force
    assert revision is not None
    return _plan(revision.pk, revision.content_hash, check.environment.slug, check.contract, check.path, brokers)


@lru_cache(maxsize=10_000)
def _plan(revision: int, content_hash: str, environment: str, contract: str, path: str, brokers: Brokers) -> Planned:
    record = Revision.objects.get(pk=revision).record
    trigger = get_trigger(record, environment)
    try:
        return Planned(trigger, build_synthetic_request(record, contract, environment, path, brokers))
    except CannotCheck as why:
        return Planned(trigger, None, str(why))


def _try(claimed: tuple[SyntheticCheck, Planned]) -> Result:
    """Run a check, and once more if it fails, so that a single lost packet is no outage. Uses no database."""
    check, planned = claimed
    if planned.request is None:
        return Result(0, planned.problem)
    try:
        folder = Path(settings.CHECK_SECRETS) / check.integration.slug
        access = Access.read(tuple(settings.CHECK_NETWORKS), folder, check.secret)
    except (OSError, ValueError) as problem:
        return Result(0, f"The secret {check.secret} can't be read: {getattr(problem, 'strerror', 'it is not UTF-8')}.")
    result = probes.run(planned.request, access)
    if result.problem:
        time.sleep(SECOND_TRY_AFTER_S)
        result = probes.run(planned.request, access)
    return result


@transaction.atomic
def _store(check: SyntheticCheck, result: Result) -> None:
    """Store a result. The first failure starts an outage, and the next success ends it."""
    now = timezone.now()
    held = SyntheticCheck.objects.running().select_for_update(of=("self",)).filter(pk=check.pk).first()
    if held is None:
        return
    before, failed = held.outcome, bool(result.problem)
    held.outcome = held.Outcome.FAILED if failed else held.Outcome.PASSED
    held.detail, held.duration_ms, held.checked_at = result.problem[:500], result.duration_ms, now
    held.save(update_fields=("outcome", "detail", "duration_ms", "checked_at"))
    _count(held.pk, result, now.replace(minute=0, second=0, microsecond=0))
    if failed and before != held.Outcome.FAILED:
        SyntheticCheckOutage.objects.create(synthetic_check=held, started_at=now, detail=held.detail)
        synthetic_checks.tell("check.failed", check, {"detail": held.detail}, by=None)
    elif not failed and before == held.Outcome.FAILED:
        SyntheticCheckOutage.objects.filter(synthetic_check=held, ended_at__isnull=True).update(ended_at=now)
        synthetic_checks.tell("check.recovered", check, {}, by=None)


def _count(key: int, result: Result, hour: datetime) -> None:
    failed = int(bool(result.problem))
    with connection.cursor() as cursor:
        cursor.execute(_COUNT, [key, hour, 1 - failed, failed])
