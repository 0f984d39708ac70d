"""What an action in an outage will do to the calls that SDKs report, and what it did.

Times that end in `_s` are Unix times. Lists of minutes have the newest first.
"""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta

from django.utils import timezone

from registry.design.phrases import format_count
from registry.models import Release
from registry.models.releases.instances import REPORT_EVERY_SECONDS
from registry.telemetry.current import WINDOW_S
from registry.telemetry.reported import Minute, find_failing_since, read_minutes

QUICK_EFFECTS = {
    "stop_retries": "Failed calls will not be retried, except with new credentials.",
    "open_breaker": "Every call will fail at once, without being sent.",
}
"""What the menus say of the two overrides that every outage offers."""
ACTIONS = (Release.Kind.OVERRIDDEN, Release.Kind.OVERRIDE_ENDED, Release.Kind.ROLLED_BACK)
COMPARED_FOR = timedelta(hours=1)


def describe_opening(release: Release, minutes: Sequence[Minute], *, is_open_everywhere: bool) -> str:
    """Say what forcing the breaker open will do to the calls.

    If it is open everywhere, the last minute's counts are left out: they may have successes from before it opened.
    So are counts that began before the release, which may have mended the calls.
    """
    effect = "All calls will fail at once, even when the provider works."
    if is_open_everywhere:
        return f"{effect} Every instance last reported its breaker as open already."
    newest = _find_newest(minutes)
    if newest and newest.starts_s >= release.released_at.timestamp():
        if newest.refused:
            return (
                f"{effect} Of {_describe_calls(newest)}, {newest.failed:,} failed and {newest.refused:,} were refused."
            )
        if newest.declined:
            return f"{effect} Of {_describe_calls(newest)}, {max(newest.succeeded, 0):,} succeeded."
        errorless_count = newest.attempted - newest.failed
        if newest.not_found:
            return f"{effect} Of {_describe_calls(newest)}, {newest.failed:,} failed and {newest.not_found:,} got 404."
        return f"{effect} Of {_describe_calls(newest)}, {errorless_count:,} had no error."
    return effect


def _find_newest(minutes: Sequence[Minute]) -> Minute | None:
    """Return the newest minute with calls, if it is recent.

    Earlier minutes aren't added, because the provider may have failed or recovered since.
    """
    start_s = timezone.now().timestamp() - WINDOW_S
    return next((minute for minute in minutes if minute.attempted and minute.starts_s > start_s), None)


def _describe_calls(newest: Minute) -> str:
    return f"the {format_count(newest.attempted, 'call')} reported since {_format_time(newest.starts_s)} UTC"


def _format_time(at_s: float) -> str:
    return f"{datetime.fromtimestamp(at_s, UTC):%H:%M:%S}"


def describe_result(release: Release | None, minutes: Sequence[Minute], opened_s: float) -> str:
    """Compare the calls before and since a recent action. Minutes that may have calls of both count for neither.

    `opened_s` is since when a breaker has been open, or 0.
    """
    if not minutes or not release or release.kind not in ACTIONS or release.released_at < timezone.now() - COMPARED_FOR:
        return ""
    if release.is_extension:
        return ""
    at_s = release.released_at.timestamp()
    before = [minute for minute in minutes if at_s - 120 < minute.starts_s <= at_s - 60]
    since = [minute for minute in minutes if minute.starts_s >= at_s + REPORT_EVERY_SECONDS]
    sentences = [f"{release.get_kind_display()} at {_format_time(at_s)} UTC."]
    if 0 < opened_s < at_s:
        sentences.append(f"A breaker had been open since {_format_time(opened_s)}.")
    if at_s - 120 < find_failing_since(minutes) <= at_s:
        sentences.append("The outage had only just begun, so there are no earlier figures to compare.")
    elif before:
        sentences.append(f"In the minute to {_format_time(before[0].starts_s + 60)}: {read_minutes(before).sentence}.")
    if since:
        sentences.append(f"Reported since {_format_time(since[-1].starts_s)}: {read_minutes(since).sentence}.")
    else:
        sentences.append("It is too early to see the effect.")
    return " ".join(sentences).strip()
