"""The meaning of the design document's labels, columns and headings: where each value belongs, and how it is parsed."""

import functools
import re
from collections.abc import Callable, Sequence
from typing import Any, get_args

from ..record import contracts, monitoring, ordering, overview, topics, topology
from ..record.consistency import Consistency, ConsistencyModel
from ..record.deduplication import Deduplication, DeduplicationStrategy
from ..record.policy import CircuitBreaker, RateLimit, Retry, Timeouts
from ..record.sla import ServiceLevels
from .blocks import brief, listed, plain
from .fitting import url
from .measures import alert_condition, breaker_threshold, measured, open_for, rotation, sampling, waits
from .options import chosen
from .parsed_values import Reader, Told
from .phrases import (
    CHOICES,
    channel_and_target,
    exact,
    find_choice,
    flag,
    identifier,
    label,
    name,
    status,
    statuses,
    strategy,
    token,
)
from .retries import max_retries, retry_on

Values = dict[str, Any]
Reads = Callable[[str], Values | None]


def one(field: str, read: Callable[[str], Any] = token) -> Reads:
    """Return a reader for one field. The text is parsed without Markdown."""

    def reads(written: str) -> Values | None:
        value = read(plain(written))
        return None if value is None else {field: value}

    return Reader(field, reads)


def option(field: str, kind: Any) -> Reads:
    """Return a reader for a choice, which can stand alone or be marked among the options of the template."""

    def reads(written: str) -> Values | None:
        value = find_choice(get_args(kind), plain(chosen(written)))
        return None if value is None else {field: value}

    return Reader(field, reads)


def many(field: str, read: Callable[[str], Any] = identifier) -> Reads:
    """Return a reader for a field with a list."""

    def reads(written: str) -> Values | None:
        values = [read(each) if each else each for each in listed(written)]
        return None if None in values else {field: values}

    return Reader(field, reads)


def derived(written: str) -> Values | None:
    """Ignore a value that the record states elsewhere, or that belongs to the document's title block."""
    return {}


def direction(written: str) -> Values | None:
    """Read `consumer → provider`."""
    sides = re.split(r"\s*(?:→|->|⇒|=>)\s*", brief(written))
    if len(sides) != 2 or None in map(identifier, sides):
        return None
    return {key: found for key, side in zip(("consumer", "provider"), sides, strict=True) if (found := name(side))}


def idempotency(written: str) -> Values | None:
    """Read `YES — use Idempotency-Key header`."""
    words = r"(YES|NO|—|-)?(?:,?\s*(?:—\s+|-\s+|\()?(?:use|via|with)\s+(?:an? |the )?(.*?)(?: header)?\)?)?"
    found = re.fullmatch(words, chosen(written).strip(), re.IGNORECASE | re.DOTALL)
    if not found or (found[2] and identifier(found[2]) is None):
        return None
    answer = {"yes": True, "no": False}.get((found[1] or "").lower())
    return {"idempotent": answer, "idempotency_header": plain(found[2] or "")}


def endpoint(written: str) -> Values | None:
    """Read `POST /payments/{id}`."""
    line = written[1:-1] if written.startswith("`") and written.endswith("`") else written
    verb, _, path = line.partition(" ")
    method = verb.upper() if verb.upper() in get_args(contracts.Method) else None
    if (method is None and verb != "—") or identifier(line) is None:
        return None
    if host := re.match(r"https?://[^/\s]+", path):
        left = f"{host[0]} (write it under Base URLs, with its environment)"
        return Told({"method": method, "path": plain(path[host.end() :]) or "/"}, left=left)
    return {"method": method, "path": None if path.strip() == "—" else plain(path)}


def tool_and_dashboard(written: str) -> Values | None:
    """Read `Tempo — dashboard: https://…`."""
    tool, _, address = written.partition(" — dashboard: ")
    return {"tool": None if tool == "—" else plain(tool), "dashboard_url": url(plain(address))}


def headers_passed(written: str) -> Values | None:
    """Read `X-Request-ID and traceparent headers forwarded`."""
    text = re.sub(r"(?<=\S)\s+headers(?: are)? forwarded$", "", written)
    return many("headers")(re.sub(r"(?<=\S)\s+and\s+", ", ", text) if text != written else text)


PAIRS: dict[str, dict[str, tuple[str, Reads]]] = {
    "cover": {
        "project": ("overview", one("project")),
        **dict.fromkeys(("integration", "version", "date", "author", "status", "reviewers"), ("", derived)),
    },
    "overview": {
        "integration name": ("", derived),
        "project": ("overview", one("project")),
        "type": ("overview", option("type", overview.IntegrationType)),
        "business purpose": ("overview", one("purpose")),
        "criticality": ("overview", option("criticality", overview.Criticality)),
        "impact if down": ("overview", one("impact_if_down")),
        "acceptable downtime": ("sla", measured(ServiceLevels, "rto")),
        "max data loss": ("sla", measured(ServiceLevels, "rpo")),
        "availability": ("sla", measured(ServiceLevels, "availability_percent")),
        "latency p99": ("sla", measured(ServiceLevels, "latency_p99_ms")),
        "error rate": ("sla", measured(ServiceLevels, "error_rate_percent")),
        "support hours": ("sla", one("support_hours")),
        "parties": ("", derived),
    },
    "topology": {label(each): ("topology", one(each)) for each in topology.Topology.model_fields},
    "contract": {
        "protocol": ("contract", option("protocol", contracts.Protocol)),
        "direction": ("contract", direction),
        "idempotency": ("contract", idempotency),
        **{
            label(each): ("contract.definition", one(each))
            for each in ("exchange", "routing_key", "file_pattern", "file_encoding", "location", "schedule")
        },
        **{
            label(each): ("contract.definition", one(each, functools.partial(exact, kind)))
            for each, kind in (
                ("exchange_type", contracts.ExchangeType),
                ("file_format", contracts.FileFormat),
                ("delimiter", contracts.Delimiter),
            )
        },
        "expected load": ("contract", measured(contracts.Contract, "expected_requests_per_minute")),
    },
    "operation": {
        "endpoint": ("operation", endpoint),
        "summary": ("operation", one("summary")),
    },
    "retry": {
        "max retries": ("retry", lambda written: max_retries(brief(written))),
        "retry on": ("retry", lambda written: retry_on(brief(written))),
        "strategy": ("retry", lambda written: strategy(brief(written))),
        "delays": ("retry", waits("delays_ms")),
        "listed delays": ("retry", waits("listed")),
        "base delay": ("retry", measured(Retry, "base_delay_ms")),
        "multiplier": ("retry", measured(Retry, "multiplier")),
        "longest delay": ("retry", measured(Retry, "max_delay_ms")),
        "timeout per attempt": ("retry", measured(Retry, "attempt_timeout_ms")),
    },
    "breaker": {
        "failure threshold": ("circuit_breaker", breaker_threshold),
        "minimum calls": ("circuit_breaker", measured(CircuitBreaker, "minimum_calls")),
        "open duration": ("circuit_breaker", measured(CircuitBreaker, "open_seconds")),
        "half-open test": ("circuit_breaker", measured(CircuitBreaker, "half_open_calls")),
        "alert on": ("circuit_breaker", open_for),
    },
    "event": {
        "type": ("event", one("type")),
        "source": ("event", one("source")),
        "subject": ("event", one("subject")),
        "published by": ("event", one("published_by", name)),
        "consumed by": ("event", many("consumed_by", name)),
    },
    "deduplication": {
        "strategy": ("deduplication", option("strategy", DeduplicationStrategy)),
        "store": ("deduplication", one("store")),
        "deduplication window": ("deduplication", measured(Deduplication, "window")),
        "notes": ("deduplication", one("notes")),
    },
    "consistency": {
        "model": ("consistency", option("model", ConsistencyModel)),
        "acceptable lag": ("consistency", measured(Consistency, "max_lag_seconds")),
        "notes": ("consistency", one("notes")),
    },
    "saga": {"orchestrator": ("saga", one("orchestrator"))},
    "pact": {
        **dict.fromkeys(("consumer-driven contracts", "provider verification"), ("", derived)),
        "pact broker": ("testing.pact", one("broker_url", url)),
        "consumer": ("testing.pact", one("consumer")),
        "provider": ("testing.pact", one("provider")),
    },
    "tracing": {
        "trace id propagation": ("monitoring.tracing", headers_passed),
        "sampling rate": ("monitoring.tracing", sampling),
        "tracing tool": ("monitoring.tracing", tool_and_dashboard),
        "dashboard": ("monitoring.tracing", one("dashboard_url", url)),
    },
    "routes": {"automatic roll-back": ("monitoring", one("roll_back_on_alert", flag))},
}
"""The meaning of the labels in each section: the part that the value belongs to, and its reader."""

TABLES: dict[str, tuple[str, dict[str, Reads]]] = {
    "overview": (
        "parties",
        {
            "party": option("role", CHOICES["role"]),
            "system": one("system", name),
            "team": one("team", name),
            "contact": one("contact"),
        },
    ),
    "links": (
        "overview.links",
        {"link": one("title"), "kind": option("kind", overview.LinkKind), "address": one("url", url)},
    ),
    "base urls": ("contract.base_urls", {"environment": one("environment", name), "url": one("url")}),
    "operation": (
        "operation.headers",
        {"header": one("name"), "value": one("value"), "required": one("required", flag)},
    ),
    "message headers": (
        "contract.definition.message_headers",
        {"message header": one("name"), "value": one("value"), "required": one("required", flag)},
    ),
    "errors": (
        "contract.errors",
        {
            "http status": one("status", status),
            "error code": one("code"),
            "consumer action": option("action", contracts.ErrorAction),
            "notes": one("notes"),
        },
    ),
    "topics": (
        "topics",
        {
            "topic/queue": one("name", identifier),
            "kind": option("kind", topics.TopicKind),
            "broker": one("broker", identifier),
            "partitions": measured(topics.Topic, "partitions"),
            "replicas": measured(topics.Topic, "replication_factor"),
            "retention": measured(topics.Topic, "retention"),
            "key": one("key", identifier),
            "consumers": many("consumer_groups"),
            "producer": one("producer", identifier),
            "dead letters": one("dead_letter", identifier),
        },
    ),
    "ordering": (
        "ordering",
        {
            "integration": one("topic", identifier),
            "ordering": option("guarantee", ordering.Guarantee),
            "scope": one("scope"),
            "notes": one("notes"),
        },
    ),
    "saga": (
        "saga.steps",
        {
            "step": one("name"),
            "service": one("service"),
            "action": one("action"),
            "compensation": one("compensation"),
            "notes": one("notes"),
        },
    ),
    "environments": (
        "testing.environments",
        {"environment": one("name", name), "purpose": one("purpose"), "trigger": one("trigger")},
    ),
    "scenarios": (
        "testing.scenarios",
        {"scenario": one("title"), "expected outcome": one("expected"), "verified": one("how_verified")},
    ),
    "metrics": (
        "monitoring.metrics",
        {
            "metric": one("name"),
            "type": option("type", monitoring.MetricType),
            "alert condition": alert_condition,
            "severity": option("severity", monitoring.Severity),
        },
    ),
    "routes": (
        "monitoring.alert_routes",
        {
            "condition": one("condition"),
            "alert channel": channel_and_target,
            "escalation": one("escalation"),
        },
    ),
}
"""The meaning of the columns of each table, and the list that its rows belong to."""

ROWS: dict[str, dict[str, tuple[str, Reads]]] = {
    "authentication": {
        "type": ("contract.authentication", option("type", contracts.AuthenticationType)),
        "header": ("contract.authentication", one("header")),
        "scopes": ("contract.authentication", many("scopes")),
        "key rotation": ("contract.authentication", rotation),
        "token endpoint": ("contract.authentication", one("token_endpoint", lambda text: url(text.split(" (if")[0]))),
        "token lifetime": ("contract.authentication", measured(contracts.Authentication, "token_lifetime")),
    },
    "timeouts": {
        "connection timeout": ("timeouts", measured(Timeouts, "connect_ms")),
        "read timeout": ("timeouts", measured(Timeouts, "read_ms")),
        "total request timeout": ("timeouts", measured(Timeouts, "total_ms")),
    },
    "limits": {
        "requests per minute": ("rate_limit", measured(RateLimit, "requests_per_minute")),
        "burst limit": ("rate_limit", measured(RateLimit, "burst_per_second")),
        "daily quota": ("rate_limit", measured(RateLimit, "daily_quota")),
        "provider's own limit": ("rate_limit", measured(RateLimit, "provider_requests_per_minute")),
        "provider's limit is shared": ("rate_limit", one("provider_limit_is_shared", flag)),
    },
}
"""Tables whose first column contains labels."""

CHANNELS = r"(?:PagerDuty|Slack|E-?mail|Webhook)\b"
SEVERAL: dict[str, tuple[str, Callable[[str], list[str]]]] = {
    "routes": ("alert channel", lambda cell: re.split(rf" \+ |(?:,| and| &)\s+(?={CHANNELS})", cell)),
    "errors": ("http status", lambda cell: each if len(each := statuses(brief(cell))) > 2 else [cell]),
}
"""Cells that result in several rows, such as `500, 502, 503` or `PagerDuty checkout + Slack #checkout`. A `+` within a
name is escaped.
"""

REQUIRED = {"required headers": True, "optional headers": False}

LIMIT_ACTIONS = {
    "requests per minute": "requests_per_minute_action",
    "burst limit": "burst_action",
    "daily quota": "daily_action",
}

LIMIT_WINDOWS = {"requests per minute": 60, "burst limit": 1, "daily quota": 86_400, "provider's own limit": 60}
"""The time window of each limit in seconds."""


def place_of_list(name: str) -> str | None:
    """Return the table that fills the list `name`, such as errors or alert_routes."""
    return next((place for place, (target, _) in TABLES.items() if target.rpartition(".")[2] == name), None)


def apart(place: str, head: Sequence[str], cells: Sequence[str]) -> list[tuple[str, ...]]:
    """Split a row of a table into several if a cell contains values that need separate items in a record."""
    column, several = SEVERAL.get(place, ("", statuses))
    at = head.index(column) if column in head else len(cells)
    if at >= len(cells) or not cells[at]:
        return [tuple(cells)]
    return [(*cells[:at], each, *cells[at + 1 :]) for each in several(cells[at])]
