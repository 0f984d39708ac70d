"""Stores the outcome of each deadline that has passed. Whoever does so holds the lock on the integration."""

from collections.abc import Collection
from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.design.definitions import due_times
from registry.design.definitions.due_times import NEVER
from registry.design.diff import matching
from registry.design.record import DesignRecord
from registry.file_deliveries.histories import load_histories, load_terms
from registry.file_deliveries.punctuality import FileHistory
from registry.models import Environment, FileDelivery, FileFeed, FileRun, Integration, Revision, SyntheticCheck

BATCH = 100
MAX_BATCHES = 10
MAX_PAUSE = timedelta(days=1)


def settle_due() -> None:
    """Settle the feeds whose next deadline has passed.

    Safe to run twice at once. Readers judge what isn't stored yet, so no answer waits for this.
    """
    due = FileFeed.objects.exclude(due_at__gte=timezone.now())
    waiting = Integration.objects.filter(pk__in=due.values("integration")).order_by("pk")
    for _ in range(MAX_BATCHES):
        with transaction.atomic():
            keys = list(waiting.select_for_update(no_key=True, skip_locked=True).values_list("pk", flat=True)[:BATCH])
            if not keys:
                return
            settle(list(due.filter(integration__in=keys).values_list("pk", flat=True)))


def settle(feed_ids: Collection[int], *, changed_at: datetime = NEVER) -> list[FileHistory]:
    """Store the outcomes of the feeds' runs that are due, and return their histories.

    `changed_at` is the earliest moment about which something new is known. Stored runs that close later are judged
    again.
    """
    now = timezone.now()
    feeds = FileFeed.objects.filter(pk__in=feed_ids)
    histories = load_histories(load_terms(feeds), now, changed_at=changed_at)
    runs, awaiting_feeds = [], []
    for history in histories:
        if history.feed.pk not in feed_ids:
            continue
        runs += [run for run in history.open_runs if run.pk or run.due_at < now]
        if next_run := history.next_run:
            history.feed.due_at = next_run.due_at
            awaiting_feeds.append(history.feed)
    FileRun.objects.bulk_create([run for run in runs if run.pk is None], ignore_conflicts=True, batch_size=1_000)
    FileRun.objects.bulk_create(
        [run for run in runs if run.pk],
        update_conflicts=True,
        unique_fields=("id",),
        update_fields=("is_watched", "outcome", "excuse", "arrived_at", "file_name", "source"),
        batch_size=1_000,
    )
    feeds.update(settled_at=now, due_at=now + MAX_PAUSE)
    FileFeed.objects.bulk_update(awaiting_feeds, ("due_at",))
    return histories


def hand_over(environment: Environment, old: Revision, new: Revision) -> None:
    """Before another version is served, store what was due under the old one, and follow renamed contracts."""
    if not any(contract.protocol == "file" for contract in (*old.record.contracts, *new.record.contracts)):
        return
    feeds = FileFeed.objects.filter(integration=old.integration_id, environment=environment)
    checks = SyntheticCheck.objects.filter(integration=old.integration_id, environment=environment)
    histories = settle(list(feeds.values_list("pk", flat=True)))
    feeds.update(due_at=None)
    renames = _find_renames(old.record, new.record)
    _keep_waiting_runs(histories, new.record, renames)
    new_patterns = {contract.name: contract.definition.file_pattern for contract in new.record.contracts}
    for contract in old.record.contracts:
        name, pattern = contract.name or "", contract.definition.file_pattern
        if pattern and pattern != new_patterns.get(renames.get(name, name)):
            deliveries = FileDelivery.objects.filter(feed__in=feeds.filter(contract=name), former_pattern="")
            deliveries.update(former_pattern=pattern)
    for old_name, new_name in renames.items():
        if feed := feeds.filter(contract=old_name).first():
            feeds.filter(pk=feed.pk).update(former_names=sorted({*feed.former_names, old_name}))
        for rows in (feeds, checks):
            # A row that is left from an earlier contract with the new name gets the old name.
            if rows.filter(contract=old_name).update(contract=""):
                rows.filter(contract=new_name).update(contract=old_name)
                rows.filter(contract="").update(contract=new_name)


def _keep_waiting_runs(histories: list[FileHistory], new: DesignRecord, renames: dict[str, str]) -> None:
    """Store the runs whose new deadline has passed while their old one hasn't. Neither version would judge them."""
    timings = {contract.name: due_times.Timing.of(contract.definition) for contract in new.contracts}
    for history in histories:
        now = history.now
        timing = timings.get(renames.get(history.terms.contract, history.terms.contract))
        waiting = [run for run in history.open_runs if not run.pk and run.due_at >= now]
        if timing is not None and waiting and history.feed.pk:
            new_runs = due_times.read(timing).list_runs(waiting[0].scheduled_at - due_times.DAY, now)
            skipped_times = {run.scheduled_at for run in new_runs if run.due_at < now}
            FileRun.objects.bulk_create(run for run in waiting if run.scheduled_at in skipped_times)


def _find_renames(old: DesignRecord, new: DesignRecord) -> dict[str, str]:
    before, after = ([own for own in record.contracts if own.protocol == "file"] for record in (old, new))
    renames = {}
    for origin, index in matching.find_successors(before, after).items():
        first, second = before[origin], after[index]
        has_same_names = first.definition.file_pattern == second.definition.file_pattern
        if first.name != second.name and (has_same_names or matching.match([first], [second])):
            renames[first.name or ""] = second.name or ""
    return renames
