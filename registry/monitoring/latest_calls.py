"""The calls in the latest report of each process: how many fail now, and in which instances."""

from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import timedelta

from django.db.models import OuterRef, Subquery
from django.utils import timezone

from registry.delivery.features import LAST_REPORT
from registry.design.phrases import format_count, join_first
from registry.models import Instance
from registry.models.monitoring.traffic import ProcessTotal
from registry.models.releases.instances import REPORT_EVERY_SECONDS
from registry.telemetry.current import MIN_EVIDENCE

MAX_NAMES = 3
MAX_AGE = timedelta(seconds=2 * REPORT_EVERY_SECONDS)


@dataclass
class LatestCalls:
    """One contract in one environment. The counts are by the names of instances."""

    calls: Counter[str] = field(default_factory=Counter)
    failed: Counter[str] = field(default_factory=Counter)
    failing_releases: set[int] = field(default_factory=set)
    """The numbers of the releases with which calls failed."""
    ended: set[str] = field(default_factory=set)
    """The instances that have sent their last report."""

    @property
    def sentence(self) -> str:
        if not self.calls.total():
            return ""
        return f"{self.failed.total():,} of the latest {format_count(self.calls.total(), 'call')} failed"

    @property
    def failing_instances(self) -> str:
        """A sentence that names the failing instances, if the others succeeded too often for that to be chance."""
        # A plus before a counter leaves out the names whose count is 0.
        failing = sorted(+self.failed)
        working = (+self.calls).keys() - failing - self.ended
        if not failing or any(self.failed[name] < MIN_EVIDENCE for name in failing):
            return ""
        share = self.failed.total() / sum(self.calls[name] for name in failing)
        if share * sum(self.calls[name] for name in working) < MIN_EVIDENCE:
            return ""
        names = join_first(failing, MAX_NAMES)
        return (
            f"They only fail in {names}; {format_count(len(working), 'other instance works', 'other instances work')}."
        )


def load(integration_ids: Iterable[int]) -> dict[tuple[int, int, str], LatestCalls]:
    """Return the calls by the IDs of integration and environment, and by contract. Any of them can be looked up."""
    instance = Instance.objects.filter(pk=OuterRef("instance_id"))
    totals = ProcessTotal.objects.filter(integration__in=integration_ids, reported_at__gt=timezone.now() - MAX_AGE)
    of_instance = [Subquery(instance.values(column)) for column in ("environment", "name", "features")]
    rows = totals.values_list("integration", *of_instance, "release_number", "last_calls")
    by_place: dict[tuple[int, int, str], LatestCalls] = defaultdict(LatestCalls)
    for integration_id, environment_id, name, features, release_number, last_calls in rows:
        for contract, (call_count, failed_count) in last_calls.items():
            latest = by_place[integration_id, environment_id, contract]
            latest.calls[name] += call_count
            latest.failed[name] += failed_count
            if LAST_REPORT in features:
                latest.ended.add(name)
            if failed_count and release_number:
                latest.failing_releases.add(release_number)
    return by_place
