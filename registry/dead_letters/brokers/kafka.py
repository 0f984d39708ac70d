"""Kafka: reads partitions by offset, and never commits the offsets of a consumer group."""

import json
import time
from dataclasses import replace
from datetime import UTC, datetime
from operator import methodcaller
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, unquote

from confluent_kafka import (
    OFFSET_BEGINNING,
    TIMESTAMP_NOT_AVAILABLE,
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)

from .base import (
    ELSEWHERE,
    KAFKA_UNREAD,
    MADE_ANEW,
    MAX_BYTES,
    MESSAGE_ID,
    Broker,
    BrokerError,
    Depth,
    Found,
    Headers,
    Log,
    Looked,
    NoSuchPlace,
    Outcome,
    Outgoing,
    Place,
    Sent,
    Unreachable,
    Value,
    first,
    text_of,
    unwritable,
)

TIMEOUT_S = 10
QUIET_S = 5
"""How many seconds a partition with unread messages may send nothing."""
LATEST_MS = 253_402_300_799_999
"""The last millisecond that `datetime` can represent."""
KNOWN_BY = ("ce_id", MESSAGE_ID)
GIVEN = methodcaller("headers")
"""The client may return a value and set an exception at once. Called this way, Python always checks for the exception.
"""
SENDS = {
    "acks": "all",
    "enable.idempotence": True,
    "message.timeout.ms": TIMEOUT_S * 1000,
    # The client's maximum, so that the topic's limit decides. Its default is below that of Kafka.
    "message.max.bytes": 1_000_000_000,
}
ANY_PARTITION = -1
PARTITIONERS = {"murmur2": "murmur2_random", "crc32": "consistent_random", "fnv1a": "fnv1a_random"}
NOTHING: tuple[str, Value] = ("kafka:value", "Empty: deletes the key from a compacted topic.")
"""Marks a message without a value, so that it is sent without one again. An edited body takes precedence."""
NOT_COPIED = "Kafka did not copy the record: errors.deadletterqueue.copy.record.enable is not set for its share group."
SHARE_GROUP = "__dlq.errors.topic"
UNFIT = frozenset(
    {
        KafkaError.MSG_SIZE_TOO_LARGE,
        KafkaError.INVALID_MSG,
        KafkaError.INVALID_MSG_SIZE,
        KafkaError.INVALID_RECORD,
        KafkaError.INVALID_TIMESTAMP,
        KafkaError.RECORD_LIST_TOO_LARGE,
    }
)
"""Errors of messages that no broker of this topic accepts."""
REFUSALS = frozenset(
    {
        KafkaError.UNKNOWN_TOPIC_OR_PART,
        KafkaError._UNKNOWN_TOPIC,
        KafkaError._UNKNOWN_PARTITION,
        KafkaError.TOPIC_AUTHORIZATION_FAILED,
        KafkaError.CLUSTER_AUTHORIZATION_FAILED,
        KafkaError.TOPIC_EXCEPTION,
    }
)
"""Errors after which the broker certainly doesn't have the message."""


class Ended(NamedTuple):
    """The position reached in a partition: the next offset, and the trace of the message before it, if known."""

    next: int
    trace: str = ""


class Kafka(Log, Broker):
    """A Kafka topic. The URL is host:port, or several separated by commas; kafkas://user:password@… uses TLS.

    The cursor is the position reached in each partition, as JSON.
    """

    def __init__(self, place: Place) -> None:
        self.name = place.name
        shared = {**_reached(place.url), "log_level": 0, "socket.timeout.ms": TIMEOUT_S * 1000}
        reads = {"group.id": "integration-registry", "enable.auto.commit": False, "enable.auto.offset.store": False}
        # Limits the client's prefetch.
        reads |= {"fetch.wait.max.ms": 20, "queued.max.messages.kbytes": MAX_BYTES // 1_024}
        # The last offsets may have no message, because they are transaction markers or were compacted.
        reads |= {"enable.partition.eof": True}
        self.reads = shared | reads
        self.consumer = Consumer(self.reads)
        self.sends = shared | SENDS
        self.producers: dict[tuple[str, str], Producer] = {}
        self._partitions()

    def depth(self, *, reads: bool = False) -> Depth:
        bounds = self._bounds()
        lying = {each: low for each, (low, high) in bounds.items() if low < high}
        return Depth(sum(high - low for low, high in bounds.values()), self._oldest(lying) if reads else None)

    def lag(self, group: str) -> int | None:
        bounds = self._bounds()
        # Without a subscription, the client only reads the group's offsets and doesn't join it.
        reader = Consumer(self.reads | {"group.id": group})
        try:
            places = [TopicPartition(self.name, each) for each in bounds]
            reached = {each.partition: each.offset for each in reader.committed(places, timeout=TIMEOUT_S)}
        except KafkaException as problem:
            raise BrokerError(f"Kafka does not report the offsets of group {group}: {problem}") from None
        finally:
            reader.close()
        if all(offset < 0 for offset in reached.values()):
            return None
        return sum(high - max(low, reached[each]) for each, (low, high) in bounds.items())

    def look(self, cursor: str, limit: int) -> Looked:
        held, bounds = _ended(cursor), self._bounds()
        if any(ended.next > bounds.get(each, (0, 0))[1] for each, ended in held.items()):
            return MADE_ANEW
        skipped = any(each in held and held[each].next < low for each, (low, _) in bounds.items())
        ended = {each: max(held.get(each, Ended(low)), Ended(low)) for each, (low, _) in bounds.items()}
        # Start with the last message seen: it shows whether this is still the same log.
        start = {each: max(ended[each].next - 1, low) for each, (low, _) in bounds.items()}
        ends = {each: high for each, (_, high) in bounds.items() if start[each] < high}
        new = {each: ended[each].next for each in ends}
        read = self._read(start, ends, limit + len(ends), new)
        seen = [each for each in read if int(each.position) < ended[int(each.partition)].next]
        if any(ended[int(each.partition)].trace not in ("", each.trace) for each in seen):
            return MADE_ANEW
        found = [each for each in read if int(each.position) >= ended[int(each.partition)].next][:limit]
        ended |= {int(each.partition): Ended(int(each.position) + 1, each.trace) for each in (*seen, *found)}
        return Looked(tuple(found), _cursor(ended), skipped)

    def send(self, message: Outgoing) -> Outcome:
        if why := unwritable(message):
            return Outcome(Sent.UNFIT, why)
        if KAFKA_UNREAD in dict(message.headers):
            return Outcome(Sent.UNFIT, "Its headers could not be read, so it is not sent.")
        is_gone = message.partition not in (None, *self._partitions())
        if is_gone:
            message = replace(message, partition=None)
        error = self._produce(message, compression="none")
        if isinstance(error, KafkaError) and error.code() == KafkaError.MSG_SIZE_TOO_LARGE:
            # The limit applies after compression, so the message may have fitted when its producer compressed it.
            error = self._produce(message, compression="gzip")
        if isinstance(error, Outcome):
            return error
        if error is not None:
            return _told(error, otherwise=Sent.UNKNOWN)
        return Outcome(Sent.CONFIRMED, "Its original partition doesn't exist, so its key chose one." if is_gone else "")

    def _produce(self, message: Outgoing, *, compression: str) -> KafkaError | Outcome | None:
        """Return the broker's error or None, or the outcome if the broker didn't answer."""
        settings = (PARTITIONERS[message.partitioner], compression)
        if settings not in self.producers:
            self.producers[settings] = Producer(
                self.sends | {"partitioner": settings[0], "compression.type": compression}
            )
        producer = self.producers[settings]
        answers: list[KafkaError | None] = []
        try:
            producer.produce(
                self.name,
                None if not message.body and NOTHING in message.headers else message.body,
                message.key,
                partition=ANY_PARTITION if message.partition is None else message.partition,
                headers=_headers(message),
                on_delivery=lambda error, _: answers.append(error),
            )
        except (KafkaException, BufferError) as refused:
            return _told(refused.args[0], otherwise=Sent.REFUSED)
        try:
            producer.flush(TIMEOUT_S * 2)
        except (KafkaException, SystemError) as fatal:
            # The producer can't be used after a fatal error, which Python may raise as a SystemError.
            del self.producers[settings]
            return _told(_fatal(fatal), otherwise=Sent.UNKNOWN)
        if not answers:
            return Outcome(Sent.UNKNOWN, "Kafka did not confirm that it received the message.")
        return answers[0]

    def close(self) -> None:
        self.consumer.close()

    def _partitions(self) -> list[int]:
        try:
            topics = self.consumer.list_topics(self.name, timeout=TIMEOUT_S).topics
        except KafkaException as problem:
            raise Unreachable(f"Kafka is not responding: {problem.args[0].str()}") from None
        topic = topics[self.name]
        if topic.error:
            raise NoSuchPlace(f"There is no topic {self.name}: {topic.error.str()}.")
        return sorted(topic.partitions)

    def _bounds(self) -> dict[int, tuple[int, int]]:
        """Return the first offset of each partition, and the offset after its last."""
        places = [TopicPartition(self.name, each) for each in self._partitions()]
        try:
            asked = {each.partition: self.consumer.get_watermark_offsets(each, timeout=TIMEOUT_S) for each in places}
        except KafkaException as problem:
            raise BrokerError(f"Kafka does not report the offsets of {self.name}: {problem}") from None
        if missing := [str(each) for each, bounds in asked.items() if bounds is None]:
            raise Unreachable(f"Kafka does not report the offsets of partition {', '.join(missing)}.")
        return {each: bounds for each, bounds in asked.items() if bounds is not None}

    def _oldest(self, lying: dict[int, int]) -> datetime | None:
        """Return when the oldest message was written, which Kafka only reports with the first message of each
        partition.
        """
        ends = {each: low + 1 for each, low in lying.items()}
        first = self._read(lying, dict(ends), len(lying), ends)
        return min((each.placed_at for each in first if each.placed_at), default=None)

    def _read(self, start: dict[int, int], ends: dict[int, int], limit: int, new: dict[int, int]) -> list[Found]:
        """Read up to `limit` messages from `start`, or until the messages from the `new` offsets on reach MAX_BYTES."""
        if not ends:
            return []
        self.consumer.assign([TopicPartition(self.name, each, start[each] or OFFSET_BEGINNING) for each in ends])
        found, size = list[Found](), 0
        try:
            quiet_at = time.monotonic() + QUIET_S
            while ends and len(found) < limit and time.monotonic() < quiet_at:
                for message in self.consumer.consume(min(limit - len(found), 500), timeout=0.05):
                    if error := message.error():
                        if error.code() == KafkaError._PARTITION_EOF:
                            ends.pop(message.partition() or 0, None)
                        elif error.code() != KafkaError.GROUP_AUTHORIZATION_FAILED:
                            raise BrokerError(f"Kafka does not return {self.name}: {error.str()}")
                        # The client requires a group name, but the group is never used: the registry stores the offsets
                        # itself.
                        continue
                    quiet_at = time.monotonic() + QUIET_S
                    one = _found(message)
                    partition = int(one.partition)
                    if partition in ends:
                        found.append(one)
                        size += len(one.body) if int(one.position) >= new[partition] else 0
                        if int(one.position) + 1 >= ends[partition]:
                            ends.pop(partition)
                    if size >= MAX_BYTES:
                        return found
        finally:
            self.consumer.unassign()
        return found


def _ended(cursor: str) -> dict[int, Ended]:
    """Parse a cursor. Cursors in an older format only contain offsets."""
    told = json.loads(cursor or "{}").items()
    return {int(each): Ended(*ended) if isinstance(ended, list) else Ended(ended) for each, ended in told}


def _cursor(ended: dict[int, Ended]) -> str:
    return json.dumps({str(each): ended[each] for each in sorted(ended)})


def _told(error: Any, *, otherwise: Sent) -> Outcome:
    """Return what an error says about the message it was reported for."""
    if not isinstance(error, KafkaError):
        return Outcome(otherwise, str(error))
    known = Sent.UNFIT if error.code() in UNFIT else Sent.REFUSED if error.code() in REFUSALS else otherwise
    return Outcome(known, error.str())


def _fatal(raised: BaseException) -> Any:
    """Return the error that the Kafka client reported before it stopped."""
    said = raised if isinstance(raised, KafkaException) else raised.__cause__
    return said.args[0] if isinstance(said, KafkaException) else raised


def _reached(url: str) -> dict[str, Any]:
    """Return the client's connection settings."""
    scheme, _, rest = url.rpartition("://")
    login, _, hosts = rest.partition("?")[0].rstrip("/").rpartition("@")
    user, _, password = login.partition(":")
    protocol = f"{'sasl_' if login else ''}{'ssl' if scheme == 'kafkas' else 'plaintext'}"
    told = {"bootstrap.servers": hosts, "security.protocol": protocol}
    if login:
        mechanism = dict(parse_qsl(url.partition("?")[2])).get("sasl", "PLAIN")
        told |= {"sasl.mechanism": mechanism, "sasl.username": unquote(user), "sasl.password": unquote(password)}
    return told


def _headers(message: Outgoing) -> Any:
    """Return the headers in Kafka's format. Kafka has no message ids, so the id is only in the headers."""
    given = [(name, _header(value)) for name, value in message.headers if (name, value) != NOTHING]
    named = bool(first(message.headers, *KNOWN_BY)) or not message.message_id
    return given if named else [*given, (MESSAGE_ID, message.message_id.encode())]


def _header(value: Value) -> bytes | None:
    return value if isinstance(value, bytes | None) else text_of(value).encode()


def _headers_of(message: Message) -> Headers:
    """Return the headers of a message. The client decodes names as UTF-8 and fails on all headers if one isn't, which
    must not prevent the message from being collected.
    """
    try:
        given: Any = GIVEN(message) or ()
    except (SystemError, UnicodeDecodeError):
        return ((KAFKA_UNREAD, "A header name is not UTF-8."),)
    return tuple((name, value) for name, value in given)


def _found(message: Message) -> Found:
    headers, body = _headers_of(message), message.value()
    kind, milliseconds = message.timestamp()
    # Producers may write any number as a timestamp, including microseconds.
    is_moment = kind != TIMESTAMP_NOT_AVAILABLE and 0 <= milliseconds <= LATEST_MS
    placed_at = datetime.fromtimestamp(milliseconds / 1000, UTC) if is_moment else None
    if body is None:
        is_word_only = any(name == SHARE_GROUP for name, _ in headers)
        headers = (*headers, (ELSEWHERE, NOT_COPIED) if is_word_only else NOTHING)
    return Found(
        position=str(message.offset()),
        body=body or b"",
        headers=headers,
        key=message.key(),
        message_id=first(headers, *KNOWN_BY),
        placed_at=placed_at,
        partition=str(message.partition()),
    )
