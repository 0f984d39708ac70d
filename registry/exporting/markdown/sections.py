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

from ..saga import write_saga_mermaid
from ..topology import write_topology_mermaid
from .cells import (
    UNSTATED,
    RawMarkdown,
    escape,
    escape_line_start,
    escape_name,
    escape_words,
    format_choice,
    format_iso_duration,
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


def write_overview(record: DesignRecord, name: str) -> Iterator[Piece]:
    """Section 1: the overview and the service levels."""
    section = record.overview
    sla = record.sla
    yield write_heading(2, "1. Integration Overview & Context")
    yield write_lines(("Integration Name", name), ("Type", format_choice(section.type)))
    yield write_lines(("Business Purpose", section.purpose))
    yield write_lines(("Criticality", format_choice(section.criticality)))
    yield write_bullets(
        ("Impact if down", escape(section.impact_if_down)),
        (
            "Acceptable downtime",
            RawMarkdown(
                f"{escape(format_iso_duration(sla.rto))} | Max data loss: {escape(format_iso_duration(sla.rpo))}"
            ),
        ),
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
        (SIDES.get(party.role or ""), party.system, party.team, party.contact, party.company)
        for party in record.parties
    ]
    yield write_table(("Party", "System", "Team", "Contact"), rows, optional=("Company",))
    yield BlockEnd("parties")
    if section.links:
        yield write_heading(4, "Links")
        yield write_table(
            ("Link", "Kind", "Address"), [(link.title, format_choice(link.kind), link.url) for link in section.links]
        )
    if section.custom_fields:
        yield write_heading(4, "Custom fields")
        yield write_table(("Custom field", "Value"), [(field.name, field.value) for field in section.custom_fields])
        yield BlockEnd("overview.custom_fields")


def write_topology(record: DesignRecord) -> Iterator[Piece]:
    """Section 2: the topology diagram and its names."""
    yield write_heading(2, "2. Integration Topology Diagram")
    yield from write_fence("mermaid", write_topology_mermaid(record))
    names = type(record.topology).model_fields
    yield write_bullets(*((labels.format_field(name), getattr(record.topology, name)) for name in names))
    yield BlockEnd("topology")


def write_events(record: DesignRecord) -> Iterator[Piece]:
    """Section 4: events, topics, ordering and deduplication."""
    yield write_heading(2, "4. Event-Driven Integrations")
    has_plain_events = any(event.envelope == "none" for event in record.events)
    yield write_heading(3, "4.1 Event Schemas" if has_plain_events else "4.1 Event Schemas (CloudEvents 1.0)")
    for event, pointer in locate_items(record.events, "events"):
        yield from _write_event(event)
        yield BlockEnd(pointer)
    yield "" if record.events else UNSTATED
    yield write_heading(3, "4.2 Topics / Queues")
    topics = [
        (
            escape_name(topic.name),
            topic.partitions,
            format_iso_duration(topic.retention),
            join_list(map(escape_name, topic.consumer_groups)),
            escape_name(topic.producer),
            format_choice(topic.kind),
            escape_name(topic.broker),
            topic.replication_factor,
            escape_name(topic.key),
            escape_name(topic.dead_letter),
            format_message_retry(topic.retry),
        )
        for topic in record.topics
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
        (escape_name(ordering.topic), GUARANTEES.get(ordering.guarantee or ""), ordering.scope, ordering.notes)
        for ordering in record.ordering
    ]
    yield write_table(("Integration", "Ordering", "Scope", "Notes"), order)
    yield BlockEnd("ordering")
    yield write_heading(3, "4.4 Idempotency Strategy")
    deduplication = record.deduplication
    yield write_lines(("Deduplication window", format_iso_duration(deduplication.window)))
    yield write_bullets(
        ("Strategy", format_choice(deduplication.strategy)),
        *list_plain_values(deduplication),
    )
    yield BlockEnd("deduplication")


def _write_event(event: Event) -> Iterator[str]:
    yield write_heading(4, "Event: ", event.name, with_name=True)
    yield write_lines(("Published by", event.published_by), ("Consumed by", join_list(event.consumed_by)))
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


def write_consistency(record: DesignRecord) -> Iterator[Piece]:
    """Section 5: consistency requirements and the saga."""
    yield write_heading(2, "5. Data Consistency Patterns")
    yield write_heading(3, "5.1 Consistency Model")
    model = record.consistency
    yield write_lines(
        ("Model", format_choice(model.model)), ("Acceptable lag", format_quantity(model.max_lag_seconds, "s"))
    )
    yield write_bullets(*list_plain_values(model))
    yield BlockEnd("consistency")
    yield write_heading(3, "5.2 Saga Pattern")
    if record.saga == Saga():
        yield UNSTATED
        yield BlockEnd("saga")
        return
    yield write_bullets(*list_plain_values(record.saga))
    yield from write_fence("mermaid", write_saga_mermaid(record))
    yield "**Compensation strategies:**"
    rows = [(step.name, step.compensation, step.notes, step.service, step.action) for step in record.saga.steps]
    yield write_table(("Step", "Compensation", "Notes"), rows, optional=("Service", "Action"))
    yield BlockEnd("saga")


def write_testing(record: DesignRecord) -> Iterator[Piece]:
    """Section 6: contract tests, environments and scenarios."""
    section = record.testing
    yield write_heading(2, "6. Integration Testing Strategy")
    yield write_heading(3, "6.1 Contract Testing (Pact)")
    yield _write_pact(section.pact)
    yield BlockEnd("testing.pact")
    yield write_heading(3, "6.2 Integration Test Environments")
    environments = [
        (environment.name, environment.purpose, environment.trigger) for environment in section.environments
    ]
    yield write_table(("Environment", "Purpose", "Trigger"), environments)
    yield BlockEnd("testing.environments")
    yield write_heading(3, "6.3 Test Scenarios")
    for kind, scenarios in groupby(section.scenarios, lambda scenario: scenario.kind):
        yield f"**{KINDS[kind]}:**"
        yield "\n".join(_write_scenario(scenario) for scenario in scenarios)
    yield "" if section.scenarios else UNSTATED
    yield BlockEnd("testing.scenarios")


def _write_pact(pact: Pact) -> str:
    if pact == Pact():
        return UNSTATED
    return write_bullets(
        ("Pact Broker", pact.broker_url),
        *list_plain_values(pact),
    )


def _write_scenario(scenario: Scenario) -> str:
    """Write a scenario, such as `- Provider returns 500 — the breaker opens`."""
    title = escape_line_start(escape_words(scenario.title, "—|–|→|->|^Verified:")) if scenario.title else UNSTATED
    verified = f"\n  - Verified: {escape(scenario.how_verified)}" if scenario.how_verified else ""
    return f"- {title} — {escape(scenario.expected)}{verified}"


def write_monitoring(record: DesignRecord) -> Iterator[Piece]:
    """Section 7: metrics, tracing and alert routes."""
    section = record.monitoring
    yield write_heading(2, "7. Monitoring & Alerting")
    yield write_heading(3, "7.1 Key Metrics")
    metrics = [
        (metric.name, format_choice(metric.type), _format_alert(metric), (metric.severity or "").upper())
        for metric in section.metrics
    ]
    yield write_table(("Metric", "Type", "Alert Condition", "Severity"), metrics)
    yield BlockEnd("monitoring.metrics")
    yield write_heading(3, "7.2 Distributed Tracing")
    yield _write_tracing(section.tracing)
    yield BlockEnd("monitoring.tracing")
    yield write_heading(3, "7.3 Alert Routing")
    routes = [
        (route.condition, _format_route(route), route.escalation, join_list(map(escape_name, route.alerts)))
        for route in section.alert_routes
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


def _write_tracing(tracing: Tracing) -> str:
    if tracing == Tracing():
        return UNSTATED
    headers = [join_list([header and escape_words(escape_name(header), r"\band\b")]) for header in tracing.headers]
    header_names = " and ".join(filter(None, (", ".join(headers[:-1]), *headers[-1:])))
    sampling = ", ".join(f"{escape(rate.percent)}% in {escape(rate.environment)}" for rate in tracing.sampling)
    tool = escape_words(tracing.tool, "—") if tracing.tool else UNSTATED
    dashboard = f" — dashboard: {escape(tracing.dashboard_url)}" if tracing.dashboard_url else ""
    return write_bullets(
        ("Trace ID propagation", RawMarkdown(f"{header_names} headers forwarded") if headers else None),
        ("Sampling rate", RawMarkdown(sampling)),
        ("Tracing tool", RawMarkdown(tool + dashboard)),
    )


def _format_route(route: AlertRoute) -> RawMarkdown:
    """Write an alert route, such as `PagerDuty checkout-on-call`."""
    if not route.target:
        return escape(format_choice(route.channel))
    # A `+` or the name of another channel would be read as a second route.
    target = escape_words(escape_name(route.target), r"\b(?:PagerDuty|Slack|E-?mail|Webhook)\b").replace("+", "\\+")
    return RawMarkdown(f"{escape(format_choice(route.channel))} {target}")
