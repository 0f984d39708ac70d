"""Leases on sources: one worker reads a source at a time, protected by a fence."""

import logging
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.dead_letters import designs
from registry.dead_letters.masking import Mask
from registry.dead_letters.parsing import Terms
from registry.errors import kind_and_place
from registry.models import DeadLetterSource
from registry.services.text import truncate

log = logging.getLogger(__name__)
LEASE = timedelta(minutes=2)
MAX_RUN_S = 120


class LostLease(Exception):
    """Another worker reads the source, or its settings changed. The messages held must not be stored."""


@dataclass(slots=True)
class Reader:
    """A worker's lease on a source, identified by its fence."""

    source: DeadLetterSource
    fence: int
    terms: Terms

    def held(self) -> DeadLetterSource:
        """Return the locked source if the lease is still valid. Raises LostLease."""
        now = DeadLetterSource.objects.select_for_update(no_key=True).get(pk=self.source.pk)
        if now.fence != self.fence or not now.is_active:
            raise LostLease
        # If the owner hides more while a batch is being read, the batch must respect it.
        self.source.searchable, self.source.masked = now.searchable, now.masked
        self.source.origin_aliases, self.source.partitioner = now.origin_aliases, now.partitioner
        self.terms.mask = Mask(now.masked)
        return now


@transaction.atomic
def claim(key: int) -> Reader | None:
    """Take a lease on the source. Return None if another worker has it, or if the source isn't read."""
    now = timezone.now()
    reads = (
        DeadLetterSource.objects.active().without_lease(now).exclude(mode=DeadLetterSource.Mode.COUNTS).filter(pk=key)
    )
    source = (
        reads.select_related("broker__environment", "integration")
        .select_for_update(no_key=True, skip_locked=True, of=("self",))
        .first()
    )
    if source is None:
        return None
    source.fence, source.lease_until = source.fence + 1, now + LEASE
    source.save(update_fields=("fence", "lease_until"))
    terms = Terms.of(designs.served_design(source), source.topic, masked=source.masked)
    return Reader(source, source.fence, terms)


def release(reader: Reader, trouble: str, *, through: datetime | None, rest: timedelta | None) -> None:
    """End the lease, optionally with a pause. `through` is the time the reading began, if it reached the end.

    Does nothing if the lease was lost.
    """
    mine = DeadLetterSource.objects.filter(pk=reader.source.pk, fence=reader.fence)
    now, read = timezone.now(), {"read_through_at": through} if through else {}
    mine.update(lease_until=now + rest if rest else None, looked_at=now, trouble=truncate(trouble, 500), **read)


def unexpected(problem: Exception, source: DeadLetterSource) -> str:
    kind, where = kind_and_place(problem)
    log.error("%s while reading %s, at %s", kind, source.place, where)
    return f"{kind} while reading it. See the worker's log."
