"""Real brokers for the tests. They listen on the loopback interface and end with the tests. Tests of brokers that
aren't installed are skipped with a message.
"""

import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import MappingProxyType
from typing import Any

import pytest

from server.launching.embedded import find_valkey_server
from server.launching.ports import find_free_port
from server.launching.processes import Process, kill_group, read_last_lines, spawn, stop, stop_all
from tests import tools
from tests.programs import skip_without

RABBITMQ = Path("/usr/lib/rabbitmq/bin/rabbitmq-server")
ROOT = os.environ.get("RABBITMQ_ROOT", "")
"""The root directory of another Debian release, to test with its version of RabbitMQ."""
MAX_BYTES = 4_000_000
"""The maximum message size. It is small, so that tests with messages that are too large remain fast."""
ERLANG_SPARE = "+S 1:1 +SDio 1 +sbwt none +sbwtdcpu none +sbwtdio none +P 32768 +t 262144"
KEEP_COUNTS = "-rabbit core_metrics_gc_interval 86400000"
"""By default, a clean-up every two minutes loses the last counts of closed connections, which can hide a purge."""
SHARED_RABBITMQ = "REGISTRY_TEST_RABBITMQ"
"""The variable with the URL of the server that all workers use. Each start takes six seconds of processor time."""
RESTARTS: dict[Path, Callable[..., None]] = {}
"""How to restart each server of `run_server`, by its log."""
MOCK_KAFKA = """
import sys, time
from confluent_kafka import Consumer
owner = Consumer({"bootstrap.servers": "unused", "group.id": "mock", "test.mock.num.brokers": 1, "log_level": 0})
broker = next(iter(owner.list_topics(timeout=10).brokers.values()))
print(f"{broker.host}:{broker.port}", flush=True)
time.sleep(3600)
"""


def start_server(
    command: list[str],
    log: Path,
    *,
    is_ready: Callable[[], bool],
    dies_by: signal.Signals = signal.SIGKILL,
    environment: Mapping[str, str] = MappingProxyType({}),
) -> Process:
    """Start a server, and wait until it responds."""
    process = spawn(command, log=log, exit_signal=dies_by, env={**os.environ, **environment})
    deadline = time.monotonic() + 60
    while not is_ready():
        if process.poll() is not None or time.monotonic() > deadline:
            stop(process, by=signal.SIGTERM)
            pytest.fail(f"{command[0]} did not start:\n{read_last_lines(log)}")
        time.sleep(0.05)
    return process


@contextmanager
def run_server(command: list[str], log: Path, *, is_ready: Callable[[], bool]) -> Iterator[None]:
    """Run a server until the block ends."""
    process = start_server(command, log, is_ready=is_ready)

    def restart(by: signal.Signals, meanwhile: Callable[[], None] = lambda: None) -> None:
        nonlocal process
        stop(process, by=by)
        meanwhile()
        log.write_text("")
        process = start_server(command, log, is_ready=is_ready)

    RESTARTS[log] = restart
    try:
        yield
    finally:
        stop(process, by=signal.SIGTERM)


def make_port_check(port: int) -> Callable[[], bool]:
    def is_listening() -> bool:
        with socket.socket() as trial:
            trial.settimeout(0.5)
            return trial.connect_ex(("127.0.0.1", port)) == 0

    return is_listening


@dataclass
class RabbitMQ:
    """A RabbitMQ server without plugins, with its own user. After a kill, it can be started again with its stored
    messages.
    """

    home: Path
    port: int = field(default_factory=find_free_port)
    distribution: int = field(default_factory=find_free_port)
    names: int = field(default_factory=find_free_port)
    password: str = field(default_factory=lambda: secrets.token_hex(8))
    extra_settings: str = ""
    program: Path = RABBITMQ
    process: Process | None = field(default=None, init=False)
    register: Process | None = field(default=None, init=False)
    """Erlang's port mapper (epmd)."""

    @property
    def url(self) -> str:
        return f"amqp://tests:{self.password}@127.0.0.1:{self.port}/%2F"

    def __post_init__(self) -> None:
        if ROOT:
            self.home = Path(ROOT, "tmp", secrets.token_hex(4))
            # The default reads /proc, which a chroot doesn't have.
            self.extra_settings += "\nvm_memory_calculation_strategy = allocated\n"

    def resolve_in_chroot(self, path: Path) -> str:
        """Return a path as the server sees it, which may run in a chroot."""
        return f"/{path.relative_to(ROOT)}" if ROOT else str(path)

    def start(self) -> None:
        if not Path(ROOT, *RABBITMQ.parts[1:]).exists() if ROOT else not self.program.exists():
            skip_without("rabbitmq-server")
        self.home.mkdir(exist_ok=True)
        settings = self.home / "rabbitmq.conf"
        settings.write_text(
            f"listeners.tcp.1 = 127.0.0.1:{self.port}\ndefault_user = tests\ndefault_pass = {self.password}\n"
            f"log.console = true\nmax_message_size = {MAX_BYTES}\n{self.extra_settings}"
        )
        environment = {
            "ERL_CRASH_DUMP_SECONDS": "0",
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": str(self.names),
            "HOME": self.resolve_in_chroot(self.home),
            "RABBITMQ_BASE": self.resolve_in_chroot(self.home),
            "RABBITMQ_CONFIG_FILE": self.resolve_in_chroot(settings),
            "RABBITMQ_CONF_ENV_FILE": "/dev/null",
            "RABBITMQ_DIST_PORT": str(self.distribution),
            "RABBITMQ_ENABLED_PLUGINS_FILE": self.resolve_in_chroot(self.home / "plugins"),
            "RABBITMQ_LOGS": "-",
            "RABBITMQ_MNESIA_BASE": self.resolve_in_chroot(self.home / "mnesia"),
            "RABBITMQ_NODENAME": f"tests-{self.port}@localhost",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"{ERLANG_SPARE} {KEEP_COUNTS}",
        }
        log = self.home / "rabbitmq.log"
        within = ["chroot", ROOT] if ROOT else []
        if not self.register or self.register.poll() is not None:
            # Otherwise the node starts its own, which would keep running after the tests.
            command = [*within, "epmd", "-port", str(self.names)]
            self.register = start_server(command, log, is_ready=make_port_check(self.names), environment=environment)
        # The Erlang VM is a child of this process. It is only ended if this process is terminated with SIGTERM.
        self.process = start_server(
            [*within, str(self.program)],
            log,
            is_ready=make_port_check(self.port),
            dies_by=signal.SIGTERM,
            environment=environment,
        )

    def control(self, *arguments: str) -> None:
        within = ["chroot", ROOT] if ROOT else []
        program = self.program.with_name("rabbitmqctl")
        command = [*within, str(program), "-n", f"tests-{self.port}@localhost", *arguments]
        environment = {"HOME": self.resolve_in_chroot(self.home), "ERL_EPMD_PORT": str(self.names)}
        run = subprocess.run(command, env=os.environ | environment, check=False, capture_output=True, timeout=60)
        assert run.returncode == 0, run.stderr.decode()

    def kill(self) -> None:
        """Kill the server with SIGKILL, as the kernel does when memory runs out."""
        assert self.process
        kill_group(self.process.pid)
        self.process.wait()
        # The Erlang VM is a child of that process, and ends a moment later.
        while make_port_check(self.port)():
            time.sleep(0.01)

    def restart(self, by: signal.Signals, meanwhile: Callable[[], None] = lambda: None) -> None:
        assert self.process
        if by == signal.SIGKILL:
            self.kill()
        else:
            self.process.send_signal(by)
            self.process.wait(60)
        meanwhile()
        self.start()

    def stop(self) -> None:
        stop_all([(process, signal.SIGTERM) for process in (self.process, self.register) if process])


@contextmanager
def run_rabbitmq(home: Path) -> Iterator[str]:
    """Yield the URL of the shared RabbitMQ, or run one if there is none."""
    if shared := os.environ.get(SHARED_RABBITMQ):
        yield shared
        return
    server = RabbitMQ(home)
    try:
        server.start()
        yield server.url
    finally:
        server.stop()


@contextmanager
def run_managed_rabbitmq(home: Path, extra_settings: str = "") -> Iterator[tuple[str, str]]:
    """Run a RabbitMQ with its management API, and yield the URLs of both."""
    port = find_free_port()
    settings = f"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {port}\n{extra_settings}"
    server = RabbitMQ(home / "rabbitmq", extra_settings=settings)
    server.home.mkdir()
    (server.home / "plugins").write_text("[rabbitmq_management].")
    try:
        server.start()
        yield server.url, f"http://127.0.0.1:{port}"
    finally:
        server.stop()


@contextmanager
def run_nats(home: Path, *extra_args: str) -> Iterator[str]:
    """Run a NATS server with JetStream and the arguments `extra_args`, and yield its URL."""
    binary = shutil.which("nats-server", path=f"{os.environ['PATH']}{os.pathsep}/usr/sbin")
    if not binary:
        skip_without("nats-server")
    port = find_free_port()
    command = [str(binary), "-a", "127.0.0.1", "-p", str(port), "-js", "-sd", str(home), *extra_args]
    with run_server(command, home / "nats.log", is_ready=make_port_check(port)):
        yield f"nats://127.0.0.1:{port}"


@contextmanager
def run_valkey(home: Path) -> Iterator[str]:
    """Run a Valkey server that keeps its data over a restart, and yield its URL."""
    port = find_free_port()
    command = [str(find_valkey_server()), "--port", str(port), "--bind", "127.0.0.1", "--dir", str(home)]
    with run_server([*command, "--appendonly", "yes"], home / "valkey.log", is_ready=make_port_check(port)):
        yield f"redis://127.0.0.1:{port}/0"


@contextmanager
def run_mock_kafka(home: Path) -> Iterator[str]:
    """Run the mock cluster that is part of Kafka's C client, and yield its host:port. It isn't a real broker."""
    log = home / "kafka.log"
    with run_server([sys.executable, "-c", MOCK_KAFKA], log, is_ready=lambda: bool(log.exists() and log.read_text())):
        yield log.read_text().split()[0]


KAFKA = Path(tools.__file__).parent / "kafka"
KAFKA_SETTINGS = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listeners=CONTROLLER://127.0.0.1:{controller},PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{guarded}
advertised.listeners=PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{guarded}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
log.dirs={home}/data
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=\\
  org.apache.kafka.common.security.plain.PlainLoginModule required user_reader="{password}";
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
"""


def build_java_command(*command: str) -> list[str]:
    """Return the command that runs a Java program with Kafka's classes."""
    return ["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{KAFKA}/jars/*", *command]


@contextmanager
def run_real_kafka(home: Path, extra_settings: str = "") -> Iterator[tuple[str, str]]:
    """Run a real Kafka. Yield its host:port, and its URL for a user who only has granted rights."""
    if not shutil.which("java") or not (KAFKA / "jars").is_dir():
        pytest.skip("Kafka: mvn -f tests/tools/kafka dependency:copy-dependencies")
    port, guarded, controller, password = find_free_port(), find_free_port(), find_free_port(), secrets.token_hex(8)
    settings = home / "server.properties"
    values = {"port": port, "guarded": guarded, "controller": controller, "home": home, "password": password}
    settings.write_text((KAFKA_SETTINGS + extra_settings).format(**values))
    format_command = ["kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qk", "-c", str(settings)]
    subprocess.run(build_java_command(*format_command), check=True, capture_output=True, timeout=60)
    command, log = build_java_command("kafka.Kafka", str(settings)), home / "kafka.log"
    # Kafka opens its ports one after another, and can still fail after the first.
    with run_server(command, log, is_ready=lambda: "Kafka Server started" in log.read_text(errors="replace")):
        yield f"127.0.0.1:{port}", f"kafka://reader:{password}@127.0.0.1:{guarded}"


@contextmanager
def run_sqs(home: Path) -> Iterator[str]:
    """Run moto's server, which simulates Amazon SQS, and yield its URL."""
    port = find_free_port()
    command = [sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(port)]
    with run_server(command, home / "moto.log", is_ready=make_port_check(port)):
        yield f"http://tests:tests@127.0.0.1:{port}?region=eu-west-1"


@contextmanager
def run_failing_sqs_proxy(url: str, operation: str, *, after: int) -> Iterator[str]:
    """Yield the URL of a proxy for this SQS, in which `operation` fails after `after` successful calls."""
    host = url.split("@")[1].split("?")[0]
    operations: list[str] = []

    class Relay(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            operations.append(self.headers["X-Amz-Target"].rpartition(".")[2])
            fails = operations[-1] == operation and operations.count(operation) > after
            status, response_body = (503, b"{}") if fails else self.answered(body)
            self.send_response(status)
            self.send_header("Content-Type", "application/x-amz-json-1.0")
            self.send_header("Content-Length", str(len(response_body)))
            self.end_headers()
            self.wfile.write(response_body)

        def answered(self, body: bytes) -> tuple[int, bytes]:
            connection = HTTPConnection(host, timeout=10)
            connection.request("POST", self.path, body, dict(self.headers.items()))
            response = connection.getresponse()
            response_body = response.read()
            connection.close()
            return response.status, response_body

        def log_message(self, *_: Any) -> None:
            """Log nothing."""

    with HTTPServer(("127.0.0.1", 0), Relay) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield url.replace(host, f"127.0.0.1:{server.server_port}")
        server.shutdown()


@contextmanager
def run_recording_sqs() -> Iterator[tuple[str, list[str]]]:
    """Yield the URL of an SQS server that accepts any queue, and the Authorization headers it received."""
    authorizations: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"] or 0))
            authorizations.append(self.headers["Authorization"])
            self.send_response(200)
            self.send_header("Content-Type", "application/x-amz-json-1.0")
            self.end_headers()
            self.wfile.write(b'{"QueueUrl": "http://%s/orders"}' % self.headers["Host"].encode())

        do_GET = do_PUT = do_POST

        def log_message(self, *_: Any) -> None:
            """Log nothing."""

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", authorizations
        server.shutdown()


@contextmanager
def run_failing_sqs(status: int, *, after: int = 0) -> Iterator[str]:
    """Yield the URL of an SQS server that answers `after` requests for queues, and then fails with this status."""
    operations: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            operations.append(self.headers["X-Amz-Target"])
            response_body = b'{"QueueUrl": "http://%s/orders"}' % self.headers["Host"].encode()
            self.send_response(200 if len(operations) <= after else status)
            self.send_header("Content-Type", "application/x-amz-json-1.0")
            self.end_headers()
            self.wfile.write(response_body if len(operations) <= after else b"{}")

        def log_message(self, *_: Any) -> None:
            """Log nothing."""

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://tests:tests@127.0.0.1:{server.server_port}?region=eu-west-1"
        server.shutdown()
