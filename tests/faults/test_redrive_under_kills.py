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


def kept(*brokers: str, policies: tuple[str, ...]) -> None:
    """Run the trials with their own registry."""
    asked = ("--broker", *brokers, "--policy", *policies)
    done = subprocess.run(
        [sys.executable, "-m", "tests.faults.redrive", *asked, *FEW, *KILLS],
        cwd=PROJECT,
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    lines = [json.loads(each) for each in done.stdout.splitlines() if each.startswith("{")]
    assert [each["broken"] for each in lines] == [{}] * len(brokers) * len(policies), done.stdout + done.stderr[-3_000:]
    assert done.returncode == 0, done.stdout[-3_000:]


def test_letters_of_a_stream_take_effect_once_and_where_nobody_knows_a_person_is_asked() -> None:
    kept("redis", policies=("resend", "hold"))


def test_letters_of_rabbitmqs_queue_and_stream_take_effect_once_twins_without_an_id_included() -> None:
    if not RABBITMQ.exists():
        skip_without("rabbitmq-server")
    kept("quorum", "stream", policies=("resend", "hold"))
