"""Reads an Alertmanager's routes, silences and alerts. It takes three requests, for any number of integrations."""

import time
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

import yaml
from django.db import transaction
from django.db.models import F
from django.db.models.functions import Greatest
from django.utils import timezone

from registry.formats.monitoring.proof_rules import TEST_LABEL
from registry.formats.monitoring.routing_tree import LoadedRoute, parse_routes
from registry.models import Alert, Alertmanager, LoadedRoutes
from registry.services import promql
from registry.services.monitoring import alerts
from registry.services.monitoring.alerting.evidence import replace_contents
from registry.services.monitoring.alerts import AlertReport
from registry.services.server_readings import list_answering

RESENT_WITHIN = timedelta(minutes=3)
"""Alertmanager forgets its alerts at a restart, until Prometheus sends them again."""
_OPERATORS = {(True, False): "=", (False, False): "!=", (True, True): "=~", (False, True): "!~"}
_NOT_ALERTMANAGER = "The answer is not from Alertmanager. Check the URL: its usual port is 9093."


@dataclass(frozen=True, slots=True)
class Snapshot:
    taken_at: datetime
    running_since: datetime
    routes: dict[str, list[LoadedRoute]]
    silences: list[tuple[list[list[str]], str]]
    alerts: list[AlertReport]


def list_server_ids() -> list[int]:
    return list(Alertmanager.objects.values_list("pk", flat=True))


def read(server_id: int) -> None:
    server = Alertmanager.objects.select_related("environment").filter(pk=server_id).first()
    if server is None:
        return
    try:
        snapshot = _fetch(promql.Client(server, time.time()))
    except promql.ServerError as error:
        _update(server, problem=str(error)[:500])
    except (*promql.MALFORMED, yaml.YAMLError):
        _update(server, problem=_NOT_ALERTMANAGER)
    else:
        store(server, snapshot)


@transaction.atomic
def store(server: Alertmanager, snapshot: Snapshot) -> None:
    alerts.lock_alerts()
    columns = {"common_routes": snapshot.routes[""], "silences": snapshot.silences}
    if _update(server, read_at=snapshot.taken_at, problem="", **columns):
        replace_contents(LoadedRoutes, snapshot.routes, alertmanager=server)
        _store_alerts(snapshot)
        _end_absent_alerts(server, snapshot)


def _update(server: Alertmanager, **columns: object) -> bool:
    """Return False if someone has changed the connection since it was read."""
    return bool(Alertmanager.objects.filter(pk=server.pk, changed_at=server.changed_at).update(**columns))


def _fetch(client: promql.Client) -> Snapshot:
    taken_at = timezone.now()
    firing = list(client.fetch("/api/v2/alerts?filter=integration!%3D%22%22"))
    silences = [silence for silence in client.fetch("/api/v2/silences") if silence["status"]["state"] == "active"]
    # Asked last, so that a restart between the requests is noticed.
    status = client.fetch("/api/v2/status")
    silence_ends = {silence["id"]: datetime.fromisoformat(silence["endsAt"]) for silence in silences}
    return Snapshot(
        taken_at,
        datetime.fromisoformat(status["uptime"]),
        parse_routes(status["config"]["original"]),
        [([*map(_parse_matcher, silence["matchers"])], silence["endsAt"]) for silence in silences],
        [_parse_alert(alert, silence_ends) for alert in firing],
    )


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
    alerts.save_rows(rows, "polled_at", "silenced_until")


def _end_absent_alerts(server: Alertmanager, snapshot: Snapshot) -> None:
    absent = Alert.objects.firing().filter(seen_at__lt=snapshot.taken_at).exclude(polled_at=snapshot.taken_at)
    connected = [other.environment for other in Alertmanager.objects.select_related("environment")]
    has_just_started = snapshot.taken_at - snapshot.running_since < RESENT_WITHIN
    ended_keys = []
    for alert in absent.select_related("environment"):
        if has_just_started and alert.heard_at < snapshot.running_since:
            continue
        # Another environment's alert may come from an Alertmanager that isn't connected.
        is_answering = list_answering(alert.environment, connected)[:1] in ([], [server.environment])
        if alert.environment == server.environment or (alert.polled_at and is_answering):
            ended_keys.append(alert.pk)
    Alert.objects.filter(pk__in=ended_keys).update(ended_at=Greatest(F("started_at"), snapshot.taken_at))
