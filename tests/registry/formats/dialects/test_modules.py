"""The real libraries follow the files that are written for them."""

import os
import shutil
import subprocess
from typing import Any

import httpx
import pytest
import tenacity

from tests import tools
from tests.programs import find_program

from .cases import check_cases


def has_waited(providers):
    first, second = providers["recovers"].waits_ms
    return first >= 38 and second >= 78


@pytest.mark.long("formats")
@pytest.mark.parametrize(
    ("dialect", "extra_cases"),
    [
        ("p-retry", ""),
        ("got", "not-idempotent slow-attempt slow-call"),
        ("axios-retry", "not-idempotent slow-attempt slow-call"),
        ("cockatiel", "slow-attempt slow-call breaker forced"),
    ],
)
def test_node_libraries_follow_their_files(dialect, extra_cases):
    with check_cases(dialect, extra_cases) as (text, calls, statuses, providers):
        statuses += tools.run_node_calls(dialect, text, calls)
    assert has_waited(providers)


@pytest.mark.slow
def test_tenacity_follows_its_file():
    with (
        check_cases("tenacity", "slow-attempt") as (text, calls, statuses, providers),
        httpx.Client(timeout=1.5) as http,
    ):
        exec(text, module := dict[str, Any]())
        for contract, url in calls:
            post = tenacity.retry(**module["arguments"](contract, httpx.TransportError))(http.post)
            statuses.append(post(url).status_code)
    assert has_waited(providers)


@pytest.mark.long("formats")
@pytest.mark.parametrize(("dialect", "extra_cases"), [("failsafe-go", "limited"), ("gobreaker", "")])
def test_go_libraries_follow_their_files(dialect, extra_cases, tmp_path):
    go, folder = find_program("go"), shutil.copytree(tools.HERE / "go", tmp_path / "go")
    (folder / "resilience").mkdir()
    with check_cases(dialect, f"slow-attempt slow-call breaker forced {extra_cases}") as (
        text,
        calls,
        statuses,
        providers,
    ):
        (folder / "resilience" / "generated.go").write_text(text)
        command = [go, "run", "-gcflags=all=-N -l -dwarf=false", ".", *(part for call in calls for part in call)]
        statuses += map(
            int,
            subprocess.check_output(command, cwd=folder, env=os.environ | {"CGO_ENABLED": "0"}, timeout=300).split(),
        )
    assert has_waited(providers)
