"""The harness's command `send`, through each client of the Python SDK."""

import asyncio
import base64
import ssl
from typing import Any

import aiohttp
import httpx
from integration_registry import Integration
from integration_registry.for_aiohttp import open_session
from integration_registry.for_requests import LiveSession

CONTRACT = "payments-api"
HEADERS = {"Content-Type": "application/json"}
NAMES = ["httpx", "httpx stream", "async", "async stream", "requests", "requests stream", "aiohttp stream"]
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
"""Each client would otherwise load all certificates."""


class Sender:
    def __init__(self, integration: Integration, command: dict[str, Any]) -> None:
        self.integration, self.target = integration, (command["method"], command["url"])
        self.library, _, streaming = command["client"].partition(" ")
        self.is_streamed, self.reads_one_part = bool(streaming), command.get("reads_one_part")
        body = base64.b64decode(command["body"])
        self.body: Any = iter([body]) if command.get("streams_request") else body or None

    def send(self) -> dict[str, Any]:
        try:
            answer = getattr(self, f"send_with_{self.library}")()
            status, body = asyncio.run(answer) if asyncio.iscoroutine(answer) else answer
        except (httpx.TransportError, aiohttp.ClientError, OSError) as error:
            return {"error": repr(error)}
        return {"status": status, "body": body.decode()}

    def send_with_httpx(self) -> tuple[int, bytes]:
        with self.integration.http(CONTRACT, verify=TLS) as client:
            request = client.build_request(*self.target, content=self.body, headers=HEADERS)
            response = client.send(request, stream=self.is_streamed)
            return response.status_code, next(response.iter_bytes()) if self.reads_one_part else response.read()

    async def send_with_async(self) -> tuple[int, bytes]:
        async with self.integration.async_http(CONTRACT, verify=TLS) as client:
            request = client.build_request(*self.target, content=self.body, headers=HEADERS)
            response = await client.send(request, stream=self.is_streamed)
            reading = anext(response.aiter_bytes()) if self.reads_one_part else response.aread()
            return response.status_code, await reading

    def send_with_requests(self) -> tuple[int, bytes]:
        with (
            LiveSession(self.integration, CONTRACT) as session,
            session.request(*self.target, data=self.body, headers=HEADERS, stream=self.is_streamed) as response,
        ):
            return response.status_code, next(response.iter_content()) if self.reads_one_part else response.content

    async def send_with_aiohttp(self) -> tuple[int, bytes]:
        async with (
            open_session(self.integration, CONTRACT) as session,
            session.request(*self.target, data=self.body, headers=HEADERS) as response,
        ):
            return response.status, await (response.content.readany() if self.reads_one_part else response.read())
