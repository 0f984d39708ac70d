"""Computes the effects of changed terms of a contract: parties, addresses, authentication and error handling."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from ..definitions.graphql_operations import complete_operation
from ..record.contracts import Authentication, Contract, Operation
from ..record.error_rows import ErrorRow
from .consequence import (
    MAX_NAMED,
    Consequence,
    compare_choice,
    compare_duration,
    compare_lists,
    compare_text,
    format_names,
    judge_protection,
)
from .matching import partition

_CONTRACT_LABELS = {
    "consumer": "caller",
    "provider": "called system",
    "idempotency_header": "header with the idempotency key",
}
_AUTHENTICATION_LABELS = {
    "header": "header with the credential",
    "token_endpoint": "tokens come from",
}
_DURATION_LABELS = {"token_lifetime": "a token is valid for", "rotation_period": "credentials are changed every"}


def assess_terms(old: Contract, new: Contract, name: str, path: str) -> Iterator[Consequence]:
    """Compare a contract that is in both records."""
    if old.name and new.name:
        yield from compare_text(name, "the live settings get a new name", old.name, new.name, path=f"{path}.name")
    yield from compare_choice(name, "protocol", old.protocol, new.protocol, path=f"{path}.protocol")
    for field, what in _CONTRACT_LABELS.items():
        yield from compare_text(name, what, getattr(old, field), getattr(new, field), path=f"{path}.{field}")
    yield from _assess_authentication(old.authentication, new.authentication, name, f"{path}.authentication")
    yield from _assess_base_urls(old, new, name, f"{path}.base_urls")
    before, after = ([complete_operation(side, operation) for operation in side.operations] for side in (old, new))
    yield from _assess_operations(before, after, name, f"{path}.operations")
    yield from _assess_error_actions(old.applied_errors, new.applied_errors, name, f"{path}.errors")


def _assess_authentication(old: Authentication, new: Authentication, name: str, path: str) -> Iterator[Consequence]:
    for consequence in compare_choice(name, "authentication by", old.type, new.type, path=f"{path}.type"):
        yield replace(consequence, verdict=judge_protection(old.type, new.type))
    for field, what in _AUTHENTICATION_LABELS.items():
        yield from compare_text(name, what, getattr(old, field), getattr(new, field), path=f"{path}.{field}")
    added_label, removed_label = "the credential must now allow", "the credential need no longer allow"
    yield from compare_lists(name, added_label, removed_label, old.scopes, new.scopes, path=f"{path}.scopes")
    for field, what in _DURATION_LABELS.items():
        yield from compare_duration(name, what, getattr(old, field), getattr(new, field), path=f"{path}.{field}")


def _assess_base_urls(old: Contract, new: Contract, name: str, path: str) -> Iterator[Consequence]:
    before, after = ({base_url.environment: base_url.url for base_url in side.base_urls} for side in (old, new))
    for environment in dict.fromkeys([*before, *after]):
        yield from compare_text(
            name, f"called in {environment} at", before.get(environment), after.get(environment), path=path
        )


def _assess_operations(
    old: Sequence[Operation], new: Sequence[Operation], name: str, path: str
) -> Iterator[Consequence]:
    matched, added, removed = partition(old, new)
    if added:
        yield Consequence(name, f"can now be called: {format_names(map(_format_call, added))}", path=path)
    if removed:
        yield Consequence(
            name, f"can no longer be called: {format_names(map(_format_call, removed))}", verdict="worse", path=path
        )
    changed = [
        (_format_call(old_call), _format_call(new_call), path + step)
        for old_call, new_call, step in matched
        if _is_called_differently(old_call, new_call)
    ]
    if len(changed) > MAX_NAMED:
        before, after, _ = changed[0]
        what = f"{len(changed):,} operations are called differently, such as"
        yield Consequence(name, what, before, after, verdict="worse", path=path)
    else:
        for before, after, operation_path in changed:
            yield Consequence(name, "called as", before, after, verdict="worse", path=operation_path)


def _is_called_differently(old: Operation, new: Operation) -> bool:
    """Stating a GraphQL operation's type and real name changes no call."""
    if old.graphql_title and new.graphql_title and old.graphql_title != new.graphql_title:
        return True
    return _format_route(old) != _format_route(new)


def _format_call(operation: Operation) -> str:
    if operation.graphql_title and not operation.path:
        return operation.graphql_title
    return _format_route(operation)


def _format_route(operation: Operation) -> str:
    return " ".join(filter(None, (operation.method, operation.path))) or operation.name or "an unnamed operation"


def _assess_error_actions(
    old: Sequence[ErrorRow], new: Sequence[ErrorRow], name: str, path: str
) -> Iterator[Consequence]:
    """Compare the consumer's action for each status, so splitting, joining or reordering rows makes no difference."""
    if old == new:
        return
    before, after = _map_actions_by_status(old), _map_actions_by_status(new)
    changed: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for status in sorted(before.keys() | after.keys()):
        old_action, new_action = before.get(status, ""), after.get(status, "")
        if old_action != new_action:
            changed[old_action, new_action].append(status)
    for (old_action, new_action), statuses in changed.items():
        yield from compare_choice(
            name,
            f"on {_format_statuses(statuses)} the consumer will",
            old_action or None,
            new_action or None,
            path=path,
        )


def _map_actions_by_status(rows: Sequence[ErrorRow]) -> dict[str, str]:
    """Map each status in the rows to its action. Exact rows take precedence over ranges, and earlier rows over later
    ones.
    """
    actions: dict[str, str] = {}
    for row in sorted(rows, key=lambda error_row: len(_expand_statuses(error_row.status or "")) > 1):
        for status in _expand_statuses(row.status or ""):
            actions.setdefault(status, row.action or "")
    return actions


def _expand_statuses(text: str) -> list[str]:
    if text.endswith("xx"):
        return [f"{text[0]}{rest:02}" for rest in range(100)]
    low, _, high = text.partition("-")
    if high and low.isdigit():
        return [str(status) for status in range(int(low), int(high) + 1)]
    return [status for status in text.split("/") if status]


def _format_statuses(statuses: Sequence[str]) -> str:
    """Format statuses as `429, 500-503, 5xx`, joining consecutive ones."""
    runs: list[list[str]] = []
    for status in statuses:
        follows = runs and status.isdigit() and runs[-1][-1].isdigit() and int(status) == int(runs[-1][-1]) + 1
        if follows:
            runs[-1].append(status)
        else:
            runs.append([status])
    return format_names(_format_run(run) for run in runs)


def _format_run(run: Sequence[str]) -> str:
    if len(run) == 100 and run[0].endswith("00"):
        return f"{run[0][0]}xx"
    return run[0] if len(run) == 1 else f"{run[0]}–{run[-1]}"
