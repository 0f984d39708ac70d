"""A call that an SDK ends leaves no connection, thread or slot behind. The judge is the provider, and the next call.

Each program reads cases.json. For each case it makes one client, with a pool of one connection if the library has such
a limit. It calls the fault twice, lets the provider recover, and makes a healthy call. It writes outcomes.json.
"""

import json
import sys
from itertools import product
from pathlib import Path

import pytest

from server.places import PROJECT
from tests.sdk.java_programs import CONFIGURED_CLIENTS, SPRING_CLOUD_BY_BOOT, compile_program
from tests.sdk.languages import install_node_packages, run_command
from tests.sdk.leftovers.provider import FAULTS, LIMIT_MS, HoldingProvider

pytestmark = pytest.mark.long("sdks")
HERE = Path(__file__).parent
ONE_SLOT = {"rate_limit": {"max_concurrent_calls": 1}}
RETRY = {"max_retries": 1, "delays_ms": [0], "retry_on_statuses": [503], "retry_on_network_errors": True}
SETTINGS = {
    "total": {"timeouts": {"total_ms": LIMIT_MS}, "retry": RETRY},
    "attempt": {"timeouts": {"total_ms": 3 * LIMIT_MS}, "retry": RETRY | {"attempt_timeout_ms": LIMIT_MS}},
    "read": {"timeouts": {"read_ms": LIMIT_MS}},
}
SITUATIONS = [*product(FAULTS, ["total"]), ("stalled-body", "attempt"), ("silent", "attempt"), ("silent", "read")]
# A caller that reads after the total time finds a part of the body waiting.
LATE_READS = [("stalled-body", "total"), ("stalled-chunks", "total"), ("dripping-body", "total")]
LATE_READ_MS = LIMIT_MS + 200


def format_settings(contract, endpoint):
    return json.dumps({"contracts": {"api": contract | ONE_SLOT | {"endpoint": endpoint}}})


def assert_no_leftovers(command, clients, folder, *, late_readers=(), **variables):
    situations = list(product(SITUATIONS, clients, [0]))
    situations += product(LATE_READS, late_readers, [LATE_READ_MS])
    with HoldingProvider() as provider:
        patient = format_settings({"timeouts": {"connect_ms": 5_000, "total_ms": 5_000}}, provider.url)
        cases = []
        for number, ((fault, setting), client, pause_ms) in enumerate(situations):
            settings = {"settings": format_settings(SETTINGS[setting], provider.url), "patient": patient}
            caller = {"client": client, "pause_ms": pause_ms}
            cases.append(caller | settings | {"url": f"{provider.url}/{number}", "fault": fault})
        (folder / "cases.json").write_text(json.dumps(cases))
        run_command(command, folder, **variables)
    outcomes = json.loads((folder / "outcomes.json").read_text())
    problems = [f"still at work: {work}" for work in outcomes["unfinished"]]
    for number, (situation, healthy_call) in enumerate(zip(situations, outcomes["healthy_calls"], strict=True)):
        faults, left_open = provider.faults[str(number)], provider.left_open[str(number)]
        if not faults or left_open or healthy_call != "ok":
            problems.append(f"{situation}: {left_open} of {faults} connections open, then {healthy_call}")
    assert not problems, "\n".join(problems)


def test_python_clients_leave_nothing_behind(tmp_path):
    streams = ["aiohttp", "httpx stream", "async httpx stream", "requests stream"]
    clients = ["httpx", "async httpx", "requests", *streams]
    command = [sys.executable, str(HERE / "caller.py")]
    assert_no_leftovers(command, clients, tmp_path, late_readers=streams, PYTHONPATH=str(PROJECT / "sdk/python/src"))


def test_node_clients_leave_nothing_behind(tmp_path):
    streams = ["fetch", "undici", "node-fetch", "axios as a stream"]
    clients = ["axios", "axios on fetch", *streams]
    command = ["node", str(HERE / "caller.cjs")]
    assert_no_leftovers(command, clients, tmp_path, late_readers=streams, NODE_PATH=str(install_node_packages()))


@pytest.mark.long("sdks")
@pytest.mark.parametrize("boot_version", SPRING_CLOUD_BY_BOOT)
def test_java_clients_leave_nothing_behind(boot_version, tmp_path):
    classes = ("Leftovers", "Configured", "ConfiguredClients", "ScriptedProvider", "FixedBalancer")
    unread = [f"Bodiless RestClient on {name}" for name in ("Apache", "JDK", "Jetty", "Netty", "URLConnection")]
    clients = [*CONFIGURED_CLIENTS, *unread]
    assert_no_leftovers(compile_program(boot_version, tmp_path, *classes), clients, tmp_path)
