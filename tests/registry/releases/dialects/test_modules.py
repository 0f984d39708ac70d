"""The real libraries follow the files that are written for them."""

from typing import Any

import httpx
import pytest
import tenacity

from .behaviours import KEY
from .callers import CALLERS, Request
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
        ("cockatiel", "slow-attempt slow-call breaker"),
    ],
)
def test_node_libraries_follow_their_files(dialect, extra_cases, tmp_path):
    with check_cases(dialect, extra_cases) as (text, calls, statuses, providers):
        statuses += CALLERS[dialect](text, [Request(name, url, headers=KEY) for name, url in calls], tmp_path)
    assert has_waited(providers)


@pytest.mark.long("releases")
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
    with check_cases(dialect, f"slow-attempt slow-call breaker {extra_cases}") as (
        text,
        calls,
        statuses,
        providers,
    ):
        statuses += CALLERS[dialect](text, [Request(name, url, headers=KEY) for name, url in calls], tmp_path)
    assert has_waited(providers)
