"""The metrics that common instrumentation exports about calls, and the PromQL that reads them."""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

Measure = Literal["calls", "errors", "latency"]
Selector = tuple[str, str, str, str]
"""The client's label and name, and the server's label and name."""
OWN = "own"
WINDOW_VARIABLE = "$window"
INSTANCE_LABELS = ("pod", "service_instance_id", "instance")
_MATCHER = r'\s*[a-zA-Z_][a-zA-Z0-9_]*\s*(?:=~|!~|!=|=)\s*"(?:[^"\\\n]|\\.)*"\s*'
LABEL_FILTER = re.compile(rf"{_MATCHER}(?:,{_MATCHER})*")


def quote(text: str) -> str:
    """Return a PromQL string. JSON's escapes are Go's too."""
    return json.dumps(text, ensure_ascii=False)


@dataclass(frozen=True, slots=True)
class Source:
    """A family of metrics. Of several labels for a name, the first one that a series has counts."""

    name: str
    label: str
    client_labels: tuple[str, ...]
    server_labels: tuple[str, ...]
    calls: tuple[str, ...]
    errors: tuple[str, ...]
    latency: tuple[str, ...]
    """These three are alternatives, each a metric with its matchers and without the closing brace."""
    bucket_ms: int = 1_000
    """The unit of the label `le`."""
    label_filter: str = ""
    is_per_instance: bool = True
    """Whether each instance of a consumer has series of its own."""

    @property
    def labels(self) -> tuple[str, ...]:
        return self.client_labels + self.server_labels

    def build_rate(self, measure: Measure, window: str, selectors: Sequence[Selector] = ()) -> str:
        """Return the rate per second of each series, of all pairs or of some."""
        pair_filters = [self._match_pair(selector) for selector in selectors] or [""]
        return " or ".join(
            f"rate({self._select(metric, pair_filter)}[{window}])"
            for metric in getattr(self, measure)
            for pair_filter in pair_filters
        )

    def build_query(self, measure: Measure, window: str, *more_labels: str) -> str:
        """Return the rates of all pairs. Empty if the source doesn't have the measure."""
        labels = (*self.labels, *more_labels, *(["le"] if measure == "latency" else []))
        rate = self.build_rate(measure, window)
        return f"sum by ({', '.join(labels)}) ({rate})" if rate else ""

    def build_busiest_instance_query(self, window: str) -> str:
        by_instance = self.build_query("calls", window, *INSTANCE_LABELS)
        return f"max by ({', '.join(self.labels)}) ({by_instance})" if self.is_per_instance else ""

    def build_new_series_query(self, window: str) -> str:
        """Return the pairs with counters that appeared in the window. A rate doesn't include their first calls."""
        series = self._select(self.calls[0], "")
        return f"count by ({', '.join(self.labels)}) ({series} > 0 unless {series} offset {window})"

    def _select(self, metric: str, pair_filter: str) -> str:
        name, _, matchers = metric.partition("{")
        return f"{name}{{{', '.join(filter(None, (matchers, self.label_filter, pair_filter)))}}}"

    def _match_pair(self, selector: Selector) -> str:
        matchers = []
        for labels, label, name in ((self.client_labels, *selector[:2]), (self.server_labels, *selector[2:])):
            matchers += [f'{earlier}=""' for earlier in labels[: labels.index(label)]]
            matchers.append(f"{label}={quote(name)}")
        return ", ".join(matchers)


@dataclass(frozen=True, slots=True)
class OwnSource(Source):
    """Queries that an administrator wrote. Each returns rates per second with the labels `client` and `server`."""

    def build_rate(self, measure: Measure, window: str, selectors: Sequence[Selector] = ()) -> str:
        if not getattr(self, measure):
            return ""
        # The line break ends a comment in the query.
        rate = f"({getattr(self, measure)[0].replace(WINDOW_VARIABLE, window)}\n)"
        if not selectors:
            return rate
        pairs = (_add_label(_add_label("vector(1)", *selector[:2]), *selector[2:]) for selector in selectors)
        return f"{rate} and on (client, server) ({' or '.join(pairs)})"

    def build_new_series_query(self, window: str) -> str:
        return ""


def _add_label(expression: str, label: str, text: str) -> str:
    return f'label_replace({expression}, "{label}", {quote(text.replace("$", "$$"))}, "", "")'


def build_own_source(calls: str, errors: str, latency: str) -> Source:
    queries = (calls,), (errors,), (latency,) if latency else ()
    return OwnSource(OWN, "Own queries", ("client",), ("server",), *queries, is_per_instance=False)


def _describe_histogram(metric: str, *failures: str) -> tuple[tuple[str, ...], tuple[str, ...], tuple[str, ...]]:
    return (f"{metric}_count",), tuple(f"{metric}_count{{{failure}" for failure in failures), (f"{metric}_bucket",)


_SERVICE_LABELS = ("service_name", "exported_job", "job")
_DIRECT_CALLS = '{connection_type!~"messaging_system|database", client!="user"'
SOURCES = (
    Source(
        "opentelemetry",
        "OpenTelemetry HTTP client",
        _SERVICE_LABELS,
        ("server_address",),
        # A call without an answer has no status. `error_type` would also count 4xx.
        *_describe_histogram("http_client_request_duration_seconds", 'http_response_status_code=~"5..|"'),
    ),
    Source(
        "micrometer",
        "Micrometer",
        # Pods that are scraped by annotation all have the same job.
        ("application", "service_name", "exported_job", "app_kubernetes_io_name", "app", "job"),
        ("client_name", "clientName"),
        *_describe_histogram("http_client_requests_seconds", 'status=~"5..|IO_ERROR|CLIENT_ERROR"'),
    ),
    Source(
        "istio",
        "Istio",
        ("source_canonical_service", "source_workload"),
        # The destination's workload is unknown when no pod answers, but its service is not.
        ("destination_service",),
        ('istio_requests_total{reporter="source"',),
        (
            'istio_requests_total{reporter="source", response_code=~"5..|0"',
            'istio_requests_total{reporter="source", grpc_response_status=~"2|4|12|13|14|15"',
        ),
        ('istio_request_duration_milliseconds_bucket{reporter="source"',),
        bucket_ms=1,
    ),
    Source(
        "opentelemetry_legacy",
        "OpenTelemetry HTTP client (old names)",
        _SERVICE_LABELS,
        ("net_peer_name", "http_host"),
        *_describe_histogram("http_client_duration_milliseconds", 'http_status_code=~"5..|"'),
        bucket_ms=1,
    ),
    Source(
        "service_graph",
        "OpenTelemetry service graph",
        ("client",),
        ("server",),
        (f"traces_service_graph_request_total{_DIRECT_CALLS}",),
        (f"traces_service_graph_request_failed_total{_DIRECT_CALLS}",),
        (f"traces_service_graph_request_client_seconds_bucket{_DIRECT_CALLS}",),
        is_per_instance=False,
    ),
)
"""In the order of preference. The service graph comes last, because it only counts the traces that were sampled."""
LABELS = {OWN: "Own queries"} | {source.name: source.label for source in SOURCES}
"""The label of each source, in the order of preference."""
