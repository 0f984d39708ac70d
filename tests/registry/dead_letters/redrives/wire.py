"""A proxy for a Valkey connection that fails exactly at a critical moment."""

import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from urllib.parse import parse_qsl, urlsplit

from tests.registry.dead_letters.brokers.lines import Port

COMMAND = b"NOMKSTREAM\r\n$1\r\n*"
"""The part of an XADD that adds an entry."""


class ValkeyProxy(Port):
    """A port that forwards to Valkey. While `swallows` is set, requests arrive but their responses are dropped."""

    def __init__(self, behind: str) -> None:
        self.path = urlsplit(behind).path
        database = dict(parse_qsl(urlsplit(behind).query)).get("db", "0")
        self.swallows = False
        super().__init__()
        self.url = f"redis://127.0.0.1:{self.number}/{database}"

    def _carry(self, near: socket.socket) -> None:
        with near, socket.socket(socket.AF_UNIX) as far, suppress(OSError):
            far.connect(self.path)
            while request := near.recv(65_536):
                far.sendall(request)
                response = far.recv(65_536)
                if self.swallows and COMMAND in request:
                    return
                near.sendall(response)


@contextmanager
def run_proxy(behind: str) -> Iterator[ValkeyProxy]:
    proxy = ValkeyProxy(behind)
    try:
        yield proxy
    finally:
        proxy.close()
