"""A malicious server or proxy can't make a client send a password unencrypted, or connect to another host."""

import datetime
import ipaddress
import socket
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from registry.dead_letters.brokers import BrokerError, NoSuchQueue, QueueAddress, Unreachable, connect
from registry.dead_letters.connecting import connections
from registry.models import Environment, Integration
from tests import letters
from tests.registry.dead_letters.brokers import servers

pytestmark = pytest.mark.brokers

NAME = "nats.example.com"
PASSWORD = "s3cret-word"


class FakeNatsServer:
    """A port that greets clients like a NATS server, answers each PING, and records what it receives."""

    def __init__(self, greeting: bytes) -> None:
        self.greeting, self.received = greeting, b""
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.server.getsockname()[1]
        self.thread = threading.Thread(target=self._serve, daemon=True)
        self.thread.start()

    def _serve(self) -> None:
        line, _ = self.server.accept()
        # A client that gave up on its handshake may leave the connection open.
        with line, suppress(TimeoutError):
            line.settimeout(10)
            line.sendall(self.greeting)
            while data := line.recv(4096):
                self.received += data
                if b"PING" in data:
                    line.sendall(b"PONG\r\n")

    def close(self) -> None:
        self.server.close()
        self.thread.join(10)


@pytest.fixture
def credentials(monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setenv("BROKER_NATS", f"registry:{PASSWORD}")
    return "env:BROKER_NATS"


@pytest.mark.long("brokers")
@pytest.mark.parametrize("tls_info", ["", ',"tls_required":false', ',"tls_available":true'])
def test_password_is_never_sent_to_a_server_without_tls(approved: Integration, credentials: str, tls_info: str) -> None:
    server = FakeNatsServer(
        f'INFO {{"server_id":"x","version":"2.10.0","auth_required":true,"headers":true{tls_info}}}\r\n'.encode()
    )
    production = Environment.objects.get(slug="production")
    broker = letters.create_broker(
        production, kind="nats", url=f"tls://localhost:{server.port}", credentials=credentials
    )
    is_offered = "true" in tls_info
    words = "not responding" if is_offered else "does not use TLS"
    with pytest.raises(Unreachable, match=words), connections.open(broker, "orders"):
        pytest.fail("It was opened.")
    server.close()
    # A server that offers TLS only gets the beginning of a handshake.
    assert server.received[:1] == (b"\x16" if is_offered else b"")
    assert PASSWORD.encode() not in server.received


def create_certificate(home: Path) -> tuple[Path, Path]:
    """Create a self-signed certificate for NAME. Return its file and that of its key."""
    key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, NAME)])
    now = datetime.datetime.now(datetime.UTC)
    signed_certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(days=1))
        .not_valid_after(now + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(NAME)]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
    )
    cert_path, key_path = home / "certificate.pem", home / "key.pem"
    cert_path.write_bytes(signed_certificate.public_bytes(serialization.Encoding.PEM))
    key_path.write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    return cert_path, key_path


@pytest.mark.parametrize("scheme", ["tls", "nats"])
def test_connection_uses_the_checked_address_and_verifies_the_name(
    approved: Integration, credentials: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, settings: Any, scheme: str
) -> None:
    cert_path, key_path = create_certificate(tmp_path)
    login = ("--user", "registry", "--pass", PASSWORD)
    with servers.run_nats(tmp_path, "--tls", "--tlscert", str(cert_path), "--tlskey", str(key_path), *login) as url:
        port = int(url.rpartition(":")[2])
        settings.BROKER_NETWORKS = [(ipaddress.ip_network("127.0.0.1/32"), port)]
        production = Environment.objects.get(slug="production")
        broker = letters.create_broker(
            production, kind="nats", url=f"{scheme}://{NAME}:{port}", credentials=credentials
        )
        lookups = simulate_dns_rebinding(monkeypatch, "127.0.0.1", "127.0.0.2")
        with pytest.raises(BrokerError, match="certificate"), connections.open(broker, "orders"):
            pytest.fail("Nobody vouches for it.")
        lookups.clear()
        monkeypatch.setenv("SSL_CERT_FILE", str(cert_path))
        with (
            pytest.raises(BrokerError, match="no stream of orders"),
            connections.open(broker, "orders") as client,
        ):
            client.measure_depth()
        assert lookups == [NAME]


def simulate_dns_rebinding(monkeypatch: pytest.MonkeyPatch, first: str, then: str) -> list[str]:
    """Let NAME resolve to `first` in the first lookup, and to `then` afterwards. Return the list of lookups."""
    real, lookups = socket.getaddrinfo, list[str]()

    def getaddrinfo(host: Any, *args: Any, **kwargs: Any) -> Any:
        if host != NAME:
            return real(host, *args, **kwargs)
        lookups.append(host)
        return real(first if len(lookups) == 1 else then, *args, **kwargs)

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    return lookups


# --- Redis -------------------------------------------------------------------------------------------------------


class MovingRedisServer:
    """A Redis server that tells clients, if they ask for such notifications, that it moves to another host."""

    def __init__(self, to: str) -> None:
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.server.getsockname()[1]
        self.moving = f">4\r\n+MOVING\r\n:1\r\n:30\r\n+{to}:{self.port}\r\n".encode()
        self.other = socket.create_server((to, self.port))
        self.other.settimeout(0.2)
        self.received = b""
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        with suppress(OSError):
            while True:
                line, _ = self.server.accept()
                threading.Thread(target=self._answer, args=(line,), daemon=True).start()

    def _answer(self, line: socket.socket) -> None:
        with line, suppress(OSError):
            while data := line.recv(4096):
                self.received += data
                for command in data.split(b"\r\n*"):
                    if b"HELLO" in command.upper():
                        line.sendall(b"%1\r\n$5\r\nproto\r\n:3\r\n")
                    elif b"PING" in command.upper():
                        line.sendall(self.moving + b"+PONG\r\n")
                    elif b"XINFO" in command:
                        line.sendall(b"-ERR no such key\r\n")
                    else:
                        line.sendall(b"+OK\r\n")

    def is_followed(self) -> bool:
        """Whether a client connected to the other host."""
        with suppress(TimeoutError):
            self.other.accept()[0].close()
            return True
        return False

    def close(self) -> None:
        self.server.close()
        self.other.close()


@pytest.mark.long("brokers")
def test_redis_client_does_not_follow_a_move_to_another_host(
    approved: Integration, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    server = MovingRedisServer("127.0.0.77")
    settings.BROKER_NETWORKS = [(ipaddress.ip_network("127.0.0.1/32"), server.port)]
    monkeypatch.setenv("BROKER_VALKEY", f"registry:{PASSWORD}")
    production = Environment.objects.get(slug="production")
    broker = letters.create_broker(
        production, url=f"redis://127.0.0.1:{server.port}/0", credentials="env:BROKER_VALKEY"
    )
    with pytest.raises(NoSuchQueue), connections.open(broker, "orders") as client:
        client.measure_depth()
    is_followed = server.is_followed()
    server.close()
    assert PASSWORD.encode() in server.received
    assert (is_followed, b"MAINT_NOTIFICATIONS" in server.received) == (False, False)


# --- Amazon SQS --------------------------------------------------------------------------------------------------


@pytest.fixture
def ours(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """AWS credentials of the machine, which the registry must not use."""
    (tmp_path / "credentials").write_text(
        f"[default]\naws_access_key_id = of-a-file\naws_secret_access_key = {PASSWORD}\n"
    )
    (tmp_path / "config").write_text("[default]\nregion = of-a-file\ndefaults_mode = auto\n")
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(tmp_path / "credentials"))
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", "of-the-machine")
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", PASSWORD)


@pytest.mark.long("brokers")
@pytest.mark.parametrize("login", ["", "key@", "key:@", ":secret@"])
def test_sqs_never_uses_the_machine_credentials(ours: None, login: str) -> None:
    with servers.run_recording_sqs() as (url, heard):
        with pytest.raises(Unreachable, match="needs an access key and its secret"):
            connect("sqs", QueueAddress(url.replace("://", f"://{login}"), "orders"))
        assert heard == []


@pytest.mark.long("brokers")
def test_sqs_ignores_proxy_and_region_settings_of_the_machine(ours: None, monkeypatch: pytest.MonkeyPatch) -> None:
    with servers.run_recording_sqs() as (url, heard), servers.run_recording_sqs() as (proxy, elsewhere):
        for variable in ("HTTP_PROXY", "http_proxy", "AWS_EC2_METADATA_SERVICE_ENDPOINT"):
            monkeypatch.setenv(variable, proxy)
        connect("sqs", QueueAddress(url.replace("://", "://key:secret@"), "orders")).close()
        [authorization] = heard
        assert authorization.startswith("AWS4-HMAC-SHA256 Credential=key/")
        assert "/us-east-1/sqs/" in authorization
        assert elsewhere == []
