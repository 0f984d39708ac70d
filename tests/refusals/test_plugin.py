"""The list of refusals, for a small project whose tests reach what they are told to."""

import re

import pytest

from tests.support.inner_run import run_inner_pytest

SERVICE = """\
from registry.support.errors import NotAllowed
def require_owner(name):
    if name != "ann":
        raise NotAllowed("Only the owner can do this.")
def rename(name):
    require_owner(name)
def delete(name):
    require_owner(name)
def validate(title, validator):
    if not title:
        validator.add_error(
            "title", "is empty"
        )
def check_signer(name):
    if name == "ann":
        return f"{name} submitted this."
    return ""
def may_sign(name):
    if not name:
        return False
    return True
FROZEN = "is frozen"
def find_obstacle(state):
    if state == "frozen":
        return FROZEN
    if state == "locked":
        return "is locked"
"""
TESTS = """
from unittest.mock import Mock
import pytest
from registry.support.errors import NotAllowed
import service

def test_allowed():
    service.rename("ann"), service.delete("ann"), service.validate("Orders", None)
    service.check_signer("paul"), service.may_sign("paul")
def test_rename():
    pytest.raises(NotAllowed, service.rename, "paul")
def test_delete():
    pytest.raises(NotAllowed, service.delete, "paul")
def test_others():
    service.validate("", Mock()), service.check_signer("ann"), service.may_sign("")
    service.find_obstacle("frozen"), service.find_obstacle("locked")
"""


@pytest.fixture
def run(tmp_path):
    folder = tmp_path / "registry" / "review"
    folder.mkdir(parents=True)
    (folder / "service.py").write_text(SERVICE)
    (tmp_path / "test_service.py").write_text(TESTS)
    (tmp_path / "pytest.ini").write_text("[pytest]\npythonpath = registry/review\n")
    return lambda *arguments: run_inner_pytest(tmp_path, "-p", "tests.refusals.plugin", "-p", "xdist", *arguments)


@pytest.mark.parametrize(("tests", "lines"), [("allowed", "4 6 8 11 16 20 25 27"), ("not delete", "8")])
def test_unreached_refusals_are_listed_and_fail_the_run(run, tests, lines):
    outcome = run("--refusals", "-k", tests)
    assert re.findall(r"(?m)^registry/review/service.py:(\d+): ", outcome.stdout) == lines.split()
    assert outcome.returncode == 1


def test_what_the_workers_reached_is_added_up(run):
    outcome = run("--refusals=./registry/review/", "-n2")
    assert " 0 of 8 refusals were not reached " in outcome.stdout
    assert outcome.returncode == 0


def test_a_mistyped_path_does_not_pass(run):
    outcome = run("--refusals=registry/srevices")
    assert "registry/srevices has no refusals" in outcome.stderr
    assert outcome.returncode == pytest.ExitCode.USAGE_ERROR
