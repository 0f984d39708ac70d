"""A program sends and gets the same with today's SDK as with the one that it was written for."""

import json
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from server.places import PROJECT
from tests.sdk.languages import run_command
from tests.sdk.released.checkouts import COMMITS, TODAY
from tests.sdk.released.echo import Echo

DIFFERENCES: dict[tuple[str, str], dict[str, str]] = {
    ("python", "0.3.0"): {
        "requests: the contract is waiting": "never sent no longer raises `ReadTimeout`",
        "requests: paused, own timeout": "also applies to the body",
        "httpx: paused, own timeout": "also applies to the body",
        "async httpx: paused, own timeout": "also applies to the body",
    },
    ("python", "0.4.0"): {
        "requests: upload of a generator": "with `Content-Length`",
        "requests: upload of an empty generator": "with `Content-Length`",
        "requests: upload of lines of text": "with `Content-Length`",
        "requests: upload of a text file": "counted in bytes",
    },
}
"""The cases that differ on purpose, each with words from the page on upgrading."""


def build_settings(url: str, closed_port: int) -> dict[str, object]:
    retry = {"max_retries": 1, "delays_ms": [1], "retry_on_statuses": [500], "retry_on_network_errors": True}
    waiting_limit = {"requests_per_minute": 1, "requests_per_minute_action": "wait"}
    contracts: dict[str, dict[str, object]] = {
        "usual": {"idempotent": True, "idempotency_header": "Idempotency-Key", "retry": retry},
        "once": {},
        "hasty": {"timeouts": {"connect_ms": 500, "read_ms": 500, "total_ms": 700}},
        "open": {"circuit_breaker": {"forced": "open"}},
        "limited": {"rate_limit": {"requests_per_minute": 1}},
        "waiting": {"rate_limit": waiting_limit, "timeouts": {"total_ms": 5_000}},
        "unreachable": {"endpoint": f"http://127.0.0.1:{closed_port}"},
    }
    return {"contracts": {name: {"endpoint": f"{url}/v1", **contract} for name, contract in contracts.items()}}


def collect_outcomes(command, *options):
    with Echo() as provider, socket.socket() as closed_socket:
        closed_socket.bind(("127.0.0.1", 0))
        settings = build_settings(provider.url, closed_socket.getsockname()[1])
        lines = run_command([*command, json.dumps(settings), *options], PROJECT).splitlines()
    outcomes = [json.loads(line) for line in lines if line.startswith("{")]
    return {outcome.pop("case"): outcome for outcome in outcomes}


def describe_difference(released, current):
    """An error may gain classes, because the program's handlers still catch it."""
    if "raises" in released and "raises" in current:
        return ", ".join(f"no {name}" for name in released["raises"] if name not in current["raises"])
    if released == current:
        return ""
    return f"{released} became {current}"


@pytest.mark.parametrize("language", ["python", "node", "java"])
@pytest.mark.parametrize(
    ("release", "options"),
    [("0.3.0", ["as-0.3.0"]), *((release, []) for release in COMMITS if release != "0.3.0")],
    ids=COMMITS,
)
def test_a_program_differs_only_as_the_page_on_upgrading_says(build_command, language, release, options):
    with ThreadPoolExecutor() as threads:
        released_run = threads.submit(collect_outcomes, build_command("calls", language, release))
        current = collect_outcomes(build_command("calls", language, TODAY), *options)
    released = released_run.result()
    assert sum("returns" in outcome for outcome in released.values()) >= 10, "the program must reach the provider"
    differences = {case: describe_difference(outcome, current[case]) for case, outcome in released.items()}
    expected = DIFFERENCES.get((language, release), {})
    surprises = [f"{case}: {text or 'same'}" for case, text in differences.items() if bool(text) != (case in expected)]
    assert not surprises, "\n".join(surprises)
    page = " ".join((PROJECT / "UPGRADING.md").read_text().split())
    assert [words for words in expected.values() if words not in page] == []
