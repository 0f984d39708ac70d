"""Every status and every kind of GraphQL answer is counted as a plain model says."""

import json
from collections import Counter
from collections.abc import Iterable

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Reply
from .graphql import QUERY, WITH_CODES, post, start_clients

OUTCOME_COUNTERS = ("calls", "succeeded", "failures", "refused", "not_found")
GRPC_OUTCOMES = {
    "OK": "succeeded",
    "NOT_FOUND": "not_found",
    **dict.fromkeys(("UNAUTHENTICATED", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED"), "refused"),
    **dict.fromkeys(("UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE"), "failures"),
    "DATA_LOSS": "failures",
}
"""The suite has no gRPC provider, so the SDKs' own tests send the codes. Any other code only counts in `calls`."""
STATUS_RANGES = {
    "200 to 299": range(200, 300),
    "300 to 399": range(300, 400),
    "400 to 429": [status for status in range(400, 430) if status != 407],
    "430 to 499": range(430, 500),
    "500 to 599": range(500, 600),
}
"""407 is a proxy's status. Several libraries turn it into an error before the SDK sees it."""


def build_error(code: str, **fields: object) -> dict[str, object]:
    return {"errors": [{"message": "no", "extensions": {"code": code}}], **fields}


PAID = {"data": {"payment": "paid"}}
GRAPHQL_ANSWERS: dict[str, list[object]] = {
    "succeeded": [
        PAID,
        {"data": {"payment": None}},
        {"errors": [], **PAID},
        build_error("INTERNAL", **PAID),
        build_error("FORBIDDEN", **PAID),
        build_error("BAD_USER_INPUT", **PAID),
        [build_error("INTERNAL"), PAID],
    ],
    "failures": [
        build_error("INTERNAL"),
        build_error("THROTTLED", data={"payment": None}),
        build_error("FORBIDDEN_COUNTRY"),
        {"errors": [{"message": "Forbidden", "extensions": {"code": "INTERNAL"}}]},
        [build_error("INTERNAL"), build_error("THROTTLED")],
    ],
    "refused": [
        build_error("FORBIDDEN"),
        build_error("UNAUTHENTICATED", data=None),
        {"errors": [{"type": "FORBIDDEN"}], "data": {"payment": None}},
        [build_error("INTERNAL"), build_error("UNAUTHENTICATED")],
    ],
    "neither": [
        build_error("NOT_FOUND", data={"payment": None}),
        build_error("BAD_USER_INPUT"),
        build_error("VALIDATION"),
        build_error("CARD_DECLINED"),
        build_error("PERSISTED_QUERY_NOT_FOUND"),
        [build_error("INTERNAL"), build_error("BAD_USER_INPUT")],
    ],
}


def name_outcome(status: int) -> str:
    if status < 400:
        return "succeeded"
    if status >= 500:
        return "failures"
    return {401: "refused", 403: "refused", 429: "refused", 404: "not_found"}.get(status, "neither")


def require_counters(counters: dict[str, object], outcomes: Iterable[str]) -> None:
    counts = Counter(outcomes)
    counts["calls"] = counts.total()
    expected = {name: counts[name] for name in OUTCOME_COUNTERS}
    reported = {name: counters.get(name) for name in OUTCOME_COUNTERS}
    assert reported == expected, f"{reported} instead of {expected}"


@case_per_variant("outcomes", STATUS_RANGES)
def each_status_is_counted_by_its_outcome(bench: Bench, statuses: str) -> None:
    bench.publish(1, contract={})
    bench.start(wait_s=PATIENCE_S)
    for status in STATUS_RANGES[statuses]:
        bench.provider.default_reply = Reply(status, body=b"")
        assert bench.call().get("status") == status, status
    require_counters(bench.stop_and_read_counters(), map(name_outcome, STATUS_RANGES[statuses]))


@case("outcomes")
def a_call_without_settings_is_counted_by_its_outcome(bench: Bench) -> None:
    bench.start(wait_s=PATIENCE_S)
    statuses = [200, 204, 400, 401, 404, 500]
    for status in statuses:
        bench.provider.default_reply = Reply(status, body=b"")
        bench.call(path=bench.provider.url)
    require_counters(bench.stop_and_read_counters(is_unserved=True), map(name_outcome, statuses))


@case("outcomes")
def only_the_last_answer_can_be_a_success(bench: Bench) -> None:
    bench.obey(circuit_breaker=None)
    bench.provider.will(503, 200, 503, 400, *[Reply(cut=True)] * 9)
    for _ in range(3):
        bench.call()
    require_counters(bench.stop_and_read_counters(), ["succeeded", "neither", "failures"])


@case("outcomes")
def an_answer_that_breaks_off_is_no_success(bench: Bench) -> None:
    bench.publish(1, contract={})
    bench.start(wait_s=PATIENCE_S)
    bench.provider.will(200, Reply(200, truncate=True), Reply(400, truncate=True))
    for _ in range(3):
        bench.call()
    require_counters(bench.stop_and_read_counters(), ["succeeded", "failures", "failures"])


@case_per_variant("outcomes", GRAPHQL_ANSWERS, "graphql", "graphql-codes")
def each_graphql_answer_is_counted_by_its_outcome(bench: Bench, outcome: str) -> None:
    """The breaker would open at the first failure."""
    breaker = {} if outcome == "failures" else {"circuit_breaker": {"consecutive_failures": 1, "open_seconds": 60}}
    clients = start_clients(bench, WITH_CODES | breaker)
    for client in clients:
        for answer in GRAPHQL_ANSWERS[outcome]:
            assert client.send(post(QUERY), Reply(body=json.dumps(answer).encode())).get("status") == 200, answer
    require_counters(bench.stop_and_read_counters(), [outcome] * len(clients) * len(GRAPHQL_ANSWERS[outcome]))
