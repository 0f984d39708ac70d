"""Every program runs the same behaviours with its generated file. The judge is what the provider receives."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from .behaviours import BEHAVIOURS, Call, compile_behaviours
from .callers import CALLERS, Request
from .recording import Arrival, Provider
from .recording import provider as provider
from .rendering import render

pytestmark = pytest.mark.long("formats")

NO_BREAKER = {"opens": "Has no breaker"}
WITHOUT_PATHS = {"other-writes": "it retries no POST", "own-retries": "All operations get the contract's settings"}
WITH_KEY = ["attempts", "with-key", "other-writes"]
"""The behaviours in which a write is only retried because it has its key."""
WRAPPER = {name: "makes no retries" for name, behaviour in BEHAVIOURS.items() if behaviour.has_retries}
REPORTED: dict[str, dict[str, str]] = {
    "envoy": {
        "retried-large-body": "larger than Envoy's buffer",
        "opens": "Only opens at the end of a window",
        "open-time": "Stays open for up to 61 s",
    },
    "nginx": {"opens": "Ignored while the group has one server"},
    "haproxy": WITHOUT_PATHS | NO_BREAKER | {"retried-large-body": "above tune.bufsize"},
    "traefik": WITHOUT_PATHS | {"double-slash": "Tidies paths", "open-time": "more and more calls through for 10 s"},
    "spring-cloud-gateway": {"other-writes": "it retries no POST", "double-slash": "Tidies paths"},
    "resilience4j": WRAPPER | {"not-found": "also for a 404"},
    "urllib3": WITHOUT_PATHS | NO_BREAKER | dict.fromkeys(WITH_KEY, "retries no write that needs the header"),
    "got": WITHOUT_PATHS | NO_BREAKER,
    "axios-retry": WITHOUT_PATHS | NO_BREAKER,
    "tenacity": WRAPPER | NO_BREAKER,
    "p-retry": WRAPPER | NO_BREAKER,
    "cockatiel": WRAPPER,
    "failsafe-go": WRAPPER,
    "gobreaker": WRAPPER,
    "opossum": {
        **{name: "opossum has no such setting" for name, behaviour in BEHAVIOURS.items() if behaviour.has_retries},
        "not-found": "also for a 404",
    },
}
"""The behaviours in which a program differs from the design, each with words of the loss that must say so."""


def build_request(contract: str, number: int, call: Call, provider: Provider) -> Request:
    headers = call.headers | {"X-Call": f"{contract} {number}", "X-Answer": str(call.answer)}
    return Request(contract, f"{provider.origin}/v1", call.method, call.path, headers, call.body_bytes, call.pause_ms)


def iter_differences(name: str, provider: Provider) -> Iterator[str]:
    behaviour = BEHAVIOURS[name]
    if not provider.arrivals[f"{name} 0"]:
        yield "the first call didn't arrive"
    for number, call in enumerate(behaviour.calls):
        arrivals = provider.arrivals[f"{name} {number}"]
        if behaviour.forbids_repeats and len(arrivals) <= 1:
            continue
        if call.attempts not in (None, len(arrivals)):
            yield f"{call.method} {call.path} arrived {len(arrivals)} times"
        for arrival in arrivals:
            yield from iter_changes(call, arrival)


def iter_changes(call: Call, arrival: Arrival) -> Iterator[str]:
    if arrival.line != f"{call.method} /v1{call.path} HTTP/1.1":
        yield f"{call.path} arrived as {arrival.line}"
    if arrival.body != b"x" * call.body_bytes:
        yield f"{len(arrival.body)} of {call.body_bytes} bytes arrived"
    for name, value in call.headers.items():
        if arrival.headers.get(name.lower(), "") != value:
            yield f"the header {name} changed"


@pytest.mark.parametrize("dialect", CALLERS)
def test_provider_receives_what_was_designed_or_a_loss_says_otherwise(
    dialect: str, provider: Provider, tmp_path: Path
) -> None:
    rendering = render(dialect, compile_behaviours(provider.origin))
    requests = []
    for name, behaviour in BEHAVIOURS.items():
        requests += [build_request(name, number, call, provider) for number, call in enumerate(behaviour.calls)]
    CALLERS[dialect](rendering.text, requests, tmp_path)

    differences = {
        name: difference for name in BEHAVIOURS if (difference := next(iter_differences(name, provider), ""))
    }
    reported = REPORTED[dialect]
    assert set(differences) == set(reported), str(differences)
    for name, words in reported.items():
        assert not BEHAVIOURS[name].forbids_repeats
        assert words in " ".join(loss.instead for loss in rendering.losses if loss.contract == name), name


@pytest.mark.parametrize("dialect", ["resilience4j", "tenacity", "cockatiel", "p-retry", "failsafe-go", "gobreaker"])
def test_wrapper_retries_the_calls_that_are_named_repeatable(dialect: str, provider: Provider, tmp_path: Path) -> None:
    request = build_request("never-post", 0, Call("GET", "/a", 3), provider)
    text = render(dialect, compile_behaviours(provider.origin)).text
    CALLERS[dialect](text, [replace(request, contract="never-post_repeatable")], tmp_path)
    assert len(provider.arrivals["never-post 0"]) == 3
