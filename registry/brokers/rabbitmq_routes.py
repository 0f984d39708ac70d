"""Chooses the exchange and the routing key with which a message reaches one RabbitMQ queue, and no other.

Consumers and RabbitMQ itself route later tries and dead letters by both, so they stay the original ones where they can.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from .base import BrokerError, OutgoingMessage, Place, get_header
from .rabbitmq_description import EXCHANGE
from .rabbitmq_management import Management
from .receipts import RouteTrace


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
    place: Place
    management: Management
    may_name_queue: Callable[[str], bool]
    may_write: Callable[[str, str], bool]
    """Whether the registry's user may publish to an exchange with a key."""

    def choose(self, message: OutgoingMessage) -> Route:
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
        if self.may_name_queue(key):
            return Route("", queue, change=f"Its routing key becomes {queue}: the original may name another queue.")
        return Route("", key, hidden_key=queue, change=change)

    def list_queues(self, message: OutgoingMessage, route: Route) -> list[str]:
        """Return the queues whose consumers the message is meant for, as far as they are known."""
        if self.place.kind != EXCHANGE:
            return [self.place.name]
        if message.rejected_in:
            return [message.rejected_in]
        return self._find_queues(route)

    def trace(self, message: OutgoingMessage) -> RouteTrace:
        route = self.choose(message)
        # If the consumer's code wrote the dead letter, the queue's settings say nothing about the next one.
        if message.rejected_in:
            [queue] = self.list_queues(message, route)
            with suppress(BrokerError):
                failure_queues = self.management.find_failure_queues(queue, route.keys)
                # In a loop of delayed tries, the consumer's code ends the loop.
                if queue not in failure_queues:
                    return RouteTrace(str(route), route.change, failure_queues)
        return RouteTrace(str(route), route.change)

    def _find_queues(self, route: Route) -> list[str]:
        try:
            return sorted(self.management.find_queues(route.exchange, route.keys))
        except BrokerError:
            return []
