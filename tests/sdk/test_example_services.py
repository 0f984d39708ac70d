"""The example services follow a real registry through an outage, a hang and the recovery. The provider is the judge."""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import httpx
import pytest
from sdk_contract.provider import Provider, Reply
from sdk_contract.serving import Handler

from registry.accounts import tokens
from registry.models import Environment, Person, System
from server.demo.runtimes import SMALL_JVM
from server.launching.ports import find_free_port
from server.places import PROJECT
from tests.sdk.conftest import ENVIRONMENT, Change, is_served, wait_until
from tests.sdk.languages import require_java, require_node, run_command

pytestmark = pytest.mark.long("examples")

OPEN_SECONDS = 3
FAILURES_TO_OPEN = 4
TRACE_ID = "ab" * 16
MAVEN_MODULES = """<project>
  <modelVersion>4.0.0</modelVersion><groupId>tests</groupId><artifactId>both</artifactId><version>1</version>
  <packaging>pom</packaging><modules><module>java</module><module>examples/spring-boot</module></modules>
</project>"""


@dataclass(frozen=True)
class Example:
    folder: Path
    command: list[str]


class TraceProvider(Provider):
    """Joins repeated traceparent headers, so that a second one shows."""

    def answer(self, request: Handler) -> None:
        traceparents = request.headers.get_all("traceparent", [])
        del request.headers["traceparent"]
        request.headers["traceparent"] = ",".join(traceparents)
        super().answer(request)


def build_fastapi(folder: Path) -> list[str]:
    uv, python = str(Path(sys.executable).with_name("uv")), str(folder / ".venv/bin/python")
    run_command([uv, "venv", "--python", sys.executable], folder)
    run_command([uv, "pip", "install", "--python", python, "-r", "requirements.txt"], folder)
    run_command([python, "-m", "pytest"], folder)
    return [python, "-m", "uvicorn", "--factory", "orders:start"]


def build_nestjs(folder: Path) -> list[str]:
    require_node()
    run_command(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--prefer-offline"], folder)
    run_command(["npm", "test"], folder)
    return ["node", "dist/main.js"]


def build_spring_boot(folder: Path) -> list[str]:
    """Build it together with the SDK, so that nothing is installed in the local Maven repository."""
    require_java()
    (folder.parents[1] / "pom.xml").write_text(MAVEN_MODULES)
    maven = ["mvn", "-q", "-B", "package", "-Dtest=PaymentsTest", "-Dsurefire.failIfNoSpecifiedTests=false"]
    run_command(maven, folder.parents[1], JAVA_TOOL_OPTIONS=" ".join(SMALL_JVM))
    assert (folder / "target/surefire-reports/orders.PaymentsTest.txt").exists()
    return ["java", *SMALL_JVM, "-jar", "target/orders.jar"]


BUILDERS = {"fastapi": build_fastapi, "nestjs": build_nestjs, "spring-boot": build_spring_boot}


@pytest.fixture(scope="module")
def failing() -> Iterator[Provider]:
    with TraceProvider() as provider:
        yield provider


@pytest.fixture(scope="module")
def variables(registry_url: str, module_change: Change) -> dict[str, str]:
    """The services' own timeout of 2 s is a little shorter than the signed one, so it ends every hanging attempt."""
    module_change(
        circuit_breaker={"consecutive_failures": FAILURES_TO_OPEN, "open_seconds": OPEN_SECONDS, "minimum_calls": 50},
        retry={"attempt_timeout_ms": 2_100},
        timeouts={"read_ms": 2_100},
    )
    system, environment = System.objects.get(slug="order-service"), Environment.objects.get(slug=ENVIRONMENT)
    ada = Person.objects.get(username="ada")
    _, token = tokens.issue_service(name="examples", system=system, environment=environment, by=ada)
    wait_until(lambda: is_served(registry_url, token, module_change.newest().number))
    return {"REGISTRY_URL": registry_url, "REGISTRY_TOKEN": token}


@pytest.fixture(scope="module", params=BUILDERS)
def example(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Example:
    """A copy of the example, which has passed its own unit tests."""
    ignored = shutil.ignore_patterns("node_modules", "target", "dist", ".venv")
    sdk = shutil.copytree(PROJECT / "sdk", tmp_path_factory.mktemp("example") / "sdk", ignore=ignored)
    folder = sdk / "examples" / request.param
    return Example(folder, BUILDERS[request.param](folder))


@contextmanager
def run_service(example: Example, variables: dict[str, str], log: Path) -> Iterator[httpx.Client]:
    port = str(find_free_port())
    environment = os.environ | variables | {"PORT": port, "UVICORN_PORT": port}
    with (
        log.open("w") as output,
        subprocess.Popen(example.command, cwd=example.folder, env=environment, stdout=output, stderr=output) as process,
    ):
        try:
            with httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=30) as client:
                yield client
            process.terminate()
            process.wait(30)
        finally:
            process.kill()


def wait_for_status(service: httpx.Client, path: str, status: int, seconds: float = 90) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(httpx.ConnectError):
            if service.get(path).status_code == status:
                return
        time.sleep(0.1)
    pytest.fail(f"{path} didn't answer {status} within {seconds} s")


@pytest.fixture(scope="module")
def service(example: Example, variables: dict[str, str], failing: Provider) -> Iterator[httpx.Client]:
    failing.forget()
    cache = {"REGISTRY_CACHE_DIR": str(example.folder / "settings")}
    with run_service(example, variables | cache, example.folder / "service.log") as client:
        wait_for_status(client, "/health", 200)
        wait_for_status(client, "/orders/7", 200)
        yield client


def test_retries_keep_the_body_the_key_and_one_trace(service: httpx.Client, provider: Provider) -> None:
    trace = {"traceparent": f"00-{TRACE_ID}-{'cd' * 8}-01"}
    provider.will(503, 503)
    assert service.post("/orders/7/payment", headers=trace).status_code == 201
    assert [request.body for request in provider.seen] == [b'{"orderId":7}'] * 3
    assert len({request.headers["idempotency-key"] for request in provider.seen}) == 1
    provider.will(503)
    assert service.get("/orders/7", headers=trace).json() == {"payment": {"ok": True}, "refunds": {"ok": True}}
    traceparents = [request.headers["traceparent"] for request in provider.seen]
    assert [(header[3:35], len(header)) for header in traceparents] == [(TRACE_ID, 55)] * 6


@pytest.mark.parametrize("fault", [Reply(503), Reply(cut=True), Reply(after_s=10)], ids=["outage", "reset", "hang"])
def test_service_spares_a_failing_provider_and_recovers(
    service: httpx.Client, provider: Provider, fault: Reply
) -> None:
    provider.default_reply = fault
    assert [service.get("/orders/7").status_code for _ in range(10)] == [503] * 10
    # Two more attempts may start before the last failure is counted.
    assert FAILURES_TO_OPEN <= len(provider.seen) <= FAILURES_TO_OPEN + 2

    time.sleep(OPEN_SECONDS + 0.2)
    provider.seen.clear()
    assert [service.get("/orders/7").status_code for _ in range(5)] == [503] * 5
    assert len(provider.seen) == 1, "only the trial call"

    # The delay makes the second call of a page meet the first, which is the trial.
    provider.default_reply = Reply(after_s=0.1)
    wait_for_status(service, "/orders/7", 200, 2 * OPEN_SECONDS)
    assert [service.get("/orders/7").status_code for _ in range(3)] == [200] * 3


@pytest.mark.usefixtures("provider")
@pytest.mark.parametrize(("cache", "status"), [("settings", 200), ("empty", 503)])
def test_service_needs_cached_settings_to_work_without_the_registry(
    service: httpx.Client, example: Example, variables: dict[str, str], tmp_path: Path, cache: str, status: int
) -> None:
    with Provider() as broken_registry:
        broken_registry.default_reply = Reply(503)
        changes = {"REGISTRY_URL": broken_registry.url, "REGISTRY_CACHE_DIR": str(example.folder / cache)}
        with run_service(example, variables | changes, tmp_path / "service.log") as second_service:
            wait_for_status(second_service, "/health", status)
            wait_for_status(second_service, "/orders/7", status, 10)
