"""Chooses the exchange and the routing key with which a message reaches one RabbitMQ queue, and no other.

Consumers and RabbitMQ itself route later tries and dead letters by both, so they stay the original ones where they can.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from .base import BrokerError, OutgoingMessage, QueueAddress, get_header
from .rabbitmq_description import EXCHANGE
from .rabbitmq_management import Management, is_wait_queue, read_setting
from .rabbitmq_receipts import REPORT_SECONDS
from .receipts import RouteTrace

USUAL_WAITS = 3
"""How often a message is taken to pass a wait queue if RabbitMQ hasn't counted that."""
MAX_ASSUMED_WAIT_S = 600
"""For a wait queue whose TTL is hidden, or which may serve something else than retries."""


@dataclass(frozen=True, slots=True)
class Route:
    exchange: str
    key: str
    hidden_key: str = ""
    """A further key, for the header BCC. RabbitMQ routes by it too, and removes the header."""
    change: str = ""
    """See `RouteTrace.change`."""

    @property
    def keys(self) -> list[str]:
        return [self.key, self.hidden_key] if self.hidden_key else [self.key]

    def __str__(self) -> str:
        exchange = f"the exchange {self.exchange}" if self.exchange else "the default exchange"
        key = f"with the routing key {self.key}" if self.key else "without a routing key"
        return f"It arrives through {exchange}, {key}."


@dataclass(frozen=True, slots=True)
class Router:
    place: QueueAddress
    management: Management
    may_name_queue: Callable[[str], bool]
    """Whether a routing key may be the name of a queue."""
    may_write: Callable[[str, str], bool]
    """Whether the registry's user may publish to an exchange with a key."""
    _traces: dict[object, RouteTrace] = field(default_factory=dict)
    _is_queue_by_key: dict[str, bool] = field(default_factory=dict)

    def choose(self, message: OutgoingMessage, *, is_sending: bool = False) -> Route:
        queue, key = self.place.name, message.routing_key
        if self.place.kind == EXCHANGE:
            exchange, _, default_key = self.place.name.partition(":")
            return Route(exchange, default_key if key is None else key)
        if key is None:
            return Route("", queue)
        change = ""
        if message.exchange and self._find_queues(Route(message.exchange, key)) == [queue]:
            if self.may_write(message.exchange, key):
                return Route(message.exchange, key)
            change = f"Its exchange changes, because the registry's user may not write to {message.exchange}."
        if key == queue:
            return Route("", queue, change=change)
        if get_header(message.headers, "task") and get_header(message.headers, "id"):
            return Route(
                "", queue, change=f"Its routing key becomes {queue}: Celery would read the original as a queue."
            )
        # Symfony Messenger and Laravel declare a wait queue at each retry, so one that is gone now can be back at once.
        if message.is_key_a_queue or self._may_be_queue(key, is_sending=is_sending):
            return Route("", queue, change=f"Its routing key becomes {queue}: the original may name another queue.")
        return Route("", key, hidden_key=queue, change=change)

    def _may_be_queue(self, key: str, *, is_sending: bool) -> bool:
        """Whether a queue may have this name.

        A "no" is only reused for previews: a queue that is declared after it would get a copy of each message.
        """
        last_answer = self._is_queue_by_key.get(key)
        if last_answer is None or (is_sending and not last_answer):
            self._is_queue_by_key[key] = self.may_name_queue(key)
        return self._is_queue_by_key[key]

    def list_queues(self, message: OutgoingMessage, route: Route) -> list[str]:
        """Return the queues whose consumers the message is meant for, as far as they are known."""
        if self.place.kind != EXCHANGE:
            return [self.place.name]
        if message.rejected_in:
            return [message.rejected_in]
        return self._find_queues(route)

    def trace(self, message: OutgoingMessage) -> RouteTrace:
        route = self.choose(message)
        way = (route, message.rejected_in, message.expiries)
        if way not in self._traces:
            self._traces[way] = self._follow(message, route)
        return self._traces[way]

    def _follow(self, message: OutgoingMessage, route: Route) -> RouteTrace:
        failure_places = None
        waits: dict[str, float] = {}
        for queue in self.list_queues(message, route):
            next_queues: frozenset[str] = frozenset()
            with suppress(BrokerError):
                next_queues = self.management.find_failure_queues(queue, route.keys)
                # The consumer's code decides if it wrote the dead letter, or has to end a loop of delayed tries.
                is_by_broker = message.rejected_in and queue not in next_queues
                # A policy that RabbitMQ doesn't show may lead on.
                is_visible = (next_queues and not message.expiries) or self.management.has_statistics()
                if is_by_broker and is_visible:
                    failure_places = next_queues
            if failure_places is None or message.expiries:
                with suppress(BrokerError):
                    waits |= self._measure_waits(queue, next_queues, route, dict(message.expiries))
        return RouteTrace(str(route), route.change, failure_places, waits, count_delay_s=REPORT_SECONDS)

    def _measure_waits(
        self, queue: str, next_queues: frozenset[str], route: Route, expiries: dict[str, int]
    ) -> dict[str, float]:
        """Estimate the seconds that a failing message spends in each wait queue, which delays its next try.

        A message gets there when `queue` rejects it, or when the consumer publishes it there.
        """
        waits: dict[str, float] = {}
        if not self.management.has_statistics():
            waits = dict.fromkeys(
                (expiries.keys() - {queue}) & self.management.list_queues().keys(), MAX_ASSUMED_WAIT_S
            )
        for name, settings in self.management.find_feeders(queue, route.keys).items():
            if is_wait_queue(settings):
                ttl_ms = read_setting(settings, "message-ttl")
                # RabbitMQ 4 counts anew whenever a consumer publishes the message.
                count = max(expiries.get(name, 0), USUAL_WAITS)
                waits[name] = min(ttl_ms / 1000 * count, MAX_ASSUMED_WAIT_S)
        for name in next_queues - {queue}:
            ttl_ms = read_setting(self.management.fetch_queue(name), "message-ttl")
            if ttl_ms is not None and (name in waits or name in expiries):
                waits[name] = ttl_ms / 1000 * expiries.get(name, USUAL_WAITS)
        return waits

    def _find_queues(self, route: Route) -> list[str]:
        try:
            return sorted(self.management.find_queues(route.exchange, route.keys))
        except BrokerError:
            return []
