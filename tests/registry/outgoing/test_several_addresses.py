"""A host is reached if any of its addresses answers, and a URL is sent as a browser would send it."""

import socket
from ipaddress import ip_network

import pytest

from registry.dead_letters.connecting import broker_networks
from registry.dead_letters.connecting.addresses import Endpoint
from registry.outgoing import outgoing_http
from tests.faults.neighbours.servers import Server

LOOPBACK = (ip_network("127.0.0.0/8"),)


def answer_with_request_line(server, stream):
    request_line = stream.readline().strip()
    headers = iter(lambda: stream.readline().strip(), b"")
    host = b"".join(header for header in headers if header.lower().startswith(b"host:"))
    stream.write(b"HTTP/1.0 200 OK\r\n\r\n" + request_line + b" " + host)


@pytest.fixture
def server():
    listening = Server(answer_with_request_line)
    yield listening
    listening.close()


@pytest.fixture
def addresses(monkeypatch):
    """What every name under .test resolves to. The server only listens on 127.0.0.1."""
    answers = ["127.0.0.2", "127.0.0.1", "127.0.0.3"]
    resolve = socket.getaddrinfo

    def resolve_test_names(host, port, *arguments, **options):
        hosts = answers if host.endswith(".test") else [host]
        return [info for name in hosts for info in resolve(name, port, *arguments, **options)]

    monkeypatch.setattr(socket, "getaddrinfo", resolve_test_names)
    return answers


def get(url):
    return outgoing_http.send("GET", url, b"", {}, allowed=LOOPBACK).body.decode()


@pytest.mark.parametrize("position", [0, 1, 2])
def test_every_client_finds_the_address_that_listens(server, addresses, position):
    addresses.remove("127.0.0.1")
    addresses.insert(position, "127.0.0.1")
    assert get(f"http://several.test:{server.port}/").startswith("GET / ")
    assert outgoing_http.resolve_allowed_address("several.test", server.port, LOOPBACK) == "127.0.0.1"
    assert broker_networks.check_endpoint(Endpoint("several.test", server.port)).host == "127.0.0.1"


def test_one_address_that_is_not_allowed_blocks_the_host(server, addresses):
    with pytest.raises(outgoing_http.BlockedAddressError, match=r"127\.0\.0\.2"):
        outgoing_http.send("GET", f"http://several.test:{server.port}/", b"", {}, allowed=[ip_network("127.0.0.1/32")])
    assert server.connection_count == 0


@pytest.mark.parametrize(
    ("written", "sent"),
    [
        ("/équipe?名=ü", "/%C3%A9quipe?%E5%90%8D=%C3%BC"),
        ("/two words", "/two%20words"),
        ("/%C3%A9quipe?q[]=a%2Fb&c=d+e", "/%C3%A9quipe?q[]=a%2Fb&c=d+e"),
    ],
)
def test_a_url_is_encoded_once(server, addresses, written, sent):
    answer = get(f"http://bücher.test:{server.port}{written}")
    assert answer == f"GET {sent} HTTP/1.1 Host: xn--bcher-kva.test:{server.port}"
