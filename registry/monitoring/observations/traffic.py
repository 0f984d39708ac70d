"""The traffic of one environment between systems: names are matched, and each protocol of a pair gets one source."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from registry.models import ObservedDay, ObservedPair, TelemetryServer
from registry.monitoring.observations.designs import Designs
from registry.monitoring.observations.naming import Names, Resolver
from registry.support import streaming
from registry.telemetry.instrumentation import BY_NAME, OWN, Selector
from registry.telemetry.summary import Summary, combine_simultaneous

DAYS = 7
CLEARLY_MORE = 1.1
MIN_MORE_CALLS = 10
SAME_TIME = timedelta(minutes=10)
"""Times that are closer than this count as the same."""


@dataclass(slots=True)
class Traffic:
    """The calls between two systems. A name that matches none stands for itself."""

    consumer: str
    provider: str
    unknown_names: list[str]
    pairs: list[ObservedPair] = field(default_factory=list)
    """The pairs of caller and provider from all sources."""
    sources: list[str] = field(default_factory=list)
    """The sources that the calls are counted from, followed by any source that only adds the latency."""
    exact_sources: list[str] = field(default_factory=list)
    """The sources whose counts may block a release or fire an alert."""
    summary: Summary = field(default_factory=Summary)
    by_protocol: dict[str, Summary] = field(default_factory=dict)

    @property
    def parts(self) -> dict[str, list[Selector]]:
        """By the name of each source in use, the labels and names that select these calls there."""
        return {source: self._list_selectors(source) for source in (*self.sources, *self.exact_sources)}

    @property
    def is_sampled(self) -> bool:
        return BY_NAME[self.sources[0]].is_sampled

    @property
    def counting_sources(self) -> list[str]:
        return self.sources[: len(self.by_protocol)]

    def _list_selectors(self, source: str) -> list[Selector]:
        pairs = (pair for pair in self.pairs if pair.source == source)
        return sorted((pair.client_label, pair.client_name, pair.server_label, pair.server_name) for pair in pairs)

    def is_ignored(self, names: Names) -> bool:
        """A rule may name the systems, or the names as the telemetry has them."""
        if not names.ignored:
            return False
        is_raw_ignored = all(
            names.is_ignored(pair.client_name, pair.server_name) or names.is_ignored(self.consumer, pair.server_name)
            for pair in self.pairs
        )
        return is_raw_ignored or names.is_ignored(self.consumer, self.provider)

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
    for pair_id, stored in streaming.iterate(days.values_list("pair_id", "summary")):
        summaries[pair_id].add(Summary.from_json(stored))
    by_systems: dict[tuple[str, str], Traffic] = {}
    pairs = list(server.pairs.all())
    resolver = Resolver(names, pairs)
    for pair in pairs:
        consumer, is_consumer_known = resolver.resolve_consumer(pair.client_name)
        designed = designs.list_addresses(server.environment.slug, consumer)
        provider, is_provider_known = resolver.resolve_provider(pair, designed)
        unknown = [
            name for name, is_known in ((consumer, is_consumer_known), (provider, is_provider_known)) if not is_known
        ]
        by_systems.setdefault((consumer, provider), Traffic(consumer, provider, unknown)).pairs.append(pair)
    for traffic in by_systems.values():
        _choose_sources(traffic, summaries)
    return by_systems


def _choose_sources(traffic: Traffic, summaries: Mapping[int, Summary]) -> None:
    """Sources of one protocol count the same calls, so only the best current one is used. Protocols are added up.

    A source that has clearly more calls than a better one sees what that one misses, and replaces it.
    """
    present = {pair.source for pair in traffic.pairs}
    pairs_by_source = {
        name: [pair for pair in traffic.pairs if pair.source == name] for name in BY_NAME if name in present
    }
    by_source = {
        name: combine_simultaneous([summaries[pair.pk] for pair in pairs], are_concurrent=_are_concurrent(pairs))
        for name, pairs in pairs_by_source.items()
    }
    # Samples of rare calls come late or not at all, so they don't make an exact source look outdated.
    exact = [name for name in by_source if not BY_NAME[name].is_sampled and by_source[name].calls]
    last_calls = {name: max(pair.called_at or pair.first_seen_at for pair in pairs_by_source[name]) for name in exact}
    best_by_protocol: dict[str, str] = {}
    for name in exact:
        protocol = BY_NAME[name].protocol
        newest = max(last_calls[other] for other in exact if BY_NAME[other].protocol in (protocol, "") or name == OWN)
        if last_calls[name] > newest - SAME_TIME:
            best = best_by_protocol.setdefault(protocol, name)
            if name != best and _has_more_calls(name, [best], pairs_by_source, by_source):
                best_by_protocol[protocol] = name
    counting = [OWN] if "" in best_by_protocol else list(best_by_protocol.values())
    traffic.sources = counting or [max(by_source, key=lambda name: by_source[name].calls)]
    traffic.exact_sources = [name for name in traffic.sources if BY_NAME[name].is_exact]
    for name in by_source:
        if counting and BY_NAME[name].is_sampled and _has_more_calls(name, counting, pairs_by_source, by_source):
            traffic.sources = [name]
    traffic.by_protocol = {BY_NAME[name].protocol: by_source[name] for name in traffic.sources}
    traffic.summary = combine_simultaneous(list(traffic.by_protocol.values()), are_concurrent=True)
    timed_source = next((name for name, summary in by_source.items() if summary.buckets), None)
    if timed_source and not traffic.summary.buckets:
        traffic.summary = replace(traffic.summary, buckets=by_source[timed_source].buckets)
        traffic.sources.append(timed_source)


def _has_more_calls(
    name: str, others: list[str], pairs_by_source: Mapping[str, list[ObservedPair]], by_source: Mapping[str, Summary]
) -> bool:
    """Compare the usual loads too, because one source may be older. A source that has stopped has no more calls."""

    def find_last_call(source: str) -> datetime:
        return max(pair.called_at or pair.first_seen_at for pair in pairs_by_source[source])

    if find_last_call(name) < max(map(find_last_call, others)) - SAME_TIME:
        return False
    if by_source[name].calls < CLEARLY_MORE * sum(by_source[other].calls for other in others) + MIN_MORE_CALLS:
        return False
    return by_source[name].usual_per_minute > CLEARLY_MORE * sum(by_source[other].usual_per_minute for other in others)


def _are_concurrent(pairs: list[ObservedPair]) -> bool:
    """Whether all names that had calls were in use for the same time."""
    spans = [(pair.first_seen_at, pair.called_at) for pair in pairs if pair.called_at]
    return all(max(times) - min(times) < SAME_TIME for times in zip(*spans, strict=True))
