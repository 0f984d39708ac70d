"""The progress of a redrive as shown on its page: its batch, and the segments of its progress bar."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import asdict, dataclass
from typing import Any

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from registry.audit import letter_reasons
from registry.dead_letters.redrives import differences, messages, stored_selectors
from registry.dead_letters.redrives.jobs import WAVES, Progress
from registry.dead_letters.redrives.results import Result, describe_return_time
from registry.dead_letters.redrives.route import is_few
from registry.design.phrases import format_count
from registry.models import DeadLetterSource, RedriveJob
from registry.support.errors import Invalid

WIDTH, HEIGHT = 1_000, 10
RESULT_STYLES = {
    Result.PROCESSED: ("done", "met"),
    Result.STAYED_AWAY: ("skipped", "unknown"),
    Result.TAKEN: ("sending", "unknown"),
    Result.CAME_BACK: ("refused", "broken"),
    Result.NOT_KNOWN: ("uncertain", "attention"),
    Result.REOPENED: ("skipped", "unset"),
    Result.SENT: ("sending", "unknown"),
}
"""The badge and the mark of each result. Only what was processed looks like a success."""
WAVE_NAMES = ("the first message", "ten more", "the rest")


@dataclass(frozen=True, slots=True)
class Segment:
    """The number of messages in one state, and how that state is drawn."""

    state: str
    label: str
    count: int
    mark: str


def build_segments(progress: Progress) -> tuple[Segment, ...]:
    """Return the number of messages in each state, in the order of processing, with skipped ones last."""
    sent_segments = []
    for name, (_, mark) in RESULT_STYLES.items():
        sent_segments.append(Segment(name.value, name.label, getattr(progress, name), mark))
    return (
        *sent_segments,
        Segment("sending", "Sending", progress.sending, "unknown"),
        Segment("uncertain", "Uncertain", progress.uncertain, "attention"),
        Segment("refused", "Refused", progress.refused, "broken"),
        Segment("waiting", "Waiting", progress.waiting, "unset"),
        Segment("cancelled", "Cancelled", progress.cancelled, "unset"),
        Segment("skipped", "Skipped", progress.skipped, "attention"),
    )


def build_title(job: RedriveJob, may_read: bool) -> str:
    """Return the reason, or else what was sent. A search quotes messages, so only their readers see it."""
    if job.reason not in (letter_reasons.NO_REASON, letter_reasons.HIDDEN):
        return job.reason
    title = format_count(job.total, "message") if job.total else "Messages"
    with suppress(Invalid):
        if may_read and (search := stored_selectors.unseal(job).get("search")):
            return f"{title}, {search}"
    return title


def list_own_differences(plan_differences: Iterable[Any], source: DeadLetterSource) -> list[dict[str, Any]]:
    """Leave out what is true of every redrive on this broker. A stored plan has its differences as JSON."""
    common_texts = differences.describe_common_differences(messages.replace_topic(source, "", ""))
    entries = [entry if isinstance(entry, dict) else asdict(entry) for entry in plan_differences]
    return [entry for entry in entries if entry["text"] not in common_texts]


def build_headline(job: RedriveJob, progress: Progress) -> str:
    """Name the result that most messages have."""
    if progress.came_back == progress.sent == 1 < progress.total:
        return "The first one failed again"
    steps = (
        (progress.came_back, "failed again"),
        (progress.result_unknown, "sent, result unknown"),
        (progress.acknowledged, "delivered, watching"),
        (progress.stayed_away, f"taken, and not back within {describe_return_time(job)}"),
        (progress.processed, "processed"),
    )
    count, words = max(steps, key=lambda step: step[0])
    if not count:
        count, words = progress.sent, "sent"
    return f"{count:,} of {progress.total:,} {words}"


def describe_item(item: Any) -> tuple[str, str]:
    """Return the style and the words of an item's badge. The item is annotated with its `result`."""
    if not item.result:
        return item.state, item.get_state_display()
    style, _ = RESULT_STYLES[item.result]
    return style, Result(item.result).label


def describe_batch(job: RedriveJob, progress: Progress) -> str:
    """Name the batch of a running redrive that sends one message, then ten, and then the rest."""
    is_running = job.state in (RedriveJob.State.CANARY, RedriveJob.State.RUNNING, RedriveJob.State.PAUSED)
    if not is_running or (is_few(progress.total) and job.wave == len(WAVES)):
        return ""
    return f"Batch {job.wave + 1} of {len(WAVE_NAMES)}: {WAVE_NAMES[job.wave]}"


def draw_bar(segments: tuple[Segment, ...]) -> SafeString:
    """Draw all parts as one bar, with the counts as text for screen readers."""
    visible = [segment for segment in segments if segment.state != "skipped" and segment.count]
    total = sum(segment.count for segment in visible)
    description = ", ".join(f"{segment.count:,} {segment.label.lower()}" for segment in visible) or "nothing yet"
    shares = []
    x = 0.0
    for segment in visible:
        width = round(segment.count / total * WIDTH, 2)
        shares.append((segment.state, round(x, 2), width, HEIGHT))
        x += width
    return format_html(
        '<svg class="shares" viewBox="0 0 {} {}" preserveAspectRatio="none" role="img" aria-label="{}">{}</svg>',
        WIDTH,
        HEIGHT,
        description,
        format_html_join("", '<rect class="is-{}" x="{}" y="0" width="{}" height="{}"/>', shares),
    )
