"""Fills in what follows from an edit, so that each fact is typed once. What the edit didn't touch stays as it is."""

from collections.abc import Iterator, Sequence

from ..diff.matching import find_successors
from ..record import DesignRecord, addresses
from ..record.base import MAX_LIST_LENGTH, Part
from ..record.contracts import Contract
from ..record.events import Event
from ..record.monitoring import NO_ALERTS
from ..record.policy import Backoff
from ..record.topics import Topic
from . import renames, safe_to_repeat


def derive(before: DesignRecord, edited: DesignRecord) -> DesignRecord:
    record = renames.follow_renames(before, edited)
    record = unlist_deleted_metrics(before, record)
    for old_event, _, event in iter_changed(before.events, record.events):
        record = _follow_event(record, old_event, event)
    record = _fill_sides(before, record)
    for old_contract, index, contract in iter_changed(before.contracts, record.contracts):
        is_forbidden_now = contract.idempotent is False and old_contract.idempotent is not False
        if is_forbidden_now and contract.policy.operations == old_contract.policy.operations:
            record = addresses.replace(record, f"contracts.{index}", safe_to_repeat.forbid_repeats(contract))
        retry = _follow_delays(old_contract.policy.retry, contract.policy.retry)
        record = addresses.replace(record, f"contracts.{index}.policy.retry", retry)
    for old_topic, index, topic in iter_changed(before.topics, record.topics):
        record = addresses.replace(record, f"topics.{index}.retry", _follow_delays(old_topic.retry, topic.retry))
    return record


def iter_changed[Item: Part](before: Sequence[Item], after: Sequence[Item]) -> Iterator[tuple[Item, int, Item]]:
    """Yield each changed item with its earlier version, which is empty for a new item."""
    earlier = {new_index: before[old_index] for old_index, new_index in find_successors(before, after).items()}
    for index, part in enumerate(after):
        if earlier.get(index) != part:
            yield earlier.get(index, type(part)()), index, part


def find_system(record: DesignRecord, role: str) -> str | None:
    """Return the system in this role, if there is exactly one."""
    systems = [party.system for party in record.parties if party.role == role and party.system]
    return systems[0] if len(systems) == 1 else None


def unlist_deleted_metrics(before: DesignRecord, record: DesignRecord) -> DesignRecord:
    """Remove deleted metrics from routes. An emptied route doesn't fall back to matching by its text."""
    old_metrics, metrics = before.monitoring.metrics, record.monitoring.metrics
    remaining = find_successors(old_metrics, metrics)
    deleted = {metric.name for index, metric in enumerate(old_metrics) if index not in remaining}
    deleted -= {metric.name for metric in metrics}
    for index, route in enumerate(record.monitoring.alert_routes):
        if deleted.intersection(route.alerts):
            keys = tuple(key for key in route.alerts if key not in deleted)
            record = addresses.replace(record, f"monitoring.alert_routes.{index}.alerts", keys or (NO_ALERTS,))
    return record


def _fill_sides(before: DesignRecord, record: DesignRecord) -> DesignRecord:
    """Name a party that has just become known wherever its side is still open."""
    for role, section, name in (
        ("consumer", "contracts", "consumer"),
        ("provider", "contracts", "provider"),
        ("provider", "topics", "producer"),
        ("provider", "events", "published_by"),
    ):
        system = find_system(record, role)
        if system is None or find_system(before, role):
            continue
        for index, part in enumerate(getattr(record, section)):
            if getattr(part, name) is None:
                record = addresses.replace(record, f"{section}.{index}.{name}", system)
    return record


def _follow_event(record: DesignRecord, old_event: Event, event: Event) -> DesignRecord:
    """Give an event's new topic a row, and make the event's publisher the producer of its topic."""
    if not event.topic:
        return record
    names = [topic.name for topic in record.topics]
    if event.topic not in names:
        if event.topic == old_event.topic or len(names) == MAX_LIST_LENGTH:
            return record
        topics = (*record.topics, Topic(name=event.topic, producer=event.published_by))
        return record.model_copy(update={"topics": topics})
    index = names.index(event.topic)
    publishers = {other.published_by for other in record.events if other.topic == event.topic}
    is_new_fact = (event.topic, event.published_by) != (old_event.topic, old_event.published_by)
    if is_new_fact and len(publishers) == 1 and record.topics[index].producer in (None, old_event.published_by):
        record = addresses.replace(record, f"topics.{index}.producer", event.published_by)
    return record


def _follow_delays(before: Backoff, retry: Backoff) -> Backoff:
    """Return the edited retries without the values that the edit has made obsolete.

    The list or the base delay applies, whichever was typed last. Choosing a strategy replaces neither.
    """
    if retry.delays_ms and retry.delays_ms != before.delays_ms:
        return _apply_typed_delays(retry)
    if retry.base_delay_ms not in (None, before.base_delay_ms) and retry.strategy != "explicit":
        return retry.model_copy(update={"delays_ms": ()})
    if retry.strategy == before.strategy or retry.delays_ms != before.delays_ms:
        return retry
    if before.uses_listed_delays and before.delays_ms:
        return retry.model_copy(update={"base_delay_ms": None})
    if retry.strategy == "explicit" and (waits := before.waits_ms()):
        return retry.model_copy(update={"delays_ms": waits, "base_delay_ms": None, "multiplier": None})
    return retry


def _apply_typed_delays(retry: Backoff) -> Backoff:
    if retry.strategy == "explicit":
        return retry
    if not retry.uses_listed_delays and retry.delays_ms == retry.waits_ms():
        return retry.model_copy(update={"delays_ms": ()})
    changes: dict[str, str | None] = {"base_delay_ms": None, "multiplier": None}
    if retry.max_delay_ms and retry.max_delay_ms < max(retry.delays_ms):
        changes["max_delay_ms"] = None
    if retry.strategy is None or not fits_strategy(retry.delays_ms, retry.strategy):
        changes["strategy"] = "explicit"
    return retry.model_copy(update=changes)


def fits_strategy(delays_ms: Sequence[int], strategy: str | None) -> bool:
    """Whether the strategy could give these delays. Exponential delays grow, though they may end at a maximum."""
    if strategy == "fixed":
        return len(set(delays_ms)) <= 1
    if strategy == "exponential" and len(delays_ms) > 1:
        return delays_ms[0] < delays_ms[-1] and list(delays_ms) == sorted(delays_ms)
    return True


def strip_base_url(contract: Contract, url: str) -> str:
    """Return the path below one of the contract's base URLs, or else the URL as it is."""
    base_urls = sorted((row.url.rstrip("/") for row in contract.base_urls if row.url), key=len, reverse=True)
    for base_url in base_urls:
        if f"{url}/".startswith(f"{base_url}/"):
            return url.removeprefix(base_url) or "/"
    return url
