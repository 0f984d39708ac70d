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

from ..catalog_names import CatalogNames
from .answers import AnswerWriter
from .cells import (
    PLACEHOLDER,
    UNSTATED,
    RawMarkdown,
    escape,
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
from .notes import BlockEnd, Piece, locate_items

STRATEGIES = {"exponential": "Exponential backoff", "fixed": "Fixed delay", "explicit": "Explicit delays"}
LIMITS = (
    ("Requests per minute", "requests_per_minute", "60s", "requests_per_minute_action"),
    ("Burst limit", "burst_per_second", "1s", "burst_action"),
    ("Daily quota", "daily_quota", "24h", "daily_action"),
)
TIMEOUTS = (
    ("Connection timeout", "connect_ms", "Time to establish connection"),
    ("Read timeout", "read_ms", "Time to receive first byte"),
    ("Total request timeout", "total_ms", "End-to-end budget"),
)
_HEADER_NAME = re.compile(r"[A-Za-z0-9!#$%&'+.^_~-]+")


def write_contracts(record: DesignRecord, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    """Write the section, with a dash if there are no contracts."""
    yield write_heading(2, "3. Service Contracts")
    for number, (contract, pointer) in enumerate(locate_items(record.contracts, "contracts"), 1):
        yield write_heading(3, f"3.{number} Integration: ", contract.name, with_name=True)
        yield from _write_contract(contract, pointer, names, answers)
    yield "" if record.contracts else escape(answers.fill("contracts"))


def _write_contract(contract: Contract, pointer: str, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    consumer, provider = answers.fill_row(
        pointer,
        consumer=format_named(contract.consumer, names.systems),
        provider=format_named(contract.provider, names.systems),
    )
    yield write_lines(
        ("Protocol", answers.fill(f"{pointer}.protocol", labels.format_protocol(contract))),
        ("Direction", RawMarkdown(f"{escape(consumer)} → {escape(provider)}")),
        ("Idempotency", _format_idempotency(contract, pointer, answers)),
    )
    by_nature, only_queries = contract.idempotent_by_nature, contract.retries_only_queries
    yield write_bullets(
        ("Protocol name", contract.protocol_name),
        ("Gateway or middleware", format_named(contract.through, names.systems)),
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
    yield from _write_definition(contract.definition, f"{pointer}.definition", answers)
    yield from _write_authentication(contract.authentication, f"{pointer}.authentication", answers)
    yield BlockEnd(f"{pointer}.authentication")
    if contract.base_urls:
        yield write_heading(4, "Base URLs")
        rows = [
            answers.fill_row(row_pointer, environment=format_named(row.environment, names.environments), url=row.url)
            for row, row_pointer in locate_items(contract.base_urls, f"{pointer}.base_urls")
        ]
        yield write_table(("Environment", "URL"), rows)
    for operation, operation_pointer in locate_items(contract.operations, f"{pointer}.operations"):
        yield from _write_operation(operation, operation_pointer, answers)
        yield BlockEnd(operation_pointer)
    yield write_heading(4, "Error Handling")
    yield _write_errors(contract, f"{pointer}.errors", answers)
    yield BlockEnd(f"{pointer}.errors")
    yield from _write_policy(contract.policy, f"{pointer}.policy", names, answers)


def _write_errors(contract: Contract, pointer: str, answers: AnswerWriter) -> str:
    rows = []
    for row, row_pointer in locate_items(contract.errors, pointer):
        failed = "yes" if contract.is_graphql and counts_as_failed(contract, row) else None
        cells = answers.fill_row(
            row_pointer, status=row.status, code=row.code, action=format_choice(row.action), notes=row.notes
        )
        rows.append((*cells, failed))
    return write_table(("HTTP Status", "Error Code", "Consumer Action"), rows, optional=("Notes", FAILED_MARK))


def _format_idempotency(contract: Contract, pointer: str, answers: AnswerWriter) -> RawMarkdown:
    answer = escape(answers.fill(f"{pointer}.idempotent", {True: "YES", False: "NO", None: None}[contract.idempotent]))
    if not contract.idempotency_header:
        return answer
    # The template's sentence may have an article before the header's name.
    header = escape_words(escape_name(contract.idempotency_header), "(?i)^(an?|the)( |$)")
    return RawMarkdown(f"{answer} — use {header} header")


def _write_authentication(authentication: Authentication, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    period = authentication.rotation_period
    process = authentication.rotation_process
    every = f"Every {format_iso_duration(period)}" if period else ""
    rotation = " — ".join(filter(None, (every, escape_words(process, "(?i)^every") if process else "")))
    yield write_heading(4, "Authentication")
    rows: list[tuple[str, Any]] = [
        ("Type", answers.fill(f"{pointer}.type", format_choice(authentication.type))),
        ("Header", answers.fill(f"{pointer}.header", authentication.header)),
        ("Key rotation", answers.fill(f"{pointer}.rotation_period", RawMarkdown(rotation))),
        ("Token endpoint", answers.fill(f"{pointer}.token_endpoint", authentication.token_endpoint)),
    ]
    optional_rows = (
        ("Second method", format_choice(authentication.second_type)),
        ("Details", authentication.details),
        ("Scopes", join_list(map(escape_name, authentication.scopes))),
        ("Token lifetime", format_iso_duration(authentication.token_lifetime)),
    )
    yield write_table(("Method", "Details"), [*rows, *(row for row in optional_rows if row[1])])


def _write_definition(definition: Definition, pointer: str, answers: AnswerWriter) -> Iterator[Piece]:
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
        close_rows = [
            answers.fill_row(row_pointer, code=row.code, meaning=row.meaning, action=format_choice(row.action))
            for row, row_pointer in locate_items(definition.close_codes, f"{pointer}.close_codes")
        ]
        yield write_table(("Close code", "Meaning", "Consumer Action"), close_rows)
    if definition.message_headers:
        rows = _list_header_rows(definition.message_headers, f"{pointer}.message_headers", answers)
        yield write_table(("Message header", "Value", "Required"), rows)
    if definition.columns:
        headings, layout_headings = (
            ("Column", "Type", "Required", "Description"),
            ("Record type", "Start", "Length", "Filler"),
        )
        rows = [
            _list_cells(column, column_pointer, answers)
            for column, column_pointer in locate_items(definition.columns, f"{pointer}.columns")
        ]
        yield write_table(headings, rows, optional=layout_headings)
    yield BlockEnd(pointer)


def _list_cells(column: Column, pointer: str, answers: AnswerWriter) -> list[Any]:
    filler = None if column.filler is None else _format_scalar(column.filler)
    return answers.fill_row(
        pointer,
        name=column.name,
        type=column.type,
        required=_format_required(column),
        description=column.description,
        record_type=column.record_type,
        start=column.start,
        length=column.length,
        filler=filler,
    )


def _list_header_rows(headers: Sequence[Header], pointer: str, answers: AnswerWriter) -> list[list[Any]]:
    return [
        answers.fill_row(header_pointer, name=header.name, value=header.value, required=_format_required(header))
        for header, header_pointer in locate_items(headers, pointer)
    ]


def _write_operation(operation: Operation, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(4, "Request Contract: ", operation.name, with_name=True)
    method, path = answers.fill_row(pointer, method=operation.method, path=escape_name(operation.path))
    endpoint = RawMarkdown(f"{escape(method)} {escape_words(path, '^https?:')}")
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
            answers.fill_row(
                parameter_pointer,
                name=parameter.name,
                location=parameter.location,
                type=parameter.type,
                required=_format_required(parameter),
                description=parameter.description,
            )
            for parameter, parameter_pointer in locate_items(operation.parameters, f"{pointer}.parameters")
        ]
        yield write_table(("Parameter", "In", "Type", "Required", "Description"), rows)
    yield from _write_headers(operation.headers, f"{pointer}.headers", answers)
    yield from write_fence("json", operation.request_example, "Request Body")
    yield from write_fence("json", operation.request_schema, "Request Body Schema")
    for kind, responses in (("Successful", operation.responses), ("Error", operation.error_responses)):
        for response in responses:
            yield f"**{kind} Response {response.status or UNSTATED}:**"
            yield write_bullets(("Media type", response.media_type))
            yield from write_fence("json", response.body_example)
            yield from write_fence("json", response.body_schema, "Response Body Schema")


def _write_headers(headers: Sequence[Header], pointer: str, answers: AnswerWriter) -> Iterator[str]:
    """Write headers as the lines of a request if possible, or else as a table."""
    names = [header.name or "" for header in headers]
    if len(set(names)) < len(names) or not all(_is_plain(header) for header in headers):
        yield write_table(("Header", "Value", "Required"), _list_header_rows(headers, pointer, answers))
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


def _write_policy(policy: Policy, pointer: str, names: CatalogNames, answers: AnswerWriter) -> Iterator[Piece]:
    yield from _write_retry(policy.retry, policy.retry_budget, f"{pointer}.retry", answers)
    yield BlockEnd(f"{pointer}.retry")
    yield BlockEnd(f"{pointer}.retry_budget")
    yield from _write_breaker(policy.circuit_breaker, f"{pointer}.circuit_breaker", answers)
    yield BlockEnd(f"{pointer}.circuit_breaker")
    yield from _write_limits(policy.rate_limit, f"{pointer}.rate_limit", answers)
    yield BlockEnd(f"{pointer}.rate_limit")
    yield from _write_timeouts(policy.timeouts, f"{pointer}.timeouts", answers)
    yield BlockEnd(f"{pointer}.timeouts")
    for operation_policy, own_pointer in locate_items(policy.operations, f"{pointer}.operations"):
        yield from _write_operation_policy(operation_policy)
        yield BlockEnd(own_pointer)
    for overrides, own_pointer in locate_items(policy.environments, f"{pointer}.environments"):
        yield write_heading(4, "Different in ", format_named(overrides.environment, names.environments), with_name=True)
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


def _write_retry(retry: Retry, budget: RetryBudget, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    network = {True: "network errors", False: "not network errors", None: ""}[retry.retry_on_network_errors]
    triggers = ", ".join(filter(None, (*map(str, retry.retry_on_statuses), network)))
    max_retries, kind = answers.fill_row(
        pointer, max_retries=retry.max_retries, strategy=STRATEGIES.get(retry.strategy or "")
    )
    count = escape(max_retries) + (f" (retry only on {triggers})" if triggers else "")
    jitter = {"none": " without jitter", None: ""}.get(retry.jitter, f" with {retry.jitter} jitter")
    strategy = escape(kind) + jitter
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


def _write_breaker(breaker: CircuitBreaker, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(4, "Circuit Breaker Configuration")
    alert = breaker.alert_after_seconds
    trials = "request" if breaker.half_open_calls == 1 else "requests"
    yield write_bullets(
        ("Failure threshold", _format_threshold(breaker, pointer, answers)),
        ("Minimum calls", breaker.minimum_calls),
        ("Consecutive failures", breaker.consecutive_failures),
        ("Slow call threshold", format_quantity(breaker.slow_call_threshold_ms, "ms")),
        ("Slow calls", format_quantity(breaker.slow_calls_percent, "%")),
        ("Open duration", format_quantity(breaker.open_seconds, "s")),
        ("Half-open test", format_quantity(breaker.half_open_calls, f" {trials}")),
        ("Alert on", f"Circuit open for > {alert}s" if alert else None),
    )


def _format_threshold(breaker: CircuitBreaker, pointer: str, answers: AnswerWriter) -> RawMarkdown | None:
    if not (breaker.failure_percent or breaker.window_seconds):
        return None
    percent, window = answers.fill_row(
        pointer,
        failure_percent=format_quantity(breaker.failure_percent, "%"),
        window_seconds=format_quantity(breaker.window_seconds, "s"),
    )
    return RawMarkdown(f"{percent or f'{UNSTATED}%'} failures in {window or f'{UNSTATED}s'} window")


def _write_limits(limits: RateLimit, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(4, "Rate Limiting")
    rows: list[tuple[str, int | str | None, str, str | None]] = []
    for label, field, window, action_field in LIMITS:
        limit = answers.fill(f"{pointer}.{field}", getattr(limits, field))
        action = answers.fill(f"{pointer}.{action_field}", format_choice(getattr(limits, action_field)))
        rows.append((label, limit, window, action))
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
    yield write_table(columns, rows)


def _write_timeouts(timeouts: Timeouts, pointer: str, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(4, "Timeout Configuration")
    rows = [
        (label, answers.fill(f"{pointer}.{field}", format_quantity(getattr(timeouts, field), "ms")), notes)
        for label, field, notes in TIMEOUTS
    ]
    yield write_table(("Timeout Type", "Value", "Notes"), rows)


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
