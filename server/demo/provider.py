"""The payment provider of the demo, with a page for breaking and fixing it. Uses only the standard library."""

import json
import socket
import struct
import sys
import time
import uuid

from server.demo.page import Behavior, Handler, Server, get_port_argument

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


class Provider(Handler):
    """Serves the page, and the API under /v1/."""

    TITLE = "Payment service of the demo"
    behaviour = Behavior("provider", MODES)

    def do_GET(self) -> None:
        if self.path.startswith("/v1/"):
            self.pay()
        else:
            super().do_GET()

    def do_POST(self) -> None:
        if self.path.startswith("/v1/"):
            self.rfile.read(min(int(self.headers.get("Content-Length") or 0), 100_000))
            self.pay()
        else:
            super().do_POST()

    def pay(self) -> None:
        mode = self.pick_mode()
        if mode == "slow":
            time.sleep(5)
        if mode == "cut":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
            self.connection.close()
        elif mode in ("500", "503"):
            self.answer(int(mode), json.dumps({"code": "INTERNAL_ERROR" if mode == "500" else "UNAVAILABLE"}).encode())
        elif mode == "429":
            self.answer(429, b'{"code": "RATE_LIMITED"}', extra_headers={"Retry-After": "2"})
        else:
            payment = {"paymentId": f"pay_{uuid.uuid4().hex[:12]}", "requestId": self.headers.get("X-Request-ID")}
            self.answer(201, json.dumps({**payment, "state": "authorised"}).encode())

    def pick_mode(self) -> str:
        request_count = self.behaviour.count(REQUESTS)
        if self.behaviour.mode == "half":
            return "500" if request_count % 2 else "well"
        return self.behaviour.mode


def main() -> int:
    with Server(get_port_argument(), Provider) as server:
        print(json.dumps({"provider": "ready"}), flush=True)
        try:
            server.serve_forever(0.1)
        except KeyboardInterrupt:
            return 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
