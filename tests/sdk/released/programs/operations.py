"""Prints the read timeout in seconds and the number of attempts for each call in contracts.json."""

import json
from pathlib import Path

import httpx
from integration_registry import OfflineRegistry

timeouts: list[float] = []


def fail(request):
    timeouts.append(request.extensions["timeout"]["read"])
    return httpx.Response(500)


for contract in json.loads(Path("contracts.json").read_text()):
    integration = OfflineRegistry({"orders": contract["settings"]}, mode="signed").integration("orders")
    transport = httpx.MockTransport(fail)
    with integration.http("api", base_url=contract["base_url"], transport=transport, timeout=None) as client:
        for method, url in contract["calls"]:
            timeouts.clear()
            client.request(method, url)
            print(round(timeouts[0]), len(timeouts))
