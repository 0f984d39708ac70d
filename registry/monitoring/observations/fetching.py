"""Asks a server about one source. The number of queries doesn't depend on the number of pairs."""

from collections.abc import Callable, Mapping
from functools import lru_cache

from registry.monitoring.promql import Client, QueryError
from registry.telemetry.counting import format_window
from registry.telemetry.current import WINDOW_S
from registry.telemetry.instrumentation import Source
from registry.telemetry.outcomes import Outcomes
from registry.telemetry.readings import MAX_RATE, Classifier, Series, SourceReading

MAX_PAIRS = 20_000
MAX_LEFT_OUT = 200
"""How many left-out pairs are listed for each reason. Further pairs are added up."""


def fetch_source(client: Client, source: Source, seconds: float, *, is_past: bool) -> SourceReading:
    """Read the step of so many seconds, and for the present also the last five minutes."""

    @lru_cache(maxsize=2)  # The step may be the window.
    def ask(query: str) -> list[Series]:
        return client.query(query) if query else []

    reading = SourceReading(source.client_labels, source.server_labels)
    classify = _build_classifier(source.outcomes)
    for period, length_s in (("step", seconds), ("window", seconds if is_past else WINDOW_S)):
        reading.add_calls(period, ask(source.build_count_query("calls", length_s)), classify)
        reading.add_errors(period, ask(source.build_count_query("errors", length_s)))
    if not reading.pairs:
        return reading
    if len(reading.pairs) > MAX_PAIRS:
        raise QueryError(f"There are more than {MAX_PAIRS:,} pairs, so none was read. Set a label filter.")
    if not source.build_sample_time_query():
        for pair in reading.pairs.values():
            pair.sampled_s = client.at_s
    elif not is_past:
        reading.add_sample_times(ask(source.build_sample_time_query()))
    _add_details(reading, ask, source, max(seconds, WINDOW_S))
    return reading


def _add_details(reading: SourceReading, ask: Callable[[str], list[Series]], source: Source, seconds: float) -> None:
    window = format_window(seconds)
    reading.add_new_series(ask(source.build_new_series_query(window)))
    reading.add_busiest_instances(ask(source.build_busiest_instance_query(window)))
    if reading.has_unanswered_calls:
        reading.add_waits(ask(source.build_wait_query(seconds)), source.bucket_ms)
    if any(pair.window.failures for (_, server), pair in reading.pairs.items() if not server):
        reading.add_lost_names(ask(source.build_lost_name_query(seconds)))
    try:
        reading.add_latency(ask(source.build_query("latency", window)), source.bucket_ms)
    except QueryError as error:
        reading.latency_problem = f"Latency was not read. {error}"


def fetch_left_out(client: Client, source: Source) -> list[tuple[str, str, str, float]]:
    """Return the client, the server, the reason and the calls a minute of what the source's queries pass over."""
    names = SourceReading(source.client_labels, source.server_labels)
    rows = []
    for query, reason in source.list_left_out_queries(format_window(WINDOW_S)):
        usable = [(labels, rate) for labels, rate in client.query(query) if rate <= MAX_RATE]
        usable.sort(key=lambda series: -series[1])
        rows += [(*names.find_names(labels), reason, 60 * rate) for labels, rate in usable[:MAX_LEFT_OUT]]
        if others := usable[MAX_LEFT_OUT:]:
            rows.append(("(others)", "(others)", reason, 60 * sum(rate for _, rate in others)))
    return rows


def _build_classifier(outcomes: Outcomes) -> Classifier:
    """Thousands of series share a few statuses."""
    by_values: dict[tuple[str | None, ...], tuple[str, str]] = {}

    def classify(labels: Mapping[str, str]) -> tuple[str, str]:
        values = tuple(map(labels.get, outcomes.labels))
        if values not in by_values:
            by_values[values] = outcomes.classify(labels)
        return by_values[values]

    return classify
