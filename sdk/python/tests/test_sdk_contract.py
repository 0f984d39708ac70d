"""The Python SDK passes the test suite for all SDKs, and an SDK that ignores its settings fails it."""

import os
import socket
import sys
from pathlib import Path

import httpx
import integration_registry
import pytest
import sdk_contract
from sdk_contract.__main__ import run
from sdk_contract.cases import CASES
from sdk_contract.registry import Registry

CONTRACT = Path(sdk_contract.__file__).parents[1]
CALL_CASES = [case for case in CASES if case.about == "calls"]


@pytest.fixture(autouse=True)
def found_by_harnesses(monkeypatch: pytest.MonkeyPatch) -> None:
    source = Path(integration_registry.__file__).parents[1]
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join([str(source), str(CONTRACT)]))


def build_command(name: str) -> list[str]:
    return [sys.executable, str(CONTRACT / f"harness_{name}.py")]


def test_the_python_sdk_passes_every_case() -> None:
    results = list(run(build_command("python"), CASES, {}, jobs=8))
    assert [
        (outcome.case.name, outcome.problem or outcome.skipped)
        for outcome in results
        if outcome.problem or outcome.skipped
    ] == []
    assert len(results) > 50


@pytest.mark.long("sdks")
def test_async_client_passes_the_call_cases() -> None:
    results = run(build_command("python"), CALL_CASES, {"face": "async"}, jobs=8)
    assert [(outcome.case.name, outcome.problem) for outcome in results if outcome.problem] == []


@pytest.mark.long("sdks")
def test_sdk_that_ignores_its_settings_fails_the_suite() -> None:
    calls = ("forced open and", "retries as often", "breaker opens", "full limit", "one key", "after is waited")
    cases = [case for case in CASES if any(words in case.name for words in calls)]
    results = list(run(build_command("naive"), cases, {}, jobs=8))
    assert [outcome.case.name for outcome in results if not outcome.problem] == []
    assert len(results) == len(calls)


def test_a_stopped_registry_keeps_its_port_and_refuses_connections(registry: Registry) -> None:
    registry.stop()
    with socket.socket() as other, pytest.raises(OSError, match="in use"):
        other.bind(("127.0.0.1", registry.port))
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", registry.port))
    registry.start()
    socket.create_connection(("127.0.0.1", registry.port)).close()


def test_stopped_registry_closes_keep_alive_connections(registry: Registry) -> None:
    with httpx.Client(base_url=registry.url) as client:
        assert client.get("/api/v1/keys").status_code == 200
        registry.stop()
        with pytest.raises(httpx.TransportError):
            client.get("/api/v1/keys")
