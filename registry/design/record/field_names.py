"""What pages and e-mails call a field whose label only makes sense below its heading.

Exports, imports, schemas and the API keep the labels of `labels`, because programs read them.
"""

import re

from . import labels

NAMES = {
    "retry.max_retries": "Max retries",
    "retry.retry_on_statuses": "Statuses to retry",
    "retry.retry_on_network_errors": "Retry on network errors",
    "retry.strategy": "Retry strategy",
    "retry.base_delay_ms": "First retry delay",
    "retry.multiplier": "Delay multiplier",
    "retry.max_delay_ms": "Longest retry delay",
    "retry.delays_ms": "Retry delays",
    "retry.jitter": "Jitter",
    "retry.attempt_timeout_ms": "Attempt timeout",
    "retry_budget.share_percent": "Retry budget",
    "retry_budget.minimum_retries": "Retries always allowed",
    "circuit_breaker.failure_percent": "Failure threshold",
    "circuit_breaker.window_seconds": "Breaker window",
    "circuit_breaker.minimum_calls": "Minimum calls in the window",
    "circuit_breaker.consecutive_failures": "Failures in a row",
    "circuit_breaker.slow_call_threshold_ms": "Slow call threshold",
    "circuit_breaker.slow_calls_percent": "Share of slow calls",
    "circuit_breaker.open_seconds": "Time the breaker stays open",
    "circuit_breaker.half_open_calls": "Trial calls",
    "circuit_breaker.alert_after_seconds": "Time until the breaker alert",
    "rate_limit.requests_per_minute": "Rate limit",
    "rate_limit.requests_per_minute_action": "Beyond the rate limit",
    "rate_limit.burst_per_second": "Burst limit",
    "rate_limit.burst_action": "Beyond the burst limit",
    "rate_limit.daily_quota": "Daily quota",
    "rate_limit.daily_action": "Beyond the daily quota",
    "rate_limit.quota_time_zone": "Time zone of the quota",
    "rate_limit.shared_by_instances": "Instances share the limits",
    "rate_limit.max_concurrent_calls": "Max concurrent calls",
    "rate_limit.provider_requests_per_minute": "Provider's limit",
    "rate_limit.provider_limit_is_shared": "Consumers share the provider's limit",
    "timeouts.connect_ms": "Connect timeout",
    "timeouts.read_ms": "Read timeout",
    "timeouts.total_ms": "Total timeout",
    "definition.written_by": "File written by",
    "expected_requests_per_minute": "Expected load",
    "authentication.type": "Authentication method",
    "authentication.details": "Authentication details",
    "authentication.header": "Authentication header",
    "deprecation.sunset": "Sunset date",
    "definition.proto": "Protobuf definition",
    "definition.graphql": "GraphQL definition",
    "definition.file_pattern": "File name",
    "definition.location": "File location",
    "definition.bad_file": "Handling of a bad file",
    "deduplication.strategy": "Deduplication strategy",
    "deduplication.store": "Deduplication store",
    "deduplication.window": "Deduplication window",
    "deduplication.notes": "Notes on deduplication",
    "consistency.model": "Consistency model",
    "consistency.notes": "Notes on consistency",
    "tracing.headers": "Tracing headers",
    "tracing.tool": "Tracing tool",
}
"""Display names, keyed by the end of the field's path."""
_NAMES_BY_LABEL = {labels.format_path(path): name for path, name in NAMES.items()}
_LABEL = re.compile(rf"(?:Policy › )?\b({'|'.join(sorted(_NAMES_BY_LABEL, key=len, reverse=True))})\b")
_LIST_STEP = re.compile(r"\b(Contract|Operation|Response|Frame|Header|Parameter|Error|Event|Topic|Metric)s › ")


def find_name(path: str) -> str | None:
    steps = path.split(".")
    return NAMES.get(".".join(steps[-2:])) or NAMES.get(steps[-1])


def name_field(path: str) -> str:
    return find_name(path) or labels.format_field(path.rpartition(".")[2])


def name_path(pointer: str) -> str:
    """Name a place where the record isn't at hand, such as "payments-api › Read timeout"."""
    return rename_labels(labels.format_path(pointer))


def spell_path(pointer: str) -> str:
    """The same as a label in the document: "payments-api, Read timeout"."""
    return spell_label(labels.format_path(pointer))


def spell_label(label: str) -> str:
    """Reword a stored label: "api › Operations › pay › Headers" becomes "api, Operation pay, Headers"."""
    return _LIST_STEP.sub(r"\1 ", rename_labels(label)).replace(" › ", ", ")


def rename_labels(text: str) -> str:
    """Reword what was stored for the API: "Policy › Timeouts › Read" becomes "Read timeout"."""
    return _LABEL.sub(lambda match: _NAMES_BY_LABEL[match[1]], text)
