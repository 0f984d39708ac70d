"""A synthetic check fetches its token. The judge is what the issuer and the provider receive."""

import base64
import gzip
import json
import threading
import zlib
from compression import zstd
from http.server import BaseHTTPRequestHandler, HTTPServer
from ipaddress import ip_network
from urllib.parse import parse_qsl, unquote_plus

import pytest
from django.urls import reverse

from registry.design.record.contracts import Contract
from registry.design.synthetic_requests import SyntheticRequest
from registry.models import Event, Notice, SyntheticCheck
from registry.monitoring import check_credentials, probes, synthetic_runs
from registry.monitoring.disruptions.announcing import announce
from registry.support.errors import Invalid
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.registry.monitoring.pipeline import API, Pipeline, run_again

pytestmark = pytest.mark.slow
CONTRACT = "payments-api"
LOGIN = "checks:a+b:c"
LOOPBACK = (ip_network("127.0.0.0/8"),)


class Server(HTTPServer):
    status, body, encoding, reads_form = 0, b"{}", "identity", False

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.received = []


class Handler(BaseHTTPRequestHandler):
    server: Server

    def do_GET(self):
        self.server.received.append(self.headers["Authorization"])
        self.respond(200, self.server.body)

    def do_POST(self):
        fields = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.server.received.append(fields)
        login = unquote_plus(base64.b64decode(self.headers.get("Authorization", "")[6:]).decode())
        if self.server.reads_form:
            login = f"{fields.get('client_id')}:{fields.get('client_secret')}"
        if self.server.status or login != LOGIN:
            self.respond(401, json.dumps({"error": "invalid_client", "error_description": login}).encode())
        else:
            self.respond(200, b'{"access_token": "fresh"}')

    def respond(self, status, body):
        self.send_response_only(self.server.status or status)
        self.send_header("Content-Encoding", self.server.encoding)
        self.send_header("Location", "/elsewhere")
        self.end_headers()
        self.wfile.write(body)


def serve():
    with Server() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


provider, issuer, stranger = (pytest.fixture(serve, name=name) for name in ("provider", "issuer", "stranger"))


@pytest.fixture
def design_document(provider, issuer):
    document = sample_data.build_document()
    [contract] = document["contracts"]
    for base_url in contract["base_urls"]:
        if base_url["environment"] == "production":
            base_url["url"] = provider.url
    contract["authentication"] |= {"token_endpoint": issuer.url, "scopes": ["read", "list"]}
    return document


@pytest.fixture
def secret_file(approved, settings, tmp_path, monkeypatch):
    settings.CHECK_NETWORKS, settings.CHECK_SECRETS = LOOPBACK, tmp_path
    monkeypatch.setattr(synthetic_runs, "SECOND_TRY_AFTER_S", 0)
    file = tmp_path / approved.slug / "client"
    file.parent.mkdir()
    file.write_text(f"{LOGIN}\r\n", "utf-8-sig")
    return file


@pytest.fixture
def pipeline(secret_file, ann, sign, ada):
    return Pipeline(ann, sign, ada)


@pytest.fixture
def check(pipeline, issuer):
    assert put(pipeline, token_endpoint=issuer.url).json()["token_endpoint"] == issuer.url
    return SyntheticCheck.objects.get()


def put(pipeline, **fields):
    body = {"path": "/health", "secret": "client", **fields}
    return pipeline.client.put(f"{API}/synthetic-checks/production/{CONTRACT}", body, content_type="application/json")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("reads_form", [False, True])
def test_the_provider_gets_only_the_token(check, pipeline, issuer, provider, reads_form):
    issuer.reads_form = reads_form
    put(pipeline)
    assert run_again(check).outcome == "passed"
    assert issuer.received[0] == {"grant_type": "client_credentials", "scope": "read list"}
    assert provider.received == ["Bearer fresh"]
    assert check.secret == "", "that secret would be sent to the provider"


def test_the_secret_goes_only_to_the_chosen_endpoint(check, pipeline, stranger, secret_file):
    put(pipeline, token_endpoint=stranger.url)
    assert "doesn't name this token endpoint" in run_again(check).detail
    assert stranger.received == []
    secret_file.write_text(f"{LOGIN}\n{stranger.url}")
    assert run_again(check).outcome == "passed"


def test_a_new_version_does_not_move_the_secret(check, pipeline, stranger):
    pipeline.approve(lambda document: document["contracts"][0]["authentication"].update(token_endpoint=stranger.url))
    put(pipeline)
    assert (run_again(check).outcome, stranger.received) == ("passed", [])


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("content", "reason"), [(b"checks:expired", "(invalid_client)"), (b"x", "must begin"), (b"\x80", "can't be read")]
)
def test_refused_credentials_are_not_known_and_told_once(check, pipeline, secret_file, cora, content, reason):
    run_again(check)
    announce()
    secret_file.write_bytes(content)
    for _ in range(2):
        run_again(check)
        announce()
    notice = Notice.objects.get(person=cora, kind="check.failed")
    assert notice.title.startswith("Check can't sign in")
    assert reason in notice.text
    assert "expired" not in notice.text
    page = text(sign_in(cora).get(notice.url))
    assert f"Not known: {CONTRACT} in Production {check.detail.removesuffix('.')}" in page
    assert not Event.objects.filter(kind="check.failed").exists()
    assert pipeline.read_gate("synthetic_checks") == "not_checked"
    assert pipeline.read_gate("synthetic_checks", require_results="true") == "failed"


@pytest.mark.long("monitoring")
def test_an_outage_outlasts_refused_credentials(check, issuer):
    outcomes = []
    for status in (503, 401, 307, 401, 0):
        issuer.status = status
        outcomes.append(run_again(check).outcome)
    assert outcomes == ["failed", "", "failed", "", "passed"]
    assert check.outages.get().ended_at


@pytest.mark.long("monitoring")
def test_an_issuer_that_is_out_of_reach_fails_the_check(check, issuer, settings):
    settings.CHECK_NETWORKS = ()
    assert "CHECK_NETWORKS" in run_again(check).detail
    assert issuer.received == []
    settings.CHECK_NETWORKS = LOOPBACK
    issuer.shutdown()
    issuer.server_close()
    assert run_again(check).outcome == "failed"
    assert check.detail.startswith("The token endpoint can't be reached")


@pytest.mark.long("monitoring")
def test_unusable_choices_are_refused(check, pipeline, issuer):
    assert "is not https" in put(pipeline, token_endpoint="http://auth.example.com").text
    assert "is not a URL" in put(pipeline, token_endpoint="https://[").text
    assert "is missing" in put(pipeline, token_endpoint=issuer.url, secret="").text
    assert "must not get" in put(pipeline, token_endpoint="").text
    with pytest.raises(Invalid, match="no use for a broker"):
        check_credentials.build_columns(None, Contract(protocol="amqp"), "", "client", issuer.url)


@pytest.mark.long("monitoring")
def test_the_form_offers_the_signed_endpoint(secret_file, approved, ada, issuer):
    browser, url = sign_in(ada), reverse("synthetic-check", args=[approved.slug, "production", CONTRACT])
    page = browser.get(url)
    assert issuer.url in page.text
    typed = form(page) | {"path": "/health", "secret": "client"}
    assert "Enter the URL" in text(browser.post(url, typed | {"fetches_token": "on", "token_endpoint": ""}))
    browser.post(url, typed | {"fetches_token": "on", "token_endpoint": issuer.url})
    assert run_again(SyntheticCheck.objects.get()).outcome == "passed"


def test_a_compressed_answer_is_judged_like_a_plain_one(provider, tmp_path):
    def find_problem(encoding, body):
        provider.encoding, provider.body = encoding, body
        request = SyntheticRequest("GET", provider.url, "", "", 30_000, body_schema='{"type": "object"}')
        return probes.run(request, probes.Access(LOOPBACK, tmp_path)).problem

    for body in (b"{}", b"[]", b"text", b" " * 100_000):
        expected = find_problem("identity", body)
        assert find_problem("GZIP", gzip.compress(body)) == expected
        assert find_problem("deflate", zlib.compress(body)) == expected
        assert find_problem("deflate", zlib.compress(body, wbits=-15)) == expected
        assert find_problem("zstd", zstd.compress(body)) == expected
        assert find_problem("gzip", body) == expected
    assert "Brotli" in find_problem("br", b"\x0b")
