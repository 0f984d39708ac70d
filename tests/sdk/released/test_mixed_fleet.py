"""Instances with the SDKs of the last release and of today, in three languages, share a limit."""

import subprocess
import time
from contextlib import ExitStack

import pytest

from registry.accounts import tokens
from registry.models import Environment, Person, SharedLimit, System
from tests.released.running import LAST_RELEASE
from tests.sdk.conftest import ENVIRONMENT, is_served, wait_until
from tests.sdk.released.checkouts import TODAY

pytestmark = pytest.mark.long("released")
PER_MINUTE = 600


@pytest.fixture
def start_instances(registry_url, module_change, build_command):
    """`start_instances(TODAY)` returns a process in each language, once they have their settings."""

    def start(release):
        processes = []
        for language in ("python", "node", "java"):
            command = [*build_command(language, release), registry_url, token]
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            processes.append(stack.enter_context(process))
            stack.callback(process.kill)
        assert read_lines(processes) == ["ready"] * 3
        return processes

    module_change(rate_limit={"shared_by_instances": True, "requests_per_minute": PER_MINUTE, "daily_quota": 500_000})
    _, token = tokens.issue_service(
        name="fleet",
        system=System.objects.get(slug="order-service"),
        environment=Environment.objects.get(slug=ENVIRONMENT),
        by=Person.objects.get(username="ada"),
    )
    wait_until(lambda: is_served(registry_url, token, module_change.newest().number), 30)
    with ExitStack() as stack:
        yield start


def read_lines(processes):
    return [process.stdout.readline().strip() for process in processes]


def call_together(processes):
    for process in processes:
        print(file=process.stdin, flush=True)
    return read_lines(processes)


def stop(processes):
    for process in processes:
        process.communicate(timeout=30)


def count_holders():
    return sum(len(ledger.holders) for ledger in SharedLimit.objects.all())


def test_a_fleet_keeps_its_limit_through_an_upgrade(start_instances, provider):
    old_instances = start_instances(LAST_RELEASE)
    assert call_together(old_instances) == ["200"] * 3
    wait_until(lambda: count_holders() == 3, 60)
    new_instances = start_instances(TODAY)
    assert call_together(new_instances) == ["200"] * 3

    provider.forget()
    ends_at = time.monotonic() + 60
    while time.monotonic() < ends_at:
        call_together(old_instances + new_instances)
        time.sleep(0.2)
    assert 0.6 * PER_MINUTE <= len(provider.seen) <= 1.1 * PER_MINUTE

    stop(old_instances)
    wait_until(lambda: count_holders() == 3, 30)
    wait_until(lambda: any(SharedLimit.objects.get().recent["grants"].values()), 60)
    stop(new_instances)
    assert count_holders() == 0
