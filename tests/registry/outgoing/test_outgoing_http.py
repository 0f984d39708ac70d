"""Outgoing HTTP requests only reach public addresses, and only the address that was checked."""

import contextlib
import ipaddress
import socket
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest

from registry.outgoing import outgoing_http
from server.launching.ports import find_free_port

pytestmark = pytest.mark.quick
LOOPBACK = [ipaddress.ip_network("127.0.0.0/8")]


class Receiver(BaseHTTPRequestHandler):
    """Responds depending on the path: with a status, a redirect, or not at all."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/slow":
            time.sleep(3)
        status = int(self.path[1:]) if self.path[1:].isdigit() else 200
        self.send_response(status)
        if status == 302:
            self.send_header("Location", "/200")
        body = b"x" * 200_000 if self.path == "/large" else b"hello"
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
        pass


@pytest.fixture(scope="module")
def receiver() -> Iterator[str]:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    server.server_close()


def post(url: str, **options: Any) -> outgoing_http.Response:
    headers = {"Content-Type": "application/json"}
    return outgoing_http.send("POST", url, b"{}", headers, **{"allowed": LOOPBACK, **options})


@pytest.mark.parametrize("status", [200, 204, 302, 404, 500])
def test_status_is_returned_without_following_redirects(receiver: str, status: int) -> None:
    assert post(f"{receiver}/{status}").status == status


def test_response_body_is_truncated(receiver: str) -> None:
    assert len(post(f"{receiver}/large").body) == outgoing_http.MAX_RESPONSE_SIZE


def test_slow_server_times_out(receiver: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outgoing_http, "TIMEOUT_S", 0.2)
    with pytest.raises(outgoing_http.RequestError, match="ReadTimeout"):
        post(f"{receiver}/slow")


def test_closed_port_is_a_failure() -> None:
    port = find_free_port()
    with pytest.raises(outgoing_http.RequestError, match="ConnectError"):
        post(f"http://127.0.0.1:{port}/")


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "[::1]", "0.0.0.0", "2130706433", "0x7f.1"])
def test_this_machine_is_not_reached(receiver: str, host: str) -> None:
    port = receiver.rpartition(":")[2]
    with pytest.raises((outgoing_http.BlockedAddressError, outgoing_http.RequestError)) as raised:
        post(f"http://{host}:{port}/200", allowed=())
    assert "200" not in str(raised.value) or "not a public address" in str(raised.value)


def test_dns_rebinding_to_an_internal_address_is_refused(receiver: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The name is resolved only once, and the address that is used for the connection is the one that is checked."""
    port = int(receiver.rpartition(":")[2])
    lookups = []

    def resolve_to_loopback(host: str, port: int, **options: Any) -> Any:
        lookups.append(host)
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]

    monkeypatch.setattr(socket, "getaddrinfo", resolve_to_loopback)
    with pytest.raises(outgoing_http.BlockedAddressError, match=r"rebind\.example is at 127\.0\.0\.1"):
        post(f"http://rebind.example:{port}/200", allowed=())
    assert lookups == ["rebind.example"]


def test_host_with_any_internal_address_is_refused(receiver: str, monkeypatch: pytest.MonkeyPatch) -> None:
    port = receiver.rpartition(":")[2]
    monkeypatch.setattr(outgoing_http, "resolve_host", lambda host, port: ["127.0.0.1", "127.0.0.2"])
    with pytest.raises(outgoing_http.BlockedAddressError, match=r"127\.0\.0\.2"):
        post(f"http://mixed.example:{port}/200", allowed=[ipaddress.ip_network("127.0.0.1/32")])


@pytest.mark.parametrize(
    "address",
    [
        "10.0.0.1",
        "172.16.0.1",
        "192.168.1.1",
        "169.254.169.254",
        "127.0.0.1",
        "0.0.0.0",
        "100.64.0.1",
        "192.0.2.1",
        "224.0.0.1",
        "255.255.255.255",
        "::1",
        "::",
        "fe80::1%eth0",
        "fc00::1",
        "ff02::1",
        "::ffff:10.0.0.1",
        "2002:0a00:0001::",
        "64:ff9b::a00:1",
        "64:ff9b:1::a00:1",
        "::a00:1",
        "fec0::1",
        "nonsense",
    ],
)
def test_non_public_addresses_are_unreachable(address: str) -> None:
    assert not outgoing_http.is_reachable(address)


@pytest.mark.parametrize("address", ["93.184.216.34", "2606:2800:220:1:248:1893:25c8:1946", "64:ff9b::5db8:d822"])
def test_public_addresses_are_reachable(address: str) -> None:
    assert outgoing_http.is_reachable(address)


def test_operator_can_allow_an_internal_network() -> None:
    inside = [ipaddress.ip_network("10.1.0.0/16")]
    assert outgoing_http.is_reachable("10.1.2.3", inside)
    assert not outgoing_http.is_reachable("10.2.2.3", inside)


@pytest.mark.parametrize(
    ("url", "fault"),
    [
        ("https://hooks.example.com/a?b=c", ""),
        ("https://hooks.example.com:8443/", ""),
        ("http://127.0.0.1:9000/", ""),
        ("http://hooks.example.com/", "is not https"),
        ("http://10.0.0.1/", "is not https"),
        ("https://user:pw@hooks.example.com/", "contains a password or a fragment"),
        ("https://hooks.example.com/#x", "contains a password or a fragment"),
        ("ftp://hooks.example.com/", "is not a URL"),
        ("file:///etc/passwd", "is not a URL"),
        ("https://", "is not a URL"),
        ("https://x:99999/", "is not a URL"),
        ("https://[::1", "is not a URL"),
        ("nonsense", "is not a URL"),
    ],
)
def test_urls_are_validated(url: str, fault: str) -> None:
    assert outgoing_http.check_url(url, LOOPBACK) == fault
