"""Accounts for the calls that a telemetry server has, and that count for no pair of systems."""

from collections.abc import Iterable, Iterator
from urllib.parse import urlsplit

from django.conf import settings

from registry.models import LeftOutCalls, TelemetryServer
from registry.monitoring.observations.traffic import Traffic
from registry.telemetry.current import Doubt
from registry.telemetry.instrumentation import BY_NAME, LABELS, describe_sources
from registry.telemetry.names import NO_NAME, is_nameless
from registry.telemetry.pair_states import PairState

COLUMNS = ("source", "client_name", "server_name", "reason", "calls_per_minute")
Row = tuple[str, str, str, str, float]


def explain_unlisted(traffic: Traffic) -> str:
    """Return why these calls can have no design, or ""."""
    if traffic.consumer == NO_NAME:
        return "The caller has no usable name."
    if traffic.provider == NO_NAME and not traffic.is_sampled:
        return "The provider has no usable name. gRPC clients omit the name when they can't reach a server."
    if traffic.consumer == traffic.provider:
        return "The system calls itself."
    if traffic.provider in traffic.unknown_names and all(_is_registry(pair.server_name) for pair in traffic.pairs):
        return "These calls go to the registry itself, for example from an SDK."
    return ""


def _is_registry(name: str) -> bool:
    """Other services may listen on other ports of its public host, its IP address or localhost."""
    name = name.lower()
    if name == urlsplit(settings.PUBLIC_URL).netloc.lower():
        return True
    host, _, port = name.partition(":")
    if port and host == urlsplit(settings.PUBLIC_URL).hostname:
        return False
    return host in settings.ALLOWED_HOSTS and not is_nameless(host)


def replace_all(server: TelemetryServer, explained: Iterable[tuple[Traffic, str]]) -> None:
    """`explained` has all traffic, each with the reason why it is in no list, or ""."""
    rows: list[Row] = []
    for source in server.sources:
        rows += [(source["label"], *row) for row in source.get("left_out", ())]
    for traffic, reason in explained:
        rows += _list_rows(server, traffic, reason)
    # With rounded loads, most rows stay as they are.
    current = {(*row[:4], float(f"{row[4]:.2g}")) for row in rows}
    own = LeftOutCalls.objects.filter(environment=server.environment_id)
    stored = {row[1:]: row[0] for row in own.values_list("pk", *COLUMNS)}
    own.filter(pk__in=[stored[row] for row in stored.keys() - current]).delete()
    additions = (dict(zip(COLUMNS, row, strict=True)) for row in current - stored.keys())
    LeftOutCalls.objects.bulk_create(
        (LeftOutCalls(environment_id=server.environment_id, **columns) for columns in additions), batch_size=2_000
    )


def _list_rows(server: TelemetryServer, traffic: Traffic, reason: str) -> Iterator[Row]:
    for pair in traffic.pairs:
        if pair.reported_at != server.read_at:
            continue
        reading = PairState(*pair.state).to_reading()
        names = LABELS[pair.source], pair.client_name, pair.server_name
        if reading.doubt == Doubt.UNUSABLE:
            yield *names, reading.reason, 0
        elif not reading.calls:
            continue
        elif BY_NAME[pair.source].protocol == "tcp":
            yield *names, "The mesh only counts the bytes of these connections.", 0
        elif reason:
            yield *names, reason, reading.calls_per_minute
        elif pair.source not in traffic.counting_sources:
            counted_by = describe_sources(traffic.counting_sources)
            yield *names, f"Another metric counts this pair: {counted_by}.", reading.calls_per_minute
