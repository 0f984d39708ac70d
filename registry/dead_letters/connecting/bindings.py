"""Finds the queues to which a RabbitMQ exchange delivers a routing key."""

from collections.abc import Collection
from urllib.parse import quote

from registry.brokers import BrokerError
from registry.dead_letters.connecting import places
from registry.models import Broker
from registry.services.validation import truncate


def list_receivers(broker: Broker, exchange: str, routing_keys: Collection[str] | None) -> list[str]:
    """Return what is bound to the exchange and gets one of the keys; without keys, all of it. Raises BrokerError."""
    try:
        kinds = {
            entry.get("name"): entry.get("type")
            for entry in places.ask_management(broker, "/api/exchanges/{vhost}?columns=name,type")
        }
        bindings = places.ask_management(broker, f"/api/exchanges/{{vhost}}/{quote(exchange, safe='')}/bindings/source")
    except BrokerError as error:
        # The management API may be down while messages can be sent.
        raise BrokerError(str(error)) from None
    kind = str(kinds.get(exchange))
    return sorted(
        {
            truncate(str(binding.get("destination")), 300)
            for binding in bindings
            if routing_keys is None or any(is_match(kind, str(binding.get("routing_key")), key) for key in routing_keys)
        }
    )


def is_match(kind: str, pattern: str, key: str) -> bool:
    """Whether a binding may get the key. Only direct and topic exchanges decide by the key alone."""
    if kind != "topic":
        return kind != "direct" or pattern == key
    words = key.split(".") if key else []
    matched_counts = {0}
    for part in pattern.split(".") if pattern else ():
        if part == "#" and matched_counts:
            matched_counts = set(range(min(matched_counts), len(words) + 1))
        else:
            matched_counts = {
                count + 1 for count in matched_counts if count < len(words) and part in ("*", words[count])
            }
    return len(words) in matched_counts
