"""The demo's consumers and provider, as processes with a scripted registry."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator

import httpx
import pytest
from sdk_contract.registry import TOKEN, Registry

from server.demo.provider import MODES
from server.launching.ports import find_free_port
from server.places import PROJECT


@pytest.fixture
def port() -> int:
    return find_free_port()


@pytest.fixture
def registry(port: int) -> Iterator[Registry]:
    with Registry() as registry:
        registry.publish(
            1,
            endpoint=f"http://127.0.0.1:{port}/v1",
            circuit_breaker={"minimum_calls": 4, "open_seconds": 1},
            retry={"max_retries": 1, "delays_ms": [1]},
        )
        yield registry


def start_clients(registry: Registry, port: int, *extra_args: str) -> subprocess.Popen[str]:
    arguments = ["--url", registry.url, "--token", TOKEN, "--provider-port", str(port), "--count", "2"]
    return subprocess.Popen(
        [sys.executable, "-m", "server.demo.clients", *arguments, "--languages", "python", *extra_args],
        cwd=PROJECT,
        env=os.environ | {"PYTHONUNBUFFERED": "1"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def wait_for_line(process: subprocess.Popen[str], words: str) -> str:
    assert process.stdout
    for line in process.stdout:
        if words in line:
            return line
    raise AssertionError(f"never said: {words}")


def test_clients_log_settings_failures_and_breakers_and_stop_cleanly(registry: Registry, port: int) -> None:
    provider = f"http://127.0.0.1:{port}"
    with start_clients(registry, port) as process:
        wait_for_line(process, "uses release 1 of production, from the server")
        assert "It now <strong>answers as it should" in httpx.get(provider).text
        httpx.post(f"{provider}/behave", data={"as": "500"})
        wait_for_line(process, "circuit breaker: closed → open")
        registry.publish(
            2,
            endpoint=f"http://127.0.0.1:{port}/v1",
            circuit_breaker={"minimum_calls": 4, "open_seconds": 1},
            retry={"max_retries": 0, "delays_ms": [1]},
        )
        assert "retry.max_retries 1 → 0" in wait_for_line(process, "uses release 2 now")
        httpx.post(f"{provider}/behave", data={"as": "well"})
        wait_for_line(process, "→ closed")
        process.send_signal(signal.SIGINT)
        wait_for_line(process, "Stopping.")
        assert process.wait(10) == 0
    with pytest.raises(httpx.ConnectError):
        httpx.get(provider)
    assert {report["instance"][:8] for report in registry.reports} == {"orders-1", "orders-2"}


def test_missing_registry_is_reported_in_one_line(registry: Registry, port: int) -> None:
    registry.stop()
    with start_clients(registry, port) as process:
        assert "No registry answers at http://127.0.0.1" in wait_for_line(process, "make run")
        assert process.wait(10) == 1


def test_port_in_use_is_reported_in_one_line(registry: Registry) -> None:
    with start_clients(registry, registry.port) as process:
        wait_for_line(process, f"The provider cannot listen on port {registry.port}")
        assert process.wait(10) == 1


def test_provider_page_offers_every_failure_mode(registry: Registry, port: int) -> None:
    command = [sys.executable, "-m", "server.demo.provider", str(port)]
    with subprocess.Popen(command, cwd=PROJECT, stdout=subprocess.PIPE, text=True) as process:
        wait_for_line(process, "ready")
        with httpx.Client(base_url=f"http://127.0.0.1:{port}") as client:
            page = client.get("/").text
            assert all(f'value="{way}"' in page for way in MODES)
            assert client.post("/behave", data={"as": "explode"}).status_code == 400
            for way, status in (("503", 503), ("429", 429), ("well", 201)):
                assert client.post("/behave", data={"as": way}).headers["Location"] == "/"
                assert client.post("/v1/payments", json={}).status_code == status
        process.terminate()
