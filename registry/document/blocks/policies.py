"""The parts of a contract's policy, and what the SDKs do where these state no value."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace

from registry.catalog.catalog_names import find_slugs
from registry.design.definitions.graphql_operations import derive_name, list_graphql_operations
from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.design.record.derived_values import list_named_operations
from registry.design.record.findings import Problem
from registry.design.record.policy import FALLBACK_TIMEOUTS_MS, CircuitBreaker, Timeouts
from registry.design.writing.deriving import fits_strategy
from registry.document import safety
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.blocks.operations import find_graphql_names
from registry.document.inputs import statuses, typed_values
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem
from registry.document.pickers import Names

_IN_A_ROW = re.compile(r"([0-9]+) (?:(?:failures |errors )?in a row|consecutive(?: failures| errors)?)", re.IGNORECASE)
_RANGE = re.compile(r"\w ?(?:[-–—]|\.\.) ?[0-9]|\b(?:to|between) [0-9]")
RETRY: dict[str, object] = {"delays_ms": [200, 400, 800, 1_600, 3_200], "jitter": "full"}
"""`RETRY` and `BREAKER` have the values that the SDKs use for blank settings."""
BREAKER = {"failure_percent": 50, "window_seconds": 30, "minimum_calls": 20, "open_seconds": 30, "half_open_calls": 1}


@dataclass(frozen=True)
class PolicyBlock(Block):
    heading_level: int = 4
    asked_for: str = "calls"
    is_row: bool = True

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Also redraw the blocks that use other parts of the policy: the time lines, operations and environments."""
        assert node.contract
        policy = node.contract["policy"]
        blocks = [node, policy["retry"], policy["timeouts"], *policy["operations"], *policy["environments"]]
        if node.spec.name == "circuit_breaker":
            blocks.append(node.contract["errors"])
        # A GraphQL contract warns if its settings repeat mutations.
        return [*blocks, node.contract] if node.contract.stored.protocol == "graphql" else blocks

    def list_fallbacks(self, node: Node) -> Mapping[str, object]:
        """Return by field the SDKs' defaults that matter for this block. Those of blank fields are shown."""
        return {}

    def describe_fallbacks(self, node: Node) -> str:
        if node.contract is None or not node.contract.stored.traits.is_call:
            return ""
        phrases = []
        for name, fallback in self.list_fallbacks(node).items():
            if getattr(node.stored, name) in (None, ()):
                phrases.append(f"{node[name].label.lower()} {node[name].spec.format_value(fallback).lower()}")
        if not phrases:
            return ""
        return f"If left blank, the SDKs use these defaults: {'; '.join(phrases)}."


class BackoffBlock(Block):
    """What the retries of calls and of messages share."""

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """Refuse a newly chosen strategy that contradicts the listed delays."""
        strategy, delays = node["strategy"], node["delays_ms"]
        is_chosen_now = (
            strategy.stored != node.stored.strategy and node["base_delay_ms"].stored == node.stored.base_delay_ms
        )
        if is_chosen_now and node.stored.uses_listed_delays and not fits_strategy(delays.stored, strategy.stored):
            message = f"doesn't fit the delays {delays.spec.format_value(delays.stored)}"
            strategy.stored = node.stored.strategy
            strategy.problem = Problem("", message, "Change or delete the delays first.")
        return []

    def explain(self, cell: Node, problem: Problem) -> Problem:
        if cell.spec.name == "delays_ms" and _RANGE.search(cell.typed or ""):
            fix = "List one delay for each retry. If they grow, choose the strategy Exponential, and type its numbers."
            return replace(problem, message="is a range", fix=fix)
        return problem


class RetryBlock(PolicyBlock, BackoffBlock):
    question_template = "document/blocks/retry_question.html"

    def find_follower(self, node: Node) -> Node:
        """Retries decide how long the total timeout has to be, so its repairs are offered beside them."""
        assert node.parent
        return node.parent["timeouts"]

    def list_fallbacks(self, node: Node) -> Mapping[str, object]:
        if not node.stored.max_retries:
            return {"max_retries": 0} if node.is_stated else {}
        fallbacks = dict(RETRY)
        if node.stored.waits_ms():
            del fallbacks["delays_ms"]
        return {**fallbacks, **node.stored.list_assumptions()}

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """Also tell the author which statuses a typed range, such as 5xx, has become."""
        remarks = super().complete(node, record, names)
        listed = node["retry_on_statuses"]
        if not listed.problem and statuses.has_range(listed.typed or ""):
            remarks.append(f"Ranges were expanded to standard status codes: {names.write(listed)}.")
        return remarks


class BreakerBlock(PolicyBlock):
    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """Move a count of failures in a row, typed where the page asks for a percentage, to its own field."""
        percent = node["failure_percent"]
        if percent.problem and (count := _IN_A_ROW.fullmatch((percent.typed or "").strip())):
            typed_values.read_text(node["consecutive_failures"], count[1], names)
            if not node["consecutive_failures"].problem:
                typed_values.fill(percent, None)
        return []

    def list_fallbacks(self, node: Node) -> Mapping[str, object]:
        breaker = node.stored
        if breaker == CircuitBreaker():
            return {}
        fallbacks = dict(BREAKER)
        if breaker.consecutive_failures or breaker.slow_calls_percent:
            del fallbacks["failure_percent"]
        if breaker.consecutive_failures and not (breaker.failure_percent or breaker.slow_calls_percent):
            del fallbacks["window_seconds"], fallbacks["minimum_calls"]
        return fallbacks


class TimeoutsBlock(PolicyBlock):
    fallbacks_template = "document/blocks/unsigned_timeouts.html"

    def describe_fallbacks(self, node: Node) -> str:
        """Say which timeouts are blank. No default is named, since a service may keep its own or take the SDK's."""
        unsigned = [name.removesuffix("_ms") for name in FALLBACK_TIMEOUTS_MS if getattr(node.stored, name) is None]
        if not unsigned or node.contract is None or not node.contract.stored.traits.is_call:
            return ""
        policy = node.contract.stored.policy
        is_signed_below = any(own.timeouts != Timeouts() for own in (*policy.operations, *policy.environments))
        subject = f"No {join_words(unsigned, 'or')} timeout is signed" if node.is_stated else "Not signed"
        return f"{subject}{', except below' if is_signed_below else ''}: each service decides."


class OperationSettingsBlock(PolicyBlock):
    def name_item(self, node: Node) -> str:
        return find_graphql_names(node).graphql_title or super().name_item(node)

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """Give an operation that was just marked as not idempotent zero retries, unless it states a number."""
        safety.follow_answer(node)
        return []


class OperationSettingsList(ListBlock):
    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        """People name an operation by its method and path too, and a gRPC method as its definition spells it."""
        if line.contract.protocol == "graphql":
            return super().read_item(items, replace(line, text=_find_graphql_name(line)))
        typed = line.text.casefold().strip("/")
        for operation in list_named_operations(line.contract):
            request_line = f"{operation.method} {operation.path}".casefold()
            is_method = line.contract.protocol == "grpc" and str(operation.path).casefold().endswith(
                (f"/{typed}", f".{typed}")
            )
            if operation.name and (typed == request_line or is_method):
                return super().read_item(items, replace(line, text=operation.name))
        return super().read_item(items, line)


def _find_graphql_name(line: NewLine) -> str:
    for operation in list_graphql_operations(line.contract):
        if operation.name and line.text in (operation.name, operation.operation_id, operation.graphql_title):
            return operation.name
    return derive_name(re.sub(r"^(query|mutation|subscription) +", "", line.text))


class EnvironmentList(ListBlock):
    def derive_key(self, text: str) -> str:
        if slugs := find_slugs("environments", text):
            return slugs[0]
        return super().derive_key(text)
