"""What a new contract or event begins with."""

import itertools
from collections.abc import Collection
from typing import Any

from ..record import DesignRecord
from .deriving import find_system

_NAME_ENDINGS = {"rest": "api", "websocket": "socket", "file": "files"}
METHODS_WITH_BODY = ("POST", "PUT", "PATCH")


def choose_free_name(name: str, taken: Collection[str | None], separator: str = "-") -> str:
    numbered = (f"{name}{separator}{number}" for number in itertools.count(2))
    return next(candidate for candidate in itertools.chain([name], numbered) if candidate not in taken)


def name_contract(slug: str, protocol: str) -> str:
    if protocol == "file" and slug.endswith(("-file", "-files")):
        return slug
    return f"{slug[:80]}-{_NAME_ENDINGS.get(protocol, protocol)}"


def start_contract(record: DesignRecord, slug: str, protocol: str) -> dict[str, Any]:
    return {
        "name": choose_free_name(name_contract(slug, protocol), [contract.name for contract in record.contracts]),
        "protocol": protocol,
        "consumer": find_system(record, "consumer"),
        "provider": find_system(record, "provider"),
    }


def start_event(record: DesignRecord) -> dict[str, Any]:
    """Return the values of a new event.

    The roles of two parties say who publishes. Only a person says that an event has no envelope.
    """
    event: dict[str, Any] = {}
    if record.events and record.events[-1].envelope == "cloudevents":
        event["envelope"] = "cloudevents"
    provider, consumer = find_system(record, "provider"), find_system(record, "consumer")
    if provider and consumer:
        event |= {"published_by": provider, "consumed_by": [consumer]}
    return event
