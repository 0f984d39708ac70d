"""Dead letters are collected and redriven while workers, PostgreSQL and the broker are killed. None is lost or
duplicated.

This is the short version of `python -m tests.faults.redrive`, with few messages and kills for each broker and policy.
"""

import json
import subprocess
import sys

import pytest

from server.places import PROJECT
from tests.programs import skip_without
from tests.registry.dead_letters.brokers.servers import RABBITMQ

pytestmark = pytest.mark.faults

FEW = ("--letters", "60", "--twins", "10", "--seeds", "1", "--lease", "3", "--quiet")
KILLS = ("--worker-kills", "4", "--postgres-kills", "1", "--broker-kills", "1")


def assert_guarantees_hold(*brokers: str, policies: tuple[str, ...]) -> None:
    """Run the trials with their own registry."""
    arguments = ("--broker", *brokers, "--policy", *policies)
    process = subprocess.run(
        [sys.executable, "-m", "tests.faults.redrive", *arguments, *FEW, *KILLS],
        cwd=PROJECT,
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    lines = [json.loads(line) for line in process.stdout.splitlines() if line.startswith("{")]
    assert [summary["broken"] for summary in lines] == [{}] * len(brokers) * len(policies), (
        process.stdout + process.stderr[-3_000:]
    )
    assert process.returncode == 0, process.stdout[-3_000:]


def test_redis_letters_take_effect_once_under_both_policies() -> None:
    assert_guarantees_hold("redis", policies=("resend", "hold"))


@pytest.mark.long("kills")
def test_rabbitmq_letters_take_effect_once_including_twins_without_ids() -> None:
    if not RABBITMQ.exists():
        skip_without("rabbitmq-server")
    assert_guarantees_hold("quorum", "stream", policies=("resend", "hold"))
