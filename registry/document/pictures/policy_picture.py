"""Draws the worst case of a policy: attempts and waits on one time line, up to the total timeout."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from registry.delivery.repeated_writes import has_retries
from registry.design.definitions.graphql_operations import find_graphql_operation, list_graphql_operations
from registry.design.diff.matching import match
from registry.design.diff.worst_cases import compute_first_failure_ms
from registry.design.phrases import format_count, join_words
from registry.design.record import DesignRecord, addresses, repeats
from registry.design.record.contracts import Contract, Operation
from registry.design.record.durations import format_ms
from registry.design.record.operation_policies import (
    find_operation,
    guards_unlisted_write,
    is_found_by_name,
    list_ordinary_operations,
)
from registry.design.record.policy import OperationPolicy, Policy, Retry
from registry.design.record.retried_failures import TOO_MANY_REQUESTS, find_retried
from registry.design.streams import has_only_streams, is_stream, list_streams
from registry.support.shortening import shorten

ANY_CALLS = [Operation(method=method) for method in ("GET", "PUT", "DELETE", "POST", "PATCH")]
MAX_PICTURES = 6
MARK_PERCENT = 1.2
"""The width of an attempt whose duration isn't known."""
MIN_LABELED_PERCENT = 11
"""Narrower segments have no room for their duration."""


@dataclass(frozen=True, slots=True)
class Segment:
    kind: str
    """"attempt" or "wait"."""
    start_ms: int
    length_ms: int


@dataclass(frozen=True, slots=True)
class Timeline:
    """One call in which every attempt takes as long as it may, and fails."""

    label: str
    segments: tuple[Segment, ...]
    total_timeout_ms: int | None
    sentence: str
    attempts: int = 1
    """How often the call can be sent. Attempts that fail sooner leave time for more than are drawn."""
    longest_ms: int | None = None
    """The limit for the call, also if its answer arrives slowly."""

    @property
    def length_ms(self) -> int:
        return sum(segment.length_ms for segment in self.segments)

    @property
    def has_retries(self) -> bool:
        return len(self.segments) > 1


@dataclass(frozen=True, slots=True)
class Bar:
    """A segment's place in percent of the width, as text for SVG."""

    kind: str
    x: str
    width: str
    center: str
    label: str
    """The duration, if the bar has room for it."""
    duration: str


@dataclass(frozen=True, slots=True)
class Picture:
    """The time lines of a contract and its operations, or of one before and after a change."""

    contract: str
    timelines: tuple[Timeline, ...]
    has_common_scale: bool = True

    @property
    def rows(self) -> list[tuple[Timeline, list[Bar], str]]:
        """Each time line with its bars and the place of its total timeout, if it has one.

        A single attempt only gets a bar where it is compared with retries.
        """
        is_compared = self.has_common_scale and any(timeline.has_retries for timeline in self.timelines)
        scales_ms = [max(1, timeline.length_ms, timeline.total_timeout_ms or 0) for timeline in self.timelines]
        if self.has_common_scale:
            scales_ms = [max(scales_ms)] * len(scales_ms)
        return [
            (
                timeline,
                [_build_bar(segment, scale_ms) for segment in timeline.segments if timeline.has_retries or is_compared],
                f"{100 * timeline.total_timeout_ms / scale_ms:.2f}%" if timeline.total_timeout_ms else "",
            )
            for timeline, scale_ms in zip(self.timelines, scales_ms, strict=True)
        ]


@dataclass(frozen=True, slots=True)
class _Calls:
    """Calls that the SDKs treat alike."""

    name: str
    policy: Policy
    is_repeatable: bool
    expected_per_minute: int | None = None


def draw(contract: Contract) -> Picture | None:
    """Return None if the policy says nothing about time or retries, or if no SDK applies it."""
    timelines = _build_timelines(contract, _group_ordinary_calls(contract))
    timelines += shorten(
        _build_timelines(contract, _list_own_calls(contract).values()), MAX_PICTURES, "pictures of calls"
    )
    return Picture(contract.name or "", tuple(timelines), has_common_scale=False) if timelines else None


def describe_worst_case(contract: Contract) -> str:
    """Say in a few words how often any call of the contract is sent, and how long it can take."""
    groups = []
    for calls in (*_group_ordinary_calls(contract), *_list_own_calls(contract).values()):
        retried = find_retried(contract, calls.policy.retry)
        # A call that was refused or never arrived is retried, whatever it does.
        is_retried = calls.is_repeatable or TOO_MANY_REQUESTS in retried.statuses or retried.has_network_errors
        groups.append(replace(calls, is_repeatable=is_retried))
    timelines = _build_timelines(contract, groups)
    attempts = format_count(max((timeline.attempts for timeline in timelines), default=1), "attempt")
    limits_ms = [timeline.longest_ms for timeline in timelines if timeline.longest_ms]
    if len(limits_ms) < len(groups):
        return f"{attempts}, and no total timeout is signed"
    return f"{attempts}, and {format_ms(max(limits_ms))} in all"


def draw_retries(contract: Contract) -> Picture | None:
    """Without retries, the worst case would only repeat a timeout."""
    return draw(contract) if has_retries(contract) else None


def _group_ordinary_calls(contract: Contract) -> list[_Calls]:
    """The calls without a policy of their own are one group, unless only some of their methods are repeated."""
    name = "Other operations" if contract.policy.operations else ""
    if contract.is_graphql and contract.policy.retry.max_retries:
        return _group_graphql_calls(contract)
    if contract.traits.operation == "method" and list_streams(contract):
        name = "Other unary calls" if name else "Unary calls"
    operations = [Operation(method="POST")]
    if contract.protocol == "rest":
        operations = [operation for operation in list_ordinary_operations(contract) if operation.method] or ANY_CALLS
    calls = [repeats.build_call(contract, operation) for operation in operations]
    methods = list(dict.fromkeys(call.method for call in calls))
    unsafe_methods = list(dict.fromkeys(call.method for call in calls if not repeats.is_repeated(call)))
    retry = contract.policy.retry
    if not retry.max_retries or _retries_only_refusals(contract, retry):
        unsafe_methods = []
    if len(unsafe_methods) in (0, len(methods)):
        return [_Calls(name, contract.policy, not unsafe_methods, contract.expected_requests_per_minute)]
    safe_methods = [method for method in methods if method not in unsafe_methods]
    return [
        _Calls(join_words(safe_methods), contract.policy, is_repeatable=True),
        _Calls(join_words(unsafe_methods), contract.policy, is_repeatable=False),
    ]


def _group_graphql_calls(contract: Contract) -> list[_Calls]:
    prefix = "other " if contract.policy.operations else ""
    groups = [_Calls(f"{prefix}queries".capitalize(), contract.policy, is_repeatable=True)]
    if {operation.graphql_type for operation in list_graphql_operations(contract)} != {"query"}:
        is_repeatable = repeats.is_repeated(repeats.build_call(contract, Operation()))
        groups.append(_Calls(f"{prefix}mutations".capitalize(), contract.policy, is_repeatable))
    return groups


def _list_own_calls(contract: Contract) -> dict[str, _Calls]:
    """Return the calls of each operation with a policy. The retry budget applies to all of them."""
    calls = {}
    for overrides in contract.policy.operations:
        policy = contract.policy.for_operation(overrides)
        policy = policy.model_copy(update={"retry_budget": contract.policy.retry_budget})
        operation = find_operation(contract, overrides) or Operation()
        name = label = overrides.operation or "?"
        if is_found_by_name(contract, overrides):
            operation = find_graphql_operation(contract, name) or Operation()
            label = operation.graphql_title
        elif contract.is_graphql:
            query = repeats.build_call(contract, Operation(graphql_type="query"), overrides)
            calls[f"queries to {operation.path}"] = _Calls(
                f"Queries to {operation.path}", policy, repeats.is_repeated(query)
            )
            name, label, operation = f"mutations to {operation.path}", f"Mutations to {operation.path}", Operation()
        elif guards_unlisted_write(contract, overrides):
            name, label = "unlisted writes", "Unlisted writes"
        if label and not is_stream(contract, operation):
            calls[name] = _Calls(label, policy, repeats.is_repeated(repeats.build_call(contract, operation, overrides)))
    return calls


def draw_change(old: Contract, new: Contract, labels: tuple[str, str] = ("Before", "After")) -> Picture | None:
    """Return None if the worst case of the calls without a policy of their own stays the same."""
    return _compare(new.name or "", (old, _group_ordinary_calls(old)), (new, _group_ordinary_calls(new)), labels)


def _compare(
    title: str, old: tuple[Contract, list[_Calls]], new: tuple[Contract, list[_Calls]], labels: tuple[str, str]
) -> Picture | None:
    sides = _build_timelines(*old), _build_timelines(*new)
    if [replace(timeline, label="") for timeline in sides[0]] == [replace(timeline, label="") for timeline in sides[1]]:
        return None
    timelines = []
    for label, side in zip(labels, sides, strict=True):
        for timeline in side:
            timelines.append(replace(timeline, label=f"{label}, {timeline.label}" if len(side) > 1 else label))
    return Picture(title, tuple(timelines))


def draw_changes(old: DesignRecord | None, new: DesignRecord) -> list[Picture]:
    """Return old beside new for the first contracts and operations whose worst case changes."""
    if old is None or old.contracts == new.contracts:
        return []
    pictures = []
    for new_index, old_index in sorted(match(old.contracts, new.contracts).items()):
        before, after = old.contracts[old_index], new.contracts[new_index]
        pictures.append(draw_change(before, after))
        old_calls = _list_own_calls(_add_missing_policies(before, after))
        for name, calls in _list_own_calls(after).items():
            title = f"{after.name}, {name}"
            earlier = [old_calls[name]] if name in old_calls else _group_ordinary_calls(before)
            pictures.append(_compare(title, (before, earlier), (after, [calls]), ("Before", "After")))
    return shorten(list(filter(None, pictures)), MAX_PICTURES, "pictures of calls")


def _add_missing_policies(old: Contract, new: Contract) -> Contract:
    """An operation that gets a policy had the contract's before, which is the same as an empty one."""
    old_names = {overrides.operation for overrides in old.policy.operations}
    policies = list(old.policy.operations)
    for overrides in new.policy.operations:
        if overrides.operation not in old_names:
            policies.append(OperationPolicy(operation=overrides.operation))
    contract: Contract = addresses.replace(old, "policy.operations", tuple(policies))
    return contract


def _build_timelines(contract: Contract, groups: Iterable[_Calls]) -> list[Timeline]:
    if not contract.traits.is_call or has_only_streams(contract):
        return []
    return list(filter(None, (_build_timeline(contract, calls) for calls in groups)))


def _build_timeline(contract: Contract, calls: _Calls) -> Timeline | None:
    policy = calls.policy
    attempt_ms = compute_first_failure_ms(policy)
    if attempt_ms is None and not policy.retry.max_retries:
        return None
    if reason := _explain_single_attempt(contract, calls):
        policy = addresses.replace(policy, "retry.max_retries", 0)
    waits = policy.retry.waits_ms()
    attempts, longest_ms = policy.retry.attempts or 1, policy.compute_longest_ms()
    if attempt_ms is None or (waits is None and policy.retry.max_retries):
        missing = "timeout" if attempt_ms is None else "delay between attempts"
        sentence = f"Worst case: {format_count(attempts, 'attempt')}. No {missing} is stated."
        return Timeline(calls.name, (), None, sentence + reason, attempts, longest_ms)
    segments = tuple(_iter_segments(policy, attempt_ms, waits or ()))
    drawn_attempts = sum(segment.kind == "attempt" for segment in segments)
    length_ms = sum(segment.length_ms for segment in segments)
    sentence = f"Worst case: {format_count(attempts, 'attempt')} in {format_ms(length_ms)}"
    if drawn_attempts < attempts:
        limit = format_ms(longest_ms or length_ms)
        sentence = f"Worst case: {limit}, with time for {drawn_attempts} of {attempts} attempts"
    # A read timeout doesn't end an answer that arrives slowly.
    elif longest_ms is None:
        sentence += " without an answer. A slow answer has no signed limit"
    elif longest_ms > length_ms:
        sentence += " without an answer. A slow answer can last until the total timeout"
    sentence += f".{reason or _describe_load(calls)}"
    if policy.retry.max_retries is None:
        sentence += " No retries are stated, so a service may have its own."
    return Timeline(calls.name, segments, policy.timeouts.total_ms, sentence, attempts, longest_ms)


def _explain_single_attempt(contract: Contract, calls: _Calls) -> str:
    """Say why no retry is made."""
    retry = calls.policy.retry
    if retry.max_retries == 0:
        return ""
    if retry.max_retries is None:
        return " No number of retries is stated, so the SDKs make none."
    retried = find_retried(contract, retry)
    if retried.is_empty:
        return " No kind of failure is named for retries."
    if calls.is_repeatable or _retries_only_refusals(contract, retry):
        return ""
    exceptions = []
    if TOO_MANY_REQUESTS in retried.statuses:
        exceptions.append("answers “too many requests”")
    if retried.has_network_errors:
        exceptions.append("can't be reached")
    cause = "It isn't known to be idempotent"
    if contract.idempotent_by_nature and not contract.operations:
        cause = "Only a listed operation is idempotent by its nature, and none is listed"
    if not exceptions:
        return f" {cause}, so the SDKs don't retry it."
    condition = f"only retry it if the provider {' or '.join(exceptions)}"
    return f" {cause}, so the SDKs {condition}: then up to {retry.attempts} attempts."


def _retries_only_refusals(contract: Contract, retry: Retry) -> bool:
    """Whether only 429 is retried. In that case, it doesn't matter whether a call is idempotent."""
    retried = find_retried(contract, retry)
    return not retried.is_empty and not retried.may_follow_work


def _iter_segments(policy: Policy, attempt_ms: int, waits: tuple[int, ...]) -> Iterator[Segment]:
    """A retry whose wait would end after the total timeout isn't made. A short list of waits repeats its last."""
    limit_ms = policy.timeouts.total_ms
    start_ms = 0
    for number in range(policy.retry.attempts or 1):
        if number and waits:
            wait_ms = waits[min(number, len(waits)) - 1]
            if limit_ms and start_ms + wait_ms >= limit_ms:
                return
            yield Segment("wait", start_ms, wait_ms)
            start_ms += wait_ms
        length_ms = min(attempt_ms, limit_ms - start_ms) if limit_ms else attempt_ms
        if length_ms > 0:
            yield Segment("attempt", start_ms, length_ms)
        start_ms += length_ms


def _describe_load(calls: _Calls) -> str:
    """Attempts that fail at once aren't limited by the total timeout."""
    attempts, expected = calls.policy.retry.attempts or 1, calls.expected_per_minute
    if attempts == 1:
        return ""
    if percent := calls.policy.retry_budget.share_percent:
        return f" The retry budget keeps the extra load on a failing provider to about {percent} %."
    figures = f": {expected * attempts:,} calls a minute instead of {expected:,}" if expected else ""
    return f" If every call fails immediately, the provider gets up to {attempts} times the load{figures}."


def _build_bar(segment: Segment, scale_ms: int) -> Bar:
    x, width = 100 * segment.start_ms / scale_ms, 100 * segment.length_ms / scale_ms
    duration = format_ms(segment.length_ms)
    label = duration if width >= MIN_LABELED_PERCENT else ""
    if not segment.length_ms:
        x, width = min(x, 100 - MARK_PERCENT), MARK_PERCENT
    return Bar(segment.kind, f"{x:.2f}%", f"{max(width, 0.3):.2f}%", f"{x + width / 2:.2f}%", label, duration)
