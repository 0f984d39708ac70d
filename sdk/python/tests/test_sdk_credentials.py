"""Who gets the provider's credentials, and how often they are fetched."""

import asyncio
from collections.abc import Callable

import anyio
import httpx
import pytest
from conftest import Call
from integration_registry import BearerToken, Integration, OutOfTime
from sdk_contract.provider import Provider, Reply

Obeying = Callable[..., Integration]


def test_a_key_in_another_header_does_not_follow_a_redirect(
    make_integration: Obeying, call: Call, provider: Provider
) -> None:
    key = BearerToken(lambda: "secret", header="X-API-Key", scheme="")
    with Provider() as other:
        provider.will(Reply(307, {"Location": other.url}))
        response = call(make_integration(), "POST", credentials=key, content=b"order", follow_redirects=True)
    assert [hop.status_code for hop in response.history] == [307]
    assert provider.seen[0].headers["x-api-key"] == "secret"
    assert [(request.headers.get("x-api-key"), request.body) for request in other.seen] == [(None, b"order")]


def test_without_an_endpoint_only_the_callers_url_gets_the_token(make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(endpoint=None)
    with Provider() as other, integration.http("payments-api", credentials=BearerToken(lambda: "secret")) as client:
        provider.will(Reply(302, {"Location": other.url}))
        next_request = client.get(provider.url).next_request
        assert next_request
        client.send(next_request)
    assert provider.seen[0].headers["authorization"] == "Bearer secret"
    assert "authorization" not in other.seen[0].headers


def test_concurrent_calls_share_one_token_in_each_event_loop(make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration()
    tokens: list[str] = []

    async def fetch_token() -> str:
        tokens.append(f"token-{len(tokens)}")
        await anyio.sleep(0.05)
        return tokens[-1]

    async def call_together(credentials: BearerToken) -> set[int]:
        async with integration.async_http("payments-api", credentials=credentials) as client:
            responses = await asyncio.gather(*(client.get("/") for _ in range(10)))
        return {response.status_code for response in responses}

    credentials = BearerToken(fetch_token)
    for valid_token in ("token-0", "token-1"):
        provider.tokens = {valid_token}
        assert asyncio.run(call_together(credentials)) == {200}
    assert tokens == ["token-0", "token-1"]


def test_a_token_that_never_arrives_fails_the_call_in_time(make_integration: Obeying) -> None:
    integration = make_integration(timeouts={"total_ms": 100})

    async def fetch_token() -> str:
        await anyio.sleep(20)
        return "late"

    async def call_once() -> httpx.Response:
        async with integration.async_http("payments-api", credentials=BearerToken(fetch_token)) as client:
            return await client.get("/")

    with pytest.raises(OutOfTime, match="the credentials didn't arrive"):
        asyncio.run(call_once())
    counters = integration.report()["counters"]["payments-api"]
    assert (counters["calls"], counters["failures"]) == (1, 1)


@pytest.mark.parametrize(("ended_by", "requests"), [("the total time", 3), ("asyncio", 5), ("anyio", 5)])
def test_a_token_endpoint_that_hangs_is_paused_unless_callers_cancel(
    make_integration: Obeying, ended_by: str, requests: int
) -> None:
    integration = make_integration(timeouts={"total_ms": 50 if ended_by == "the total time" else 20_000})
    asked: list[None] = []

    async def fetch_token() -> str:
        asked.append(None)
        await anyio.sleep(20)
        return "late"

    async def call_five_times() -> None:
        async with integration.async_http("payments-api", credentials=BearerToken(fetch_token)) as client:
            for _ in range(5):
                if ended_by == "asyncio":
                    with pytest.raises(TimeoutError):
                        await asyncio.wait_for(client.get("/"), 0.05)
                elif ended_by == "anyio":
                    with pytest.raises(TimeoutError), anyio.fail_after(0.05):
                        await client.get("/")
                else:
                    with pytest.raises(OutOfTime, match="the credentials didn't arrive"):
                        await client.get("/")

    asyncio.run(call_five_times())
    assert len(asked) == requests


def test_paused_calls_get_the_same_error_with_a_traceback_that_does_not_grow() -> None:
    def fetch_token() -> str:
        raise ConnectionError

    credentials, raised = BearerToken(fetch_token), []
    for _ in range(10):
        with pytest.raises(ConnectionError) as failure:
            credentials.apply(httpx.Request("GET", "http://payments.test"))
        raised.append((failure.value, len(failure.traceback)))
    assert raised[3][0] is raised[2][0] is not raised[1][0]
    assert raised[3:] == [raised[3]] * 7
