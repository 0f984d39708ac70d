"""The loyalty service of the demo: books points once for each delivered order, and dead-letters unreadable events.

It does not support Belgian customers until a user fixes that on its page. Until then, their events become dead letters.
"""

import json
import os
import random
import signal
import sqlite3
import sys
import threading
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import redis
from integration_registry import Answer, Integration, Message, Registry, schema

from registry.demo import letters
from server.demo.page import Behavior, Handler, Server, SharedBehavior

MODES = {
    "broken": "has no points table for Belgium: events of that tenant fail",
    "well": "has a points table for every tenant",
}
INTEGRATION = "orders-to-loyalty"
ORDER_EVERY_S = 4
CONSUMER_NAME = "loyalty-1"
REPORT_EVERY_S = 10
LABELS = {"done": "booked", "duplicate": "known already", "dead_letter": "dead"}
Entry = dict[bytes, bytes]


class Page(Handler):
    TITLE = "Loyalty service of the demo"


class UnreadableEvent(Exception):
    """An event that cannot be processed, with the class and message of the error."""

    def __init__(self, error: str, message: str) -> None:
        super().__init__(message)
        self.error = error


class Loyalty:
    """Reads a stream as a member of a consumer group."""

    def __init__(self, streams: redis.Redis, folder: Path, behavior: Behavior, integration: Integration) -> None:
        self.streams, self.behavior, self.config = streams, behavior, letters.load_config()
        self.integration = integration
        self.consumer = integration.consumer(self.config["group"], [self.config["topic"]])
        self.points = sqlite3.connect(folder / "loyalty.db")
        self.points.execute(schema())
        self.points.execute("CREATE TABLE IF NOT EXISTS points (customer text, points integer)")
        self.points.commit()
        self._make_group(self.config["topic"], self.config["group"])
        self._make_group(self.config["place"], "dead-letter-desk")

    def run(self) -> None:
        reported_at = time.monotonic()
        for position, entry in self.entries():
            if position:
                self.handle(position, entry)
            if time.monotonic() - reported_at >= REPORT_EVERY_S:
                reported_at = time.monotonic()
                print(self.behavior.summarize() or "nothing to do")

    def entries(self) -> Iterator[tuple[bytes, Entry]]:
        """Yield the entries left from the last run, then new ones, and an empty entry after each second without any."""
        group, topic = self.config["group"], self.config["topic"]
        yield from self.claim_pending()
        while True:
            response: Any = self.streams.xreadgroup(group, CONSUMER_NAME, {topic: ">"}, count=20, block=1_000)
            yield from response[0][1] if response else [(b"", {})]

    def claim_pending(self) -> Iterator[tuple[bytes, Entry]]:
        """Yield the group's unacknowledged entries, which the stream would not deliver again by itself."""
        group, topic, start = self.config["group"], self.config["topic"], b"0-0"
        while True:
            response: Any = self.streams.xautoclaim(
                topic, group, CONSUMER_NAME, min_idle_time=0, start_id=start, count=20
            )
            start, claimed = response[:2]
            yield from claimed
            if start == b"0-0":
                return

    def handle(self, position: bytes, entry: Entry) -> None:
        answer = self.receive(entry)
        self.behavior.count(LABELS[answer.reason])
        with self.streams.pipeline(transaction=True) as pipeline:
            if answer.action == "publish":
                print(f"puts aside {entry.get(b'message-id', b'?').decode(errors='replace')[:8]}: {answer.error}")
                pipeline.xadd(answer.destination, build_dead_letter(answer))
            pipeline.xack(self.config["topic"], self.config["group"], position)
            pipeline.execute()

    def receive(self, entry: Entry) -> Answer:
        """Wait in place, so that the events stay in order."""
        message = Message(self.config["topic"], entry.get(b"body"), entry, id_from="header:message-id", is_ordered=True)
        while True:
            answer = self.consumer.receive(self.points, message, lambda points: book(points, self.read(entry)["data"]))
            if answer.action != "wait":
                return answer
            time.sleep(answer.delay_s)

    def read(self, entry: Entry) -> dict[str, Any]:
        try:
            event: dict[str, Any] = json.loads(entry[b"body"])
            data = event["data"]
            tenant, total = data["tenantId"], data["totalCents"]
        except UnicodeDecodeError as error:
            raise UnreadableEvent("com.fasterxml.jackson.core.JsonParseException", str(error)) from None
        except (ValueError, KeyError, TypeError) as error:
            raise UnreadableEvent("com.fasterxml.jackson.databind.JsonMappingException", repr(error)) from None
        if type(total) is not int:
            message = f'Cannot read totalCents from "{total}": not a whole number (order {data["entityId"]})'
            raise UnreadableEvent("com.fasterxml.jackson.databind.exc.InvalidFormatException", message)
        if tenant == self.config["tenants"]["belgium"] and self.behavior.mode == "broken":
            raise UnreadableEvent(
                "nl.groenmarkt.loyalty.UnknownTenantException", f"Tenant {tenant} has no points table"
            )
        return event

    def _make_group(self, stream: str, group: str) -> None:
        try:
            self.streams.xgroup_create(stream, group, id="$", mkstream=True)
        except redis.ResponseError as error:
            if "BUSYGROUP" not in str(error):
                raise


def build_dead_letter(answer: Answer) -> dict[Any, Any]:
    """The made-up service is written in Java. Python's class and stack would split the causes that the demo loads."""
    fields = dict(answer.headers)
    if isinstance(answer.error, UnreadableEvent):
        fields["x-registry-error-class"] = answer.error.error
        fields.pop("x-registry-error-stack", None)
    return fields


def book(points: sqlite3.Connection, data: dict[str, Any]) -> None:
    """Book one point per euro, rounded down."""
    points.execute("INSERT INTO points VALUES (?, ?)", (data["customerId"], data["totalCents"] // 100))


def deliver_orders(streams: redis.Redis, every_s: float = ORDER_EVERY_S) -> None:
    """Deliver an order every few seconds, a third of them in Belgium."""
    config, rng = letters.load_config(), random.Random()  # noqa: S311 - made-up orders
    causes = [{"tenant": tenant} for tenant in ("netherlands", "netherlands", "belgium")]
    while True:
        entry: Any = letters.build_order(rng.choice(causes), config, rng, datetime.now(UTC))
        streams.xadd(config["topic"], entry, maxlen=10_000)
        time.sleep(rng.uniform(0.5, 1.5) * every_s)


def main() -> int:
    port, url, folder, registry_url = sys.argv[1:]
    for signal_number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(signal_number, signal.default_int_handler)
    streams = redis.Redis.from_url(url)
    Page.behavior = SharedBehavior("loyalty", MODES, streams)
    try:
        with (
            Registry(registry_url, os.environ["REGISTRY_TOKEN"], instance="loyalty-service-1") as registry,
            Server(int(port), Page) as server,
        ):
            threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
            integration = registry.integration(INTEGRATION, wait_s=5)
            service = Loyalty(streams, Path(folder), Page.behavior, integration)
            threading.Thread(target=deliver_orders, args=(redis.Redis.from_url(url),), daemon=True).start()
            print("ready")
            service.run()
    except KeyboardInterrupt:
        return 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
