"""The command line of the last release works with today's registry as it did with its own."""

import os
import subprocess
import sys

import pytest

from registry.accounts import tokens
from registry.models import Review
from tests import sample_data
from tests.released.running import LAST_RELEASE

APPLY = "apply integrations --yes -m Faster"


@pytest.fixture
def run(transactional_db, live_server, approved, ann, sdks, tmp_path):
    """`run(command, exit_code)` returns the output. The folder `integrations` has a record with one change."""

    def run_as(command, exit_code=0, person=ann):
        variables = {
            "REGISTRY_URL": live_server.url,
            "REGISTRY_TOKEN": tokens.issue_personal(name="ci", person=person, by=person)[1],
            "PYTHONPATH": str(sdks[LAST_RELEASE] / "python/src"),
            "NO_PROXY": "*",
        }
        arguments = [sys.executable, "-m", "integration_registry", *command.split()]
        process = subprocess.run(arguments, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True)
        assert process.returncode == exit_code, process.stdout + process.stderr
        return process.stdout

    run_as("pull --records --to integrations")
    file = tmp_path / "integrations/orders-to-payments.yaml"
    file.write_text(file.read_text().replace("connect_ms: 500", "connect_ms: 400"))
    return run_as


@pytest.fixture
def colleagues_draft(run):
    run("push integrations", person=sample_data.create_person("bea", "Bea Brook", group="lead-architects"))


def test_a_change_is_checked_and_submitted_once(run):
    run("lint integrations")
    assert "connect_ms: 500 -> 400" in run("diff integrations --fail-on change", 1)
    assert "1 to change, 0 unchanged, 0 blocked" in run(APPLY)
    assert "0 to change, 1 unchanged, 0 blocked" in run(APPLY)
    assert Review.objects.open().get().version == "1.1"
    assert "1.1" in run("can-release orders-to-payments --to production --strict", 1)


def test_only_take_over_submits_a_colleagues_draft(run, colleagues_draft):
    assert "so it is not submitted" in run(f"{APPLY} --force")
    assert not Review.objects.open().exists()
    run(f"{APPLY} --take-over orders-to-payments")
    assert Review.objects.open().get().version == "1.1"
