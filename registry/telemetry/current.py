"""The one current reading of a contract in an environment, and its words. Every page and check uses it (ADR 69)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, fields, replace
from datetime import UTC, datetime
from enum import StrEnum
from typing import Any

from registry.design.phrases import format_count, join_words

from .expired_timeouts import Timeout, describe_timeouts
from .summary import NEAR_TIMEOUT
from .wording import format_rough, format_rough_ms

WINDOW_S = 300
FAILING_SHARE = 0.05
"""From this share of failed calls, a contract has more failures than usual."""
BROKEN_SHARE = 0.1
"""From this share of failed calls, a contract is broken, unless it has recovered since."""
REFUSED_SHARE = 0.9
MIN_FAILURES = 5
MIN_EVIDENCE = 3
"""The number of calls that rules out chance, whether they came in a row, or were expected and didn't come."""
FEW_CALLS = 50
"""Fewer calls are counted out instead of given as a percentage."""
JUST_VANISHED_S = 3_600
LONG_WAIT_MS = 200
SDK = "SDK reports"


class Proof(StrEnum):
    """Whether calls work."""

    WORKS = "works"
    FAILS = "fails"
    NOT_PROVEN = "not_proven"


class Doubt(StrEnum):
    """Why it isn't known how the calls went."""

    LOST = "lost"
    NAMELESS = "nameless"
    LABELS = "labels"
    UNUSABLE = "unusable"
    VANISHED = "vanished"
    UNREAD = "unread"
    SAMPLED = "sampled"
    CANCELLED = "cancelled"


_REASONS: dict[str, str] = {
    Doubt.LOST: "Its calls have stopped, while calls of the same consumer fail without a provider's name.",
    Doubt.NAMELESS: "Calls of the same consumer failed without a provider's name, and may belong here.",
    Doubt.LABELS: "The metrics have no known label that says whether the calls succeeded.",
    Doubt.UNUSABLE: "The metrics have values such as NaN.",
    Doubt.VANISHED: "The consumer's metrics have vanished.",
    Doubt.UNREAD: "The telemetry server isn't being read.",
    Doubt.SAMPLED: "Some or all of its calls only show in sampled traces, or as connections.",
    Doubt.CANCELLED: "The consumer ends its calls before the signed timeout, and none has succeeded lately.",
}


def is_failing_share(failed: float, calls: float) -> bool:
    return failed > 0 and failed >= FAILING_SHARE * calls


def are_refused(refused: int, calls: int) -> bool:
    return refused >= max(MIN_EVIDENCE, REFUSED_SHARE * calls)


def lack_successes(succeeded: int, answered: int) -> bool:
    return succeeded <= 0 and answered >= MIN_FAILURES


@dataclass(slots=True)
class Reading:
    """The calls of about five minutes. Times are Unix times."""

    starts_s: float = 0
    ends_s: float = 0
    calls: int = 0
    failed: int = 0
    good_streak: int = 0
    """The calls since the last minute with many failures."""
    failing_since_s: float = 0
    cause: str = ""
    """How most of the latest failures came about: error, cut_off, unanswered, rejected or credentials.

    `cut_off` means that the caller's timeout ended them.
    """
    status: str = ""
    """The status of most failures, if telemetry names one."""
    wait_ms: float = 0
    """How long the calls without an answer took on average, or 0."""
    doubt: str = ""
    """A `Doubt`, or ""."""
    source: str = ""
    pair: str = ""
    """A key that is equal for contracts whose calls can't be told apart."""
    contract: str = ""
    environment_id: int = 0
    open_breakers: int = 0
    idle_breakers: int = 0
    """Those that are half open while no call fails, so that they only wait for the next call."""
    breakers: int = 0
    """How many circuit breakers are reported, in any state."""
    rejected: int = 0
    """The failed calls that the caller's own breaker or limits didn't send."""
    is_partial: bool = False
    """Whether it is from a few SDKs whose calls fail, while telemetry counts most of the calls."""
    refused: int | None = None
    """The calls answered with 401, 403 or 429, which are not among the failed ones. None if nothing counts them."""
    is_refused: bool = False
    """Whether that is nearly all of the latest calls."""
    not_found: int | None = None
    """The calls answered with 404, which are not among the failed ones. None if nothing counts them."""
    declined: int | None = None
    """The other calls that neither failed nor succeeded, such as those with 400. None if nothing counts successes."""
    lacks_successes: bool = False
    """Whether none of the latest calls succeeded. Some misses are usual, such as lookups of what may not exist."""
    credential_failures: int = 0
    """The failed calls that weren't sent, because the caller couldn't get its own credentials."""
    signed_percent: float | None = None
    """The error rate of the served version. Only loaded while calls fail."""

    @classmethod
    def parse(cls, stored: Mapping[str, Any]) -> Reading:
        """Read what `serialize` returned, also in another release."""
        return cls(**{name: stored[name] for name in stored.keys() & _DEFAULTS.keys()})

    def serialize(self) -> dict[str, Any]:
        return {name: getattr(self, name) for name, default in _DEFAULTS.items() if getattr(self, name) != default}

    def exceeds(self, allowed_percent: float) -> bool:
        return self.has_enough_failures and 100 * self.share > allowed_percent

    @property
    def is_above_signed_level(self) -> bool:
        return self.signed_percent is not None and self.exceeds(self.signed_percent)

    @property
    def starts_at(self) -> datetime:
        return datetime.fromtimestamp(self.starts_s, UTC)

    @property
    def ends_at(self) -> datetime:
        return datetime.fromtimestamp(self.ends_s, UTC)

    @property
    def share(self) -> float:
        return self.failed / self.calls if self.calls else 0

    @property
    def succeeded(self) -> int:
        """Where successes aren't counted, this is every call that is not known to be something else."""
        return max(0, self.calls - self.failed - (self.refused or 0) - (self.not_found or 0) - (self.declined or 0))

    @property
    def error_percent(self) -> float:
        return 100 * self.failed / self.calls if self.calls else 0

    @property
    def success_percent(self) -> float:
        return 100 * self.succeeded / self.calls if self.calls else 0

    @property
    def calls_per_minute(self) -> float:
        return 60 * self.calls / max(self.ends_s - self.starts_s, 60)

    @property
    def has_enough_failures(self) -> bool:
        """Whether too many calls failed to put it down to chance."""
        return self.failed >= MIN_FAILURES or (self.failed >= MIN_EVIDENCE and self.failed == self.calls)

    @property
    def has_recovered(self) -> bool:
        """Whether so many calls in a row succeeded that several would have failed at the earlier error rate."""
        earlier_calls = self.calls - self.good_streak
        return earlier_calls <= 0 or self.good_streak * self.failed / earlier_calls >= MIN_EVIDENCE

    @property
    def has_many_failures(self) -> bool:
        return self.has_enough_failures and self.share >= FAILING_SHARE

    @property
    def lacks_credentials(self) -> bool:
        """Whether the calls fail in the caller, so that they say nothing against the provider."""
        return self.cause == "credentials" and self.has_many_failures and not self.is_refused

    @property
    def is_broken(self) -> bool:
        return self.open_breakers > 0 or self.has_broken_calls

    @property
    def has_broken_calls(self) -> bool:
        if self.is_refused or self.doubt == Doubt.LOST:
            return True
        return self.has_enough_failures and self.share >= BROKEN_SHARE and not self.has_recovered

    @property
    def has_too_high_share(self) -> bool:
        """Whether more calls fail than is signed or usual, however few they are."""
        if self.signed_percent is None:
            return is_failing_share(self.failed, self.calls)
        return 100 * self.share > self.signed_percent

    @property
    def proof(self) -> Proof:
        """Whether the calls work, which needs successes. Two failures in three calls are no problem, but no proof."""
        if self.has_broken_calls or self.lacks_successes or (self.has_too_high_share and self.has_enough_failures):
            return Proof.FAILS
        if self.doubt or self.has_too_high_share or is_failing_share(self.refused or 0, self.calls):
            return Proof.NOT_PROVEN
        # Lookups may nearly always miss. If most requests are declined, something else is wrong.
        return Proof.WORKS if self.succeeded > (self.declined or 0) else Proof.NOT_PROVEN

    @property
    def works(self) -> bool:
        """Whether pages may say that the calls work, which also needs counts of their statuses.

        If only failures are counted, a provider that has lost its route looks like one that works.
        """
        has_statuses = self.declined is not None or (self.refused is not None and self.not_found is not None)
        return self.proof == Proof.WORKS and has_statuses

    @property
    def is_failing(self) -> bool:
        """Whether it is broken, was a moment ago, or has more failures than usual."""
        return self.is_broken or self.has_many_failures

    @property
    def is_known(self) -> bool:
        """Whether the reading can be relied on. A doubt rules out success, but doesn't cancel many counted failures."""
        return not self.doubt or self.has_many_failures

    @property
    def may_miss_failures(self) -> bool:
        return self.doubt in (Doubt.NAMELESS, Doubt.LABELS)

    @property
    def rank(self) -> tuple[bool, bool, bool, bool, int]:
        """A sort key that is higher for a worse reading."""
        return self.is_broken, self.is_failing, self.lacks_successes, not self.is_known, self.failed

    @property
    def reason(self) -> str:
        return _REASONS.get(self.doubt, "")

    @property
    def figure(self) -> str:
        if not self.is_known:
            return "Not known"
        if not self.calls:
            return "No calls"
        prefix = "At least " if self.may_miss_failures else ""
        if self.calls < FEW_CALLS:
            return f"{prefix}{self.failed} of {self.calls}"
        if self.failed == self.calls:
            return "100 %"
        return f"{prefix}{format_rough(min(100 * self.share, 99))} %"

    @property
    def label(self) -> str:
        """A short text for badges and diagrams."""
        if self.doubt == Doubt.LOST:
            return "Not reached"
        if self.is_refused:
            return "Calls refused"
        if self.lacks_successes:
            return "Calls declined" if self.declined else "Calls not found"
        if self.lacks_credentials:
            return "No credentials"
        if self.open_breakers and not self.has_many_failures:
            return "Breaker open"
        if self.is_known and self.calls:
            return f"{self.figure} failed"
        return self.figure

    @property
    def sentence(self) -> str:
        if self.is_refused:
            return f"{self.refused:,} of {format_count(self.calls, 'call')} were refused"
        if self.lacks_successes and (self.declined or self.refused):
            return f"{self.calls - self.succeeded:,} of {format_count(self.calls, 'call')} didn't succeed"
        if self.lacks_successes:
            return f"{self.not_found:,} of {format_count(self.calls, 'call')} got 404"
        if not self.is_known:
            return "It isn't known how many calls failed"
        # Calls that an open breaker rejects may not be counted, so 0 % would be untrue.
        if self.open_breakers and not self.failed:
            return "Calls are held back"
        if not self.calls:
            return "No calls"
        if self.may_miss_failures:
            return f"At least {self.failed:,} calls failed"
        if self.calls < FEW_CALLS:
            return f"{self.figure} {'call' if self.calls == 1 else 'calls'} failed{self._credentials_suffix}"
        return f"{self.figure} of {format_count(self.calls, 'call')} failed{self._credentials_suffix}"

    @property
    def _credentials_suffix(self) -> str:
        if not self.credential_failures:
            return ""
        if self.credential_failures == self.failed:
            return " for lack of credentials"
        return f" ({self.credential_failures:,} for lack of credentials)"

    @property
    def period(self) -> str:
        return f"from {self.starts_at:%H:%M:%S} to {self.ends_at:%H:%M:%S} UTC"

    def describe_in(self, environment_name: str) -> str:
        if not self.is_known:
            return f"Not known for {self.contract} in {environment_name}. {self.reason}"
        day = "" if self.ends_at.date() == datetime.now(UTC).date() else f" on {self.ends_at:%-d %B}"
        text = f"{self.source}: {self.sentence} in {environment_name}{day} {self.period}."
        counts = {"got 404": self.not_found, "were refused": self.refused, "were declined": self.declined}
        others = [f"{count:,} {words}" for words, count in counts.items() if count]
        if others and not self.lacks_successes and not self.is_refused:
            text += f" {self.succeeded:,} succeeded, and {join_words(others)}."
        return f"{text} {self.reason}".strip()

    def may_hide_outage(self, now_s: float) -> bool:
        """Whether the doubt is of a kind that an outage could cause or hide.

        A job's metrics vanish whenever it ends, so that is only suspicious for a while.
        """
        if self.doubt == Doubt.VANISHED:
            return self.ends_s > now_s - JUST_VANISHED_S
        return self.doubt not in ("", Doubt.SAMPLED)

    def drop_counts(self, doubt: Doubt) -> Reading:
        counts: dict[str, Any] = {"calls": 0, "failed": 0, "refused": None, "not_found": None, "declined": None}
        return replace(self, **counts, is_refused=False, lacks_successes=False, doubt=doubt)

    def find_timeout(self, timeouts_ms: Mapping[str, int]) -> str:
        """Return the name of the timeout that fits the observed wait, or ""."""
        names = [name for name, ms in timeouts_ms.items() if NEAR_TIMEOUT <= self.wait_ms / ms <= 1 / NEAR_TIMEOUT]
        return min(names, key=lambda name: abs(timeouts_ms[name] - self.wait_ms), default="")

    def describe_cause(self, timeouts_ms: Mapping[str, int]) -> str:
        if not self.is_known:
            return self.reason
        if self.is_refused:
            return "The service returned 401, 403 or 429. Check the credential and the quota."
        if self.lacks_credentials:
            return "The caller gets no credentials to send. Check its token endpoint and its secret."
        if name := self.find_timeout(timeouts_ms):
            return describe_timeouts([Timeout(timeouts_ms[name], name)])
        if self.wait_ms >= LONG_WAIT_MS:
            return f"Calls end without an answer after about {format_rough_ms(self.wait_ms)}."
        if self.cause == "error" and self.status:
            return f"The service returned status {self.status}."
        sentences = {
            "cut_off": "Calls hit the caller's timeout.",
            "unanswered": "The service couldn't be reached.",
            "error": "The service returned errors, or couldn't be reached.",
        }
        if self.cause in sentences:
            return sentences[self.cause]
        return f"The caller's {'breaker rejects' if self.open_breakers else 'breaker or limits reject'} the calls."


_DEFAULTS = {field.name: field.default for field in fields(Reading)}


def choose_source(reported: Reading, observed: Reading | None, retries: int) -> Reading:
    """Return the SDKs' reading (`reported`), unless telemetry (`observed`) counts over twice as many calls.

    Even then, the SDKs' reading wins if it is worse. `retries` are those that the SDKs reported.
    """
    if observed is None:
        return reported
    if observed.failed and reported.cause == "error" and observed.cause in ("error", "unanswered"):
        # SDKs don't report how a call failed.
        reported = replace(reported, cause=observed.cause, status=observed.status)
    # Telemetry counts each retry as a call.
    if 2 * (reported.calls + retries) >= observed.calls:
        return reported
    # This compares `is_broken`, and then `is_failing`. Refusals don't count for the SDKs' reading here.
    if replace(reported, is_refused=False).rank[:2] > observed.rank[:2]:
        return replace(reported, is_partial=True)
    return observed


def add_up(readings: Sequence[Reading]) -> Reading:
    """Return one reading of different calls. It fails in the way of the worst one."""
    if len(readings) == 1:
        return readings[0]
    worst = max(readings, key=lambda reading: (reading.is_broken, reading.failed, reading.calls))
    total = replace(
        worst,
        calls=sum(reading.calls for reading in readings),
        failed=sum(reading.failed for reading in readings),
        rejected=sum(reading.rejected for reading in readings),
        credential_failures=sum(reading.credential_failures for reading in readings),
        refused=sum(reading.refused or 0 for reading in readings) or worst.refused,
        not_found=sum(reading.not_found or 0 for reading in readings) or worst.not_found,
        declined=sum(reading.declined or 0 for reading in readings) or worst.declined,
        lacks_successes=worst.lacks_successes and all(reading.lacks_successes for reading in readings if reading.calls),
        doubt=worst.doubt or max(reading.doubt for reading in readings),
        open_breakers=sum(reading.open_breakers for reading in readings),
        breakers=sum(reading.breakers for reading in readings),
    )
    total.good_streak = total.calls if worst.has_recovered else 0
    return total
