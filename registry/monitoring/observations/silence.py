"""Decides whether a contract without calls is silent. That needs proof that a source would have seen its calls."""

import re
from collections import defaultdict
from collections.abc import Mapping
from datetime import datetime, timedelta

from registry.design.diff.consequence import format_names
from registry.design.record import protocols
from registry.models import TelemetryServer
from registry.monitoring.observations.designs import Design, parse_url
from registry.monitoring.observations.traffic import SAME_TIME, Traffic
from registry.telemetry.instrumentation import BY_NAME, Source
from registry.telemetry.names import parse_address

PROTOCOLS = {name: str(traits.telemetry) for name, traits in protocols.PROTOCOLS.items() if traits.is_call}
"""What the sources call the protocols of contracts."""
_GATEWAY = re.compile("gateway|proxy|egress|ingress|envoy|kong|nginx|traefik|apigee|apim|waypoint")


class Silence:
    def __init__(
        self, server: TelemetryServer, traffic_by_pair: Mapping[tuple[str, str], Traffic], now: datetime
    ) -> None:
        self.server = server
        self.traffic_by_pair = traffic_by_pair
        self.cutoff = (server.read_at or now) - timedelta(minutes=server.silent_after_minutes)
        self.reporting_since: dict[str, dict[Source, datetime]] = defaultdict(dict)
        self.recent_by_consumer: dict[str, list[Traffic]] = defaultdict(list)
        self.unknown_callers: dict[str, list[Traffic]] = defaultdict(list)
        for (consumer, provider), traffic in traffic_by_pair.items():
            for pair in traffic.pairs:
                if pair.reported_at == server.read_at:
                    since, source = self.reporting_since[consumer], BY_NAME[pair.source]
                    since[source] = min(pair.first_seen_at, since.get(source, now))
            if traffic.quiet_since > self.cutoff:
                self.recent_by_consumer[consumer].append(traffic)
                if consumer in traffic.unknown_names:
                    self.unknown_callers[provider].append(traffic)

    def explain_detour(self, consumer: str, provider: str, design: Design) -> str:
        """Return how the contract's calls may run although they aren't counted, or ""."""
        traffic = self.traffic_by_pair.get((consumer, provider))
        urls = design.list_urls(self.server.environment.slug)
        hosts = {parse_url(url).name.partition(".")[0] for url in urls}
        for other in self.recent_by_consumer.get(consumer, ()):
            other_hosts = {parse_address(pair.server_name).name.partition(".")[0] for pair in other.pairs}
            if other is not traffic and (_GATEWAY.search(other.provider) or (hosts & other_hosts) - {"api", "www"}):
                return f"Its calls may go through {other.provider}."
        sources = self.reporting_since.get(consumer, {})
        is_only_in_mesh = bool(sources) and all(source.name.startswith("istio") for source in sources)
        if traffic is None and is_only_in_mesh and any(url.startswith("https:") for url in urls):
            return "The mesh doesn't count calls that the application encrypts itself."
        return ""

    def explain_doubt(self, consumer: str, provider: str, design: Design) -> str:
        """Return why it can't be said that the contract had no calls for the set time. Empty if it can.

        The set time is the server's `silent_after_minutes`, which began at `cutoff`.
        """
        traffic = self.traffic_by_pair.get((consumer, provider))
        server = self.server
        if server.state != "working" or server.complete_since is None:
            return "The telemetry of this environment isn't read completely."
        if not (since_by_source := self.reporting_since.get(consumer)):
            return f"The telemetry has no calls from {consumer} to anything."
        seen_by = {pair.source for pair in traffic.pairs} if traffic else set()
        protocol = PROTOCOLS.get(design.protocol)
        watched_since = [
            since
            for source, since in since_by_source.items()
            if not source.is_sampled
            and (source.name in seen_by or (protocol and source.is_of_client and source.protocol in (protocol, "")))
        ]
        if not watched_since:
            if all(source.is_sampled for source in since_by_source):
                return f"Only sampled traces of {consumer} are read, and they may miss rare calls."
            return "The telemetry may not cover its protocol, or its provider."
        if names := self._list_possible_aliases(consumer, provider, traffic):
            return f"Its calls may be recorded under names that match no system: {format_names(names)}."
        since = traffic.quiet_since if traffic else max(min(watched_since), design.approved_at or self.cutoff)
        if max(since, server.complete_since) > self.cutoff:
            return "No calls so far, but the “Silent after” period hasn't passed yet."
        return ""

    def _list_possible_aliases(self, consumer: str, provider: str, traffic: Traffic | None) -> list[str]:
        """Return the names without a system under which the contract's calls may be recorded.

        Ignoring a name doesn't say what it is, so ignored ones count too.
        """
        callees = [
            other for other in self.recent_by_consumer.get(consumer, ()) if other.provider in other.unknown_names
        ]
        candidates = [*callees, *self.unknown_callers.get(provider, ())]
        if traffic:
            # A name that was already in use next to this one didn't replace it.
            candidates = [other for other in candidates if other.first_seen_at > traffic.quiet_since - SAME_TIME]
        return sorted({name for other in candidates for name in other.unknown_names})
