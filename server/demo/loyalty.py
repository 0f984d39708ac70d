"""The loyalty service of the demo: books points once for each delivered order, and dead-letters unreadable events.

It does not support Belgian customers until a user fixes that on its page. Until then, their events become dead letters.
"""

import logging
import os
import random
import signal
import sqlite3
import sys
import threading
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import redis
from integration_registry import Integration, Message, Registry, Subscription

from registry.demo import letters
from server.demo.page import Behavior, Handler, Server, SharedBehavior

MODES = {
    "broken": "has no points table for Belgium: events of that tenant fail",
    "well": "has a points table for every tenant",
}
INTEGRATION = "orders-to-loyalty"
ORDER_EVERY_S = 4
MEMBER = "loyalty-1"
REPORT_EVERY_S = 10


class Page(Handler):
    TITLE = "Loyalty service of the demo"


class UnknownTenantException(Exception):
    # Dead letters name an error's module. They must have one cause, whether this file is run or imported.
    __module__ = "__main__"


class Loyalty:
    def __init__(self, folder: Path, behavior: Behavior) -> None:
        self.file, self.behavior = folder / "loyalty.db", behavior
        self.belgium = letters.load_config()["tenants"]["belgium"]

    def connect(self) -> sqlite3.Connection:
        database = sqlite3.connect(self.file)
        database.execute("CREATE TABLE IF NOT EXISTS points (customer text, points integer)")
        return database

    def book_points(self, database: sqlite3.Connection, message: Message) -> None:
        """Book one point per euro, rounded down. letters.yaml names this function and its errors."""
        order = message.json()["data"]
        tenant, total = order["tenantId"], order["totalCents"]
        if type(total) is not int:
            raise ValueError(f'Cannot read totalCents from "{total}": not a whole number (order {order["entityId"]})')
        if tenant == self.belgium and self.behavior.mode == "broken":
            self.behavior.count("failed")
            raise UnknownTenantException(f"Tenant {tenant} has no points table")
        database.execute("INSERT INTO points VALUES (?, ?)", (order["customerId"], total // 100))
        self.behavior.count("booked")


def read_orders(url: str, folder: Path, behavior: Behavior, integration: Integration) -> None:
    config, service = letters.load_config(), Loyalty(folder, behavior)
    subscription = Subscription(config["topic"], is_ordered=True)
    consumer = integration.consumer(config["group"], [subscription])
    consumer.run_redis(url, service.connect, service.book_points, member=MEMBER)


def create_groups(streams: redis.Redis) -> None:
    """Both begin at the end of their streams, after the history that the demo has loaded."""
    config = letters.load_config()
    for stream, group in ((config["topic"], config["group"]), (config["place"], "dead-letter-desk")):
        try:
            streams.xgroup_create(stream, group, id="$", mkstream=True)
        except redis.ResponseError as error:
            if "BUSYGROUP" not in str(error):
                raise


def print_counts(behavior: Behavior) -> None:
    while True:
        time.sleep(REPORT_EVERY_S)
        print(behavior.summarize() or "nothing to do")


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
    logging.getLogger("integration_registry").setLevel(logging.ERROR)  # the failures are on purpose
    streams = redis.Redis.from_url(url)
    Page.behavior = SharedBehavior("loyalty", MODES, streams)
    try:
        with (
            Registry(registry_url, os.environ["REGISTRY_TOKEN"], instance="loyalty-service-1") as registry,
            Server(int(port), Page) as server,
        ):
            threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
            create_groups(streams)
            integration = registry.integration(INTEGRATION, wait_s=5)
            threading.Thread(target=deliver_orders, args=(redis.Redis.from_url(url),), daemon=True).start()
            threading.Thread(target=print_counts, args=(Page.behavior,), daemon=True).start()
            print("ready")
            read_orders(url, Path(folder), Page.behavior, integration)
    except KeyboardInterrupt:
        return 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
