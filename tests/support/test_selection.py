"""Which tests run in which lane, and where they may connect."""

import re
import socket

import pytest
from pytest_socket import SocketConnectBlockedError

from tests.support.inner_run import run_inner_pytest

MARKED_TESTS = """
import base64, gzip, os, pytest
from tests.programs import find_program

pytestmark = pytest.mark.quick

@pytest.mark.parametrize("body", [base64.b64encode(gzip.compress(b"text", mtime=os.getpid()))])
def test_plain(body): pass

@pytest.mark.programs
def test_shell(): find_program("sh")

@pytest.mark.slow
@pytest.mark.long("sweeps")
def test_sweep(): pass
"""
BROWSER_TESTS = """
import pytest

def test_page(): pass

@pytest.mark.long("accessibility")
def test_is_accessible_and_fits(): pass
"""


@pytest.fixture
def project(tmp_path):
    (tmp_path / "test_sample.py").write_text(MARKED_TESTS)
    (tmp_path / "tests" / "e2e").mkdir(parents=True)
    (tmp_path / "tests" / "e2e" / "test_new.py").write_text(BROWSER_TESTS)
    return tmp_path


def run_pytest(project, *arguments, passed_tests=""):
    plugins = ["-ptests.support.skips", "-ptests.support.selection", "-ptests.support.passed_tests", "-pxdist.plugin"]
    return run_inner_pytest(project, "-q", "-rp", *plugins, *arguments, NO_SKIPS="1", PASSED_TESTS=str(passed_tests))


@pytest.mark.parametrize(
    ("argument", "expected"),
    [
        ("-n2", {"plain"}),
        ("--quick", {"plain"}),
        ("--lane=gate", {"shell", "page"}),
        ("--lane=sweeps", {"sweep"}),
        ("--lane=accessibility", {"is_accessible_and_fits"}),
        ("--all", {"plain", "shell", "sweep", "page", "is_accessible_and_fits"}),
        ("test_sample.py", {"plain", "shell", "sweep"}),
    ],
)
def test_run_has_the_selected_tests_and_skips_none(project, argument, expected):
    run = run_pytest(project, argument)
    assert run.returncode == 0, run.stdout
    assert set(re.findall(r"PASSED \S+::test_(\w+)", run.stdout)) == expected
    assert "skipped" not in run.stdout


@pytest.mark.parametrize(
    ("folder", "mark", "counts"),
    [
        ("design", "", [10, 0]),
        ("design", "@pytest.mark.slow", [0, 10]),
        ("search", "", [0, 10]),
        ("search", "@pytest.mark.quick", [10, 0]),
    ],
)
def test_all_cases_run_in_the_lane_of_their_folder_or_mark(tmp_path, folder, mark, counts):
    file = tmp_path / "tests" / "registry" / folder / "test_table.py"
    file.parent.mkdir(parents=True)
    file.write_text(f"import pytest\n{mark}\n@pytest.mark.parametrize('row', range(10))\ndef test_row(row): pass")
    outputs = [run_pytest(tmp_path, f"--lane={lane}").stdout for lane in ("quick", "gate")]
    assert [output.count("PASSED") for output in outputs] == counts
    assert len(set(re.findall(r"PASSED \S+", "".join(outputs)))) == 10


def test_quick_test_that_needs_a_program_fails(project):
    (project / "test_sample.py").write_text(MARKED_TESTS.replace("@pytest.mark.programs", ""))
    run = run_pytest(project, "test_sample.py")
    assert "1 failed, 2 passed" in run.stdout
    assert "A quick test can't use sh" in run.stdout


def test_second_run_only_leaves_out_what_passed_in_the_first(project):
    passed_tests = project / "passed.txt"
    assert "1 passed" in run_pytest(project, "-n2", passed_tests=passed_tests).stdout
    assert "4 passed, 1 deselected" in run_pytest(project, "--all", passed_tests=passed_tests).stdout
    assert "3 passed" in run_pytest(project, "test_sample.py", passed_tests=passed_tests).stdout


def test_connection_to_a_host_that_is_not_listed_fails():
    # The guard doesn't know this short form of 127.0.0.1. Without the guard, the test only reaches its own server.
    with socket.create_server(("127.0.0.1", 0)) as server, socket.socket() as client:
        port = server.getsockname()[1]
        with pytest.warns(), pytest.raises(SocketConnectBlockedError):
            client.connect(("127.1", port))
