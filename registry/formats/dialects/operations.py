"""Operations with settings of their own, as contracts that a dialect writes like any other."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Loss

PARAMETERS = re.compile(r"(?:\{[^{}/]*\})+")
_PLAIN_PATH = re.compile(r"[A-Za-z0-9._~:/-]{1,200}")
"""These characters mean the same in the patterns of all proxies, apart from the dot."""


@dataclass(frozen=True, slots=True)
class Operation:
    """An operation, with its complete settings as a contract named `<contract>-<operation>`."""

    method: str | None
    path: str
    contract: Contract

    @property
    def has_parameters(self) -> bool:
        return bool(PARAMETERS.search(self.path))

    def build_regex(self, base_path: str = "") -> str:
        """Return a regular expression without anchors. `base_path` comes before the operation's path."""
        literals = PARAMETERS.split(self.path.rstrip("/"))
        return re.escape(base_path) + "[^/]+".join(literal.replace(".", "[.]") for literal in literals) + "/?"

    def build_wildcards(self) -> str:
        return PARAMETERS.sub("*", self.path)


def is_plain(path: str) -> bool:
    return bool(_PLAIN_PATH.fullmatch(PARAMETERS.sub("x", path)))


def take_operations(
    contract: Contract, can_match: Callable[[str], bool] = is_plain, *, max_count: int | None = None
) -> list[Operation]:
    """Return the operations whose paths a dialect can match, in order, and record a loss for each other one."""
    contract.handled.add("operations")
    operations: list[Operation] = []
    for number, settings in enumerate(contract.peek("operations") or (), 1):
        name = settings.get("name") or str(number)
        if name in contract.operations:
            continue
        if not can_match(settings["path"]) or len(operations) == max_count:
            pointer = f"{contract.pointer}.operations.{name}"
            instead = "Can't be matched here, and gets the contract's settings."
            contract.losses.append(Loss(pointer, f"Own settings: {settings['path']}", instead, Severity.WARNING))
            continue
        contract.operations[name] = Contract(f"{contract.name}-{name}", _merge_settings(contract, settings))
        operations.append(Operation(settings.get("method"), settings["path"], contract.operations[name]))
    return operations


def use_common_connections(operation: Operation, contract: Contract) -> None:
    """Record that an operation has the connect timeout of its contract."""
    operation.contract.handled.add("timeouts.connect_ms")
    if operation.contract.peek("timeouts.connect_ms") != contract.peek("timeouts.connect_ms"):
        operation.contract.lose("timeouts.connect_ms", "Uses the contract's connections and their timeout.")


def describe_operations(contract: Contract) -> str:
    return f"Own settings: {', '.join(contract.operations)}"


def _merge_settings(contract: Contract, operation: dict[str, Any]) -> dict[str, Any]:
    settings = {**contract.settings, "operations": None, "timeouts": operation.get("timeouts", {})}
    settings["retry"] = operation.get("retry", {})
    if "idempotent" in operation:
        settings["idempotent"] = operation["idempotent"]
    if operation.get("idempotent") is False:
        settings["retry"] = {**settings["retry"], "max_retries": 0, "delays_ms": []}
    return settings
