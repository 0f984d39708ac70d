"""The lines of *Connect a service* keep their settings in a private folder, and run without one."""

import os
import subprocess
import sys

import pytest
from sdk_contract.provider import Provider
from sdk_contract.registry import INTEGRATION, TOKEN, Registry

from console.set_up.snippets import list_steps
from registry.design.record.contracts import Contract
from server.places import PROJECT
from tests.sdk.languages import require_node

pytestmark = pytest.mark.long("sdks")
COMMANDS = {"Python": [sys.executable, "first.py"], "Node.js": ["node", "first.cjs"]}
CACHE = ".registry-cache"


@pytest.fixture
def registry():
    with Registry() as registry:
        registry.publish(1)
        yield registry


@pytest.fixture(params=COMMANDS)
def run_lines(request, registry, tmp_path):
    """The provider fails once, so the lines only print 200 if the signed retries apply."""
    require_node()
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/integration-registry-sdk").symlink_to(PROJECT / "sdk/node")
    steps = list_steps(INTEGRATION, Contract(name="payments-api", protocol="rest"), registry.url)[request.param]
    command = COMMANDS[request.param]
    (tmp_path / command[1]).write_text(steps[1].code, "utf-8")

    def run():
        with Provider() as provider:
            provider.will(500)
            variables = {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN, "PROVIDER_URL": provider.url}
            variables |= {"PATH": os.environ["PATH"], "PYTHONPATH": str(PROJECT / "sdk/python/src")}
            return subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=60)

    return run


@pytest.mark.long("sdks")
def test_a_restart_without_the_registry_keeps_the_signed_settings(run_lines, registry, tmp_path):
    assert run_lines().stdout == "200\n"
    assert (tmp_path / CACHE).stat().st_mode & 0o777 == 0o700
    registry.stop()
    assert run_lines().stdout == "200\n"


def test_a_cache_that_cannot_be_written_only_warns(run_lines, tmp_path):
    (tmp_path / CACHE).touch()
    process = run_lines()
    assert (process.returncode, process.stdout) == (0, "200\n")
    assert CACHE in process.stderr


def test_the_lines_for_fastapi_report_the_last_calls_when_uvicorn_is_stopped(registry, tmp_path):
    """uvicorn raises the signal again after its shutdown, so no exit hook runs. FastAPI's lifespan is Starlette's."""
    steps = list_steps(INTEGRATION, Contract(name="payments-api", protocol="rest"), registry.url)["Python"]
    blocks = {step.name: step.code for step in steps}
    framework = "from starlette.applications import Starlette as FastAPI"
    (tmp_path / "shop.py").write_text("\n".join([framework, blocks["python"], blocks["python-fastapi"]]))
    command = [sys.executable, "-m", "uvicorn", "shop:app", "--port=0"]
    with Provider() as provider:
        variables = {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN, "PROVIDER_URL": provider.url}
        variables["PYTHONPATH"] = str(PROJECT / "sdk/python/src")
        with subprocess.Popen(command, cwd=tmp_path, env=variables, stderr=subprocess.PIPE, text=True) as server:
            assert server.stderr
            assert any("Uvicorn running" in line for line in server.stderr)
            report_count = len(registry.reports)
            server.terminate()
            server.communicate(timeout=30)
    assert len(registry.reports) > report_count
