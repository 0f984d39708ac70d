"""Reads every member of a cluster of Alertmanagers through their one address.

Each member has its own configuration and its own counters, and any of them may be the one that notifies.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass

TRIES_PER_MEMBER = 10
"""A load balancer may choose at random."""
MAX_TRIES = 50


@dataclass(frozen=True, slots=True)
class Member:
    metrics: str

    @property
    def started_at_s(self) -> float:
        """0 on systems where Alertmanager doesn't say."""
        return _read_gauge(self.metrics, "process_start_time_seconds")

    @property
    def key(self) -> str:
        """What tells this process from others. Positions are the last resort, because they shift with a restart."""
        return str(self.started_at_s or _read_gauge(self.metrics, "alertmanager_peer_position"))


@dataclass(frozen=True, slots=True)
class Cluster:
    members: list[Member]
    """Those that answered."""
    doubt: str
    """Why the routes and counters that were read may not be those of all members."""


def read_cluster(fetch_metrics: Callable[[], str]) -> Cluster:
    metrics = fetch_metrics()
    size = int(_read_gauge(metrics, "alertmanager_cluster_members")) or 1
    members = {_read_gauge(metrics, "alertmanager_peer_position"): metrics}
    for _ in range(min(size * TRIES_PER_MEMBER, MAX_TRIES)):
        if len(members) >= size:
            break
        metrics = fetch_metrics()
        members[_read_gauge(metrics, "alertmanager_peer_position")] = metrics

    configurations = {_read_gauge(metrics, "alertmanager_config_hash") for metrics in members.values()}
    doubt = ""
    if len(configurations) > 1:
        doubt = "The Alertmanagers of the cluster have different configurations. Give each of them the same file."
    elif len(members) < size:
        doubt = (
            f"The registry only reaches {len(members)} of {size} Alertmanagers. Connect an address that leads to all."
        )
    return Cluster([Member(metrics) for metrics in members.values()], doubt)


def _read_gauge(metrics: str, name: str) -> float:
    """An Alertmanager without a cluster has none of the cluster's gauges."""
    match = re.search(rf"^{name} ([\d.e+]+)$", metrics, re.MULTILINE)
    return float(match[1]) if match else 0
