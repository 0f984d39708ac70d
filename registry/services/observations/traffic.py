"""The traffic of one environment between systems: names are matched, and each pair of systems gets one source."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cache

from registry.formats.monitoring.telemetry import LABELS, Selector
from registry.models import NameRule, ObservedDay, ObservedPair, System, TelemetryServer
from registry.services.observations.designs import Designs
from registry.telemetry.names import Matcher, to_host
from registry.telemetry.summary import Summary, combine_simultaneous

DAYS = 7
SAME_TIME = timedelta(minutes=10)
_RANKS = {name: rank for rank, name in enumerate(LABELS)}


class Names:
    """The systems, and what people decided about names."""

    def __init__(self) -> None:
        rules = list(NameRule.objects.values_list("name", "callee", "system__slug"))
        matcher = Matcher(System.objects.values_list("slug", "name"), {name: slug for name, _, slug in rules if slug})
        self.find_system = cache(matcher.find_system)
        self.suggest_system = cache(matcher.suggest_system)
        self._ignored = {(name, callee) for name, callee, slug in rules if not slug}

    def is_ignored(self, consumer: str, provider: str) -> bool:
        return not self._ignored.isdisjoint({(consumer, ""), (provider, ""), (consumer, provider)})


@dataclass(slots=True)
class Traffic:
    """The calls between two systems. A name that matches none stands for itself, and a missing one is empty."""

    consumer: str
    provider: str
    unknown_names: list[str]
    pairs: list[ObservedPair] = field(default_factory=list)
    """Those of all sources."""
    source: str = ""
    summary: Summary = field(default_factory=Summary)

    @property
    def selectors(self) -> list[Selector]:
        pairs = (pair for pair in self.pairs if pair.source == self.source)
        return sorted((pair.client_label, pair.client_name, pair.server_label, pair.server_name) for pair in pairs)

    @property
    def called_at(self) -> datetime | None:
        return max((pair.called_at for pair in self.pairs if pair.called_at), default=None)

    @property
    def quiet_since(self) -> datetime:
        return max(pair.quiet_since for pair in self.pairs)

    @property
    def first_seen_at(self) -> datetime:
        return min(pair.first_seen_at for pair in self.pairs)

    @property
    def reported_at(self) -> datetime:
        return max(pair.reported_at for pair in self.pairs)


def load_traffic(
    server: TelemetryServer, names: Names, designs: Designs, now: datetime
) -> dict[tuple[str, str], Traffic]:
    summaries: dict[int, Summary] = defaultdict(Summary)
    days = ObservedDay.objects.filter(pair__server=server, day__gt=now.astimezone(UTC).date() - timedelta(days=DAYS))
    for pair_id, stored in days.values_list("pair_id", "summary").iterator():
        summaries[pair_id].add(Summary.from_json(stored))
    by_systems: dict[tuple[str, str], Traffic] = {}
    for pair in server.pairs.all():
        traffic = _match(pair, server.environment.slug, names, designs)
        by_systems.setdefault((traffic.consumer, traffic.provider), traffic).pairs.append(pair)
    for traffic in by_systems.values():
        _, traffic.source, traffic.summary = min(_rank_sources(traffic, summaries), key=lambda ranked: ranked[0])
    return by_systems


def _match(pair: ObservedPair, environment: str, names: Names, designs: Designs) -> Traffic:
    consumer, provider = names.find_system(pair.client_name), names.find_system(pair.server_name)
    provider = provider or designs.find_provider(environment, consumer, to_host(pair.server_name))
    unknown = [name for name, slug in ((pair.client_name, consumer), (pair.server_name, provider)) if not slug]
    return Traffic(consumer or pair.client_name, provider or pair.server_name, unknown)


def _rank_sources(
    traffic: Traffic, summaries: dict[int, Summary]
) -> Iterator[tuple[tuple[bool, bool, int], str, Summary]]:
    """Sources count the same calls, so they are never added up. The best one is current and has latencies."""
    called_at = traffic.called_at
    for source in {pair.source for pair in traffic.pairs}:
        pairs = [pair for pair in traffic.pairs if pair.source == source]
        summary = combine_simultaneous([summaries[pair.pk] for pair in pairs])
        is_current = any(called_at and pair.called_at and pair.called_at > called_at - SAME_TIME for pair in pairs)
        yield (not is_current, not summary.buckets, _RANKS[source]), source, summary
