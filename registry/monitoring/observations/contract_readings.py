"""Stores what telemetry now shows about each contract in force."""

from collections import defaultdict
from collections.abc import Mapping
from typing import Any

from registry.design.record.protocols import list_protocols
from registry.models import IndexedContract, Measurement, ObservedReading, TelemetryServer
from registry.monitoring.observations.rows import upsert
from registry.monitoring.observations.silence import PROTOCOLS
from registry.telemetry.current import WINDOW_S, Doubt, Reading, add_up, are_refused, lack_successes
from registry.telemetry.instrumentation import BY_NAME, Selector, describe_sources
from registry.telemetry.pair_states import PairState, read_pairs

Parts = Mapping[str, list[Selector]]
"""By the name of each source, the pairs that make up a contract's calls there."""


class ServerState:
    """The states of a server's pairs at its last reading."""

    def __init__(self, server: TelemetryServer, now_s: float) -> None:
        self.now_s = now_s
        self.unread_sources = {source["name"] for source in server.sources if source["problem"]}
        rows = server.pairs.values_list("source", "client_name", "server_name", "state")
        self.states = {row[:3]: PairState(*row[3]) for row in rows}
        self.watched = {key[:2] for key, state in self.states.items() if state.is_current(now_s)}

    def read(self, parts: Parts) -> Reading:
        if not parts:
            return Reading(self.now_s - WINDOW_S, self.now_s, doubt=Doubt.SAMPLED)
        readings = [self._read_source(source, selectors) for source, selectors in parts.items()]
        present = [reading for reading in readings if not reading.doubt or reading.may_hide_outage(self.now_s)]
        reading = add_up(present or readings)
        reading.source = describe_sources(parts)
        reading.is_refused = not reading.is_broken and are_refused(reading.refused or 0, reading.calls)
        has_no_success = lack_successes(reading.succeeded, reading.calls - reading.failed)
        reading.lacks_successes = has_no_success and not reading.is_broken
        return reading

    def find_concern(self, reading: Reading) -> str:
        """Return why *Problems* should look at the reading: "failing", "unknown", "some" for some failures, or ""."""
        if reading.is_failing or reading.lacks_successes:
            return "failing"
        if reading.may_hide_outage(self.now_s):
            return "unknown"
        return "some" if reading.has_enough_failures else ""

    def _read_source(self, source: str, selectors: list[Selector]) -> Reading:
        if source in self.unread_sources:
            return Reading(self.now_s - WINDOW_S, self.now_s, doubt=Doubt.UNREAD)
        clients = {(source, client) for _, client, _, _ in selectors}
        nameless = (self.states.get((*client, "")) for client in clients)
        return read_pairs(
            [self.states.get((source, client, server)) or PairState() for _, client, _, server in selectors],
            [state for state in nameless if state and state.is_current(self.now_s)],
            has_methods=BY_NAME[source].protocol == "grpc",
            is_watched=not clients.isdisjoint(self.watched),
            now_s=self.now_s,
        )


def replace_all(server: TelemetryServer) -> None:
    rows = _build_rows(server)
    upsert(ObservedReading, list(rows.values()), unique=("integration_id", "environment_id", "contract"))
    own = ObservedReading.objects.filter(environment=server.environment_id)
    stored = own.values_list("pk", "integration", "contract")
    own.filter(pk__in=[row[0] for row in stored if row[1:] not in rows]).delete()


def _build_rows(server: TelemetryServer) -> dict[tuple[int, str], dict[str, Any]]:
    contracts = IndexedContract.objects.in_force().filter(protocol__in=list_protocols(lambda traits: traits.is_call))
    contracts_by_pair = defaultdict(list)
    for row in contracts.values_list("consumer_slug", "provider_slug", "revision__integration", "name", "protocol"):
        contracts_by_pair[row[:2]].append(row[2:])
    if server.read_at is None or not contracts_by_pair:
        return {}
    state = ServerState(server, server.read_at.timestamp())
    measured = Measurement.objects.filter(environment=server.environment_id)
    rows = {}
    for consumer, provider, source, parts in measured.values_list("consumer", "provider", "source", "counted_parts"):
        between = contracts_by_pair.get((consumer, provider), [])
        protocols = {PROTOCOLS.get(protocol) for _, _, protocol in between}
        for integration_id, name, protocol in between:
            other_protocols = protocols - {PROTOCOLS.get(protocol)}
            own_parts = {key: part for key, part in parts.items() if BY_NAME[key].protocol not in other_protocols}
            if not own_parts and BY_NAME[source].is_exact:
                continue
            reading = state.read(own_parts)
            reading.pair = " ".join((consumer, provider, *own_parts))
            if BY_NAME[source].is_sampled and not reading.doubt:
                reading.doubt = Doubt.SAMPLED
            rows[integration_id, name] = {
                "integration_id": integration_id,
                "environment_id": server.environment_id,
                "contract": name,
                "read_at": server.read_at,
                "reading": reading.serialize(),
                "concern": state.find_concern(reading),
            }
    return rows
