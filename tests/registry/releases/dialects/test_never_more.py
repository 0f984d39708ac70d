"""No generated file repeats a call more often than the SDK. The judge is what the provider receives from both."""

import random
import re
from dataclasses import replace
from itertools import product
from pathlib import Path
from typing import Any

import pytest
import yaml
from integration_registry import OfflineRegistry

from registry.delivery.document import compile_settings
from registry.design.record import documents

from .behaviours import KEY, RETRY
from .callers import CALLERS, Request
from .recording import Provider
from .recording import provider as provider
from .rendering import GRPC, choose_policy, get_losses, render, render_sample, retry_changes

DESIGN_COUNT = 20
CALLS = (("GET", "/orders"), ("PUT", "/orders"), ("POST", "/orders"), ("POST", "/refunds"), ("PATCH", "/unlisted"))
STATUSES = (409, 429, 500, 503)
ANSWERS: tuple[dict[str, Any], ...] = (
    {},
    {"idempotent": False},
    {"idempotent": True},
    {"idempotent": True, "idempotent_by_nature": True},
    {"idempotent": True, "idempotency_header": "Idempotency-Key"},
    {"idempotency_header": "Idempotency-Key"},
)
ACTIONS = ("retry_with_backoff", "back_off_retry_after", "fail_fast", "escalate", "skip_as_duplicate")
READ_STATUSES = ("envoy", "nginx", "haproxy", "traefik", "spring-cloud-gateway", "urllib3", "got", "axios-retry")
WRAP_CALLS = ("tenacity", "cockatiel", "failsafe-go")
"""The other libraries leave it to the user's code which statuses fail."""


def draw_statuses(chance: random.Random) -> list[int]:
    return sorted(chance.sample(STATUSES, chance.randint(1, 3)))


def draw_contract(chance: random.Random, answer: dict[str, Any]) -> dict[str, Any]:
    operations, policies = [], []
    for number, (method, path) in enumerate(chance.sample(CALLS[:-1], chance.randint(0, 3))):
        operations.append({"name": f"call-{number}", "method": method, "path": path})
        own_retries: list[dict[str, Any]] = [
            {"retry": {"max_retries": 1}},
            {"retry": {"retry_on_statuses": draw_statuses(chance)}},
        ]
        own: dict[str, Any] = chance.choice([{}, {}, {"idempotent": True}, {"idempotent": False}, *own_retries])
        if own:
            policies.append({"operation": f"call-{number}", **own})
    rows = chance.sample(["409", "429", "500", "502/503", "5xx"], chance.randint(0, 2))
    retry = {"max_retries": 2, "retry_on_statuses": draw_statuses(chance), "base_delay_ms": 1}
    return {
        **answer,
        "protocol": "rest",
        "operations": operations,
        "errors": [{"status": status, "action": chance.choice(ACTIONS)} for status in rows],
        "policy": {"retry": retry, "operations": policies},
    }


def compile_designs(seed: int, origin: str) -> dict[str, Any]:
    chance = random.Random(seed)
    urls = [{"environment": "production", "url": f"{origin}/v1"}]
    contracts = [
        {"name": f"design-{number}", "base_urls": urls, **draw_contract(chance, ANSWERS[number % len(ANSWERS)])}
        for number in range(DESIGN_COUNT)
    ]
    return compile_settings(documents.parse({"contracts": contracts}), "production")


def list_requests(settings: dict[str, Any], caller: str) -> list[Request]:
    requests = []
    for (name, contract), (method, path), status in product(settings["contracts"].items(), CALLS, STATUSES):
        headers = {"X-Call": f"{caller} {name} {method} {path} {status}", "X-Answer": str(status)}
        headers |= KEY if "idempotency_header" in contract else {}
        requests.append(Request(name, contract["endpoint"], method, path, headers))
    return requests


def pick_policy(request: Request, settings: dict[str, Any], text: str) -> Request:
    """A caller who sets the key picks the policy with retries, unless the design forbids to repeat something."""
    contract = settings["contracts"][request.contract]
    answers = [owner.get("idempotent") for owner in (contract, *contract.get("operations", ()))]
    if "idempotency_header" not in contract or False in answers:
        return request
    return replace(request, contract=choose_policy(request.contract, text))


def count_attempts(
    settings: dict[str, Any], dialect: str, provider: Provider, home: Path
) -> dict[str, tuple[int, int]]:
    """Return how often each call arrived through the file, and through the SDK."""
    text = render(dialect, settings).text
    CALLERS[dialect](text, [pick_policy(request, settings, text) for request in list_requests(settings, "file")], home)
    with OfflineRegistry({"shop": settings}) as registry:
        clients = {name: registry.integration("shop").http(name) for name in settings["contracts"]}
        for request in list_requests(settings, "sdk"):
            clients[request.contract].request(request.method, request.path, headers=request.headers)
        for client in clients.values():
            client.close()
    calls = [request.headers["X-Call"].strip() for request in list_requests(settings, "")]
    return {call: (len(provider.arrivals[f"file {call}"]), len(provider.arrivals[f"sdk {call}"])) for call in calls}


@pytest.mark.long("formats")
@pytest.mark.parametrize(("seed", "dialect"), list(enumerate(READ_STATUSES + WRAP_CALLS)))
def test_file_never_retries_more_than_the_sdk(seed: int, dialect: str, provider: Provider, tmp_path: Path) -> None:
    attempts = count_attempts(compile_designs(seed, provider.origin), dialect, provider, tmp_path)
    assert all(by_file and by_sdk for by_file, by_sdk in attempts.values())
    assert any(by_file > 1 for by_file, _ in attempts.values())
    excess = {call: counts for call, counts in attempts.items() if counts[0] > counts[1]}
    assert not excess, f"{len(excess)} of {len(attempts)} calls"


@pytest.mark.long("formats")
def test_envoy_retries_just_what_the_sdk_does(provider: Provider, tmp_path: Path) -> None:
    """Only the SDKs send any write again after 429."""
    attempts = count_attempts(compile_designs(100, provider.origin), "envoy", provider, tmp_path)
    different = {call: counts for call, counts in attempts.items() if counts[0] != counts[1] and "429" not in call}
    assert not different, f"{len(different)} of {len(attempts)} calls"


@pytest.mark.parametrize("dialect", ["envoy", "istio", "grpc-service-config"])
def test_a_grpc_code_that_the_error_table_forbids_is_not_retried(dialect: str) -> None:
    rows = [{"status": "UNAVAILABLE", "action": "escalate"}, {"status": "INTERNAL", "action": "retry_with_backoff"}]
    changes = GRPC | {"contracts.0.errors": rows}
    text = render_sample(dialect, changes | retry_changes({"retry_on_statuses": [503]})).text.lower()
    assert "internal" in text
    assert not re.search("unavailable|connect-failure|retriable.status", text)


def test_no_answer_of_a_graphql_operation_makes_a_file_repeat_mutations() -> None:
    operation = {"name": "report", "method": "POST", "path": "/graphql"}
    policy = {"retry": RETRY, "operations": [{"operation": "report", "idempotent": True}]}
    contract = {"name": "api", "operations": [operation], "policy": policy}
    contract["base_urls"] = [{"environment": "production", "url": "https://example.com"}]
    for protocol, is_repeated in (("rest", True), ("graphql", False)):
        settings = compile_settings(documents.parse({"contracts": [contract | {"protocol": protocol}]}), "production")
        retries = yaml.safe_load(render("resilience4j", settings).text)["resilience4j"]["retry"]["instances"]
        assert (retries["api-report"]["maxAttempts"] > 1) is is_repeated


def test_istio_only_gets_statuses_that_have_a_name() -> None:
    rendering = render_sample("istio", {"contracts.0.errors": [{"status": "5xx", "action": "retry_with_backoff"}]})
    assert ",507," in rendering.text
    assert ",520," not in rendering.text
    assert get_losses(rendering)["retry.retry_on_statuses"][0] == "Can't retry on 509, 512–599."


@pytest.mark.parametrize(
    ("dialect", "retry", "line"),
    [
        ("dapr", {"max_retries": 2, "retry_on_network_errors": True}, "maxRetries: 0"),
        ("kong", {"max_retries": 2, "retry_on_statuses": [503]}, "retries: 0"),
        ("kong", {}, "retries: 0"),
    ],
)
def test_no_retries_if_a_program_would_retry_other_failures(dialect: str, retry: dict[str, Any], line: str) -> None:
    assert line in render_sample(dialect, {"contracts.0.errors": [], "contracts.0.policy": {"retry": retry}}).text
