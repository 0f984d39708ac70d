"""The interface to a broker: count, look, take and send. Each broker states which of these it supports."""

import hashlib
import ssl
import time
from abc import abstractmethod
from collections.abc import Callable, Generator, Iterator, Sequence, Set
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Any, NoReturn, Protocol

from registry.support import tls

from .hazards import Hazard
from .receipts import TAKEN, Evidence, Receipt, RouteTrace, SentMessage

Value = str | bytes | int | float | bool | datetime | None | list["Value"] | dict[str, "Value"]
Headers = tuple[tuple[str, Value], ...]


ATTEMPT = "x-registry-attempt"
"""The only header that differs between two attempts to send the same message."""
MESSAGE_ID = "message-id"
"""Carries the message ID, for brokers without message IDs or with IDs of their own."""
SDK_ID = "message_id"
"""Where the SDKs look for the ID on those brokers."""
AMQP_ID = "amqp:message_id"
"""Holds RabbitMQ's property, if the database can't store it or the message is known by another ID."""
ELSEWHERE = "x-registry-elsewhere"
"""Says why the message itself is missing and only a notification of it was found. This header is displayed, and never
sent.
"""
AMQP_TYPES = "amqp:types"
"""Holds the AMQP types of headers that their values don't show, such as a short or a decimal."""
AMQP_UNREAD = "amqp:unread"
"""Names the unreadable parts of a RabbitMQ message. Each part is kept as bytes in a header of its own."""
KAFKA_UNREAD = "kafka:headers"
"""Replaces the headers of a Kafka message if the client could not read them."""
REDIS_FIELDS = "redis:fields"
"""Marks an entry without the field for the body. Its body is all of its fields as JSON."""
SQS_PREFIXES = ("sqs:", "sqs-type:")
"""The prefixes of headers that hold a system attribute of SQS, and the type of an attribute."""
SQS_TRACE = "sqs:AWSTraceHeader"
SQS_MAX_ATTRIBUTES = 10
REGISTRY_PREFIX = "x-registry-"
MAX_BYTES = 32_000_000
"""The maximum total size of the bodies in one look or batch. The rest is left for the next one, whatever limit was
requested.
"""
MAX_LOOKUP_S = 5
"""How long one check looks for sent messages in a log."""


class Mode(StrEnum):
    """How messages of a source are read, ordered by the risk for the source."""

    COUNTS = "counts"
    CURSOR = "cursor"
    CONSUME = "consume"


class IdKind(StrEnum):
    """How a message is recognized when it is read again."""

    OFFSET = "offset"
    """The message is found by its position in a log, which is exact."""
    MESSAGE_ID = "message_id"
    """By the ID its producer assigned: as reliable as the producer."""
    WEAK = "weak"
    """The message has no ID. Messages with equal bytes may be different ones, so they never count as the same."""


class SendStatus(StrEnum):
    """What is known about a message after it was sent."""

    CONFIRMED = "confirmed"
    """The broker has accepted the message, and routed it to a place that is read."""
    REFUSED = "refused"
    """The broker doesn't have the message."""
    UNSENDABLE = "unsendable"
    """The broker doesn't have the message and never will: the broker, its client or its protocol can't carry the
    content.
    """
    UNKNOWN = "unknown"
    """The connection was lost before the broker answered, so the broker may have the message."""


class BrokerError(Exception):
    """The broker can't be used. The message contains the broker's answer and what to do."""


class Unreachable(BrokerError):
    """The broker can't be reached, or the connection was lost."""


class LoginRefused(Unreachable):
    """The broker doesn't accept the registry's credentials."""


class PermissionMissing(Unreachable):
    """The broker responds, but ignores a request that the registry's user may not make."""


class BrokerBusy(BrokerError):
    """The broker accepts no messages for now. Nothing was sent."""


class DestinationFull(BrokerBusy):
    """The broker works, but the destination has no room until its consumers take messages."""


class SendingForbidden(BrokerError):
    """The registry's user may not send to the place."""


class QueueBusy(BrokerError):
    """Another consumer is reading, and only one may."""


class NoSuchQueue(BrokerError):
    """The broker has no queue, stream or topic of this name."""


class UnsupportedOperation(BrokerError):
    """This kind of source doesn't support the operation without side effects."""


@dataclass(frozen=True, slots=True)
class Tls:
    """The files for a TLS connection, in PEM."""

    authority_file: str | None = None
    """None trusts the system's authorities."""
    certificate_file: str | None = None
    key_file: str | None = None

    def create_context(self) -> ssl.SSLContext:
        context = tls.create_context(authority_file=self.authority_file)
        if self.certificate_file:
            context.load_cert_chain(self.certificate_file, self.key_file, password="")
        return context


def refuse_management(path: str) -> NoReturn:
    raise UnsupportedOperation(
        "RabbitMQ only lists queues through its management API. An administrator can add its URL to the broker."
    )


@dataclass(frozen=True, slots=True)
class QueueAddress:
    """A queue, stream or topic of a broker."""

    url: str
    """The broker's address with its credentials; never displayed. host:port for Kafka, the endpoint for SQS."""
    name: str
    kind: str = ""
    """The kind of place, where a broker has several: quorum, classic or stream for RabbitMQ."""
    tls: Tls = Tls()
    token: str = ""
    """An OAuth token, or the session token of a temporary AWS key."""
    ask_management: Callable[[str], Any] = refuse_management
    """Returns the JSON at a path of RabbitMQ's management API. Raises BrokerError."""


@dataclass(frozen=True, slots=True)
class ListedQueue:
    """A queue, stream or topic in a broker's list."""

    name: str
    kind: str = ""
    messages: int | None = None
    """None if the list doesn't say."""


@dataclass(frozen=True, slots=True)
class Depth:
    """The number of messages, and the age of the oldest one if the broker reports it."""

    messages: int | None
    """None if the broker only reports the number to consumers."""
    oldest_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class BrokerMessage:
    """A message as it was found at its source."""

    position: str
    """The source's own ID of the position, from which reading continues; for a queue, the delivery number."""
    body: bytes
    headers: Headers = ()
    key: bytes | None = None
    """The key of a Kafka message, or the message group of an SQS message."""
    message_id: str = ""
    placed_at: datetime | None = None
    partition: str = ""
    delivered: int | None = None
    """How often the message was delivered before, if the broker counts deliveries."""
    is_redelivered: bool = False
    """Whether the queue says that it may have delivered the message before."""
    is_recounted: bool = False
    """Whether the broker may restart the delivery count when the message is returned."""
    mark: str = ""
    """Distinguishes two failures of the same ID, for brokers that don't give each message an ID of its own."""
    is_ordered: bool = True
    """Whether messages with the same key are in order. Message groups in a standard SQS queue aren't."""

    def identify(self, mode: Mode) -> tuple[IdKind, str]:
        """Return what distinguishes the message from all others of its source."""
        if mode is Mode.CURSOR:
            return IdKind.OFFSET, self.full_position
        if not self.message_id:
            return IdKind.WEAK, ""
        return IdKind.MESSAGE_ID, f"{self.message_id}/{self.mark}" if self.mark else self.message_id

    @property
    def full_position(self) -> str:
        return f"{self.partition}/{self.position}" if self.partition else self.position

    @property
    def trace(self) -> str:
        """Return a hash that shows whether another message has taken this position. Cursors contain it, so its format
        must never change.
        """
        placed_at = self.placed_at.isoformat() if self.placed_at else ""
        content = repr((self.body, self.key, self.message_id, placed_at))
        return hashlib.sha256(content.encode(errors="surrogatepass")).hexdigest()[:12]


@dataclass(frozen=True, slots=True)
class PeekResult:
    """The messages after a cursor, and the next cursor.

    If there are no messages, the cursor stays the same or moves past messages that were dropped.
    """

    messages: tuple[BrokerMessage, ...]
    cursor: str
    skipped: bool = False
    """Whether the source may have dropped messages before they were read."""
    is_recreated: bool = False
    """Whether the cursor belongs to a log that was replaced. Nothing is read in that case."""


@dataclass(frozen=True, slots=True)
class OutgoingMessage:
    """A message to send, as its consumer will receive it."""

    body: bytes
    headers: Headers = ()
    key: bytes | None = None
    message_id: str = ""
    content_type: str = ""
    deduplication_id: str = ""
    """Identifies all attempts to send the same dead letter, for brokers that remove duplicates."""
    routing_key: str | None = None
    """The original routing key or NATS subject, if it is known."""
    partition: int | None = None
    """The Kafka partition. If it is None or doesn't exist, the partitioner chooses."""
    partitioner: str = "murmur2"
    exchange: str = ""
    """The original RabbitMQ exchange, if it is known."""
    is_key_a_queue: bool = False
    """Whether the message's history has a RabbitMQ queue that is named like its routing key."""
    rejected_in: str = ""
    """The queue from which RabbitMQ itself moved the message to the dead letters."""
    expiries: tuple[tuple[str, int], ...] = ()
    """The RabbitMQ queues in which the message expired before it became a dead letter, and how often."""


@dataclass(frozen=True, slots=True)
class SendOutcome:
    sent: SendStatus
    reason: str = ""
    position: str = ""
    """Where a log stored the message: see `BrokerMessage.full_position`. For RabbitMQ, see `rabbitmq_receipts`."""
    broker_run: str = ""
    """The broker's state at that time. It shows later whether the broker was restarted or replaced since, and whether
    a consumer can have skipped the message.
    """


class MessageBatch(Protocol):
    """Messages taken from a queue: all that were delivered to this client. They are returned to the queue when the
    block ends, unless they were acknowledged.
    """

    @property
    def messages(self) -> Sequence[BrokerMessage]: ...

    @property
    def is_all(self) -> bool:
        """Whether the queue is certainly empty, and no other consumer holds any of its messages."""

    def acknowledge(self) -> bool:
        """Acknowledge the messages, which must be committed to the database before. Return whether the broker certainly
        received the acknowledgement.
        """


class Broker(Protocol):
    """An open connection to one place of one broker. Not thread-safe."""

    modes: frozenset[Mode]

    def measure_depth(self, *, reads: bool = False) -> Depth:
        """Count the messages. They are only read for this if `reads` is set, which needs the owner's consent."""

    def measure_lag(self, group: str) -> int | None:
        """Return how many messages a consumer group has not finished. None if the broker doesn't know the group.

        A queue has no groups: its messages wait for whoever consumes it.
        """
        return self.measure_depth().messages

    def list_places(self) -> list[ListedQueue]:
        """List the broker's queues, streams or topics. For this, a connection is opened to the place ""."""
        raise UnsupportedOperation("This broker doesn't list its queues.")

    def list_readers(self) -> list[str]:
        """List the consumer groups that each get all messages of the place. A queue has none."""
        return []

    def filter_active(self, groups: Sequence[str]) -> Sequence[str]:
        """Return the groups that have members, or all if the broker doesn't say."""
        return groups

    def check_destination(self) -> None:
        """Raise NoSuchQueue if the place to which messages would be sent doesn't exist."""
        self.measure_depth()

    def count_partitions(self) -> int | None:
        """Return None if the broker has no partitions."""
        return None

    def fetch_retention_ms(self) -> int | None:
        """Return how long messages are kept, or -1 if they don't expire. None if the broker doesn't say."""
        return None

    @abstractmethod
    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        """Tell whether sending can remove a message that a consumer still waits for. If so, `send` waits for room.

        The retention of messages that were consumed doesn't count. Raises no BrokerError.
        """

    @abstractmethod
    def assess_replacement(self) -> Hazard:
        """Tell whether a message becomes the value of its key, in place of a newer one. Raises no BrokerError."""

    def has_newer_value(self, message: OutgoingMessage) -> bool:
        """Whether the message's key has another value by now."""
        raise UnsupportedOperation("This broker has no values of keys.")

    def list_failure_origins(self) -> list[str]:
        """List the queues whose failed messages the broker moves to this place, if their messages don't name them."""
        return []

    def list_next_queues(self, queue: str, keys: Sequence[str]) -> list[str]:
        """List the queues to which the broker moves a message with these routing keys when it expires in `queue`."""
        return []

    def preview(self, message: OutgoingMessage) -> OutgoingMessage:
        """Return the body and the headers that `send` writes, where the destination's settings change them."""
        return message

    def trace_route(self, message: OutgoingMessage) -> RouteTrace:
        """Tell which way the message would take, without sending it. Raises SendingForbidden if that is known."""
        return RouteTrace()

    def explain_missing_receipts(self) -> str:
        """Return what this broker won't tell about sent messages, although its kind usually does, or ""."""
        return ""

    def has_listener(self, group: str) -> bool | None:
        """Whether a consumer is connected; of any group if `group` is "". None if the broker doesn't say."""
        return None

    def fetch_receipts(self, group: str, messages: Sequence[SentMessage]) -> list[Receipt]:
        """Tell for each message whether this consumer group has taken it. A queue has no groups."""

    def check_accepting(self) -> None:
        """Raise BrokerBusy if the broker would hold a message back without an answer."""
        return

    def read_since(self, since: datetime) -> Generator[BrokerMessage]:
        """Yield at least the messages that were stored since this time, without side effects."""
        raise UnsupportedOperation("A queue can't be searched without taking its messages.")

    def peek(self, cursor: str, limit: int) -> PeekResult:
        """Return up to `limit` messages after `cursor` ("" for the beginning), or MAX_BYTES, without side effects.

        A log that was deleted and created again, or replaced by another one of the same name, is recognized by the
        message at the cursor's position, or because the log ends before it.
        """

    def take(
        self, limit: int, *, on_exclusive: Callable[[], None] | None = None
    ) -> AbstractContextManager[MessageBatch]:
        """Take up to `limit` messages, or MAX_BYTES, exclusively. Raises QueueBusy if another consumer reads and only
        one may.

        `on_exclusive` is called when there is no other consumer, before any message is delivered.
        """

    def find_look_hazard(self) -> str:
        """Return why the queue might drop or move a message that is delivered and put back, or "" if it can't."""
        return "It is not known whether this queue keeps a message that is put back."

    def look(self, limit: int) -> list[BrokerMessage]:
        """Return up to `limit` messages of a queue, or MAX_BYTES, and put them back."""
        with self.take(limit) as batch:
            return list(batch.messages)

    def send(self, message: OutgoingMessage) -> SendOutcome:
        """Send one message, and wait until the broker accepts or refuses it.

        Content that can't be carried is reported as UNSENDABLE instead of raised, since it would fail each time. A
        BrokerError is only raised if nothing has been sent yet, such as DestinationFull.
        """

    def close(self) -> None: ...


class LogBroker:
    """Base class of places whose messages stay when they are read."""

    modes = frozenset({Mode.COUNTS, Mode.CURSOR})
    name: str

    def list_unread(self, group: str, positions: Set[str]) -> Set[str] | None:
        """Return the positions that a consumer group has not passed, or None if the broker doesn't know the group.

        The position "" stands for all messages so far.
        """
        raise NotImplementedError

    @abstractmethod
    def confirm_passed(self, group: str, messages: Sequence[SentMessage]) -> Iterator[tuple[SentMessage, Receipt]]:
        """Yield a receipt for each of these messages, whose positions a group has passed.

        A group also passes a message that the log has lost, or that it was made to skip. So a message was only taken
        if the group has read its way past it, and if it is still there or the group's acknowledgement has deleted it.
        """

    def fetch_receipts(self, group: str, messages: Sequence[SentMessage]) -> list[Receipt]:
        unread = self.list_unread(group, {message.position for message in messages})
        if unread is None:
            note = f"The broker knows no consumer group {group} of {self.name}."
            return [Receipt(Evidence.WAITING, note)] * len(messages)
        waiting = Receipt(Evidence.WAITING, f"The consumer group {group} has not taken it, or is still working on it.")
        receipts = {}
        passed = []
        for message in messages:
            if message.position in unread:
                receipts[message] = waiting
            elif message.position:
                passed.append(message)
            else:
                receipts[message] = TAKEN
        deadline = time.monotonic() + MAX_LOOKUP_S
        for message, receipt in self.confirm_passed(group, passed) if passed else ():
            receipts[message] = receipt
            if time.monotonic() > deadline:
                break
        postponed = Receipt(Evidence.TOO_EARLY, f"The registry hasn't looked for it in {self.name} yet.")
        return [receipts.get(message, postponed) for message in messages]

    def describe_loss(self, doubt: str = "") -> Receipt:
        note = f"It is no longer in {self.name}, so its consumer may never have received it. {doubt}"
        return Receipt(Evidence.GONE, note.strip())

    def describe_skip(self, group: str, doubt: str) -> Receipt:
        return Receipt(Evidence.GONE, f"The consumer group {group} may have passed it without receiving it. {doubt}")

    def take(
        self, limit: int, *, on_exclusive: Callable[[], None] | None = None
    ) -> AbstractContextManager[MessageBatch]:
        raise UnsupportedOperation("A log is read by offset. Its messages can't be taken out.")


RESTARTED = "The broker may have been restarted since it was sent."
LOG_RECREATED = PeekResult((), "", is_recreated=True)


def to_text(value: Value) -> str:
    """Return the value of a header as text, whatever its type."""
    if isinstance(value, bytes):
        return value.decode(errors="replace")
    return "" if value is None else str(value)


def needs_id_header(message: OutgoingMessage, *names: str) -> bool:
    """Whether MESSAGE_ID has to be added. `names` are the other headers in which this broker's messages have an ID."""
    if message.message_id in ("", get_header(message.headers, SDK_ID)):
        return False
    return not get_header(message.headers, MESSAGE_ID, *names)


def check_encodable(message: OutgoingMessage) -> str:
    """Describe the text in the message that can't be encoded as UTF-8, or return "". Clients fail on such text, and
    Kafka's client crashes.
    """
    texts = {"id": message.message_id} | {f"header {name!r}": name + to_text(value) for name, value in message.headers}
    return next(
        (f"Its {label} is not text that can be sent." for label, text in texts.items() if not _is_text(text)), ""
    )


def _is_text(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True


def get_header(headers: Headers, *names: str) -> str:
    """Return the value of the first of these headers that is present, as text. Names are case-insensitive."""
    by_name = {name.lower(): value for name, value in reversed(headers)}
    return next((to_text(by_name[name.lower()]) for name in names if name.lower() in by_name), "")
