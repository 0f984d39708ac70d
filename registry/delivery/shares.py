"""Divides the limits of one contract among the instances of a system (ADR 34). Pure functions.

A grant is a number of calls that may be sent at once. A share, in parts per million, sets the pace without one.
Times are seconds since 1970.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from enum import Enum, auto
from zoneinfo import ZoneInfo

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
GRACE_PER_SILENT_SECOND = 6
"""Seconds of grace for each second of an outage, because SDKs report again sooner after a short one."""
QUOTA_RESERVE = 0.02
"""This part of the remaining quota is only given out in small pieces, so that a new instance always gets some."""
QUOTA_PIECES = 20
USUAL_BURST = 15
"""The calls that each instance may send at once while the fleet has room."""
EVENNESS = 1.3
"""An overloaded fleet may send this much more than its limit for SMOOTHING_S."""
HOUR_S = 3_600


class FleetState(Enum):
    """Decides what the instances get besides their shares. The first state that applies counts."""

    RECOVERING = auto()
    """An instance isn't back after an outage, and may be sending at its pace. There are no grants."""
    MIXED = auto()
    """An instance doesn't obey grants, so it keeps its pace whatever the others send. There are no grants."""
    OVERLOADED = auto()
    """The last minute's demand is above the limit. Grants follow the shares."""
    BUSY = auto()
    """Only the demand of the last SMOOTHING_S is above the limit. Instances may ask for more."""
    CALM = auto()
    """Instances may ask for more, and send USUAL_BURST calls in a second."""


@dataclass(frozen=True, slots=True)
class Claim:
    """A request for a share, with what the instance has done since its previous one."""

    request: ShareRequest
    new_demand: int
    new_calls: int
    elapsed_s: float
    """0 for the first request of a process."""
    obeys_grants: bool = False


@dataclass(frozen=True, slots=True)
class Share:
    """What an instance may use of a contract's shared limits, until it gets another share."""

    share_ppm: int
    """Its part of the limits per second and per minute, in parts per million."""
    daily_calls: int | None
    """The calls of the daily quota that it may add to `sent` at the pace of its share. Null without a quota."""
    report_within_s: int
    """When to report again. After three times as long without an answer, it goes on at the pace of its share."""
    quota_returns_in_s: int | None
    """When the daily quota has room again. Null unless it is spent."""
    calls: int | None = None
    """The grant: calls that it may add to `sent` at once. Null unless all instances have the feature `grants`."""
    has_more: bool = False
    """Whether it should report as soon as it has used half of the grant, to get another one."""
    calls_per_second: int = 0
    """The calls that it may send in a second, if that is more than its share and within the limit."""


@dataclass
class Holder:
    """An instance with a share."""

    share_ppm: int = 0
    daily_calls: int = 0
    demand_per_minute: float | None = None
    expires_at: float = 0.0


@dataclass(slots=True)
class Ledger:
    """The shares and grants of one contract's limits, and their use in the last day and minute."""

    holders: dict[str, Holder] = field(default_factory=dict)
    hourly_calls: dict[int, int] = field(default_factory=dict)
    updated_at: float = 0.0
    grants: dict[str, int] = field(default_factory=dict)
    recent_demand: dict[int, float] = field(default_factory=dict)
    recent_calls: dict[int, float] = field(default_factory=dict)
    """Like `recent_demand`, this is keyed by second and covers the last minute."""
    awaited: list[str] = field(default_factory=list)
    """The holders that haven't reported since an outage."""

    def divide(self, claims: Mapping[str, Claim], now: float, max_interval_s: int) -> dict[str, Share]:
        """Update the ledger with the claims of these processes, and return what each may use.

        Only what no other process has is given out, so a share or a grant moves when its holder next reports.
        """
        interval_s = min(max_interval_s, max(MIN_INTERVAL_S, len(self.holders) // REPORTS_PER_SECOND))
        self._expire_holders(claims, now, interval_s)
        for process, claim in claims.items():
            self.grants.pop(process, None)
            holder = self.holders.setdefault(process, Holder())
            holder.share_ppm = holder.daily_calls = 0
            holder.demand_per_minute = _estimate_demand(holder.demand_per_minute, claim)
            holder.expires_at = now + 3 * interval_s
            if claim.request.is_last:
                del self.holders[process]
            elif claim.obeys_grants:
                self.grants[process] = 0
        self._count_use(claims, now, interval_s)
        self.updated_at = now
        return self._allot({name: claim for name, claim in claims.items() if name in self.holders}, now, interval_s)

    def _expire_holders(self, claims: Mapping[str, Claim], now: float, interval_s: int) -> None:
        """Free the shares of silent instances, unless all were silent because the registry was away."""
        has_returned = any(claim.request.share_ppm is not None for claim in claims.values())
        silent_s = now - self.updated_at
        awaited = set(self.awaited)
        if has_returned and silent_s > 2 * interval_s:
            grace_s = min(GRACE_AFTER_OUTAGE_S, GRACE_PER_SILENT_SECOND * silent_s)
            # Only once, or each further pause would keep the share of an instance that has stopped.
            for process in self.holders.keys() - awaited:
                self.holders[process].expires_at = now + grace_s
                awaited.add(process)
        self.holders = {name: holder for name, holder in self.holders.items() if holder.expires_at > now}
        self.awaited = sorted(awaited.intersection(self.holders).difference(claims))

    def _find_state(self, rate: int | None, now: float) -> FleetState:
        if self.awaited:
            return FleetState.RECOVERING
        if len(self.grants) < len(self.holders):
            return FleetState.MIXED
        if rate and sum(self.recent_demand.values()) > rate:
            return FleetState.OVERLOADED
        if rate and _sum_latest(self.recent_demand, now) > rate * SMOOTHING_S / 60:
            return FleetState.BUSY
        return FleetState.CALM

    def _count_use(self, claims: Mapping[str, Claim], now: float, interval_s: int) -> None:
        """Count what the processes have reported. Those that went silent may have used all of their grants."""
        for claim in claims.values():
            # After an outage, a report covers a long time, and its calls must not fill the next minute.
            seconds = int(claim.elapsed_s) if claim.elapsed_s > 3 * interval_s else 1
            for second in range(int(now) - min(seconds, 60) + 1, int(now) + 1):
                self.recent_demand[second] = self.recent_demand.get(second, 0) + claim.new_demand / seconds
                self.recent_calls[second] = self.recent_calls.get(second, 0) + claim.new_calls / seconds
            hour = _find_quota_hours(claim.request, now)[-1]
            self.hourly_calls[hour] = self.hourly_calls.get(hour, 0) + claim.new_calls
        lost_calls = sum(self.grants.pop(process) for process in self.grants.keys() - self.holders.keys())
        self.recent_calls[second] += lost_calls
        self.hourly_calls[hour] += lost_calls
        self.recent_demand = {second: count for second, count in self.recent_demand.items() if second > now - 61}
        self.recent_calls = {second: count for second, count in self.recent_calls.items() if second > now - 61}
        self.hourly_calls = {hour: count for hour, count in self.hourly_calls.items() if hour >= now // HOUR_S - 25}

    def _allot(self, claims: Mapping[str, Claim], now: float, interval_s: int) -> dict[str, Share]:
        if not claims:
            return {}
        rate = min(filter(None, (claim.request.calls_per_minute for claim in claims.values())), default=None)
        targets = compute_targets({name: holder.demand_per_minute for name, holder in self.holders.items()}, rate)
        free_ppm = CEILING_PPM - sum(holder.share_ppm for holder in self.holders.values())
        promised_calls = sum(holder.daily_calls for holder in self.holders.values())
        state = self._find_state(rate, now)
        allotments = {}
        # Small shares first, so that those who ask for little aren't left with nothing.
        for process in sorted(claims, key=targets.__getitem__):
            holder, claim, target_ppm = self.holders[process], claims[process], targets[process]
            holder.share_ppm = min(target_ppm, free_ppm)
            free_ppm -= holder.share_ppm
            remaining_calls, returns_in_s = self._read_quota(claim.request, now)
            holder.daily_calls = _divide_quota(remaining_calls, promised_calls, target_ppm)
            promised_calls += holder.daily_calls
            share = Share(holder.share_ppm, None, interval_s, None)
            if holder.share_ppm < target_ppm / 2:
                share = replace(share, report_within_s=interval_s // MIN_INTERVAL_S)
            quota_room = math.inf
            if claim.request.daily_quota:
                quota_room = remaining_calls
                share = replace(share, daily_calls=holder.daily_calls)
            if state not in (FleetState.RECOVERING, FleetState.MIXED):
                room = min(quota_room, self._find_room(state, rate, now))
                paced_calls = (rate or 0) * target_ppm / MILLION * interval_s / 60
                wanted_calls = self._estimate_need(claim, rate, room)
                share = self._add_grant(share, process, state, room, wanted_calls, paced_calls)
            if quota_room <= sum(self.grants.values()):
                share = replace(share, quota_returns_in_s=returns_in_s)
            allotments[process] = share
        return allotments

    def _read_quota(self, request: ShareRequest, now: float) -> tuple[int, int]:
        """Return the calls that remain of the daily quota, and the seconds until used ones count no more."""
        hours = _find_quota_hours(request, now)
        used_calls = {hour: calls for hour, calls in self.hourly_calls.items() if calls and hour >= hours[0]}
        returns_at: float = (min(used_calls, default=hours[-1]) + len(hours)) * HOUR_S
        if request.quota_time_zone:
            returns_at = _find_day(request.quota_time_zone, now)[1]
        return (request.daily_quota or 0) - sum(used_calls.values()), math.ceil(returns_at - now)

    def _find_room(self, state: FleetState, rate: int | None, now: float) -> float:
        """Return the calls that still fit into the minute, including those that are granted."""
        if rate is None:
            return 10**12
        room = rate - sum(self.recent_calls.values())
        if state is FleetState.OVERLOADED:  # otherwise each minute would be used up in its first seconds
            return min(room, EVENNESS * rate * SMOOTHING_S / 60 - _sum_latest(self.recent_calls, now))
        return room

    def _estimate_need(self, claim: Claim, rate: int | None, room: float) -> int:
        """Return how large a grant the instance should have: three times its new demand, or enough for a burst."""
        idle_calls = min(max(USUAL_BURST, (rate or 0) / 30), room / 2 / len(self.holders))
        return max(int(idle_calls), 3 * claim.new_demand)

    def _add_grant(
        self, share: Share, process: str, state: FleetState, room: float, wanted_calls: int, paced_calls: float
    ) -> Share:
        free_calls = max(0, int(room) - sum(self.grants.values()))
        if state is FleetState.OVERLOADED:
            self.grants[process] = min(wanted_calls, free_calls, math.ceil(2 * paced_calls))
            return replace(share, calls=self.grants[process])
        # Half of the room stays here, for instances that start or that ask for more.
        calls = self.grants[process] = min(wanted_calls, math.ceil(free_calls / 2))
        share = replace(share, calls=calls, has_more=calls < free_calls)
        if state is FleetState.CALM:
            return replace(share, calls_per_second=USUAL_BURST)
        return share


def _divide_quota(remaining_calls: int, promised_calls: int, target_ppm: int) -> int:
    """Return the calls of the daily quota that one instance may send at its pace."""
    free_calls = remaining_calls - promised_calls
    unreserved_calls = free_calls - math.ceil(QUOTA_RESERVE * remaining_calls)
    available_calls = max(unreserved_calls, math.ceil(free_calls / QUOTA_PIECES))
    return max(0, min(available_calls, math.ceil(remaining_calls * target_ppm / MILLION)))


def _sum_latest(counts: Mapping[int, float], now: float) -> float:
    return sum(count for second, count in counts.items() if second > now - SMOOTHING_S)


def _find_quota_hours(request: ShareRequest, now: float) -> range:
    """Return the hours since 1970 whose calls count. The last one takes new calls.

    If a day ends within an hour, as in India, its last minutes are counted in the hour before.
    """
    hour = int(now // HOUR_S)
    if not request.quota_time_zone:
        return range(hour - 24, hour + 1)
    starts_at, ends_at = _find_day(request.quota_time_zone, now)
    return range(int(starts_at // HOUR_S), min(hour + 1, int(ends_at // HOUR_S)))


def _find_day(time_zone: str, now: float) -> tuple[float, float]:
    midnight = datetime.fromtimestamp(now, ZoneInfo(time_zone)).replace(hour=0, minute=0, second=0, microsecond=0)
    return midnight.timestamp(), (midnight + timedelta(days=1)).timestamp()


def compute_targets(demands: Mapping[str, float | None], calls_per_minute: int | None) -> dict[str, int]:
    """Return the share that each instance should have. One whose demand is unknown asks for an equal share."""
    equal_part = 1 / len(demands)
    total_demand = sum(demand or 0 for demand in demands.values())
    # A daily quota alone has no rate. Half of it follows the demand.
    quota_capacity = 2 * HEADROOM * total_demand or 1
    capacity = calls_per_minute * TARGET_PPM / MILLION if calls_per_minute else quota_capacity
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
    if claim.elapsed_s <= 0:
        return previous
    latest = claim.new_demand * 60 / claim.elapsed_s
    if previous is None:
        return latest
    weight = 1 - math.exp(-claim.elapsed_s / SMOOTHING_S)
    return previous + weight * (latest - previous)
