"""Prometheus metrics of the front, which are added to those of the web process."""

import time
from collections.abc import Iterator, Mapping

from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from server.front.shared_state import FrontState

RESULTS = ("sent", "not_modified", "token_refused", "not_allowed", "not_found", "not_checked", "followed", "dropped")


def render(state: FrontState) -> bytes:
    """Return all metrics. They are built for each scrape, so that counting a request only increments a number."""
    registry = CollectorRegistry(auto_describe=False)
    registry.register(FrontCollector(state))
    return generate_latest(registry)


class FrontCollector(Collector):
    """Uses metric families, because a Counter or Gauge would write to the files that the web processes share."""

    def __init__(self, state: FrontState) -> None:
        self.state = state

    def collect(self) -> Iterator[Metric]:
        state = self.state
        gauges = {
            "registry_front_feed_up": ("Whether the database was asked within three seconds.", _is_feed_up(state)),
            "registry_front_snapshot_age_seconds": ("Since the database was asked last.", _get_snapshot_age(state)),
            "registry_front_releases": ("Releases held in memory.", len(state.snapshot.parties)),
            "registry_front_tokens": ("Tokens held in memory.", len(state.snapshot.grants)),
            "registry_front_followers": ("Connections that follow the stream.", state.followers),
            "registry_front_waiting": ("Requests that wait for the next release.", state.waiting),
        }
        for name, (help_text, value) in gauges.items():
            yield GaugeMetricFamily(name, help_text, value=value)
        answer_counts = {result: state.counts[result] for result in RESULTS}
        yield _build_counter("registry_front_answers", "Reads of settings, by result.", answer_counts)
        report_counts = {result: state.report_counts[result] for result in ("stored", "forwarded")}
        yield _build_counter("registry_front_reports", "Reports of instances, by result.", report_counts)


def _build_counter(name: str, help_text: str, counts_by_result: Mapping[str, int]) -> Metric:
    family = CounterMetricFamily(name, help_text, labels=["result"])
    for result, count in counts_by_result.items():
        family.add_metric([result], count)
    return family


def _get_snapshot_age(state: FrontState) -> float:
    return max(0.0, time.time() - state.snapshot.verified_at)


def _is_feed_up(state: FrontState) -> bool:
    return not state.snapshot.stale_seconds(time.time())
