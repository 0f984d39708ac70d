"""Draws the attempts of a message that always fails. No record says how long one takes, so each is only a mark."""

from registry.design.diff.matching import partition
from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.design.record.durations import format_ms
from registry.design.record.topics import MessageRetry, Topic
from registry.document.pictures.policy_picture import MAX_PICTURES, Picture, Segment, Timeline
from registry.support.shortening import shorten


def draw(topic: Topic) -> Picture | None:
    if topic.retry == MessageRetry():
        return None
    return Picture(topic.name or "", (_build_timeline(topic),))


def draw_changes(old: DesignRecord | None, new: DesignRecord) -> list[Picture]:
    matched, _, _ = partition(old.topics if old else (), new.topics)
    pictures = []
    for before, after, _ in matched:
        if _build_timeline(before) != _build_timeline(after):
            timelines = _build_timeline(before, "Before"), _build_timeline(after, "After")
            pictures.append(Picture(after.name or "", timelines))
    return list(shorten(pictures, MAX_PICTURES, "pictures of calls"))


def _build_timeline(topic: Topic, label: str = "") -> Timeline:
    retry = topic.retry
    if retry.attempts is None:
        return Timeline(label, (), None, "No number of retries is stated, so the consumer handles failures itself.")
    waits = retry.waits_ms() or ()
    sentence = f"Worst case: {format_count(retry.attempts, 'attempt')}"
    if waits:
        sentence += f" and {format_ms(sum(waits))} of delays"
    elif retry.max_retries:
        sentence += " without a delay"
    ending = f"goes to {topic.dead_letter}" if topic.dead_letter else "is a dead letter"
    segments = [Segment("attempt", 0, 0)] if waits else []
    for wait_ms in waits:
        start_ms = segments[-1].start_ms
        segments += [Segment("wait", start_ms, wait_ms), Segment("attempt", start_ms + wait_ms, 0)]
    return Timeline(label, tuple(segments), None, f"{sentence}. Then the message {ending}.")
