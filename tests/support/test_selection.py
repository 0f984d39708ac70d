"""Which tests run by default, and where they may connect."""

import os
import socket
import subprocess
import sys

import pytest
from pytest_socket import SocketConnectBlockedError

from server.places import PROJECT

SAMPLE = """
import base64, gzip, os, pytest
from tests.programs import find_program

@pytest.mark.parametrize("body", [base64.b64encode(gzip.compress(b"text", mtime=os.getpid()))])
def test_plain(body): pass

@pytest.mark.browser
def test_page(): pass

def test_shell(): find_program("sh")
"""


def run_sample(folder, *arguments, no_skips="", passed_tests=""):
    (folder / "test_sample.py").write_text(SAMPLE)
    environment = os.environ | {"NO_SKIPS": no_skips, "PYTHONPATH": str(PROJECT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    environment["PASSED_TESTS"] = str(passed_tests)
    plugins = ["-ptests.support.skips", "-ptests.support.selection", "-ptests.support.passed_tests", "-pxdist.plugin"]
    command = [sys.executable, "-m", "pytest", "-q", *plugins, *arguments]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("arguments", [["-n2"], ["--quick"]])
def test_default_run_says_what_it_left_out(tmp_path, arguments):
    run = run_sample(tmp_path, *arguments)
    assert run.returncode == 0, run.stdout
    assert "1  in a browser" in run.stdout
    assert "1  with other projects' programs" in run.stdout
    assert "1 passed, 2 skipped" in run.stdout


@pytest.mark.parametrize("argument", ["--all", "test_sample.py"])
def test_nothing_is_left_out_with_all_or_a_path(tmp_path, argument):
    assert "3 passed" in run_sample(tmp_path, argument, no_skips="1").stdout


def test_second_run_only_leaves_out_what_passed_in_the_first(tmp_path):
    passed_tests = tmp_path / "passed.txt"
    assert "1 passed, 2 skipped" in run_sample(tmp_path, "-n2", passed_tests=passed_tests).stdout
    assert "2 passed, 1 deselected" in run_sample(tmp_path, "--all", no_skips="1", passed_tests=passed_tests).stdout
    assert "3 passed" in run_sample(tmp_path, "test_sample.py", passed_tests=passed_tests).stdout


def test_strict_run_fails_if_something_was_left_out(tmp_path):
    assert run_sample(tmp_path, no_skips="1").returncode == 1


def test_connection_to_another_machine_fails():
    # Connecting a UDP socket sends nothing, even without the guard.
    with socket.socket(type=socket.SOCK_DGRAM) as probe, pytest.warns(), pytest.raises(SocketConnectBlockedError):
        probe.connect(("192.0.2.1", 9))
