"""Requests and responses that are passed on to the web process: complete in both directions, without headers for the
front only.
"""

import json
from typing import Any

import pytest

from server.front import reverse_proxy
from server.wsgi import with_peer_address
from tests.server.front.conftest import Front, Reader, build_request


def test_a_request_is_passed_on_as_it_was_sent(front: Front) -> None:
    status, headers, body = front.query(build_request("/a%2Fb/%C3%A9?q=%20a+b&q=2", X_Some="1", Cookie="a=b"))
    echo = json.loads(body)
    assert (status, echo["method"], echo["path"]) == (200, "GET", "/a%2Fb/%C3%A9?q=%20a+b&q=2")
    forwarded = {name.lower(): value for name, value in echo["headers"]}
    assert forwarded == {"host": "registry", "x-some": "1", "cookie": "a=b", "x-registry-peer": "127.0.0.1"}
    assert "x-of-this-hop" not in headers


def test_client_cannot_spoof_the_peer_header(front: Front) -> None:
    spoofed = build_request("/", X_Registry_Peer="10.0.0.1", X_Forwarded_For="10.0.0.2")
    spoofed = spoofed.replace(
        b"\r\n\r\n", b"\r\nX_Registry_Peer: 10.0.0.3\r\nConnection: X-Secret\r\nX-Secret: 1\r\n\r\n"
    )
    forwarded = json.loads(front.query(spoofed)[2])["headers"]
    assert [value for name, value in forwarded if name.lower().replace("_", "-") == "x-registry-peer"] == ["127.0.0.1"]
    # The header of an outer proxy is passed on. The settings determine whether it is trusted.
    assert ["x-forwarded-for", "10.0.0.2"] in forwarded
    assert "x-secret" not in [name for name, _ in forwarded]


@pytest.mark.parametrize("chunked", [False, True])
def test_a_large_body_is_passed_on_whole(front: Front, chunked: bool) -> None:
    size = 1_500_000
    head = b"POST /upload HTTP/1.1\r\nHost: registry\r\n"
    with front.connect() as connection:
        if chunked:
            piece = b"%x\r\n%b\r\n" % (size // 3, b"x" * (size // 3))
            connection.sendall(head + b"Transfer-Encoding: chunked\r\n\r\n" + piece * 3 + b"0\r\n\r\n")
        else:
            connection.sendall(head + b"Content-Length: %d\r\n\r\n" % size + b"x" * size)
        status, _, body = Reader(connection).answer()
    assert (status, json.loads(body)["bytes"]) == (200, size)


def test_chunked_response_arrives_complete(front: Front) -> None:
    status, headers, body = front.query(build_request("/pieces"))
    assert (status, headers["transfer-encoding"], len(body)) == (200, "chunked", 210_000)


def test_head_response_has_a_length_but_no_body(front: Front) -> None:
    with front.connect() as connection:
        connection.sendall(build_request("/x", method="HEAD") + build_request("/y"))
        reader = Reader(connection)
        status, headers, _ = reader.answer(has_body=False)
        assert (status, int(headers["content-length"]) > 100) == (200, True)
        assert json.loads(reader.answer()[2])["path"] == "/y"


def test_expect_100_continue_is_honored(front: Front) -> None:
    with front.connect() as connection:
        connection.sendall(b"POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n")
        reader = Reader(connection)
        assert reader.read_head()[0] == 100
        connection.sendall(b"abc")
        assert json.loads(reader.answer()[2])["bytes"] == 3


def test_dropped_upstream_response_gives_502(front: Front) -> None:
    status, headers, body = front.query(build_request("/dropped"))
    assert (status, headers["content-type"]) == (502, "text/plain; charset=utf-8")
    assert b"restarting" in body


@pytest.mark.long("servers")
def test_missing_web_process_gives_503_while_settings_are_served(front: Front) -> None:
    front.socket.unlink()
    status, headers, body = front.query(build_request("/api/v1/integrations"))
    assert (status, headers["content-type"], headers["retry-after"]) == (503, "application/problem+json", "2")
    assert json.loads(body)["type"] == "/api/problems/not-ready"
    assert front.query(build_request("/healthz/settings"))[0] == 200


def test_a_web_process_that_does_not_answer_in_time_is_a_gateway_timeout(front: Front, monkeypatch) -> None:
    monkeypatch.setitem(reverse_proxy.TIMEOUTS, "read", 0.05)
    status, headers, body = front.query(build_request("/api/v1/silent"))
    assert (status, headers["content-type"], json.loads(body)["status"]) == (504, "application/problem+json", 504)


def test_a_request_with_two_hosts_is_refused(front: Front) -> None:
    assert front.query(build_request("/api/v1/integrations", Host="other"))[0] == 400


def test_spaces_after_the_value_of_a_header_are_dropped(front: Front) -> None:
    assert ["x-some", "a b"] in json.loads(front.query(build_request("/", X_Some="a b \t"))[2])["headers"]


def test_metrics_include_the_front(front: Front) -> None:
    metrics = front.query(build_request("/metrics"))[2].decode()
    for name in ("feed_up 1.0", "snapshot_age_seconds", "releases 0.0", "tokens 0.0", "followers 0.0"):
        assert f"\nregistry_front_{name}" in metrics
    assert 'registry_front_answers_total{result="sent"} 0.0' in metrics


@pytest.mark.parametrize("garbage", [b"\x16\x03\x01\x02\x00", b"GET / HTTP/9.9\r\n\r\n"])
def test_malformed_request_is_refused(front: Front, garbage: bytes) -> None:
    assert front.query(garbage + b"\r\n\r\n")[0] == 400


@pytest.mark.parametrize(("connected", "seen"), [("", "192.0.2.7"), ("198.51.100.1", "198.51.100.1")])
def test_peer_header_is_trusted_only_on_the_unix_socket(connected: str, seen: str) -> None:
    def application(environ: dict[str, Any], start_response: Any) -> list[bytes]:
        assert "HTTP_X_REGISTRY_PEER" not in environ
        return [environ["REMOTE_ADDR"].encode()]

    environ = {"REMOTE_ADDR": connected, "HTTP_X_REGISTRY_PEER": "192.0.2.7"}
    assert list(with_peer_address(application)(environ, None)) == [seen.encode()]


def test_a_fault_of_the_front_is_a_500_with_a_logged_trace(front: Front, caplog, monkeypatch) -> None:
    monkeypatch.setattr(front.server.config.app.processes, "list_round_robin", None)  # type: ignore[union-attr]
    status, headers, body = front.query(build_request("/api/v1/systems", "reg_secret"))
    [failure] = [vars(record) for record in caplog.records if "trace" in vars(record)]
    assert (status, json.loads(body)["type"]) == (500, "/api/problems/unexpected")
    assert failure["request_id"] == headers["x-request-id"]
    assert "in _try_forward" in failure["trace"] and failure["trace"].endswith("TypeError")


def test_a_fault_in_serving_settings_is_logged_and_left_to_a_web_process(front: Front, caplog, monkeypatch) -> None:
    monkeypatch.setattr(front.state, "counts", None)
    status, _, body = front.query(build_request("/api/v1/settings", X_Request_ID="abc"))
    [failure] = [vars(record) for record in caplog.records if "trace" in vars(record)]
    assert (status, json.loads(body)["path"]) == (200, "/api/v1/settings")
    assert failure["request_id"] == "abc" and "in _refuse" in failure["trace"]
