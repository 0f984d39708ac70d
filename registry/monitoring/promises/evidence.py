"""Loads what workers and services have stored. The number of queries doesn't grow with the integrations."""

import logging
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from datetime import datetime

from django.db import OperationalError
from django.db.models import Q
from django.utils import timezone

from registry.delivery import features
from registry.design.record import DesignRecord
from registry.file_deliveries.histories import load_histories
from registry.file_deliveries.punctuality import FileHistory, list_terms
from registry.models import (
    Broker,
    DeadLetterSource,
    Environment,
    Integration,
    Observation,
    ObservedTopic,
    Release,
    Revision,
    SyntheticCheck,
    sql,
)
from registry.models.monitoring import history
from registry.models.monitoring.health import Health, select_health
from registry.models.monitoring.messages import Consumption, RunningConsumers, load_consumption, load_running_consumers
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring import designs
from registry.monitoring.alerting import evidence as alerting
from registry.monitoring.alerting.states import AlertState, check_alerts, count_unsigned_alerts
from registry.monitoring.promises.promise import Kind
from registry.monitoring.queue_counts import QUEUE
from registry.releases import board, effective_results
from registry.support.page_paths import build_path
from registry.telemetry.current import SDK, Reading

logger = logging.getLogger(__name__)
_CLIENTS = """
    SELECT integration_id, system.slug AS system, features, observed_at IS NOT NULL AS is_observed,
        %(ended)s <> ALL(features) AND started_at < reported_at - %(silent_after)s AS is_service,
        ARRAY(SELECT key FROM jsonb_each(counters) WHERE value @? '$.calls ? (@ > 0)') AS counted,
        ARRAY(SELECT key FROM jsonb_each(counters) WHERE value ->> 'refused' IS NULL) AS without_refusals,
        max(reported_at) AS last_at, array_agg(instance.name) FILTER (
            WHERE reported_at >= %(running_since)s AND own_urls @? '$.*.differs ? (@ == true)') AS with_other_url
    FROM registry_instancereport report JOIN registry_instance instance ON instance.id = instance_id
    JOIN registry_system system ON system.id = system_id
    WHERE integration_id = ANY(%(keys)s) AND report.environment_id = %(environment)s
    GROUP BY 1, 2, 3, 4, 5, 6, 7 ORDER BY last_at"""


@dataclass(slots=True)
class Evidence:
    """What is known about the release that one environment serves."""

    release: Release
    uptake: board.Uptake = field(default_factory=board.Uptake)
    """How many instances use the release, are behind it, have fallen silent and so on."""
    reported_at: datetime | None = None
    was_last_report_of_service: bool = False
    """False after a short script, and after a process that ended normally."""
    counted_contracts: set[str] = field(default_factory=set)
    """The contracts for which an SDK has reported calls."""
    called_contracts: set[str] = field(default_factory=set)
    """Those of `counted_contracts` that a running instance of their consumer has called."""
    without_refusals: set[str] = field(default_factory=set)
    """Those of `counted_contracts` whose last client, or any running one, doesn't count 401, 403 and 429."""
    ignored_features: set[str] = field(default_factory=set)
    instances_with_other_url: list[str] = field(default_factory=list)
    """The names of the running instances that don't call a signed URL."""
    differences: list[Observation] = field(default_factory=list)
    achievement: history.Achievement | None = None
    """The calls and failures of 30 days and the durations of about one, for the service levels."""
    readings: list[Reading] = field(default_factory=list)
    alerts: list[AlertState] = field(default_factory=list)
    unsigned_alerts: int = 0
    """How many alerts Prometheus evaluates that the served versions don't have."""
    checks: dict[str, SyntheticCheck] = field(default_factory=dict)
    results: dict[str, effective_results.EffectiveResult] = field(default_factory=dict)
    files: list[FileHistory] = field(default_factory=list)
    brokers: set[str] = field(default_factory=set)
    topics: dict[tuple[str, str], ObservedTopic] = field(default_factory=dict)
    """The topics, keyed by the broker's slug and the topic's name."""
    sources: list[DeadLetterSource] = field(default_factory=list)
    consumption: list[Consumption] = field(default_factory=list)
    """The messages that consumers have reported, by topic and group."""
    consumers: RunningConsumers = field(default_factory=RunningConsumers)
    unread_kinds: set[Kind] = field(default_factory=set)
    """The kinds whose evidence couldn't be loaded."""

    @property
    def record(self) -> DesignRecord:
        return self.release.revision.record

    @property
    def environment(self) -> Environment:
        return self.release.environment

    @property
    def http_only_contracts(self) -> list[str]:
        """The GraphQL contracts whose errors in an answer with status 200 aren't counted."""
        from_telemetry = {reading.contract for reading in self.readings if reading.source != SDK}
        is_graphql_ignored = features.GRAPHQL in self.ignored_features
        names = []
        for contract in self.record.contracts:
            if contract.is_graphql and (is_graphql_ignored or contract.name in from_telemetry):
                names.append(contract.name or "")
        return names

    def build_path(self, page: str, *arguments: str) -> str:
        return f"{build_path(page, self.release.integration.slug, *arguments)}?environment={self.environment.slug}"


def load_evidence(integrations: Iterable[Integration], environment: Environment) -> dict[int, Evidence]:
    """Return the evidence for each integration that the environment serves, by the integration's ID."""
    by_id = {release.integration_id: Evidence(release) for release in _load_releases(integrations, environment)}
    if by_id:
        _load(_add_instances, by_id, Kind.SETTINGS, Kind.SERVICE_LEVEL, Kind.PROGRESS)
        _load(_add_calls, by_id, Kind.SETTINGS, Kind.SERVICE_LEVEL)
        _load(_add_alerts, by_id, Kind.ALERT, Kind.ROLLBACK)
        _load(_add_tests, by_id, Kind.SYNTHETIC_CHECK, Kind.SCENARIO)
        _load(_add_files, by_id, Kind.FILE)
        _load(_add_topics, by_id, Kind.TOPIC, Kind.DEDUPLICATION, Kind.PROGRESS)
    return by_id


def _load(add: Callable[[dict[int, Evidence], Environment], None], by_id: dict[int, Evidence], *kinds: Kind) -> None:
    """After an error, load each record alone, so that only the one that causes it lacks these kinds."""
    first, *others = by_id.values()
    try:
        add(by_id, first.environment)
    except OperationalError:
        raise
    except Exception:
        if others:
            for key, evidence in by_id.items():
                _load(add, {key: evidence}, *kinds)
        else:
            logger.exception("The evidence of %s couldn't be loaded", first.release.integration.slug)
            first.unread_kinds.update(kinds)


def _load_releases(integrations: Iterable[Integration], environment: Environment) -> list[Release]:
    """Load the releases in force. Reuses `integration.in_force`, whose record a page has usually parsed already."""
    by_id = {
        integration.pk: integration for integration in integrations if integration.state != Integration.State.RETIRED
    }
    releases = list(Release.objects.filter(integration__in=by_id, environment=environment).in_force())
    revisions = {
        integration.in_force.pk: integration.in_force for integration in by_id.values() if integration.in_force
    }
    revisions |= Revision.objects.in_bulk({release.revision_id for release in releases} - revisions.keys())
    for release in releases:
        release.integration, release.environment = by_id[release.integration_id], environment
        release.revision = revisions[release.revision_id]
    return releases


def _add_instances(by_id: dict[int, Evidence], environment: Environment) -> None:
    for (key, _), uptake in board.count_uptake(evidence.release for evidence in by_id.values()).items():
        by_id[key].uptake = uptake
    reporting_ids = [key for key, evidence in by_id.items() if evidence.uptake.total]
    if not reporting_ids:
        return
    running_since = timezone.now() - SILENT_AFTER
    running_without_refusals = set()
    for client in sql.select(
        _CLIENTS,
        keys=reporting_ids,
        environment=environment.pk,
        ended=features.LAST_REPORT,
        silent_after=SILENT_AFTER,
        running_since=running_since,
    ):
        evidence, system = by_id[client.integration_id], client.system
        evidence.reported_at, evidence.was_last_report_of_service = client.last_at, client.is_service
        evidence.counted_contracts.update(client.counted)
        for name in client.counted:
            if name in client.without_refusals:
                evidence.without_refusals.add(name)
                if client.last_at >= running_since:
                    running_without_refusals.add((client.integration_id, name))
            elif (client.integration_id, name) not in running_without_refusals:
                evidence.without_refusals.discard(name)
        if client.last_at < running_since:
            continue
        evidence.instances_with_other_url += client.with_other_url or ()
        evidence.ignored_features.update(evidence.release.list_ignored(system, client.features))
        for contract in evidence.record.contracts:
            is_caller = system in (contract.consumer or system, contract.through)
            if is_caller and (client.is_observed or contract.name in client.counted):
                evidence.called_contracts.add(contract.name or "")


def _add_calls(by_id: dict[int, Evidence], environment: Environment) -> None:
    differences = Observation.objects.current().filter(state=Observation.State.DIFFERENT)
    for difference in differences.filter(integration__in=by_id, environment=environment):
        by_id[difference.integration_id or 0].differences.append(difference)
    for key, achievement in history.load_achievements(by_id, environment).items():
        by_id[key].achievement = achievement
    # Pages have selected the health in production together with the integration.
    health = {key: vars(evidence.release.integration).get("health") for key, evidence in by_id.items()}
    if not environment.is_production or None in health.values():
        health = dict(Integration.objects.filter(pk__in=health).values_list("pk", select_health(environment.slug)))
    for key, selected in health.items():
        readings = Health.parse(selected or {}).readings
        by_id[key].readings = [reading for reading in readings if reading.environment_id == environment.pk]


def _add_alerts(by_id: dict[int, Evidence], environment: Environment) -> None:
    subjects = designs.build_live_subjects(evidence.release for evidence in by_id.values())
    for key, loaded in alerting.load_evidence(by_id, environment).items():
        evidence = by_id[key]
        evidence.alerts = check_alerts(subjects[key], environment, loaded, timezone.now())
        evidence.unsigned_alerts = count_unsigned_alerts(evidence.alerts, environment, loaded)


def _add_tests(by_id: dict[int, Evidence], environment: Environment) -> None:
    for check in SyntheticCheck.objects.running_or_paused().filter(integration__in=by_id, environment=environment):
        by_id[check.integration_id].checks[check.contract] = check
    results = effective_results.load_results([evidence.release.revision for evidence in by_id.values()])
    for evidence in by_id.values():
        evidence.results = results.get(evidence.release.revision_id, {})


def _add_files(by_id: dict[int, Evidence], environment: Environment) -> None:
    all_terms = []
    for key, evidence in by_id.items():
        all_terms += list_terms(key, environment.pk, evidence.record)
    for file_history in load_histories(all_terms, timezone.now()):
        by_id[file_history.terms.integration_id].files.append(file_history)


def _add_topics(by_id: dict[int, Evidence], environment: Environment) -> None:
    names: set[str | None] = set()
    for evidence in by_id.values():
        for topic in evidence.record.topics:
            names |= {topic.name, topic.dead_letter}
    if not names:
        return
    for key, consumption in load_consumption(by_id, environment, timezone.now()).items():
        by_id[key].consumption = consumption
    reporting_ids = [key for key, evidence in by_id.items() if evidence.reported_at]
    for key, consumers in load_running_consumers(reporting_ids, environment, timezone.now()).items():
        by_id[key].consumers = consumers
    brokers = dict(Broker.objects.filter(environment=environment, is_active=True).values_list("pk", "slug"))
    rows = ObservedTopic.objects.filter(broker__in=brokers, name__in=names)
    topics = {(brokers[row.broker_id], row.name): row for row in rows}
    # Several records can name one queue, and only one of them has its source.
    sources = DeadLetterSource.objects.filter(broker__in=brokers, is_active=True).select_related("broker")
    candidates: list[DeadLetterSource] = list(
        sources.annotate(queue=QUEUE).filter(Q(integration__in=by_id) | Q(place__in=names))
    )
    for evidence in by_id.values():
        evidence.brokers, evidence.topics, evidence.sources = set(brokers.values()), topics, candidates
