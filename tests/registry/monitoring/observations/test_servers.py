"""Connecting a server, and what happens when it misbehaves."""

import json
import time

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from django.db import connection
from django.test.utils import CaptureQueriesContext

from registry.models import Event, ObservedPair, TelemetryServer
from registry.monitoring import promql
from registry.monitoring.observations import fetching, reading, servers
from registry.support.errors import Invalid, NotAllowed
from server.launching.ports import find_free_port
from tests import telemetry
from tests.registry.releases.dialects.certificates import Authority
from tests.telemetry import Calls, answer_with, list_entries, run_canned_server, run_worker

pytestmark = pytest.mark.usefixtures("catalog")
EMPTY = {"status": "success", "data": {"resultType": "vector", "result": []}}


def answer_slowly(_):
    time.sleep(0.3)
    return 200, json.dumps(EMPTY).encode()


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("answer", "state", "message"),
    [
        (lambda _: (200, b"<html>Sign in</html>"), "failing", "not from the API of Prometheus"),
        (lambda _: (200, b"[1]"), "failing", "not from the API of Prometheus"),
        (lambda _: (502, b"<html>"), "failing", "status 502"),
        (lambda _: (401, b""), "failing", "refuses the credentials"),
        (answer_slowly, "failing", "ReadTimeout"),
        (lambda _: (200, json.dumps(EMPTY | {"warnings": ["store down"]}).encode()), "incomplete", "store down"),
        (lambda _: (200, b" " * 2_000), "incomplete", "The answer is larger than"),
        (answer_with(Calls(), Calls("a"), Calls("b")), "incomplete", "more than 2 pairs"),
        (answer_with(), "empty", ""),
    ],
)
def test_a_bad_server_has_a_clear_state_and_causes_no_finding(approved, monkeypatch, answer, state, message):
    telemetry.observe(Calls(per_minute=0), minutes_ago=(90, 45, 1))
    assert list_entries("silent", "subject") == ["payments-api"]
    if answer is answer_slowly:
        monkeypatch.setattr(promql, "QUERY_TIMEOUT_S", 0.1)
    monkeypatch.setattr(promql, "MAX_ANSWER_SIZE", 1_000)
    monkeypatch.setattr(fetching, "MAX_PAIRS", 2)
    with run_canned_server(answer) as (url, _):
        TelemetryServer.objects.update(url=url)
        run_worker()
    server = TelemetryServer.objects.get()
    assert server.state == state
    assert message in server.problem + str(server.sources)
    assert list_entries("silent", "subject") + list_entries("undesigned", "consumer") == []
    assert list_entries("not_observed", "observed") == ["The telemetry of this environment isn't read completely."]


def test_a_server_that_is_down_or_not_allowed_says_so(settings):
    telemetry.connect(f"http://127.0.0.1:{find_free_port()}")
    run_worker()
    assert "doesn't answer (ConnectError" in TelemetryServer.objects.get().problem
    settings.TELEMETRY_NETWORKS = []
    with run_canned_server(answer_with()) as (url, requests):
        telemetry.connect(url)
        run_worker()
    assert "TELEMETRY_NETWORKS" in TelemetryServer.objects.get().problem
    assert requests == []


@pytest.mark.long("monitoring")
def test_password_token_tenant_and_private_authority_are_used(tmp_path):
    authority = Authority(tmp_path)
    with run_canned_server(answer_with(Calls()), authority.build_server_context("127.0.0.1")) as (url, requests):
        telemetry.connect(url, username="ann", secret="sésame", tenant="shop")
        run_worker()
        assert "CERTIFICATE_VERIFY_FAILED" in TelemetryServer.objects.get().problem
        pem = authority.file.read_text()
        telemetry.connect(url, username="ann", tenant="shop", authority=pem)
        run_worker()
        assert (requests[-1]["Authorization"], requests[-1]["X-Scope-OrgID"]) == ("Basic YW5uOnPDqXNhbWU=", "shop")
        server = telemetry.connect(url, secret="Bearer open-up", authority=pem)
        run_worker()
    assert requests[-1]["Authorization"] == "Bearer open-up"
    assert "open-up" not in server.sealed_secret + "".join(Event.objects.values_list("data", flat=True))
    with pytest.raises(Invalid, match="can't be reused with a new URL"):
        telemetry.connect("https://other.example.com")


@pytest.mark.parametrize(
    "settings",
    [
        {"url": "prometheus:9090"},
        {"url": "https://ann:secret@prometheus.example.com"},
        {"label_filter": 'a="b"} or up{'},
        {"tenant_header": "Host", "tenant": "shop"},
        {"tenant": "büro"},
        {"secret": "sésame"},
        {"silent_after_minutes": 2},
        {"authority": "not a certificate"},
        {"errors_query": "", "calls_query": "rate(x[$window])"},
        {"calls_query": "rate(x[5m])", "errors_query": "rate(x[$window])"},
    ],
)
def test_wrong_settings_are_refused_by_name(settings):
    with pytest.raises(Invalid) as refusal:
        telemetry.connect(**{"url": "https://prometheus.example.com"} | settings)
    assert [problem.path for problem in refusal.value.problems] == [next(iter(settings))]


def test_a_reading_that_was_overtaken_is_not_counted_twice():
    with run_canned_server(answer_with(Calls())) as (url, _):
        telemetry.connect(url)
        first, second = TelemetryServer.objects.get(), TelemetryServer.objects.get()
        reading.read(first)
        reading.read(second)
    assert ObservedPair.objects.get().days.get().summary["calls"] == 500


@pytest.mark.long("monitoring")
def test_the_number_of_queries_does_not_depend_on_the_number_of_pairs():
    counts = []
    for size in (2, 2, 200):
        with run_canned_server(answer_with(*(Calls(f"client-{number}") for number in range(size)))) as (url, requests):
            telemetry.connect(url)
            with CaptureQueriesContext(connection) as statements:
                run_worker()
        counts.append((len(requests), len(statements)))
    assert counts[1] == counts[2], "the first reading needs one query less"
    assert len(list_entries("undesigned", "consumer")) == 200


def test_only_administrators_connect_and_disconnect_a_server(ann):
    server = telemetry.connect("https://prometheus.example.com")
    with pytest.raises(NotAllowed, match="Only administrators can connect telemetry"):
        servers.connect(server.environment, servers.Connection("https://other.example.com"), by=ann)
    with pytest.raises(NotAllowed, match="Only administrators can connect telemetry"):
        servers.disconnect(server, by=ann)


def test_a_stored_password_does_not_become_a_token():
    server = telemetry.connect("https://prometheus.example.com", username="ann", secret="open-up")
    with pytest.raises(Invalid, match="secret: is a password, which needs a username"):
        telemetry.connect(server.url)


def test_a_certificate_that_is_pasted_with_a_private_key_is_refused(tmp_path):
    key = ec.generate_private_key(ec.SECP256R1()).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    pem = Authority(tmp_path).file.read_text() + key.decode()
    with pytest.raises(Invalid, match="authority: contains a private key"):
        telemetry.connect("https://prometheus.example.com", authority=pem)


def test_the_pairs_of_earlier_readings_count_towards_the_limit(monkeypatch):
    monkeypatch.setattr(reading, "MAX_STORED_PAIRS", 2)
    telemetry.observe(Calls("shop"), Calls("billing"))
    telemetry.observe(Calls("search"))
    assert "more than 2 different pairs lately" in TelemetryServer.objects.get().problem
    assert set(ObservedPair.objects.values_list("client_name", flat=True)) == {"shop", "billing"}
