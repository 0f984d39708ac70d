"""What the tests of the SDKs for Java and Node.js share."""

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


def problems(harness: list[str], cases: list[Case]) -> list[tuple[str, str]]:
    """Return the cases that fail or are skipped."""
    results = run(harness, cases, {}, jobs=6)
    return [(each.case.name, each.problem or each.skipped) for each in results if each.problem or each.skipped]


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


def examples(sdk: str, language: str) -> list[str]:
    page = (PROJECT / "sdk" / sdk / "README.md").read_text(encoding="utf-8")
    found = re.findall(rf"```{language}\n(.*?)```", page, re.DOTALL)
    assert len(found[0].splitlines()) <= 10
    return found


def output(command: list[str], folder: Path, **variables: str) -> str:
    done = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
