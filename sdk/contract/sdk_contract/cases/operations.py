"""Operations with their own timeouts, retries and idempotency."""

from typing import Any

from ..bench import Bench, case
from ..provider import Reply
from ..registry import CONTRACT


def _build_operation(method: str | None, path: str, **changes: Any) -> dict[str, Any]:
    return {"method": method, "path": path, "retry": CONTRACT["retry"], "timeouts": CONTRACT["timeouts"], **changes}


def _count_attempts(bench: Bench, method: str, path: str) -> int:
    bench.provider.forget()
    bench.provider.default_reply = Reply(500)
    bench.call(method, path)
    return len(bench.provider.seen)


@case("calls", "operations")
def an_operation_is_matched_by_method_and_path_below_the_endpoint(bench: Bench) -> None:
    operations = [
        _build_operation("GET", "/payments/search"),
        _build_operation("GET", "/payments/{id}", retry={"max_retries": 0}),
        _build_operation(None, "/files/{name}.csv", retry=CONTRACT["retry"] | {"max_retries": 1}),
    ]
    bench.obey(endpoint=f"{bench.provider.url}/v1", operations=operations)
    expected = {
        ("GET", "/payments/7?fields=a/b"): 1,
        ("GET", "/payments/a%2Fb/"): 1,
        ("GET", f"{bench.provider.url}/v1/payments/7"): 1,
        ("GET", "/payments/search"): 3,
        ("GET", "/payments/7/refunds"): 3,
        ("GET", "/payments/"): 3,
        ("DELETE", "/payments/7"): 3,
        ("PUT", "/files/may.csv"): 2,
        ("PUT", "/files/may-csv"): 3,
    }
    attempts = {call: _count_attempts(bench, *call) for call in expected}
    assert attempts == expected, attempts


@case("calls", "operations")
def an_operation_has_its_own_timeouts(bench: Bench) -> None:
    short = {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 200}}
    bench.obey(operations=[_build_operation("GET", "/export")], **short)
    bench.provider.default_reply = Reply(after_s=1.2)
    assert bench.call(path="/export").get("status") == 200
    assert bench.call(path="/payments").get("error") == "timeout"


@case("calls", "operations")
def an_idempotent_operation_is_repeated_without_a_key(bench: Bench) -> None:
    operations = [_build_operation("POST", "/search", idempotent=True)]
    bench.obey(idempotent=False, idempotency_header=None, operations=operations)
    assert [_count_attempts(bench, "POST", path) for path in ("/search", "/payments")] == [3, 1]


@case("calls", "operations")
def an_operation_that_is_not_idempotent_is_never_repeated(bench: Bench) -> None:
    bench.obey(operations=[_build_operation(None, "/next-number", idempotent=False)])
    assert [_count_attempts(bench, method, "/next-number") for method in ("GET", "PUT", "POST")] == [1, 1, 1]
    assert "idempotency-key" not in bench.provider.seen[0].headers


@case("calls", "operations")
def operations_with_one_route_get_the_policy_that_repeats_least(bench: Bench) -> None:
    operations = [
        _build_operation("POST", "/rpc", idempotent=True),
        _build_operation("POST", "/rpc", idempotent=False),
        _build_operation("PUT", "/jobs/{id}"),
        _build_operation("PUT", "/jobs/{name}", retry={"max_retries": 0}),
        _build_operation("POST", "/query", idempotent=True),
        _build_operation("POST", "/query"),
        _build_operation("POST", "/search", idempotent=True),
    ]
    bench.obey(idempotent=False, idempotency_header=None, operations=operations)
    calls = [("POST", "/rpc?action=pay"), ("PUT", "/jobs/7"), ("POST", "/query"), ("POST", "/search")]
    attempts = [_count_attempts(bench, *call) for call in calls]
    assert attempts == [1, 1, 1, 3], attempts


@case("calls", "operations")
def an_operation_that_repeats_the_base_path_can_only_forbid_retries(bench: Bench) -> None:
    operations = [
        _build_operation("PUT", "/v1/reports", idempotent=False),
        _build_operation("POST", "/v1/search", idempotent=True),
        _build_operation("PUT", "/{kind}", idempotent=True),
        _build_operation("PUT", "/{kind}/{id}", idempotent=False),
    ]
    bench.obey(endpoint=f"{bench.provider.url}/v1", idempotent=False, idempotency_header=None, operations=operations)
    calls = [("PUT", "/reports"), ("POST", "/search"), ("PUT", "/orders")]
    attempts = [_count_attempts(bench, *call) for call in calls]
    assert attempts == [1, 1, 3], attempts


@case("calls", "operations")
def an_unlisted_custom_method_of_an_operation_is_not_repeated(bench: Bench) -> None:
    operations = [
        _build_operation("POST", "/orders/{id}:price", idempotent=True),
        _build_operation("POST", "/orders/{id}", idempotent=True),
        _build_operation("GET", "/orders/{id}", idempotent=False),
    ]
    bench.obey(idempotent=False, idempotency_header=None, operations=operations)
    expected = {
        ("POST", "/orders/7:refund"): 1,
        ("POST", "/orders/7:price"): 3,
        ("POST", "/orders/7"): 3,
        ("GET", "/orders/urn:7"): 1,
    }
    attempts = {call: _count_attempts(bench, *call) for call in expected}
    assert attempts == expected, attempts


@case("calls", "operations")
def operations_share_the_breaker_of_their_contract(bench: Bench) -> None:
    bench.obey(
        circuit_breaker={"minimum_calls": 3, "open_seconds": 60}, operations=[_build_operation("GET", "/export")]
    )
    _count_attempts(bench, "GET", "/export")
    assert bench.call(path="/payments").get("error") == "circuit_open"
