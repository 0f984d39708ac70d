"""The package loads its modules only when they are used."""

import os
import subprocess
import sys
from pathlib import Path

import integration_registry
import pytest

SHOW_HELP = """
import sys
from integration_registry.__main__ import parser
parser().format_help()
print("httpx" in sys.modules)
from integration_registry import *
print("httpx" in sys.modules)
"""


@pytest.mark.long("sdks")
def test_the_help_of_the_command_line_loads_no_http_client() -> None:
    environment = os.environ | {"PYTHONPATH": str(Path(integration_registry.__file__).parents[1])}
    output = subprocess.check_output([sys.executable, "-c", SHOW_HELP], env=environment, text=True)
    assert output.split() == ["False", "True"]
