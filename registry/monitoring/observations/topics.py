"""Compares the topics of the designs in force with what their brokers in production reported."""

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta

from registry.design.record.topics import Topic
from registry.models import Broker, Environment, IndexedTopic, ObservedTopic
from registry.monitoring.observations.entries import Entry, State
from registry.telemetry import differences
from registry.telemetry.differences import BrokerTopic

MAX_AGE = timedelta(days=1)
_FIELDS = ("name", "partitions", "retention", "consumer_groups", "dead_letter")


def list_entries(now: datetime) -> Iterator[Entry]:
    production = Environment.objects.filter(is_production=True).first()
    brokers = defaultdict(list)
    for broker in Broker.objects.filter(is_active=True, environment__is_production=True):
        brokers[broker.slug].append(broker)
    reports = {(row.broker_id, row.name): row for row in ObservedTopic.objects.filter(read_at__gte=now - MAX_AGE)}
    rows = list(IndexedTopic.objects.in_force().exclude(name="").values("revision__integration", "broker", *_FIELDS))
    known_groups = defaultdict(set)
    for row in rows:
        known_groups[row["broker"], row["name"]].update(row["consumer_groups"])
    for row in rows:
        topic = Topic.model_validate({name: row[name] for name in _FIELDS})
        integration_id = row["revision__integration"]
        if production and not brokers[row["broker"]]:
            reason = "Its broker isn't connected in production."
            yield Entry(
                State.NOT_OBSERVED,
                "topic",
                production.pk,
                "Topic",
                integration_id,
                subject=row["name"],
                observed=reason,
            )
        for broker in brokers[row["broker"]]:
            report, dead_letter = (reports.get((broker.pk, row[name])) for name in ("name", "dead_letter"))
            yield from _compare(
                topic, integration_id, broker, report, dead_letter, known_groups[row["broker"], row["name"]]
            )


def _compare(
    topic: Topic,
    integration_id: int,
    broker: Broker,
    report: ObservedTopic | None,
    dead_letter_report: ObservedTopic | None,
    known_groups: set[str],
) -> Iterator[Entry]:
    actual = to_broker_topic(report)
    dead_letter = to_broker_topic(dead_letter_report)
    subject = topic.name or ""
    evidence = f"Broker {broker.slug}"
    for difference in differences.compare_topic(topic, actual, dead_letter, known_groups):
        yield Entry(
            State.DIFFERENT,
            difference.kind,
            broker.environment_id,
            difference.title,
            integration_id,
            subject=subject,
            designed=difference.designed,
            observed=difference.observed,
            evidence=evidence,
            fix=difference.fix,
        )
    unreported = differences.list_unreported(topic, actual, dead_letter)
    if report is None:
        reason = "The broker hasn't been asked yet."
    elif report.problem and (unreported or report.exists is None):
        reason = report.problem
    elif unreported:
        reason = f"The broker doesn't report: {', '.join(unreported)}."
    else:
        return
    yield Entry(
        State.NOT_OBSERVED,
        "topic",
        broker.environment_id,
        "Topic",
        integration_id,
        subject=subject,
        observed=reason,
        evidence=evidence,
    )


def to_broker_topic(report: ObservedTopic | None) -> BrokerTopic:
    if report is None:
        return BrokerTopic()
    return BrokerTopic(report.exists, report.partitions, report.retention_ms, report.consumer_groups)
