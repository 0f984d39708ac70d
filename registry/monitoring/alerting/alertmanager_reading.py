"""Reads an Alertmanager's routes, silences, alerts and counters: a few requests, for any number of integrations."""

import time
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

import yaml
from django.db import transaction
from django.db.models import F
from django.db.models.functions import Greatest
from django.utils import timezone

from registry.models import Alert, Alertmanager, LoadedRoutes
from registry.monitoring import alerts, promql
from registry.monitoring.alerting.clusters import Cluster, read_cluster
from registry.monitoring.alerting.evidence import replace_contents
from registry.monitoring.alerting.notifications import Count, count_notifications, measure_increases
from registry.monitoring.alerting.set_up import list_own_receivers
from registry.monitoring.alerts import AlertReport
from registry.monitoring.rendering.inhibitions import parse_inhibitions
from registry.monitoring.rendering.proof_rules import TEST_LABEL
from registry.monitoring.rendering.routing_tree import LoadedRoute, UnknownPattern, list_hidden_webhooks, parse_routes
from registry.monitoring.server_readings import list_answering

RESENT_WITHIN = timedelta(minutes=3)
"""Alertmanager forgets its alerts at a restart, until Prometheus sends them again."""
_OPERATORS = {(True, False): "=", (False, False): "!=", (True, True): "=~", (False, True): "!~"}
"""By a matcher's `isEqual` and `isRegex`."""
_NOT_ALERTMANAGER = "The answer is not from Alertmanager. Check the URL: its usual port is 9093."


@dataclass(frozen=True, slots=True)
class Snapshot:
    taken_at: datetime
    running_since: datetime
    routes: dict[str, list[LoadedRoute]]
    """By the slug of the integration that they are limited to. The others have the key ""."""
    silences: list[tuple[list[list[str]], str]]
    """The matchers and the end of each active silence."""
    alerts: list[AlertReport]
    further_columns: dict[str, object] = field(default_factory=dict)


def list_server_ids() -> list[int]:
    return list(Alertmanager.objects.values_list("pk", flat=True))


def read(server_id: int) -> None:
    server = Alertmanager.objects.select_related("environment").filter(pk=server_id).first()
    if server is None:
        return
    try:
        snapshot = _fetch(server)
    except (promql.ServerError, UnknownPattern) as error:
        _update(server, problem=str(error)[:500])
    except (*promql.MALFORMED, yaml.YAMLError):
        _update(server, problem=_NOT_ALERTMANAGER)
    else:
        store(server, snapshot)


@transaction.atomic
def store(server: Alertmanager, snapshot: Snapshot) -> None:
    alerts.lock_alerts()
    columns = {"common_routes": snapshot.routes[""], "silences": snapshot.silences, **snapshot.further_columns}
    if _update(server, read_at=snapshot.taken_at, problem="", **columns):
        replace_contents(LoadedRoutes, {"alertmanager": server}, content=snapshot.routes)
        _store_alerts(snapshot)
        _end_absent_alerts(server, snapshot)


def _update(server: Alertmanager, **columns: object) -> bool:
    """Return False if someone has changed the connection since it was read."""
    return bool(Alertmanager.objects.filter(pk=server.pk, changed_at=server.changed_at).update(**columns))


def _fetch(server: Alertmanager) -> Snapshot:
    client, taken_at = promql.Client(server, time.time()), timezone.now()
    # Other people's alerts can inhibit those of integrations.
    firing = list(client.fetch("/api/v2/alerts"))
    for alert in firing:
        alert["labels"] = {name: text.replace("\x00", "") for name, text in alert["labels"].items()}
    silences = [silence for silence in client.fetch("/api/v2/silences") if silence["status"]["state"] == "active"]
    # Asked after them, so that a restart between the requests is noticed.
    status = client.fetch("/api/v2/status")
    silence_ends = {silence["id"]: datetime.fromisoformat(silence["endsAt"]) for silence in silences}
    configuration = yaml.load(status["config"]["original"], yaml.CSafeLoader)
    routes = parse_routes(configuration)
    columns: dict[str, object] = {
        "inhibitions": parse_inhibitions(configuration, [alert["labels"] for alert in firing]),
        "hidden_webhooks": list(list_hidden_webhooks(configuration)),
        "own_receivers": list_own_receivers(routes, server.environment),
        "has_counters": False,
        "cluster_doubt": "",
    }
    with suppress(promql.ServerError):  # A proxy may only pass the API on.
        cluster = read_cluster(lambda: client.fetch_text("/metrics"))
        columns |= _follow_counters(server, cluster, configuration["route"])
    return Snapshot(
        taken_at,
        datetime.fromisoformat(status["uptime"]),
        routes,
        [([*map(_parse_matcher, silence["matchers"])], silence["endsAt"]) for silence in silences],
        [_parse_alert(alert, silence_ends) for alert in firing if alert["labels"].get("integration")],
        columns,
    )


def _follow_counters(server: Alertmanager, cluster: Cluster, route: dict[str, Any]) -> dict[str, object]:
    last_read_s = server.read_at.timestamp() if server.read_at and server.has_counters else 0
    increases, member_counts = measure_increases(cluster.members, server.member_counts, last_read_s)
    earlier = map(Count._make, server.notification_counts)
    return {
        "cluster_doubt": cluster.doubt,
        "member_counts": member_counts,
        "notification_counts": count_notifications(increases, earlier, route, time.time()),
        "has_counters": any("alertmanager_build_info" in member.metrics for member in cluster.members),
    }


def _parse_matcher(matcher: dict[str, Any]) -> list[str]:
    return [matcher["name"], _OPERATORS[matcher.get("isEqual", True), matcher["isRegex"]], matcher["value"]]


def _parse_alert(alert: dict[str, Any], silence_ends: dict[str, datetime]) -> AlertReport:
    labels = alert["labels"]
    ends = [silence_ends[key] for key in alert["status"]["silencedBy"] or () if key in silence_ends]
    return AlertReport(
        integration=labels["integration"],
        environment=labels.get("environment", ""),
        fingerprint=alert["fingerprint"][:64],
        name=labels.get("alertname", ""),
        severity=labels.get("severity", ""),
        summary=alert["annotations"].get("summary", ""),
        started_at=datetime.fromisoformat(alert["startsAt"]),
        ended_at=None,
        silenced_until=max(ends, default=None),
        test_id=labels.get(TEST_LABEL, ""),
        is_inhibited=bool(alert["status"].get("inhibitedBy")),
        labels=labels,
    )


def _store_alerts(snapshot: Snapshot) -> None:
    alerts.note_arrived_tests(snapshot.alerts)
    rows = alerts.build_rows(snapshot.alerts)
    # The webhook may have reported an end since the snapshot.
    just_ended = Alert.objects.filter(seen_at__gt=snapshot.taken_at, ended_at__isnull=False)
    ended_fingerprints = set(just_ended.values_list("fingerprint", flat=True))
    rows = [row for row in rows if row.fingerprint not in ended_fingerprints]
    for row in rows:
        row.is_reported, row.polled_at = False, snapshot.taken_at
    alerts.save_rows(rows, "polled_at", "silenced_until", "is_inhibited", "labels")


def _end_absent_alerts(server: Alertmanager, snapshot: Snapshot) -> None:
    """End the firing alerts that this Alertmanager should have, but no longer has."""
    absent = Alert.objects.firing().filter(seen_at__lt=snapshot.taken_at).exclude(polled_at=snapshot.taken_at)
    connected = [other.environment for other in Alertmanager.objects.select_related("environment")]
    has_just_started = snapshot.taken_at - snapshot.running_since < RESENT_WITHIN
    ended = []
    for alert in absent.select_related("environment"):
        if has_just_started and alert.heard_at < snapshot.running_since:
            continue
        # Another environment's alert may come from an Alertmanager that isn't connected.
        is_answering = list_answering(alert.environment, connected)[:1] in ([], [server.environment])
        if alert.environment == server.environment or (alert.polled_at and is_answering):
            ended.append(alert)
    ended_keys = [alert.pk for alert in ended]
    Alert.objects.filter(pk__in=ended_keys).update(ended_at=Greatest(F("started_at"), snapshot.taken_at))
    alerts.note_lost(ended)
