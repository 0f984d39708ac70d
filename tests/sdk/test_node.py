"""The SDK for Node.js passes the contract suite, and works as its page says."""

import os
import re
import subprocess
import time
from pathlib import Path

import pytest
from sdk_contract.cases import CASES
from sdk_contract.provider import Provider
from sdk_contract.registry import TOKEN, Registry

from server.places import PROJECT
from tests.database import owner_url
from tests.sdk.languages import install_node_packages, list_problems, read_examples, run_command, select_cases

SDK = PROJECT / "sdk" / "node"
WHOLE_BODIES = "a dripping body ends|a body that is cut short|every ended attempt frees"
"""Only axios reads the body within an attempt. A fetch resolves with the headers."""
OTHER_FACES = {
    "axios": WHOLE_BODIES,
    "fetch with credentials": "redirect|sent on",
    "node-fetch with credentials": "redirect|origin",
    "node-fetch": "endless redirects|no connection|first byte",
    "undici": "another origin|no connection",
}
QUIETLY = ["--no-audit", "--no-fund", "--ignore-scripts"]


@pytest.fixture(scope="module", autouse=True)
def _tools() -> None:
    install_node_packages()


def test_node_sdk_passes_every_case(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TZ", "Asia/Tokyo")  # dates in headers must not be read as local time
    cases = [case for case in CASES if not re.search(WHOLE_BODIES, case.name)] + select_cases(OTHER_FACES)
    assert list_problems(["node", str(SDK / "test" / "harness.js")], cases) == []


@pytest.mark.long("sdks")
def test_node_sdk_type_check_and_unit_tests_pass() -> None:
    assert "fail 0" in run_command(["npm", "test"], SDK)


@pytest.mark.long("sdks")
@pytest.mark.parametrize("suite", ["consumer", "loops"])
def test_a_consumer_works_with_pools_and_clients_of_pg(db: None, suite: str) -> None:
    command = ["node", "--test", f"test/{suite}.postgres.js"]
    assert "fail 0" in run_command(command, SDK, CONTRACT_DATABASE_URL=owner_url())


@pytest.mark.long("sdks")
@pytest.mark.parametrize("source", [str(SDK), str(PROJECT)], ids=["its folder", "the root, as from git"])
def test_the_first_example_runs_with_the_installed_package(source: str, tmp_path: Path) -> None:
    (tmp_path / "package.json").write_text("{}")
    run_command(["npm", "install", "--install-links", "--offline", *QUIETLY, source], tmp_path)
    (tmp_path / "example.mjs").write_text(read_examples("node", "js")[0])
    with Registry() as registry, Provider() as provider:
        registry.publish(1, endpoint=provider.url)
        provider.will(500, 201)
        stdout = run_command(["node", "example.mjs"], tmp_path, REGISTRY_URL=registry.url, REGISTRY_TOKEN=TOKEN)
    assert stdout == '201 {"ok": true}\n'
    assert [(request.path, request.body) for request in provider.seen] == [("/payments", b'{"orderId": "ord_1"}')] * 2


SERVICE = """
const { Registry } = require("integration-registry-sdk");

(async () => {
  const registry = new Registry({ url: process.env.REGISTRY_URL, token: process.env.REGISTRY_TOKEN });
  const integration = await registry.integration("orders-to-payments");
  EXAMPLE
  console.log(response.status);
  while (integration.settings.release === 1) await new Promise((resolve) => setTimeout(resolve, 10));
  console.log((await payments("payments/2")).status);
  await registry.close();
})();
"""


@pytest.mark.long("sdks")
@pytest.mark.parametrize("library", ["axios", "node-fetch"])
def test_a_commonjs_service_obeys_a_new_release_within_two_seconds(library: str) -> None:
    [example] = [example for example in read_examples("node", "js") if f'"{library}"' in example]
    command = ["node", "--input-type=commonjs", "--eval", SERVICE.replace("EXAMPLE", example)]
    with Registry() as registry, Provider() as provider:
        registry.publish(1, endpoint=provider.url)
        provider.will(500, 201)
        variables = os.environ | {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN}
        with subprocess.Popen(command, cwd=SDK, env=variables, stdout=subprocess.PIPE, text=True) as service:
            try:
                assert service.stdout is not None
                assert service.stdout.readline() == "201\n"
                published_at = time.monotonic()
                registry.publish(2, endpoint=f"{provider.url}/v2")
                assert service.communicate(timeout=30)[0] == "200\n"
            finally:
                service.kill()
    assert [request.path for request in provider.seen] == ["/payments/1", "/payments/1", "/v2/payments/2"]
    assert provider.seen[-1].at - published_at < 2
