"""Divides the limits of one contract among the instances of a system (ADR 34). Pure functions.

Times are seconds since 1970, and shares are parts per million.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field

from .reports import ShareRequest

MILLION = 1_000_000
TARGET_PPM = 930_000
"""What the shares add up to. Instances save up a tenth of theirs, so the provider may see that much more."""
CEILING_PPM = 950_000
"""What the shares never exceed together. The difference lets a new instance start before others have given way."""
HEADROOM = 1.1
"""An instance gets this much more than it has asked for, if others ask for more."""
RESERVED_PART = 0.02
"""This part is divided equally, so that an idle instance can begin to call."""
SMOOTHING_S = 10
MIN_INTERVAL_S = 2
REPORTS_PER_SECOND = 50
"""Larger fleets report less often, so that one limit causes at most this many reports."""
GRACE_AFTER_OUTAGE_S = 90
"""SDKs need up to a minute to report again after an outage, and use their shares meanwhile."""
HOUR_S = 3_600


@dataclass(frozen=True, slots=True)
class Claim:
    """A request for a share, with what the instance has done since its previous one."""

    request: ShareRequest
    new_demand: int
    new_calls: int
    elapsed_s: float | None
    """None for the first request of a process."""


@dataclass(frozen=True, slots=True)
class Allotment:
    """What an instance may use until its next report."""

    share_ppm: int
    daily_calls: int | None
    report_within_s: int


@dataclass(slots=True)
class Holder:
    """An instance with a share."""

    share_ppm: int = 0
    daily_calls: int = 0
    demand_per_minute: float | None = None
    expires_at: float = 0.0


@dataclass(slots=True)
class Ledger:
    """The shares of one contract's limits, and the calls of the last day by hour since 1970."""

    holders: dict[str, Holder] = field(default_factory=dict)
    hourly_calls: dict[int, int] = field(default_factory=dict)
    updated_at: float = 0.0

    def divide(self, claims: Mapping[str, Claim], now: float, max_interval_s: int) -> dict[str, Allotment]:
        """Update the ledger with the claims of these instances, and return what each may use.

        Only a share that no other instance has is given out, so a share moves when its holder next reports.
        """
        interval_s = min(max_interval_s, max(MIN_INTERVAL_S, len(self.holders) // REPORTS_PER_SECOND))
        self._expire_holders(claims, now, interval_s)
        self._count_calls(sum(claim.new_calls for claim in claims.values()), now)
        for instance, claim in claims.items():
            holder = self.holders.setdefault(instance, Holder())
            holder.share_ppm = holder.daily_calls = 0
            holder.demand_per_minute = _estimate_demand(holder.demand_per_minute, claim)
            holder.expires_at = now + 3 * interval_s
            if claim.request.is_last:
                del self.holders[instance]
        self.updated_at = now
        return self._allot({name: claim.request for name, claim in claims.items() if name in self.holders}, interval_s)

    def _expire_holders(self, claims: Mapping[str, Claim], now: float, interval_s: int) -> None:
        """Free the shares of silent instances, unless all were silent because the registry was away."""
        has_returned = any(claim.request.share_ppm is not None for claim in claims.values())
        if has_returned and now - self.updated_at > 2 * interval_s:
            for holder in self.holders.values():
                holder.expires_at = now + GRACE_AFTER_OUTAGE_S
        self.holders = {name: holder for name, holder in self.holders.items() if holder.expires_at > now}

    def _count_calls(self, calls: int, now: float) -> None:
        hour = int(now // HOUR_S)
        self.hourly_calls = {past: count for past, count in self.hourly_calls.items() if past >= hour - 24}
        self.hourly_calls[hour] = self.hourly_calls.get(hour, 0) + calls

    def _allot(self, requests: Mapping[str, ShareRequest], interval_s: int) -> dict[str, Allotment]:
        if not requests:
            return {}
        rates = [request.calls_per_minute for request in requests.values() if request.calls_per_minute]
        demands = {name: holder.demand_per_minute for name, holder in self.holders.items()}
        targets = compute_targets(demands, min(rates, default=None))
        free_ppm = CEILING_PPM - sum(holder.share_ppm for holder in self.holders.values())
        promised_calls = sum(holder.daily_calls for holder in self.holders.values())
        used_calls = sum(self.hourly_calls.values())
        allotments = {}
        # Small shares first, so that those who ask for little aren't left with nothing.
        for instance in sorted(requests, key=targets.__getitem__):
            holder = self.holders[instance]
            target_ppm = targets[instance]
            quota = requests[instance].daily_quota
            holder.share_ppm = min(target_ppm, free_ppm)
            free_ppm -= holder.share_ppm
            remaining_calls = (quota or 0) - used_calls
            target_calls = math.ceil(remaining_calls * target_ppm / MILLION)
            holder.daily_calls = max(0, min(target_calls, remaining_calls - promised_calls))
            promised_calls += holder.daily_calls
            is_short = holder.share_ppm < target_ppm / 2
            report_within_s = interval_s // MIN_INTERVAL_S if is_short else interval_s
            allotments[instance] = Allotment(holder.share_ppm, holder.daily_calls if quota else None, report_within_s)
        return allotments


def compute_targets(demands: Mapping[str, float | None], calls_per_minute: int | None) -> dict[str, int]:
    """Return the share that each instance should have. One whose demand is unknown asks for an equal share."""
    equal_part = 1 / len(demands)
    total_demand = sum(demand or 0 for demand in demands.values())
    # A daily quota alone has no rate. Half of it follows the demand.
    capacity = calls_per_minute * TARGET_PPM / MILLION if calls_per_minute else 2 * HEADROOM * total_demand or 1
    needs = {
        name: equal_part if demand is None else max(HEADROOM * demand / capacity, RESERVED_PART * equal_part)
        for name, demand in demands.items()
    }
    total_need = sum(needs.values())
    if total_need > 1:
        parts = _cap_largest(needs)
    else:
        spare_part = 1 - total_need
        parts = {name: need + spare_part * (equal_part + need / total_need) / 2 for name, need in needs.items()}
    return {name: int(part * TARGET_PPM) for name, part in parts.items()}


def _cap_largest(needs: Mapping[str, float]) -> dict[str, float]:
    """Meet the small needs in full, and give the others equal parts of the rest."""
    parts: dict[str, float] = {}
    remaining_part = 1.0
    for name in sorted(needs, key=needs.__getitem__):
        parts[name] = min(needs[name], remaining_part / (len(needs) - len(parts)))
        remaining_part -= parts[name]
    return parts


def _estimate_demand(previous: float | None, claim: Claim) -> float | None:
    if not claim.elapsed_s or claim.elapsed_s < 0:
        return previous
    latest = claim.new_demand * 60 / claim.elapsed_s
    if previous is None:
        return latest
    weight = 1 - math.exp(-claim.elapsed_s / SMOOTHING_S)
    return previous + weight * (latest - previous)
