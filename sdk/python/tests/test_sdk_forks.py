"""After a fork, such as by gunicorn --preload or uWSGI, each process follows the settings on its own."""

import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import Connect, connect_without_threads, wait_until
from sdk_contract.provider import Provider
from sdk_contract.registry import INTEGRATION, TOKEN, Registry

PROGRAM = """
import os, sys, threading, time
from integration_registry import Registry
registry = Registry(sys.argv[1], sys.argv[2], instance="parent")
integration = registry.integration(sys.argv[3])
client = integration.http("payments-api")
client.get("before-the-fork")
notified = threading.Event()
remove = integration.on_change(lambda old, new: notified.set() if new.release == 2 else None)
closed = Registry(sys.argv[1], sys.argv[2])
closed.integration(sys.argv[3])
closed.close()
ways = {
    "settings": lambda: integration.settings.release == 2,
    "held": lambda: integration.held.settings.release == 2,
    "topic": lambda: integration.topic("orders.events").dead_letter == "second",
    "http": lambda: client.get("after-the-fork").json() and client.base_url.path == "/second/",
    "a listener": notified.is_set,
}
children = {}
for name, is_new in ways.items():
    if name != "a listener":
        remove()
    else:
        integration.on_change(lambda old, new: notified.set())
    if (child := os.fork()) == 0:
        deadline = time.monotonic() + 10
        while not is_new() and time.monotonic() < deadline:
            time.sleep(0.02)
        closed.integration(sys.argv[3])
        is_named = registry.instance.startswith(f"parent-{os.getpid()}-")
        os._exit(0 if is_new() and is_named and not closed._threads else 1)
    children[child] = name
print("forked", flush=True)
for child, name in children.items():
    if os.waitpid(child, 0)[1]:
        print(name, flush=True)
os._exit(0)
"""


@pytest.mark.long("sdks")
def test_each_forked_process_follows_the_settings(registry: Registry, provider: Provider) -> None:
    registry.publish(1, endpoint=f"{provider.url}/first")
    source = Path(sys.modules["integration_registry"].__file__ or "").parents[1]
    command = [sys.executable, "-c", PROGRAM, registry.url, TOKEN, INTEGRATION]
    environment = os.environ | {"PYTHONPATH": str(source)}
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as process:
        assert process.stdout and process.stdout.readline() == "forked\n"
        wait_until(lambda: registry.streams >= 7, 8)
        release = registry.release(2, endpoint=f"{provider.url}/second")
        registry.serve(registry.signed(add_topic(release.body)))
        assert process.stdout.read() == "", "these did not follow"
    ports = {request.port for request in provider.seen if "before" in request.path}
    assert not ports & {request.port for request in provider.seen if "after" in request.path}, (
        "a connection has one owner"
    )


IDLE_CHILD = """
import ctypes, os, sys
from integration_registry import Registry
registry = Registry(sys.argv[1], sys.argv[2], report=False)
# Without its threads, the parent holds no lock of the interpreter at the fork.
integration = registry._get_or_create(sys.argv[3])
registry.turn()
if FORK() == 0:
    print("forked", flush=True)
    sys.stdin.readline()
    print(integration.settings.release, flush=True)
    os._exit(0)
os.wait()
"""


@pytest.mark.long("sdks")
@pytest.mark.parametrize("fork", ["os.fork", "ctypes.PyDLL(None).fork"], ids=["with hooks", "without hooks"])
def test_an_idle_child_begins_with_the_current_settings(registry: Registry, fork: str) -> None:
    registry.publish(1)
    source = Path(sys.modules["integration_registry"].__file__ or "").parents[1]
    command = [sys.executable, "-c", IDLE_CHILD.replace("FORK", fork), registry.url, TOKEN, INTEGRATION]
    environment = os.environ | {"PYTHONPATH": str(source)}
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment
    ) as process:
        assert process.stdout and process.stdout.readline() == "forked\n"
        registry.publish(2)
        assert process.communicate("\n", timeout=30)[0] == "2\n"


CHILD_OF_AN_OUTAGE = """
import os, socket, sys, time
from integration_registry import Registry, registry
registry.CATCH_UP_S = 600
hanging = socket.create_server(("127.0.0.1", 0))
url = f"http://127.0.0.1:{hanging.getsockname()[1]}"
integration = Registry(url, "reg_x", defaults={"shop": {"contracts": {}}}, report=False).integration("shop", wait_s=0.5)
if os.fork() == 0:
    integration.settings
    print(integration._follower.answered.is_set(), flush=True)
    os._exit(0)
os.wait()
os._exit(0)
"""


@pytest.mark.long("sdks")
def test_a_child_does_not_wait_for_a_registry_that_never_answered_its_parent() -> None:
    source = Path(sys.modules["integration_registry"].__file__ or "").parents[1]
    command = [sys.executable, "-c", CHILD_OF_AN_OUTAGE]
    output = subprocess.check_output(command, text=True, env=os.environ | {"PYTHONPATH": str(source)}, timeout=60)
    assert output == "False\n", "the child has its settings before its own request has ended"


@pytest.mark.parametrize(
    ("is_away", "asked_s_ago", "waits"), [(False, None, True), (False, 0, True), (False, 2, False), (True, None, False)]
)
def test_a_child_waits_unless_its_parents_request_failed_or_hangs(
    registry: Registry, connect: Connect, is_away: bool, asked_s_ago: int | None, waits: bool
) -> None:
    registry.publish(1)
    sdk, integration = connect_without_threads(registry, connect, clock=lambda: 100.0)
    integration._follower.is_away = is_away
    if asked_s_ago is not None:
        integration._follower._asked_at = 100.0 - asked_s_ago
    sdk.begin_anew()
    assert sdk._waits_to_catch_up == waits


def test_process_forked_during_a_request_polls_by_itself(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    sdk, integration = connect_without_threads(registry, connect)
    integration._follower._cadence.record_request(sdk._clock())
    assert sdk.turn() == float("inf"), "an answer is on its way"
    integration._follower.begin_anew("child")
    registry.publish(2)
    sdk.turn()
    assert integration.settings.release == 2


def test_a_forked_process_is_not_part_of_its_parents_rollout(registry: Registry, connect: Connect) -> None:
    stable = json.loads(registry.release(1).body)
    rollout = stable | {"revision": "2.0", "instances": [hashlib.sha256(b"parent").hexdigest()[:16]]}
    registry.serve(registry.signed(stable | {"rollout": rollout}))
    integration = connect(instance="parent").integration(INTEGRATION, wait_s=20)
    assert integration.settings.revision == "2.0"
    integration._follower.begin_anew("child")
    assert integration.settings.revision == "1.1"


def add_topic(body: bytes) -> dict[str, object]:
    document: dict[str, object] = json.loads(body)
    return document | {"topics": {"orders.events": {"dead_letter": "second"}}}
