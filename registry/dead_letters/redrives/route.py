"""Determines how dead letters are sent back, from the design in force: topic, limits, circuit breakers, and errors not
to retry.
"""

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta
from functools import cached_property
from typing import Any

from django.db.models import CharField, Func, Value
from django.db.models.functions import Coalesce, Concat

from registry.dead_letters.brokers import BROKERS
from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.design.record.base import to_seconds
from registry.design.record.contracts import Contract
from registry.design.record.error_rows import ErrorRow
from registry.design.record.topics import Topic
from registry.models import DeadLetterSource, RedriveJob, Release, SourceDestination
from registry.releases import board, releases
from registry.releases.board import Breaker

NO_RETRY = frozenset({"fix_request", "alert_and_stop", "check_resource", "skip_as_duplicate", "escalate"})
"""Actions in an error table that mean that retrying the unchanged message is useless."""
ACTION_LABELS = {
    "fix_request": "fix the request",
    "alert_and_stop": "alert and stop",
    "check_resource": "check the resource",
    "skip_as_duplicate": "skip it as a duplicate",
    "escalate": "escalate",
}
SHARE_PERCENT = 50
"""The share of the contract's rate limit that a redrive uses by default. The rest is left for regular traffic."""
DEFAULT_RATE_PER_MINUTE = 600
"""The default rate if the design states no limit."""
FEW = 50
"""Up to so many messages are sent at once, without waves."""
AT_ONCE_PER_MINUTE = 6_000
OPEN = ("open", "forced_open")
# A number only counts as a status in a context such as `HTTP 422`, `status code: 422`, `(422)` or `422 Client Error`.
_STATUS_KEYWORD = r"(?:\m(?:http\w*|\w*status\w*|\w*code|answered|returned)\M[^0-9a-z]{0,12})"
_STATUS_FILLER = r"(?:\m(?:status|code|error|[12](?:\.[01])?)\M[^0-9a-z]{1,6})*"
_STATUS = rf"(?i)(?:{_STATUS_KEYWORD}{_STATUS_FILLER}|[(\[]|^)([1-5][0-9][0-9])\M(?!\s*(?:ms|s|%))"
_STATUS_PHRASES = "client error|server error|bad request|unprocessable|not found|conflict|gone"
_STATUS_BEFORE_PHRASE = rf"(?i)\m([1-5][0-9][0-9])\M:? (?:{_STATUS_PHRASES})"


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
        return f"{self.contract}: {' '.join(filter(None, (self.status, self.code)))}, {ACTION_LABELS[self.action]}"


@dataclass(frozen=True)
class Route:
    """The topic to which messages of a source are sent back, and what the design in force says about it."""

    source: DeadLetterSource
    release: Release | None
    record: DesignRecord
    destination: str = ""
    """The allowed destination that is used instead of the source's topic."""

    @property
    def name(self) -> str:
        return self.destination or self.source.topic

    @cached_property
    def rules(self) -> list[SourceDestination]:
        """The entries that allow the destination."""
        return (
            [rule for rule in self.source.allowed_destinations if rule.topic == self.name] if self.destination else []
        )

    @property
    def kind(self) -> str:
        return self.rules[0].topic_kind if self.rules else self.source.topic_kind

    @property
    def is_set_by_hand(self) -> bool:
        """Whether a lead allowed the destination, so that no design has to name it."""
        return any(not rule.is_designed for rule in self.rules)

    @cached_property
    def topic(self) -> Topic | None:
        """The design's entry for the destination. For a retry topic or a group's queue that it doesn't name, that of
        the origin, if the design names the consumer.
        """
        topics = {topic.name: topic for topic in self.record.topics}
        if self.name in topics:
            return topics[self.name]
        if len(self.rules) != 1 or not self.is_set_by_hand:
            return None
        origin = topics.get(self.source.topic if self._is_own_queue else self.rules[0].origin)
        return origin if origin and self.rules[0].consumer in origin.consumer_groups else None

    @property
    def _is_own_queue(self) -> bool:
        """Whether the destination is the queue in which a group's messages failed."""
        is_origin = any(rule.inherits_design and rule.consumer and rule.origin == self.name for rule in self.rules)
        return is_origin and BROKERS[self.source.broker.kind].has_routing_keys

    @property
    def consumer_groups(self) -> tuple[str, ...]:
        """The groups that read the destination itself, according to the design."""
        return self.topic.consumer_groups if self.topic and self.topic.name == self.name else ()

    @cached_property
    def refusal(self) -> str:
        """Why nothing may be sent, or "". Message headers never add a destination."""
        source = self.source
        environment_name = self.source.broker.environment.name
        if not self.name:
            return "These messages have no destination yet."
        if self.destination and not self.rules:
            return f"{self.name} is not an allowed destination of this source."
        if self.release is None and not self.is_set_by_hand:
            return f"{source.owner.name} has no release in {environment_name}, so no design names {self.name}."
        if self.topic is None and not self.is_set_by_hand:
            return f"The design that is live in {environment_name} no longer names {self.name}."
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
        readers = {
            consumer for event in self.record.events if event.published_by == writer for consumer in event.consumed_by
        }
        named_contracts = tuple(contract for contract in self.record.contracts if contract.name)
        return tuple(contract for contract in named_contracts if contract.consumer in readers) or named_contracts

    @cached_property
    def is_idempotent(self) -> bool:
        """Whether processing a message twice has the same effect as processing it once."""
        if self.contracts:
            return all(contract.idempotent for contract in self.contracts)
        return self.record.deduplication.strategy not in (None, "none")

    @cached_property
    def window(self) -> timedelta | None:
        """How long consumers recognize duplicates."""
        window = self.record.deduplication.window
        return timedelta(seconds=to_seconds(window)) if window else None

    @cached_property
    def order_guarantee(self) -> str | None:
        name = self.topic.name if self.topic and self._is_own_queue else self.name
        return next((ordering.guarantee for ordering in self.record.ordering if ordering.topic == name), None)

    @property
    def is_ordered(self) -> bool:
        return self.order_guarantee not in (None, "none")

    @property
    def has_strict_order(self) -> bool:
        return self.order_guarantee == "strict"

    @cached_property
    def limit(self) -> tuple[int, str] | None:
        """The lowest rate limit per minute among the contracts, including overrides, and the name of its contract."""
        if self.release is None:
            return None
        served: dict[str, Any] = json.loads(bytes(self.release.body))["contracts"]
        limits = [
            (limit, contract.name or "")
            for contract in self.contracts
            if (limit := served.get(contract.name or "", {}).get("rate_limit", {}).get("requests_per_minute"))
        ]
        return min(limits, default=None)

    def choose_rate(self, count: int) -> int:
        """Return the default rate per minute for so many messages."""
        if self.limit:
            return max(1, self.limit[0] * SHARE_PERCENT // 100)
        return AT_ONCE_PER_MINUTE if is_few(count) else DEFAULT_RATE_PER_MINUTE

    @property
    def rate_because(self) -> str:
        if self.limit is None:
            return "The design states no limit."
        return f"{SHARE_PERCENT} % of the {self.limit[0]:,} requests per minute {self.limit[1]} allows."

    def breakers(self) -> dict[str, list[Breaker]]:
        """The circuit breakers of the contracts, as reported by the instances."""
        if self.source.integration is None:
            return {}
        by_contract = board.load_breakers(self.source.integration, self.source.broker.environment)
        return {
            contract.name: by_contract[contract.name]
            for contract in self.contracts
            if contract.name and contract.name in by_contract
        }

    @property
    def forbids(self) -> bool:
        """Whether the error tables forbid to retry any error."""
        return any(row.action in NO_RETRY for contract in self.contracts for row in contract.errors)

    @property
    def has_error_table(self) -> bool:
        return any(contract.errors for contract in self.contracts)

    def find_clause(self, status: str | None, code: str | None) -> Clause | None:
        """Return the clause for this error, or None if the design has none."""
        for contract in self.contracts:
            row = _find_error_row(contract, status, code)
            if row is not None:
                return Clause(contract.name or "", row.status or "", row.code or "", row.action) if row.action else None
        return None

    def find_forbidding_clause(self, status: str | None, code: str | None) -> Clause | None:
        """Return the clause that forbids to retry this error, or None if it may be retried."""
        clause = self.find_clause(status, code)
        return clause if clause and clause.forbids else None

    def build_failure_annotations(self) -> dict[str, Any]:
        """Return annotations for messages: `failed_status` and `failed_code`, extracted from the text of the error."""
        text = Concat("reason", Value(" "), "error_class", Value(" "), "message", output_field=CharField())
        status = Coalesce(_extract(text, _STATUS), _extract(text, _STATUS_BEFORE_PHRASE))
        error_rows = [row for contract in self.contracts for row in contract.errors]
        codes = sorted({spelling for row in error_rows for spelling in _list_spellings(row)})
        code_pattern = "|".join(map(re.escape, codes))
        return {
            "failed_status": status,
            "failed_code": _extract(text, rf"(?i)\m({code_pattern})\M")
            if codes
            else Value(None, output_field=CharField()),
        }


def is_few(count: int) -> bool:
    return count <= FEW


def load_route(source: DeadLetterSource, destination: str = "") -> Route:
    """Return the current route of a source to its topic, or to another destination."""
    destination = "" if destination == source.topic else destination
    release = releases.get_in_force(source.integration, source.broker.environment) if source.integration else None
    route = Route(source, release, release.revision.record if release else DesignRecord(), destination)
    if route.is_set_by_hand and route.topic is None:
        # What the design promises about its own consumers says nothing about those of this destination.
        return Route(source, None, DesignRecord(), destination)
    return route


def load_routes(job: RedriveJob) -> list[Route]:
    return [load_route(job.source, topic) for topic in job.topics]


def find_refusal(routes: Iterable[Route]) -> str:
    return next((route.refusal for route in routes if route.refusal), "")


def _find_error_row(contract: Contract, status: str | None, code: str | None) -> ErrorRow | None:
    if code:
        normalized_code = _normalize_code(code)
        for row in contract.errors:
            if normalized_code in {_normalize_code(spelling) for spelling in _list_spellings(row)}:
                return row
    return contract.find_error_row(int(status)) if status else None


def _list_spellings(row: ErrorRow) -> set[str]:
    """Return the texts that may refer to a row in an error message: its code, or a gRPC status with and without
    underscores.
    """
    words = {word for word in (row.code, row.status) if word and re.fullmatch(r"[A-Za-z]\w{3,}", word)}
    return words | {word.replace("_", "") for word in words}


def _normalize_code(word: str) -> str:
    return word.replace("_", "").lower()


def _extract(text: Any, pattern: str) -> Func:
    return Func(text, Value(pattern), function="substring", output_field=CharField())


def describe_open_breaker(breakers: dict[str, list[Breaker]]) -> str:
    """Describe the one of a route's `breakers` that is open, or return ""."""
    for contract, states in breakers.items():
        count = sum(breaker.instances for breaker in states if breaker.state in OPEN)
        if count:
            total = sum(breaker.instances for breaker in states)
            return f"The breaker of {contract} is open in {count} of {format_count(total, 'instance')}."
    return ""
