"""Runs Prometheus's own tool."""

import subprocess
from pathlib import Path

from server.places import PROJECT
from tests.programs import find_program

DEPLOYED = PROJECT / "deploy" / "prometheus"


def promtool(*arguments: object, stdin: bytes = b"", cwd: Path = DEPLOYED) -> str:
    """Run promtool and return its output. Skip the test if it isn't installed."""
    binary = find_program("promtool")
    process = subprocess.run(
        [binary, *map(str, arguments)], input=stdin, capture_output=True, timeout=60, check=False, cwd=cwd
    )
    output = (process.stdout + process.stderr).decode()
    assert process.returncode == 0, output
    return output
