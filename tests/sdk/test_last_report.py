"""A script that ends normally says so, and one that crashes doesn't."""

import os
import subprocess
import sys

import pytest
from sdk_contract.registry import TOKEN, Registry

from server.places import PROJECT
from tests.programs import find_program

PYTHON = """
import os
from integration_registry import Registry
Registry(os.environ["URL"], token=os.environ["TOKEN"]).integration("orders-to-payments")
"""
NODE = """
import { Registry } from "integration-registry-sdk";
await new Registry({ url: process.env.URL, token: process.env.TOKEN }).integration("orders-to-payments");
"""


@pytest.mark.long("sdks")
@pytest.mark.parametrize("language", ["python", "node"])
@pytest.mark.parametrize("ending", ["", "crash()"])
def test_only_a_normal_end_is_reported_as_one(language, ending):
    command = [sys.executable, "-c", PYTHON + ending]
    if language == "node":
        command = [find_program("node"), "--input-type=module", "--eval", NODE + (ending or "process.exit()")]
    with Registry() as registry:
        registry.publish(1)
        variables = os.environ | {"URL": registry.url, "TOKEN": TOKEN, "PYTHONPATH": "src"}
        process = subprocess.run(command, cwd=PROJECT / "sdk" / language, env=variables, timeout=60, check=False)
    assert bool(process.returncode) == bool(ending) and "rollouts" in registry.features
    assert ("last-report" in registry.features) == (not ending)
