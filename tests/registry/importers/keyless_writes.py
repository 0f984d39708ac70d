"""An API in which only some writes take an idempotency key."""

import json

import httpx
from integration_registry import OfflineRegistry

from registry.delivery.document import compile_settings
from registry.design import rules
from registry.design.record import documents

KEY, OTHER_KEY = "Idempotency-Key", "X-Idempotency-Token"
PAYOUTS = {"post /transfers": KEY, "post /cashouts": ""}
RETRY = {"max_retries": 3, "strategy": "fixed", "base_delay_ms": 1, "retry_on_statuses": [500]}


def describe(api, section="paths"):
    """`api` has the header that each operation declares."""
    paths: dict[str, dict[str, object]] = {}
    for call, header in api.items():
        method, path = call.split()
        parameters = [{"name": name, "in": "header"} for name in header.split()]
        paths.setdefault(path, {})[method] = {"parameters": parameters, "responses": {"200": {"description": "Paid"}}}
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Payouts", "version": "1"}, section: paths})


def list_repeated_calls(document, api):
    """Call each operation while the provider fails, and check the key of each write that arrives again."""
    record = documents.parse(document)
    assert [finding for finding in rules.check(record) if finding.code.startswith("operation-policy")] == []
    name = document["contracts"][0]["name"]
    record = documents.replace_value(record, f"contracts[{name}].policy.retry", RETRY)
    integration = OfflineRegistry({"payouts": compile_settings(record, "production")}).integration("payouts")
    requests, repeated = [], []

    def fail(request):
        requests.append(request)
        return httpx.Response(500)

    with integration.http(name, base_url="http://127.0.0.1", transport=httpx.MockTransport(fail)) as client:
        for call, header in api.items():
            method, path = call.split()
            requests.clear()
            client.request(method, path.replace("{id}", "7"))
            if len(requests) > 1:
                assert method == "get" or header in requests[1].headers, f"{call} was sent {len(requests)} times"
                repeated.append(call)
    return repeated
