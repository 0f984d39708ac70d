"""Opens a WebSocket and pings it. A frame that arrives before the pong must be one of the contract.

It uses the library's asynchronous client. The other one reads and writes a TLS socket in two threads, and its handshake
sometimes hangs.
"""

import asyncio
import socket

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import InvalidStatus

from registry.design.record.websockets import to_socket_url
from registry.design.synthetic_requests import SyntheticRequest
from registry.monitoring.probes.access import REFUSING_STATUSES, Access, RefusedError
from registry.monitoring.probes.http import find_difference
from registry.outgoing.outgoing_http import RequestError


class WithoutRedirects(connect):
    def process_redirect(self, exc: Exception) -> Exception:
        return exc


def probe(request: SyntheticRequest, access: Access) -> None:
    with access.open_socket(request.url, request.limit_s) as sock:
        try:
            frame = asyncio.run(_receive_frame(sock, request, access))
        except InvalidStatus as error:
            error_type = RefusedError if error.response.status_code in REFUSING_STATUSES else RequestError
            raise error_type(f"Responded {error.response.status_code}, expected 101.") from None
    problems = [find_difference(schema, frame) for schema in request.frame_schemas] if frame is not None else []
    if problems and all(problems):
        raise RequestError(problems[0])


async def _receive_frame(sock: socket.socket, request: SyntheticRequest, access: Access) -> str | bytes | None:
    async with WithoutRedirects(
        to_socket_url(request.url),
        sock=sock,
        ssl=access.create_tls_context() if request.url.startswith("https") else None,
        additional_headers=access.headers(request),
        user_agent_header="integration-registry",
        open_timeout=request.limit_s,
        close_timeout=request.limit_s / 10,
    ) as connection:
        return await asyncio.wait_for(_wait_for_frame(connection), request.limit_s)


async def _wait_for_frame(connection: ClientConnection) -> str | bytes | None:
    """Wait for a frame or the pong. A busy provider's pong may be behind more frames than the library buffers."""
    pong = asyncio.ensure_future(await connection.ping())
    frame = asyncio.create_task(connection.recv())
    try:
        finished, _ = await asyncio.wait((frame, pong), return_when=asyncio.FIRST_COMPLETED)
    finally:
        frame.cancel()
    if frame not in finished:
        await pong
        return None
    # A provider that closes after its pong has passed.
    if frame.exception() and pong.done() and not pong.exception():
        return None
    return frame.result()
