"""Operations with settings of their own, as contracts that a dialect writes like any other."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Loss
from .repeats import NEEDS_KEY, is_forbidden, limit_retries, read_operation_repeats, split_policy, stop_retries

PARAMETERS = re.compile(r"(?:\{[^{}/]*\})+")
_PLAIN_PATH = re.compile(r"[A-Za-z0-9._~:/-]{1,200}")
"""These characters mean the same in the patterns of all proxies, apart from the dot."""


@dataclass(frozen=True, slots=True)
class Operation:
    """An operation, with its complete settings as a contract named `<contract>-<operation>`."""

    method: str | None
    path: str
    contract: Contract
    settings: Mapping[str, Any]
    """Its entry in the contract's operations."""
    is_forbidden: bool
    """Whether it must never be repeated."""

    @property
    def has_parameters(self) -> bool:
        return bool(PARAMETERS.search(self.path))

    def build_regex(self, base_path: str = "", parameter: str = "[^/]+") -> str:
        """Return a regular expression without anchors. `base_path` comes before the operation's path."""
        literals = PARAMETERS.split(self.path.rstrip("/"))
        regex = re.escape(base_path) + parameter.join(literal.replace(".", "[.]") for literal in literals) + "/?"
        # Express and ASP.NET ignore the case of a path.
        return f"(?i){regex}" if self.is_forbidden else regex

    def build_wildcards(self) -> str:
        return PARAMETERS.sub("*", self.path)


def is_plain(path: str) -> bool:
    return bool(_PLAIN_PATH.fullmatch(PARAMETERS.sub("x", path)))


def take_operations(
    contract: Contract, can_match: Callable[[str], bool] = is_plain, *, max_count: int | None = None
) -> list[Operation]:
    """Return the operations whose paths a dialect can match, in order, and record a loss for each other one.

    This also lowers the contract's retries to what the unmatched operations allow.
    """
    contract.handled.add("operations")
    operations: list[Operation] = []
    unmatched = []
    for name, settings in _name_operations(contract).items():
        if not can_match(settings["path"]) or len(operations) == max_count:
            pointer = f"{contract.pointer}.operations.{name}"
            instead = "Can't be matched here, and gets the contract's settings."
            contract.losses.append(Loss(pointer, f"Own settings: {settings['path']}", instead, Severity.WARNING))
            unmatched.append(settings)
            continue
        contract.operations[name] = Contract(f"{contract.name}-{name}", _merge_settings(contract, settings))
        method, path = settings.get("method"), settings["path"]
        operations.append(
            Operation(method, path, contract.operations[name], settings, is_forbidden(contract, settings))
        )
    limit_retries(contract, unmatched)
    return operations


def take_named_operations(contract: Contract) -> list[Operation]:
    """Return each operation once, for a library in which the user's code picks it by name."""
    operations = take_operations(contract, lambda path: True)
    for operation in operations:
        if operation.contract.peek("retry.max_retries") and read_operation_repeats(contract, operation.settings).never:
            stop_retries(operation.contract, "Not marked as idempotent")
    # A name with an underscore is a further path of an operation. See `_name_operations`.
    contract.operations = {name: own for name, own in contract.operations.items() if "_" not in name}
    return [operation for operation in operations if "_" not in operation.contract.name]


def name_operation_policies(contract: Contract, operation: Operation) -> dict[str, Contract]:
    """Return the policies of a named operation, like `name_policies` for a contract."""
    repeats = read_operation_repeats(contract, operation.settings)
    if repeats.with_key and operation.contract.peek("retry.max_retries"):
        return split_policy(operation.contract, repeats, NEEDS_KEY)
    return {operation.contract.name: operation.contract}


def _name_operations(contract: Contract) -> dict[str, dict[str, Any]]:
    """An operation can be listed with several paths. The last entry has its own settings, and keeps its name."""
    listed = contract.peek("operations") or ()
    last_numbers = {settings.get("name"): number for number, settings in enumerate(listed, 1)}
    operations = {}
    for number, settings in enumerate(listed, 1):
        name = settings.get("name") or str(number)
        if last_numbers.get(name, number) != number:
            name = f"{name}_{number}"
        operations[name] = settings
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
    settings["is_stream"] = operation.get("is_stream")
    if "idempotent" in operation:
        settings["idempotent"] = operation["idempotent"]
    if operation.get("idempotent") is False:
        settings["retry"] = {**settings["retry"], "max_retries": 0, "delays_ms": []}
    return settings
