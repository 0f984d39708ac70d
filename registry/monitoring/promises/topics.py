"""Whether the brokers have the signed topics, and their dead-letter queues are watched."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from functools import partial

from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.design.record.topics import Topic
from registry.models import DeadLetterSource, ObservedTopic
from registry.models.dead_letters.sources import EXCHANGE
from registry.monitoring import queue_states
from registry.monitoring.observations.topics import to_broker_topic
from registry.monitoring.promises import queues
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.monitoring.queue_states import QueueState
from registry.support.page_paths import build_path
from registry.telemetry import differences

MAX_TOPIC_AGE = timedelta(minutes=30)


def check_topics(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    for topic in record.topics:
        # Brokers are only asked about their topics in production.
        if topic.name and evidence.environment.is_production:
            yield _check_topic(topic, evidence, now)
        if topic.dead_letter:
            yield _check_queue(topic, evidence)


def _check_topic(topic: Topic, evidence: Evidence, now: datetime) -> Promise:
    promise = partial(Promise, Kind.TOPIC, "topics", f"Topic {topic.name}", subject=topic.name or "")
    if not topic.broker:
        return _ask_for_broker(promise, evidence)
    if topic.broker not in evidence.brokers:
        return _describe_missing_broker(promise, topic)
    report = evidence.topics.get((topic.broker, topic.name or ""))
    details = Step("See the details", f"{evidence.build_path('integration')}&show=observed#observed")
    read = partial(
        promise, step=details, source=f"Broker {topic.broker}", observed_at=report.read_at if report else None
    )
    if report is None or report.read_at < now - MAX_TOPIC_AGE:
        return read(State.NOT_KNOWN, "The broker hasn't been asked lately")
    if report.exists is None and _is_exchange(topic, evidence):
        # Nobody can close this gap, so it is no problem. The row of the source's queue says if the broker is down.
        return read(State.NOT_KNOWN, "Exchanges aren't looked up")
    if report.exists is None and _has_answered_since(report, evidence):
        return read(State.NOT_KNOWN, "Not asked since the login works again")
    if report.exists is None:
        return read(State.NOT_KNOWN, report.problem, title=f"The state of {topic.name} isn't known")
    actual, queue = to_broker_topic(report), differences.BrokerTopic(exists=True)
    # Further consumer groups may belong to other records, and the queue has a row of its own.
    if difference := next(differences.compare_topic(topic, actual, queue, actual.consumer_groups or ()), None):
        is_listed = any((entry.kind, entry.subject) == (difference.kind, topic.name) for entry in evidence.differences)
        title, text = f"The topic {topic.name} isn't as signed", f"{difference.title}: {difference.observed}"
        if is_overtaken(topic, difference.kind, evidence):
            return read(State.NOT_KNOWN, "Consumers began since the broker was asked")
        return read(State.FAILS, text, title=title, is_listed_elsewhere=is_listed)
    if unreported := differences.list_unreported(topic, actual, queue):
        return read(State.NOT_KNOWN, f"Found, but the broker doesn't report {join_words(unreported)}")
    return read(State.HOLDS, "")


def is_overtaken(topic: Topic, difference_kind: str, evidence: Evidence) -> bool:
    """Whether consumers have reported messages since the broker said that the topic or their groups are missing."""
    report = evidence.topics.get((topic.broker or "", topic.name or ""))
    if report is None:
        return False
    active_groups = set()
    for consumption in evidence.consumption:
        if consumption.topic == topic.name and consumption.last_message_at > report.read_at:
            active_groups.add(consumption.group)
    if difference_kind == "topic":
        return bool(active_groups)
    missing_groups = set(topic.consumer_groups) - set(report.consumer_groups or ())
    return difference_kind == "consumer_groups" and bool(missing_groups) and missing_groups <= active_groups


def _has_answered_since(report: ObservedTopic, evidence: Evidence) -> bool:
    """Whether the broker refused the login, but one of its queues has been counted since."""
    if report.cause != ObservedTopic.Cause.LOGIN_REFUSED:
        return False
    for source in evidence.sources:
        is_newer = source.looked_at is not None and source.looked_at > report.read_at
        if source.broker_id == report.broker_id and is_newer and not source.trouble:
            return True
    return False


def _is_exchange(topic: Topic, evidence: Evidence) -> bool:
    """Whether the topic is an exchange of an AMQP broker.

    A design doesn't say so, but a source that sends there does. Its topic may end with a routing key.
    """
    for source in evidence.sources:
        is_same_topic = (source.broker.slug, source.topic.partition(":")[0]) == (topic.broker, topic.name)
        if is_same_topic and source.topic_kind == EXCHANGE:
            return True
    return False


def _check_queue(topic: Topic, evidence: Evidence) -> Promise:
    promise = partial(Promise, Kind.DEAD_LETTER_QUEUE, "topics", f"Dead-letter queue {topic.dead_letter}")
    source = next((source for source in evidence.sources if _is_source_of(source, topic, evidence)), None)
    if source is None and topic.broker and topic.broker not in evidence.brokers:
        return _describe_missing_broker(promise, topic)
    if source is None:
        connect = Step("Connect the queue", evidence.build_path("integration-dead-letters"))
        for other in evidence.sources:
            if (other.integration_id, other.topic) == (evidence.release.integration_id, topic.name):
                title = f"The dead-letter queue {topic.dead_letter} isn't connected"
                return promise(State.NOT_KNOWN, f"Only {other.place} is connected", connect, title=title)
        if not topic.broker and any(other.place == topic.dead_letter for other in evidence.sources):
            # Another owner reads a queue of this name, which may be the same one.
            return _ask_for_broker(promise, evidence)
        return promise(State.NOT_SET_UP, "The queue isn't connected", connect)
    details = Step("See the queue", build_path("source", source.pk))
    read = partial(promise, step=details, source=f"Broker {source.broker.slug}", observed_at=source.looked_at)
    queue = queue_states.parse(vars(source)["queue"])
    if conditions := queues.judge_queue(queue):
        is_own = source.integration_id == evidence.release.integration_id
        return read(conditions[0].state, conditions[0].title, title=conditions[0].title, is_listed_elsewhere=is_own)
    if queue.doubt:
        return read(State.NOT_KNOWN, queue.doubt.label)
    return read(State.HOLDS, "")


def list_shared_queues(evidence: Evidence) -> list[QueueState]:
    """Return the record's dead-letter queues whose source belongs to another record or to a team."""
    shared_queues = []
    for source in evidence.sources:
        is_named = any(_is_source_of(source, topic, evidence) for topic in evidence.record.topics)
        if is_named and source.integration_id != evidence.release.integration_id:
            shared_queues.append(queue_states.parse(vars(source)["queue"]))
    return shared_queues


def _is_source_of(source: DeadLetterSource, topic: Topic, evidence: Evidence) -> bool:
    """Whether the source reads the topic's dead-letter queue.

    The topic's source may still read the queue of an older version, so only the queue's name counts.
    """
    is_own = source.integration_id == evidence.release.integration_id
    return source.place == topic.dead_letter and (is_own or source.broker.slug == topic.broker)


def _ask_for_broker(promise: partial[Promise], evidence: Evidence) -> Promise:
    step = Step("Name the broker", evidence.build_path("design") + "#topics")
    return promise(State.NOT_SET_UP, "The record names no broker", step)


def _describe_missing_broker(promise: partial[Promise], topic: Topic) -> Promise:
    step = Step("Connect the broker", build_path("connections"))
    return promise(State.NOT_SET_UP, f"The broker {topic.broker} isn't connected", step, is_installation_wide=True)
