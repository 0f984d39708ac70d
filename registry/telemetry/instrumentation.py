"""The metrics that common instrumentation exports about calls, and the PromQL that reads them."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import product
from typing import Literal

from registry.support.metric_labels import PORT_LABELS, SHARED_JOBS

from .counting import RATE_WINDOW_S, build_growth, format_window
from .outcomes import Outcomes, describe_grpc, describe_http, describe_istio, format_matchers

Measure = Literal["calls", "errors", "refused", "cut_off", "latency"]
Selector = tuple[str, str, str, str]
"""The client's label and name, and the server's label and name."""
OWN = "own"
WINDOW_VARIABLE = "$window"
INSTANCE_LABELS = ("exported_pod", "exported_instance", "pod", "service_instance_id", "instance")
METHOD_LABELS = ("rpc_service", "rpc_method", "grpc_method")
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
    latency: tuple[str, ...] = ()
    errors: tuple[str, ...] = ()
    """`calls`, `latency` and `errors` list alternatives: metrics with their matchers, without the closing brace."""
    outcomes: Outcomes = field(default_factory=Outcomes)
    """How labels tell failures, unless these have a metric of their own in `errors`."""
    left_out: tuple[tuple[str, str], ...] = ()
    """The series that `calls` doesn't select, each with the reason."""
    protocol: str = ""
    """http or grpc; tcp if it only shows that data flows; "" if it has the calls of all protocols."""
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
    def is_exact(self) -> bool:
        """Whether it counts each call, unlike sampled traces and counts of bytes."""
        return not self.is_sampled and self.protocol != "tcp"

    @property
    def is_on_server(self) -> bool:
        return any(re.fullmatch(_to_pattern(self.calls[0]), name) for name in self.known_metrics)

    def build_rate(self, measure: Measure, window: str, selectors: Sequence[Selector] = ()) -> str:
        """Return the rate per second of each series, of all pairs or of some."""
        rates = []
        for selector in selectors or (None,):
            matchers = self._match_pair(selector) if selector else ""
            rate = " or ".join(self._list_rates(measure, window, matchers))
            rates.append(_narrow_to_target(rate, selector))
        return " or ".join(filter(None, rates))

    def build_count_query(self, measure: Literal["calls", "errors"], seconds: float) -> str:
        """Return the calls per second of the last `seconds`, by pair and outcome. Empty without such a metric."""
        siblings = next(iter(self._list_counters()), "")
        growths = []
        for metric in getattr(self, measure):
            for series, is_native in self._list_series(metric):
                if is_native:
                    growths.append(f"histogram_count(rate({series}[{format_window(max(seconds, RATE_WINDOW_S))}]))")
                else:
                    growths.append(build_growth(series, series if measure == "calls" else siblings, seconds))
        return self._aggregate("sum", growths, *self.outcomes.labels)

    def build_sample_time_query(self) -> str:
        return self._aggregate("max", [f"timestamp({series})" for series in self._list_counters()])

    def build_wait_query(self, seconds: float) -> str:
        """Return how long the latest calls without an answer took on average, in the unit of the buckets."""
        counters = []
        for condition in (*self.outcomes.cut_off, *self.outcomes.unanswered):
            counters += self._list_counters(format_matchers(condition))
        counters = [series for series in counters if "_count{" in series]
        durations = [series.replace("_count{", "_sum{", 1) for series in counters]
        if not counters:
            return ""

        def add_up(function: str, all_series: list[str]) -> str:
            rates = [f"{function}({series}[{format_window(seconds)}])" for series in all_series]
            return self._aggregate("sum", rates, *self.outcomes.labels)

        functions = ("irate", "rate") if seconds <= RATE_WINDOW_S else ("rate",)
        return " or ".join(f"{add_up(name, durations)} / ({add_up(name, counters)} > 0)" for name in functions)

    def build_lost_name_query(self, seconds: float) -> str:
        """Return the pairs with a gRPC method that is also called without a provider's name."""
        if self.protocol != "grpc":
            return ""
        counters = zip(self._list_counters(self._match_nameless()), self._list_counters(), strict=True)
        growths = [build_growth(series, siblings, seconds) for series, siblings in counters]
        nameless = " or ".join(growths)
        shared = ", ".join((*self.client_labels, *METHOD_LABELS))
        named = [f"({series} and on ({shared}) (({nameless}) > 0))" for series in self._list_counters()]
        return self._aggregate("count", named)

    def build_lost_rate(self, window: str, selectors: Sequence[Selector]) -> str:
        """Return the failures without a provider's name in the methods of these pairs, while these have no calls."""
        if self.protocol != "grpc" or not self._list_counters():
            return ""
        nameless, named = [], []
        for selector in selectors:
            matchers = ", ".join([*_match_name(self.client_labels, *selector[:2]), self._match_nameless()])
            nameless.append(_narrow_to_target(" or ".join(self._list_rates("errors", window, matchers)), selector))
            named += [f"last_over_time({series}[6h])" for series in self._list_counters(self._match_pair(selector))]
        same_methods = f"({' or '.join(nameless)}) and on ({', '.join(METHOD_LABELS)}) ({' or '.join(named)})"
        return f"({same_methods} unless on () (sum({self.build_rate('calls', '1m', selectors)}) > 0))"

    def list_left_out_queries(self, window: str) -> Iterator[tuple[str, str]]:
        for metric, reason in self.left_out:
            rates = [f"rate({series}[{window}])" for series, _ in self._list_series(metric)]
            yield f"{self._aggregate('sum', rates)} > 0", reason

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
        new_counters = [f"({series} > 0 unless {series} offset {window})" for series in self._list_counters()]
        return self._aggregate("count", new_counters)

    def _aggregate(self, function: str, alternatives: Sequence[str], *more_labels: str) -> str:
        if not alternatives:
            return ""
        labels = ", ".join((*self.labels, *more_labels))
        return f"{function} by ({labels}) ({self._name_targets(' or '.join(alternatives))})"

    def _list_counters(self, *matchers: str) -> list[str]:
        counters = []
        for metric in self.calls:
            counters += [series for series, is_native in self._list_series(metric, *matchers) if not is_native]
        return counters

    def _list_rates(self, measure: Measure, window: str, pair_filter: str) -> Iterator[str]:
        if measure == "latency":
            yield from self._list_latency_rates(window, pair_filter)
            return
        metrics = self.calls
        conditions = {
            "calls": ({},),
            "errors": self.outcomes.failures,
            "refused": self.outcomes.refused,
            "cut_off": self.outcomes.cut_off,
        }[measure]
        if measure == "errors" and self.errors:
            metrics, conditions = self.errors, ({},)
        for metric, condition in product(metrics, conditions):
            for series, is_native in self._list_series(metric, format_matchers(condition), pair_filter):
                rate = f"rate({series}[{window}])"
                yield f"histogram_count({rate})" if is_native else rate

    def _list_latency_rates(self, window: str, pair_filter: str) -> Iterator[str]:
        """A call without an answer is no latency."""
        for metric in self.latency:
            for series, is_native in self._list_series(metric, self.outcomes.answered, pair_filter):
                rate = f"rate({series}[{window}])"
                yield self._cut_into_buckets(rate) if is_native else rate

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
        matchers += _match_name(self.client_labels, client_label, client)
        matchers += _match_name(self.server_labels, server_label, server)
        return ", ".join(matchers)

    def _match_nameless(self) -> str:
        return ", ".join(f'{label}=""' for label in self.server_labels)


def _match_name(labels: tuple[str, ...], label: str, name: str) -> list[str]:
    earlier_labels = (earlier for earlier in labels[: labels.index(label)] if earlier != TARGET_SERVICE)
    matchers = [f'job=~"|{SHARED_JOBS}"' if earlier == "job" else f'{earlier}=""' for earlier in earlier_labels]
    if label != TARGET_SERVICE:
        matchers.append(f"{label}={quote(name)}")
    return matchers


def _narrow_to_target(rate: str, selector: Selector | None) -> str:
    if rate and selector and selector[0] == TARGET_SERVICE:
        return f"(({rate}) and on (job, instance) {TARGET_INFO}{{service_name={quote(selector[1])}}})"
    return rate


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

    def build_count_query(self, measure: Literal["calls", "errors"], seconds: float) -> str:
        return self.build_query(measure, format_window(max(seconds, RATE_WINDOW_S)))

    def _list_counters(self, *matchers: str) -> list[str]:
        return []


def _add_label(expression: str, label: str, text: str) -> str:
    return f'label_replace({expression}, "{label}", {quote(text.replace("$", "$$"))}, "", "")'


def build_own_source(calls: str, errors: str, latency: str) -> Source:
    queries = (calls,), (latency,) if latency else (), (errors,)
    return OwnSource(OWN, "Own queries", ("client",), ("server",), *queries, is_per_instance=False)


def _describe_histogram(metric: str) -> tuple[tuple[str, ...], tuple[str, ...]]:
    return (f"{metric}_count",), (f"{metric}_bucket",)


def _describe_istio(name: str, label: str, reporter: str) -> Iterator[Source]:
    """Each reporter counts the same calls, so each is a source."""
    for suffix, protocol, operator in (("", "http", "!="), ("_grpc", "grpc", "=")):
        selection = f'reporter="{reporter}", request_protocol{operator}"grpc"'
        left_out = []
        if reporter != "source":
            outside = f'istio_requests_total{{{selection}, source_workload="unknown"'
            left_out.append((outside, "The caller is outside the mesh."))
            selection += ', source_workload!="unknown"'
        yield Source(
            name + suffix,
            f"{label}, gRPC" if suffix else label,
            *_ISTIO_LABELS,
            (f"istio_requests_total{{{selection}",),
            (f"istio_request_duration_milliseconds_bucket{{{selection}",),
            outcomes=describe_istio(protocol),
            left_out=tuple(left_out),
            protocol=protocol,
            bucket_ms=1,
            is_per_instance=name == "istio",
            is_of_client=name == "istio",
        )


_SERVICE_LABELS = ("service_name", "exported_job", TARGET_SERVICE, "job", "app_kubernetes_io_name", "app")
# The destination's workload is unknown when no pod answers, but its service is not.
_ISTIO_LABELS = ("source_canonical_service", "source_workload"), ("destination_service",)
_GRAPH = "traces_service_graph_request"
# The service graph calls everyone outside the traces "user", and marks that as a virtual node.
_DIRECT_CALLS = ('connection_type!~"messaging_system|database", client!="user"', 'connection_type="", client="user"')
_RPC_OUTCOMES = describe_grpc("rpc_response_status_code", "rpc_status_code", "rpc_grpc_status_code")
_HTTP_STATUS = "http_response_status_code"
SOURCES = (
    Source(
        "opentelemetry",
        "OpenTelemetry HTTP client",
        _SERVICE_LABELS,
        ("server_address",),
        *_describe_histogram("http_client_request_duration_seconds"),
        outcomes=describe_http(_HTTP_STATUS, "error_type", {_HTTP_STATUS: "|0", "error_type": ".+"}),
        protocol="http",
    ),
    Source(
        "micrometer",
        "Micrometer",
        ("application", "service_name", "exported_job", "app_kubernetes_io_name", "app", "job"),
        ("client_name", "clientName"),
        *_describe_histogram("http_client_requests_seconds"),
        outcomes=describe_http("status", "exception", {"status": "IO_ERROR|CLIENT_ERROR"}),
        protocol="http",
    ),
    Source(
        "opentelemetry_rpc",
        "OpenTelemetry RPC client",
        _SERVICE_LABELS,
        ("server_address",),
        *_describe_histogram("rpc_client_call_duration_seconds"),
        outcomes=_RPC_OUTCOMES,
        protocol="grpc",
    ),
    Source(
        "opentelemetry_rpc_legacy",
        "OpenTelemetry RPC client (old names)",
        _SERVICE_LABELS,
        ("server_address", "net_peer_name", "rpc_service"),
        *_describe_histogram("rpc_client_duration_milliseconds"),
        outcomes=_RPC_OUTCOMES,
        protocol="grpc",
        bucket_ms=1,
    ),
    Source(
        "grpc",
        "gRPC client",
        _SERVICE_LABELS,
        ("grpc_target",),
        *_describe_histogram("grpc_client_attempt_duration_seconds"),
        outcomes=describe_grpc("grpc_status"),
        protocol="grpc",
    ),
    *_describe_istio("istio", "Istio", "source"),
    Source(
        "opentelemetry_legacy",
        "OpenTelemetry HTTP client (old names)",
        _SERVICE_LABELS,
        ("net_peer_name", "http_host"),
        *_describe_histogram("http_client_duration_milliseconds"),
        # Under the old names, only the missing status shows that a call had no answer.
        outcomes=describe_http("http_status_code", "error_type", {"http_status_code": "|0", _HTTP_STATUS: ""}),
        protocol="http",
        bucket_ms=1,
    ),
    *_describe_istio("istio_waypoint", "Istio waypoint", "waypoint"),
    *_describe_istio("istio_destination", "Istio at the provider", "destination"),
    Source(
        "istio_tcp",
        "Istio's connections",
        *_ISTIO_LABELS,
        ('istio_tcp_sent_bytes_total{reporter="source"',),
        protocol="tcp",
        is_per_instance=False,
    ),
    Source(
        "service_graph",
        "OpenTelemetry service graph",
        ("client",),
        ("server",),
        calls=tuple(f"{_GRAPH}_total{{{matchers}" for matchers in _DIRECT_CALLS),
        latency=tuple(f"{_GRAPH}_client_seconds_bucket{{{matchers}" for matchers in _DIRECT_CALLS),
        errors=tuple(f"{_GRAPH}_failed_total{{{matchers}" for matchers in _DIRECT_CALLS),
        left_out=(
            (f'{_GRAPH}_total{{connection_type="messaging_system"', "These are messages through a broker."),
            (f'{_GRAPH}_total{{connection_type="database"', "These are queries of a database."),
            (
                f'{_GRAPH}_total{{connection_type!~"|messaging_system|database", client="user"',
                "One side is outside the traces, and the service graph calls any such caller “user”.",
            ),
        ),
        is_per_instance=False,
        is_sampled=True,
    ),
)
"""In the order of preference."""
BY_NAME = {source.name: source for source in (build_own_source("", "", ""), *SOURCES)}
_METRICS = {_to_pattern(metric) for source in SOURCES for metric in (*source.calls, *source.errors, *source.latency)}
_ANY_METRIC = "|".join([*sorted(_METRICS), TARGET_INFO]).replace("_", "[_.]")
DISCOVERY = f'group by (__name__) ({{__name__=~"{_ANY_METRIC}", quantile="", le=~"|[+]Inf"}})'
"""Asks which of the sources' metrics a server has, in any spelling."""
LABELS = {name: source.label for name, source in BY_NAME.items()}
"""The label of each source, in the order of preference."""


def describe_sources(names: Iterable[str]) -> str:
    return " and ".join(LABELS[name] + (" (sampled)" if BY_NAME[name].is_sampled else "") for name in names)
