"""Asks a broker which queues, streams and topics it has. Nothing is changed there."""

import json
import re
import time
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

from registry.brokers import BROKERS, BrokerError, ListedPlace, UnsupportedOperation
from registry.dead_letters.connecting import connections
from registry.models import Broker

EXCHANGE = "exchange"
MAX_ANSWER_SIZE = 20_000_000
TIMEOUT_S = 10
WRONG_ANSWER = "The answer is not from RabbitMQ's management API. Check its address in the broker's settings."
_DEAD_WORD = re.compile(
    r"(?:^|[^a-z])(?:dlq|dlt|dlx|xq|dead|deadletters?|errors?|failed|failures?|poison(?:ed)?|parking(?:lot)?|skipped)(?![a-z])"
)


def looks_dead(name: str) -> bool:
    """Whether the name is like that of a dead-letter queue."""
    return bool(_DEAD_WORD.search(re.sub("(?<=[a-z])(?=[A-Z])", "-", name).lower()))


def is_queue(broker: Broker, kind: str) -> bool:
    """Whether a place of this kind delivers each message to one consumer only."""
    return BROKERS[broker.kind].is_queue(kind)


def list_places(broker: Broker) -> list[ListedPlace]:
    """Return the broker's places, likely dead-letter queues first. Raises BrokerError."""
    if BROKERS[broker.kind].has_management_api:
        queues = ask_management(broker, "/api/queues/{vhost}?columns=name,type,messages")
        places = [
            ListedPlace(str(queue.get("name")), str(queue.get("type", "")), queue.get("messages")) for queue in queues
        ]
    else:
        with connections.open(broker, "") as client:
            places = client.list_places()
    return sorted(places, key=lambda place: (not looks_dead(place.name), place.name))


def fetch_queue_kinds(broker: Broker) -> dict[str, str]:
    """Return the kind of each queue, if the broker has several kinds and lists them."""
    try:
        return {place.name: place.kind for place in list_places(broker)} if BROKERS[broker.kind].place_kinds else {}
    except BrokerError:
        return {}


def fetch_queue_settings(broker: Broker, name: str) -> dict[str, Any]:
    """Return what RabbitMQ's management API says about a queue. Raises BrokerError."""
    queue = _fetch_json(broker, f"/api/queues/{{vhost}}/{quote(name, safe='')}")
    if not isinstance(queue, dict):
        raise BrokerError(WRONG_ANSWER)
    return queue


def ask_management(broker: Broker, path: str) -> list[dict[str, Any]]:
    entries = _fetch_json(broker, path)
    if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
        raise BrokerError(WRONG_ANSWER)
    return entries


def _fetch_json(broker: Broker, path: str) -> Any:
    response = connections.get_from_management(broker, path, MAX_ANSWER_SIZE, time.monotonic() + TIMEOUT_S)
    if response is None:
        raise UnsupportedOperation(
            "RabbitMQ only lists queues through its management API. An administrator can add its address to the broker."
        )
    if response.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        lacks_tag = b"Not management user" in response.body
        fix = "It needs the tag management." if lacks_tag else "Check its name, password and virtual hosts."
        raise BrokerError(f"RabbitMQ's management API refuses the broker's user. {fix}")
    if response.status != HTTPStatus.OK:
        raise BrokerError(f"RabbitMQ's management API answers with status {response.status}.")
    try:
        return json.loads(response.body)
    except (ValueError, RecursionError):
        raise BrokerError(WRONG_ANSWER) from None
