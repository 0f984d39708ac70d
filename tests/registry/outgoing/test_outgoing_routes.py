"""Outgoing requests through a real proxy, to servers whose certificates come from a private authority."""

import ipaddress
import json
import smtplib
import socket
import ssl
import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from django.core.mail import mailers

from registry.models import ProviderAnswer
from registry.monitoring import prometheus
from registry.outgoing import outgoing_http, outgoing_routes
from registry.outgoing.outgoing_routes import Routes
from server.config import outgoing
from server.config.connection_urls import parse_mail_url
from server.config.environment import BadEnvironment
from tests.registry.releases.dialects.certificates import Authority
from tests.tools.forward_proxy import run_proxy

LOOPBACK = [ipaddress.ip_network("127.0.0.0/8"), ipaddress.ip_network("::1")]


class Server(BaseHTTPRequestHandler):
    """Answers as both Prometheus and an identity provider."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        endpoints = dict.fromkeys(("authorization_endpoint", "token_endpoint"), "https://localhost/provider")
        body = json.dumps({"data": {"result": []}, "headers": self.headers.keys(), **endpoints}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *args):
        pass


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture(scope="module")
def port(authority):
    with ThreadingHTTPServer(("127.0.0.1", 0), Server) as server:
        server.socket = authority.build_server_context("localhost").wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server.server_port
        server.shutdown()


@pytest.fixture
def proxy(tmp_path, authority, monkeypatch):
    with run_proxy(tmp_path) as running_proxy:
        routes = Routes(running_proxy.url, authorities=outgoing.parse_authorities(authority.file.read_text()))
        monkeypatch.setattr(outgoing_routes, "current", routes)
        yield running_proxy


def configure(**changes):
    outgoing_routes.current = replace(outgoing_routes.current, **changes)


def post(port, host="localhost", allowed=LOOPBACK):
    return outgoing_http.send("POST", f"https://{host}:{port}/", b"{}", {}, allowed=allowed)


@pytest.mark.programs
def test_proxy_gets_the_checked_address_and_the_server_gets_no_proxy_password(proxy, port):
    assert json.loads(post(port).body)["headers"] == ["Host", "Content-Length"]
    assert proxy.list_requests() == [f"CONNECT 127.0.0.1:{port}"]


@pytest.mark.programs
def test_internal_address_is_refused_before_the_proxy_is_asked(proxy, port):
    configure(proxy_domains=("host", "example.com"))
    for host in ("localhost", "127.0.0.1"):
        with pytest.raises(outgoing_http.BlockedAddressError):
            post(port, host, allowed=())
    assert proxy.list_requests() == []


@pytest.mark.programs
def test_trusted_domain_reaches_the_proxy_by_name(proxy, port):
    configure(proxy_domains=("localhost",))
    assert post(port, allowed=()).status == 200
    assert proxy.list_requests() == [f"CONNECT localhost:{port}"]


@pytest.mark.programs
def test_private_networks_and_listed_domains_are_reached_directly(proxy, port, settings):
    for direct_hosts in (settings.OUTGOING_NO_PROXY, ("localhost",)):
        configure(direct_hosts=direct_hosts)
        assert outgoing_routes.current.choose_proxy(f"https://localhost:{port}") == ""
        assert post(port).status == 200
    assert proxy.list_requests() == []


@pytest.mark.programs
def test_certificate_is_verified_through_the_proxy(proxy, port):
    with pytest.raises(outgoing_http.RequestError, match="mismatch"):
        post(port, "127.0.0.1")
    configure(authorities="")
    with pytest.raises(outgoing_http.RequestError, match="CERTIFICATE_VERIFY_FAILED"):
        post(port)


@pytest.mark.programs
def test_failure_of_the_proxy_is_named_without_its_password(proxy, port):
    configure(proxy_url=proxy.url.replace("secret", "mistyped"))
    with pytest.raises(outgoing_http.RequestError, match=r"proxy refuses the connection to [0-9.:]+ 40[17] [\w ]+$"):
        post(port)
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        configure(proxy_url=f"http://127.0.0.1:{unused.getsockname()[1]}")
        with pytest.raises(outgoing_http.RequestError, match="proxy can't be reached"):
            post(port)


@pytest.mark.programs
def test_prometheus_and_single_sign_on_use_the_proxy_and_the_authority(proxy, port, settings, client, db):
    settings.PROMETHEUS_URL = settings.OIDC_ISSUER = f"https://localhost:{port}"
    assert prometheus.fetch_current_values(f"orders-{port}", ["up"]) == {}
    assert client.get("/sign-in/sso/")["Location"].startswith("https://localhost/provider?")
    assert proxy.list_requests() == [f"CONNECT localhost:{port}"] * 2
    configure(authorities="")
    assert client.get("/sign-in/sso/")["Location"] == "/sign-in/"
    assert "OUTGOING_CA_FILE" in ProviderAnswer.objects.get().refusal


@pytest.mark.long("authoring")
@pytest.mark.programs
def test_mail_trusts_the_authority_and_uses_no_proxy(proxy, port, settings):
    settings.MAILERS = {"default": parse_mail_url(f"smtps://localhost:{port}")}
    settings.MAILERS["default"]["OPTIONS"]["timeout"] = 1
    # The web server sends no greeting, so a timeout after the handshake shows that it is trusted.
    with pytest.raises(smtplib.SMTPServerDisconnected, match="timed out"):
        mailers.default.open()
    configure(authorities="")
    with pytest.raises(ssl.SSLCertVerificationError):
        mailers.default.open()
    assert proxy.list_requests() == []


def test_mistakes_in_the_settings_name_the_variable():
    for url in ("proxy:3128", "socks5://proxy", "http://user:secret@proxy:port"):
        with pytest.raises(BadEnvironment, match=r"^OUTGOING_PROXY (?!.*secret)"):
            outgoing.validate_proxy(url)
    with pytest.raises(BadEnvironment, match="OUTGOING_CA_FILE"):
        outgoing.parse_authorities("/etc/ssl/company.pem")
    assert outgoing.parse_hosts("HOSTS", ["*.Example.com", "::1"], allows_networks=True) == ("example.com", "::1")
    for entry in ("*", "10.0.0.1", "https://10.0.0.1", "example.com/path"):
        with pytest.raises(BadEnvironment, match="HOSTS"):
            outgoing.parse_hosts("HOSTS", [entry])
