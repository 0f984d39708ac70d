"""The metrics that common instrumentation exports about calls, and the PromQL that reads them."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Literal

from registry.support.metric_labels import PORT_LABELS, SHARED_JOBS

Measure = Literal["calls", "errors", "refused", "cut_off", "latency"]
Selector = tuple[str, str, str, str]
"""The client's label and name, and the server's label and name."""
OWN = "own"
WINDOW_VARIABLE = "$window"
INSTANCE_LABELS = ("exported_pod", "exported_instance", "pod", "service_instance_id", "instance")
TARGET_INFO, TARGET_SERVICE = "target_info", "target_service"
"""OpenTelemetry's exporters name the service in a series of its own. A query copies that name into this label."""
NATIVE_LIMITS_MS = (5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000)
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
    latency: tuple[str, ...] = ()
    """These three are alternatives, each a metric with its matchers and without the closing brace."""
    protocol: str = ""
    """http or grpc; tcp if it only shows that data flows; "" if it has the calls of all protocols."""
    refusal: str = ""
    timeout: str = ""
    """Matchers with =~ for the calls that the provider refused as too many, and those that the client cut off."""
    bucket_ms: int = 1_000
    """The unit of the label `le`."""
    label_filter: str = ""
    is_per_instance: bool = True
    """Whether each instance of a consumer has series of its own."""
    is_sampled: bool = False
    is_of_client: bool = True
    """Whether the consumer's side counts, so that the source has its calls to anyone."""
    known_metrics: tuple[str, ...] = ()
    """The metrics that the server has, of those that `DISCOVERY` asks for."""

    @property
    def labels(self) -> tuple[str, ...]:
        ports = (PORT_LABELS[label] for label in self.server_labels if label in PORT_LABELS)
        return (*self.client_labels, *self.server_labels, *ports)

    @property
    def is_on_server(self) -> bool:
        return any(re.fullmatch(_to_pattern(self.calls[0]), name) for name in self.known_metrics)

    def build_rate(self, measure: Measure, window: str, selectors: Sequence[Selector] = ()) -> str:
        """Return the rate per second of each series, of all pairs or of some."""
        rates = []
        for selector in selectors or (None,):
            matchers = self._match_pair(selector) if selector else ""
            rate = " or ".join(self._list_rates(measure, window, matchers))
            if rate and selector and selector[0] == TARGET_SERVICE:
                rate = f"(({rate}) and on (job, instance) {TARGET_INFO}{{service_name={quote(selector[1])}}})"
            rates.append(rate)
        return " or ".join(filter(None, rates))

    def build_query(self, measure: Measure, window: str, *more_labels: str) -> str:
        """Return the rates of all pairs. Empty if the source doesn't have the measure."""
        labels = (*self.labels, *more_labels, *(["le"] if measure == "latency" else []))
        rate = self.build_rate(measure, window)
        return f"sum by ({', '.join(labels)}) ({self._name_targets(rate)})" if rate else ""

    def build_busiest_instance_query(self, window: str) -> str:
        by_instance = self.build_query("calls", window, *INSTANCE_LABELS)
        return f"max by ({', '.join(self.labels)}) ({by_instance})" if self.is_per_instance else ""

    def build_new_series_query(self, window: str) -> str:
        """Return the pairs with counters that appeared in the window. A rate doesn't include their first calls."""
        counters = (series for series, is_native in self._list_series(self.calls[0]) if not is_native)
        new_counters = " or ".join(f"({series} > 0 unless {series} offset {window})" for series in counters)
        return f"count by ({', '.join(self.labels)}) ({self._name_targets(new_counters)})" if new_counters else ""

    def _list_rates(self, measure: Measure, window: str, pair_filter: str) -> Iterator[str]:
        metrics, matcher = {
            "calls": (self.calls, ""),
            "errors": (self.errors, ""),
            "refused": (self.calls if self.refusal else (), self.refusal),
            "cut_off": (self.calls if self.timeout else (), self.timeout),
            "latency": (self.latency, self.timeout.replace("=~", "!~", 1)),
        }[measure]
        for metric in metrics:
            for series, is_native in self._list_series(metric, matcher, pair_filter):
                rate = f"rate({series}[{window}])"
                if is_native and measure == "latency":
                    yield self._cut_into_buckets(rate)
                else:
                    yield f"histogram_count({rate})" if is_native else rate

    def _list_series(self, metric: str, *more_matchers: str) -> Iterator[tuple[str, bool]]:
        """Yield a selector for each spelling that the server has, and whether it is of a native histogram."""
        usual_name, _, matchers = metric.partition("{")
        selection = ", ".join(filter(None, (matchers, *more_matchers, self.label_filter)))
        names = [name for name in self.known_metrics if re.fullmatch(_to_pattern(usual_name), name)]
        suffix = f"_{usual_name.rpartition('_')[2]}"
        for name in names or [usual_name]:
            # Buckets of both kinds can't be added up, so the classic ones count. Calls that both have count once.
            if not (suffix == "_bucket" and name + suffix in names):
                yield f"{name}{{{selection}}}", not name.endswith(suffix)

    def _cut_into_buckets(self, rate: str) -> str:
        """Give a native histogram buckets like those of a classic one."""
        limits = [f"{limit_ms / self.bucket_ms:g}" for limit_ms in NATIVE_LIMITS_MS] + ["+Inf"]
        shares = (_add_label(f"histogram_fraction(-Inf, {limit}, {rate})", "le", limit) for limit in limits)
        return f"(({' or '.join(shares)}) * ignoring (le) group_left () (histogram_count({rate}) > 0))"

    def _name_targets(self, series: str) -> str:
        if TARGET_SERVICE not in self.client_labels or TARGET_INFO not in self.known_metrics:
            return series
        named = f'topk by (job, instance) (1, {TARGET_INFO}{{service_name!~"|unknown_service.*"}})'
        targets = f'label_replace({named}, "{TARGET_SERVICE}", "$1", "service_name", "(.*)")'
        joined = f"({series}) * on (job, instance) group_left ({TARGET_SERVICE}) {targets}"
        return f"{joined} or on (job, instance) ({series})"

    def _match_pair(self, selector: Selector) -> str:
        client_label, client, server_label, server = selector
        matchers = []
        host, _, port = server.rpartition(":")
        if server_label in PORT_LABELS and host and port.isdigit():
            matchers.append(f'{PORT_LABELS[server_label]}="{port}"')
            server = host
        elif server_label in PORT_LABELS:
            matchers.append(f'{PORT_LABELS[server_label]}=~"|80|443"')
        for labels, label, name in (
            (self.client_labels, client_label, client),
            (self.server_labels, server_label, server),
        ):
            earlier_labels = (earlier for earlier in labels[: labels.index(label)] if earlier != TARGET_SERVICE)
            matchers += [
                f'job=~"|{SHARED_JOBS}"' if earlier == "job" else f'{earlier}=""' for earlier in earlier_labels
            ]
            matchers += [] if label == TARGET_SERVICE else [f"{label}={quote(name)}"]
        return ", ".join(matchers)


def _to_pattern(metric: str) -> str:
    """Return a pattern for a metric's spellings: with a prefix, without its unit, or as a native histogram."""
    return "(.+_)?" + re.sub("_(seconds|milliseconds|count$|bucket$)", r"(\g<0>)?", metric.partition("{")[0])


@dataclass(frozen=True, slots=True)
class OwnSource(Source):
    """Queries that an administrator wrote. Each returns rates per second with the labels `client` and `server`."""

    def build_rate(self, measure: Measure, window: str, selectors: Sequence[Selector] = ()) -> str:
        if not getattr(self, measure, ()):
            return ""
        # The line break ends a comment in the query.
        rate = f"({getattr(self, measure)[0].replace(WINDOW_VARIABLE, window)}\n)"
        if not selectors:
            return rate
        pairs = (_add_label(_add_label("vector(1)", *selector[:2]), *selector[2:]) for selector in selectors)
        return f"{rate} and on (client, server) ({' or '.join(pairs)})"

    @property
    def is_on_server(self) -> bool:
        return True

    def build_new_series_query(self, window: str) -> str:
        return ""


def _add_label(expression: str, label: str, text: str) -> str:
    return f'label_replace({expression}, "{label}", {quote(text.replace("$", "$$"))}, "", "")'


def build_own_source(calls: str, errors: str, latency: str) -> Source:
    queries = (calls,), (errors,), (latency,) if latency else ()
    return OwnSource(OWN, "Own queries", ("client",), ("server",), *queries, is_per_instance=False)


def _describe_histogram(metric: str, *failures: str) -> tuple[tuple[str, ...], tuple[str, ...], tuple[str, ...]]:
    return (f"{metric}_count",), tuple(f"{metric}_count{{{failure}" for failure in failures), (f"{metric}_bucket",)


def _describe_istio(name: str, label: str, matchers: str) -> Iterator[Source]:
    """Each reporter counts the same calls, so each is a source."""
    for suffix, protocol, operator, refusal, timeout in (
        ("", "http", "!=", 'response_code=~"429"', 'response_flags=~".*(UT|DC).*"'),
        ("_grpc", "grpc", "=", 'grpc_response_status=~"8"', 'grpc_response_status=~"4"'),
    ):
        selection = f'{matchers}, request_protocol{operator}"grpc"'
        calls = f"istio_requests_total{{{selection}"
        yield Source(
            name + suffix,
            f"{label}, gRPC" if suffix else label,
            *_ISTIO_LABELS,
            (calls,),
            (f'{calls}, response_code=~"5..|0"', f'{calls}, grpc_response_status=~"{_GRPC_FAILURES}"'),
            (f"istio_request_duration_milliseconds_bucket{{{selection}",),
            protocol,
            refusal,
            timeout,
            bucket_ms=1,
            is_per_instance=name == "istio",
            is_of_client=name == "istio",
        )


_SERVICE_LABELS = ("service_name", "exported_job", TARGET_SERVICE, "job", "app_kubernetes_io_name", "app")
# The destination's workload is unknown when no pod answers, but its service is not.
_ISTIO_LABELS = ("source_canonical_service", "source_workload"), ("destination_service",)
_GRPC_FAILURES = "2|4|12|13|14|15"
_GRPC_FAILURE_NAMES = "UNKNOWN|DEADLINE_EXCEEDED|UNIMPLEMENTED|INTERNAL|UNAVAILABLE|DATA_LOSS"
_DIRECT_CALLS = '{connection_type!~"messaging_system|database", client!="user"'
SOURCES = (
    Source(
        "opentelemetry",
        "OpenTelemetry HTTP client",
        _SERVICE_LABELS,
        ("server_address",),
        # A call without an answer has no status. `error_type` would also count 4xx.
        *_describe_histogram("http_client_request_duration_seconds", 'http_response_status_code=~"5..|"'),
        protocol="http",
        refusal='http_response_status_code=~"429"',
        timeout='error_type=~"(?i).*(time.?d?.?out|deadline).*"',
    ),
    Source(
        "micrometer",
        "Micrometer",
        ("application", "service_name", "exported_job", "app_kubernetes_io_name", "app", "job"),
        ("client_name", "clientName"),
        *_describe_histogram("http_client_requests_seconds", 'status=~"5..|IO_ERROR|CLIENT_ERROR"'),
        protocol="http",
        refusal='status=~"429"',
        timeout='exception=~".*Timeout.*"',
    ),
    Source(
        "opentelemetry_rpc",
        "OpenTelemetry RPC client",
        _SERVICE_LABELS,
        ("server_address",),
        *_describe_histogram("rpc_client_call_duration_seconds", f'rpc_response_status_code=~"{_GRPC_FAILURE_NAMES}"'),
        protocol="grpc",
        refusal='rpc_response_status_code=~"RESOURCE_EXHAUSTED"',
        timeout='rpc_response_status_code=~"DEADLINE_EXCEEDED"',
    ),
    Source(
        "opentelemetry_rpc_legacy",
        "OpenTelemetry RPC client (old names)",
        _SERVICE_LABELS,
        ("server_address", "net_peer_name", "rpc_service"),
        *_describe_histogram("rpc_client_duration_milliseconds", f'rpc_grpc_status_code=~"{_GRPC_FAILURES}"'),
        protocol="grpc",
        refusal='rpc_grpc_status_code=~"8"',
        timeout='rpc_grpc_status_code=~"4"',
        bucket_ms=1,
    ),
    Source(
        "grpc",
        "gRPC client",
        _SERVICE_LABELS,
        ("grpc_target",),
        *_describe_histogram("grpc_client_attempt_duration_seconds", f'grpc_status=~"{_GRPC_FAILURE_NAMES}"'),
        protocol="grpc",
        refusal='grpc_status=~"RESOURCE_EXHAUSTED"',
        timeout='grpc_status=~"DEADLINE_EXCEEDED"',
    ),
    *_describe_istio("istio", "Istio", 'reporter="source"'),
    Source(
        "opentelemetry_legacy",
        "OpenTelemetry HTTP client (old names)",
        _SERVICE_LABELS,
        ("net_peer_name", "http_host"),
        *_describe_histogram("http_client_duration_milliseconds", 'http_status_code=~"5..|"'),
        protocol="http",
        refusal='http_status_code=~"429"',
        bucket_ms=1,
    ),
    *_describe_istio("istio_waypoint", "Istio waypoint", 'reporter="waypoint", source_workload!="unknown"'),
    *_describe_istio(
        "istio_destination", "Istio at the provider", 'reporter="destination", source_workload!="unknown"'
    ),
    Source(
        "istio_tcp",
        "Istio's connections",
        *_ISTIO_LABELS,
        ('istio_tcp_sent_bytes_total{reporter="source"',),
        (),
        protocol="tcp",
        is_per_instance=False,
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
        is_sampled=True,
    ),
)
"""In the order of preference."""
BY_NAME = {source.name: source for source in (build_own_source("", "", ""), *SOURCES)}
_METRICS = {_to_pattern(metric) for source in SOURCES for metric in (*source.calls, *source.errors, *source.latency)}
DISCOVERY = f'group by (__name__) ({{__name__=~"{"|".join(sorted(_METRICS))}|{TARGET_INFO}", quantile=""}})'
"""Asks which of the sources' metrics a server has, in any spelling."""
LABELS = {name: source.label for name, source in BY_NAME.items()}
"""The label of each source, in the order of preference."""


def describe_sources(names: Iterable[str]) -> str:
    return " and ".join(LABELS[name] + (" (sampled)" if BY_NAME[name].is_sampled else "") for name in names)
