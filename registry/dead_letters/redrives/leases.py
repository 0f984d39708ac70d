"""Lets only one worker send a redrive at a time, so that no message goes out twice.

A database lock won't do, because each attempt is committed before it is sent. So a worker takes a lease, which expires
by itself if the worker is killed. A worker that only stalled may wake up after another has taken over. Each lease
therefore gets a higher number, its fence, and `renew` stops a worker whose number is no longer the redrive's.
"""

import time
from dataclasses import dataclass
from datetime import timedelta

from django.conf import settings
from django.utils import timezone

from registry.models import RedriveJob

MAX_SEND_S = 25
"""The longest that a client takes to learn whether the broker has a message. A worker stops sending this long before
its lease ends, so that it has the answer before another worker can take over.
"""


class LostLease(Exception):
    """The redrive was paused, or another worker has the lease."""


@dataclass(frozen=True, slots=True)
class RateShare:
    """A redrive's share of a contract's rate limit, which all active redrives to the contract divide."""

    limit: int
    contract: str
    redrives: int

    @property
    def per_minute(self) -> int:
        return max(1, self.limit // self.redrives)

    def __str__(self) -> str:
        suffix = f", shared by {self.redrives} redrives" if self.redrives > 1 else ""
        return f"Slowed to {self.per_minute:,} a minute: {self.contract} allows {self.limit:,}{suffix}."


@dataclass(slots=True)
class Lease:
    """A worker's right to send a redrive. `ends_at` uses the monotonic clock, which never jumps."""

    job: RedriveJob
    fence: int
    ends_at: float
    share: RateShare | None = None
    """Set when sending starts; None if the design states no limit."""

    @property
    def may_send(self) -> bool:
        return time.monotonic() < self.ends_at - min(MAX_SEND_S, _get_lease_seconds() / 2)

    @property
    def rate_per_minute(self) -> int:
        """The requested rate, or less if the contract's limit was lowered or is shared with other redrives."""
        return min(self.job.rate_per_minute, self.share.per_minute) if self.share else self.job.rate_per_minute

    @property
    def slowdown_reason(self) -> str:
        """The reason why the rate is reduced, or ""."""
        return str(self.share) if self.rate_per_minute < self.job.rate_per_minute else ""


def _get_lease_seconds() -> float:
    return float(settings.REDRIVE_LEASE_SECONDS)


def take(job_pk: int) -> Lease | None:
    """Take the lease, or return None if another worker has it or the redrive needs none.

    Two workers may read the same fence. The update only matches while the fence is unchanged, so the first worker wins,
    and no two ever hold the same number.
    """
    now = timezone.now()
    ends_at = time.monotonic() + _get_lease_seconds()
    available_job = RedriveJob.objects.needing_worker().without_lease(now).filter(pk=job_pk)
    last_fence = available_job.values_list("fence", flat=True).first()
    if last_fence is None:
        return None
    fence = last_fence + 1
    lease_until = now + timedelta(seconds=_get_lease_seconds())
    if not available_job.filter(fence=last_fence).update(lease_until=lease_until, fence=fence):
        return None
    job = RedriveJob.objects.select_related("source__integration", "source__broker__environment").get(pk=job_pk)
    return Lease(job, fence, ends_at)


def renew(lease: Lease, *states: str) -> RedriveJob:
    """Extend the lease. Raises LostLease if another worker has taken over, or the redrive is in none of `states`.

    The row stays locked until the caller commits, so a pause or a takeover has to wait for that.
    """
    ends_at = time.monotonic() + _get_lease_seconds()
    job = RedriveJob.objects.select_for_update(no_key=True).filter(pk=lease.job.pk).first()
    if job is None or job.fence != lease.fence or job.state not in states:
        raise LostLease
    job.lease_until = timezone.now() + timedelta(seconds=_get_lease_seconds())
    job.save(update_fields=("lease_until",))
    job.source = lease.job.source
    lease.job = job
    lease.ends_at = ends_at
    return job
