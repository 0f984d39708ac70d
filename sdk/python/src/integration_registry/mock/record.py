"""Reads the operations, events and scenarios of a design record."""

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Literal
from urllib.parse import urlsplit

from .outlines import build_event, build_sample, load_outline

Fault = Literal["none", "server_error", "timeout", "expired_token", "rate_limit", "duplicate_event"]
_WORDS: tuple[tuple[Fault, str], ...] = (
    ("duplicate_event", r"duplicate|twice"),
    ("expired_token", r"\b401\b|token|credential|expired"),
    ("rate_limit", r"\b429\b|rate limit|too many"),
    ("timeout", r"time[ds]? ?out|timeout|slow"),
    ("server_error", r"\b50\d\b|\b5xx\b|returns? an? error|down\b|unavailable"),
)
DEFAULT_READ_MS = 1_000


class Unplayable(ValueError):
    """The record has no such scenario or contract, or the mock cannot play the scenario."""


@dataclass(frozen=True, slots=True)
class Scenario:
    """A scenario of the record, and the fault that the mock simulates for it."""

    title: str
    expected: str
    fault: Fault | None
    """None if the mock cannot tell from the scenario's words what the provider does."""


@dataclass(frozen=True, slots=True)
class Operation:
    """An operation of the contract, and its normal response."""

    name: str
    method: str
    path: re.Pattern[str]
    required_headers: tuple[str, ...]
    status: int
    body: bytes


@dataclass(frozen=True, slots=True)
class Contract:
    """The parts of a contract that the mock needs."""

    name: str
    operations: tuple[Operation, ...]
    read_s: float
    max_retries: int


def scenarios(record: Mapping[str, Any]) -> list[Scenario]:
    entries = record.get("testing", {}).get("scenarios") or ()
    return [Scenario(entry.get("title") or "", entry.get("expected") or "", _detect_fault(entry)) for entry in entries]


def contract(record: Mapping[str, Any], name: str = "") -> Contract:
    """Return the contract with this name, or the first one."""
    contracts = {entry.get("name") or "": entry for entry in record.get("contracts") or ()}
    if not contracts or (name and name not in contracts):
        names = ", ".join(contracts) or "none"
        raise Unplayable(f"the record has no contract {name!r}; it has: {names}")
    selected = contracts[name] if name else next(iter(contracts.values()))
    bases = {urlsplit(base_url.get("url") or "").path.rstrip("/") for base_url in selected.get("base_urls") or ()}
    policy = selected.get("policy") or {}
    return Contract(
        selected.get("name") or "",
        tuple(
            _parse_operation(operation, bases)
            for operation in selected.get("operations") or ()
            if operation.get("method")
        ),
        ((policy.get("timeouts") or {}).get("read_ms") or DEFAULT_READ_MS) / 1_000,
        (policy.get("retry") or {}).get("max_retries") or 0,
    )


def events(record: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the example of each event that has one, or else a sample of its outline."""
    for event in record.get("events") or ():
        if event.get("example"):
            yield json.loads(event["example"])
        elif outline := load_outline(event.get("data_schema")):
            yield build_event(event, build_sample(outline))


def _detect_fault(scenario: Mapping[str, Any]) -> Fault | None:
    if scenario.get("kind") != "error":
        return "none"
    for text in (scenario.get("title") or "", scenario.get("expected") or ""):
        for fault, words in _WORDS:
            if re.search(words, text, re.IGNORECASE):
                return fault
    return None


def _parse_operation(operation: Mapping[str, Any], bases: set[str]) -> Operation:
    """Accept the path with and without the path of a base URL, so that both can be replaced by the mock's URL."""
    path = re.sub(r"\\\{[^/]*?\\\}", "[^/]+", re.escape(operation.get("path") or "/"))
    before = "|".join(re.escape(base) for base in sorted(bases | {""}, reverse=True))
    response: Mapping[str, Any] = next(iter(operation.get("responses") or ()), {})
    headers = operation.get("headers") or ()
    return Operation(
        operation.get("name") or "",
        operation["method"],
        re.compile(f"(?:{before}){path}/?"),
        tuple(header["name"] for header in headers if header.get("required") and header.get("name")),
        response.get("status") or 200,
        _build_body(response).encode(),
    )


def _build_body(response: Mapping[str, Any]) -> str:
    if example := response.get("body_example"):
        return str(example)
    outline = load_outline(response.get("body_schema"))
    return json.dumps(build_sample(outline)) if outline else "{}"
