"""Computes the effects of changed events and topics: readers, retention, order and duplicates."""

from collections.abc import Iterator
from dataclasses import replace

from ..record import DesignRecord, base
from ..record.consistency import Consistency
from ..record.deduplication import Deduplication
from ..record.derived_values import list_effective_topics
from ..record.durations import format_ms, format_seconds
from ..record.message_retries import describe_order, sum_delays_ms
from ..record.topics import MessageRetry, Topic
from .consequence import (
    Consequence,
    Verdict,
    compare_choice,
    compare_duration,
    compare_lists,
    compare_problem,
    compare_quantity,
    compare_text,
    format_integer,
    format_names,
    judge_protection,
)
from .matching import partition

_EVENT_LABELS = {
    "type": "published with the type",
    "source": "published with the source",
    "published_by": "published by",
}
_GUARANTEE_RANKS = ("none", "best_effort", "strict")
_CONSISTENCY_RANKS = ("eventual", "causal", "strong")


def assess_messages(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    """Compare events, topics, ordering, deduplication and consistency."""
    yield from _assess_events(old, new)
    yield from _assess_topics(old, new)
    yield from _assess_retries(old, new)
    yield from _assess_ordering(old, new)
    yield from _assess_deduplication(old.deduplication, new.deduplication)
    yield from compare_problem(
        (_forgets_early(old), _forgets_early(new)),
        "a message replayed from the start of its topic may now take effect twice",
        "a message replayed from the start of its topic no longer takes effect twice",
        "deduplication.window",
        "Deduplication",
    )
    yield from _assess_consistency(old.consistency, new.consistency)


def _assess_events(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    matched, added, removed = partition(old.events, new.events)
    if added:
        yield Consequence(
            "Events", f"now published: {format_names(event.name or '?' for event in added)}", path="events"
        )
    if removed:
        names = format_names(event.name or "?" for event in removed)
        yield Consequence("Events", f"no longer published: {names}", verdict="worse", path="events")
    for before, after, step in matched:
        about = after.name or "An unnamed event"
        path = f"events{step}"
        for field, what in _EVENT_LABELS.items():
            yield from compare_text(about, what, getattr(before, field), getattr(after, field), path=f"{path}.{field}")
        yield from compare_lists(
            about, "now read by", "no longer read by", before.consumed_by, after.consumed_by, path=f"{path}.consumed_by"
        )


def _assess_topics(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    matched, added, removed = partition(list_effective_topics(old), list_effective_topics(new))
    if added:
        yield Consequence("Topics", f"now used: {format_names(topic.name or '?' for topic in added)}", path="topics")
    if removed:
        yield Consequence(
            "Topics", f"no longer used: {format_names(topic.name or '?' for topic in removed)}", path="topics"
        )
    for before, after, step in matched:
        if before != after:
            yield from _assess_topic(before, after, after.name or "An unnamed topic", f"topics{step}")


def _assess_topic(old: Topic, new: Topic, name: str, topic_path: str) -> Iterator[Consequence]:
    if old.name and new.name:
        yield from compare_text("Topics", "messages travel on", old.name, new.name, path=f"{topic_path}.name")
    note = (
        f"a reader that is down for longer than {base.format_duration(new.retention)} loses messages"
        if new.retention
        else ""
    )
    path = f"{topic_path}.retention"
    yield from compare_duration(
        name, "messages are kept", old.retention, new.retention, path=path, if_longer="better", note=note
    )
    yield from _assess_partitions(old, new, name, f"{topic_path}.partitions")
    copies = (old.replication_factor, new.replication_factor)
    path = f"{topic_path}.replication_factor"
    yield from compare_quantity(
        name, "copies of each message", *copies, formatter=format_integer, path=path, if_higher="better"
    )
    note = "order holds within the new key only" if old.key and new.key else ""
    yield from compare_text(name, "messages are keyed by", old.key, new.key, path=f"{topic_path}.key", note=note)
    yield from compare_choice(name, "kind", old.kind, new.kind, path=f"{topic_path}.kind")
    for field, what in (("broker", "lives on"), ("producer", "written by")):
        yield from compare_text(name, what, getattr(old, field), getattr(new, field), path=f"{topic_path}.{field}")
    groups = old.consumer_groups, new.consumer_groups
    path = f"{topic_path}.consumer_groups"
    yield from compare_lists(name, "now read by", "no longer read by", *groups, path=path)
    # Kafka's offsets and the processed IDs are both kept by the name of the group.
    if set(groups[0]) - set(groups[1]) and set(groups[1]) - set(groups[0]):
        yield Consequence(name, "a group under a new name may process old events again", verdict="worse", path=path)
    yield from compare_text(
        name, "dead letters go to", old.dead_letter, new.dead_letter, path=f"{topic_path}.dead_letter"
    )


def _assess_retries(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    matched, added, _ = partition(old.topics, new.topics)
    pairs = [(before.retry, after, f"topics{step}.retry") for before, after, step in matched]
    pairs += [(MessageRetry(), topic, "topics") for topic in added]
    for old_retry, topic, path in pairs:
        name, retries = topic.name or "An unnamed topic", (old_retry, topic.retry)
        attempts = (retry.attempts for retry in retries)
        yield from compare_quantity(
            name, "attempts before a dead letter", *attempts, formatter=format_integer, path=path
        )
        delays_ms = (sum_delays_ms(retry) if retry.attempts else None for retry in retries)
        is_blocking = topic.retry.max_retries and describe_order(new, topic)
        note = "for strict order, later messages wait too" if is_blocking else ""
        yield from compare_quantity(
            name, "a failing message waits up to", *delays_ms, formatter=format_ms, path=path, note=note
        )


def _assess_partitions(old: Topic, new: Topic, name: str, path: str) -> Iterator[Consequence]:
    note = ""
    if old.partitions and new.partitions:
        grows = new.partitions > old.partitions
        note = (
            "keys move, so their order breaks while old messages are read" if grows else "the topic must be recreated"
        )
    yield from compare_quantity(
        name,
        "parallel consumers per group",
        old.partitions,
        new.partitions,
        formatter=format_integer,
        path=path,
        note=note,
    )


def _assess_ordering(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    matched, added, removed = partition(old.ordering, new.ordering)
    pairs = [
        (old_row.guarantee, new_row.guarantee, new_row.topic, f"ordering{step}.guarantee")
        for old_row, new_row, step in matched
    ]
    pairs += [(None, row.guarantee, row.topic, "ordering") for row in added]
    pairs += [(row.guarantee, None, row.topic, "ordering") for row in removed]
    for before, after, topic, path in pairs:
        for consequence in compare_choice(topic or "An unnamed topic", "order of messages", before, after, path=path):
            yield replace(consequence, verdict=_judge_by_rank(_GUARANTEE_RANKS, before or "none", after or "none"))
    for old_row, new_row, step in matched:
        path = f"ordering{step}.scope"
        yield from compare_text(
            new_row.topic or "An unnamed topic", "scope of the order", old_row.scope, new_row.scope, path=path
        )


def _judge_by_rank(ranks: tuple[str, ...], old: str, new: str) -> Verdict:
    """Rate a change as better if the new value guarantees more."""
    before, after = ranks.index(old), ranks.index(new)
    if after == before:
        return "neutral"
    return "better" if after > before else "worse"


def _assess_deduplication(old: Deduplication, new: Deduplication) -> Iterator[Consequence]:
    about = "Deduplication"
    for consequence in compare_text(
        about, "duplicates are recognized by", old.strategy, new.strategy, path="deduplication.strategy"
    ):
        yield replace(consequence, verdict=judge_protection(old.strategy, new.strategy))
    note = (
        f"a duplicate that comes later than {base.format_duration(new.window)} takes effect again" if new.window else ""
    )
    what = "messages are remembered for"
    path = "deduplication.window"
    yield from compare_duration(about, what, old.window, new.window, path=path, if_longer="better", note=note)


def _forgets_early(record: DesignRecord) -> bool:
    """Whether a topic retains messages for longer than its consumers remember their IDs."""
    window = record.deduplication.window
    retentions = [base.to_seconds(topic.retention) for topic in record.topics if topic.retention]
    return window is not None and bool(retentions) and max(retentions) > base.to_seconds(window)


def _assess_consistency(old: Consistency, new: Consistency) -> Iterator[Consequence]:
    for consequence in compare_choice(
        "Consistency", "consistency model", old.model, new.model, path="consistency.model"
    ):
        yield (
            replace(consequence, verdict=_judge_by_rank(_CONSISTENCY_RANKS, old.model, new.model))
            if old.model and new.model
            else consequence
        )
    what = "maximum lag between the systems"
    path = "consistency.max_lag_seconds"
    lags = old.max_lag_seconds, new.max_lag_seconds
    yield from compare_quantity(
        "Consistency",
        what,
        *lags,
        formatter=format_seconds,
        path=path,
        if_higher="worse",
    )
