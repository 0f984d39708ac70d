"""Leases on redrives: one worker processes a redrive at a time, protected by a fence."""

import time
from dataclasses import dataclass
from datetime import timedelta

from django.conf import settings
from django.utils import timezone

from registry.models import RedriveJob

MAX_SEND_S = 25
"""The maximum number of seconds a client takes to learn whether the broker has a message. No sending starts less than
this before the end of the lease.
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
    """A worker's lease on a redrive. `ends_at` is a time of this process's monotonic clock."""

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
    """One statement claims the fence that follows the one that was read, so only one worker ever gets that number."""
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
    """Lock the redrive's row and renew the lease. Raises LostLease."""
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
