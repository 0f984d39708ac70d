"""What the tests of the SDKs for Java and Node.js share."""

import fcntl
import os
import re
import subprocess
from dataclasses import replace
from pathlib import Path

from sdk_contract.__main__ import run
from sdk_contract.cases import CASES, Case

from server.places import PROJECT
from tests.programs import find_program


def require_java() -> None:
    find_program("javac")
    find_program("mvn")


def require_node() -> None:
    find_program("npm")


def install_node_packages() -> Path:
    """Return the folder with the libraries that the SDK for Node.js is tested with."""
    require_node()
    sdk = PROJECT / "sdk" / "node"
    modules = sdk / "node_modules"
    with (sdk / "package.json").open() as lock:
        # Another test process may be in the middle of installing.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not modules.exists() or modules.stat().st_mtime < (sdk / "package-lock.json").stat().st_mtime:
            run_command(["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"], sdk)
    return modules


def list_problems(harness: list[str], cases: list[Case]) -> list[tuple[str, str]]:
    """Return the cases that fail or are skipped."""
    results = run(harness, cases, {}, jobs=6)
    return [
        (outcome.case.name, outcome.problem or outcome.skipped)
        for outcome in results
        if outcome.problem or outcome.skipped
    ]


def select_cases(patterns: dict[str, str]) -> list[Case]:
    """Return, for each way of calling, the cases whose names match its pattern."""
    cases: list[Case] = []
    for face, pattern in patterns.items():
        cases += [_bind_face(face, case) for case in CASES if re.search(pattern, case.name)]
    return cases


def _bind_face(face: str, case: Case) -> Case:
    return replace(
        case, name=f"{face}: {case.name}", run=lambda bench: case.run(replace(bench, options={"face": face}))
    )


def read_examples(sdk: str, language: str) -> list[str]:
    page = (PROJECT / "sdk" / sdk / "README.md").read_text(encoding="utf-8")
    blocks = re.findall(rf"```{language}\n(.*?)```", page, re.DOTALL)
    assert len(blocks[0].splitlines()) <= 10
    return blocks


def run_command(command: list[str], folder: Path, **variables: str) -> str:
    process = subprocess.run(
        command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, timeout=180
    )
    assert process.returncode == 0, process.stdout + process.stderr
    return process.stdout
