"""Who is notified of which alert. A route lists its alerts, or else the words of its condition select them."""

import hashlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol

from ..phrases import join_words
from ..record import DesignRecord
from ..record.monitoring import AlertRoute
from .listing import Alert, Omission, format_decimal, list_alerts
from .signals import CUSTOM, SIGNALS

CHANNELS = {"pagerduty": "PagerDuty", "slack": "Slack", "email": "e-mail", "webhook": "webhook"}
SEVERITIES = ("critical", "high", "medium", "low")
STOP_WORDS = frozenset({
    "integration", "total", "count", "ms", "seconds", "minutes", "hours", "days", "percent", "rate", "ratio", "bytes",
    "the", "of", "in", "for", "than", "is", "a",
})  # fmt: skip
UNMISTAKABLE_KINDS = ("dlq_depth", "consumer_lag", "latency_p99_ms")
"""A route whose words match no alert gets all of them, unless the words name one of these signals.

A route about errors or a breaker means an outage, whichever alert reports that.
"""
_WORD = re.compile(r"[^\W_]+")


class AnyEnvironment(Protocol):
    @property
    def is_production(self) -> bool: ...


@dataclass(frozen=True, slots=True)
class Route:
    """Where alerts of an integration are sent."""

    channel: str
    target: str
    escalation: str
    alerts: tuple[Alert, ...]
    has_list: bool = False
    """Whether the record lists the route's alerts. Otherwise its words have selected them."""

    @property
    def receiver(self) -> str:
        """The name of its receiver in Alertmanager."""
        return f"{self.channel}: {self.target}"


@dataclass(frozen=True, slots=True)
class Plan:
    """Everything that follows from a record: alerts, routes, and what was left out."""

    alerts: tuple[Alert, ...]
    routes: tuple[Route, ...]
    left_out: tuple[Omission, ...]
    unrouted: tuple[Omission, ...]
    """The alert routes that have no valid receiver, or that get no alert."""
    idle_routes: tuple[AlertRoute, ...]
    """The routes that have a receiver and no list, and whose words select none of the alerts."""

    def find_routes(self, alert: Alert) -> Iterator[Route]:
        return (route for route in self.routes if alert in route.alerts)

    def list_receivers(self, alert: Alert, *, can_page: bool = True) -> list[str]:
        return sorted({route.receiver for route in self.find_routes(alert) if can_page or route.channel != "pagerduty"})

    def has_list_for(self, receiver: str) -> bool:
        return any(route.has_list for route in self.routes if route.receiver == receiver)

    def hash_alert(self, alert: Alert) -> str:
        """Return a short hash of when the alert fires and who gets it. It is the same in each version that has both."""
        condition = (alert.key, alert.is_histogram, alert.condition, format_decimal(alert.threshold), alert.for_seconds)
        traits = (condition, alert.severity, alert.scope, alert.excluded, self.list_receivers(alert))
        return hashlib.sha256(ascii(traits).encode()).hexdigest()[:8]


def can_page_in(environment: AnyEnvironment, environments: Iterable[AnyEnvironment]) -> bool:
    """Only production may page through PagerDuty, unless no environment is marked as production."""
    return environment.is_production or not any(other.is_production for other in environments)


def format_receivers(receivers: Iterable[str]) -> str:
    """Return names of Alertmanager's receivers as people read them, such as "PagerDuty checkout", or "nobody"."""
    names = []
    for receiver in receivers:
        channel, _, target = receiver.partition(": ")
        names.append(f"{CHANNELS[channel]} {target}" if target and channel in CHANNELS else receiver)
    return join_words(names) if names else "nobody"


def plan_alerts(record: DesignRecord, slug: str) -> Plan:
    """Return the alerts and routes of an integration."""
    entries = list(list_alerts(record))
    active_alerts = tuple(entry for entry in entries if isinstance(entry, Alert))
    routes: list[Route] = []
    unrouted: list[Omission] = []
    idle_routes: list[AlertRoute] = []
    for route in record.monitoring.alert_routes:
        channel, target = route.channel or "", route.target or ""
        if not channel or not target or (channel == "email" and "@" not in target):
            label = f"alert route {route.condition or 'without a condition'}"
            unrouted.append(Omission(label, "It needs a channel and a target that fits it."))
        else:
            covered = select_alerts(route, active_alerts, slug)
            if not covered:
                reason = "It lists no alert of the record." if route.alerts else "The record has no such alert."
                unrouted.append(Omission(f"alert route {route.condition or 'without a condition'}", reason))
                if active_alerts and not route.alerts:
                    idle_routes.append(route)
                continue
            routes.append(Route(channel, target, route.escalation or "", covered, has_list=bool(route.alerts)))
    left_out = tuple(entry for entry in entries if isinstance(entry, Omission))
    return Plan(active_alerts, tuple(routes), left_out, tuple(unrouted), tuple(idle_routes))


def select_alerts(route: AlertRoute, candidates: Sequence[Alert], slug: str) -> tuple[Alert, ...]:
    if route.alerts:
        return tuple(alert for alert in candidates if alert.key in route.alerts)
    return match_alerts(route.condition or "", candidates, slug)


def match_alerts(condition: str, candidates: Sequence[Alert], slug: str) -> tuple[Alert, ...]:
    """Return the alerts that the words name: by metric, or else by severity, or else all of them.

    Words that name a kind of alert which the record doesn't have cover nothing, unless they also name a severity.
    """
    words = split_words(condition)
    common = STOP_WORDS | split_words(slug)
    matches = [
        alert
        for alert in candidates
        if words & (split_words(alert.metric) - common if alert.signal is CUSTOM else alert.signal.words)
    ]
    if not matches:
        matches = [alert for alert in candidates if alert.severity in words]
    if not matches and any(words & SIGNALS[name].words for name in UNMISTAKABLE_KINDS):
        return ()
    return tuple(matches or candidates)


def split_words(text: str) -> frozenset[str]:
    return frozenset(_WORD.findall(text.lower()))
