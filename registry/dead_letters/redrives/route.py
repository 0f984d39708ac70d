"""Determines how dead letters are sent back, from the design in force: topic, limits, circuit breakers, and errors not
to retry.
"""

import json
import re
from dataclasses import dataclass
from datetime import timedelta
from functools import cached_property
from typing import Any

from django.db.models import CharField, Func, Value
from django.db.models.functions import Coalesce, Concat

from registry.models import DeadLetterSource, Release
from registry.record import DesignRecord
from registry.record.base import to_seconds
from registry.record.contracts import Contract, ErrorRow
from registry.record.topics import Topic
from registry.services.live import board, releases
from registry.services.live.board import Breaker

NO_RETRY = frozenset({"fix_request", "alert_and_stop", "check_resource", "skip_as_duplicate", "escalate"})
"""Actions in an error table that mean that retrying the unchanged message is useless."""
IN_WORDS = {
    "fix_request": "fix the request",
    "alert_and_stop": "alert and stop",
    "check_resource": "check the resource",
    "skip_as_duplicate": "skip it as a duplicate",
    "escalate": "escalate",
}
SHARE_PERCENT = 50
"""The share of the contract's rate limit that a redrive uses by default. The rest is left for regular traffic."""
RATE_PER_MINUTE = 60
"""The default rate if the design states no limit."""
OPEN = ("open", "forced_open")
# A number only counts as a status in a context such as `HTTP 422`, `status code: 422`, `(422)` or `422 Client Error`.
_SAID = r"(?:\m(?:http\w*|\w*status\w*|\w*code|answered|returned)\M[^0-9a-z]{0,12})"
_MORE = r"(?:\m(?:status|code|error|[12](?:\.[01])?)\M[^0-9a-z]{1,6})*"
_STATUS = rf"(?i)(?:{_SAID}{_MORE}|[(\[]|^)([1-5][0-9][0-9])\M(?!\s*(?:ms|s|%))"
_THEN = "client error|server error|bad request|unprocessable|not found|conflict|gone"
_STATUS_THEN = rf"(?i)\m([1-5][0-9][0-9])\M:? (?:{_THEN})"


@dataclass(frozen=True, slots=True)
class Clause:
    """A row of an error table: what the consumer does after this error."""

    contract: str
    status: str
    code: str
    action: str

    @property
    def forbids(self) -> bool:
        """Whether retrying the unchanged message is useless."""
        return self.action in NO_RETRY

    def __str__(self) -> str:
        return f"{self.contract}: {' '.join(filter(None, (self.status, self.code)))}, {IN_WORDS[self.action]}"


@dataclass(frozen=True)
class Route:
    """The topic to which messages of a source are sent back, and what the design in force says about it."""

    source: DeadLetterSource
    release: Release | None
    record: DesignRecord

    @cached_property
    def topic(self) -> Topic | None:
        return next((each for each in self.record.topics if each.name == self.source.topic), None)

    @cached_property
    def refusal(self) -> str:
        """Why nothing may be sent, or "". Message headers never choose the destination."""
        source, place = self.source, self.source.broker.environment.name
        if self.release is None:
            return f"Nothing of {source.integration.name} is served in {place}, so no design names {source.topic}."
        if self.topic is None:
            return f"The design in force in {place} no longer names {source.topic}."
        if not (source.is_active and source.broker.is_active):
            return "This source, or its broker, is switched off."
        if not source.reads:
            return (
                "This source is only counted now, so messages that fail again would not be noticed. See its settings."
            )
        return ""

    @cached_property
    def contracts(self) -> tuple[Contract, ...]:
        """The contracts whose consumer reads the topic according to the design's events, or all contracts if there are
        none.
        """
        writer = self.topic.producer if self.topic else None
        readers = {each for event in self.record.events if event.published_by == writer for each in event.consumed_by}
        named = tuple(each for each in self.record.contracts if each.name)
        return tuple(each for each in named if each.consumer in readers) or named

    @cached_property
    def is_idempotent(self) -> bool:
        """Whether processing a message twice has the same effect as processing it once."""
        if self.contracts:
            return all(each.idempotent for each in self.contracts)
        return self.record.deduplication.strategy not in (None, "none")

    @cached_property
    def window(self) -> timedelta | None:
        """How long consumers recognize duplicates."""
        stated = self.record.deduplication.window
        return timedelta(seconds=to_seconds(stated)) if stated else None

    @cached_property
    def is_ordered(self) -> bool:
        order = next((each for each in self.record.ordering if each.topic == self.source.topic), None)
        return order is not None and order.guarantee not in (None, "none")

    @cached_property
    def limit(self) -> tuple[int, str] | None:
        """The lowest rate limit per minute among the contracts, including overrides, and the name of its contract."""
        if self.release is None:
            return None
        served: dict[str, Any] = json.loads(bytes(self.release.body))["contracts"]
        stated = [
            (limit, each.name or "")
            for each in self.contracts
            if (limit := served.get(each.name or "", {}).get("rate_limit", {}).get("requests_per_minute"))
        ]
        return min(stated, default=None)

    @property
    def rate_per_minute(self) -> int:
        return max(1, self.limit[0] * SHARE_PERCENT // 100) if self.limit else RATE_PER_MINUTE

    @property
    def rate_because(self) -> str:
        if self.limit is None:
            return "The design states no limit."
        return f"{SHARE_PERCENT} % of the {self.limit[0]:,} requests per minute {self.limit[1]} allows."

    def breakers(self) -> dict[str, list[Breaker]]:
        """The circuit breakers of the contracts, as reported by the instances."""
        found = board.load_breakers(self.source.integration, self.source.broker.environment)
        return {each.name: found[each.name] for each in self.contracts if each.name and each.name in found}

    def open_breaker(self) -> str:
        """Describe the circuit breaker that is open, or return ""."""
        for contract, states in self.breakers().items():
            count = sum(each.instances for each in states if each.state in OPEN)
            if count:
                of = sum(each.instances for each in states)
                return f"The breaker of {contract} is open in {count} of {of} {'instance' if of == 1 else 'instances'}."
        return ""

    @property
    def forbids(self) -> bool:
        """Whether the error tables forbid to retry any error."""
        return any(row.action in NO_RETRY for each in self.contracts for row in each.errors)

    @property
    def silence(self) -> str:
        """Why the design says nothing about errors, or "" if it has an error table."""
        if self.release is None:
            return "No design is in force here."
        has_table = any(each.errors for each in self.contracts)
        return "" if has_table else "The design in force has no error table."

    def says(self, status: str | None, code: str | None) -> Clause | None:
        """Return the clause for this error, or None if the design has none."""
        for contract in self.contracts:
            row = _row(contract, status, code)
            if row is not None:
                return Clause(contract.name or "", row.status or "", row.code or "", row.action) if row.action else None
        return None

    def clause(self, status: str | None, code: str | None) -> Clause | None:
        """Return the clause that forbids to retry this error, or None if it may be retried."""
        said = self.says(status, code)
        return said if said and said.forbids else None

    def failures(self) -> dict[str, Any]:
        """Return annotations for messages: `failed_status` and `failed_code`, extracted from the text of the error."""
        text = Concat("reason", Value(" "), "error_class", Value(" "), "message", output_field=CharField())
        status = Coalesce(_found(text, _STATUS), _found(text, _STATUS_THEN))
        codes = sorted({spelt for each in self.contracts for row in each.errors for spelt in _spellings(row)})
        named = "|".join(map(re.escape, codes))
        return {
            "failed_status": status,
            "failed_code": _found(text, rf"(?i)\m({named})\M") if codes else Value(None, output_field=CharField()),
        }


def route_of(source: DeadLetterSource) -> Route:
    """Return the current route of a source."""
    release = releases.get_in_force(source.integration, source.broker.environment)
    return Route(source, release, release.revision.record if release else DesignRecord())


def _row(contract: Contract, status: str | None, code: str | None) -> ErrorRow | None:
    if code:
        plain = _plain(code)
        for row in contract.errors:
            if plain in {_plain(each) for each in _spellings(row)}:
                return row
    return contract.find_error_row(int(status)) if status else None


def _spellings(row: ErrorRow) -> set[str]:
    """Return the texts that may refer to a row in an error message: its code, or a gRPC status with and without
    underscores.
    """
    words = {each for each in (row.code, row.status) if each and re.fullmatch(r"[A-Za-z]\w{3,}", each)}
    return words | {each.replace("_", "") for each in words}


def _plain(word: str) -> str:
    return word.replace("_", "").lower()


def _found(text: Any, pattern: str) -> Func:
    return Func(text, Value(pattern), function="substring", output_field=CharField())
