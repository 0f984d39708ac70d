"""The sections before and after the contracts, with the lines and tables of the template."""

import re
from collections.abc import Iterator
from itertools import groupby

from registry.design.definitions.envelopes import has_whole_envelope
from registry.design.record import DesignRecord, labels
from registry.design.record.events import Event
from registry.design.record.monitoring import AlertRoute, Metric, Tracing
from registry.design.record.saga import Saga
from registry.design.record.testing import Pact, Scenario

from ..catalog_names import CatalogNames
from ..saga import write_saga_mermaid
from ..topology import write_topology_mermaid
from .answers import AnswerWriter
from .cells import (
    UNSTATED,
    RawMarkdown,
    escape,
    escape_line_start,
    escape_name,
    escape_words,
    format_choice,
    format_iso_duration,
    format_named,
    format_quantity,
    join_list,
    list_plain_values,
    write_bullets,
    write_fence,
    write_heading,
    write_lines,
    write_table,
)
from .contracts import format_message_retry
from .notes import BlockEnd, Piece, locate_items

SIGNS = {"above": ">", "below": "<", "equals": "=="}
SIDES = {"consumer": "Consumer (caller)", "provider": "Provider (server)"}
KINDS = {"happy": "Happy path", "error": "Error scenarios", None: "Other scenarios"}
GUARANTEES = {"strict": "Strict order", "best_effort": "Best-effort", "none": "No ordering"}


def write_overview(record: DesignRecord, name: str, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Section 1: the overview and the service levels."""
    section = record.overview
    sla = record.sla
    yield write_heading(2, "1. Integration Overview & Context")
    yield write_lines(("Integration Name", name), ("Type", answers.fill("overview.type", format_choice(section.type))))
    yield write_lines(("Business Purpose", answers.fill("overview.purpose", section.purpose)))
    yield write_lines(("Criticality", answers.fill("overview.criticality", format_choice(section.criticality))))
    rto, rpo = answers.fill_row("sla", rto=format_iso_duration(sla.rto), rpo=format_iso_duration(sla.rpo))
    yield write_bullets(
        ("Impact if down", escape(answers.fill("overview.impact_if_down", section.impact_if_down))),
        ("Acceptable downtime", RawMarkdown(f"{escape(rto)} | Max data loss: {escape(rpo)}")),
        ("Availability", format_quantity(sla.availability_percent, "%")),
        ("Latency p99", format_quantity(sla.latency_p99_ms, " ms")),
        ("Error rate", format_quantity(sla.error_rate_percent, "%")),
        *list_plain_values(sla),
        *list_plain_values(section),
    )
    yield BlockEnd("overview")
    yield BlockEnd("sla")
    yield "**Parties:**"
    rows = [
        answers.fill_row(
            pointer,
            role=SIDES.get(party.role or ""),
            system=format_named(party.system, names.systems),
            team=format_named(party.team, names.teams),
            contact=party.contact,
            company=party.company,
        )
        for party, pointer in locate_items(record.parties, "parties")
    ]
    yield write_table(("Party", "System", "Team", "Contact"), rows, optional=("Company",))
    yield BlockEnd("parties")
    if section.links:
        yield write_heading(4, "Links")
        links = [
            answers.fill_row(pointer, title=link.title, kind=format_choice(link.kind), url=link.url)
            for link, pointer in locate_items(section.links, "overview.links")
        ]
        yield write_table(("Link", "Kind", "Address"), links)
    if section.custom_fields:
        yield write_heading(4, "Custom fields")
        fields = [
            answers.fill_row(pointer, name=field.name, value=field.value)
            for field, pointer in locate_items(section.custom_fields, "overview.custom_fields")
        ]
        yield write_table(("Custom field", "Value"), fields)
        yield BlockEnd("overview.custom_fields")


def write_topology(record: DesignRecord, names: CatalogNames) -> Iterator[Piece]:
    """Section 2: the topology diagram and its names."""
    yield write_heading(2, "2. Integration Topology Diagram")
    yield from write_fence("mermaid", write_topology_mermaid(record, names.systems))
    fields = type(record.topology).model_fields
    yield write_bullets(*((labels.format_field(field), getattr(record.topology, field)) for field in fields))
    yield BlockEnd("topology")


def write_events(record: DesignRecord, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Section 4: events, topics, ordering and deduplication."""
    yield write_heading(2, "4. Event-Driven Integrations")
    has_plain_events = any(event.envelope == "none" for event in record.events)
    yield write_heading(3, "4.1 Event Schemas" if has_plain_events else "4.1 Event Schemas (CloudEvents 1.0)")
    for event, pointer in locate_items(record.events, "events"):
        yield from _write_event(event, pointer, names, answers)
        yield BlockEnd(pointer)
    yield "" if record.events else escape(answers.fill("events"))
    yield write_heading(3, "4.2 Topics / Queues")
    topics = [
        answers.fill_row(
            pointer,
            name=escape_name(topic.name),
            partitions=topic.partitions,
            retention=format_iso_duration(topic.retention),
            consumer_groups=join_list(map(escape_name, topic.consumer_groups)),
            producer=escape_name(format_named(topic.producer, names.systems)),
            kind=format_choice(topic.kind),
            broker=escape_name(topic.broker),
            replication_factor=topic.replication_factor,
            key=escape_name(topic.key),
            dead_letter=escape_name(topic.dead_letter),
            retry=format_message_retry(topic.retry),
        )
        for topic, pointer in locate_items(record.topics, "topics")
    ]
    optional_columns = ("Kind", "Broker", "Replicas", "Key", "Dead letters", "Message retries")
    yield write_table(
        ("Topic/Queue", "Partitions", "Retention", "Consumers", "Producer"), topics, optional=optional_columns
    )
    yield BlockEnd("topics")
    for _, pointer in locate_items(record.topics, "topics"):
        yield BlockEnd(f"{pointer}.retry")
    yield write_heading(3, "4.3 Ordering Guarantees")
    order = [
        answers.fill_row(
            pointer,
            topic=escape_name(ordering.topic),
            guarantee=GUARANTEES.get(ordering.guarantee or ""),
            scope=ordering.scope,
            notes=ordering.notes,
        )
        for ordering, pointer in locate_items(record.ordering, "ordering")
    ]
    yield write_table(("Integration", "Ordering", "Scope", "Notes"), order)
    yield BlockEnd("ordering")
    yield write_heading(3, "4.4 Idempotency Strategy")
    deduplication = record.deduplication
    window = answers.fill("deduplication.window", format_iso_duration(deduplication.window))
    yield write_lines(("Deduplication window", window))
    yield write_bullets(
        ("Strategy", format_choice(deduplication.strategy)),
        *list_plain_values(deduplication),
    )
    yield BlockEnd("deduplication")


def _write_event(event: Event, pointer: str, names: CatalogNames, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(4, "Event: ", event.name, with_name=True)
    publisher, readers = answers.fill_row(
        pointer,
        published_by=format_named(event.published_by, names.systems),
        consumed_by=join_list(format_named(slug, names.systems) for slug in event.consumed_by),
    )
    yield write_lines(("Published by", publisher), ("Consumed by", readers))
    yield write_bullets(
        ("Type", event.type),
        ("Source", event.source),
        ("Subject", event.subject),
        ("Topic", event.topic),
        ("Data classification", format_choice(event.classification)),
        ("Envelope", event.envelope),
        ("Media type", event.media_type),
        ("Compatibility", event.compatibility),
        ("Protobuf message", event.proto_message),
        *list_plain_values(event),
        ("Redelivery period", format_iso_duration(event.redelivery_period)),
    )
    if event.envelope == "none" and has_whole_envelope(event):
        # The example stays whole, so that importing this file gives the same record.
        yield write_bullets(("Sent part of the example", "only what is under “data”"))
    yield from write_fence("json", event.example)
    yield from write_fence("json", event.data_schema, "Data schema")
    yield from write_fence("json", event.avro_schema, "Avro schema")
    yield from write_fence("protobuf", event.proto_schema, "Protobuf schema")


def write_consistency(record: DesignRecord, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Section 5: consistency requirements and the saga."""
    yield write_heading(2, "5. Data Consistency Patterns")
    yield write_heading(3, "5.1 Consistency Model")
    model = record.consistency
    yield write_lines(
        ("Model", answers.fill("consistency.model", format_choice(model.model))),
        ("Acceptable lag", answers.fill("consistency.max_lag_seconds", format_quantity(model.max_lag_seconds, "s"))),
    )
    yield write_bullets(*list_plain_values(model))
    yield BlockEnd("consistency")
    yield write_heading(3, "5.2 Saga Pattern")
    if record.saga == Saga():
        yield escape(answers.fill("saga"))
        yield BlockEnd("saga")
        return
    yield write_bullets(*((label, format_named(text, names.systems)) for label, text in list_plain_values(record.saga)))
    yield from write_fence("mermaid", write_saga_mermaid(names.name_systems(record)))
    yield "**Compensation strategies:**"
    rows = [
        answers.fill_row(
            pointer,
            name=step.name,
            compensation=step.compensation,
            notes=step.notes,
            service=format_named(step.service, names.systems),
            action=step.action,
        )
        for step, pointer in locate_items(record.saga.steps, "saga.steps")
    ]
    yield write_table(("Step", "Compensation", "Notes"), rows, optional=("Service", "Action"))
    yield BlockEnd("saga")


def write_testing(record: DesignRecord, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Section 6: contract tests, environments and scenarios."""
    section = record.testing
    yield write_heading(2, "6. Integration Testing Strategy")
    yield write_heading(3, "6.1 Contract Testing (Pact)")
    yield _write_pact(section.pact) or escape(answers.fill("testing.pact"))
    yield BlockEnd("testing.pact")
    yield write_heading(3, "6.2 Integration Test Environments")
    environments = [
        answers.fill_row(
            pointer,
            name=format_named(environment.name, names.environments),
            purpose=environment.purpose,
            trigger=environment.trigger,
        )
        for environment, pointer in locate_items(section.environments, "testing.environments")
    ]
    yield write_table(("Environment", "Purpose", "Trigger"), environments)
    yield BlockEnd("testing.environments")
    yield write_heading(3, "6.3 Test Scenarios")
    located_scenarios = locate_items(section.scenarios, "testing.scenarios")
    for kind, scenarios in groupby(located_scenarios, lambda located: located[0].kind):
        yield f"**{KINDS[kind]}:**"
        yield "\n".join(_write_scenario(scenario, pointer, answers) for scenario, pointer in scenarios)
    yield "" if section.scenarios else escape(answers.fill("testing.scenarios"))
    yield BlockEnd("testing.scenarios")


def _write_pact(pact: Pact) -> str:
    return write_bullets(
        ("Pact Broker", pact.broker_url),
        *list_plain_values(pact),
    )


def _write_scenario(scenario: Scenario, pointer: str, answers: AnswerWriter) -> str:
    """Write a scenario, such as `- Provider returns 500 — the breaker opens`."""
    title = escape_line_start(escape_words(scenario.title, "—|–|→|->|^Verified:")) if scenario.title else UNSTATED
    verified = f"\n  - Verified: {escape(scenario.how_verified)}" if scenario.how_verified else ""
    expected = answers.fill(f"{pointer}.expected", scenario.expected)
    return f"- {title} — {escape(expected)}{verified}"


def write_monitoring(record: DesignRecord, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Section 7: metrics, tracing and alert routes."""
    section = record.monitoring
    yield write_heading(2, "7. Monitoring & Alerting")
    yield write_heading(3, "7.1 Key Metrics")
    metrics = [
        answers.fill_row(
            pointer,
            name=metric.name,
            type=format_choice(metric.type),
            threshold=_format_alert(metric),
            severity=(metric.severity or "").upper(),
        )
        for metric, pointer in locate_items(section.metrics, "monitoring.metrics")
    ]
    yield write_table(("Metric", "Type", "Alert Condition", "Severity"), metrics)
    yield BlockEnd("monitoring.metrics")
    yield write_heading(3, "7.2 Distributed Tracing")
    yield _write_tracing(section.tracing, names, answers)
    yield BlockEnd("monitoring.tracing")
    yield write_heading(3, "7.3 Alert Routing")
    routes = [
        (
            answers.fill(f"{pointer}.condition", route.condition),
            _format_route(route, pointer, answers),
            *answers.fill_row(pointer, escalation=route.escalation, alerts=join_list(map(escape_name, route.alerts))),
        )
        for route, pointer in locate_items(section.alert_routes, "monitoring.alert_routes")
    ]
    yield write_table(("Condition", "Alert Channel", "Escalation"), routes, optional=("Listed Alerts",))
    yield BlockEnd("monitoring.alert_routes")
    yield write_bullets(("Automatic roll-back", {True: "yes", False: "no", None: None}[section.roll_back_on_alert]))
    if section.roll_back_on_alert is not None:
        yield BlockEnd("monitoring")


_AMBIGUOUS_IN_UNIT = r"(?<!\S)(?:for|over|during)(?!\S)|^(?:[\d.,'’_]|[kKM](?![A-Za-z]))"
"""Text in a unit that would be read as the start of a duration, or as part of the number before it."""


def _format_alert(metric: Metric) -> RawMarkdown:
    """Write the alert of a metric, such as `> 5% for 5 minutes (PT5M)`."""
    sign = SIGNS.get(metric.condition or "", "")
    lasting = format_iso_duration(metric.lasting)
    unit = escape_words(escape_name(metric.unit), _AMBIGUOUS_IN_UNIT) if metric.unit else ""
    threshold = re.sub(r"\.(?=\d{3}$)", "&period;", escape(metric.threshold))
    level = threshold + unit if unit or metric.threshold is not None else ""
    return RawMarkdown(" ".join(filter(None, (sign, level, f"for {lasting}" if lasting else ""))))


def _write_tracing(tracing: Tracing, names: CatalogNames, answers: AnswerWriter) -> str:
    if tracing == Tracing():
        return escape(answers.fill("monitoring.tracing"))
    headers = [join_list([header and escape_words(escape_name(header), r"\band\b")]) for header in tracing.headers]
    header_names = " and ".join(filter(None, (", ".join(headers[:-1]), *headers[-1:])))
    rates = []
    for rate, pointer in locate_items(tracing.sampling, "monitoring.tracing.sampling"):
        percent = answers.fill(f"{pointer}.percent", format_quantity(rate.percent, "%")) or f"{UNSTATED}%"
        rates.append(f"{percent} in {escape(format_named(rate.environment, names.environments))}")
    tool = escape_words(tracing.tool, "—") if tracing.tool else escape(answers.fill("monitoring.tracing.tool"))
    dashboard = f" — dashboard: {escape(tracing.dashboard_url)}" if tracing.dashboard_url else ""
    return write_bullets(
        ("Trace ID propagation", RawMarkdown(f"{header_names} headers forwarded") if headers else None),
        ("Sampling rate", RawMarkdown(", ".join(rates))),
        ("Tracing tool", RawMarkdown(tool + dashboard)),
    )


def _format_route(route: AlertRoute, pointer: str, answers: AnswerWriter) -> RawMarkdown:
    """Write an alert route, such as `PagerDuty checkout-on-call`."""
    channel = escape(answers.fill(f"{pointer}.channel", format_choice(route.channel)))
    if not route.target:
        return channel
    # A `+` or the name of another channel would be read as a second route.
    target = escape_words(escape_name(route.target), r"\b(?:PagerDuty|Slack|E-?mail|Webhook)\b").replace("+", "\\+")
    return RawMarkdown(f"{channel} {target}")
