"""Envoy, configured as in the guide, enforces the rate limits in the live settings."""

import http.client
import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from registry.models import Integration
from tests import sample_data
from tests.api.conftest import TokenFactory
from tests.api.releases.envoy import run_envoy

pytestmark = pytest.mark.programs


@pytest.fixture
def design_document() -> dict[str, Any]:
    """A document with a provider on this machine that doesn't respond, and a limit of ten calls per second."""
    document = sample_data.build_document()
    [contract] = document["contracts"]
    for port, base_url in enumerate(contract["base_urls"], start=1):
        base_url["url"] = f"http://127.0.0.1:{port}"
    contract["policy"]["rate_limit"] |= {"burst_per_second": 10}
    return document


@pytest.mark.long("releases")
def test_calls_above_the_limit_are_refused(
    transactional_db: None, live_server: Any, approved: Integration, issue_service_token: TokenFactory, tmp_path: Path
) -> None:
    with run_envoy(live_server, issue_service_token, tmp_path) as page:
        [listener] = json.loads(page("listeners?format=json"))["listener_statuses"]
        port = listener["local_address"]["socket_address"]["port_value"]
        with ThreadPoolExecutor(30) as callers:
            statuses = list(callers.map(lambda _: call_provider(port), range(30)))
    assert 503 in statuses and 429 in statuses


def call_provider(port: int) -> int:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    connection.request("GET", "/", headers={"Host": "payments-api"})
    status = connection.getresponse().status
    connection.close()
    return status
