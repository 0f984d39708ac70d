"""Computes the effects of a changed policy: duration, load, retries, circuit breaker and limits."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from operator import attrgetter

from ..record.contracts import Contract
from ..record.durations import format_ms, format_seconds
from ..record.operation_policies import format_pattern, list_ordinary_operations, list_own_policies, narrow_to_operation
from ..record.policy import LIMITS_BY_ACTION, OperationPolicy, Policy
from ..record.repeats import UNSAFE_METHODS, build_call, is_repeated
from ..record.retried_failures import find_retried, name_statuses
from ..streams import has_only_streams
from .consequence import (
    Consequence,
    Verdict,
    compare_choice,
    compare_problem,
    compare_quantity,
    format_integer,
    format_number,
)
from .worst_cases import compute_first_failure_ms, compute_opens_after_ms

Calculation = Callable[[Contract, Policy], float | None]
Formatter = Callable[[float], str]


@dataclass(frozen=True, slots=True)
class Measure:
    """A number in a policy: its name, its field, and whether a higher value is better."""

    what: str
    at: str
    """The field or block below the policy, such as `timeouts.total_ms`."""
    show: Formatter
    more_is: Verdict = "neutral"
    """How an increase is rated."""
    works_out: Calculation | None = None
    """Computes the number from several fields. By default it is the value of the field."""

    def compute(self, side: Side) -> float | None:
        """Return the number for a side's policy, or None if too little is stated."""
        if self.works_out:
            return self.works_out(side.contract, side.policy)
        value: int | None = attrgetter(self.at)(side.policy)
        return value


def _format_percent(number: float) -> str:
    return f"{format_integer(number)} %"


def _compute_peak_load(policy: Policy) -> int | None:
    allowed = policy.rate_limit.requests_per_minute
    attempts = policy.retry.attempts
    return None if allowed is None or attempts is None else allowed * attempts


def _compute_worst_case(contract: Contract, policy: Policy) -> float | None:
    """Return the longest duration of a call. None for WebSockets and streams, which stay open."""
    if contract.traits.operation == "frame" or has_only_streams(contract):
        return None
    return policy.compute_longest_ms()


KEY_MEASURES = (
    Measure("worst-case time per call", "retry", format_ms, "worse", _compute_worst_case),
    Measure("maximum attempts per call", "retry", format_integer, "worse", lambda _, policy: policy.retry.attempts),
)
MEASURES = (
    *KEY_MEASURES,
    Measure(
        "without an answer, the first attempt fails after at most",
        "retry",
        format_ms,
        "worse",
        lambda _, policy: compute_first_failure_ms(policy),
    ),
    Measure("time limit for the whole call", "timeouts.total_ms", format_ms),
    Measure("time limit for the first byte", "timeouts.read_ms", format_ms),
    Measure("time limit for connecting", "timeouts.connect_ms", format_ms),
    Measure(
        "when every call fails, the breaker opens after",
        "circuit_breaker",
        format_ms,
        "neutral",
        lambda contract, policy: compute_opens_after_ms(policy, contract.expected_requests_per_minute),
    ),
    Measure("failures in a row that open the breaker", "circuit_breaker.consecutive_failures", format_integer),
    Measure("a call is slow after", "circuit_breaker.slow_call_threshold_ms", format_ms),
    Measure("slow calls that open the breaker", "circuit_breaker.slow_calls_percent", _format_percent),
    Measure("the breaker stays open for", "circuit_breaker.open_seconds", format_seconds),
    Measure("trial calls before the breaker closes", "circuit_breaker.half_open_calls", format_integer),
    Measure("the alert on an open breaker fires after", "circuit_breaker.alert_after_seconds", format_seconds),
    Measure("calls allowed per minute", "rate_limit.requests_per_minute", format_integer),
    Measure("calls allowed in one second", "rate_limit.burst_per_second", format_integer),
    Measure("calls allowed per day", "rate_limit.daily_quota", format_integer),
    Measure("concurrent calls per instance", "rate_limit.max_concurrent_calls", format_integer),
    Measure("retries allowed as a share of calls", "retry_budget.share_percent", _format_percent),
    Measure("retries always allowed in 10 seconds", "retry_budget.minimum_retries", format_integer),
    Measure("calls the provider accepts per minute", "rate_limit.provider_requests_per_minute", format_integer),
    Measure(
        "requests per minute at worst",
        "rate_limit",
        format_integer,
        "worse",
        lambda _, policy: _compute_peak_load(policy),
    ),
)
_LIMITS = {
    "requests_per_minute_action": "action at the limit per minute",
    "burst_action": "action at the burst limit",
    "daily_action": "action at the daily quota",
    "quota_time_zone": "time zone of the daily quota",
    "shared_by_instances": "all instances share the limits",
}


@dataclass(frozen=True, slots=True)
class Side:
    """One record's version of a contract in one environment, with the agreed latency."""

    contract: Contract
    policy: Policy
    promised_ms: int | None

    def for_environment(self, environment: str) -> Side:
        return replace(self, policy=self.contract.policy.for_environment(environment))

    def get_operation_policy(self, name: str) -> OperationPolicy:
        policies = (overrides for overrides in self.policy.operations if overrides.operation == name)
        return next(policies, OperationPolicy(operation=name))

    def for_operation(self, name: str) -> Side:
        contract = narrow_to_operation(self.contract, self.get_operation_policy(name))
        return replace(self, contract=contract, policy=contract.policy)

    @property
    def retries_unsafely(self) -> bool:
        """Whether a write is retried that may have succeeded, and the provider can't detect the duplicate."""
        retry, contract = self.policy.retry, self.contract
        if contract.ignores_paths_and_keys:
            return False
        if contract.idempotency_header or not (retry.max_retries and find_retried(contract, retry).may_follow_work):
            return False
        writes = [operation for operation in list_ordinary_operations(contract) if operation.method in UNSAFE_METHODS]
        return any(is_repeated(build_call(contract, write)) for write in writes)

    @property
    def overloads(self) -> bool:
        """Whether the rate limit, with all retries, is more than the provider accepts."""
        load = _compute_peak_load(self.policy)
        accepted = self.policy.rate_limit.provider_requests_per_minute
        return load is not None and accepted is not None and load > accepted

    @property
    def gives_up_early(self) -> bool:
        """Whether an attempt or the whole call times out before the agreed p99 latency."""
        timeout_ms = compute_first_failure_ms(self.policy)
        return self.promised_ms is not None and timeout_ms is not None and timeout_ms < self.promised_ms


UNSAFE = "retries now include writes without an idempotency key"


def assess_new_contract(side: Side, name: str, path: str) -> Iterator[Consequence]:
    """Yield the most important properties of a new contract."""
    for measure in KEY_MEASURES:
        value = measure.compute(side)
        if value is not None:
            yield Consequence(name, measure.what, after=measure.show(value), path=f"{path}.policy.{measure.at}")
    if side.retries_unsafely:
        yield Consequence(name, UNSAFE, verdict="worse", path=f"{path}.policy.retry")


def assess_policy(old: Side, new: Side, name: str, path: str) -> Iterator[Consequence]:
    """Yield the effects for all environments, then for each environment with different ones."""
    sides = {
        environment: (old.for_environment(environment), new.for_environment(environment))
        for environment in _list_environments(old, new)
    }
    for measure in MEASURES:
        values = {
            environment: (measure.compute(before), measure.compute(after))
            for environment, (before, after) in sides.items()
        }
        for environment, consequence in _assess_measure(measure, values, name, f"{path}.policy.{measure.at}"):
            yield replace(consequence, qualifier=_qualify(measure, sides[environment][1].policy))
    everywhere = list(_assess_behavior(*sides[""], f"{path}.policy"))
    for environment, (old_side, new_side) in sides.items():
        for consequence in _assess_behavior(old_side, new_side, f"{path}.policy"):
            if environment == "" or consequence not in everywhere:
                yield replace(consequence, about=_format_subject(name, environment))
    choices = old.contract.ignores_paths_and_keys, new.contract.ignores_paths_and_keys
    yield from compare_choice(
        name, "mutations are never retried, even with a key", *choices, path=f"{path}.retries_only_queries"
    )
    for names in _pair_operations(old, new):
        yield from _assess_operation(old, new, names, f"{name}, {names[1]}", f"{path}.policy.operations")


def _pair_operations(old: Side, new: Side) -> list[tuple[str, str]]:
    """Return the old and the new name of each operation with a policy. Clients find one by its method and path."""
    if not old.policy.operations and not new.policy.operations:
        return []
    old_names, new_names = _index_names(old.contract), _index_names(new.contract)
    renamed = {name: new_names[route] for route, name in old_names.items() if route in new_names}
    former = {new_name: old_name for old_name, new_name in renamed.items()}
    pairs = [(name, renamed.get(name, name)) for own in old.policy.operations if (name := own.operation)]
    pairs += [(former.get(name, name), name) for own in new.policy.operations if (name := own.operation)]
    return list(dict.fromkeys(pairs))


def _index_names(contract: Contract) -> dict[tuple[str | None, str], str]:
    if contract.ignores_paths_and_keys:
        return {}  # all operations have one path
    with_policy = [operation for operation, _ in list_own_policies(contract)]
    names: dict[tuple[str | None, str], str] = {}
    for operation in (*with_policy, *list_ordinary_operations(contract)):
        if operation.name and operation.path:
            names.setdefault((operation.method, format_pattern(operation)), operation.name)
    return names


def _assess_operation(old: Side, new: Side, names: tuple[str, str], about: str, path: str) -> Iterator[Consequence]:
    """Yield the effects on one operation that differ from those on its contract."""
    old_name, new_name = names
    before, after = old.for_operation(old_name), new.for_operation(new_name)
    for measure in MEASURES:
        values = (measure.compute(before), measure.compute(after))
        if values != (measure.compute(old), measure.compute(new)):
            yield from compare_quantity(
                about, measure.what, *values, formatter=measure.show, path=path, if_higher=measure.more_is
            )
    common = list(_assess_behavior(old, new, path))
    for consequence in _assess_behavior(before, after, path):
        if consequence not in common:
            yield replace(consequence, about=about, path=path)
    flags = (old.get_operation_policy(old_name).idempotent, new.get_operation_policy(new_name).idempotent)
    yield from compare_choice(about, "may be repeated without a key", *flags, path=path)


def _list_environments(old: Side, new: Side) -> list[str]:
    """Return "" for the values that apply everywhere, and then the environments with values of their own."""
    names = [overrides.environment for side in (old, new) for overrides in side.contract.policy.environments]
    return ["", *dict.fromkeys(filter(None, names))]


def _format_subject(name: str, environment: str) -> str:
    return f"{name} in {environment}" if environment else name


Values = tuple[float | None, float | None]


def _qualify(measure: Measure, policy: Policy) -> str:
    """Say whose calls a limit counts."""
    part, _, field = measure.at.partition(".")
    if part == "rate_limit" and not field:
        return "if a proxy retries"
    if field not in LIMITS_BY_ACTION.values():
        return ""
    if policy.rate_limit.shared_by_instances:
        return "for all instances together"
    return "for each process since its start" if field == "daily_quota" else "for each process"


def _assess_measure(
    measure: Measure, values: dict[str, Values], name: str, path: str
) -> Iterator[tuple[str, Consequence]]:
    """Yield each effect with its environment."""
    common = values[""]
    for environment, (old, new) in values.items():
        about = _format_subject(name, environment)
        if environment and (old, new) == common:
            continue
        if old == new and new is not None and common[0] != common[1]:
            after = f"{format_number(new, measure.show)} as before"
            yield environment, Consequence(about, measure.what, after=after, path=path)
        for consequence in compare_quantity(
            about, measure.what, old, new, formatter=measure.show, path=path, if_higher=measure.more_is
        ):
            yield environment, consequence


# --- what is no number ------------------------------------------------------------------------------------------------


def _assess_behavior(old: Side, new: Side, path: str) -> Iterator[Consequence]:
    yield from compare_problem(
        (old.retries_unsafely, new.retries_unsafely),
        UNSAFE,
        "retries no longer include writes without an idempotency key",
        f"{path}.retry",
    )
    yield from compare_problem(
        (old.overloads, new.overloads),
        "limit and retries together may now exceed what the provider accepts",
        "limit and retries together no longer exceed what the provider accepts",
        f"{path}.rate_limit",
    )
    yield from compare_problem(
        (old.gives_up_early, new.gives_up_early),
        "calls within the promised p99 may now time out",
        "calls within the promised p99 no longer time out",
        f"{path}.timeouts",
    )
    yield from _assess_retries(old, new, f"{path}.retry")
    for field, what in _LIMITS.items():
        before, after = getattr(old.policy.rate_limit, field), getattr(new.policy.rate_limit, field)
        yield from compare_choice("", what, before, after, path=f"{path}.rate_limit.{field}")


def _assess_retries(old: Side, new: Side, retry_path: str) -> Iterator[Consequence]:
    before, after = (find_retried(side.contract, side.policy.retry).statuses for side in (old, new))
    for what, statuses in (("now tried again after", after - before), ("no longer tried again after", before - after)):
        if new.policy.retry.max_retries and (names := name_statuses(new.contract, statuses)):
            yield Consequence("", f"{what} {', '.join(names)}", path=f"{retry_path}.retry_on_statuses")
    flags = old.policy.retry.retry_on_network_errors, new.policy.retry.retry_on_network_errors
    path = f"{retry_path}.retry_on_network_errors"
    yield from compare_choice("", "tried again after network errors", *flags, path=path)
