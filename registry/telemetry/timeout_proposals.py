"""Proposes a timeout that would have failed no successful call, in any environment that would get it."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from registry.design.phrases import format_count, join_words
from registry.design.record.policy import DAY_MS, Policy

from .counted_calls import CountedCalls
from .differences import TIMEOUTS
from .estimates import format_setting
from .proposals import MIN_CALLS, MIN_TIMEOUT_MS, round_up
from .wording import format_period

Setting = tuple[str, str]
"""The part of a policy and the name of the field."""
TOTAL, READ, ATTEMPT = ("timeouts", "total_ms"), ("timeouts", "read_ms"), ("retry", "attempt_timeout_ms")
HEADROOM = 1.5
DAY_S = 86_400


@dataclass(frozen=True, slots=True)
class Proposal:
    setting: Setting
    timeout_ms: int | None
    reason: str
    """What the value rests on, or why there is none."""

    @property
    def text(self) -> str:
        return format_setting(self.timeout_ms, "ms")

    @property
    def label(self) -> str:
        return f"{TIMEOUTS[self.setting]} timeout"


def get_timeout_ms(policy: Policy, setting: Setting) -> int | None:
    timeout_ms: int | None = getattr(getattr(policy, setting[0]), setting[1])
    return timeout_ms


def list_proposals(policy: Policy, measured: Sequence[CountedCalls], environments: Mapping[str, str]) -> list[Proposal]:
    """`environments` has the name of each environment by its slug. A total makes a read timeout unnecessary."""
    total = propose(policy, TOTAL, measured, environments)
    settings = [ATTEMPT] if policy.retry.max_retries else []
    if total and total.timeout_ms is None:
        settings.append(READ)
    others = (propose(policy, setting, measured, environments) for setting in settings)
    return [*filter(None, [total]), *(proposal for proposal in others if proposal and proposal.timeout_ms)]


def list_affected(policy: Policy, setting: Setting, measured: Sequence[CountedCalls]) -> list[CountedCalls]:
    """Leave out the environments that have a value of their own."""
    return [counted for counted in measured if not get_timeout_ms(policy.for_environment(counted.environment), setting)]


def propose(
    policy: Policy, setting: Setting, measured: Sequence[CountedCalls], environments: Mapping[str, str]
) -> Proposal | None:
    """Return None unless the setting is blank where calls were measured."""
    affected = list_affected(policy, setting, measured)
    if not affected:
        return None
    timed = [counted for counted in affected if counted.successful_calls and (counted.successes or counted.mixed)]
    if obstacle := _find_obstacle(setting, affected, timed):
        return Proposal(setting, None, obstacle)
    measured_ms = round_up(max(HEADROOM * max(counted.slowest_ms for counted in timed), MIN_TIMEOUT_MS), DAY_MS)
    policies = {slug: policy.for_environment(slug) for slug in environments}
    receiving = {slug: own for slug, own in policies.items() if not get_timeout_ms(own, setting)}
    timeout_ms = max(_raise_to_stated(own, setting, measured_ms) for own in (policy, *receiving.values()))
    if not all(_fits(own, setting, timeout_ms) for own in (policy, *receiving.values())):
        return Proposal(
            setting,
            None,
            "No timeout is proposed, because a long enough value would conflict with the other timeouts.",
        )
    if setting != READ and any(counted.longest_open_ms >= timeout_ms for counted in affected):
        return Proposal(
            setting, None, "No total timeout is proposed, because it would cut off responses that stay open."
        )
    unmeasured = receiving.keys() - {counted.environment for counted in timed}
    return Proposal(
        setting, timeout_ms, _describe_basis(timed, [name for slug, name in environments.items() if slug in unmeasured])
    )


def _find_obstacle(setting: Setting, affected: list[CountedCalls], timed: list[CountedCalls]) -> str:
    if not timed and any(counted.successful_calls for counted in affected):
        return "No timeout is proposed, because the durations of these calls aren't known."
    by_sdks = sum(counted.successful_calls for counted in timed if not counted.is_telemetry)
    count = max(by_sdks, sum(counted.successful_calls for counted in timed if counted.is_telemetry))
    if count < MIN_CALLS:
        return f"Too few to propose a value: {format_count(count, 'successful call')} of the {MIN_CALLS} needed."
    if unbounded := [counted.label for counted in timed if counted.slowest_ms >= DAY_MS]:
        return f"No timeout is proposed, because the slowest calls in {join_words(unbounded)} have no known duration."
    if setting != READ and any(counted.may_stop_at_headers for counted in affected):
        return "No total timeout is proposed, because some calls weren't timed to the end of their response."
    return ""


def _raise_to_stated(policy: Policy, setting: Setting, measured_ms: int) -> int:
    """Return the measured timeout, raised to cover the stated timeouts and, for a total, all attempts."""
    attempt_ms = max(measured_ms, policy.timeouts.read_ms or 0, policy.timeouts.connect_ms or 0)
    if setting != TOTAL:
        return attempt_ms
    return round_up(max(_add_attempts(policy, policy.retry.attempt_timeout_ms or attempt_ms), attempt_ms), DAY_MS)


def _fits(policy: Policy, setting: Setting, timeout_ms: int) -> bool:
    total_ms = policy.timeouts.total_ms or math.inf
    if setting == READ:
        return timeout_ms <= (policy.retry.attempt_timeout_ms or total_ms)
    return setting == TOTAL or _add_attempts(policy, timeout_ms) <= total_ms


def _add_attempts(policy: Policy, attempt_ms: int) -> int:
    return (policy.retry.attempts or 1) * attempt_ms + sum(policy.retry.waits_ms() or ())


def _describe_basis(timed: list[CountedCalls], unmeasured: list[str]) -> str:
    seconds: dict[str, float] = {}
    for counted in timed:
        seconds[counted.environment_name] = max(
            counted.last_s - counted.first_s, seconds.get(counted.environment_name, 0)
        )
    sentences = [f"No successful call took that long in {join_words(seconds)}."]
    if unmeasured:
        sentences.append(f"Not measured: {join_words(unmeasured)}.")
    if short := [f"{format_period(length_s)} in {name}" for name, length_s in seconds.items() if length_s < DAY_S]:
        sentences.append(f"Less than a day was measured: {join_words(short)}.")
    return " ".join(sentences)
