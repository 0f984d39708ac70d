"""Lets only one worker read a source at a time.

A worker takes a lease, which expires by itself so that a killed worker blocks nobody for long. A worker that only
stalled may wake up after another has taken over. So each lease gets a higher number, its fence, and a batch is only
stored while the source still has that number. The newer worker always wins.
"""

import logging
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry.dead_letters.collection.parsing import TopicDesign
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.models import DeadLetterSource
from registry.models.dead_letters.sources import CONVENTIONS
from registry.support.errors import locate_error
from registry.support.validation import truncate

log = logging.getLogger(__name__)
LEASE = timedelta(minutes=2)
MAX_RUN_S = 120


class LostLease(Exception):
    """Another worker reads the source, or its settings changed. The messages held must not be stored."""


@dataclass(slots=True)
class SourceLease:
    """A worker's right to read a source. It ends when the source gets a higher `fence`."""

    source: DeadLetterSource
    fence: int
    design: TopicDesign

    def lock_source(self) -> DeadLetterSource:
        """Lock the source, so that nobody takes it over before this transaction commits. Raises LostLease if someone
        already has.
        """
        current = DeadLetterSource.objects.select_for_update(no_key=True).get(pk=self.source.pk)
        if current.fence != self.fence or not current.is_active:
            raise LostLease
        # If the owner hides more while a batch is being read, the batch must respect it.
        self.source.searchable = current.searchable
        self.source.masked = current.masked
        self.source.origin_aliases = current.origin_aliases
        self.source.partitioner = current.partitioner
        self.source.allowed_destinations = current.allowed_destinations
        self.source.settings_version = current.settings_version
        for name in (*CONVENTIONS, "removed_headers"):
            setattr(self.source, name, getattr(current, name))
        self.design.mask = Mask(current.masked)
        self.design.writer_schemas = SourceSchemas(self.source)
        return current


@transaction.atomic
def claim(key: int) -> SourceLease | None:
    """Take a lease on the source. Return None if another worker has it, or if the source isn't read.

    If two workers try at once, the first to lock the row wins. The other doesn't wait.
    """
    now = timezone.now()
    readable_sources = (
        DeadLetterSource.objects.active().without_lease(now).exclude(mode=DeadLetterSource.Mode.COUNTS).filter(pk=key)
    )
    source = (
        readable_sources.select_related("broker__environment", "integration")
        .select_for_update(no_key=True, skip_locked=True, of=("self",))
        .first()
    )
    if source is None:
        return None
    source.fence = source.fence + 1
    source.lease_until = now + LEASE
    source.save(update_fields=("fence", "lease_until"))
    design = TopicDesign.load(source)
    return SourceLease(source, source.fence, design)


def release(lease: SourceLease, error_text: str, *, through: datetime | None, pause: timedelta | None) -> None:
    """End the lease, so that the next reading needn't wait for it to expire.

    `through` is the time the reading began, if it reached the end. A worker that has lost its lease changes nothing,
    because the source now belongs to another.
    """
    leased_row = DeadLetterSource.objects.filter(pk=lease.source.pk, fence=lease.fence)
    now = timezone.now()
    extra_fields = {"read_through_at": through} if through else {}
    leased_row.update(
        lease_until=now + pause if pause else None,
        looked_at=now,
        collection_trouble=truncate(error_text, 500),
        trouble=truncate(error_text, 500) or F("count_trouble"),
        **extra_fields,
    )


def report_unexpected(error: Exception, source: DeadLetterSource) -> str:
    """Log an error, and return a sentence for the source. Both leave out its text, which may contain a password."""
    kind, location = locate_error(error)
    log.error("%s while reading %s, at %s", kind, source.place, location)
    return f"{kind} while reading it. See the worker's log."
