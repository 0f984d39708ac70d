"""A provider that answers with what it has received, and fails as the path says."""

import gzip
import json
import time
from collections import Counter

from sdk_contract.serving import Handler, Serving

STATUSES = {"failing": 500, "missing": 404}
RANDOM_HEADERS = ("idempotency-key", "traceparent", "x-request-id")


class Echo(Serving):
    def __init__(self) -> None:
        super().__init__()
        self._counts: Counter[str] = Counter()

    def answer(self, request: Handler) -> None:
        self._counts[request.path] += 1
        body = json.dumps(self._describe(request)).encode()
        match request.path.partition("?")[0].rpartition("/")[2]:
            case "flaky" if self._counts[request.path] == 1:
                request.send(500, body)
            case "moved":
                request.send(307, b"", {"Location": "/v1/target"})
            case "zipped":
                request.send(200, gzip.compress(body), {"Content-Encoding": "gzip"})
            case "not-zipped":
                request.send(200, body, {"Content-Encoding": "gzip"})
            case "dropped":
                request.close_connection = True
            case "garbled":
                request.wfile.write(b"no HTTP\r\n\r\n")
                request.close_connection = True
            case "cut":
                request.send(200, body[:5], {"Content-Length": str(len(body))})
                request.close_connection = True
            case "paused":
                request.send(200, b"", {"Content-Length": str(len(body))})
                time.sleep(1.5)
                request.wfile.write(body)
            case "slow":
                time.sleep(1.5)
                request.send(200, body)
            case name:
                request.send(STATUSES.get(name, 200), body)

    def _describe(self, request: Handler) -> dict[str, object]:
        return {
            "request": f"{request.command} {request.path.replace(self.url, 'through the proxy ')}",
            "attempt": self._counts[request.path],
            "body": request.read_body().decode("latin-1"),
            "length": request.headers.get("Content-Length"),
            "type": request.headers.get("Content-Type"),
            "login": request.headers.get("Authorization"),
            "added": [name for name in RANDOM_HEADERS if name in request.headers],
        }
