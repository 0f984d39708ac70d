"""Runs the synthetic checks that are due. The table is the queue, so any number of workers can run them."""

import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import lru_cache
from pathlib import Path
from typing import Any

from django.conf import settings
from django.db import connection, transaction
from django.db.models import OuterRef
from django.utils import timezone

from registry.design.synthetic_requests import (
    Brokers,
    CannotCheck,
    SyntheticRequest,
    build_synthetic_request,
    compute_next_run,
    get_trigger,
)
from registry.file_deliveries import excuses, recording
from registry.models import Integration, Revision, SyntheticCheck, SyntheticCheckHour, SyntheticCheckOutage
from registry.models.monitoring.synthetic_checks import MAX_DELAY
from registry.monitoring import probes, synthetic_checks
from registry.monitoring.probes import Access, Result
from registry.monitoring.probes.tokens import Issuer
from registry.releases import checked_versions

BATCH = 100
THREADS = 25
MAX_RUN_S = 50.0
"""A task ends after this time, and the next one continues."""
SECOND_TRY_AFTER_S = 2.0
RETENTION = timedelta(days=90)
GOLDEN_RATIO = 0.618034
"""Its multiples modulo 1 are spread evenly."""
_COUNT = """
    INSERT INTO registry_syntheticcheckhour AS kept (synthetic_check_id, hour, passed, failed)
    VALUES (%s, %s, %s, %s)
    ON CONFLICT (synthetic_check_id, hour) DO UPDATE SET
        passed = kept.passed + excluded.passed, failed = kept.failed + excluded.failed
"""


@dataclass(frozen=True, slots=True)
class RunPlan:
    """What a check does, and when. `problem` says why it has no request."""

    trigger: str
    target_hash: str
    """A hash of where and when the contract is checked. Empty if the version lacks it here."""
    request: SyntheticRequest | None
    problem: str = ""


def run_due() -> int:
    """Run all checks that are due, and return how many."""
    run_count = 0
    deadline = time.monotonic() + MAX_RUN_S
    with ThreadPoolExecutor(THREADS) as pool:
        while time.monotonic() < deadline and (claimed := _claim()):
            claimed = [(check, plan) for check, plan in claimed if not check.is_paused]
            # A provider that hangs keeps a thread, so those that failed last time wait for one.
            claimed.sort(key=lambda entry: entry[0].outcome == SyntheticCheck.Outcome.FAILED)
            checks_by_run = {pool.submit(_run_with_retry, check, plan): check for check, plan in claimed}
            for run in as_completed(checks_by_run):
                _store(checks_by_run[run], run.result())
            run_count += len(claimed)
    return run_count


def prune(*, at: datetime | None = None) -> None:
    """Delete results that are older than 90 days, and old deliveries of files."""
    recording.prune(at or timezone.now())
    before = (at or timezone.now()) - RETENTION
    SyntheticCheckHour.objects.filter(hour__lt=before).delete()
    SyntheticCheckOutage.objects.filter(ended_at__lt=before).delete()


def _claim() -> list[tuple[SyntheticCheck, RunPlan]]:
    """Take the next checks, and schedule their next runs. If this process is killed, these runs are skipped."""
    now = timezone.now()
    with transaction.atomic():
        due = SyntheticCheck.objects.due(now).select_for_update(skip_locked=True, of=("self",)).order_by("due_at")
        revision = checked_versions.select_revision(
            OuterRef("integration"), OuterRef("environment"), "integration__in_force"
        )
        checks: list[Any] = list(due.select_related("integration", "environment").annotate(checked_id=revision)[:BATCH])
        revisions = Revision.objects.filter(pk__in={check.checked_id for check in checks})
        hashes = dict(revisions.values_list("pk", "content_hash"))
        brokers = synthetic_checks.load_amqp_brokers() if checks else {}
        excused = excuses.load_periods({check.integration_id for check in checks})
        claimed: list[tuple[SyntheticCheck, RunPlan]] = []
        for check in checks:
            plan = _build_plan(
                check.checked_id,
                hashes[check.checked_id],
                check.environment.slug,
                check.contract,
                check.path,
                brokers.get(check.environment_id, ()),
            )
            if plan.request and (periods := excused.get((check.integration_id, check.environment_id, check.contract))):
                plan = replace(plan, request=replace(plan.request, excused=tuple(periods)))
            # Releases up to 0.8.0 didn't keep their checks on the served version.
            # This pauses the check if it has no target, and resumes it otherwise.
            checked_versions.follow(check, plan.target_hash)
            check.due_at = compute_next_run(plan.trigger, now, check.pk * GOLDEN_RATIO % 1)
            claimed.append((check, plan))
        SyntheticCheck.objects.bulk_update(checks, ("due_at",))
    return claimed


@lru_cache(maxsize=10_000)
def _build_plan(
    revision: int, content_hash: str, environment: str, contract: str, path: str, brokers: Brokers
) -> RunPlan:
    record = Revision.objects.get(pk=revision).record
    trigger = get_trigger(record, environment)
    target_hash = checked_versions.hash_target(record, contract, environment)
    try:
        return RunPlan(trigger, target_hash, build_synthetic_request(record, contract, environment, path, brokers))
    except CannotCheck as error:
        return RunPlan(trigger, target_hash, None, str(error))


def _run_with_retry(check: SyntheticCheck, plan: RunPlan) -> Result:
    """Run a check, and once more if it fails, so that a single lost packet is no outage. Uses no database."""
    if plan.request is None:
        return Result(0, plan.problem)
    try:
        folder = Path(settings.CHECK_SECRETS) / check.integration.slug
        access = Access.read(tuple(settings.CHECK_NETWORKS), folder, check.secret_name)
    except (OSError, ValueError) as error:
        problem = f"The secret {check.secret_name} can't be read: {getattr(error, 'strerror', 'it is not UTF-8')}."
        return Result(0, problem, lacks_credentials=bool(check.token_endpoint))
    issuer = Issuer(check.token_endpoint, check.is_endpoint_signed) if check.token_endpoint else None
    result = probes.run(plan.request, access, issuer)
    if result.problem and not result.lacks_credentials:
        time.sleep(SECOND_TRY_AFTER_S)
        result = probes.run(plan.request, access, issuer)
    return result


@transaction.atomic
def _store(check: SyntheticCheck, result: Result) -> None:
    """Store a result. The first failure starts an outage, and the next success ends it."""
    now = timezone.now()
    # A release locks the audit log before the check. Waiting for its integration first avoids a deadlock.
    Integration.objects.select_for_update(no_key=True).filter(pk=check.integration_id).values("pk").first()
    locked_check = SyntheticCheck.objects.running().select_for_update(of=("self",)).filter(pk=check.pk).first()
    if locked_check is None or locked_check.target_hash != check.target_hash:
        return
    if result.listing:
        recording.store_listing(locked_check, result.listing, now - timedelta(milliseconds=result.duration_ms))
    open_outages = SyntheticCheckOutage.objects.filter(synthetic_check=locked_check, ended_at=None)
    was_failing = locked_check.outcome == locked_check.Outcome.FAILED if locked_check.outcome else open_outages.exists()
    has_failed = bool(result.problem)
    locked_check.outcome = locked_check.Outcome.FAILED if has_failed else locked_check.Outcome.PASSED
    if result.lacks_credentials:
        locked_check.outcome = ""
    locked_check.detail = result.problem[:500]
    locked_check.duration_ms = result.duration_ms
    locked_check.checked_at = now
    locked_check.stale_at = (locked_check.due_at or now) + MAX_DELAY
    locked_check.save(update_fields=("outcome", "detail", "duration_ms", "checked_at", "stale_at"))
    if result.lacks_credentials:
        return
    hour = now.replace(minute=0, second=0, microsecond=0)
    with connection.cursor() as cursor:
        cursor.execute(_COUNT, [locked_check.pk, hour, int(not has_failed), int(has_failed)])
    if has_failed and not was_failing:
        SyntheticCheckOutage.objects.create(synthetic_check=locked_check, started_at=now, detail=locked_check.detail)
        synthetic_checks.record_event("check.failed", check, {"detail": locked_check.detail}, by=None)
    elif not has_failed and was_failing:
        open_outages.update(ended_at=now)
        synthetic_checks.record_event("check.recovered", check, {}, by=None)
