"""Whether a consumer is stuck. Silence proves no progress, so only a consumer that reports trouble gets a row.

A postponement is a consumer's report that it has put a message off without using one of its tries.
"""

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.models.monitoring.messages import Postponement
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step

STUCK_AFTER_S = 20
"""Less than the time between two reports, so that the second one shows it."""
CAUSES = {
    "database": "it can't reach its database",
    "try_later": "a message waits for a service that is unavailable, or for a limit",
    "ambiguous_id": "a message has a field id but is no CloudEvent, so the consumer must state id_from",
    "handler": "a message keeps failing, and no retries are signed",
    "dead_letter": "a failed message can't be put into a dead-letter queue",
}
OTHER_CAUSE = "see the error in its log"


def check_progress(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    signed_groups = {topic.name: topic.consumer_groups for topic in record.topics}
    by_consumer = defaultdict(list)
    for postponement in evidence.consumers.postponements:
        topic, group = postponement.topic, postponement.group
        if is_stuck(postponement) or postponement.is_recent(now):
            subject = f"Group {group}" if group in signed_groups.get(topic, ()) else "A consumer"
            place = topic if topic in signed_groups else "a topic that isn't in the record"
            by_consumer[subject, place].append(postponement)
    for subject, place in sorted(by_consumer):
        yield _judge(subject, place, by_consumer[subject, place], evidence)


def _judge(subject: str, place: str, postponements: list[Postponement], evidence: Evidence) -> Promise:
    sentence = f"{subject} processes {place}"
    longest = max(postponements, key=lambda postponement: postponement.stuck_seconds)
    step = Step("See the instances", evidence.build_path("live"))
    promise = partial(
        Promise, Kind.PROGRESS, "topics", sentence, step=step, source="SDK reports", observed_at=longest.reported_at
    )
    if not is_stuck(longest):
        return promise(State.NOT_KNOWN, "Messages had to wait in the last few minutes")
    return promise(State.FAILS, describe_wait(postponements), title=f"{subject} is stuck on {place}", is_broken=True)


def is_stuck(postponement: Postponement) -> bool:
    return postponement.stuck_seconds >= STUCK_AFTER_S


def describe_wait(postponements: list[Postponement]) -> str:
    longest = max(postponements, key=lambda postponement: postponement.stuck_seconds)
    minutes = longest.stuck_seconds // 60
    duration = format_count(minutes, "minute") if minutes else format_count(longest.stuck_seconds, "second")
    instances = format_count(sum(map(is_stuck, postponements)), "instance")
    return f"Stuck for {duration} in {instances}: {CAUSES.get(longest.stuck_on, OTHER_CAUSE)}"
