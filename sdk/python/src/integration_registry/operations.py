"""Finds the operation of an HTTP call, whatever base URL its client has."""

from dataclasses import replace
from urllib.parse import SplitResult, urlsplit

from .settings import Contract


def select_operation(contract: Contract, base_url: str, method: str, url: object) -> Contract:
    """Return the settings for one call: the timeouts of its best match, and only the repeats that all matches allow."""
    if not contract.operations:
        return contract
    target = urlsplit(str(url))
    path, base_path = target.path or "/", urlsplit(base_url).path.rstrip("/")
    settings = contract.for_call(method, path, base_path)
    endpoint_path = _find_endpoint_path(contract, target)
    if endpoint_path == base_path:
        return settings
    similar = tuple(operation for operation in contract.operations if operation.pattern.search(path))
    if not similar:
        return settings
    narrowed = replace(contract, operations=similar)
    for prefix in _list_prefixes(path) if endpoint_path is None else [endpoint_path]:
        other = narrowed.for_call(method, path.removeprefix(prefix))
        if other.operation is None or other.operation is settings.operation:
            continue
        # A path such as /{id} fits the end of every URL.
        fits_anything = endpoint_path is None and not other.operation.pattern.pattern.replace("[^/]+", "").strip("/?")
        is_best = settings.operation is None and not fits_anything
        settings = _limit_repeats(other, settings) if is_best else _limit_repeats(settings, other)
    return settings


def _find_endpoint_path(contract: Contract, target: SplitResult) -> str | None:
    """Return the signed endpoint's path if the URL lies below it. Without a path, only the host can tell."""
    if contract.endpoint is None:
        return None
    endpoint = urlsplit(contract.endpoint)
    path = endpoint.path.rstrip("/")
    is_below = f"{target.path}/".startswith(f"{path}/") if path else target.netloc == endpoint.netloc
    return path if is_below else None


def _list_prefixes(path: str) -> list[str]:
    segments = path.rstrip("/").split("/")
    return ["/".join(segments[:count]) for count in range(1, len(segments))]


def _limit_repeats(settings: Contract, other: Contract) -> Contract:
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
