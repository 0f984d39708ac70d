"""SmallRye Fault Tolerance as used by Quarkus, with guards configured by the generated file."""

import copy
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from registry.delivery.document import compile_settings
from registry.design.record import documents
from tests.registry.design.rules.sample import SAMPLE
from tests.tools import jars

from .rendering import render

pytestmark = pytest.mark.long("formats")

PROGRAM = Path(__file__).with_name("SmallRye.java")
RETRIES: dict[str, dict[str, Any]] = {
    "growing": {"max_retries": 3, "base_delay_ms": 50, "jitter": "none"},
    "equal": {"max_retries": 10, "strategy": "fixed", "base_delay_ms": 150, "jitter": "none"},
    "never": {"max_retries": 0},
    "forbidden": {"max_retries": 2},
}


def test_guards_start_and_wait_as_the_design_says(tmp_path: Path) -> None:
    contracts = []
    for name, retry in RETRIES.items():
        contract = copy.deepcopy(SAMPLE["contracts"][0]) | {"name": name, "idempotent": name != "forbidden"}
        contract["policy"]["retry"] |= retry
        contract["policy"]["timeouts"]["total_ms"] = 500 if name == "equal" else 20_000
        contracts.append(contract)
    file = tmp_path / "application.properties"
    file.write_text(render("smallrye", compile_settings(documents.parse({"contracts": contracts}), "production")).text)
    command = [jars.find_java(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Dsmallrye.config.locations={file}"]
    command += ["-cp", jars.build_classpath("smallrye"), str(PROGRAM)]
    process = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert process.returncode == 0, process.stderr
    growing, equal, never, forbidden, repeatable = map(json.loads, process.stdout.splitlines())
    # On a busy machine, the delays can only be longer.
    assert [actual >= expected - 1 for actual, expected in zip(growing, (50, 100, 200), strict=True)] == [True] * 3
    # No attempt starts after 500 ms.
    assert 1 <= len(equal) <= 4 and min(equal) >= 149
    assert never == forbidden == []
    assert len(repeatable) == 2
