"""A provider that never finishes an answer by itself, and so sees which connections its callers still hold."""

import select
import time
from collections import Counter, defaultdict

from sdk_contract.serving import Handler, Serving

LIMIT_MS = 1_000
PATIENCE_S = 8
OK, BUSY = b"HTTP/1.1 200 OK\r\n", b"HTTP/1.1 503 Busy\r\n"
MOVED = b"HTTP/1.1 302 Found\r\nLocation: silent\r\n"
LONG_BODY, CHUNK = b"Content-Length: 1000000\r\n\r\na", b"1\r\na\r\n"
CHUNKED_BODY = b"Transfer-Encoding: chunked\r\n\r\n" + CHUNK
ENDLESS_ANSWERS = {
    # The beginning, and what follows five times a second.
    "silent": (b"", b""),
    "dripping-headers": (OK + b"X-Slow: ", b"a"),
    "stalled-body": (OK + LONG_BODY, b""),
    "stalled-chunks": (OK + CHUNKED_BODY, b""),
    "dripping-body": (OK + LONG_BODY, b"a"),
    "dripping-chunks": (OK + CHUNKED_BODY, CHUNK),
    "stalled-error": (BUSY + LONG_BODY, b""),
    "dripping-error": (BUSY + CHUNKED_BODY, CHUNK),
    "stalled-redirect": (MOVED + LONG_BODY, b""),
}
FAULTS = (*ENDLESS_ANSWERS, "late-body", "late-headers", "redirect-to-silence")


class HoldingProvider(Serving):
    """`/CASE/FAULT` plays a fault until `/CASE/recover` is called, which first waits for the case's connections."""

    def __init__(self) -> None:
        super().__init__()
        self.faults: Counter[str] = Counter()
        self.left_open: dict[str, int] = {}
        self._open: dict[str, set[Handler]] = defaultdict(set)

    def answer(self, request: Handler) -> None:
        request.read_body()
        _, case, fault = request.path.split("/")
        if fault == "recover":
            deadline = time.monotonic() + PATIENCE_S
            while self._open[case] and time.monotonic() < deadline:
                time.sleep(0.1)
            self.left_open[case] = len(self._open[case])
        if case in self.left_open:
            request.send(200, b"ok")
            return
        self.faults[case] += 1
        self._open[case].add(request)
        try:
            _play(fault, request)
        finally:
            self._open[case].remove(request)


def _play(fault: str, request: Handler) -> None:
    if fault == "redirect-to-silence":
        request.send(302, headers={"Location": "silent"})
    elif fault in ENDLESS_ANSWERS:
        beginning, drop = ENDLESS_ANSWERS[fault]
        request.close_connection = True
        request.wfile.write(beginning)
        closing = select.poll()
        closing.register(request.connection, select.POLLIN)
        while not closing.poll(200):
            request.wfile.write(drop)
    else:
        answer = OK + b"Content-Length: 2\r\n\r\nok"
        pause_at = -1 if fault == "late-body" else 0
        request.wfile.write(answer[:pause_at])
        time.sleep(2 * LIMIT_MS / 1_000)
        request.wfile.write(answer[pause_at:])
