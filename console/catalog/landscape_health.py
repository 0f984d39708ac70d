"""The live state of the map's lines, from the newest health samples of their integrations."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta

from django.utils import timezone

from registry.formats.exporters.landscape import Graph, LineStatus, Link
from registry.models import HealthPoint

STEP_SECONDS = 60
WINDOW = timedelta(minutes=5)
STALE_AFTER = timedelta(seconds=90)
WARNING_PERCENT = 1
FAILING_PERCENT = 10
NO_REPORTS = LineStatus("unknown", "no reports")


@dataclass(slots=True)
class Health:
    """One or more integrations, over the environments of the map."""

    has_traffic: bool = False
    calls_per_minute: float = 0
    failures_per_minute: float = 0
    open_breakers: int = 0
    dead_letters: int = 0

    @property
    def error_percent(self) -> float:
        return 100 * self.failures_per_minute / self.calls_per_minute if self.calls_per_minute else 0

    @property
    def status(self) -> LineStatus:
        return self.summarize(with_letters=True)

    def summarize(self, *, with_letters: bool) -> LineStatus:
        """Return the most urgent fact."""
        errors = f"{self.error_percent:.0f} % errors"
        if self.open_breakers:
            return LineStatus("bad", "breaker open")
        if self.error_percent >= FAILING_PERCENT:
            return LineStatus("bad", errors)
        if with_letters and self.dead_letters:
            return LineStatus("warn", f"{_abbreviate(self.dead_letters)} dead letter{'s' * (self.dead_letters > 1)}")
        if self.error_percent >= WARNING_PERCENT:
            return LineStatus("warn", errors)
        if not self.has_traffic:
            return NO_REPORTS
        if not self.calls_per_minute:
            return LineStatus("unknown", "no calls")
        return LineStatus("good", f"{_abbreviate(max(self.calls_per_minute, 1))} a minute")


def load_health(graph: Graph, environment: str) -> dict[str, Health]:
    """Return the health by integration, in one environment or else in all production environments. One query."""
    now = timezone.now()
    slugs = {agreement.slug for link in graph.links for agreement in link.agreements}
    points = HealthPoint.objects.filter(
        integration__slug__in=slugs, step_seconds=STEP_SECONDS, starts_at__gte=now - WINDOW
    )
    points = (
        points.filter(environment__slug=environment) if environment else points.filter(environment__is_production=True)
    )
    columns = ("integration__slug", "environment_id", "sampled_at", "calls", "failed", "open_breakers", "dead_letters")
    series = defaultdict(list)
    for point in points.order_by("starts_at").values_list(*columns, named=True):
        series[point.integration__slug, point.environment_id].append(point)
    health_by_slug: defaultdict[str, Health] = defaultdict(Health)
    for (slug, _), samples in series.items():
        newest = samples[-1]
        if newest.sampled_at < now - STALE_AFTER:
            continue
        health = health_by_slug[slug]
        health.open_breakers += newest.open_breakers or 0
        health.dead_letters += newest.dead_letters or 0
        oldest = next((sample for sample in samples if sample.calls is not None), newest)
        if newest.calls is None or oldest is newest:
            continue
        minutes = (newest.sampled_at - oldest.sampled_at) / timedelta(minutes=1)
        health.has_traffic = True
        health.calls_per_minute += max(newest.calls - (oldest.calls or 0), 0) / minutes
        health.failures_per_minute += max((newest.failed or 0) - (oldest.failed or 0), 0) / minutes
    return dict(health_by_slug)


def summarize_line(link: Link, health_by_slug: dict[str, Health]) -> LineStatus | None:
    """Return the state of a line's integrations, or None if none of them is in force."""
    if not link.is_in_force:
        return None
    statuses = (health_by_slug.get(agreement.slug) for agreement in link.agreements)
    return _add_up(filter(None, statuses)).summarize(with_letters=link.kind == "message")


def _add_up(healths: Iterable[Health]) -> Health:
    total = Health()
    for health in healths:
        total.has_traffic |= health.has_traffic
        total.calls_per_minute += health.calls_per_minute
        total.failures_per_minute += health.failures_per_minute
        total.open_breakers += health.open_breakers
        total.dead_letters += health.dead_letters
    return total


def _abbreviate(number: float) -> str:
    if number >= 999_500:
        return f"{number / 1_000_000:.0f}M"
    return f"{number / 1_000:.0f}k" if number >= 999.5 else f"{number:.0f}"
