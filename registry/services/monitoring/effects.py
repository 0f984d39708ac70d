"""What an action in an outage will do to the calls that SDKs report, and what it did."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from django.utils import timezone

from registry.design.quantities.plurals import format_count
from registry.models import Release
from registry.models.live.instances import REPORT_EVERY_SECONDS
from registry.telemetry.current import FEW_CALLS, WINDOW_S
from registry.telemetry.reported import Minute, read_minutes

ACTIONS = (Release.Kind.OVERRIDDEN, Release.Kind.OVERRIDE_ENDED, Release.Kind.ROLLED_BACK)
COMPARED_FOR = timedelta(hours=1)


@dataclass(slots=True)
class Rates:
    """The latest calls, in a minute."""

    calls: float = 0
    successes: float = 0
    retries: float = 0

    @property
    def breaker_effect(self) -> str:
        if not self.calls:
            return "All calls will fail at once, also those that would succeed."
        if not self.successes:
            return "No call succeeds now. All will fail at once, even after the provider has recovered."
        if self.successes < 2:
            return "The few calls that succeed now will fail too."
        return f"The {self.successes:,.0f} calls a minute that succeed now will fail too."

    @property
    def retry_effect(self) -> str:
        relief = "Each call makes one attempt."
        if round(self.retries):
            relief = f"The provider is spared {format_count(round(self.retries), 'request')} a minute."
        return f"{relief} Calls that need a retry will fail."


def measure_rates(minutes: Sequence[Minute]) -> Rates:
    """The outcomes are those of the newest calls, because an action may have changed them."""
    now_s = timezone.now().timestamp()
    recent = [minute for minute in minutes if minute.attempted and minute.starts_s > now_s - WINDOW_S]
    if not recent:
        return Rates()
    calls = successes = retries = 0
    for minute in recent[:2]:
        if calls < FEW_CALLS:
            calls += minute.attempted
            successes += minute.attempted - minute.failed
            retries += minute.retries
    load = _measure_load(recent, now_s)
    return Rates(load, load * successes / calls, load * retries / calls)


def _measure_load(minutes: Sequence[Minute], now_s: float) -> float:
    """Use the last minute with calls that is over, and the quiet ones after it."""
    for minute in minutes:
        if whole_minutes := max((now_s - minute.starts_s) // 60, 0):
            return minute.attempted / whole_minutes
    return minutes[0].attempted


def describe_result(release: Release | None, minutes: Sequence[Minute]) -> str:
    """Compare the calls before and since a recent action. Minutes that may have calls of both count for neither."""
    if not minutes or not release or release.kind not in ACTIONS or release.released_at < timezone.now() - COMPARED_FOR:
        return ""
    at_s = release.released_at.timestamp()
    before = [minute for minute in minutes if at_s - 120 < minute.starts_s <= at_s - 60]
    since = [minute for minute in minutes if minute.starts_s >= at_s + REPORT_EVERY_SECONDS]
    sentences = [f"{release.get_kind_display()} at {release.released_at:%H:%M} UTC."]
    if before:
        sentences.append(f"The minute before: {read_minutes(before).sentence}.")
    if since:
        sentences.append(f"Since: {read_minutes(since).sentence}.")
    else:
        sentences.append("Since: no figure yet.")
    return " ".join(sentences)
