"""Exempts gRPC streams from the timeouts of calls, in a dialect that can match a method's path."""

from collections.abc import Mapping
from fnmatch import fnmatchcase
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Loss
from .operations import PARAMETERS


def exempt_streams(contract: Contract) -> None:
    """Make each stream an operation that keeps its retries, and only has the timeout for connecting."""
    if contract.traits.operation != "method" or not (paths := contract.take("streams")):
        return
    listed = contract.peek("operations") or []
    streams = [_build_stream(contract, path, listed) for path in paths]
    calls = [operation for operation in listed if operation["path"] not in paths]
    contract.settings = {**contract.settings, "operations": streams + calls}


def _build_stream(contract: Contract, path: str, listed: list[Mapping[str, Any]]) -> dict[str, Any]:
    matches = (operation for operation in listed if fnmatchcase(path, PARAMETERS.sub("*", operation["path"])))
    operation = next(matches, None)
    settings = operation or contract.settings
    stream = {
        "path": path,
        "is_stream": True,
        "retry": {**settings.get("retry", {}), "attempt_timeout_ms": None},
        "timeouts": {"connect_ms": settings.get("timeouts", {}).get("connect_ms")},
    }
    if operation and "idempotent" in operation:
        stream["idempotent"] = operation["idempotent"]
    if operation and operation["path"] == path:
        stream["name"] = operation.get("name")
        if operation.get("timeouts") != contract.peek("timeouts"):
            pointer = f"{contract.pointer}.operations.{stream['name']}.timeouts"
            instead = "Omitted: a stream has no deadline."
            contract.losses.append(Loss(pointer, f"Own timeouts: {path}", instead, Severity.HINT))
    return {"name": f"stream-{path.rpartition('/')[2].lower()}", **stream}
