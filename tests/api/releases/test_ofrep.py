"""Live settings with the OpenFeature Remote Evaluation Protocol, using plain requests and the official
Python provider.
"""

from typing import Any

import pytest
from django.test import Client
from openfeature.contrib.provider.ofrep import OFREPProvider
from openfeature.evaluation_context import EvaluationContext
from openfeature.exception import ErrorCode
from openfeature.provider import AbstractProvider

from registry.models import Integration, Release
from tests.api.conftest import TokenFactory

FLAGS = "/ofrep/v1/evaluate/flags"
KEY = "orders-to-payments.payments-api"


def evaluate(client: Client, address: str, body: Any = None, **headers: str) -> Any:
    payload = {"context": {"targetingKey": "orders-1"}} if body is None else body
    return client.post(address, data=payload, content_type="application/json", headers=headers)


def test_single_flag_includes_its_release(service: Client, release: Release) -> None:
    response = evaluate(service, f"{FLAGS}/{KEY}.retry.max_retries")
    assert response.json() == {
        "key": f"{KEY}.retry.max_retries",
        "value": 2,
        "reason": "STATIC",
        "variant": f"release-{release.number}",
        "metadata": {
            "release": release.number,
            "revision": "1.0",
            "contentHash": release.content_hash,
            "environment": "production",
        },
    }


@pytest.mark.parametrize(
    ("key", "kind"),
    [("orders-to-payments", dict), (KEY, dict), (f"{KEY}.retry", dict), (f"{KEY}.idempotent", bool),
     (f"{KEY}.retry.delays_ms", list), (f"{KEY}.retry.jitter", str)],
)  # fmt: skip
def test_flag_key_resolves_at_any_depth(service: Client, key: str, kind: type) -> None:
    assert isinstance(evaluate(service, f"{FLAGS}/{key}").json()["value"], kind)


def test_bulk_has_every_key_and_names_no_stream(service: Client) -> None:
    response = evaluate(service, FLAGS)
    flags = {flag["key"]: flag["value"] for flag in response.json()["flags"]}
    assert flags[f"{KEY}.circuit_breaker.failure_percent"] == 50
    for key, value in list(flags.items())[:12]:
        assert evaluate(service, f"{FLAGS}/{key}").json()["value"] == value
    assert response.json()["eventStreams"] == [], "a provider that is named a stream asks no more by itself"


@pytest.mark.parametrize("address", [FLAGS, f"{FLAGS}/{KEY}"])
def test_matching_etag_returns_304(service: Client, address: str) -> None:
    etag = evaluate(service, address)["ETag"]
    again = evaluate(service, address, **{"If-None-Match": etag})
    assert (again.status_code, again.content) == (304, b"")


@pytest.mark.parametrize("key", ["orders-to-payments.none", "orders-to", f"{KEY}.retry.max_retries.more", "x", "a/b"])
def test_unknown_key_returns_flag_not_found(service: Client, key: str) -> None:
    response = evaluate(service, f"{FLAGS}/{key}")
    assert response.status_code == 404
    assert response.json() == {
        "key": key,
        "errorCode": "FLAG_NOT_FOUND",
        "errorDetails": "No such setting is served to this token.",
    }


def test_foreign_integration_looks_like_a_missing_flag(approved: Integration, foreign: str) -> None:
    stranger = Client(headers={"authorization": f"Bearer {foreign}"})
    foreign_response, missing_response = (
        evaluate(stranger, f"{FLAGS}/orders-to-payments"),
        evaluate(stranger, f"{FLAGS}/none"),
    )
    assert (foreign_response.status_code, missing_response.status_code) == (404, 404)
    assert foreign_response.json() | {"key": ""} == missing_response.json() | {"key": ""}
    assert evaluate(stranger, FLAGS).json()["flags"] == []


@pytest.mark.parametrize(
    ("body", "code"),
    [("{", "PARSE_ERROR"), ("[]", "PARSE_ERROR"), ('{"context": 1}', "INVALID_CONTEXT"), ("[" * 50_000, "PARSE_ERROR"),
     ('"' + "x" * 200_001 + '"', "PARSE_ERROR"), (b"\xff", "PARSE_ERROR")],
    ids=["cut off", "a list", "no context", "deep", "long", "no text"],
)  # fmt: skip
def test_unreadable_body_returns_an_ofrep_error_code(service: Client, body: Any, code: str) -> None:
    response = service.post(f"{FLAGS}/{KEY}", data=body, content_type="application/json")
    assert response.status_code == 400
    assert response.json()["errorCode"] == code
    assert response.json()["key"] == KEY


def test_empty_body_is_accepted(service: Client) -> None:
    assert service.post(FLAGS, data="", content_type="application/json").status_code == 200


def test_api_key_header_authenticates(token: str) -> None:
    assert evaluate(Client(headers={"x-api-key": token}), FLAGS).status_code == 200
    assert evaluate(Client(headers={"x-api-key": "reg_wrong"}), FLAGS).status_code == 401


@pytest.mark.parametrize("method", ["get", "put", "delete", "options"])
def test_flags_accept_only_post(service: Client, method: str) -> None:
    response = getattr(service, method)(FLAGS)
    assert (response.status_code, response["Allow"]) == (405, "POST")


@pytest.fixture
def provider(
    transactional_db: None, live_server: Any, approved: Integration, issue_service_token: TokenFactory
) -> AbstractProvider:
    token = issue_service_token("order-service", "production")[1]
    return OFREPProvider(live_server.url, headers_factory=lambda: {"Authorization": f"Bearer {token}"})


def test_the_stock_provider_reads_whole_policies_and_single_values(provider: AbstractProvider) -> None:
    context = EvaluationContext(targeting_key="orders-1")
    policy = provider.resolve_object_details(f"{KEY}.circuit_breaker", {}, context)
    assert isinstance(policy.value, dict)
    assert policy.value["open_seconds"] == 30
    assert policy.variant is not None and policy.variant.startswith("release-")
    assert policy.flag_metadata["revision"] == "1.0"
    assert provider.resolve_integer_details(f"{KEY}.retry.max_retries", 9, context).value == 2
    assert provider.resolve_boolean_details(f"{KEY}.idempotent", False, context).value is True
    assert provider.resolve_string_details(f"{KEY}.retry.jitter", "none").value == "full"


def test_stock_provider_raises_flag_not_found(provider: AbstractProvider) -> None:
    with pytest.raises(Exception, match="No such setting") as raised:
        provider.resolve_integer_details("none", 9)
    assert getattr(raised.value, "error_code", None) == ErrorCode.FLAG_NOT_FOUND
