"""Section 4.2 of the document: the topics and queues events travel on."""

from typing import ClassVar, Literal

from .base import Decimal, Duration, Integer, Line, Part, list_field, optional_field
from .policy import DAY_MS, Backoff, Jitter, Strategy

TopicKind = Literal["topic", "queue"]


class MessageRetry(Backoff):
    """How often a consumer tries a message again, and after which delays, before it becomes a dead letter."""

    TITLE: ClassVar[str] = "Message retry"

    max_retries: Integer | None = optional_field(3, ge=0, le=100)
    """Retries after the first attempt. With 0, the first failure makes a dead letter."""
    strategy: Strategy | None = optional_field("exponential")
    """Exponential or fixed delays, or a list of delays."""
    base_delay_ms: Integer | None = optional_field(200, ge=1, le=DAY_MS)
    """The delay before the first retry."""
    multiplier: Decimal | None = optional_field("2")
    """The factor by which each delay grows (exponential only)."""
    max_delay_ms: Integer | None = optional_field(5_000, ge=1, le=DAY_MS)
    """The maximum delay."""
    delays_ms: tuple[Integer, ...] = list_field([200, 400, 800])
    """One delay per retry, instead of a base delay. Fewer retries use the first ones."""
    jitter: Jitter | None = optional_field("full")
    """How much of each delay is random, so that consumers don't retry at the same moment."""


class Topic(Part):
    """A topic or queue, with its producer, consumers and dead-letter topic."""

    TITLE: ClassVar[str] = "Topic"
    KEY: ClassVar[str | None] = "name"

    name: Line | None = optional_field("orders.events")
    """The topic's or queue's name on the broker."""
    kind: TopicKind | None = optional_field("topic")
    """A topic, the default, keeps messages for many consumers. A queue delivers each message to one."""
    broker: Line | None = optional_field("kafka-main")
    """The broker that hosts it."""
    partitions: Integer | None = optional_field(12, ge=1, le=10_000)
    """The number of partitions (1 for a queue)."""
    replication_factor: Integer | None = optional_field(3, ge=1, le=20)
    """The number of brokers that store each message."""
    retention: Duration | None = optional_field("P7D")
    """How long messages are kept."""
    key: Line | None = optional_field("tenantId")
    """The message key. Messages with the same key stay in order. Without one, the scope of strict order."""
    producer: Line | None = optional_field("order-service")
    """The system that publishes."""
    consumer_groups: tuple[Line, ...] = list_field(["payment-workers"])
    """The consumer groups that read it."""
    dead_letter: Line | None = optional_field("orders.events.dlq")
    """The topic or queue for messages that could not be processed."""
    retry: MessageRetry = MessageRetry()
    """When a message that fails is tried again."""
