"""`--late-threads` makes a race fail that an idle machine hides."""

import os
import subprocess
import sys

from server.places import PROJECT

TESTS = """
import threading

def start_writer():
    lines = []
    writer = threading.Thread(target=lines.append, args=["written"])
    writer.start()
    return writer, lines

def test_race():
    for _ in range(100):
        writer, lines = start_writer()
        writer.join(0.02)
        assert lines

def test_waiting():
    for _ in range(3):
        writer, lines = start_writer()
        writer.join()
        assert lines
"""


def test_a_race_fails_and_a_test_that_waits_passes(tmp_path):
    (tmp_path / "test_threads.py").write_text(TESTS)
    environment = os.environ | {"PYTHONPATH": str(PROJECT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-rA", "-p", "tests.support.late_threads", "--late-threads"]
    run = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert "FAILED test_threads.py::test_race - assert []" in run.stdout
    assert "PASSED test_threads.py::test_waiting" in run.stdout
