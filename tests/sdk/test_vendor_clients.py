"""The manual's lines for vendors' clients. The judge is what a provider receives from the library without the SDK."""

import asyncio
import re
import threading
from collections.abc import AsyncIterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager
from typing import Any

import anthropic
import openai
import pytest
import stripe
from integration_registry import OfflineRegistry
from sdk_contract.provider import Provider, Reply

from server.places import PROJECT

pytestmark = pytest.mark.long("sdks")

PAGES = "".join((PROJECT / "docs/services" / name).read_text("utf-8") for name in ("processes.md", "test.md"))
LIBRARIES = ("openai", "anthropic", "stripe")
ERRORS = (openai.APIError, anthropic.APIError, stripe.StripeError)
RETRY = {"max_retries": 2, "retry_on_statuses": [503], "delays_ms": [1]}
ERROR_BODY = b'{"error": {"message": "no"}}'
FINAL = {"x-should-retry": "false", "stripe-should-retry": "false"}
REPLIES = [
    Reply(headers={"Set-Cookie": "node=1"}),
    Reply(307, {"Location": "/moved"}, ERROR_BODY),
    Reply(402, body=ERROR_BODY),
    Reply(503, {"retry-after-ms": "1"}, ERROR_BODY),
    Reply(cut=True),
    Reply(headers=FINAL, truncate=True),
]


def find_example(words: str) -> str:
    examples: list[str] = re.findall(r"```python\n(.*?)```", PAGES, re.DOTALL)
    [example] = [example for example in examples if words in example]
    return example


def build_integration(mode: Any = "signed", **contract: object) -> Any:
    contracts = {"vendor-api": contract} if contract else {}
    return OfflineRegistry({"orders": {"contracts": contracts}}, mode=mode).integration("orders")


@asynccontextmanager
async def open_writer(
    library: str, face: str, url: str, integration: Any, retries: int | None = None
) -> AsyncIterator[Any]:
    """Yield a function that sends a POST. Without an integration, the SDK is removed from the manual's example."""
    example = find_example(f"import {library}")
    if retries is not None:
        option = "max_network_retries" if library == "stripe" else "max_retries"
        example = example.replace(", http_client=", f", {option}={retries}, http_client=")
    if integration is None:
        example = re.sub(r".*integration.*|, http_client=[^)]*", "", example)
    names: dict[str, Any] = {"integration": integration, "key": "none", "url": url}
    exec(example, names)
    client = names.get("async_client", names["client"]) if face == "async" else names["client"]

    async def write() -> object:
        if library == "stripe":
            create = client.v1.customers.create_async if face == "async" else client.v1.customers.create
            answer = create({"name": "Ada"})
        else:
            messages = client.messages if library == "anthropic" else client.chat.completions
            answer = messages.create(model="small", messages=[], max_tokens=1)
        return await answer if face == "async" else answer

    try:
        yield write
    finally:
        if library == "stripe":
            client._requestor._client.close()
            await client._requestor._client.close_async()
        else:
            names["client"].close()
            await names["async_client"].close()


def observe(library: str, face: str, provider: Provider, integration: Any, replies: list[Reply], **options: Any) -> Any:
    """Return the outcome of one call for each reply, and the requests that arrived."""

    async def list_outcomes() -> list[str]:
        outcomes = []
        async with open_writer(library, face, provider.url, integration, **options) as write:
            for reply in replies:
                provider.will(reply)
                try:
                    outcomes.append(type(await write()).__name__)
                except ERRORS as error:
                    outcomes.append(f"{type(error).__name__} from {type(error.__cause__)}")
        return outcomes

    provider.seen.clear()
    outcomes = asyncio.run(list_outcomes())
    ports = [request.port for request in provider.seen]
    requests = []
    for request in provider.seen:
        headers = request.headers | {"idempotency-key": "idempotency-key" in request.headers}
        requests.append((request.method, request.path, request.body, headers, ports.index(request.port)))
    return outcomes, requests


@pytest.fixture(autouse=True)
def without_telemetry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stripe, "enable_telemetry", False)


@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize("face", ["sync", "async"])
def test_nothing_changes_before_a_signature_or_in_off(library: str, face: str) -> None:
    unsigned, off = build_integration(), build_integration("off", retry=RETRY, timeouts={"total_ms": 1})
    with Provider() as provider:
        plain = observe(library, face, provider, None, REPLIES)
        assert observe(library, face, provider, unsigned, REPLIES) == plain
        assert observe(library, face, provider, off, REPLIES) == plain
    assert unsigned.outlet("vendor-api").line.report_counters(unserved=True)["calls"] >= len(REPLIES)


class GatheringProvider(Provider):
    """Answers only when all calls have arrived."""

    def __init__(self, call_count: int) -> None:
        super().__init__()
        self.barrier = threading.Barrier(call_count, timeout=30)

    def answer(self, request: Any) -> None:
        self.barrier.wait()
        super().answer(request)


@pytest.mark.parametrize("library", ["openai", "anthropic"])
def test_the_pool_stays_larger_than_that_of_httpx(library: str) -> None:
    async def write_together() -> None:
        async with open_writer(library, "async", provider.url, build_integration(), retries=0) as write:
            await asyncio.gather(*(write() for _ in range(110)))

    with GatheringProvider(110) as provider:
        asyncio.run(write_together())
    assert len(provider.seen) == 110


def test_each_thread_keeps_its_connection_to_stripe() -> None:
    def call_twice(_: int) -> None:
        names["client"].v1.customers.create()
        between_calls.wait()
        names["client"].v1.customers.create()
        names["http_client"].close()

    between_calls = threading.Barrier(15, timeout=30)
    with GatheringProvider(15) as provider, ThreadPoolExecutor(15) as pool:
        names: dict[str, Any] = {"integration": build_integration(), "key": "none", "url": provider.url}
        exec(find_example("import stripe"), names)
        list(pool.map(call_twice, range(15)))
    assert len({request.port for request in provider.seen}) == 15


@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize("face", ["sync", "async"])
def test_signed_settings_end_calls_with_the_vendors_errors(library: str, face: str) -> None:
    integration = build_integration(timeouts={"total_ms": 600}, circuit_breaker={"consecutive_failures": 1})
    with Provider() as provider:
        [late, rejected], requests = observe(library, face, provider, integration, [Reply(after_s=3)] * 2, retries=0)
    assert late.startswith("APIConnectionError" if library == "stripe" else "APITimeoutError")
    assert rejected.startswith("APIConnectionError") and len(requests) == 1


@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize(
    ("contract", "retries", "attempts", "warnings"),
    [
        ({"retry": RETRY, "idempotency_header": "Idempotency-Key"}, 0, 3, 0),
        ({"retry": RETRY, "idempotency_header": "Idempotency-Key"}, 1, 6, 1),
        ({"timeouts": {"total_ms": 30_000}}, 1, 2, 1),
        ({}, 1, 2, 0),
    ],
)
def test_a_vendors_own_retries_multiply_the_attempts_and_cause_a_warning(
    library: str,
    contract: dict[str, object],
    retries: int,
    attempts: int,
    warnings: int,
    caplog: pytest.LogCaptureFixture,
) -> None:
    with Provider() as provider:
        provider.default_reply = busy = Reply(503, body=ERROR_BODY)
        observe(library, "sync", provider, build_integration(**contract), [busy], retries=retries)
    assert (len(provider.seen), caplog.text.count("retries by itself")) == (attempts, warnings)


def test_the_example_for_mocks_runs() -> None:
    names: dict[str, Any] = {}
    exec(find_example("import responses"), names)
    assert names["integration"].outlet("payments-api").line.counters()["retries"] == 1
