"""Generates contracts whose paths end alike, and calls of which the meant operation is known."""

import random
from dataclasses import dataclass
from itertools import product
from typing import Any

from registry.delivery.document import compile_settings
from registry.design.record.documents import parse

READ_S, RETRIES = 100, 2
SIGNED, INTERNAL = "https://api.example", "http://internal.example"
ADDRESSES = [
    # The signed endpoint, the client's base URL, and what stands before an operation's path.
    *product([SIGNED, f"{SIGNED}/v1", None], [INTERNAL], [INTERNAL, f"{INTERNAL}/v1", f"{INTERNAL}/gateway/shop"]),
    *product([SIGNED, f"{SIGNED}/v1"], [f"{INTERNAL}/gateway"], [f"{INTERNAL}/gateway", f"{INTERNAL}/gateway/v1"]),
    (SIGNED, f"{INTERNAL}/orders", f"{INTERNAL}/orders"),
    (SIGNED, f"{INTERNAL}/orders", INTERNAL),
    (SIGNED, SIGNED, SIGNED),
    (f"{SIGNED}/v1", SIGNED, f"{SIGNED}/v1"),
]


@dataclass(frozen=True)
class Operation:
    method: str
    path: str
    is_listed: bool
    read_s: int = READ_S
    retries: int = RETRIES
    idempotent: bool | None = None

    def fits(self, segments: list[str]) -> bool:
        own = self.path.split("/")[1:]
        return len(own) == len(segments) and all(own[index] in ("{id}", text) for index, text in enumerate(segments))


@dataclass(frozen=True)
class Call:
    meant: Operation
    url: str
    base_url: str
    endpoint: str | None
    has_rival: bool
    """Whether another listed operation explains the URL as well, so that no client can know which is meant."""


def generate_operations(chance: random.Random) -> list[Operation]:
    paths = set()
    for _ in range(4):
        segments = chance.choices(["orders", "reports", "status", "items", "{id}"], k=3)
        paths |= {"/" + "/".join(segments[start:]) for start in chance.sample(range(3), 2)}
    operations = []
    for number, (path, method) in enumerate(product(sorted(paths), ["GET", chance.choice(["PUT", "POST"])])):
        if chance.random() < 0.4:
            idempotent = None if method == "GET" else chance.choice([None, True, False])
            operations.append(Operation(method, path, True, 10 + number, chance.randrange(4), idempotent))
        else:
            operations.append(Operation(method, path, chance.random() < 0.7))
    return operations


def serve(operations: list[Operation], endpoint: str | None) -> dict[str, Any]:
    rows, policies = [], []
    for number, operation in enumerate(operations):
        name = f"operation-{number}"
        rows.append({"name": name, "method": operation.method, "path": operation.path})
        if operation.read_s != READ_S:
            own = {"timeouts": {"read_ms": operation.read_s * 1_000}, "retry": {"max_retries": operation.retries}}
            policies.append({"operation": name, "idempotent": operation.idempotent, **own})
    retry = {"max_retries": RETRIES, "strategy": "explicit", "delays_ms": [0], "retry_on_statuses": [500]}
    policy = {"timeouts": {"read_ms": READ_S * 1_000}, "retry": retry, "operations": policies}
    urls = [{"environment": "production", "url": endpoint}] if endpoint else []
    contract = {"name": "api", "protocol": "rest", "base_urls": urls, "operations": rows, "policy": policy}
    return compile_settings(parse({"contracts": [contract]}), "production")


def has_rival(meant: Operation, listed: list[Operation], url: str, base_url: str, root: str) -> bool:
    others = [other for other in listed if other.method == meant.method and other != meant]
    segments = url.split("/")[3:]
    if meant.is_listed and base_url == root:
        return False
    endings = [segments[start:] for start in range(len(segments))]
    if meant.is_listed and meant.path.replace("/{id}", ""):
        endings = [ending for ending in endings if len(ending) > meant.path.count("/")]
    if f"{url}/".startswith(f"{base_url}/"):
        endings.append(url.removeprefix(base_url).split("/")[1:])
    return any(other.fits(ending) for other, ending in product(others, endings))


def generate_calls(seeds: range) -> tuple[list[dict[str, Any]], list[Call]]:
    """Return what the programs read, and its calls in the same order."""
    contracts, calls = [], []
    for seed, (endpoint, base_url, root) in product(seeds, ADDRESSES):
        operations = generate_operations(random.Random(seed))
        listed = [operation for operation in operations if operation.is_listed]
        requests = []
        for meant in operations:
            segments = meant.path.split("/")[1:]
            if not meant.is_listed and any(other.method == meant.method and other.fits(segments) for other in listed):
                continue  # by the record, it is a call of that operation
            url = root + meant.path.replace("{id}", "7")
            requests.append([meant.method, url])
            calls.append(Call(meant, url, base_url, endpoint, has_rival(meant, listed, url, base_url, root)))
        contracts.append({"settings": serve(listed, endpoint), "base_url": base_url, "calls": requests})
    return contracts, calls
