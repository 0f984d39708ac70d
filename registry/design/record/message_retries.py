"""What the retries of a topic's messages mean for the rest of the record."""

from . import DesignRecord
from .contracts import Contract
from .durations import format_ms
from .system_names import SystemNames
from .topic_users import TopicTracer
from .topics import MessageRetry, Topic


def list_retried_topics(record: DesignRecord) -> list[Topic]:
    """Return the topics that state a number of retries, which may be 0."""
    return [topic for topic in record.topics if topic.retry.max_retries is not None]


def sum_delays_ms(retry: MessageRetry) -> int:
    return sum(retry.waits_ms() or ())


def holds_dead_letters(record: DesignRecord, topic: Topic) -> bool:
    queues = {record.topology.dead_letter_queue, *(other.dead_letter for other in record.topics)}
    return topic.name is not None and topic.name in queues


def find_readers(record: DesignRecord, topic: Topic) -> set[str]:
    return set(TopicTracer(record, SystemNames(record)).trace(topic).readers)


def find_contract_with_retries(record: DesignRecord, topic: Topic) -> Contract | None:
    """Return a reader's AMQP contract whose retries look like those of the messages, while the topic has none."""
    if topic.retry.max_retries is not None or holds_dead_letters(record, topic):
        return None
    for contract in record.contracts:
        if (
            contract.protocol == "amqp"
            and contract.policy.retry.max_retries
            and contract.consumer in find_readers(record, topic)
        ):
            return contract
    return None


def describe_order(record: DesignRecord, topic: Topic) -> str:
    """Say what the retries mean for strict order. Return "" if the topic lacks either."""
    guarantee = next((ordering.guarantee for ordering in record.ordering if ordering.topic == topic.name), None)
    if guarantee != "strict" or topic.retry.max_retries is None:
        return ""
    if topic.retry.max_retries == 0:
        return "Despite strict order, later messages pass one that becomes a dead letter."
    delay_ms = sum_delays_ms(topic.retry)
    delays = f", with delays of up to {format_ms(delay_ms)} in all" if delay_ms else ""
    return (
        f"For strict order, the consumer must hold back later messages while it retries one{delays}. "
        "They pass it once it is a dead letter."
    )


def list_new_order_sentences(before: DesignRecord | None, record: DesignRecord) -> dict[str, str]:
    """Return the sentences of `describe_order` that the earlier version `before` doesn't have, by topic."""
    signed = {topic.name: describe_order(before, topic) for topic in list_retried_topics(before)} if before else {}
    sentences = {topic.name or "": describe_order(record, topic) for topic in list_retried_topics(record)}
    return {name: sentence for name, sentence in sentences.items() if sentence and sentence != signed.get(name)}
