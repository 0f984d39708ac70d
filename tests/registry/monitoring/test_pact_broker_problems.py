"""The registry says why it has no results from a Pact broker."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from ipaddress import ip_network

import pytest

from registry.background import back_off
from registry.releases import pact_status
from tests import background, sample_data


class Broker(HTTPServer):
    """Answers each request with `status`. Without one, it hangs up."""

    status: int | None = None
    request_count = 0


class Handler(BaseHTTPRequestHandler):
    server: Broker

    def do_GET(self):
        self.server.request_count += 1
        if self.server.status:
            self.send_response_only(self.server.status)
            self.end_headers()


@pytest.fixture(scope="module")
def server():
    with Broker(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def broker(server, settings, tmp_path, empty_cache):
    settings.CHECK_NETWORKS = [ip_network("127.0.0.1/32")]
    settings.CHECK_SECRETS = str(tmp_path)
    server.status = None
    server.request_count = 0
    return server


@pytest.fixture
def design_document(server):
    pact = {"broker_url": f"http://127.0.0.1:{server.server_port}"}
    document = sample_data.build_document(testing={"pact": pact}, events=[])
    document["contracts"][0]["operations"][0]["responses"] = [{"status": 201}]
    return document


def read_problem(integration):
    assert background.read_pact_brokers() == 0
    return pact_status.find_problem(integration)


@pytest.mark.parametrize(
    ("status", "problem"),
    [
        (400, "It responded 400, which may mean that it doesn't know order-service or payment-service."),
        (503, "It responded 503."),
    ],
)
def test_the_status_of_a_refusal_is_named(approved, broker, status, problem):
    broker.status = status
    assert read_problem(approved) == problem


def test_the_worker_pauses_a_broker_that_did_not_answer(approved, broker):
    with back_off.enforce():
        for _ in range(2):
            assert "RemoteProtocolError" in read_problem(approved)
    assert broker.request_count == 1


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        ("open-up".encode("utf-16"), "can't be read."),
        (b"open\nup", "must have one line: a token or user:password."),
        ("sésame".encode(), "must have one line: a token or user:password."),
    ],
    ids=["UTF-16", "two lines", "not ASCII"],
)
def test_an_unusable_token_is_neither_sent_nor_shown(approved, broker, tmp_path, content, problem):
    (tmp_path / approved.slug).mkdir()
    (tmp_path / approved.slug / "pact-broker").write_bytes(content)
    assert read_problem(approved) == f"The file orders-to-payments/pact-broker in CHECK_SECRETS {problem}"
    assert broker.request_count == 0
