"""Private authorities, client certificates, OAuth and AWS credentials, and what a failed connection test says."""

import json
import os
import shutil
import threading
import time
from base64 import b64decode, urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import pika
import pytest

from registry.dead_letters.brokers import OutgoingMessage, QueueAddress, SendStatus
from registry.dead_letters.brokers.kafka_login import sign_msk_token
from registry.dead_letters.connecting import connections
from registry.models import Broker, Environment, Person
from registry.outgoing import outgoing_routes
from server.launching.embedded import find_valkey_server
from server.launching.ports import find_free_port
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import KafkaWorld
from tests.registry.releases.dialects.certificates import Authority

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

HOST = "127.0.0.1"
Save = Callable[..., Broker]
Check = Callable[..., str]
KAFKA_SETTINGS = """
listeners=CONTROLLER://127.0.0.1:{{controller}},PLAINTEXT://127.0.0.1:{{port}},SASL_PLAINTEXT://127.0.0.1:{{guarded}},\\
  SSL://127.0.0.1:{tls},SASL_SSL://127.0.0.1:{oauth}
advertised.listeners=PLAINTEXT://127.0.0.1:{{port}},SASL_PLAINTEXT://127.0.0.1:{{guarded}},\\
  SSL://127.0.0.1:{tls},SASL_SSL://127.0.0.1:{oauth}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL,\\
  SASL_SSL:SASL_SSL
super.users=User:ANONYMOUS;User:CN=a server;User:registry
ssl.keystore.type=PEM
ssl.keystore.location={files.server}
ssl.truststore.type=PEM
ssl.truststore.location={files.authority}
listener.name.ssl.ssl.client.auth=required
listener.name.sasl_ssl.sasl.enabled.mechanisms=OAUTHBEARER
listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=\\
  org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="kafka";
"""


@dataclass(frozen=True)
class Files:
    """Each file but the first has a certificate and its key."""

    authority: Path
    server: Path
    client: Path
    stranger: Path


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("secrets"))


@pytest.fixture(scope="module")
def files(authority: Authority) -> Files:
    stranger = Authority(authority.home, "other").issue_certificate("registry")
    return Files(authority.file, authority.issue_certificate(HOST), authority.issue_certificate("registry"), stranger)


@pytest.fixture
def save(ada: Person, files: Files, settings: Any) -> Save:
    settings.BROKER_SECRETS = str(files.authority.parent)
    environment = Environment.objects.create(slug="secured", name="Secured", position=99)

    def save_broker(kind: str, url: str, **fields: Any) -> Broker:
        texts: Any = {name: str(value) for name, value in fields.items()}
        slug = f"broker-{Broker.objects.count()}"
        return connections.save(slug=slug, environment=environment, kind=kind, url=url, **texts, by=ada)

    return save_broker


@pytest.fixture
def check(save: Save, ada: Person) -> Check:
    return lambda kind, url, **fields: connections.check_connection(save(kind, url, **fields), "orders", by=ada).words


def assert_certificates_are_checked(check: Check, files: Files, kind: str, url: str, **fields: Any) -> None:
    trust = {"authority": files.authority, **fields}
    assert check(kind, url, client_certificate=files.client, **trust).startswith("The broker responds")
    assert "CA that is not trusted" in check(kind, url, client_certificate=files.client, **fields)
    assert "probably requires a client certificate" in check(kind, url, **trust)
    assert "trusts the client certificate's CA" in check(kind, url, client_certificate=files.stranger, **trust)
    other_name = url.replace(HOST, "localhost")
    assert "certificate is not for localhost" in check(kind, other_name, client_certificate=files.client, **trust)


def assert_sends(broker: Broker) -> None:
    with connections.open(broker, "orders") as client:
        assert client.send(OutgoingMessage(b"{}")).sent == SendStatus.CONFIRMED


# --- Kafka -------------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def kafka(tmp_path_factory: pytest.TempPathFactory, files: Files) -> Iterator[dict[str, str]]:
    """The host and port of each listener."""
    ports = {"tls": find_free_port(), "oauth": find_free_port()}
    extra_settings = KAFKA_SETTINGS.format(files=files, **ports)
    with servers.run_real_kafka(tmp_path_factory.mktemp("kafka"), extra_settings) as (plain, guarded):
        KafkaWorld(plain).put(QueueAddress(plain, "orders"), (b"1", (), None, ""))
        yield {"plain": plain, "guarded": guarded} | {name: f"{HOST}:{port}" for name, port in ports.items()}


def test_kafka_with_a_private_authority_and_client_certificates(
    kafka: dict[str, str], check: Check, save: Save, files: Files, monkeypatch: pytest.MonkeyPatch
) -> None:
    url = f"kafkas://{kafka['tls']}"
    assert_certificates_are_checked(check, files, "kafka", url)
    monkeypatch.setattr(
        outgoing_routes, "current", replace(outgoing_routes.current, authorities=files.authority.read_text())
    )
    assert_sends(save("kafka", url, client_certificate=files.client))


def test_kafka_names_a_wrong_scheme_password_or_permission(
    kafka: dict[str, str], check: Check, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("registry.dead_letters.brokers.kafka.METADATA_WAITS_S", (1,))
    assert "Begin its URL with kafkas://" in check("kafka", f"kafka://{kafka['tls']}")
    assert "doesn't answer with TLS" in check("kafka", f"kafkas://{kafka['plain']}")
    monkeypatch.undo()
    login, _, host = kafka["guarded"].removeprefix("kafka://").partition("@")
    monkeypatch.setenv("BROKER_KAFKA", "reader:wrong")
    assert check("kafka", f"kafka://{host}", credentials="env:BROKER_KAFKA").startswith("Kafka refuses the login")
    monkeypatch.setenv("BROKER_KAFKA", login)
    assert "may not describe the topic orders" in check("kafka", f"kafka://{host}", credentials="env:BROKER_KAFKA")


def build_token(*, lifetime_s: int = 600) -> str:
    """Return a token without a signature, which Kafka's validator for tests accepts."""
    claims = {"sub": "registry", "iat": int(time.time()) - 100, "exp": int(time.time()) + lifetime_s}
    parts = [urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in ({"alg": "none"}, claims)]
    return ".".join([*parts, ""])


@contextmanager
def run_https(authority: Authority, answer: Callable[[Any, bytes], tuple[int, Any]]) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status, body = answer(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
            content = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, *_: Any) -> None:
            """Log nothing."""

    with HTTPServer((HOST, 0), Handler) as server:
        server.socket = authority.build_server_context(HOST).wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"https://{HOST}:{server.server_port}"
        server.shutdown()


def test_kafka_with_oauth(
    kafka: dict[str, str], check: Check, save: Save, authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> None:
    forms = []

    def issue_token(headers: Any, form: bytes) -> tuple[int, Any]:
        forms.append(form)
        if b64decode(headers["Authorization"].removeprefix("Basic ")) != b"registry:s3cret":
            return 401, {"error": "invalid_client"}
        return 200, {"access_token": build_token(), "expires_in": 600}

    url = f"kafkas://{kafka['oauth']}?sasl=OAUTHBEARER&logicalCluster=lkc-1"
    fields = {"authority": authority.file, "credentials": "env:BROKER_KAFKA"}
    with run_https(authority, issue_token) as token_url:
        monkeypatch.setenv("BROKER_KAFKA", "registry:s3cret")
        broker = save("kafka", url, token_url=token_url, token_scope="kafka", **fields)
        assert_sends(broker)
        with connections.open(broker, "orders") as client:
            assert (client.list_readers(), client.measure_lag("payers")) == ([], None)
        assert forms == [b"grant_type=client_credentials&scope=kafka"]
        monkeypatch.setenv("BROKER_KAFKA", "registry:wrong")
        assert check("kafka", url, token_url=token_url, **fields).endswith("401 without a token. invalid_client")
    monkeypatch.setenv("BROKER_KAFKA", build_token())
    assert check("kafka", url, **fields).startswith("The broker responds")
    monkeypatch.setenv("BROKER_KAFKA", build_token(lifetime_s=-50))
    assert check("kafka", url, **fields).startswith("Kafka refuses the login")


# --- RabbitMQ, NATS and Valkey -----------------------------------------------------------------------------------


def test_rabbitmq_with_a_private_authority_and_client_certificates(
    check: Check, save: Save, authority: Authority, files: Files, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    port = find_free_port()
    server = servers.RabbitMQ(tmp_path)
    server.home.mkdir(exist_ok=True)
    trusted, certificate = (
        server.resolve_in_chroot(Path(shutil.copy(file, server.home))) for file in (files.authority, files.server)
    )
    (server.home / "plugins").write_text("[rabbitmq_auth_mechanism_ssl].")
    server.extra_settings = (
        f"listeners.ssl.1 = {HOST}:{port}\nssl_options.cacertfile = {trusted}\n"
        f"ssl_options.certfile = {certificate}\nssl_options.keyfile = {certificate}\n"
        "ssl_options.verify = verify_peer\nssl_options.fail_if_no_peer_cert = true\n"
        "auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = EXTERNAL\n"
        "ssl_cert_login_from = subject_alternative_name\nssl_cert_login_san_type = dns\n"
    )
    url, login = f"amqps://{HOST}:{port}", {"credentials": "env:BROKER_RABBIT"}
    monkeypatch.setenv("BROKER_RABBIT", f"tests:{server.password}")
    try:
        server.start()
        with closing(pika.BlockingConnection(pika.URLParameters(server.url))) as connection:
            connection.channel().queue_declare("orders", durable=True)
        assert_certificates_are_checked(check, files, "rabbitmq", url, **login)
        assert "Begin its URL with amqps://" in check("rabbitmq", f"amqp://{HOST}:{port}", **login)
        trust = {"authority": files.authority, "client_certificate": files.client}
        assert check("rabbitmq", url, **trust).startswith("RabbitMQ refuses the login")
        assert "vhost nowhere not found" in check("rabbitmq", f"{url}/nowhere", **trust, **login)
        certificate_of_user = authority.issue_certificate("tests")
        assert_sends(save("rabbitmq", url, authority=files.authority, client_certificate=certificate_of_user))
    finally:
        server.stop()


def test_nats_with_a_private_authority_and_client_certificates(check: Check, files: Files, tmp_path: Path) -> None:
    options = ("--tlsverify", "--tlscert", files.server, "--tlskey", files.server, "--tlscacert", files.authority)
    with servers.run_nats(tmp_path, *map(str, options)) as url:
        assert_certificates_are_checked(check, files, "nats", url.replace("nats:", "tls:"))


def test_valkey_with_a_private_authority_and_client_certificates(check: Check, files: Files, tmp_path: Path) -> None:
    port = find_free_port()
    options = ("--tls-port", port, "--tls-cert-file", files.server, "--tls-key-file", files.server)
    more_options = ("--tls-ca-cert-file", files.authority, "--bind", HOST, "--port", 0, "--dir", tmp_path)
    command = [str(part) for part in (find_valkey_server(), *options, *more_options)]
    with servers.run_server(command, tmp_path / "valkey.log", is_ready=servers.make_port_check(port)):
        assert_certificates_are_checked(check, files, "redis-streams", f"rediss://{HOST}:{port}")


# --- AWS ---------------------------------------------------------------------------------------------------------


def test_sqs_uses_the_credential_chain_when_told_to(
    check: Check, aws_file: Path, authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> None:
    logins = []

    def answer_as_sqs(headers: Any, _: bytes) -> tuple[int, Any]:
        logins.append((headers["Authorization"].partition("=")[2].partition("/")[0], headers["X-Amz-Security-Token"]))
        return 200, {
            "QueueUrl": f"https://{headers['Host']}/orders",
            "Attributes": {"ApproximateNumberOfMessages": "3"},
        }

    with run_https(authority, answer_as_sqs) as url:
        test = partial(check, "sqs", url, authority=authority.file)
        aws_file.write_text("[orders]\naws_access_key_id = of-a-file\naws_secret_access_key = s3cret\n")
        for name, value in {
            "ACCESS_KEY_ID": "temporary",
            "SECRET_ACCESS_KEY": "a/b+c",
            "SESSION_TOKEN": "session",
        }.items():
            monkeypatch.setenv(f"AWS_{name}", value)
        assert "needs an access key" in test()
        assert "CA that is not trusted" in test(credentials="aws:default", authority="")
        assert logins == []
        assert (
            test(credentials="aws:default")
            == test(credentials="aws:orders")
            == "The broker responds: 3 messages in orders."
        )
    assert (logins[0], logins[-1]) == (("temporary", "session"), ("of-a-file", None))


def test_sqs_assumes_a_role_with_a_web_identity(
    check: Check, aws_file: Path, urls: dict[object, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """As in a pod on EKS. moto answers as STS."""
    identity = aws_file.with_name("identity")
    identity.write_text(build_token())
    monkeypatch.setenv("AWS_ENDPOINT_URL_STS", f"http://{HOST}:{urlsplit(urls[servers.run_sqs]).port}")
    monkeypatch.setenv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/registry")
    monkeypatch.setenv("AWS_WEB_IDENTITY_TOKEN_FILE", str(identity))
    monkeypatch.setenv("AWS_DEFAULT_REGION", "eu-west-1")
    words = check("sqs", os.environ["AWS_ENDPOINT_URL_STS"], credentials="aws:default")
    assert words.startswith("The broker responds. SQS, orders:")


def test_msk_token_is_a_signed_request_to_connect(
    kafka: dict[str, str], check: Check, files: Files, aws_file: Path
) -> None:
    url = urlsplit(urlsafe_b64decode(sign_msk_token("key", "s3cret", "session", "eu-west-1") + "==").decode())
    query = dict(parse_qsl(url.query))
    assert (url.netloc, query["Action"]) == ("kafka.eu-west-1.amazonaws.com", "kafka-cluster:Connect")
    assert query["X-Amz-Credential"].endswith("/eu-west-1/kafka-cluster/aws4_request")
    assert (query["X-Amz-Security-Token"], len(query["X-Amz-Signature"])) == ("session", 64)
    aws_file.write_text("[default]\naws_access_key_id = key\naws_secret_access_key = s3cret\n")
    address = f"kafkas://{kafka['oauth']}?sasl=AWS_MSK_IAM&region=eu-west-1"
    # Only Amazon's own brokers can verify the token.
    assert "invalid_token" in check("kafka", address, authority=files.authority, credentials="aws:default")
