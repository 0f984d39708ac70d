"""The requests of synthetic checks, as contracts describe them."""

import re
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from registry.design.record import DesignRecord
from registry.design.synthetic_requests import (
    CannotCheck,
    build_synthetic_request,
    compute_next_run,
    find_default_path,
    get_trigger,
)

BASE = [{"environment": "production", "url": "https://api.example.com/v1/"}]
NOON = datetime(2026, 3, 1, 12, 0, 30, tzinfo=UTC)


def build_record(**contract: Any) -> DesignRecord:
    contracts = [{"name": "orders", "protocol": "rest", "base_urls": BASE, **contract}]
    tested = [
        {"name": "production", "trigger": "Every 5 minutes"},
        {"name": "staging", "trigger": "Every merge to main"},
        {"name": "acceptance", "trigger": "Daily at 04:00"},
    ]
    return DesignRecord.model_validate({"contracts": contracts, "testing": {"environments": tested}})


@pytest.mark.parametrize(
    ("operations", "path"),
    [
        ([("POST", "/orders"), ("GET", "/orders/{id}"), ("GET", "/orders"), ("GET", "/health")], "/health"),
        ([("GET", "/orders/{id}"), ("HEAD", "/orders")], "/orders"),
        ([("POST", "/orders"), ("GET", "/orders/{id}")], ""),
    ],
    ids=["health first", "without parameters", "none"],
)
def test_default_path_has_no_parameters(operations: list[tuple[str, str]], path: str) -> None:
    design = build_record(
        operations=[{"name": f"o{index}", "method": m, "path": p} for index, (m, p) in enumerate(operations)]
    )
    assert find_default_path(design.contracts[0]) == path


def test_request_expects_the_operations_responses() -> None:
    responses = [{"status": 200, "body_schema": '{"type": "object"}'}, {"status": 206}]
    design = build_record(
        operations=[
            {"name": "create", "method": "POST", "path": "/orders/{id}", "responses": [{"status": 201}]},
            {"name": "read", "method": "GET", "path": "/orders/{id}", "responses": responses},
        ],
        authentication={"type": "api_key", "header": "X-API-Key: <key>"},
        policy={
            "timeouts": {"read_ms": 700},
            "environments": [{"environment": "production", "timeouts": {"read_ms": 900}}],
        },
    )
    request = build_synthetic_request(design, "orders", "production", "orders/ord_1?full=1")
    assert (request.method, request.url) == ("GET", "https://api.example.com/v1/orders/ord_1?full=1")
    assert (request.statuses, request.body_schema, request.limit_ms) == ((200, 206), '{"type": "object"}', 900)
    assert (request.header, request.scheme) == ("X-API-Key", "")
    unknown = build_synthetic_request(design, "orders", "production", "/health")
    assert (unknown.method, unknown.statuses, unknown.body_schema) == ("GET", (), "")


@pytest.mark.parametrize(
    ("authentication", "header", "scheme"),
    [
        ({"type": "oauth2_client_credentials", "header": "Authorization: Bearer <token>"}, "Authorization", "Bearer"),
        ({"type": "basic"}, "Authorization", "Basic"),
        ({"type": "bearer_jwt", "header": "authorization"}, "authorization", "Bearer"),
        ({"type": "api_key"}, "Authorization", ""),
        ({"type": "none"}, "", ""),
        ({}, "", ""),
    ],
    ids=str,
)
def test_the_credential_is_sent_as_the_contract_says(authentication: dict[str, str], header: str, scheme: str) -> None:
    request = build_synthetic_request(build_record(authentication=authentication), "orders", "production", "/health")
    assert (request.header, request.scheme) == (header, scheme)


def test_graphql_check_queries_typename() -> None:
    request = build_synthetic_request(build_record(protocol="graphql"), "orders", "production", "")
    assert (request.method, request.url, request.statuses) == ("POST", BASE[0]["url"], (200,))
    assert b"__typename" in request.body


@pytest.mark.parametrize(
    ("contract", "environment", "path", "reason"),
    [
        ({"name": "other"}, "production", "/", "The approved version has no contract orders."),
        (
            {"protocol": "amqp"},
            "production",
            "",
            "There is no RabbitMQ broker in production. An administrator can add one.",
        ),
        (
            {"protocol": "file", "definition": {"location": "file:///srv"}},
            "staging",
            "",
            "The location must start with sftp://, ftps://, ftp://, s3:// or https://.",
        ),
        ({}, "staging", "/", "The contract has no base URL for staging."),
        ({"operations": [{"method": "GET", "path": "/status"}]}, "production", "", "Enter a path, such as /status."),
        ({}, "production", "", "The contract has no GET operation without parameters. Enter a path."),
    ],
    ids=["contract", "broker", "location", "environment", "example", "path"],
)
def test_impossible_check_gives_a_reason(contract: dict[str, str], environment: str, path: str, reason: str) -> None:
    with pytest.raises(CannotCheck, match=re.escape(reason)):
        build_synthetic_request(build_record(**contract), "orders", environment, path)


@pytest.mark.parametrize(
    ("environment", "first", "second"),
    [
        ("production", timedelta(minutes=2, seconds=0), timedelta(minutes=5)),
        ("staging", timedelta(minutes=2, seconds=0), timedelta(minutes=5)),
        ("acceptance", timedelta(hours=15, minutes=59, seconds=30), timedelta(days=1)),
    ],
)
def test_checks_run_as_often_as_the_record_says(environment: str, first: timedelta, second: timedelta) -> None:
    """With a share of 0.5, a check runs in the middle of its interval, unless the record states a time of day."""
    trigger = get_trigger(build_record(), environment)
    due = compute_next_run(trigger, NOON, 0.5)
    assert due - NOON == first
    # A run that starts late doesn't skip the next one.
    assert compute_next_run(trigger, due + timedelta(seconds=40), 0.5) - due == second


def test_no_check_runs_more_than_once_a_minute() -> None:
    assert compute_next_run("every minute", NOON, 0) - NOON >= timedelta(minutes=1)


def test_ended_schedule_falls_back_to_the_default() -> None:
    assert compute_next_run("R2/2020-01-01T00:00:00Z/P1D", NOON, 0) - NOON == timedelta(minutes=4, seconds=30)


def test_one_of_several_brokers_must_be_named() -> None:
    design, brokers = build_record(protocol="amqp"), (("east", "amqp://east.example"), ("west", "amqp://west.example"))
    assert build_synthetic_request(design, "orders", "production", "west", brokers).url == "amqp://west.example"
    for name in ("", "north"):
        with pytest.raises(CannotCheck, match="east, west"):
            build_synthetic_request(design, "orders", "production", name, brokers)


def test_folder_path_cannot_change_the_server() -> None:
    design = build_record(protocol="file", definition={"location": "sftp://me:secret@files.example/out"})
    assert build_synthetic_request(design, "orders", "staging", "").url == "sftp://files.example/out"
    assert (
        build_synthetic_request(design, "orders", "staging", "@other.example").url
        == "sftp://files.example/@other.example"
    )
