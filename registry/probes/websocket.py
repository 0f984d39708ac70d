"""Opens a WebSocket and pings it. A frame that arrives before the pong must be one of the contract."""

import socket

from websockets.exceptions import InvalidStatus
from websockets.sync.client import ClientConnection, connect

from registry.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing_http import Failed
from registry.probes.access import Access
from registry.probes.http import difference


def probe(request: SyntheticRequest, access: Access) -> None:
    with socket.create_connection(access.address(request.url), request.limit_s) as line:
        line.settimeout(None)
        try:
            with connect(
                f"ws{request.url.removeprefix('http')}",
                sock=line,
                ssl=access.tls() if request.url.startswith("https") else None,
                additional_headers=access.headers(request),
                user_agent_header="integration-registry",
                open_timeout=request.limit_s,
                close_timeout=request.limit_s / 10,
            ) as connection:
                frame = _first_frame(connection, request.limit_s)
        except InvalidStatus as refusal:
            raise Failed(f"Responded {refusal.response.status_code}, expected 101.") from None
    problems = [difference(schema, frame) for schema in request.frame_schemas] if frame is not None else []
    if problems and all(problems):
        raise Failed(problems[0])


def _first_frame(connection: ClientConnection, limit_s: float) -> str | bytes | None:
    """Wait for a frame or the pong. A busy provider's pong may be behind more frames than the library buffers."""
    pong = connection.ping()
    for _ in range(100):
        has_answered = pong.wait(limit_s / 100)
        try:
            return connection.recv(timeout=0)
        except TimeoutError:
            if has_answered:
                return None
    raise TimeoutError
