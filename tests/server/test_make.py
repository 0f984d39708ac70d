import subprocess

import pytest

from server.places import PROJECT
from tests.programs import find_program


@pytest.mark.parametrize("target", ["run", "start"])
def test_the_registry_is_a_direct_child_of_make_so_that_sigterm_reaches_it(target, tmp_path):
    python = tmp_path / "python"
    python.write_text("#!/bin/sh\necho $PPID\n")
    python.chmod(0o755)
    command = [find_program("make"), "--no-print-directory", target, f"PY={python}"]
    with subprocess.Popen(command, cwd=PROJECT, stdout=subprocess.PIPE) as make:
        assert int(make.communicate()[0]) == make.pid
