"""No file repeats a write that lacks its key. The behaviour `without-key` asks the same of each contract's own name."""

import json
from contextlib import suppress
from pathlib import Path
from typing import Any

import grpc
import pytest
import yaml

from registry.delivery.document import compile_settings
from registry.design.record import documents

from . import flaky
from .behaviours import ALWAYS, KEY, build_contract, compile_behaviours
from .callers import CALLERS, Request
from .channels import open_channel
from .recording import Provider
from .recording import provider as provider
from .rendering import render

ONE_RETRY = {"retry": {"max_retries": 1}}
OPERATION = "own-settings-without-key-call-0"


def count_posts(dialect: str, policies: dict[str, dict[str, str]], provider: Provider, home: Path) -> list[int]:
    """Return how often a failing POST arrives under each policy, with its headers."""
    requests = [
        Request(name, provider.origin, "POST", "/a", headers | {"X-Call": name, "X-Answer": "503"})
        for name, headers in policies.items()
    ]
    CALLERS[dialect](render(dialect, compile_behaviours(provider.origin)).text, requests, home)
    return [len(provider.arrivals[name]) for name in policies]


@pytest.mark.long("formats")
def test_an_operation_of_resilience4j_is_only_retried_as_repeatable(provider: Provider, tmp_path: Path) -> None:
    assert count_posts("resilience4j", {OPERATION: {}, f"{OPERATION}_repeatable": KEY}, provider, tmp_path) == [1, 2]


def test_urllib3_only_retries_a_write_as_repeatable(provider: Provider, tmp_path: Path) -> None:
    assert count_posts("urllib3", {"with-key": {}, "with-key_repeatable": KEY}, provider, tmp_path) == [1, 3]


def test_urllib3_has_no_policy_that_repeats_a_forbidden_write(provider: Provider, tmp_path: Path) -> None:
    assert count_posts("urllib3", {"never-post_repeatable": KEY}, provider, tmp_path) == [1]


def test_an_operation_of_dotnet_is_only_retried_as_repeatable() -> None:
    sections = json.loads(render("dotnet", compile_behaviours("https://example.com")).text)["Resilience"]
    assert sections[OPERATION]["Retry"]["Delay"] == "1.00:00:00"
    assert sections[f"{OPERATION}_repeatable"]["Retry"]["Delay"] == "00:00:00.002"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("own_policy", "attempts"),
    [({}, 1), (ONE_RETRY, 1), (ALWAYS, 3)],
    ids=["the contract's settings", "its own settings", "idempotent by itself"],
)
def test_grpc_only_repeats_a_method_that_needs_no_key(own_policy: dict[str, Any], attempts: int) -> None:
    contract = build_contract(("POST", "/Stock/Get", own_policy), name="stock", protocol="grpc")
    settings = compile_settings(documents.parse({"contracts": [contract]}), "production")
    with (
        flaky.serve_grpc(failures=99) as server,
        open_channel(server, render("grpc-service-config", settings).text) as channel,
        suppress(grpc.RpcError),
    ):
        channel.unary_unary("/Stock/Get")(b"1", timeout=30)
    assert len(server.asked_at) == attempts


def test_istio_does_not_retry_another_spelling_of_a_write_by_default() -> None:
    contracts = {"api": compile_behaviours("https://example.com")["contracts"]["without-key"]}
    *_, service = yaml.safe_load_all(render("istio", {"contracts": contracts}).text)
    assert service["spec"]["http"][-1]["retries"] == {"attempts": 0}


@pytest.mark.long("formats")
def test_nginx_passes_on_the_key_for_which_it_repeats_a_write(provider: Provider, tmp_path: Path) -> None:
    assert count_posts("nginx", {"with-key": {"Idempotency_Key": "order-7"}}, provider, tmp_path) == [3]
    assert [arrival.headers.get("idempotency-key") for arrival in provider.arrivals["with-key"]] == ["order-7"] * 3
