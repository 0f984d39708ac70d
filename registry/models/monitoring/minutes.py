"""The calls that SDKs reported for each contract in the last two hours, by the minute."""

from collections import defaultdict
from collections.abc import Iterable
from datetime import datetime

from registry.telemetry.reported import Minute

from .traffic import ProcessTotal, TrafficMinute, UnservedTotal

MinutesByContract = dict[str, list[Minute]]
"""The newest minute comes first."""


def load_many(
    integration_ids: Iterable[int], environment_ids: Iterable[int], *, after: datetime | None = None
) -> dict[tuple[int, int], MinutesByContract]:
    """Return the minutes by the IDs of integration and environment. Any pair of them can be looked up."""
    rows = TrafficMinute.objects.filter(integration__in=integration_ids, environment__in=environment_ids)
    if after:
        rows = rows.filter(minute__gt=after)
    columns = ("integration", "environment", "contract", "minute", *Minute._fields[1:])
    by_place: dict[tuple[int, int], MinutesByContract] = defaultdict(dict)
    for integration_id, environment_id, contract, minute, *counts in rows.order_by("-minute").values_list(*columns):
        by_place[integration_id, environment_id].setdefault(contract, []).append(Minute(minute.timestamp(), *counts))
    return by_place


def load(integration_id: int, environment_id: int, *, after: datetime | None = None) -> MinutesByContract:
    return load_many([integration_id], [environment_id], after=after)[integration_id, environment_id]


def prune(before: datetime, *, silent_since: datetime) -> None:
    TrafficMinute.objects.filter(minute__lt=before).delete()
    UnservedTotal.objects.filter(reported_at__lt=silent_since).delete()
    ProcessTotal.objects.filter(reported_at__lt=silent_since).delete()
