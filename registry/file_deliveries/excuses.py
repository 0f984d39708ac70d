"""Excuses runs whose file isn't expected, afterwards or beforehand."""

from collections import defaultdict
from collections.abc import Collection
from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.file_deliveries import settling
from registry.file_deliveries.histories import load_terms
from registry.models import Environment, FileExcuse, FileFeed, Integration, Person, locks
from registry.support.errors import Conflict
from registry.support.validation import MAX_REMARK_LENGTH, Validator

MAX_LENGTH = timedelta(days=92)
MAX_DISTANCE = timedelta(days=366)
Period = tuple[datetime, datetime]


@transaction.atomic
def excuse(
    integration: Integration, environment: Environment, contract: str, period: Period, *, reason: str, by: Person
) -> FileExcuse:
    """Excuse the runs that are scheduled in a period, including both ends."""
    permissions.require_file_excuser(by, integration)
    starts_at, ends_at = period
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    if abs(starts_at - timezone.now()) > MAX_DISTANCE:
        validator.add_error("first_day", "is over a year from now", "Check the year.")
    elif not starts_at <= ends_at <= starts_at + MAX_LENGTH:
        validator.add_error("last_day", "is not within three months from the first day", "Choose another day.")
    validator.raise_if_invalid()
    locks.lock_integration(integration.pk)
    feed, _ = FileFeed.objects.get_or_create(integration=integration, environment=environment, contract=contract)
    if contract not in [terms.contract for terms in load_terms(FileFeed.objects.filter(pk=feed.pk))]:
        raise Conflict(f"{contract} is no longer live in {environment.name}.", "Open the overview again.")
    stored, is_new = feed.excuses.get_or_create(starts_at=starts_at, ends_at=ends_at, defaults={"reason": reason})
    if not is_new:
        raise Conflict("That is excused already.", "To give another reason, withdraw the excuse first.")
    _finish("file.excused", stored, by)
    return stored


@transaction.atomic
def withdraw(stored: FileExcuse, *, by: Person) -> None:
    permissions.require_file_excuser(by, stored.feed.integration)
    locks.lock_integration(stored.feed.integration_id)
    deleted_count, _ = FileExcuse.objects.filter(pk=stored.pk).delete()
    if deleted_count:
        _finish("file.excuse_withdrawn", stored, by)


def _finish(event_kind: str, stored: FileExcuse, by: Person) -> None:
    feed = stored.feed
    settling.settle([feed.pk], changed_at=stored.starts_at)
    details = {
        "environment": feed.environment.slug,
        "contract": feed.contract,
        "starts_at": stored.starts_at.isoformat(),
        "ends_at": stored.ends_at.isoformat(),
        "reason": stored.reason,
    }
    subject = f"integration/{feed.integration.slug}"
    events.record(event_kind, by=by, integration=feed.integration, subject=subject, data=details)


def load_periods(integration_ids: Collection[int]) -> dict[tuple[int, int, str], list[Period]]:
    """Return the excused periods by the IDs of integration and environment, and the contract."""
    periods = defaultdict(list)
    for stored in FileExcuse.objects.filter(feed__integration__in=integration_ids).select_related("feed"):
        feed = stored.feed
        periods[feed.integration_id, feed.environment_id, feed.contract].append((stored.starts_at, stored.ends_at))
    return periods
