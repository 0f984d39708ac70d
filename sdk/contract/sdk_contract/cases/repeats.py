"""Runs the table in repeats.json. These cases only need the commands `start`, `call` and `stop`."""

import json
import socket
import time
from itertools import product
from typing import Any

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Reply
from ..repeats import TABLE, FailedCall, find_row, list_failed_calls

RETRY = {
    "max_retries": 1,
    "retry_on_statuses": [429, 503],
    "retry_on_network_errors": True,
    "delays_ms": [1],
    "jitter": "none",
}
TIMEOUTS = {"connect_ms": 5_000, "read_ms": 5_000, "total_ms": 15_000}
REFUSED_DELAY_MS = 150
"""No server sees a refused connection, so its retry is recognised by the wait before it."""
OWN_SETTINGS: dict[str, dict[str, Any]] = {
    "timeout": {"timeouts": TIMEOUTS | {"read_ms": 500}},
    "refused": {"retry": RETRY | {"delays_ms": [REFUSED_DELAY_MS]}},
}
REPLIES = {"429": Reply(429), "status": Reply(503), "timeout": Reply(after_s=3), "reset": Reply(cut=True)}
CONTRACTS = {
    f"idempotent {json.dumps(idempotent)}, {'a' if has_key else 'no'} key": (idempotent, has_key)
    for idempotent, has_key in product(TABLE["columns"]["contract"], TABLE["columns"]["key"])
}


def _build_path(failure: str, idempotent: bool | None) -> str:
    return f"/{failure}/idempotent-{json.dumps(idempotent)}"


def _list_operations() -> list[dict[str, Any]]:
    operations = []
    for failure, idempotent in product(TABLE["columns"]["failure"], TABLE["columns"]["operation"]):
        own_settings = OWN_SETTINGS.get(failure, {}) | ({} if idempotent is None else {"idempotent": idempotent})
        if own_settings:
            path = _build_path(failure, idempotent)
            operations.append({"path": path, "retry": RETRY, "timeouts": TIMEOUTS} | own_settings)
    return operations


def _start(bench: Bench, changes: dict[str, Any], **options: Any) -> None:
    bench.publish(1, contract={"protocol": "rest", "retry": RETRY, "timeouts": TIMEOUTS}, **changes)
    bench.start(wait_s=PATIENCE_S, **options)


def _start_with_contract(bench: Bench, variant: str, **options: Any) -> list[FailedCall]:
    """Return the calls to make. Only POST meets network errors: some libraries resend other methods by themselves."""
    idempotent, has_key = CONTRACTS[variant]
    header = "Idempotency-Key" if has_key else None
    _start(bench, {"idempotent": idempotent, "idempotency_header": header, "operations": _list_operations()}, **options)
    calls = list_failed_calls(protocol=["http"], contract=[idempotent], key=[has_key])
    return [call for call in calls if call.method == "POST" or call.failure in ("429", "status")]


def _observe_repeat(bench: Bench, call: FailedCall, redirect_status: int = 0) -> bool:
    path = _build_path(call.failure, call.operation)
    bench.provider.forget()
    if call.failure == "refused":
        return _observe_repeat_after_refusal(bench, call, path, redirect_status)
    redirects = [Reply(redirect_status, {"Location": "/moved"})] if call.redirected else []
    bench.provider.will(*redirects, REPLIES[call.failure])
    bench.call(call.method, path)
    requests = [request for request in bench.provider.seen if request.path == path]
    assert requests, f"nothing was sent for {call}"
    keys = {request.headers.get("idempotency-key") for request in requests}
    assert len(keys) == 1, f"the key changed for {call}"
    if call.key and call.method == "POST" and False not in (call.contract, call.operation):
        assert all(keys), f"there was no key for {call}"
    if call.redirected and call.is_repeated:
        return len(bench.provider.seen) > 2  # from the start, or only at the redirect's target
    return len(requests) > 1


def _observe_repeat_after_refusal(bench: Bench, call: FailedCall, path: str, redirect_status: int) -> bool:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        refusing_url = f"http://127.0.0.1:{unused.getsockname()[1]}{path}"
        if call.redirected:
            bench.provider.will(Reply(redirect_status, {"Location": refusing_url}))
        started_at = time.monotonic()
        bench.call(call.method, path if call.redirected else refusing_url)
    if call.redirected and not call.is_repeated:
        return len(bench.provider.seen) > 1
    return (time.monotonic() - started_at) * 1_000 >= REFUSED_DELAY_MS * 0.9


def _check_none(wrong_calls: list[FailedCall]) -> None:
    lines = [f"{'must' if call.is_repeated else 'must not'} be repeated: {call}" for call in wrong_calls]
    assert not lines, "\n".join(["", *lines])


@case_per_variant("repeats", CONTRACTS)
def a_call_is_repeated_as_the_table_says(bench: Bench, variant: str) -> None:
    calls = [call for call in _start_with_contract(bench, variant) if not call.redirected]
    _check_none([call for call in calls if _observe_repeat(bench, call) != call.is_repeated])


@case_per_variant("repeats", CONTRACTS, "redirects")
def a_call_that_was_sent_on_is_repeated_as_the_table_says(bench: Bench, variant: str) -> None:
    calls = [call for call in _start_with_contract(bench, variant, redirects="follow") if call.redirected]
    calls = [call for call in calls if call.method in ("GET", "PUT", "POST") and call.failure in ("429", "refused")]
    for status in (303, 307):
        _check_none([call for call in calls if _observe_repeat(bench, call, status) != call.is_repeated])


def _count_attempts(bench: Bench, status: int) -> int:
    bench.provider.forget()
    bench.provider.default_reply = Reply(status)
    bench.call()
    return len(bench.provider.seen)


@case("repeats")
def a_status_is_retried_as_the_table_says(bench: Bench) -> None:
    actions = dict.fromkeys(action for row in TABLE["statuses"] for action in row["action"])
    statuses = dict(enumerate(product(actions, (True, False)), start=520))
    errors = [{"status": str(status), "action": action} for status, (action, _) in statuses.items() if action]
    listed_statuses = [status for status, (_, is_listed) in statuses.items() if is_listed]
    _start(bench, {"errors": errors, "retry": {"retry_on_statuses": listed_statuses}})
    for status, (action, is_listed) in statuses.items():
        expected = 2 if find_row("statuses", action=action, listed=is_listed)["repeated"] else 1
        assert _count_attempts(bench, status) == expected, f"{action=}, {is_listed=}: expected {expected} attempts"


@case("repeats")
def an_exact_status_comes_before_the_first_range(bench: Bench) -> None:
    actions = {"501/502": "escalate", "505-507": "escalate", "5xx": "retry_with_backoff", "503": "escalate"}
    _start(bench, {"errors": [{"status": status, "action": action} for status, action in actions.items()]})
    attempts = {status: _count_attempts(bench, status) for status in (500, 502, 503, 506)}
    assert attempts == {500: 2, 502: 1, 503: 1, 506: 1}, attempts
