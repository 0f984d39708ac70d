"""Finds the operation of an HTTP call, whatever base URL its client has."""

import re
from collections.abc import Sequence
from dataclasses import replace
from urllib.parse import SplitResult, urlsplit

from .settings import SAFE_METHODS, Contract, Operation, simplify_path


def select_operation(contract: Contract, base_url: str, method: str, url: object) -> Contract:
    """Return the settings of the call's best match. A write only gets the repeats that all matches allow."""
    if not contract.operations:
        return contract
    target = urlsplit(str(url))
    path, base_path = target.path or "/", urlsplit(base_url).path.rstrip("/")
    exact = contract.for_call(method, path, base_path)
    endpoint_path = _find_endpoint_path(contract, target)
    if endpoint_path == base_path:
        return exact
    if endpoint_path is not None:
        below_endpoint = contract.for_call(method, path.removeprefix(endpoint_path))
        if below_endpoint.operation is None:
            return exact
        return _limit_repeats(exact, below_endpoint) if exact.operation else _limit_repeats(below_endpoint, contract)
    matches = _match_endings(contract, method, path)
    if not matches:
        return exact
    best = exact if exact.operation else _guess_settings(contract, method, path, base_path, matches)
    is_known_read = best is not None and method in SAFE_METHODS
    settings = _limit_repeats(best or contract, exact)
    for match in matches.values():
        if match is not best and (not is_known_read or _get_answer(match) is False):
            settings = _limit_repeats(settings, match)
    return settings


def _match_endings(contract: Contract, method: str, path: str) -> dict[str, Contract]:
    """Return the settings for each ending that an operation with a policy matches."""
    plain_path = simplify_path(path)
    patterns = [operation.pattern for operation in contract.operations]
    if not any(pattern.search(path) or re.search(pattern.pattern, plain_path, re.IGNORECASE) for pattern in patterns):
        return {}
    by_ending = {ending: contract.for_call(method, ending) for ending in _list_endings(path)}
    return {ending: match for ending, match in by_ending.items() if match.operation}


def _guess_settings(
    contract: Contract, method: str, path: str, base_path: str, matches: dict[str, Contract]
) -> Contract | None:
    """Return the settings of the listed operation with most segments, unless the base URL shows a better one.

    The guess can be wrong. `/gateway/status` gets the settings of `/{id}/status` if that is listed beside `/status`.
    An unlisted `/reports/7/status` gets those of `/status`, because `/reports/7` may be a gateway's prefix.
    """
    relative_path = path.removeprefix(base_path) if _is_below(path, base_path) else path
    endpoint_path = urlsplit(contract.endpoint or "").path.rstrip("/")
    if endpoint_path and _is_below(relative_path, endpoint_path):
        return matches.get(relative_path.removeprefix(endpoint_path), contract)
    if _list_matching(contract.other_operations, method, relative_path):
        return contract
    for ending in _list_endings(path):
        match = matches.get(ending)
        if match and match.operation and _has_literal(match.operation):
            return match
        if any(map(_has_literal, _list_matching(contract.other_operations, method, ending))):
            return contract
    return None


def _list_matching(operations: Sequence[Operation], method: str, path: str) -> list[Operation]:
    return [
        operation
        for operation in operations
        if operation.method in (None, method) and operation.pattern.fullmatch(path)
    ]


def _has_literal(operation: Operation) -> bool:
    """A path such as /{id} fits the end of every URL."""
    return bool(operation.pattern.pattern.replace("[^/]+", "").strip("/?"))


def _is_below(path: str, base_path: str) -> bool:
    return f"{path}/".startswith(f"{base_path}/")


def _find_endpoint_path(contract: Contract, target: SplitResult) -> str | None:
    """Return the signed endpoint's path if the URL lies below it. Without a path, only the host can tell."""
    if contract.endpoint is None:
        return None
    endpoint = urlsplit(contract.endpoint)
    path = endpoint.path.rstrip("/")
    is_below = _is_below(target.path, path) if path else target.netloc == endpoint.netloc
    return path if is_below else None


def _list_endings(path: str) -> list[str]:
    """The longest comes first."""
    segments = path.split("/")
    return ["/" + "/".join(segments[start:]) for start in range(1, path.rstrip("/").count("/") + 1)]


def _limit_repeats(settings: Contract, other: Contract) -> Contract:
    if other.operation is settings.operation:
        return settings
    retry = replace(
        settings.retry,
        max_retries=min(settings.retry.max_retries, other.retry.max_retries),
        on_statuses=settings.retry.on_statuses & other.retry.on_statuses,
        on_network_errors=settings.retry.on_network_errors and other.retry.on_network_errors,
    )
    stricter = min(settings, other, key=_rank_answer)
    operation = settings.operation or other.operation
    assert operation
    operation = replace(operation, idempotent=_get_answer(stricter))
    return replace(settings, operation=operation, idempotent=stricter.idempotent, retry=retry)


def _get_answer(settings: Contract) -> bool | None:
    return settings.operation.idempotent if settings.operation else None


def _rank_answer(settings: Contract) -> int:
    return (False, None, True).index(_get_answer(settings))
