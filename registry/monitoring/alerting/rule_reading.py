"""Reads which rules a Prometheus evaluates. It takes six requests, for any number of integrations."""

import re
import time
from collections import defaultdict
from collections.abc import Callable, Mapping
from datetime import datetime
from functools import partial
from typing import Any

import yaml
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.models import LoadedRules, RuleReading, TelemetryServer
from registry.monitoring import designs, promql
from registry.monitoring.alerting.evidence import Input, RuleSet, replace_contents
from registry.monitoring.alerting.input_reading import add_lost, fetch_inputs
from registry.monitoring.rendering.holding import REGISTRY_UP
from registry.monitoring.rendering.proof_rules import LOADED_RULES, PROOF_LABELS, hash_outline, hash_telemetry
from registry.telemetry.readings import Series

FROM_SETTINGS = 0
"""Stands for the Prometheus that PROMETHEUS_URL names."""
DISCOVERY_S = 30
"""After a reload, Prometheus takes some seconds to find its Alertmanager again."""
_MATCHER = re.compile(r'(\w+)\s*(?:=~|!~|!=|=)\s*"(?:[^"\\]|\\.)*"')


def list_server_ids() -> list[int]:
    keys = list(TelemetryServer.objects.values_list("pk", flat=True))
    return [*keys, FROM_SETTINGS] if settings.PROMETHEUS_URL else keys


def read(server_id: int) -> None:
    servers = TelemetryServer.objects.filter(pk=server_id)
    server = servers.select_related("environment").first()
    if server is None and server_id != FROM_SETTINGS:
        return
    try:
        rule_sets, inputs, columns = _fetch(server)
    except (promql.ServerError, promql.QueryError) as error:
        rule_sets, inputs, columns = None, {}, {"problem": str(error)[:500]}
    with transaction.atomic():
        # Someone may have changed the connection meanwhile.
        if server and not servers.select_for_update(no_key=True).filter(changed_at=server.changed_at):
            return
        reading, _ = RuleReading.objects.update_or_create(server=server, defaults=columns)
        if rule_sets is not None:
            stored = dict(LoadedRules.objects.filter(reading=reading).values_list("integration__slug", "inputs"))
            all_inputs = {slug: add_lost(present, stored.get(slug, ())) for slug, present in inputs.items()}
            replace_contents(LoadedRules, {"reading": reading}, content=rule_sets, inputs=all_inputs)


def _fetch(server: TelemetryServer | None) -> tuple[dict[str, list[RuleSet]], dict[str, set[Input]], dict[str, Any]]:
    query: Callable[[str], list[Series]] = partial(promql.query_prometheus, timeout_s=promql.QUERY_TIMEOUT_S)
    fetch: Callable[[str], Any] = promql.fetch_from_prometheus
    if server:
        client = promql.Client(server, time.time())
        query, fetch = client.query, client.fetch
    series = query(_build_query(server.label_filter if server else ""))
    external_labels, names_alertmanager = _fetch_configuration(fetch)
    columns: dict[str, Any] = {
        "read_at": timezone.now(),
        "problem": "",
        "scrapes_registry": bool(query(f"max({REGISTRY_UP})")),
        "has_alertmanager": _has_alertmanager(fetch),
        "external_labels": external_labels,
    }
    if columns["has_alertmanager"] is False and names_alertmanager and _has_just_reloaded(fetch):
        del columns["has_alertmanager"]  # The last answer stays.
    outlines = _fetch_alert_rules(fetch)
    if outlines is not None and columns.get("has_alertmanager", True):
        # This server evaluates rules, and the series of removed ones linger. Further labels come from another server.
        series = [
            sample for sample in series if sample[0].get("integration") in outlines or sample[0].keys() - PROOF_LABELS
        ]
    rule_sets = _parse_rule_sets(series, server.environment.slug if server else "", outlines or {})
    inputs = fetch_inputs(query, rule_sets, external_labels.get("environment", "")) if rule_sets else {}
    return rule_sets, inputs, columns | {"has_rules": bool(rule_sets)}


def _fetch_configuration(fetch: Callable[[str], Any]) -> tuple[dict[str, str], bool]:
    """Return the labels that the server adds to alerts, and whether it names an Alertmanager. Only Prometheus says."""
    try:
        configuration = yaml.load(fetch("/api/v1/status/config")["data"]["yaml"], yaml.CBaseLoader)  # noqa: S506
        external_labels = dict(configuration["global"].get("external_labels", {}))
        return external_labels, "alertmanagers" in configuration.get("alerting", {})
    except (promql.ServerError, yaml.YAMLError, *promql.MALFORMED):
        return {}, False


def _has_just_reloaded(fetch: Callable[[str], Any]) -> bool:
    try:
        reloaded_at = datetime.fromisoformat(fetch("/api/v1/status/runtimeinfo")["data"]["lastConfigTime"])
    except (promql.ServerError, *promql.MALFORMED):
        return False
    return abs(time.time() - reloaded_at.timestamp()) < DISCOVERY_S


def _fetch_alert_rules(fetch: Callable[[str], Any]) -> dict[str, set[str]] | None:
    """Return the outlines of each integration's working rules.

    Return None for a server without this API. An API that fails raises, because nothing is known then.
    """
    outlines: dict[str, set[str]] = {}
    try:
        for group in fetch("/api/v1/rules?type=alert&exclude_alerts=true")["data"]["groups"]:
            for rule in group["rules"]:
                labels = rule.get("labels") or {}
                own_outlines = outlines.setdefault(labels.get("integration", ""), set())
                if rule.get("health") != "err":
                    own_outlines.add(hash_outline(rule["name"], rule["query"], rule.get("duration", 0), labels))
    except AttributeError, KeyError, TypeError, ValueError:
        return None
    return outlines


def _list_damaged(labels: Mapping[str, str], outlines: set[str] | None) -> list[str]:
    """Return the hashes of the alerts whose rule was edited or removed, or fails. `outlines` are those that work."""
    if outlines is None:
        return []
    pairs = zip(labels.get("hashes", "").split(), labels.get("outlines", "").split(), strict=False)
    return [digest for digest, outline in pairs if outline not in outlines]


def _build_query(label_filter: str) -> str:
    """Return the query for the series that say which rules are loaded.

    The series only has the filter's labels on a server that gathers several others and tells them apart.
    """
    alternatives = [
        f'({LOADED_RULES}{{{matcher[0]}}} or {LOADED_RULES}{{{matcher[1]}=""}})'
        for matcher in _MATCHER.finditer(label_filter)
    ]
    return " and ".join(alternatives) or LOADED_RULES


def _has_alertmanager(fetch: Callable[[str], Any]) -> bool | None:
    try:
        return bool(fetch("/api/v1/alertmanagers")["data"]["activeAlertmanagers"])
    except promql.ServerError, KeyError, TypeError:
        return None


def _parse_rule_sets(
    series: list[Series], environment: str, outlines: Mapping[str, set[str]]
) -> dict[str, list[RuleSet]]:
    observed = designs.load_observed("", environment) if series else {}
    evaluated_at: dict[str, float] = {}
    rule_sets = defaultdict(list)
    for labels, time_s in sorted(series, key=lambda sample: -sample[1]):
        slug = labels.get("integration", "")
        if evaluated_at.setdefault(slug, time_s) != time_s:
            continue
        telemetry_hash = labels.get("telemetry_hash", "")
        rule_set = RuleSet(
            environment=labels.get("only_in", ""),
            is_rolled_out="rollout" in labels,
            version=labels.get("rules_of", ""),
            hashes=labels.get("hashes", "").split(),
            reads_telemetry=bool(telemetry_hash),
            has_current_telemetry=slug not in observed or telemetry_hash == hash_telemetry(observed[slug]),
            damaged_hashes=_list_damaged(labels, outlines.get(slug)),
        )
        rule_sets[slug].append(rule_set)
    return {slug: sorted(own_sets) for slug, own_sets in rule_sets.items()}
