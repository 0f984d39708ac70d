"""The provider of every contract in the demo. The panel can break its payments."""

import math
import random
import time
from collections.abc import Mapping

import redis

from registry.demo import switchboard
from registry.demo.services import LATENCY_SIGMA, PlainCalls, Traffic
from server.demo.page import Handler, Server

BREAKABLE = "orders-to-payments"
SLOW_S = 5


def create_provider(streams: redis.Redis, traffic_by_path: Mapping[str, Traffic | PlainCalls]) -> Server:
    """Return a server on a free port of the loopback interface, which answers GET /<integration> and /<host>."""

    class Provider(Handler):
        # Otherwise the body waits 40 ms for the acknowledgement of the headers.
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            path = self.path.strip("/")
            traffic = traffic_by_path.get(path)
            if traffic is None:
                self.answer(404, b'{"code": "NOT_FOUND"}')
                return
            mode = switchboard.get_mode(streams, "provider") if path == BREAKABLE else "well"
            latency_s = random.lognormvariate(math.log(traffic.median_ms / 1_000), LATENCY_SIGMA)
            time.sleep(SLOW_S if mode == "slow" else latency_s)
            if mode == "500" or random.random() < traffic.failure_share:  # noqa: S311 - a made-up failure
                self.answer(500, b'{"code": "INTERNAL_ERROR"}')
            else:
                self.answer(200, b"{}")

        def do_POST(self) -> None:
            self.close_connection = True
            self.answer(405, b'{"code": "METHOD_NOT_ALLOWED"}')

    return Server(0, Provider)
