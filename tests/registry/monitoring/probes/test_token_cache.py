"""A check keeps its token. The judge is the log of a token endpoint that OAuthLib runs."""

import base64
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_network
from types import SimpleNamespace
from uuid import uuid4

import grpc
import pytest
from grpc_health.v1 import health, health_pb2_grpc
from oauthlib.oauth2 import BackendApplicationServer, RequestValidator
from websockets.sync.server import serve

from registry.design.synthetic_requests import SyntheticRequest
from registry.monitoring import probes
from registry.monitoring.probes import token_cache
from registry.monitoring.probes.tokens import Issuer

LOOPBACK = (ip_network("127.0.0.0/8"),)


class Tenant(RequestValidator):  # type: ignore[misc]
    """Accepts every client, and logs each token that it issues."""

    def __init__(self):
        self.log, self.valid, self.expires_in, self.refusal = [], set(), 3_600, 401
        self.url, self.is_closed = "", True

    def authenticate_client(self, request):
        client_id = base64.b64decode(request.headers["Authorization"][6:]).decode().partition(":")[0]
        request.client = SimpleNamespace(client_id=client_id)
        return True

    def validate_grant_type(self, *arguments):
        return True

    def validate_scopes(self, *arguments):
        return True

    def save_bearer_token(self, token, request):
        token["expires_in"] = self.expires_in
        self.log.append(token["scope"])
        self.valid.add(f"Bearer {token['access_token']}")


def start_tenant(stack):
    tenant = Tenant()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            endpoint = BackendApplicationServer(tenant)
            _, answer, status = endpoint.create_token_response(tenant.url, "POST", body, dict(self.headers))
            self.respond(status, answer)

        def do_GET(self):
            is_closed = self.path == "/closed" and tenant.is_closed
            is_allowed = not is_closed and self.headers["Authorization"] in tenant.valid
            self.respond(200 if is_allowed else tenant.refusal, "{}")

        def respond(self, status, body):
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(body.encode())

    server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    stack.callback(server.shutdown)
    tenant.url = f"http://127.0.0.1:{server.server_port}"
    return tenant


@pytest.fixture
def stack():
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def tenant(stack):
    return start_tenant(stack)


@pytest.fixture
def run(tenant, tmp_path):
    """Returns a function that runs a check, and returns its problem."""
    own_secret = f"checks:{uuid4()}"

    def run(url="", *, at=tenant, scopes=("read",), secret=own_secret, probe="http", is_signed=True):
        request = SyntheticRequest("GET", url or at.url, "", "", 30_000, scopes=scopes, probe=probe)
        return probes.run(
            request, probes.Access(LOOPBACK, tmp_path, "client", secret), Issuer(at.url, is_signed)
        ).problem

    return run


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(now_s=time.monotonic())
    monkeypatch.setattr(token_cache, "time", SimpleNamespace(monotonic=lambda: clock.now_s))
    return clock


@pytest.mark.parametrize(
    ("expires_in", "tokens"),
    [(86_400, 1), (3_600, 3), ("3600", 3), (60, 30), (None, 15), ("soon", 15), ("inf", 15), (-1, 15), ([], 15)],
)
def test_a_token_lasts_as_long_as_its_issuer_says(run, tenant, clock, expires_in, tokens):
    tenant.expires_in = expires_in
    for _ in range(30):
        assert run() == ""
        clock.now_s += 300
    assert len(tenant.log) == tokens


def test_checks_that_run_together_share_one_token(run, tenant):
    for expected in (1, 2):
        with ThreadPoolExecutor(5) as pool:
            assert list(pool.map(lambda _: run(), range(10))) == [""] * 10
        assert len(tenant.log) == expected
        tenant.valid.clear()


def test_each_issuer_scope_and_secret_has_its_own_token(run, tenant, stack):
    other_tenant = start_tenant(stack)
    for _ in range(2):
        problems = [run(), run(scopes=("read", "list")), run(secret="checks:rotated"), run(at=other_tenant)]
        assert problems == [""] * 4
    assert (tenant.log, other_tenant.log) == (["read", "read list", "read"], ["read"])
    assert "doesn't name this token endpoint" in run(is_signed=False)


@pytest.mark.parametrize(("status", "problem", "tokens"), [(401, "", 2), (403, "", 2), (500, "Responded 500", 1)])
def test_only_a_refusal_replaces_the_token(run, tenant, status, problem, tokens):
    run()
    tenant.valid.clear()
    tenant.refusal = status
    assert (run().partition(",")[0], len(tenant.log)) == (problem, tokens)


def test_a_new_token_that_is_refused_fails_the_check(run, tenant):
    for tokens in (1, 2):
        assert run(f"{tenant.url}/closed").startswith("Responded 401")
        assert len(tenant.log) == tokens


@pytest.mark.parametrize("status", [401, 403])
def test_a_lasting_refusal_gets_a_token_an_hour_even_beside_a_check_that_passes(run, tenant, clock, status):
    tenant.expires_in, tenant.refusal = 86_400, status
    for hour in range(4):
        tenant.log.clear()
        for _ in range(12):
            assert run() == ""
            assert run(f"{tenant.url}/closed").startswith(f"Responded {status}")
            clock.now_s += 300
        assert hour < 2 or len(tenant.log) == 1


def test_a_check_that_has_recovered_replaces_a_revoked_token_at_once(run, tenant, clock):
    for _ in range(12):
        run(f"{tenant.url}/closed")
        clock.now_s += 300
    tenant.is_closed = False
    for _ in range(2):
        assert run(f"{tenant.url}/closed") == ""
        tenant.valid.clear()


def start_grpc(tenant, stack):
    class Health(health.HealthServicer):  # type: ignore[misc]
        def Check(self, request, context):
            if dict(context.invocation_metadata())["authorization"] not in tenant.valid:
                context.abort(grpc.StatusCode.UNAUTHENTICATED, "")
            return super().Check(request, context)

    server = grpc.server(ThreadPoolExecutor(1))
    health_pb2_grpc.add_HealthServicer_to_server(Health(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    stack.callback(server.stop, None)
    return port


def start_websocket(tenant, stack):
    def wait_for_close(connection):
        list(connection)

    def authorize(connection, request):
        return None if request.headers["Authorization"] in tenant.valid else connection.respond(403, "")

    server = stack.enter_context(serve(wait_for_close, "127.0.0.1", 0, process_request=authorize))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.socket.getsockname()[1]


@pytest.mark.parametrize(("probe", "start"), [("grpc", start_grpc), ("websocket", start_websocket)])
def test_other_protocols_replace_a_revoked_token_too(run, tenant, stack, probe, start):
    url = f"http://127.0.0.1:{start(tenant, stack)}"
    assert (run(url, probe=probe), run(url, probe=probe), len(tenant.log)) == ("", "", 1)
    tenant.valid.clear()
    assert (run(url, probe=probe), len(tenant.log)) == ("", 2)
