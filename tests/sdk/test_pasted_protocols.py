"""The lines of *Connect a service* for WebSocket, AMQP and GraphQL, judged by what real servers receive."""

import json
import os
import subprocess
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Event, Thread

import pytest
from graphql import build_schema, graphql_sync
from sdk_contract.registry import INTEGRATION, TOKEN, Registry
from websockets.frames import Frame, Opcode
from websockets.sync.server import ServerConnection

from console.set_up.snippets import list_steps
from registry.delivery.document import compile_settings
from registry.design.record import documents
from server.places import PROJECT
from tests.sdk.pasted_programs import write_program
from tests.streams import CONTRACTS, FEED, build_contract, serve_websocket

STABLE_S = 1


@pytest.fixture
def run_lines(tmp_path):
    def run(language, contract, provider_url=""):
        record = documents.parse({"contracts": [contract | {"name": "payments-api"}]})
        with Registry() as registry:
            registry.publish(1, contract=compile_settings(record, "production")["contracts"]["payments-api"])
            _, *steps = list_steps(INTEGRATION, record.contracts[0], registry.url)[language]
            code = "\n".join(step.code for step in steps if not step.name.endswith(("-clients", "-fastapi")))
            code = code.replace("STABLE_S = 30", f"STABLE_S = {STABLE_S}")
            variables = {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN, "PROVIDER_URL": provider_url}
            variables |= {"PATH": os.environ["PATH"], "PYTHONPATH": str(PROJECT / "sdk/python/src")}
            command = write_program(language, code, tmp_path)
            return subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=60)

    return run


@pytest.mark.long("sdks")
def test_a_feed_pings_and_reconnects_until_a_close_code_stops_it(run_lines):
    codes, ping = [1011, 4009, 4004, 1011], Event()

    class Connection(ServerConnection):
        def process_event(self, event):
            if isinstance(event, Frame) and event.opcode is Opcode.PING:
                ping.set()
            super().process_event(event)

    def send_and_close(socket):
        socket.send("pinged" if ping.wait(10) else "silent")  # The library's own interval is 20 s.
        socket.close(codes.pop(0))

    with serve_websocket(send_and_close, create_connection=Connection) as url:
        process = run_lines("Python", build_contract("websocket", url, definition=FEED | {"heartbeat_interval_ms": 50}))
    assert process.stdout.split() == ["pinged"] * 3
    assert codes == [1011]


@pytest.mark.long("sdks")
def test_only_a_stable_connection_starts_the_retries_anew(run_lines):
    """Two retries are signed. The fourth connection is the last stable one."""
    lifetimes_s = [STABLE_S + 0.5] * 4 + [0] * 10

    def close_later(socket):
        lifetime_s = lifetimes_s.pop(0)
        time.sleep(lifetime_s)
        if not lifetime_s:
            socket.send("welcome")
        socket.close(1001)

    with serve_websocket(close_later) as url:
        process = run_lines("Python", build_contract("websocket", url, definition=FEED))
    assert process.stdout.split() == ["welcome"] * 2


@pytest.mark.long("sdks")
@pytest.mark.parametrize("scheme", ["ws", "http"])
def test_a_refused_feed_makes_the_signed_number_of_attempts(run_lines, scheme):
    paths = []

    def refuse(connection, request):
        paths.append(request.path)
        return connection.respond(503, "")

    with serve_websocket(None, process_request=refuse) as url:
        process = run_lines("Python", build_contract("websocket", f"{scheme}{url[2:]}/feed"), f"{url}/feed")
    assert paths == ["/feed"] * 3
    assert "HTTP 503" in process.stderr


@pytest.mark.long("sdks")
@pytest.mark.parametrize(
    ("language", "protocol"),
    [
        ("Python", "amqp"),
        ("Node.js", "amqp"),
        ("Node.js", "websocket"),
        pytest.param("Java", "amqp", marks=pytest.mark.long("sdks")),
        pytest.param("Java", "websocket", marks=pytest.mark.long("sdks")),
    ],
)
def test_the_lines_read_the_signed_values(run_lines, language, protocol):
    process = run_lines(language, build_contract(protocol))
    assert process.returncode == 0, process.stderr
    for signed in (CONTRACTS[protocol][0], "10, 20", *(("45000", "4004") if protocol == "websocket" else ())):
        assert signed in process.stdout


@pytest.mark.long("sdks")
@pytest.mark.parametrize("language", ["Python", "Node.js"])
def test_the_graphql_trial_is_a_query_at_the_exact_address(run_lines, language):
    answers = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["query"]
            answers.append((self.path, graphql_sync(build_schema("type Query { price: Int }"), query).data))
            self.send_response(200)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.handle_request, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/graphql"
        assert run_lines(language, build_contract("graphql", url), url).stdout == "200\n"
    assert answers == [("/graphql", {"__typename": "Query"})]
