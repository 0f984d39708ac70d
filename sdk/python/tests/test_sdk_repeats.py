"""requests, aiohttp and gRPC repeat what the table in sdk/contract says. The contract suite covers httpx."""

import asyncio
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import grpc
import pytest
from configured_clients import CLIENTS, USER, PlayingProvider
from integration_registry import OfflineRegistry
from integration_registry.for_grpc import async_interceptors, intercept
from sdk_contract.repeats import FailedCall, list_failed_calls

RETRY = {"max_retries": 1, "delays_ms": [1], "retry_on_statuses": [429, 500, 503], "retry_on_network_errors": True}
PATH = "/shop.Refunds/Create"
CODES = {"429": "RESOURCE_EXHAUSTED", "status": "INTERNAL", "timeout": "DEADLINE_EXCEEDED"}
GRPC_WAYS = ["blocking", "future", "aio"]


def open_integration(call):
    contract = {
        "idempotent": call.contract,
        "idempotency_header": "Idempotency-Key" if call.key else None,
        "operations": [{"path": PATH, "idempotent": call.operation, "retry": RETRY}],
    }
    return OfflineRegistry({"orders": {"contracts": {"api": contract}}}).integration("orders")


@pytest.mark.long("sdks")
@pytest.mark.parametrize("client", ["requests", "aiohttp"])
def test_sessions_repeat_what_the_table_says(client):
    plays = {("429", False): "limited", ("status", False): "busy", ("429", True): "accepted"}
    calls = [call for call in list_failed_calls(protocol=["http"]) if (call.failure, call.redirected) in plays]
    with PlayingProvider() as provider:
        for call in calls:
            USER.set(user := uuid.uuid4().hex)
            path = f"{PATH}?play={plays[call.failure, call.redirected]}&call={user}"
            CLIENTS[client](open_integration(call), "nothing", call.method, provider.url, path)
            sent = provider.received[user].count((call.method, user))
            if not call.redirected:
                assert sent == 1 + call.is_repeated, call
            elif call.method not in ("GET", "HEAD"):
                assert sent == 1, call


@pytest.fixture
def grpc_provider():
    """Yields the address of a server that fails with the code in the request, and the users that it has seen."""
    users = []

    def fail(request, context):
        users.append(dict(context.invocation_metadata())["user"])
        context.abort(grpc.StatusCode[request.decode()], "no")

    methods = {"Create": grpc.unary_unary_rpc_method_handler(fail)}
    server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("shop.Refunds", methods)])
    address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    server.start()
    yield address, users
    server.stop(0).wait()


class UserInterceptor(grpc.UnaryUnaryClientInterceptor):  # type: ignore[misc]
    def intercept_unary_unary(self, continuation, details, request):
        return continuation(details._replace(metadata=[*details.metadata, ("user", USER.get())]), request)


class AsyncUserInterceptor(grpc.aio.UnaryUnaryClientInterceptor):  # type: ignore[misc]
    async def intercept_unary_unary(self, continuation, details, request):
        details.metadata.add("user", USER.get())
        return await continuation(details, request)


def call_grpc(way, integration, address, code="INTERNAL", metadata=()):
    async def call_async():
        interceptors = [*async_interceptors(integration, "api"), AsyncUserInterceptor()]
        async with grpc.aio.insecure_channel(address, interceptors=interceptors) as channel:
            await channel.unary_unary(PATH)(code.encode(), metadata=metadata)

    if way == "aio":
        return asyncio.run(call_async())
    with grpc.intercept_channel(grpc.insecure_channel(address), UserInterceptor()) as channel:
        method = intercept(channel, integration, "api").unary_unary(PATH)
        if way == "future":
            return method.future(code.encode(), metadata=metadata).result()
        return method(code.encode(), metadata=metadata)


@pytest.mark.long("sdks")
@pytest.mark.parametrize("way", GRPC_WAYS)
def test_grpc_repeats_what_the_table_says_in_the_callers_context(way, grpc_provider):
    address, users = grpc_provider
    for call in list_failed_calls(protocol=["grpc"]):
        users.clear()
        USER.set(user := uuid.uuid4().hex)
        with suppress(grpc.RpcError):
            call_grpc(way, open_integration(call), address, CODES.get(call.failure, "UNAVAILABLE"))
        assert users == [user] * (1 + call.is_repeated), call


def test_grpc_takes_an_empty_key_for_none(grpc_provider):
    address, users = grpc_provider
    call = FailedCall("grpc", "POST", contract=None, operation=None, key=True, failure="status", redirected=False)
    USER.set("ann")
    with suppress(grpc.RpcError):
        call_grpc("blocking", open_integration(call), address, metadata=[("idempotency-key", "")])
    assert users == ["ann"]


@pytest.mark.parametrize("client", [*CLIENTS, *GRPC_WAYS])
def test_each_client_sends_and_counts_a_call_whose_contract_is_gone(client, grpc_provider, provider):
    registry = OfflineRegistry({"orders": {"contracts": {"api": {}}}})
    integration = registry.integration("orders")
    registry.change("orders", {"contracts": {"renamed": {}}})
    USER.set("ann")
    provider.will(500)
    if client in CLIENTS:
        assert CLIENTS[client](integration, "nothing", "GET", provider.url, "/refunds") == 500
    else:
        with pytest.raises(grpc.RpcError, match="INTERNAL"):
            call_grpc(client, integration, grpc_provider[0])
    counters = integration.report()["counters"]["api"]
    assert (counters["calls"], counters["failures"]) == (1, 1)


def test_unknown_contracts_keep_a_report_within_its_limits():
    names = ["x" * 101, *map(str, range(60)), "api"]
    registry = OfflineRegistry({"orders": {"contracts": {name: {} for name in names}}})
    integration = registry.integration("orders")
    registry.change("orders", {"contracts": {"api": {}}})
    for name in names:
        integration.outlet(name)
    assert list(integration.report()["counters"]) == ["api", *map(str, range(49))]
