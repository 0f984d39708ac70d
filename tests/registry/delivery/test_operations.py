"""Policies of single operations: what is served, what overrides do to them, and what reviewers are told."""

from typing import Any

import pytest
from integration_registry.settings import parse_defaults

from registry.delivery.document import compile_settings, extract_served_part
from registry.delivery.overrides import apply_override
from registry.design.record import DesignRecord
from registry.design.record.documents import parse
from registry.design.record.findings import InvalidRecord
from registry.design.rules import check
from tests.registry.design.consequences import describe_consequences

RETRY = {"max_retries": 2, "strategy": "explicit", "delays_ms": [100, 200], "attempt_timeout_ms": 1_000}
OPERATIONS = [
    {"name": "get", "method": "GET", "path": "/payments/{id}"},
    {"name": "latest", "method": "GET", "path": "/payments/latest"},
    {"name": "search", "method": "POST", "path": "/zahlungen/prüfen?dry=1"},
]


def build_record(*policies: dict[str, Any], **contract: Any) -> DesignRecord:
    policy = {"retry": RETRY, "timeouts": {"total_ms": 9_000}, "operations": list(policies)}
    policy["environments"] = [{"environment": "staging", "timeouts": {"total_ms": 20_000, "connect_ms": 900}}]
    return parse({"contracts": [{"name": "api", "operations": OPERATIONS, "policy": policy, **contract}]})


def list_served(record: DesignRecord, environment: str = "production") -> list[dict[str, Any]]:
    return list(compile_settings(record, environment)["contracts"]["api"]["operations"])


def test_operation_keeps_its_own_values_in_every_environment_and_inherits_the_others() -> None:
    record = build_record({"operation": "search", "retry": {"max_retries": 3}, "timeouts": {"total_ms": 30_000}})
    assert list_served(record, "staging") == [
        {
            "name": "search",
            "method": "POST",
            "path": "/zahlungen/pr%C3%BCfen",
            "retry": RETRY | {"max_retries": 3, "delays_ms": [100, 200, 200]},
            "timeouts": {"connect_ms": 900, "total_ms": 30_000},
        }
    ]


def test_literal_path_is_not_taken_for_a_parameter() -> None:
    record = build_record({"operation": "get", "retry": {"max_retries": 0}})
    contract = parse_defaults("x", compile_settings(record, "production")).contracts["api"]
    assert [contract.for_call("GET", path).retry.max_retries for path in ("/payments/7", "/payments/latest")] == [0, 2]
    assert list_served(extract_served_part(record, "production")) == list_served(record)


def test_operations_that_end_like_one_with_a_policy_are_served_apart() -> None:
    routes = ["GET /{id}/status", "GET /reports/{id}/status", "GET /status", "PUT /jobs/7/status", "GET /reports"]
    operations = [{"name": f"o{index}", "method": route[:3], "path": route[4:]} for index, route in enumerate(routes)]
    record = build_record({"operation": "o0", "retry": {"max_retries": 0}}, operations=operations)
    settings = compile_settings(record, "production")
    assert [operation["path"] for operation in list_served(record)] == ["/{id}/status"]
    assert settings["contracts"]["api"]["other_operations"] == [
        {"method": "GET", "path": "/reports/{id}/status"},
        {"method": "GET", "path": "/status"},
    ]
    assert compile_settings(extract_served_part(record, "production"), "production") == settings


@pytest.mark.slow
def test_other_operations_never_make_a_release_too_large() -> None:
    operations = [{"name": f"o{number}", "path": f"/{'ü' * 150}/{number}/payments/7"} for number in range(150)]
    record = build_record({"operation": "get", "retry": {"max_retries": 0}}, operations=OPERATIONS + operations)
    assert len(compile_settings(record, "production")["contracts"]["api"]["other_operations"]) == 150
    contracts = tuple(record.contracts[0].model_copy(update={"name": f"api-{number}"}) for number in range(8))
    assert "other_operations" not in str(compile_settings(DesignRecord(contracts=contracts), "production"))


READ = {"name": "read", "method": "POST", "path": "/rpc?action=read"}
PAY = {"name": "pay", "method": "POST", "path": "/rpc/?action=pay"}
ORDER = {"name": "read", "method": "POST", "path": "/orders/{id}"}
ANY = {"name": "read", "method": "POST", "path": "/{kind}"}
REPEATED = {"operation": "read", "idempotent": True}
NEVER = {"operation": "pay", "idempotent": False}
BASE_URLS = [{"environment": "production", "url": "https://example.com/v1/"}]


@pytest.mark.parametrize(
    ("operations", "policies", "path", "idempotent"),
    [
        ([READ, PAY], [REPEATED, NEVER], "/rpc", False),
        ([READ, PAY], [REPEATED], "/rpc", None),
        ([ORDER], [REPEATED], "/orders/7:refund", None),
        ([ORDER], [REPEATED], "/orders/7", True),
        ([ORDER | {"name": "pay"}], [NEVER], "/orders/urn:7", False),
        ([ANY, PAY | {"path": "/v1/pay"}], [REPEATED, NEVER], "/pay", False),
        ([ANY, PAY | {"path": "/v1/pay"}], [REPEATED], "/pay", None),
    ],
)
def test_the_first_match_does_not_repeat_the_call_of_another_operation(
    operations: list[dict[str, str]], policies: list[dict[str, Any]], path: str, idempotent: bool | None
) -> None:
    """Released clients take the first match, whatever follows it."""
    record = build_record(*policies, operations=operations, base_urls=BASE_URLS)
    served = parse_defaults("x", compile_settings(record, "production")).contracts["api"].operations
    assert next(operation for operation in served if operation.pattern.fullmatch(path)).idempotent is idempotent
    assert list_served(extract_served_part(record, "production")) == list_served(record)


@pytest.mark.parametrize(
    ("policies", "count"), [([REPEATED, NEVER], 2), ([REPEATED], 1), ([NEVER | {"operation": "read"}, NEVER], 0)]
)
def test_one_route_with_two_policies_is_an_error(policies: list[dict[str, Any]], count: int) -> None:
    findings = check(build_record(*policies, operations=[READ, PAY]))
    assert [finding.code for finding in findings].count("operation-policy-ambiguous") == count


@pytest.mark.parametrize(("max_retries", "expected"), [(1, 1), (3, 4)])
def test_only_fewer_retries_in_an_override_apply_to_every_operation(max_retries: int, expected: int) -> None:
    record = build_record({"operation": "search", "retry": {"max_retries": 4}})
    retry = {"max_retries": max_retries, "delays_ms": [100] * max_retries}
    overridden = apply_override(record, "production", {"contracts": {"api": {"retry": retry}}})
    assert list_served(overridden.record)[0]["retry"]["max_retries"] == expected


@pytest.mark.parametrize(
    ("operations", "message"),
    [
        ([], "is empty"),
        ({"get": {"timeouts": {"total_ms": 50_000}}}, "has no policy of its own"),
        ({"search": {"circuit_breaker": {"forced": "open"}}}, "cannot be overridden this way"),
        ({"search": {"timeouts": {"total_ms": 500}}}, "is longer than the total of 500 ms"),
    ],
)
def test_invalid_override_of_an_operation_is_refused(operations: Any, message: str) -> None:
    with pytest.raises(InvalidRecord) as raised:
        apply_override(
            build_record({"operation": "search"}), "production", {"contracts": {"api": {"operations": operations}}}
        )
    assert any(message in problem.message for problem in raised.value.problems)


@pytest.mark.parametrize(
    ("policy", "paths"),
    [
        ({"idempotent": True}, []),
        ({"retry": {"max_retries": 0}}, []),
        ({"timeouts": {"read_ms": 900}}, ["contracts[api].policy.operations[search].retry.max_retries"]),
    ],
)
def test_unsafe_retries_are_judged_for_each_operation(policy: dict[str, Any], paths: list[str]) -> None:
    findings = check(build_record({"operation": "search", **policy}, idempotent=False, idempotency_header="Key"))
    assert [finding.path for finding in findings if finding.code == "retry-unsafe"] == paths


def test_reviewers_are_told_the_effects_on_an_operation() -> None:
    changed = build_record({"operation": "get", "retry": {"attempt_timeout_ms": 2_000}})
    [worst_case] = [line for line in describe_consequences(build_record(), changed) if "worst-case" in line]
    assert "api, get" in worst_case and "3.3 s" in worst_case and "6.3 s" in worst_case
