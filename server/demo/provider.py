"""The provider of every contract in the demo. Its payments can be broken, on its own page or on the demo's panel."""

import contextlib
import json
import math
import random
import socket
import struct
import sys
import time
import uuid
from collections.abc import Mapping
from typing import ClassVar

import redis

from registry.demo.services import LATENCY_SIGMA, PlainCalls, Traffic
from server.demo.page import Behavior, Handler, Server, SharedBehavior

MODES = {
    "well": "answers as it should",
    "500": "answers 500: retried, then the breaker opens",
    "503": "answers 503: the error table says fail fast",
    "slow": "answers after five seconds: times out",
    "429": "answers 429 with Retry-After: 2",
    "cut": "cuts each connection",
    "half": "fails every second call",
}
REQUESTS = "asked"
BREAKABLE = "orders-to-payments"
SLOW_S = 5


class Provider(Handler):
    """Serves the page, and the API under /v1/."""

    TITLE = "Payment service of the demo"
    behavior = Behavior("provider", MODES)
    traffic_by_name: ClassVar[Mapping[str, Traffic | PlainCalls]] = {}
    """The made-up latency and failures of /v1/<integration> and /v1/<host>. Any other call is a payment."""
    # Otherwise the body waits 40 ms for the acknowledgement of the headers.
    disable_nagle_algorithm = True

    def answer_call(self) -> None:
        if not self.path.startswith("/v1/"):
            super().answer_call()
            return
        name = self.path.removeprefix("/v1/")
        traffic = self.traffic_by_name.get(name)
        mode = self.pick_mode() if traffic is None or name == BREAKABLE else "well"
        if mode == "slow":
            time.sleep(SLOW_S)
        elif traffic:
            time.sleep(random.lognormvariate(math.log(traffic.median_ms / 1_000), LATENCY_SIGMA))
        if traffic and random.random() < traffic.failure_share:  # noqa: S311 - a made-up failure
            mode = "500"
        self.answer_in_mode(mode, is_payment=traffic is None)

    def answer_in_mode(self, mode: str, *, is_payment: bool) -> None:
        if mode == "cut":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
            self.connection.close()
        elif mode in ("500", "503"):
            self.answer(int(mode), json.dumps({"code": "INTERNAL_ERROR" if mode == "500" else "UNAVAILABLE"}).encode())
        elif mode == "429":
            self.answer(429, b'{"code": "RATE_LIMITED"}', extra_headers={"Retry-After": "2"})
        elif is_payment:
            payment = {"paymentId": f"pay_{uuid.uuid4().hex[:12]}", "requestId": self.headers.get("X-Request-ID")}
            self.answer(201, json.dumps({**payment, "state": "authorised"}).encode())
        else:
            self.answer(200, b"{}")

    def pick_mode(self) -> str:
        request_count = self.behavior.count(REQUESTS)
        mode = self.behavior.mode
        if mode == "half":
            return "500" if request_count % 2 else "well"
        return mode


def create_server(streams: redis.Redis, made_up_traffic: Mapping[str, Traffic | PlainCalls]) -> Server:
    """Return a provider on a free port, which follows the demo's panel instead of a page of its own."""

    class SwitchedProvider(Provider):
        has_page = False
        behavior = SharedBehavior("provider", MODES, streams)
        traffic_by_name = made_up_traffic

    return Server(0, SwitchedProvider)


def main() -> None:
    with Server(int(sys.argv[1]), Provider) as server, contextlib.suppress(KeyboardInterrupt):
        print("ready", flush=True)
        server.serve_forever(0.1)


if __name__ == "__main__":
    main()
