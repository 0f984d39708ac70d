"""Runs pytest in another process, for the tests of this folder's plugins."""

import os
import subprocess
import sys
from pathlib import Path

from server.places import PROJECT


def run_inner_pytest(folder: Path, *arguments: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Only the plugins that the arguments name are loaded."""
    environment = os.environ | {"PYTHONPATH": str(PROJECT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"} | variables
    command = [sys.executable, "-m", "pytest", *arguments]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
