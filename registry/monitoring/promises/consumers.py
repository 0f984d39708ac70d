"""Whether each consumer group skips duplicates. SDKs only count a message after they have claimed its ID."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.design.record.message_retries import holds_dead_letters
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step


def check_deduplication(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    if record.deduplication.strategy != "processed_events":
        return
    for topic in record.topics:
        if topic.name and not holds_dead_letters(record, topic):
            for group in topic.consumer_groups or ("",):
                yield _check_group(topic.name, group, evidence)


def _check_group(topic: str, group: str, evidence: Evidence) -> Promise:
    """`group` is empty if the record names no consumer group. The reports of all groups count then."""
    subject = f"Group {group}" if group else "The consumer"
    sentence, name = f"{subject} skips duplicates of {topic}", f"Duplicates of {topic}"
    if group:
        name += f" in {group}"
    promise = partial(Promise, Kind.DEDUPLICATION, "deduplication", sentence, name=name)
    details = Step("See the messages", f"{evidence.build_path('integration')}#messages")
    readers = [consumption for consumption in evidence.consumption if consumption.topic == topic]
    own_readers = [consumption for consumption in readers if group in ("", consumption.group)]
    if not own_readers:
        if any(not consumption.group for consumption in readers):
            return promise(State.NOT_KNOWN, "Reported under another group's name", details)
        # A running service may skip duplicates without counting them, as `process_once` does.
        state = State.NOT_KNOWN if evidence.uptake.total else State.NOT_SET_UP
        return promise(state, "No messages are reported", Step("Connect a consumer", evidence.build_path("connect")))
    last_message_at = max(consumption.last_message_at for consumption in own_readers)
    reported = partial(promise, step=details, source="SDK reports", observed_at=last_message_at)
    processed = sum(consumption.counts.processed for consumption in own_readers)
    duplicates = sum(consumption.counts.duplicates for consumption in own_readers)
    if not processed and not duplicates:
        return reported(State.NOT_KNOWN, "Nothing processed in the last day")
    return reported(State.HOLDS, f"{duplicates:,} skipped in {format_count(processed + duplicates, 'message')}")
