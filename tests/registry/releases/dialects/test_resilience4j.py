"""resilience4j, configured by Spring Boot from the generated files."""

import subprocess
from pathlib import Path
from typing import Any

import pytest

from registry.delivery.document import compile_settings
from registry.design.record import documents
from tests.registry.design.rules.sample import edit_sample
from tests.tools import jars

from .rendering import render, retry_changes

pytestmark = pytest.mark.long("formats")

PROGRAM = Path(__file__).with_name("Resilience4j.java")
CASES: dict[str, dict[str, Any]] = {
    "full": {"jitter": "full"},
    "equal": {"jitter": "equal"},
    "none": {"jitter": "none"},
    "capped": {"jitter": "full", "max_retries": 3, "max_delay_ms": 400},
    "fixed": {"jitter": "none", "strategy": "fixed"},
}


@pytest.fixture(scope="module")
def java_output(tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[str]]:
    """The results for each case: the attempts, the calls until the circuit breaker opens, its state after slow
    successes, and the range of each delay.
    """
    home = tmp_path_factory.mktemp("resilience4j")
    for name, retry in CASES.items():
        served = compile_settings(documents.parse(edit_sample(retry_changes(retry))), "production")
        (home / f"{name}.yml").write_text(render("resilience4j", served).text)
    command = [
        jars.find_java(),
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        jars.build_classpath("resilience4j"),
    ]
    files = [str(home / f"{name}.yml") for name in CASES]
    process = subprocess.run([*command, str(PROGRAM), *files], capture_output=True, text=True, timeout=60, check=False)
    assert process.returncode == 0, process.stderr
    return {name: line.split() for name, line in zip(CASES, process.stdout.splitlines(), strict=True)}


@pytest.mark.parametrize(
    ("case", "waits"),
    [
        ("full", [(0, 200), (0, 400)]),
        ("equal", [(100, 200), (200, 400)]),
        ("none", [(200, 200), (400, 400)]),
        ("capped", [(0, 200), (0, 400), (0, 400)]),
        ("fixed", [(200, 200), (200, 200)]),
    ],
)
def test_attempts_and_delays_match_the_design(
    java_output: dict[str, list[str]], case: str, waits: list[tuple[int, int]]
) -> None:
    attempts, _, _, *ranges = java_output[case]
    assert int(attempts) == len(waits) + 1
    for (minimum, maximum), observed in zip(waits, ranges, strict=True):
        shortest, longest = map(int, observed.split("-"))
        assert minimum <= shortest <= minimum + maximum / 20
        assert maximum - maximum / 20 <= longest <= maximum


def test_breaker_opens_after_the_minimum_of_failures_but_not_after_slow_successes(
    java_output: dict[str, list[str]],
) -> None:
    assert java_output["full"][1:3] == ["20", "CLOSED"]
