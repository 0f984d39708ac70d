"""calls.py SETTINGS [as-0.3.0]: prints what each call returns, or every class that catches its error."""

import asyncio
import io
import json
import sys
from functools import partial
from typing import Any

import aiohttp
from integration_registry import BearerToken, OfflineRegistry
from integration_registry.for_aiohttp import open_session
from integration_registry.for_requests import LiveSession

SETTINGS = json.loads(sys.argv[1])
AIOHTTP_OPTIONS: dict[str, Any] = {}
REQUESTS_OPTIONS: dict[str, Any] = {}
if "as-0.3.0" in sys.argv:
    AIOHTTP_OPTIONS["keep_base_path"] = False
    REQUESTS_OPTIONS["decode_raw"] = True
ANSWERS = ("flaky", "failing", "missing", "moved", "zipped", "not-zipped", "dropped", "garbled", "cut")
PATHS = ("payments", "/health", "/v1/payments", "/v2/payments", "../up", "a%2Fb", "a b", "é", "")
BODIES = {
    "bytes": lambda: b"abc",
    "text": lambda: "Zoë",
    "a file": lambda: io.BytesIO(b"abc"),
    "a generator": lambda: iter([b"a", b"", b"bc"]),
    "an empty generator": lambda: iter([]),
}


def open_integration():
    return OfflineRegistry({"shop": SETTINGS}).integration("shop")


def call_requests(path, contract="usual", method="GET", body=None, times=1, credentials=None, read=None, **options):
    with LiveSession(open_integration(), contract, credentials=credentials, **REQUESTS_OPTIONS) as session:
        session.trust_env = False
        for _ in range(times):
            response = session.request(method, path, data=body, stream=bool(read), **options)
        if read:
            return read(response)
        return response.status_code, response.text


def call_httpx(path, contract="usual", method="GET", body=None, times=1, credentials=None, **options):
    with open_integration().http(contract, credentials=credentials) as client:
        for _ in range(times):
            response = client.request(method, path, content=body, **options)
        return response.status_code, response.text


async def call_async_httpx(path, contract="usual", method="GET", body=None, times=1, credentials=None, **options):
    async with open_integration().async_http(contract, credentials=credentials) as client:
        for _ in range(times):
            response = await client.request(method, path, content=make_async(body), **options)
        return response.status_code, response.text


async def call_aiohttp(path, contract="usual", method="GET", body=None, times=1, credentials=None, **options):
    options["timeout"] = aiohttp.ClientTimeout(sock_read=options.get("timeout"), total=options.pop("total", None))
    async with open_session(open_integration(), contract, credentials=credentials, **AIOHTTP_OPTIONS) as session:
        for _ in range(times):
            response = await session.request(method, path, data=make_async(body), **options)
        return response.status, await response.text()


def make_async(body):
    async def generate_parts():
        for part in body:
            yield part

    if hasattr(body, "__next__"):
        return generate_parts()
    return body


def print_outcome(library, call, name, path, **options):
    case = f"{library}: {name}"
    try:
        answer = call(f"{path}?{case.encode().hex()}", **options)
        if asyncio.iscoroutine(answer):
            answer = asyncio.run(answer)
        print(json.dumps({"case": case, "returns": answer}))
    except Exception as error:
        classes = [f"{kind.__module__.partition('.')[0]}.{kind.__name__}" for kind in type(error).__mro__]
        print(json.dumps({"case": case, "raises": classes}))


def try_common_cases(try_call):
    for path in ANSWERS:
        try_call(path, path)
    for path in PATHS:
        try_call(f"the path {path}", path)
    for name, build_body in BODIES.items():
        try_call(f"upload of {name}", "flaky", method="POST", body=build_body())
    try_call("JSON", "flaky", method="POST", json={"name": "Zoë"})
    try_call("credentials", "flaky", credentials=BearerToken(lambda: "secret"))
    for path in ("slow", "paused"):
        try_call(f"{path}, signed timeout", path, contract="hasty")
        try_call(f"{path}, own timeout", path, contract="once", timeout=0.3)
    for contract in ("open", "limited", "waiting", "unreachable", "unknown"):
        try_call(f"the contract is {contract}", "payments", contract=contract, times=2)


def main():
    calls = {"requests": call_requests, "httpx": call_httpx, "async httpx": call_async_httpx, "aiohttp": call_aiohttp}
    for library, call in calls.items():
        try_common_cases(partial(print_outcome, library, call))
    print_outcome("aiohttp", call_aiohttp, "own total timeout", "slow", contract="once", total=0.3)
    try_call = partial(print_outcome, "requests", call_requests)
    try_call("raw", "zipped", read=lambda response: response.raw.read()[:2].hex())
    try_call("streamed and cut", "cut", read=lambda response: response.text)
    try_call("streamed and paused", "paused", contract="hasty", read=lambda response: response.text)
    try_call("raw and cut", "cut", read=lambda response: response.raw.read().hex())
    try_call("raw and paused", "paused", contract="hasty", read=lambda response: response.raw.read().hex())
    try_call("upload of lines of text", "flaky", method="PUT", body=iter(["Zoë", "!"]))
    try_call("upload of a text file", "flaky", method="PUT", body=io.StringIO("Zoë"))


if __name__ == "__main__":
    main()
