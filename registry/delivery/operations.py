"""Finds the operations that live settings must name, in the order in which clients match them. Pure functions.

Clients take the first match. So where a call may belong to several operations, the one that repeats least comes first.
"""

from collections.abc import Iterator

from registry.design.record.contracts import Contract, Operation
from registry.design.record.operation_policies import (
    find_repeated_base_path,
    format_pattern,
    list_ordinary_operations,
    list_own_policies,
    normalize_path,
)
from registry.design.record.policy import OperationPolicy, Policy
from registry.design.record.repeats import READS, build_call, is_covered_by_nature

Route = tuple[Operation, OperationPolicy]
"""An operation, with the policy values that it has of its own."""


def list_routes(contract: Contract, environment: str) -> list[Route]:
    """Return the operations with a policy of their own, literal paths before those with parameters.

    `GET /payments/search` is included without a policy if `GET /payments/{id}` has one, so that it keeps the
    contract's settings.
    """
    if contract.ignores_paths_and_keys:
        return []  # a path would also match the mutations
    common = contract.policy.for_environment(environment)
    routes, ordinary = _split_operations(contract)
    listed = routes + [(operation, OperationPolicy()) for operation in ordinary]
    for operation, overrides in _list_without_base_path(contract, environment, listed):
        if _is_never_repeated(overrides, common) and overrides.operation:
            routes.append((operation, overrides))
        else:
            ordinary.append(operation)
    exceptions = [
        (operation, OperationPolicy())
        for operation in ordinary
        if any(_covers(general, operation) for general, _ in routes)
    ]
    ordered = sorted(routes + exceptions, key=lambda route: (_rank(route[0]), _rank_repeats(route[1], common)))
    return [served for route in ordered for served in (*_list_custom_methods(route, common), route)]


def list_other_operations(contract: Contract, environment: str, routes: list[Route]) -> list[Operation]:
    """Return the operations without a policy that a client could take for one of the routes, by their ending.

    Under an unknown base URL, `GET /reports/{id}/status` would otherwise get the settings of `GET /status`.
    """
    own_endings = [(operation.method, _split_backwards(operation)) for operation, own in routes if own.operation]
    own_endings = [(method, ending) for method, ending in own_endings if ending]  # clients never guess `/`
    if not own_endings:
        return []
    ordinary = [(operation, OperationPolicy()) for operation in _split_operations(contract)[1]]
    served = {(operation.method, format_pattern(operation)) for operation, _ in routes}
    others = []
    for operation, _ in (*ordinary, *_list_without_base_path(contract, environment, ordinary)):
        key, segments = (operation.method, format_pattern(operation)), _split_backwards(operation)
        endings = (ending for method, ending in own_endings if not method or operation.method in (None, method))
        if key not in served and any(_end_alike(ending, segments) for ending in endings):
            served.add(key)
            others.append(operation)
    return sorted(others, key=lambda operation: (format_pattern(operation), operation.method or ""))


def _split_backwards(operation: Operation) -> list[str]:
    return [segment for segment in reversed(format_pattern(operation).split("/")) if segment]


def _end_alike(segments: list[str], other_segments: list[str]) -> bool:
    """Whether the shorter path may be the ending of the longer one. Both are given from their last segment."""
    return len(segments) != len(other_segments) and all(map(_may_be_equal, segments, other_segments, strict=False))


def _may_be_equal(segment: str, other_segment: str) -> bool:
    return segment == other_segment or "{}" in segment + other_segment


def _split_operations(contract: Contract) -> tuple[list[Route], list[Operation]]:
    """Return the operations with a policy or an answer of their own, and the others."""
    routes, ordinary = [], []
    for operation, own in list_own_policies(contract):
        routes.append(
            (operation, own.model_copy(update={"idempotent": build_call(contract, operation, own).operation}))
        )
    for operation in list_ordinary_operations(contract):
        if is_covered_by_nature(contract, operation):
            routes.append((operation, OperationPolicy(operation=operation.name, idempotent=True)))
        elif operation.path:
            ordinary.append(operation)
    return routes, ordinary


def _list_without_base_path(contract: Contract, environment: str, routes: list[Route]) -> Iterator[Route]:
    """Yield copies of the routes whose path repeats the end of the base URL, without that part.

    `/v1/reports` below an endpoint that ends in `/v1` probably means `/reports`, unless that is listed too.
    """
    endpoint = contract.find_endpoint(environment)
    patterns = {(operation.method, format_pattern(operation)) for operation, _ in routes}
    for operation, overrides in routes:
        if base_path := find_repeated_base_path(operation, endpoint or ""):
            shortened = operation.model_copy(update={"path": normalize_path(operation).removeprefix(base_path) or "/"})
            if (shortened.method, format_pattern(shortened)) not in patterns:
                yield shortened, overrides


def _list_custom_methods(route: Route, common: Policy) -> Iterator[Route]:
    """Yield a route without the operation's extra retries for its path with `:verb`, if it needs one.

    `POST /orders/7:refund` matches `/orders/{id}`, but may be another operation, which the contract doesn't list.

    It may also be a call with a colon in its ID, so it keeps the timeouts.
    """
    operation, overrides = route
    cautious = OperationPolicy(timeouts=overrides.timeouts)
    last_segment = format_pattern(operation).rpartition("/")[2]
    takes_colon = last_segment.endswith("{}") and operation.method not in READS
    if takes_colon and _rank_repeats(cautious, common) < _rank_repeats(overrides, common):
        yield operation.model_copy(update={"path": f"{normalize_path(operation)}:{{verb}}"}), cautious


def _is_never_repeated(overrides: OperationPolicy, common: Policy) -> bool:
    return overrides.idempotent is False or not common.for_operation(overrides).retry.max_retries


def _rank_repeats(overrides: OperationPolicy, common: Policy) -> tuple[bool, bool, int]:
    """Return a sort key that is lower for a policy that repeats less."""
    max_retries = common.for_operation(overrides).retry.max_retries or 0
    is_repeated = not _is_never_repeated(overrides, common)
    return is_repeated, is_repeated and overrides.idempotent is True, max_retries


def _rank(operation: Operation) -> tuple[list[tuple[bool, int]], bool]:
    """Return a sort key that is lower for a more specific operation: literal segments first, and a stated method."""
    segments = [("{}" in segment, -len(segment)) for segment in format_pattern(operation).split("/")]
    return segments, operation.method is None


def _covers(general: Operation, specific: Operation) -> bool:
    """Whether a call of `specific` may match `general`, although `specific` describes it as well or better."""
    if general.method not in (None, specific.method):
        return False
    if format_pattern(general) == format_pattern(specific):
        return True
    patterns, segments = format_pattern(general).split("/"), format_pattern(specific).split("/")
    if len(patterns) != len(segments) or _rank(specific) >= _rank(general):
        return False
    return all(map(_may_be_equal, patterns, segments, strict=True))
