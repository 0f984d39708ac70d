"""Operations with their own timeouts, retries and idempotency."""

from typing import Any

from ..bench import PATIENCE_S, Bench, case, case_per_variant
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
def a_path_that_a_server_may_take_for_a_write_without_retries_is_not_repeated(bench: Bench) -> None:
    operations = [_build_operation("PUT", "/bookings/{id}/payment", idempotent=False)]
    paths = ["/bookings/7//payment", "/Bookings/7/Payment", "/bookings/7/payment;jsessionid=1", "/Bookings/7"]
    bench.obey(endpoint=f"{bench.provider.url}/v1", operations=operations)
    urls = [*paths, *(f"{bench.provider.url}/gateway{path}" for path in paths)]
    attempts = [_count_attempts(bench, "PUT", url) for url in urls]
    assert attempts == [1, 1, 1, 3] * 2, attempts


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


BASES = {
    # The signed endpoint, the client's base URL, and what the caller puts before an operation's path.
    "a shorter base URL": ("HOST/v1", "HOST", "/v1"),
    "a longer base URL": ("HOST/v1", "HOST/v1/shop", "HOST/v1"),
    "no endpoint": (None, None, "HOST/v1"),
    "a gateway before the endpoint's path": ("HOST/v1", "HOST/gateway", "/v1"),
    "a gateway instead of the endpoint": ("http://127.0.0.1:9", "HOST", "/gateway/payments"),
}


@case_per_variant("calls", BASES, "operations", "base_url")
def an_operation_is_found_under_any_base_url(bench: Bench, variant: str) -> None:
    endpoint, base_url, prefix = (url and url.replace("HOST", bench.provider.url) for url in BASES[variant])
    operations = [
        _build_operation("PUT", "/shop/refunds", idempotent=False),
        _build_operation("PUT", "/shop/jobs/{id}", retry=CONTRACT["retry"] | {"max_retries": 1}),
        _build_operation("GET", "/shop/quick", retry={"max_retries": 0}, timeouts={"total_ms": 200}),
        _build_operation("POST", "/shop/search", idempotent=True),
        _build_operation("GET", "/shop/often", retry=CONTRACT["retry"] | {"max_retries": 5}),
        _build_operation("GET", "/shop/locked", retry=CONTRACT["retry"] | {"retry_on_statuses": [423]}),
    ]
    bench.publish(1, endpoint=endpoint, idempotency_header=None, operations=operations)
    bench.start(wait_s=PATIENCE_S, **({"base_url": base_url} if base_url else {}))
    expected = {
        ("PUT", "/shop/refunds"): 1,
        ("PUT", "/shop/jobs/7"): 2,
        ("PUT", "/workshop/refunds"): 3,
        # Only a match below the client's own base URL can add repeats.
        ("POST", "/shop/search"): 1,
        ("GET", "/shop/often"): 3,
    }
    attempts = {(method, path): _count_attempts(bench, method, f"{prefix}{path}") for method, path in expected}
    assert attempts == expected, attempts
    bench.provider.will(423, Reply(after_s=1.2))
    assert bench.call(path=f"{prefix}/shop/locked").get("status") == 423
    assert bench.call(path=f"{prefix}/shop/quick").get("error") == "timeout"


@case("calls", "operations", "base_url")
def of_operations_under_two_base_urls_the_one_that_repeats_least_wins(bench: Bench) -> None:
    operations = [
        _build_operation("POST", "/{version}/refunds", idempotent=True),
        _build_operation("POST", "/refunds", idempotent=False),
    ]
    bench.publish(1, endpoint=f"{bench.provider.url}/v1", operations=operations)
    bench.start(wait_s=PATIENCE_S, base_url=bench.provider.url)
    assert _count_attempts(bench, "POST", "/v1/refunds") == 1


@case("calls", "operations")
def below_the_endpoint_the_end_of_a_path_is_no_operation(bench: Bench) -> None:
    bench.obey(endpoint=f"{bench.provider.url}/v1", operations=[_build_operation("PUT", "/refunds", idempotent=False)])
    assert _count_attempts(bench, "PUT", "/orders/7/refunds") == 3


@case("calls", "operations", "base_url")
def below_the_endpoints_path_on_another_host_the_end_of_a_path_is_no_operation(bench: Bench) -> None:
    operations = [_build_operation("PUT", "/refunds", idempotent=False)]
    bench.publish(1, endpoint="http://127.0.0.1:9/v1", operations=operations)
    bench.start(wait_s=PATIENCE_S, base_url=f"{bench.provider.url}/v1")
    assert _count_attempts(bench, "PUT", "/orders/7/refunds") == 3


@case("calls", "operations", "base_url")
def an_operation_that_matches_worse_only_limits_the_repeats_of_a_write(bench: Bench) -> None:
    short: dict[str, Any] = {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 200}}
    operations = [
        _build_operation("GET", "/orders/{id}/export"),
        _build_operation("GET", "/export", **short),
        _build_operation("PUT", "/{id}", **short),
    ]
    bench.publish(1, endpoint=None, operations=operations)
    bench.start(wait_s=PATIENCE_S, base_url=bench.provider.url)
    expected = {("GET", "/orders/7/export"): 200, ("GET", "/v1/orders/7/export"): 200, ("PUT", "/reports/7"): 500}
    for call, status in expected.items():
        bench.provider.will(Reply(500, after_s=0.4))
        assert bench.call(*call).get("status") == status, call


@case("calls", "operations", "base_url")
def the_longest_ending_wins_also_without_a_policy_of_its_own(bench: Bench) -> None:
    operations = [
        _build_operation(None, "/status", retry={"max_retries": 0}, timeouts={"total_ms": 200}),
        _build_operation("GET", "/next", idempotent=False),
    ]
    others = [{"path": "/reports/{id}/status"}, {"method": "GET", "path": "/reports/next"}]
    bench.publish(1, endpoint="http://127.0.0.1:9/v1", operations=operations, other_operations=others)
    bench.start(wait_s=PATIENCE_S, base_url=f"{bench.provider.url}/shop")
    expected = {
        ("GET", "/reports/7/status"): 200,
        ("GET", "/gateway/reports/7/status"): 200,
        ("GET", "/v1/unlisted/status"): 200,
        ("PUT", "/reports/7/status"): 500,
        ("GET", "/reports/next"): 500,
        ("GET", "/gateway/status"): "timeout",
    }
    for call, outcome in expected.items():
        bench.provider.will(Reply(500, after_s=1.2 if outcome == "timeout" else 0.4))
        answer = bench.call(*call)
        assert answer.get("status", answer.get("error")) == outcome, call
