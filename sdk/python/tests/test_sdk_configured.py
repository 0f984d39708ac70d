"""One signed setting changes nothing else about a configured client. The judge is the same client without the SDK."""

import socket
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import product

import aiohttp
import httpx
import pytest
from configured_clients import CLIENTS, USER, PlayingProvider
from integration_registry import OfflineRegistry

LIMIT_MS = 1_200
LATE_S = 1.5
RETRY = {"max_retries": 1, "delays_ms": [0], "retry_on_statuses": [429, 503]}
NEVER = {"method": "POST", "path": "/refunds", "idempotent": False, "retry": RETRY}
SETTINGS: dict[str, dict[str, object]] = {
    "nothing": {},
    "a short total": {"timeouts": {"total_ms": LIMIT_MS}},
    "a long total": {"timeouts": {"total_ms": 30_000}},
    "read": {"timeouts": {"read_ms": 30_000}},
    "connect": {"timeouts": {"connect_ms": 30_000}},
    "attempt": {"retry": {"attempt_timeout_ms": 30_000}},
    "retries": {"retry": RETRY},
    "never repeat": {"retry": RETRY, "idempotency_header": "Idempotency-Key", "operations": [NEVER]},
    "breaker": {"circuit_breaker": {"minimum_calls": 100}},
    "limit": {"rate_limit": {"burst_per_second": 100, "burst_action": "wait"}},
}
# What the client has of its own, the method, and what the provider plays.
SITUATIONS = [
    *product(["nothing"], ["POST"], ["fine", "busy", "accepted", "wandering", "silent", "stalled"]),
    *product(["timeout"], ["POST"], ["silent", "stalled"]),
    *product(["retries"], ["GET"], ["busy", "later", "silent", "refused"]),
]


@dataclass
class Observation:
    status: int | None
    writes: int
    strangers: list[str]
    seconds: float


def observe(provider, client, situation, setting=None):
    own, method, play = situation
    integration = None
    if setting:
        contract = {"endpoint": f"{provider.url}/v1", **SETTINGS[setting]}
        integration = OfflineRegistry({"orders": {"contracts": {"api": contract}}}).integration("orders")
    USER.set(user := uuid.uuid4().hex)
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        base_url = f"http://127.0.0.1:{unused.getsockname()[1]}" if play == "refused" else provider.url
        started_at = time.monotonic()
        try:
            status = CLIENTS[client](integration, own, method, base_url, f"/v1/refunds?play={play}&call={user}")
        except OSError, httpx.TransportError, aiohttp.ClientError:
            status = None
    received = provider.received[user]
    strangers = [name for _, name in received if name != user]
    return Observation(status, received.count(("POST", user)), strangers, time.monotonic() - started_at)


def is_right(live, plain, situation, setting):
    if live.strangers or live.writes != plain.writes:
        return False
    if setting == "a short total" and plain.seconds > LIMIT_MS / 1_000:
        return live.seconds < LIMIT_MS / 1_000 + LATE_S
    if setting in ("retries", "never repeat") and situation[1] == "GET":
        return True  # reads are now repeated, as signed
    return live.status == plain.status and live.seconds < plain.seconds + LATE_S


def list_differences(clients, settings):
    with PlayingProvider() as provider, ThreadPoolExecutor(150) as pool:
        runs = {}
        for client, situation, setting in product(clients, SITUATIONS, [None, *settings]):
            runs[client, situation, setting] = pool.submit(observe, provider, client, situation, setting)
            time.sleep(0.04)  # calls that all start at once would spend their time waiting for the processor
    differences = []
    for client, situation, setting in product(clients, SITUATIONS, settings):
        live, plain = runs[client, situation, setting].result(), runs[client, situation, None].result()
        if not is_right(live, plain, situation, setting):
            differences.append(f"{client}, {situation}, {setting}: {live}, but plain: {plain}")
    return "\n".join(differences)


@pytest.mark.long("sdks")
def test_a_total_and_a_forbidden_repeat_hold_for_configured_clients():
    differences = list_differences(CLIENTS, ["a short total", "never repeat"])
    assert not differences, differences


@pytest.mark.long("sdks")
def test_each_setting_changes_nothing_else_about_configured_clients():
    differences = list_differences(CLIENTS, SETTINGS)
    assert not differences, differences
