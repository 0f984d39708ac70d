"""Which calls of a contract a file may repeat. A file that can't tell two calls apart treats both as the stricter."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from registry.design.record.findings import Severity
from registry.design.record.repeats import Call, is_repeated

from .base import Contract, format_paths

READS = ("GET", "HEAD", "OPTIONS")
IDEMPOTENT_METHODS = (*READS, "PUT", "DELETE")
METHODS = (*IDEMPOTENT_METHODS, "POST", "PATCH")
NEEDS_KEY = "Writes are only idempotent with their key"
_PLAIN_HEADER = re.compile(r"[A-Za-z0-9_-]+")
"""Such a name can be written into every file as it is."""


class Permission(IntEnum):
    """Whether a call may be repeated. `WITH_KEY` means only if it has the idempotency header."""

    NEVER = 0
    WITH_KEY = 1
    ALWAYS = 2


@dataclass(frozen=True, slots=True)
class Repeats:
    """When a call may be repeated, by its method."""

    permissions: Mapping[str, Permission]
    key_header: str = ""

    @property
    def always(self) -> list[str]:
        return self._list_methods(Permission.ALWAYS)

    @property
    def with_key(self) -> list[str]:
        return self._list_methods(Permission.WITH_KEY)

    @property
    def never(self) -> list[str]:
        return self._list_methods(Permission.NEVER)

    @property
    def is_unconditional(self) -> bool:
        return not self.never and not self.with_key

    def limit_to(self, other: Repeats) -> Repeats:
        """Return the stricter of the two permissions for each method of `self`."""
        permissions = dict(self.permissions)
        for method in permissions.keys() & other.permissions.keys():
            permissions[method] = min(permissions[method], other.permissions[method])
            if method in other.with_key and other.key_header != self.key_header:
                permissions[method] = Permission.NEVER
        return Repeats(permissions, self.key_header)

    def _list_methods(self, permission: Permission) -> list[str]:
        return [method for method in self.permissions if self.permissions[method] == permission]


def read_repeats(contract: Contract, operation_answer: bool | None = None) -> Repeats:
    """Return what the SDKs repeat. Without an operation's answer on idempotency, the contract's applies."""
    methods = ("POST",) if contract.protocol == "grpc" else METHODS
    permissions = {method: _read_permission(contract, method, operation_answer) for method in methods}
    return Repeats(permissions, contract.peek("idempotency_header") or "")


def _read_permission(contract: Contract, method: str, operation_answer: bool | None) -> Permission:
    header = contract.peek("idempotency_header") or ""
    # No file reads GraphQL, so any request with a body may be a mutation.
    is_query = False if contract.traits.operation == "graphql" and method not in READS else None
    call = Call(
        protocol=contract.protocol,
        method=method,
        contract=contract.peek("idempotent"),
        operation=operation_answer,
        has_key=bool(header),
        is_query=is_query,
    )
    if not is_repeated(call):
        return Permission.NEVER
    # The SDKs add the key to a PUT and a DELETE too, so the provider may rely on it. No file can add it.
    if method in READS or not header or (operation_answer and is_query is None):
        return Permission.ALWAYS
    return Permission.WITH_KEY if _PLAIN_HEADER.fullmatch(header) else Permission.NEVER


def is_forbidden(contract: Contract, operation: Mapping[str, Any]) -> bool:
    """Whether the operation's own policy says that it must never be repeated."""
    has_no_retries = operation.get("retry", {}).get("max_retries") == 0
    return operation.get("idempotent") is False or (has_no_retries and bool(contract.peek("retry.max_retries")))


def list_forbidden(contract: Contract) -> list[Mapping[str, Any]]:
    return [operation for operation in contract.peek("operations") or () if is_forbidden(contract, operation)]


def read_operation_repeats(contract: Contract, operation: Mapping[str, Any]) -> Repeats:
    repeats = read_repeats(contract, False if is_forbidden(contract, operation) else operation.get("idempotent"))
    if (method := operation.get("method", "")) in repeats.permissions:
        return Repeats({method: repeats.permissions[method]}, repeats.key_header)
    return repeats


def limit_retries(contract: Contract, operations: Iterable[Mapping[str, Any]] | None = None) -> None:
    """Retry no failure, and no more often, than the other calls that get this contract's settings.

    Those are the calls of these operations, by default of all, and of other contracts at the same address.
    """
    if operations is None:
        operations = contract.peek("operations") or ()
    rivals = _list_own_retries(contract, operations)
    for other in contract.shadowed:
        rivals += [other.peek("retry") or {}, *_list_own_retries(other, other.peek("operations") or ())]
    designed = contract.peek("retry") or {}
    if not designed.get("max_retries"):
        return
    retry = dict(designed)
    # Calls without any retries are a matter for `limit_repeats`.
    for rival in filter(lambda rival: rival.get("max_retries"), rivals):
        retry["max_retries"] = min(retry["max_retries"], rival["max_retries"])
        if statuses := retry.get("retry_on_statuses"):
            retry["retry_on_statuses"] = [status for status in statuses if status in rival.get("retry_on_statuses", ())]
        if retry.get("retry_on_network_errors") and not rival.get("retry_on_network_errors"):
            retry["retry_on_network_errors"] = False
    if retry == designed:
        return
    if "delays_ms" in retry:
        retry["delays_ms"] = retry["delays_ms"][: retry["max_retries"]]
    contract.settings = {**contract.settings, "retry": retry}
    instead = "Can't tell the calls apart, so it only makes the retries that all of them allow."
    contract.assume("retry", instead, "Some calls have fewer retries")


def _list_own_retries(contract: Contract, operations: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Leave out the operations that are never repeated."""
    return [
        operation.get("retry", {})
        for operation in operations
        if any(read_operation_repeats(contract, operation).permissions.values())
    ]


def limit_repeats(repeats: Repeats, contract: Contract, operations: Iterable[Mapping[str, Any]]) -> Repeats:
    """Restrict `repeats` to what is also safe for these operations, and for other contracts at the same address."""
    for operation in operations:
        repeats = repeats.limit_to(read_operation_repeats(contract, operation))
    for other in contract.shadowed:
        repeats = repeats.limit_to(limit_repeats(read_repeats(other), other, list_forbidden(other)))
        if not other.peek("retry.max_retries"):
            repeats = repeats.limit_to(Repeats(dict.fromkeys(METHODS, Permission.NEVER)))
    return repeats


def take_repeats(contract: Contract) -> Repeats:
    """Return which calls may be repeated by a program that can match methods and headers, but not paths."""
    designed = read_repeats(contract)
    repeats = limit_repeats(designed, contract, list_forbidden(contract))
    note_repeats(contract, designed, repeats, describe_prohibition(contract))
    return repeats


def note_repeats(contract: Contract, designed: Repeats, written: Repeats, reason: str) -> None:
    """Record as losses how what the file repeats (`written`) falls short of what the SDKs repeat (`designed`)."""
    if lost_methods := [method for method in written.never if method not in designed.never]:
        contract.assume("idempotent", f"Can't tell the calls apart, so it retries no {_join(lost_methods)}.", reason)
    elif written.never:
        instead = f"Retries no {_join(written.never)}, not even after 429."
        contract.note_difference("idempotent", instead, Severity.HINT)
    if written.with_key:
        instead = f"Only retries {_join(written.with_key)} if your code sets the header."
        contract.lose("idempotency_header", instead, Severity.HINT)


def stop_unsafe_retries(contract: Contract, retried_methods: Iterable[str]) -> None:
    """Turn off the retries of a program that repeats every call with these methods, unless all may be repeated.

    Such a program can't check a write's key.
    """
    if contract.peek("retry.max_retries") == 0:
        return
    limit_retries(contract)
    repeats = limit_repeats(read_repeats(contract), contract, list_forbidden(contract))
    if set(retried_methods) & {*repeats.never, *repeats.with_key}:
        stop_retries(contract, describe_prohibition(contract))


def leave_out_retries(contract: Contract) -> None:
    """Remove the contract's retries, and record the loss.

    For a program that would repeat every request alike. No HTTP contract allows that for a POST without a key.
    """
    if contract.peek("retry.max_retries") != 0:
        stop_retries(contract, describe_prohibition(contract))
    contract.take_retries()


def stop_retries(contract: Contract, reason: str) -> None:
    """Remove the retries from the contract's settings, and record that as a loss."""
    instead = "Makes no retries, because it could repeat a call that isn't safe to repeat."
    contract.lose("retry.max_retries", instead, designed=reason)
    contract.settings = contract.copy_without_retries().settings


def forbids_repeats(contract: Contract) -> bool:
    return contract.peek("idempotent") is False or bool(list_forbidden(contract))


def is_restricted(contract: Contract) -> bool:
    """Whether some of its calls get none of its retries."""
    repeats = read_repeats(contract)
    has_single_writes = repeats.with_key or (contract.traits.is_call and repeats.never)
    return bool(has_single_writes and contract.peek("retry.max_retries")) or forbids_repeats(contract)


def name_policies(contracts: Iterable[Contract]) -> dict[str, Contract]:
    """Return the policies of a library that never sees the request, by the name under which the user's code picks them.

    If some calls may not be repeated, or only with a key, the contract's own name has no retries.
    """
    policies = {}
    for contract in contracts:
        policies[contract.name] = contract
        if not contract.peek("retry.max_retries"):
            if forbids_repeats(contract):
                contract.settings = contract.copy_without_retries().settings
            continue
        if is_restricted(contract):
            policies |= split_policy(contract, read_repeats(contract), describe_prohibition(contract))
        elif not contract.peek("idempotent") and read_repeats(contract).never:
            contract.assume("idempotent", "Retries every call that you pass to it.", describe_prohibition(contract))
    return policies


def split_policy(contract: Contract, repeats: Repeats, reason: str) -> dict[str, Contract]:
    """Return a policy without retries under the contract's name, and a second one with them."""
    name = name_repeatable(contract)
    instead = f"{contract.name} makes no retries. Use the separate policy {name} for calls that may be repeated."
    if repeats.with_key:
        instead += f" A {_join(repeats.with_key)} needs the header {repeats.key_header} for that."
    contract.assume("idempotent", instead, reason)
    return {contract.name: contract.copy_without_retries(), name: contract}


def name_repeatable(contract: Contract) -> str:
    """Return the name of the second policy, which has the retries. No contract's name has an underscore."""
    return f"{contract.name}_repeatable"


def describe_prohibition(contract: Contract) -> str:
    if forbidden := list_forbidden(contract):
        paths = format_paths([operation["path"] for operation in forbidden])
        return f"Must never be repeated: {paths}"
    if contract.shadowed:
        return f"Shares its address with {', '.join(other.name for other in contract.shadowed)}"
    if read_repeats(contract).with_key:
        return NEEDS_KEY
    if contract.peek("idempotent") and not contract.peek("idempotency_header"):
        return "Writes have no idempotency key"
    return "Writes aren't marked as idempotent"


def _join(methods: list[str]) -> str:
    *others, last = methods
    return f"{', '.join(others)} or {last}" if others else last
