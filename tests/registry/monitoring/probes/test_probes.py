"""Synthetic checks of each protocol, from the contract to a real server on this machine."""

import asyncio
import os
import socket
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace
from ipaddress import ip_network
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from registry.design.record import DesignRecord
from registry.design.synthetic_requests import SyntheticRequest, build_synthetic_request
from registry.monitoring import probes
from registry.outgoing import outgoing_routes
from server.launching.ports import find_free_port
from tests.registry.dead_letters.brokers import servers
from tests.registry.releases.dialects.certificates import Authority
from tests.tools.forward_proxy import run_proxy

pytestmark = pytest.mark.quick

Check = Callable[..., str]
LOOPBACK = (ip_network("127.0.0.0/8"),)
DAILY = {"file_pattern": "prices-{date}.csv", "schedule": "daily at 02:30 UTC"}
ADDRESSES = [("grpc", "http"), ("websocket", "http"), ("amqp", "amqp"), ("file", "sftp"), ("file", "ftps")]


@pytest.fixture
def check(tmp_path: Path) -> Check:
    """Check a contract at an address, and return the problem."""

    def run(protocol, url, path="", secret="", networks=LOOPBACK, read_ms=30_000, **definition) -> str:
        contract = {
            "name": "orders",
            "protocol": protocol,
            "base_urls": [{"environment": "production", "url": url}] if url.startswith("http") else [],
            "authentication": {"type": "bearer_jwt"},
            "definition": {"location": url, **definition},
            "policy": {"timeouts": {"read_ms": read_ms}},
        }
        record = DesignRecord.model_validate({"contracts": [contract]})
        (tmp_path / "reader").write_text(secret)
        request = build_synthetic_request(record, "orders", "production", path, (("main", url),))
        return probes.run(request, probes.Access.read(networks, tmp_path, "reader")).problem

    return run


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path, "ca")


@pytest.fixture(params=["direct", "through a proxy"])
def route(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    if request.param == "direct":
        yield
        return
    for variable in ("no_proxy", "no_grpc_proxy"):
        monkeypatch.delenv(variable, raising=False)
    with run_proxy(tmp_path) as proxy:
        monkeypatch.setattr(outgoing_routes, "current", outgoing_routes.Routes(proxy.url))
        yield
        assert proxy.list_requests()


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder whose only matching file is from 2001."""
    out = tmp_path / "served" / "out"
    out.mkdir(parents=True)
    (out / "notes.txt").touch()
    (out / "prices-old.csv").touch()
    os.utime(out / "prices-old.csv", (1e9, 1e9))
    return out


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "scheme"), ADDRESSES)
def test_internal_addresses_are_refused_and_silent_servers_fail(check: Check, protocol: str, scheme: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.setblocking(False)
        url = f"{scheme}://127.0.0.1:{silent.getsockname()[1]}"
        assert "CHECK_NETWORKS" in check(protocol, url, secret="a:b", networks=())
        with pytest.raises(BlockingIOError):
            silent.accept()
        assert ("DEADLINE" if protocol == "grpc" else "50 ms") in check(protocol, url, secret="a:b", read_ms=50)


@pytest.mark.programs
@pytest.mark.usefixtures("route")
def test_grpc_check_works_with_mutual_tls(check: Check, authority: Authority, monkeypatch: pytest.MonkeyPatch) -> None:
    import grpc
    from grpc_health.v1 import health, health_pb2_grpc

    def listen(name: str) -> str:
        pair = authority.issue_certificate(name).read_bytes()
        tls = grpc.ssl_server_credentials([(pair, pair)], authority.file.read_bytes(), require_client_auth=True)
        return f"https://127.0.0.1:{server.add_secure_port('127.0.0.1:0', tls)}"

    with ThreadPoolExecutor(1) as pool:
        server, states = grpc.server(pool), health.HealthServicer()
        states.set("stock.Stock", "NOT_SERVING")
        health_pb2_grpc.add_HealthServicer_to_server(states, server)
        url, misnamed, client_certificate = (
            listen("127.0.0.1"),
            listen("other.example"),
            authority.issue_certificate("registry").read_text(),
        )
        plain_url = f"http://127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        try:
            assert check("grpc", url, secret=client_certificate) == check("grpc", plain_url, secret="abc") == ""
            assert "NOT_SERVING" in check("grpc", plain_url, "stock.Stock")
            assert "NOT_FOUND" in check("grpc", plain_url, "stock.Other")
            assert "UNAVAILABLE" in check("grpc", url)
            assert "UNAVAILABLE" in check("grpc", misnamed, secret=client_certificate)
            routes = replace(outgoing_routes.current, authorities=authority.file.read_text())
            authority.file.unlink()
            assert "UNAVAILABLE" in check("grpc", url, secret=client_certificate)
            monkeypatch.setattr(outgoing_routes, "current", routes)
            assert check("grpc", url, secret=client_certificate) == ""
        finally:
            server.stop(None).wait()


@pytest.mark.programs
@pytest.mark.usefixtures("route")
def test_websocket_check_verifies_handshake_and_frames(check: Check, authority: Authority) -> None:
    from websockets.asyncio.server import serve

    paths = []

    def admit(connection: Any, request: Any) -> Any:
        paths.append(request.path)
        if request.path == "/moved":
            response = connection.respond(302, "")
            response.headers["Location"] = "/elsewhere"
            return response
        return None if request.headers.get("Authorization") == "Bearer abc" else connection.respond(401, "")

    async def greet(connection: Any) -> None:
        if connection.request.path == "/greeting":
            await connection.send('{"state": "private"}')
        if connection.request.path == "/closing":
            return
        if connection.request.path == "/silent":
            connection.protocol.receive_data = lambda data: None
        await connection.wait_closed()

    def run_checks(url: str) -> None:
        number = {"name": "a", "body_schema": '{"properties": {"state": {"type": "integer"}}}'}
        anything = {"name": "b", "body_schema": '{"type": "object"}'}
        assert check("websocket", url, secret="abc", frames=[number]) == ""
        assert check("websocket", url, "/greeting", "abc", frames=[number, anything]) == ""
        problem = check("websocket", url, "/greeting", "abc", frames=[number])
        assert "$.state" in problem and "private" not in problem
        assert "ConnectionClosed" in check("websocket", url, "/closing", "abc")
        assert check("websocket", url, "/silent", "abc", read_ms=300) == "No response within 300 ms."
        assert "401" in check("websocket", url) and "401" in check("rest", url, "/")
        assert check("websocket", url, "/moved", "abc") and "/elsewhere" not in paths
        problem = check("rest", url, "/", "private\nlines")
        assert "reader" in problem and "private" not in problem
        authority.file.unlink()
        assert "CERTIFICATE_VERIFY_FAILED" in check("websocket", url, secret="abc")

    async def serve_and_check() -> None:
        async with serve(
            greet, "127.0.0.1", 0, process_request=admit, ssl=authority.build_server_context("127.0.0.1")
        ) as server:
            await asyncio.to_thread(run_checks, f"https://127.0.0.1:{next(iter(server.sockets)).getsockname()[1]}")

    run_in_thread(serve_and_check)


@pytest.mark.brokers
def test_amqp_check_verifies_login_and_exchange(check: Check, tmp_path: Path) -> None:
    with servers.run_rabbitmq(tmp_path / "rabbitmq") as address:
        login, _, host = urlsplit(address).netloc.partition("@")
        url = f"amqp://{host}/%2F"
        assert check("amqp", url, secret=login, exchange="amq.topic") == ""
        for _ in range(2):  # The first check must not create it.
            assert "no exchange orders" in check("amqp", url, secret=login, exchange="orders")
        assert "ACCESS_REFUSED" in check("amqp", url, secret="tests:wrong")
        assert "user:password" in check("amqp", url)


@pytest.mark.long("monitoring")
@pytest.mark.programs
@pytest.mark.usefixtures("route")
def test_sftp_check_verifies_host_key_and_files(check: Check, folder: Path, tmp_path: Path) -> None:
    import asyncssh

    host_key, client_key = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(2))

    class Passwords(asyncssh.SSHServer):
        def password_auth_supported(self) -> bool:
            return True

        def validate_password(self, username: str, password: str) -> bool:
            return (username, password) == ("reader", "right")

    def run_checks(port: int) -> None:
        url = f"sftp://127.0.0.1:{port}/out"
        assert "known_hosts" in check("file", url, secret="reader:right")
        (tmp_path / "known_hosts").write_text(f"[127.0.0.1]:{port} {host_key.export_public_key().decode()}")
        assert check("file", url, secret=f"reader:\n{client_key.export_private_key().decode()}") == ""
        assert_folder_checks(check, url, folder)

    async def serve_and_check() -> None:
        async with asyncssh.listen(
            "127.0.0.1",
            0,
            server_factory=Passwords,
            server_host_keys=[host_key],
            authorized_client_keys=asyncssh.import_authorized_keys(client_key.export_public_key().decode()),
            sftp_factory=lambda channel: asyncssh.SFTPServer(channel, chroot=bytes(folder.parent)),
            gss_host=None,
        ) as server:
            await asyncio.to_thread(run_checks, server.get_port())

    run_in_thread(serve_and_check)


FTP_SERVER = """
import sys
from pyftpdlib.handlers import TLS_FTPHandler as handler
from pyftpdlib.servers import FTPServer
port, folder, handler.certfile = sys.argv[1:]
handler.auth_failed_timeout, handler.tls_control_required, handler.tls_data_required = 0, True, True
handler.authorizer.add_user("reader", "right", folder, perm="el")
FTPServer(("127.0.0.1", int(port)), handler).serve_forever()
"""


@pytest.mark.programs
@pytest.mark.usefixtures("route")
def test_ftps_check_verifies_files_over_tls(check: Check, folder: Path, authority: Authority, tmp_path: Path) -> None:
    port, certificate = find_free_port(), authority.issue_certificate("127.0.0.1")
    command = [sys.executable, "-c", FTP_SERVER, str(port), str(folder.parent), str(certificate)]
    with servers.run_server(command, tmp_path / "ftp.log", is_ready=servers.make_port_check(port)):
        assert_folder_checks(check, f"ftps://127.0.0.1:{port}/out", folder)
        assert "TLS required" in check("file", f"ftp://127.0.0.1:{port}/out", secret="reader:right")


@pytest.mark.long("monitoring")
@pytest.mark.brokers
@pytest.mark.usefixtures("route")
def test_s3_check_verifies_bucket_and_files(check: Check, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    import boto3

    with servers.run_sqs(tmp_path) as address:
        monkeypatch.setenv("AWS_ENDPOINT_URL_S3", f"http://127.0.0.1:{urlsplit(address).port}")
        with closing(boto3.Session("a", "b", region_name="us-east-1").client("s3")) as client:
            client.create_bucket(Bucket="prices")
            client.put_object(Bucket="prices", Key="out/prices-new.csv")
        assert check("file", "s3://prices/out", secret="a:b", **DAILY) == ""
        assert "NoSuchBucket" in check("file", "s3://other/out", secret="a:b")
        assert "CHECK_NETWORKS" in check("file", "s3://prices/out", secret="a:b", networks=())


@pytest.mark.long("monitoring")
@pytest.mark.brokers
def test_the_marker_of_a_folder_in_s3_is_no_file(tmp_path, monkeypatch):
    import boto3

    with servers.run_sqs(tmp_path) as address:
        monkeypatch.setenv("AWS_ENDPOINT_URL_S3", f"http://127.0.0.1:{urlsplit(address).port}")
        with closing(boto3.Session("a", "b", region_name="us-east-1").client("s3")) as client:
            client.create_bucket(Bucket="prices")
            for key in ("out/", "out/archive/", "out/prices.csv"):
                client.put_object(Bucket="prices", Key=key)
        request = SyntheticRequest("LIST", "s3://prices/out", "", "", 30_000, probe="s3")
        listing = probes.run(request, probes.Access(LOOPBACK, tmp_path, "reader", "a:b")).listing
    assert listing and [name for name, _ in listing.files] == ["prices.csv"]


def assert_folder_checks(check: Check, url: str, folder: Path) -> None:
    assert "2001-09-09" in check("file", url, secret="reader:right", **DAILY)
    (folder / "prices-new.csv").touch()
    assert check("file", url, secret="reader:right", **DAILY) == ""
    assert "No such file" in check("file", url, "/missing", "reader:right")
    assert check("file", url, secret="reader:wrong")


def run_in_thread(main: Callable[[], Any]) -> None:
    """Run a coroutine in another thread, because the browser's event loop may be running in this one."""
    with ThreadPoolExecutor(1) as pool:
        pool.submit(asyncio.run, main()).result()
