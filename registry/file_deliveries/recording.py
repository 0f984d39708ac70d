"""Stores the deliveries that jobs report and that folder checks see."""

from datetime import datetime, timedelta
from fnmatch import fnmatchcase
from pathlib import PureWindowsPath

from django.db import transaction
from django.utils import timezone

from registry.audit import events
from registry.design import secret_text
from registry.design.definitions.files import read as read_pattern
from registry.design.record.base import MAX_LINE_LENGTH
from registry.design.record.contracts import Contract
from registry.file_deliveries import settling
from registry.file_deliveries.folders import Listing
from registry.models import (
    Environment,
    FileDelivery,
    FileExcuse,
    FileFeed,
    FileRun,
    Integration,
    LivePeriod,
    SyntheticCheck,
    System,
    locks,
)
from registry.models.monitoring.synthetic_checks import MAX_DELAY
from registry.support.errors import Conflict, NotAllowed
from registry.support.validation import Validator

RETENTION = timedelta(days=400)
CLOCK_TOLERANCE = timedelta(minutes=5)
FOLDER_CHECK = "Folder check"


@transaction.atomic
def report(
    integration: Integration,
    environment: Environment,
    *,
    contract: str = "",
    file_name: str = "",
    arrived_at: datetime | None = None,
    by: System,
) -> FileDelivery:
    """Record a file that has arrived, by default now. A report with the same name and time changes nothing."""
    now = timezone.now()
    stated_at = arrived_at or now
    locks.lock_integration(integration.pk)
    contracts = _list_file_contracts(integration, environment, by)
    names = sorted({own.name or "" for own in contracts})
    if not names:
        raise Conflict(f"No contract for files is live in {environment.name}.", "Release a version that has one.")
    if not contract and len(names) == 1:
        [contract] = names
    if contract not in names:
        feeds = FileFeed.objects.filter(integration=integration, environment=environment, contract__in=names)
        contract = next((feed.contract for feed in feeds if contract in feed.former_names), contract)
    validator = Validator()
    if contract not in names:
        validator.add_error("contract", "names no contract for files", f"Write {' or '.join(names)}.")
    if stated_at > now + CLOCK_TOLERANCE:
        validator.add_error("arrived_at", "is in the future", "Check its time zone, or leave it out.")
    elif stated_at < now - RETENTION:
        validator.add_error("arrived_at", f"is over {RETENTION.days} days ago", "Check the year, or leave it out.")
    name = _clean_name(validator.clean_line("file_name", file_name, max_length=MAX_LINE_LENGTH, required=False))
    patterns = [own.definition.file_pattern or "*" for own in contracts if own.name == contract]
    # A run's file may still have the name that was signed at its deadline.
    runs = FileRun.objects.filter(feed__integration=integration, feed__environment=environment, feed__contract=contract)
    if patterns:
        unmet_runs = runs.filter(opens_at__lte=stated_at, closes_at__gt=stated_at).exclude(
            outcome=FileRun.Outcome.IN_TIME
        )
        patterns += unmet_runs.exclude(file_pattern="").values_list("file_pattern", flat=True).distinct()
    if (
        name
        and patterns
        and not any(fnmatchcase(PureWindowsPath(name).name, read_pattern(text).glob) for text in patterns)
    ):
        needs_name = any(own.definition.date_in_name for own in contracts if own.name == contract)
        fix = f"Report a file that matches the signed pattern{'' if needs_name else ', or omit the name'}."
        validator.add_error("file_name", f"doesn't fit {patterns[0]}", fix)
    validator.raise_if_invalid()
    feed = _lock_feed(integration.pk, environment.pk, contract)
    feed.reported_since = feed.reported_since or now
    feed.save()
    defaults = {"arrived_at": min(stated_at, now), "source": by.slug}
    delivery, is_new = feed.deliveries.get_or_create(name=name, stated_at=stated_at, defaults=defaults)
    if is_new:
        settling.settle([feed.pk], changed_at=delivery.arrived_at)
        details = {"environment": environment.slug, "contract": contract, "arrived_at": delivery.arrived_at.isoformat()}
        subject = f"integration/{integration.slug}"
        events.record("file.delivered", by=by, integration=integration, subject=subject, data=details)
    return delivery


def _list_file_contracts(integration: Integration, environment: Environment, by: System) -> list[Contract]:
    periods = LivePeriod.objects.now().filter(integration=integration, environment=environment)
    own_periods = periods.filter(revision__indexed_parties__system_slug=by.slug).select_related("revision")
    if not own_periods:
        raise NotAllowed("Only a party of the live version can report a file.", "Use a token of one of them.")
    contracts = []
    for period in own_periods:
        contracts += [contract for contract in period.revision.record.contracts if contract.protocol == "file"]
    return contracts


def store_listing(check: SyntheticCheck, listing: Listing, started_at: datetime) -> None:
    """Store the new files that a folder check saw, in the transaction that stores the check's result."""
    now = timezone.now()
    feed = _lock_feed(check.integration_id, check.environment_id, check.contract)
    # A copied or renamed file can keep an earlier time. It can't have arrived before a listing that lacked it.
    absent_at = feed.listed_at if feed.folder_hash == listing.folder_hash else None
    files = {(_clean_name(name), changed_at) for name, changed_at in listing.files if changed_at > now - RETENTION}
    known_files = feed.deliveries.filter(stated_at__gte=min((changed_at for _, changed_at in files), default=now))
    deliveries = []
    for name, changed_at in files.difference(known_files.values_list("name", "stated_at")):
        arrived_at = min(max(changed_at, absent_at or changed_at), now)
        deliveries.append(
            FileDelivery(feed=feed, name=name, stated_at=changed_at, arrived_at=arrived_at, source=FOLDER_CHECK)
        )
    FileDelivery.objects.bulk_create(deliveries)
    if _has_gap(feed, check, listing, now):
        feed.resumed_at = started_at
    changed_at = min([feed.listed_at or now, *(delivery.arrived_at for delivery in deliveries)])
    feed.listed_since = feed.listed_since or started_at
    feed.listed_at, feed.folder_hash = started_at, listing.folder_hash
    feed.save()
    settling.settle([feed.pk], changed_at=changed_at)


def _has_gap(feed: FileFeed, check: SyntheticCheck, listing: Listing, now: datetime) -> bool:
    """Whether listings were left out. That hides nothing if the folder keeps its files."""
    if feed.listed_at is None or any(changed_at <= feed.listed_at for _, changed_at in listing.files):
        return False
    interval = (check.due_at or now) - now
    return now - feed.listed_at > 2 * interval + MAX_DELAY


def prune(now: datetime) -> None:
    FileDelivery.objects.filter(stated_at__lt=now - RETENTION).delete()
    FileRun.objects.filter(due_at__lt=now - RETENTION).delete()
    FileExcuse.objects.filter(ends_at__lt=now - RETENTION).delete()


def _lock_feed(integration_id: int, environment_id: int, contract: str) -> FileFeed:
    feeds = FileFeed.objects.select_for_update(no_key=True)
    feed, _ = feeds.get_or_create(integration_id=integration_id, environment_id=environment_id, contract=contract)
    return feed


def _clean_name(name: str) -> str:
    return secret_text.mask("".join(filter(str.isprintable, name)))[:MAX_LINE_LENGTH]
