"""Prints the microseconds of a bare call and of a wrapped one, for each round."""

import json
import sys
import time

import httpx
from integration_registry import OfflineRegistry, spans

CALLS = 500


def measure_microseconds(client: httpx.Client, path: str) -> float:
    before = time.process_time()
    for _ in range(CALLS):
        client.post(path, content=b"{}", headers={"Content-Type": "application/json"}).raise_for_status()
    return (time.process_time() - before) * 1e6 / CALLS


def main(settings: str, endpoint: str, path: str, provider: str, rounds: str) -> None:
    spans.IS_INSTALLED = False
    in_memory = httpx.MockTransport(lambda _: httpx.Response(200, stream=httpx.ByteStream(b"{}")))
    transport = in_memory if provider == "memory" else None
    bare = httpx.Client(base_url=endpoint, transport=transport, trust_env=False)
    wrapped = OfflineRegistry({"orders": json.loads(settings)}).integration("orders").http("api", transport=transport)
    for _ in range(int(rounds)):
        print(measure_microseconds(bare, path), measure_microseconds(wrapped, path))


if __name__ == "__main__":
    main(*sys.argv[1:])
