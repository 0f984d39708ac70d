"""Keeps the attempt timeout from cutting off the calls that a longer read timeout is meant for. Pure functions."""

from collections.abc import Iterator
from copy import deepcopy
from typing import Any

from registry.design.record import DesignRecord
from registry.design.record.durations import format_ms
from registry.design.record.policy import Policy

from .overrides import OverriddenRecord, Patch, apply_patch, narrow_to_environment, require_known_keys


def raise_with_read_timeouts(served: DesignRecord, environment: str, patch: Patch) -> dict[str, Any]:
    """Return the patch, with the attempt timeout raised too wherever it equalled a read timeout that rises.

    Raises InvalidRecord.
    """
    require_known_keys(served, patch)
    old_record = narrow_to_environment(served, environment)
    new_record = apply_patch(served, environment, patch).record
    raised_patch = deepcopy(dict(patch))
    for contract, operation, parts in _iter_read_timeouts(raised_patch):
        if "attempt_timeout_ms" in parts.get("retry", {}):
            continue
        old = _get_policy(old_record, contract, operation)
        new = _get_policy(new_record, contract, operation)
        if old.timeouts.read_ms == old.retry.attempt_timeout_ms == _find_shorter_attempt_ms(new):
            parts.setdefault("retry", {})["attempt_timeout_ms"] = new.timeouts.read_ms
    return raised_patch


def describe_shorter_attempts(overlay: OverriddenRecord) -> list[str]:
    """Say which overridden read timeouts no call reaches."""
    sentences = []
    for contract, operation, _ in _iter_read_timeouts(overlay.patch):
        if attempt_ms := _find_shorter_attempt_ms(_get_policy(overlay.record, contract, operation)):
            name = f"{operation} in {contract}" if operation else contract
            sentences.append(f"Attempts of {name} still end at the attempt timeout of {format_ms(attempt_ms)}.")
    return sentences


def _iter_read_timeouts(patch: Patch) -> Iterator[tuple[str, str | None, dict[str, Any]]]:
    """Yield the contract, the operation and the parts of each policy whose read timeout is patched."""
    for contract, contract_parts in patch["contracts"].items():
        parts_by_operation = {None: contract_parts, **contract_parts.get("operations", {})}
        for operation, parts in parts_by_operation.items():
            if "read_ms" in parts.get("timeouts", {}):
                yield contract, operation, parts


def _get_policy(record: DesignRecord, contract_name: str, operation: str | None) -> Policy:
    policy = next(contract.policy for contract in record.contracts if contract.name == contract_name)
    return policy.for_operation_named(operation) if operation else policy


def _find_shorter_attempt_ms(policy: Policy) -> int:
    """Return the attempt timeout if it is shorter than the read timeout, or 0."""
    attempt_ms, read_ms = policy.retry.attempt_timeout_ms, policy.timeouts.read_ms
    return attempt_ms if attempt_ms and read_ms and attempt_ms < read_ms else 0
