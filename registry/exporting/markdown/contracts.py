"""Section 3: each contract with its authentication, requests, errors and resilience policy."""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from registry.design.fields.specs import get_specs
from registry.design.record import DesignRecord, labels
from registry.design.record.base import Part
from registry.design.record.columns import Column
from registry.design.record.contracts import Authentication, Contract, Definition, Header, Operation, Parameter
from registry.design.record.graphql_errors import FAILED_MARK, counts_as_failed
from registry.design.record.policy import (
    LIVE_PARTS,
    OPERATION_PARTS,
    CircuitBreaker,
    OperationPolicy,
    Policy,
    RateLimit,
    Retry,
    RetryBudget,
    Timeouts,
)
from registry.design.record.topics import MessageRetry
from registry.design.record.websockets import CONNECTION_FIELDS

from .cells import (
    PLACEHOLDER,
    UNSTATED,
    RawMarkdown,
    escape,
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
from .notes import BlockEnd, Piece, locate_items

STRATEGIES = {"exponential": "Exponential backoff", "fixed": "Fixed delay", "explicit": "Explicit delays"}
_HEADER_NAME = re.compile(r"[A-Za-z0-9!#$%&'+.^_~-]+")


def write_contracts(record: DesignRecord) -> Iterator[Piece]:
    """Write the section, with a dash if there are no contracts."""
    yield write_heading(2, "3. Service Contracts")
    for number, (contract, pointer) in enumerate(locate_items(record.contracts, "contracts"), 1):
        yield write_heading(3, f"3.{number} Integration: ", contract.name, with_name=True)
        yield from _write_contract(contract, pointer)
    yield "" if record.contracts else UNSTATED


def _write_contract(contract: Contract, pointer: str) -> Iterator[Piece]:
    yield write_lines(
        ("Protocol", labels.format_protocol(contract)),
        ("Direction", RawMarkdown(f"{escape(contract.consumer)} → {escape(contract.provider)}")),
        ("Idempotency", _format_idempotency(contract)),
    )
    by_nature, only_queries = contract.idempotent_by_nature, contract.retries_only_queries
    yield write_bullets(
        ("Protocol name", contract.protocol_name),
        ("Gateway or middleware", contract.through),
        ("Provider's address", escape_words(contract.address, "://|www") if contract.address else None),
        ("Idempotent by its nature", None if by_nature is None else _format_scalar(by_nature)),
        ("Retry only queries", None if only_queries is None else _format_scalar(only_queries)),
        ("Idempotency key lifetime", format_iso_duration(contract.idempotency_key_lifetime)),
        ("Expected load", format_quantity(contract.expected_requests_per_minute, " requests per minute")),
        ("Data classification", format_choice(contract.classification)),
        ("Criticality", format_choice(contract.criticality)),
        ("Acceptable downtime", format_iso_duration(contract.rto)),
        ("Max data loss", format_iso_duration(contract.rpo)),
        *list_plain_values(contract),
    )
    yield BlockEnd(pointer)
    yield from _write_definition(contract.definition, f"{pointer}.definition")
    yield from _write_authentication(contract.authentication)
    yield BlockEnd(f"{pointer}.authentication")
    if contract.base_urls:
        yield write_heading(4, "Base URLs")
        yield write_table(
            ("Environment", "URL"), [(base_url.environment, base_url.url) for base_url in contract.base_urls]
        )
    for operation, operation_pointer in locate_items(contract.operations, f"{pointer}.operations"):
        yield from _write_operation(operation)
        yield BlockEnd(operation_pointer)
    yield write_heading(4, "Error Handling")
    yield _write_errors(contract)
    yield BlockEnd(f"{pointer}.errors")
    yield from _write_policy(contract.policy, f"{pointer}.policy")


def _write_errors(contract: Contract) -> str:
    rows = []
    for row in contract.errors:
        failed = "yes" if contract.is_graphql and counts_as_failed(contract, row) else None
        rows.append((row.status, row.code, format_choice(row.action), row.notes, failed))
    return write_table(("HTTP Status", "Error Code", "Consumer Action"), rows, optional=("Notes", FAILED_MARK))


def _format_idempotency(contract: Contract) -> RawMarkdown:
    answer = {True: "YES", False: "NO", None: UNSTATED}[contract.idempotent]
    if not contract.idempotency_header:
        return RawMarkdown(answer)
    # The template's sentence may have an article before the header's name.
    header = escape_words(escape_name(contract.idempotency_header), "(?i)^(an?|the)( |$)")
    return RawMarkdown(f"{answer} — use {header} header")


def _write_authentication(authentication: Authentication) -> Iterator[str]:
    period = authentication.rotation_period
    process = authentication.rotation_process
    every = f"Every {format_iso_duration(period)}" if period else ""
    rotation = " — ".join(filter(None, (every, escape_words(process, "(?i)^every") if process else "")))
    yield write_heading(4, "Authentication")
    rows: list[tuple[str, Any]] = [
        ("Type", format_choice(authentication.type)),
        ("Header", authentication.header),
        ("Key rotation", RawMarkdown(rotation)),
        ("Token endpoint", authentication.token_endpoint),
    ]
    optional_rows = (
        ("Second method", format_choice(authentication.second_type)),
        ("Details", authentication.details),
        ("Scopes", join_list(map(escape_name, authentication.scopes))),
        ("Token lifetime", format_iso_duration(authentication.token_lifetime)),
    )
    yield write_table(("Method", "Details"), [*rows, *(row for row in optional_rows if row[1])])


def _write_definition(definition: Definition, pointer: str) -> Iterator[Piece]:
    yield from write_fence("proto", definition.proto, "Service definition")
    yield from write_fence("graphql", definition.graphql, "GraphQL schema")
    for frame, frame_pointer in locate_items(definition.frames, f"{pointer}.frames"):
        caption = f"**Frame {escape(frame.name)}**, sent by the {escape(frame.sent_by)}"
        if frame.channel:
            caption += f", on the channel {escape(frame.channel)}"
        yield caption
        yield write_bullets(("Real name", frame.real_name))
        yield from write_fence("json", frame.body_schema, "Schema")
        yield from write_fence("json", frame.example, "Example")
        yield BlockEnd(frame_pointer)
    elsewhere = ("proto", "graphql", "frames", "message_headers", "columns", "close_codes", *CONNECTION_FIELDS)
    names = [name for name in Definition.model_fields if name not in elsewhere]
    yield write_bullets(*((labels.format_field(name), getattr(definition, name)) for name in names))
    yield write_bullets(
        ("Heartbeat interval", format_quantity(definition.heartbeat_interval_ms, " ms")),
        ("Heartbeat timeout", format_quantity(definition.heartbeat_timeout_ms, " ms")),
        ("Heartbeat frame", definition.heartbeat_frame),
        ("Resumption", format_choice(definition.resumption)),
        ("Resume from", definition.resume_from),
    )
    if definition.close_codes:
        close_rows = [(row.code, row.meaning, format_choice(row.action)) for row in definition.close_codes]
        yield write_table(("Close code", "Meaning", "Consumer Action"), close_rows)
    if definition.message_headers:
        rows = [(header.name, header.value, _format_required(header)) for header in definition.message_headers]
        yield write_table(("Message header", "Value", "Required"), rows)
    if definition.columns:
        headings, layout_headings = (
            ("Column", "Type", "Required", "Description"),
            ("Record type", "Start", "Length", "Filler"),
        )
        yield write_table(headings, map(_list_cells, definition.columns), optional=layout_headings)
    yield BlockEnd(pointer)


def _list_cells(column: Column) -> tuple[Any, ...]:
    filler = None if column.filler is None else _format_scalar(column.filler)
    layout = column.record_type, column.start, column.length, filler
    return column.name, column.type, _format_required(column), column.description, *layout


def _write_operation(operation: Operation) -> Iterator[str]:
    yield write_heading(4, "Request Contract: ", operation.name, with_name=True)
    endpoint = RawMarkdown(f"{operation.method or UNSTATED} {escape_words(escape_name(operation.path), '^https?:')}")
    yield write_lines(("Endpoint", endpoint), *([("Summary", operation.summary)] if operation.summary else []))
    yield write_bullets(
        ("Webhook", operation.webhook),
        ("GraphQL type", operation.graphql_type),
        ("Operation ID", operation.operation_id),
        ("Request media type", operation.request_media_type),
        *list_plain_values(operation),
        *list_plain_values(operation.deprecation),
    )
    if operation.parameters:
        rows = [
            (parameter.name, parameter.location, parameter.type, _format_required(parameter), parameter.description)
            for parameter in operation.parameters
        ]
        yield write_table(("Parameter", "In", "Type", "Required", "Description"), rows)
    yield from _write_headers(operation.headers)
    yield from write_fence("json", operation.request_example, "Request Body")
    yield from write_fence("json", operation.request_schema, "Request Body Schema")
    for kind, responses in (("Successful", operation.responses), ("Error", operation.error_responses)):
        for response in responses:
            yield f"**{kind} Response {response.status or UNSTATED}:**"
            yield write_bullets(("Media type", response.media_type))
            yield from write_fence("json", response.body_example)
            yield from write_fence("json", response.body_schema, "Response Body Schema")


def _write_headers(headers: Sequence[Header]) -> Iterator[str]:
    """Write headers as the lines of a request if possible, or else as a table."""
    names = [header.name or "" for header in headers]
    if len(set(names)) < len(names) or not all(_is_plain(header) for header in headers):
        rows = [(header.name, header.value, _format_required(header)) for header in headers]
        yield write_table(("Header", "Value", "Required"), rows)
        return
    yield from write_fence(
        "http", "\n".join(f"{header.name}: {header.value or ''}".strip() for header in headers), "Headers"
    )
    for title, is_required in (("Required headers", True), ("Optional headers", False)):
        matching_names = [header.name for header in headers if header.required is is_required]
        yield write_bullets((title, join_list(matching_names))) if matching_names else ""


def _format_required(part: Header | Parameter | Column) -> str | None:
    return {True: "yes", False: "no", None: None}[part.required]


def _is_plain(header: Header) -> bool:
    value = header.value or ""
    return bool(_HEADER_NAME.fullmatch(header.name or "")) and not PLACEHOLDER.search(value) and "\r" not in value


def _write_policy(policy: Policy, pointer: str) -> Iterator[Piece]:
    yield from _write_retry(policy.retry, policy.retry_budget)
    yield BlockEnd(f"{pointer}.retry")
    yield BlockEnd(f"{pointer}.retry_budget")
    yield from _write_breaker(policy.circuit_breaker)
    yield BlockEnd(f"{pointer}.circuit_breaker")
    yield from _write_limits(policy.rate_limit)
    yield BlockEnd(f"{pointer}.rate_limit")
    yield from _write_timeouts(policy.timeouts)
    yield BlockEnd(f"{pointer}.timeouts")
    for operation_policy, own_pointer in locate_items(policy.operations, f"{pointer}.operations"):
        yield from _write_operation_policy(operation_policy)
        yield BlockEnd(own_pointer)
    for overrides, own_pointer in locate_items(policy.environments, f"{pointer}.environments"):
        yield write_heading(4, "Different in ", overrides.environment, with_name=True)
        parts = ((name, getattr(overrides, name)) for name in LIVE_PARTS)
        yield write_table(("Setting", "Value"), [row for name, part in parts for row in _list_overrides(name, part)])
        yield BlockEnd(own_pointer)


def _write_operation_policy(overrides: OperationPolicy) -> Iterator[str]:
    yield write_heading(4, "Different for ", overrides.operation, with_name=True)
    idempotent = None if overrides.idempotent is None else _format_scalar(overrides.idempotent)
    rows = [(label, text) for label, text in (("Path", overrides.path), ("Idempotent", idempotent)) if text]
    for name in OPERATION_PARTS:
        rows += _list_overrides(name, getattr(overrides, name))
    yield write_table(("Setting", "Value"), rows)


def _write_retry(retry: Retry, budget: RetryBudget) -> Iterator[str]:
    network = {True: "network errors", False: "not network errors", None: ""}[retry.retry_on_network_errors]
    triggers = ", ".join(filter(None, (*map(str, retry.retry_on_statuses), network)))
    count = escape(retry.max_retries) + (f" (retry only on {triggers})" if triggers else "")
    jitter = {"none": " without jitter", None: ""}.get(retry.jitter, f" with {retry.jitter} jitter")
    strategy = STRATEGIES.get(retry.strategy or "", UNSTATED) + jitter
    explicit = retry.strategy == "explicit"
    delays_ms = retry.delays_ms if explicit else retry.waits_ms()
    yield write_heading(4, "Retry Policy")
    yield write_bullets(
        ("Max retries", RawMarkdown(count)),
        ("Strategy", RawMarkdown(strategy)),
        ("Delays", _format_waits(delays_ms or ())),
        ("Listed delays", None if explicit else _format_waits(retry.delays_ms)),
        ("Base delay", format_quantity(retry.base_delay_ms, "ms")),
        ("Multiplier", retry.multiplier),
        ("Longest delay", format_quantity(retry.max_delay_ms, "ms")),
        ("Timeout per attempt", format_quantity(retry.attempt_timeout_ms, "ms")),
        ("Retry budget", format_quantity(budget.share_percent, "%")),
        ("Minimum retries", budget.minimum_retries),
    )


def _format_waits(values: Sequence[int]) -> RawMarkdown | None:
    return RawMarkdown(f"[{', '.join(f'{wait}ms' for wait in values)}]") if values else None


def _write_breaker(breaker: CircuitBreaker) -> Iterator[str]:
    yield write_heading(4, "Circuit Breaker Configuration")
    percent = breaker.failure_percent
    window = breaker.window_seconds
    alert = breaker.alert_after_seconds
    threshold = f"{escape(percent)}% failures in {escape(window)}s window" if percent or window else None
    trials = "request" if breaker.half_open_calls == 1 else "requests"
    yield write_bullets(
        ("Failure threshold", threshold),
        ("Minimum calls", breaker.minimum_calls),
        ("Consecutive failures", breaker.consecutive_failures),
        ("Slow call threshold", format_quantity(breaker.slow_call_threshold_ms, "ms")),
        ("Slow calls", format_quantity(breaker.slow_calls_percent, "%")),
        ("Open duration", format_quantity(breaker.open_seconds, "s")),
        ("Half-open test", format_quantity(breaker.half_open_calls, f" {trials}")),
        ("Alert on", f"Circuit open for > {alert}s" if alert else None),
    )


def _write_limits(limits: RateLimit) -> Iterator[str]:
    yield write_heading(4, "Rate Limiting")
    rows: list[tuple[str, int | str | None, str, str | None]] = [
        ("Requests per minute", limits.requests_per_minute, "60s", limits.requests_per_minute_action),
        ("Burst limit", limits.burst_per_second, "1s", limits.burst_action),
        ("Daily quota", limits.daily_quota, "24h", limits.daily_action),
    ]
    if limits.quota_time_zone:
        rows.append(("Quota time zone", limits.quota_time_zone, UNSTATED, None))
    if limits.shared_by_instances is not None:
        rows.append(("Shared by instances", _format_scalar(limits.shared_by_instances), UNSTATED, None))
    if limits.max_concurrent_calls is not None:
        rows.append(("Concurrent calls", limits.max_concurrent_calls, UNSTATED, None))
    if limits.provider_requests_per_minute is not None:
        rows.append(("Provider's own limit", limits.provider_requests_per_minute, "60s", None))
    shared = {True: "yes", False: "no", None: None}[limits.provider_limit_is_shared]
    rows += [("Provider's limit is shared", shared, UNSTATED, None)] if shared else []
    columns = ("Limit", "Value", "Window", "Action when exceeded")
    yield write_table(columns, [(*row, format_choice(action)) for *row, action in rows])


def _write_timeouts(timeouts: Timeouts) -> Iterator[str]:
    yield write_heading(4, "Timeout Configuration")
    yield write_table(
        ("Timeout Type", "Value", "Notes"),
        [
            ("Connection timeout", format_quantity(timeouts.connect_ms, "ms"), "Time to establish connection"),
            ("Read timeout", format_quantity(timeouts.read_ms, "ms"), "Time to receive first byte"),
            ("Total request timeout", format_quantity(timeouts.total_ms, "ms"), "End-to-end budget"),
        ],
    )


def _list_overrides(part: str, overrides: Part) -> Iterator[tuple[str, str]]:
    """Yield the settings that an environment overrides, such as `Retry: Base delay` and `500 ms`."""
    for spec in get_specs(type(overrides)):
        stored = getattr(overrides, spec.name)
        if stored in (None, ()):
            continue
        # The released format has numbers in the unit in which they are stored.
        text = _format_scalar(stored)
        if spec.is_list:
            text = join_list(stored)
        elif spec.kind == "choice":
            text = spec.format_value(stored)
        label = f"{labels.format_field(part)}: {labels.format_field(spec.name)}"
        yield label, RawMarkdown(f"{text} {spec.unit}".strip())


def format_message_retry(retry: MessageRetry) -> RawMarkdown | None:
    """Return one cell, such as `Max retries: 3; Base delay: 500 ms`."""
    settings = [f"{label.removeprefix('Retry: ')}: {text}" for label, text in _list_overrides("retry", retry)]
    return RawMarkdown("; ".join(settings)) if settings else None


def _format_scalar(value: Any) -> str:
    return {True: "yes", False: "no"}[value] if isinstance(value, bool) else str(value)
