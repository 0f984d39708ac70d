"""The routes of a proxy for one contract. A call only reaches a route with retries if it may be repeated."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Loss
from .operations import Operation, is_plain, take_operations
from .repeats import (
    Repeats,
    describe_prohibition,
    is_forbidden,
    limit_repeats,
    note_repeats,
    read_operation_repeats,
    read_repeats,
    stop_retries,
)

ODD_SPELLING = "(//|/[.]|;|%(2[d-fD-F]|4[1-9a-fA-F]|[35-7]))"
"""Part of a path that a provider may take for another one: an empty segment, a dot segment, a matrix parameter, or an
escaped letter, digit or separator.
"""


@dataclass(frozen=True, slots=True)
class Route:
    """The settings of the calls that meet all of these conditions. An empty condition is met by every call."""

    contract: Contract
    operation: Operation | None = None
    methods: Sequence[str] = ()
    key_header: str = ""
    """A header that must have a value."""
    is_for_odd_paths: bool = False
    """Whether the path must contain an `ODD_SPELLING`."""
    suffix: str = ""

    @property
    def name(self) -> str:
        return self.contract.name + self.suffix


def list_routes(
    contract: Contract,
    can_match: Callable[[str], bool] = is_plain,
    *,
    has_regex: Callable[[str], bool] = is_plain,
    max_operations: int | None = None,
) -> list[Route]:
    """Return the routes in the order in which they are tried.

    Only a regular expression finds every spelling of a path. If an operation that must never be repeated has none,
    its method loses the retries on each route that such a call could reach.
    """
    operations = take_operations(contract, can_match, max_count=max_operations)
    recognized = [operation for operation in operations if not operation.is_forbidden or has_regex(operation.path)]
    recognized_settings = [operation.settings for operation in recognized]
    # Calls of these operations can reach other routes, which must not repeat them more than they allow.
    strays = [settings for settings in contract.peek("operations") or () if settings not in recognized_settings]
    routes: list[Route] = []
    for operation in operations:
        designed = read_operation_repeats(contract, operation.settings)
        rivals = [stray for stray in strays if _may_catch(operation, stray, contract)]
        routes += _split_by_repeats(contract, operation, designed, limit_repeats(designed, contract, rivals))
    designed = read_repeats(contract)
    routes += _split_by_repeats(contract, None, designed, limit_repeats(designed, contract, strays))
    _guard_odd_paths(routes, contract, [operation for operation in recognized if operation.is_forbidden])
    return routes


def _may_catch(operation: Operation, other: Mapping[str, Any], contract: Contract) -> bool:
    """Whether a call of the other operation may match this one."""
    segments, other_segments = operation.path.lower().split("/"), other["path"].lower().split("/")
    if not operation.has_parameters or len(segments) != len(other_segments):
        return False
    listed = contract.peek("operations")
    if listed.index(operation.settings) < listed.index(other) and not is_forbidden(contract, other):
        return False
    return all("{" in left + right or left == right for left, right in zip(segments, other_segments, strict=True))


def _split_by_repeats(
    parent: Contract, operation: Operation | None, designed: Repeats, written: Repeats
) -> list[Route]:
    """Return the routes for the calls that are always repeated, for those with a key, and for the rest."""
    contract = operation.contract if operation else parent
    methods = [operation.method] if operation and operation.method else []
    if contract.is_retried() and not written.always and not written.with_key:
        stop_retries(contract, describe_prohibition(parent))
    if not contract.is_retried() or written.is_unconditional:
        return [Route(contract, operation, methods)]
    note_repeats(contract, designed, written, describe_prohibition(parent))
    routes = []
    if written.always:
        routes.append(Route(contract, operation, written.always))
    if written.with_key:
        routes.append(Route(contract, operation, written.with_key, written.key_header, suffix="_with-key"))
    return [*routes, Route(contract.copy_without_retries(), operation, methods, suffix="_once")]


def _guard_odd_paths(routes: list[Route], contract: Contract, forbidden: list[Operation]) -> None:
    """Add a route without retries before the first one that could repeat an odd spelling of a forbidden path."""
    methods: set[str] = set()
    for operation in forbidden:
        methods.update(read_operation_repeats(contract, operation.settings).never)
    for position, route in enumerate(routes):
        is_literal = route.operation and not route.operation.has_parameters
        if is_literal or not route.contract.is_retried() or methods.isdisjoint(route.methods or methods):
            continue
        guard = Route(contract.copy_without_retries(), None, sorted(methods), is_for_odd_paths=True, suffix="_odd")
        routes.insert(position, guard)
        instead = (
            f"{', '.join(guard.methods)}: a path with //, /., ; or an escape such as %2F gets no retries, and may get "
            "the contract's timeouts."
        )
        pointer = f"{contract.pointer}.operations"
        contract.losses.append(Loss(pointer, describe_prohibition(contract), instead, Severity.HINT))
        return
