"""What a provider must receive through any generated file. This module knows nothing about the files."""

from dataclasses import dataclass, field
from typing import Any

from registry.delivery.document import compile_settings
from registry.design.record import documents

RETRY = {"max_retries": 2, "retry_on_statuses": [503], "retry_on_network_errors": True, "base_delay_ms": 2}
BREAKER = {"failure_percent": 50, "minimum_calls": 4, "window_seconds": 60, "open_seconds": 600}
KEY = {"Idempotency-Key": "order-7"}
LONG_PATH = "/subscriptions/{a}/resource-groups/{b}/storage-accounts/{c}/keys/{d}/regenerate"
DROP = 0
"""In place of a status: the provider closes the connection."""


@dataclass(frozen=True)
class Call:
    """A call, the provider's answer to each attempt, and how many attempts the design allows. None is any number."""

    method: str
    path: str
    attempts: int | None
    answer: int = 503
    headers: dict[str, str] = field(default_factory=dict)
    body_bytes: int = 0
    pause_ms: int = 0
    """The wait before the call."""


@dataclass(frozen=True)
class Behaviour:
    contract: dict[str, Any]
    calls: list[Call]
    forbids_repeats: bool = False
    """Whether only a second attempt fails the test, even if the dialect reports a loss.

    A program may refuse or normalize an unusual path.
    """

    @property
    def has_retries(self) -> bool:
        return any(call.attempts and call.attempts > 1 for call in self.calls)


def list_spellings(path: str) -> list[str]:
    """Return paths that common servers take for this one."""
    parent, _, last = path.rpartition("/")
    spellings = [
        path,
        f"{path}/",
        f"{path}?next=/a/b",
        f"{path}/?a=1",
        f"{path}//",
        f"{path}%2F",
        f"{path};v=1",
        f"/{path}",
        f"{parent}/./{last}",
        f"{parent}/x/../{last}",
        f"{path[:-1]}%{ord(path[-1]):02x}",
        path.replace(":", "%3A"),
        path.upper(),
    ]
    return list(dict.fromkeys(spellings))


def build_contract(*operations: tuple[str, str, dict[str, Any]], **fields: Any) -> dict[str, Any]:
    """Each operation is a method, a path and its own policy."""
    listed, policies = [], []
    for number, (method, path, policy) in enumerate(operations):
        listed.append({"name": f"call-{number}", "method": method, "path": path})
        policies.append({"operation": f"call-{number}", **policy})
    answer = {"idempotent": True, "idempotency_header": "Idempotency-Key"}
    return {**answer, "operations": listed, "policy": {"retry": RETRY, "operations": policies}, **fields}


def forbid(method: str, template: str, *paths: str, contract: dict[str, Any] | None = None) -> Behaviour:
    calls = [Call(method, paths[0], 1, DROP)]
    for path in paths:
        calls += [Call(method, spelling, 1, headers=KEY) for spelling in list_spellings(path)]
    # Some clients send a request with a key again if a reused connection closes.
    calls.append(Call(method, paths[0], 1, DROP, KEY))
    return Behaviour(contract or build_contract((method, template, NEVER)), calls, forbids_repeats=True)


def break_circuit(changes: dict[str, int], *calls: Call) -> Behaviour:
    # Some programs only look at their counts now and then.
    failures = [Call("GET", "/a", None, pause_ms=40)] * 6
    return Behaviour({"policy": {"circuit_breaker": BREAKER | changes}}, [*failures, *calls])


NEVER = {"idempotent": False}
ALWAYS = {"idempotent": True}
WRITES = ("POST", "PUT", "PATCH", "DELETE")
KEYED = build_contract()
WITHOUT_KEY = [
    Call("POST", "/a", 1),
    Call("POST", "/a", 1, DROP),
    Call("PUT", "/a", 1),
    Call("DELETE", "/a", 1),
    Call("PATCH", "/a", 1, headers={"Idempotency-Key": ""}),
]
NO_KEY: dict[str, Any] = {"idempotency_header": None}
BEHAVIOURS = {
    "attempts": Behaviour(build_contract(), [Call(method, "/a", 3, headers=KEY) for method in ("GET", *WRITES)]),
    "other-statuses": Behaviour(build_contract(), [Call("GET", "/a", 1, status) for status in (200, 404, 500)]),
    "with-key": Behaviour(KEYED, [Call("POST", "/a", 3, headers=KEY), Call("GET", "/a", 3)]),
    "without-key": Behaviour(KEYED, WITHOUT_KEY, forbids_repeats=True),
    "own-settings-without-key": Behaviour(
        build_contract(("POST", "/a", {"retry": {"max_retries": 1}})), WITHOUT_KEY, forbids_repeats=True
    ),
    "unstated": Behaviour(build_contract(idempotent=None, **NO_KEY), [Call("POST", "/a", 1), Call("PUT", "/a", 3)]),
    "unlisted-write": Behaviour(
        build_contract(("POST", "/a", {}), **NO_KEY), [Call("POST", "/b", 1), Call("GET", "/b", 3)]
    ),
    "other-reads": Behaviour(build_contract(("POST", "/refunds", NEVER)), [Call("GET", "/refunds", 3)]),
    "other-writes": Behaviour(
        build_contract(("POST", "/orders/{id}/refund", NEVER)),
        [
            Call("POST", path, 3, headers=KEY)
            for path in ("/orders/A7", "/orders/7/refunds", "/orders/7?a=/refund", "/a?b=%2F")
        ],
    ),
    "own-retries": Behaviour(
        build_contract(("POST", "/search/{index}", ALWAYS | {"retry": {"max_retries": 1}}), idempotent=False, **NO_KEY),
        [Call("POST", "/search/a", 2), Call("POST", "/search/a/", 2), Call("POST", "/search/a:drop", 1)],
    ),
    "never-writes": Behaviour(
        build_contract(idempotent=False),
        [Call(method, "/a", 1, headers=KEY) for method in WRITES],
        forbids_repeats=True,
    ),
    "never-post": forbid("POST", "/refunds/", "/refunds"),
    "never-delete": forbid("DELETE", "/queue/head", "/queue/head"),
    "never-get": Behaviour(build_contract(("GET", "/next", NEVER)), [Call("GET", "/next/", 1)], forbids_repeats=True),
    "never-parameter": forbid("POST", "/orders/{id}/refund", "/orders/7/refund", "/orders/a%2Fb/refund"),
    "never-verb": forbid("POST", "/orders/{id}:refund", "/orders/7:refund"),
    "never-root": Behaviour(build_contract(("POST", "/", NEVER)), [Call("POST", "/?a", 1)], forbids_repeats=True),
    "never-accent": forbid("POST", "/reçus/$batch", "/re%C3%A7us/$batch"),
    "never-long": forbid("POST", LONG_PATH, LONG_PATH.format(a=1, b=2, c=3, d=4)),
    "never-base-path": forbid("POST", "/v1/payouts", "/payouts", "/v1/payouts"),
    "never-no-retries": forbid(
        "PUT", "", "/locks", contract=build_contract(("PUT", "/locks", {"retry": {"max_retries": 0}}))
    ),
    "never-beside-parameter": forbid(
        "POST", "", "/jobs/run", contract=build_contract(("POST", "/jobs/run", NEVER), ("POST", "/jobs/{id}", ALWAYS))
    ),
    "large-body": Behaviour(build_contract(), [Call("POST", "/a", 1, 200, body_bytes=5_000_000)]),
    "retried-body": Behaviour(build_contract(**NO_KEY), [Call("PUT", "/a", 3, body_bytes=5_000)]),
    "retried-large-body": Behaviour(build_contract(**NO_KEY), [Call("PUT", "/a", 3, body_bytes=5_000_000)]),
    "paths": Behaviour(
        build_contract(("GET", "/files/{name}", {"timeouts": {"read_ms": 20_000}})),
        [Call("GET", path, 1, 200) for path in ("/files/a%2Fb", "/a%20b/%C3%A9/", "/a%3Fb%25?c=%26+d&c=", "/a;b=1:c")],
    ),
    "double-slash": Behaviour(build_contract(), [Call("GET", "/a//b", 1, 200)]),
    "headers": Behaviour(
        build_contract(),
        [Call("GET", "/a", 3, headers={"api_key": "a", "X.Tenant": "b", "X-Request-ID": "c", "Cookie": "d" * 6_000})],
    ),
    "not-found": Behaviour({"policy": {"circuit_breaker": BREAKER}}, [Call("GET", "/a", 1, 404, pause_ms=20)] * 10),
    "opens": break_circuit({}, Call("GET", "/a", 0)),
    "open-time": break_circuit({"open_seconds": 1, "consecutive_failures": 4}, Call("GET", "/a", 1, pause_ms=2_500)),
}


def compile_behaviours(origin: str) -> dict[str, Any]:
    """Return settings with one contract for each behaviour."""
    common = {"protocol": "rest", "base_urls": [{"environment": "production", "url": f"{origin}/v1"}]}
    contracts = [{"name": name, **common, **behaviour.contract} for name, behaviour in BEHAVIOURS.items()]
    return compile_settings(documents.parse({"contracts": contracts}), "production")
