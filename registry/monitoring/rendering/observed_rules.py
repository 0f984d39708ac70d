"""Recording rules that turn telemetry into the values that an integration's alerts compare."""

from collections.abc import Iterator

from registry.telemetry.instrumentation import Measure

from .subject import ObservedCalls, Subject

CALLS = "contract:observed_calls:rate5m"
FAILURES = "contract:observed_failures:rate5m"
LATENCY = "contract:observed_latency_ms:p99_5m"
WINDOW = "5m"
MEASURES: tuple[Measure, ...] = ("calls", "errors")


def list_observed_rules(subject: Subject) -> Iterator[dict[str, object]]:
    for number, observed in enumerate(subject.observed):
        labels = {"integration": subject.slug, "environment": observed.environment}
        labels["contract"] = observed.contract or f"pair-{number + 1}"
        if observed.source.protocol == "grpc":
            labels["protocol"] = "grpc"  # The contract may have calls over HTTP too.
        for name, expression in _list_expressions(observed):
            yield {"record": name, "expr": expression, "labels": labels}


def _list_expressions(observed: ObservedCalls) -> Iterator[tuple[str, str]]:
    source = observed.source
    selectors = observed.selectors
    lost = source.build_lost_rate(WINDOW, selectors)
    calls, failures = (
        " or ".join(filter(None, (source.build_rate(measure, WINDOW, selectors), lost))) for measure in MEASURES
    )
    yield CALLS, f"sum({calls})"
    # Until the first failure, there is no series that counts failures.
    yield FAILURES, f"sum({failures}) or 0 * sum({calls})"
    if buckets := source.build_rate("latency", WINDOW, selectors):
        yield LATENCY, f"{source.bucket_ms} * histogram_quantile(0.99, sum by (le) ({buckets}))"


def add_fallback(subject: Subject, expression: str, observed_expression: str) -> str:
    """Use telemetry in the environments in which no SDK provides the value."""
    return f"({expression}) or on (environment) ({observed_expression})" if subject.observed else expression


def build_observed_calls(subject: Subject) -> str:
    return f"60 * {CALLS}{subject.selector}"


def build_observed_latency(subject: Subject) -> str:
    return f"{LATENCY}{subject.selector}"


def build_observed_error_ratio(subject: Subject, window: str, by: str) -> str:
    def build_sum(name: str) -> str:
        series = f"{name}{subject.selector}"
        return f"sum {by} ({series if window == WINDOW else f'sum_over_time({series}[{window}])'})"

    return f"{build_sum(FAILURES)} / ({build_sum(CALLS)} > 0)"


def describe_sources(subject: Subject) -> str:
    """Say which telemetry the rules read. Empty if they only read the SDKs' reports."""
    sources = dict.fromkeys(f"{observed.source.label} in {observed.environment}" for observed in subject.observed)
    return f"SDK reports, or else {', '.join(sources)}" if sources else ""
