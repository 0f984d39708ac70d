"""A proxy for a broker connection that fails exactly at a critical moment."""

import select
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from urllib.parse import urlsplit


class Port:
    """A listening port on the loopback interface. Subclasses handle the connections."""

    def __init__(self) -> None:
        self.server = socket.create_server(("127.0.0.1", 0))
        self.number: int = self.server.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                near, _ = self.server.accept()
                threading.Thread(target=self._carry, args=(near,), daemon=True).start()

    def _carry(self, near: socket.socket) -> None:
        raise NotImplementedError

    def close(self) -> None:
        self.server.close()


class FailingProxy(Port):
    """A port that forwards to a broker. Once the client has sent `mark`, the broker's responses are dropped.

    The first `answers` responses are still forwarded. Then the connection is closed, or stays open without a response.
    """

    def __init__(self, behind: str, mark: bytes, *, answers: int, cuts: bool) -> None:
        parts = urlsplit(behind)
        self.far = (parts.hostname or "", parts.port or 0)
        self.mark, self.answers, self.cuts = mark, answers, cuts
        super().__init__()
        self.url = behind.replace(f":{parts.port}", f":{self.number}")

    def _carry(self, near: socket.socket) -> None:
        last, is_seen, remaining = b"", False, self.answers
        with near, socket.create_connection(self.far) as far, suppress(OSError):
            while True:
                for ready in select.select([near, far], [], [])[0]:
                    if not (data := ready.recv(65_536)):
                        return
                    if ready is near:
                        last = (last + data)[-65_536:]
                        is_seen = is_seen or self.mark in last
                        far.sendall(data)
                    elif not is_seen or remaining:
                        remaining -= is_seen
                        near.sendall(data)
                    if ready is far and is_seen and not remaining and self.cuts:
                        return


@contextmanager
def run_failing_proxy(behind: str, mark: bytes, *, answers: int = 0, cuts: bool = False) -> Iterator[str]:
    """Yield the URL of such a port."""
    proxy = FailingProxy(behind, mark, answers=answers, cuts=cuts)
    try:
        yield proxy.url
    finally:
        proxy.close()
