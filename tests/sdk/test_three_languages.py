"""The demo's services in Python, Java and Node.js follow a real registry."""

import os
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator

import pytest
from sdk_contract.provider import Provider

from registry.accounts import tokens
from registry.models import Environment, Person, Revision, Rollout, System
from registry.releases import board, releases, rollouts
from registry.releases.plans.state import RolloutOptions
from server.places import PROJECT
from tests.sdk.conftest import ENVIRONMENT, Change
from tests.sdk.languages import require_java, require_node

pytestmark = pytest.mark.long("sdks")


@pytest.fixture
def demo(registry_url: str, provider: Provider) -> Iterator[None]:
    require_java()
    require_node()
    system, place = System.objects.get(slug="order-service"), Environment.objects.get(slug=ENVIRONMENT)
    _, token = tokens.issue_service(
        name="demo", system=system, environment=place, by=Person.objects.get(username="ada")
    )
    command = [sys.executable, "-m", "server.demo.clients", "--url", registry_url, "--provider", provider.url]
    with subprocess.Popen(command, cwd=PROJECT, env=os.environ | {"REGISTRY_TOKEN": token}) as process:
        yield
        process.terminate()


def wait_for_instances(change: Change, expected: dict[Revision, int]) -> list[board.InstanceStatus]:
    """Wait until so many instances are up to date with each version."""
    deadline = time.monotonic() + 300
    while True:
        release = change.newest()
        lines = board.list_instance_statuses(change.integration, release.environment, release)
        counts = Counter(line.report.content_hash for line in lines if line.state == "on")
        if counts == {revision.content_hash: count for revision, count in expected.items()}:
            return lines
        assert time.monotonic() < deadline, lines
        time.sleep(0.2)


def test_services_follow_a_change_and_a_rollout_without_a_restart(demo: None, module_change: Change) -> None:
    old, place, zoe = (
        module_change.newest().revision,
        module_change.newest().environment,
        Person.objects.get(username="zoe"),
    )
    instances = [line.report.instance for line in wait_for_instances(module_change, {old: 3})]
    assert [instance.sdk.split("/")[0].split("-")[-1] for instance in instances] == ["python", "java", "node"]
    assert all(instance.follows_rollouts for instance in instances)
    module_change(timeouts={"total_ms": 9_000})
    new = module_change.newest().revision
    wait_for_instances(module_change, {new: 3})
    releases.publish(old, place, by=zoe)
    wait_for_instances(module_change, {old: 3})

    rollouts.start(new, place, RolloutOptions(percent=10), by=zoe)
    wait_for_instances(module_change, {new: 1, old: 2})
    Rollout.objects.update(new_calls=100, new_errors=90, old_calls=100)
    lines = wait_for_instances(module_change, {old: 3})
    assert Rollout.objects.get().state == "rolled_back", "by the clock of the web process"
    assert [line.report.instance.started_at for line in lines] == [instance.started_at for instance in instances]
