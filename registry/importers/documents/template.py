"""The meaning of the design document's labels, columns and headings: where each value belongs, and how it is parsed."""

import html
import re
from collections.abc import Callable, Sequence
from typing import Any, get_args

from registry.design.record import (
    answers,
    contracts,
    error_rows,
    events,
    monitoring,
    ordering,
    overview,
    topics,
    topology,
)
from registry.design.record.base import Part, Trait, list_fields_with
from registry.design.record.classification import Classification
from registry.design.record.columns import Column
from registry.design.record.consistency import Consistency, ConsistencyModel
from registry.design.record.deduplication import Deduplication, DeduplicationStrategy
from registry.design.record.policy import CircuitBreaker, RateLimit, Retry, RetryBudget, Timeouts
from registry.design.record.protocols import Protocol
from registry.design.record.saga import Saga
from registry.design.record.sla import ServiceLevels
from registry.design.record.testing import Pact
from registry.design.record.websockets import CloseAction, Resumption

from ..coercion import to_choice, to_url
from .blocks import split_list, strip_markdown, to_short_text
from .checkboxes import find_selected
from .measures import (
    build_delays_parser,
    build_field_parser,
    parse_alert_condition,
    parse_breaker_threshold,
    parse_open_duration,
    parse_rotation,
    parse_sampling,
)
from .parsed_values import FieldParser
from .phrases import (
    CHOICES,
    find_choice,
    format_label,
    parse_alert_route,
    parse_flag,
    parse_identifier,
    parse_name,
    parse_status,
    parse_strategy,
    parse_system,
    split_statuses,
)
from .retries import parse_max_retries, parse_retry_on

Values = dict[str, Any]
ValueParser = Callable[[str], Values | None]


def single_parser(field: str, read: Callable[[str], Any] = lambda text: text or None) -> ValueParser:
    """Return a reader for one field. The text is parsed without Markdown."""
    return FieldParser(field, lambda raw: read(strip_markdown(raw)))


def build_choice_parser(field: str, kind: Any) -> ValueParser:
    """Return a reader for a choice, which can stand alone or be marked among the options of the template."""
    return FieldParser(field, lambda raw: find_choice(get_args(kind), strip_markdown(find_selected(raw))))


def build_identifier_parser(field: str) -> ValueParser:
    def parse(raw: str) -> str | None:
        return strip_markdown(raw) if parse_identifier(strip_markdown(_hide_escaped_words(raw))) else None

    return FieldParser(field, parse)


def _hide_escaped_words(raw: str) -> str:
    """The export escapes a word such as "or" if it belongs to a name. An escaped space still separates words."""

    def hide(reference: re.Match[str]) -> str:
        character = html.unescape(reference[0])
        return "_" if character.isalpha() or character == "\r" else reference[0]

    return re.sub(r"&#\d{1,7};", hide, raw)


def list_parser(field: str, read: Callable[[str], Any] = str) -> ValueParser:
    def parse(raw: str) -> list[Any] | None:
        if not all(parse_identifier(entry) for entry in split_list(_hide_escaped_words(raw)) if entry):
            return None
        values = [read(entry) if entry else entry for entry in split_list(raw)]
        return None if None in values else values

    return FieldParser(field, parse)


def ignore_value(raw: str) -> Values | None:
    """Ignore a value that the record states elsewhere, or that belongs to the document's title block."""
    return {}


def build_plain_pairs(target: str, part: type[Part]) -> dict[str, tuple[str, ValueParser]]:
    """Return the labels and readers of the fields that `plain_field` declares."""
    return {format_label(field): (target, single_parser(field)) for field in list_fields_with(Trait.PLAIN, part)}


def parse_required(text: str) -> bool | None:
    return {"required": True, "mandatory": True, "optional": False}.get(text.lower(), parse_flag(text))


def parse_direction(raw: str) -> Values | None:
    """Read `consumer → provider`."""
    sides = re.split(r"\s*(?:→|->|⇒|=>)\s*", to_short_text(raw))
    if len(sides) != 2 or None in map(parse_identifier, sides):
        return None
    systems = {"consumer": parse_system(sides[0]), "provider": parse_system(sides[1])}
    return {role: system for role, system in systems.items() if system}


def parse_idempotency(raw: str) -> Values | None:
    """Read `YES — use Idempotency-Key header`."""
    pattern = r"(YES|NO|—|-)?(?:,?\s*(?:[—–-]\s+|\()?(?:use|via|with)\s+(?:an? |the )?(.*?)(?: header)?\)?)?"
    text = re.sub(r"(?i)^yes \((`?\w+(?:-\w+)+`?) header\)$", r"YES — use \1", find_selected(raw).strip())
    match = re.fullmatch(pattern, text, re.IGNORECASE | re.DOTALL)
    if not match or (match[2] and parse_identifier(match[2]) is None):
        return None
    answer = {"yes": True, "no": False}.get((match[1] or "").lower())
    return {"idempotent": answer, "idempotency_header": strip_markdown(match[2] or "")}


def parse_endpoint(raw: str) -> Values | None:
    """Read `POST /payments/{id}`."""
    line = raw[1:-1] if re.fullmatch("`[^`]*`", raw) else raw
    verb, _, path = line.partition(" ")
    method = to_choice(contracts.Method, strip_markdown(verb))
    if (method is None and verb != "—") or parse_identifier(line) is None:
        return None
    return {"method": method, "path": None if path.strip() == "—" else strip_markdown(path)}


def parse_tool_and_dashboard(raw: str) -> Values | None:
    """Read `Tempo — dashboard: https://…`."""
    tool, *addresses = re.split(r" [—–-] [Dd]ashboard: ", raw, maxsplit=1)
    # An invalid address is reported when the record is validated.
    return {"tool": None if tool == "—" else strip_markdown(tool), "dashboard_url": strip_markdown("".join(addresses))}


def parse_forwarded_headers(raw: str) -> Values | None:
    """Read `X-Request-ID and traceparent headers forwarded`."""
    text = re.sub(r"(?<=\S)\s+headers(?: are)? forwarded$", "", raw)
    return list_parser("headers")(re.sub(r"(?<=\S)\s+and\s+", ", ", text) if text != raw else text)


PAIRS: dict[str, dict[str, tuple[str, ValueParser]]] = {
    "cover": {
        "project": ("overview", single_parser("project")),
        **dict.fromkeys(("integration", "version", "date", "author", "status", "reviewers"), ("", ignore_value)),
        "also read by": ("", ignore_value),
    },
    "overview": {
        "integration name": ("", ignore_value),
        "project": ("overview", single_parser("project")),
        "type": ("overview", build_choice_parser("type", overview.IntegrationType)),
        "business purpose": ("overview", single_parser("purpose")),
        "criticality": ("overview", build_choice_parser("criticality", overview.Criticality)),
        "impact if down": ("overview", single_parser("impact_if_down")),
        "acceptable downtime": ("sla", build_field_parser(ServiceLevels, "rto")),
        "max data loss": ("sla", build_field_parser(ServiceLevels, "rpo")),
        "availability": ("sla", build_field_parser(ServiceLevels, "availability_percent")),
        "latency p99": ("sla", build_field_parser(ServiceLevels, "latency_p99_ms")),
        "error rate": ("sla", build_field_parser(ServiceLevels, "error_rate_percent")),
        **build_plain_pairs("sla", ServiceLevels),
        **build_plain_pairs("overview", overview.Overview),
        "parties": ("", ignore_value),
    },
    "topology": {format_label(field): ("topology", single_parser(field)) for field in topology.Topology.model_fields},
    "contract": {
        "protocol": ("contract", build_choice_parser("protocol", Protocol)),
        "protocol name": ("contract", single_parser("protocol_name")),
        "gateway or middleware": ("contract", single_parser("through", parse_system)),
        "provider's address": ("contract", single_parser("address")),
        "direction": ("contract", parse_direction),
        "idempotency": ("contract", parse_idempotency),
        **{
            format_label(field): ("contract.definition", single_parser(field))
            for field in ("exchange", "routing_key", "file_pattern", "file_encoding", "location", "schedule")
        },
        "real name": ("frame", single_parser("real_name")),
        **{
            format_label(field.removesuffix("_ms")): (
                "contract.definition",
                build_field_parser(contracts.Definition, field),
            )
            for field in ("heartbeat_interval_ms", "heartbeat_timeout_ms")
        },
        "heartbeat frame": ("contract.definition", single_parser("heartbeat_frame")),
        "resumption": ("contract.definition", build_choice_parser("resumption", Resumption)),
        "resume from": ("contract.definition", single_parser("resume_from")),
        "exchange type": ("contract.definition", build_choice_parser("exchange_type", contracts.ExchangeType)),
        "file format": ("contract.definition", build_choice_parser("file_format", contracts.FileFormat)),
        "delimiter": ("contract.definition", build_choice_parser("delimiter", contracts.Delimiter)),
        "written by": ("contract.definition", build_choice_parser("written_by", contracts.Side)),
        **{
            field: ("contract.definition", single_parser(field))
            for field in ("deadline", "encryption", "completeness", "acknowledgement")
        },
        "holiday calendar": ("contract.definition", single_parser("holiday_calendar")),
        "file expected": ("contract.definition", build_choice_parser("file_expected", contracts.FileExpected)),
        "date in name": ("contract.definition", single_parser("date_in_name")),
        "first load": ("contract.definition", single_parser("first_load")),
        "bad file": ("contract.definition", single_parser("bad_file")),
        "idempotent by its nature": ("contract", single_parser("idempotent_by_nature", parse_flag)),
        "retry only queries": ("contract", single_parser("retries_only_queries", parse_flag)),
        "idempotency key lifetime": ("contract", build_field_parser(contracts.Contract, "idempotency_key_lifetime")),
        "expected load": ("contract", build_field_parser(contracts.Contract, "expected_requests_per_minute")),
        "data classification": ("contract", build_choice_parser("classification", Classification)),
        "criticality": ("contract", build_choice_parser("criticality", overview.Criticality)),
        "acceptable downtime": ("contract", build_field_parser(contracts.Contract, "rto")),
        "max data loss": ("contract", build_field_parser(contracts.Contract, "rpo")),
        **build_plain_pairs("contract", contracts.Contract),
    },
    "operation": {
        "endpoint": ("operation", parse_endpoint),
        "summary": ("operation", single_parser("summary")),
        "webhook": ("operation", single_parser("webhook")),
        "graphql type": ("operation", build_choice_parser("graphql_type", contracts.GraphqlType)),
        "operation id": ("operation", single_parser("operation_id")),
        "request media type": ("operation", single_parser("request_media_type")),
        "media type": ("response", single_parser("media_type")),
        **build_plain_pairs("operation", contracts.Operation),
        **build_plain_pairs("operation.deprecation", contracts.Deprecation),
    },
    "retry": {
        "max retries": ("retry", lambda raw: parse_max_retries(to_short_text(raw))),
        "retry on": ("retry", lambda raw: parse_retry_on(to_short_text(raw))),
        "strategy": ("retry", lambda raw: parse_strategy(to_short_text(raw))),
        "delays": ("retry", build_delays_parser("delays_ms")),
        "listed delays": ("retry", build_delays_parser("listed")),
        "base delay": ("retry", build_field_parser(Retry, "base_delay_ms")),
        "multiplier": ("retry", build_field_parser(Retry, "multiplier")),
        "longest delay": ("retry", build_field_parser(Retry, "max_delay_ms")),
        "timeout per attempt": ("retry", build_field_parser(Retry, "attempt_timeout_ms")),
        "retry budget": ("retry_budget", build_field_parser(RetryBudget, "share_percent")),
        "minimum retries": ("retry_budget", build_field_parser(RetryBudget, "minimum_retries")),
    },
    "breaker": {
        "failure threshold": ("circuit_breaker", parse_breaker_threshold),
        "minimum calls": ("circuit_breaker", build_field_parser(CircuitBreaker, "minimum_calls")),
        "consecutive failures": ("circuit_breaker", build_field_parser(CircuitBreaker, "consecutive_failures")),
        "slow call threshold": ("circuit_breaker", build_field_parser(CircuitBreaker, "slow_call_threshold_ms")),
        "slow calls": ("circuit_breaker", build_field_parser(CircuitBreaker, "slow_calls_percent")),
        "open duration": ("circuit_breaker", build_field_parser(CircuitBreaker, "open_seconds")),
        "half-open test": ("circuit_breaker", build_field_parser(CircuitBreaker, "half_open_calls")),
        "alert on": ("circuit_breaker", parse_open_duration),
    },
    "event": {
        "type": ("event", single_parser("type")),
        "source": ("event", single_parser("source")),
        "subject": ("event", single_parser("subject")),
        "topic": ("event", single_parser("topic")),
        "data classification": ("event", build_choice_parser("classification", Classification)),
        "sent part of the example": ("", ignore_value),
        "envelope": ("event", build_choice_parser("envelope", events.Envelope)),
        "media type": ("event", single_parser("media_type")),
        "compatibility": ("event", build_choice_parser("compatibility", events.Compatibility)),
        "redelivery period": ("event", build_field_parser(events.Event, "redelivery_period")),
        "protobuf message": ("event", single_parser("proto_message")),
        "published by": ("event", single_parser("published_by", parse_name)),
        "consumed by": ("event", list_parser("consumed_by", parse_name)),
        **build_plain_pairs("event", events.Event),
    },
    "deduplication": {
        "strategy": ("deduplication", build_choice_parser("strategy", DeduplicationStrategy)),
        "deduplication window": ("deduplication", build_field_parser(Deduplication, "window")),
        **build_plain_pairs("deduplication", Deduplication),
    },
    "consistency": {
        "model": ("consistency", build_choice_parser("model", ConsistencyModel)),
        "acceptable lag": ("consistency", build_field_parser(Consistency, "max_lag_seconds")),
        **build_plain_pairs("consistency", Consistency),
    },
    "saga": build_plain_pairs("saga", Saga),
    "pact": {
        **dict.fromkeys(("consumer-driven contracts", "provider verification"), ("", ignore_value)),
        "pact broker": ("testing.pact", single_parser("broker_url", to_url)),
        **build_plain_pairs("testing.pact", Pact),
    },
    "tracing": {
        "trace id propagation": ("monitoring.tracing", parse_forwarded_headers),
        "sampling rate": ("monitoring.tracing", parse_sampling),
        "tracing tool": ("monitoring.tracing", parse_tool_and_dashboard),
        "dashboard": ("monitoring.tracing", single_parser("dashboard_url", to_url)),
    },
    "routes": {"automatic roll-back": ("monitoring", single_parser("roll_back_on_alert", parse_flag))},
}
"""The meaning of the labels in each section: the part that the value belongs to, and its reader."""

TABLES: dict[str, tuple[str, dict[str, ValueParser]]] = {
    "overview": (
        "parties",
        {
            "party": build_choice_parser("role", CHOICES["role"]),
            "system": single_parser("system", parse_system),
            "team": single_parser("team", parse_name),
            "contact": single_parser("contact"),
            "company": single_parser("company"),
        },
    ),
    "links": (
        "overview.links",
        {
            "link": single_parser("title"),
            "kind": build_choice_parser("kind", overview.LinkKind),
            "address": single_parser("url", to_url),
        },
    ),
    "custom fields": (
        "overview.custom_fields",
        {"custom field": single_parser("name", parse_name), "value": single_parser("value")},
    ),
    "attachments": (
        "attachments",
        {
            "attachment": single_parser("name"),
            "description": single_parser("description"),
            "sha-256": single_parser("sha256"),
        },
    ),
    "answers": (
        "answers",
        {
            "about": single_parser("about"),
            "answer": build_choice_parser("kind", answers.AnswerKind),
            "in words": single_parser("words"),
        },
    ),
    "columns": (
        "contract.definition.columns",
        {
            "column": single_parser("name"),
            "record type": single_parser("record_type"),
            "start": build_field_parser(Column, "start"),
            "length": build_field_parser(Column, "length"),
            "filler": single_parser("filler", parse_flag),
            "type": single_parser("type"),
            "required": single_parser("required", parse_required),
            "description": single_parser("description"),
        },
    ),
    "base urls": (
        "contract.base_urls",
        {"environment": single_parser("environment", parse_name), "url": single_parser("url")},
    ),
    "operation": (
        "operation.headers",
        {
            "header": single_parser("name"),
            "value": single_parser("value"),
            "required": single_parser("required", parse_flag),
        },
    ),
    "parameters": (
        "operation.parameters",
        {
            "parameter": single_parser("name"),
            "in": build_choice_parser("location", contracts.ParameterLocation),
            "type": build_choice_parser("type", contracts.ParameterType),
            "required": single_parser("required", parse_flag),
            "description": single_parser("description"),
        },
    ),
    "close codes": (
        "contract.definition.close_codes",
        {
            "close code": single_parser("code"),
            "meaning": single_parser("meaning"),
            "consumer action": build_choice_parser("action", CloseAction),
        },
    ),
    "message headers": (
        "contract.definition.message_headers",
        {
            "message header": single_parser("name"),
            "value": single_parser("value"),
            "required": single_parser("required", parse_flag),
        },
    ),
    "errors": (
        "contract.errors",
        {
            "http status": single_parser("status", parse_status),
            "error code": single_parser("code"),
            "consumer action": build_choice_parser("action", error_rows.ErrorAction),
            "notes": single_parser("notes"),
        },
    ),
    "topics": (
        "topics",
        {
            "topic/queue": build_identifier_parser("name"),
            "kind": build_choice_parser("kind", topics.TopicKind),
            "broker": build_identifier_parser("broker"),
            "partitions": build_field_parser(topics.Topic, "partitions"),
            "replicas": build_field_parser(topics.Topic, "replication_factor"),
            "retention": build_field_parser(topics.Topic, "retention"),
            "key": build_identifier_parser("key"),
            "consumers": list_parser("consumer_groups"),
            "producer": build_identifier_parser("producer"),
            "dead letters": build_identifier_parser("dead_letter"),
        },
    ),
    "ordering": (
        "ordering",
        {
            "integration": build_identifier_parser("topic"),
            "ordering": build_choice_parser("guarantee", ordering.Guarantee),
            "scope": single_parser("scope"),
            "notes": single_parser("notes"),
        },
    ),
    "saga": (
        "saga.steps",
        {
            "step": single_parser("name"),
            "service": single_parser("service"),
            "action": single_parser("action"),
            "compensation": single_parser("compensation"),
            "notes": single_parser("notes"),
        },
    ),
    "environments": (
        "testing.environments",
        {
            "environment": single_parser("name", parse_name),
            "purpose": single_parser("purpose"),
            "trigger": single_parser("trigger"),
        },
    ),
    "scenarios": (
        "testing.scenarios",
        {
            "scenario": single_parser("title"),
            "expected outcome": single_parser("expected"),
            "verified": single_parser("how_verified"),
        },
    ),
    "metrics": (
        "monitoring.metrics",
        {
            "metric": single_parser("name"),
            "type": build_choice_parser("type", monitoring.MetricType),
            "alert condition": parse_alert_condition,
            "severity": build_choice_parser("severity", monitoring.Severity),
        },
    ),
    "routes": (
        "monitoring.alert_routes",
        {
            "condition": single_parser("condition"),
            "alert channel": parse_alert_route,
            "escalation": single_parser("escalation"),
            "listed alerts": FieldParser("alerts", split_list),
        },
    ),
}
"""The meaning of the columns of each table, and the list that its rows belong to."""

ROWS: dict[str, dict[str, tuple[str, ValueParser]]] = {
    "authentication": {
        "type": ("contract.authentication", build_choice_parser("type", contracts.AuthenticationType)),
        "second method": (
            "contract.authentication",
            build_choice_parser("second_type", contracts.AuthenticationType),
        ),
        "details": ("contract.authentication", single_parser("details")),
        "header": ("contract.authentication", single_parser("header")),
        "scopes": ("contract.authentication", list_parser("scopes")),
        "key rotation": ("contract.authentication", parse_rotation),
        "token endpoint": (
            "contract.authentication",
            single_parser("token_endpoint", lambda text: to_url(text.split(" (if")[0])),
        ),
        "token lifetime": ("contract.authentication", build_field_parser(contracts.Authentication, "token_lifetime")),
    },
    "timeouts": {
        "connection timeout": ("timeouts", build_field_parser(Timeouts, "connect_ms")),
        "read timeout": ("timeouts", build_field_parser(Timeouts, "read_ms")),
        "total request timeout": ("timeouts", build_field_parser(Timeouts, "total_ms")),
    },
    "limits": {
        "requests per minute": ("rate_limit", build_field_parser(RateLimit, "requests_per_minute")),
        "burst limit": ("rate_limit", build_field_parser(RateLimit, "burst_per_second")),
        "daily quota": ("rate_limit", build_field_parser(RateLimit, "daily_quota")),
        "quota time zone": ("rate_limit", single_parser("quota_time_zone")),
        "shared by instances": ("rate_limit", single_parser("shared_by_instances", parse_flag)),
        "concurrent calls": ("rate_limit", build_field_parser(RateLimit, "max_concurrent_calls")),
        "provider's own limit": ("rate_limit", build_field_parser(RateLimit, "provider_requests_per_minute")),
        "provider's limit is shared": ("rate_limit", single_parser("provider_limit_is_shared", parse_flag)),
    },
}
"""Tables whose first column contains labels."""

SHARED_LABELS = ROWS["timeouts"] | {label: PAIRS["retry"][label] for label in ("max retries", "timeout per attempt")}
"""Labels that mean the same below a contract's own heading, and below those of its retries and timeouts."""

CHANNELS = r"(?:PagerDuty|Slack|E-?mail|Webhook)\b"
MULTI_VALUE_COLUMNS: dict[str, tuple[str, Callable[[str], list[str]]]] = {
    "routes": ("alert channel", lambda cell: re.split(rf" \+ |(?:,| and| &)\s+(?={CHANNELS})", cell)),
    "errors": ("http status", lambda cell: codes if len(codes := split_statuses(to_short_text(cell))) > 2 else [cell]),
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


def find_table_for_list(name: str) -> str | None:
    """Return the table that fills the list `name`, such as errors or alert_routes."""
    return next((place for place, (target, _) in TABLES.items() if target.rpartition(".")[2] == name), None)


def split_row(place: str, head: Sequence[str], cells: Sequence[str]) -> list[tuple[str, ...]]:
    """Split a row of a table into several if a cell contains values that need separate items in a record."""
    column, split_cell = MULTI_VALUE_COLUMNS.get(place, ("", split_statuses))
    index = head.index(column) if column in head else len(cells)
    if index >= len(cells) or not cells[index]:
        return [tuple(cells)]
    return [(*cells[:index], part, *cells[index + 1 :]) for part in split_cell(cells[index])]
