"""Kafka: reads partitions by offset, and never commits the offsets of a consumer group."""

import hashlib
import json
import time
from bisect import bisect_left
from collections import deque
from collections.abc import Generator, Iterator, Sequence, Set
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime
from functools import cached_property
from itertools import chain
from operator import methodcaller
from typing import Any, NamedTuple

from confluent_kafka import (
    OFFSET_BEGINNING,
    TIMESTAMP_NOT_AVAILABLE,
    Consumer,
    ConsumerGroupState,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, ConfigResource, ResourceType  # type: ignore[attr-defined]

from .base import (
    ATTEMPT,
    ELSEWHERE,
    KAFKA_UNREAD,
    LOG_RECREATED,
    MAX_BYTES,
    MESSAGE_ID,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Depth,
    Headers,
    ListedQueue,
    LogBroker,
    LoginRefused,
    NoSuchQueue,
    OutgoingMessage,
    PeekResult,
    QueueAddress,
    SendOutcome,
    SendStatus,
    Unreachable,
    Value,
    check_encodable,
    get_header,
    needs_id_header,
    to_text,
)
from .hazards import NO_HAZARD, Answer, Hazard
from .kafka_login import build_connection_config
from .receipts import TAKEN, Evidence, Receipt, SentMessage

TIMEOUT_S = 10
METADATA_WAITS_S = (1, 3, 6)
"""Errors are only reported between requests, so the first request is short."""
MAX_THROTTLE_S = 2
"""Kafka reads nothing from a throttled connection, so a message might time out after it was written."""
MAX_GROUPS = 2_000
SEARCH_BATCH = 5_000
MAX_SEARCH_S = 10
LOOKUP_BATCH = 500
"""Sent records within so many offsets are looked up by one read."""
UNREADABLE = "The registry's Kafka user may not read {}, so it can't see whether Kafka has kept a message."
QUIET_S = 5
"""How many seconds a partition with unread messages may send nothing."""
LATEST_MS = 253_402_300_799_999
"""The last millisecond that `datetime` can represent."""
ID_HEADERS = ("ce_id", MESSAGE_ID)
GET_HEADERS = methodcaller("headers")
"""The client may return a value and set an exception at once. Called this way, Python always checks for the exception.
"""
PRODUCER_CONFIG = {
    "acks": "all",
    "enable.idempotence": True,
    "message.timeout.ms": TIMEOUT_S * 1000,
    # The client's maximum, so that the topic's limit decides. Its default is below that of Kafka.
    "message.max.bytes": 1_000_000_000,
}
ANY_PARTITION = -1
PARTITIONERS = {"murmur2": "murmur2_random", "crc32": "consistent_random", "fnv1a": "fnv1a_random"}
TOMBSTONE: tuple[str, Value] = ("kafka:value", "Empty: deletes the key from a compacted topic.")
"""Marks a message without a value, so that it is sent without one again. An edited body takes precedence."""
NOT_COPIED = "Kafka did not copy the record: errors.deadletterqueue.copy.record.enable is not set for its share group."
SHARE_GROUP = "__dlq.errors.topic"
UNSENDABLE_ERRORS = frozenset(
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


class ReadingForbidden(BrokerError):
    """The registry's user lacks the right READ on the topic."""


class PartitionCursor(NamedTuple):
    """The position reached in a partition: the next offset, and the trace of the message before it, if known."""

    next: int
    trace: str = ""


class Kafka(LogBroker, Broker):
    """A Kafka topic. The URL is host:port, or several separated by commas; kafkas://user:password@… uses TLS.

    The cursor is the position reached in each partition, as JSON.
    """

    def __init__(self, place: QueueAddress) -> None:
        self.name = place.name
        self.errors = deque[KafkaError](maxlen=20)
        """What the client reported in the background. Its exceptions don't name the cause."""
        common_config = build_connection_config(place)
        common_config |= {"log_level": 0, "socket.timeout.ms": TIMEOUT_S * 1000, "error_cb": self.errors.append}
        consumer_config = {
            "group.id": "integration-registry",
            "enable.auto.commit": False,
            "enable.auto.offset.store": False,
        }
        # Limits the client's prefetch.
        consumer_config |= {"fetch.wait.max.ms": 20, "queued.max.messages.kbytes": MAX_BYTES // 1_024}
        # The last offsets may have no message, because they are transaction markers or were compacted.
        consumer_config |= {"enable.partition.eof": True}
        self.reads = common_config | consumer_config
        self.consumer = Consumer(self.reads)
        self.producer_config: dict[str, Any] = common_config | PRODUCER_CONFIG
        self.producers: dict[tuple[str, str], Producer] = {}
        self.throttled_until = 0.0
        try:
            if self.name:
                self._list_partitions()
        except BrokerError:
            self.close()
            raise

    def measure_depth(self, *, reads: bool = False) -> Depth:
        bounds = self._fetch_bounds()
        first_offsets = {partition: low for partition, (low, high) in bounds.items() if low < high}
        return Depth(
            sum(high - low for low, high in bounds.values()), self._fetch_oldest_time(first_offsets) if reads else None
        )

    def measure_lag(self, group: str) -> int | None:
        bounds = self._fetch_bounds()
        offsets = self._fetch_committed(group, list(bounds))
        if offsets is None:
            return None
        return sum(high - max(low, offsets[partition]) for partition, (low, high) in bounds.items())

    def list_unread(self, group: str, positions: Set[str]) -> Set[str] | None:
        unread = {""} if "" in positions and self.measure_lag(group) else set()
        offsets = self._fetch_committed(group, self._list_partitions())
        if offsets is None:
            return None
        for position in positions - {""}:
            partition, offset = map(int, position.split("/"))
            if offsets.get(partition, 0) <= offset:
                unread.add(position)
        return unread

    def confirm_passed(self, group: str, messages: Sequence[SentMessage]) -> Iterator[tuple[SentMessage, Receipt]]:
        bounds = self._fetch_bounds()
        stored: dict[tuple[int, int], list[SentMessage]] = {}
        for message in messages:
            partition, offset = map(int, message.position.split("/"))
            low, high = bounds.get(partition, (0, 0))
            if offset < low:
                yield message, self.describe_loss()
            elif offset >= high:
                # It is lost, or behind another producer's open transaction.
                yield message, Receipt(Evidence.WAITING, f"Kafka doesn't show it in {self.name}.")
            else:
                stored.setdefault((partition, offset), []).append(message)
        try:
            for position, attempt in self._read_attempts(sorted(stored)):
                for message in stored.pop(position):
                    yield message, TAKEN if attempt and attempt == message.attempt else self.describe_loss()
        except ReadingForbidden:
            for message in chain(*stored.values()):
                yield message, Receipt(Evidence.UNTRACEABLE, UNREADABLE.format(self.name))

    def _read_attempts(self, positions: list[tuple[int, int]]) -> Iterator[tuple[tuple[int, int], str]]:
        """Yield the header ATTEMPT at each of these sorted partitions and offsets, or "" if there is no such record."""
        unread = deque(positions)
        while unread:
            partition, first = unread[0]
            _, last = positions[bisect_left(positions, (partition, first + LOOKUP_BATCH)) - 1]
            ends = {partition: last + 1}
            records = self._read({partition: first}, ends, LOOKUP_BATCH, {partition: first})
            if ends and not records:
                raise Unreachable(f"Kafka does not return the messages of {self.name}.")
            attempts = {int(record.position): get_header(record.headers, ATTEMPT) for record in records}
            reached = max(attempts) if ends else last
            while unread and unread[0] <= (partition, reached):
                position = unread.popleft()
                yield position, attempts.get(position[1], "")

    def explain_missing_receipts(self) -> str:
        partition, (_, high) = next(iter(self._fetch_bounds().items()))
        try:
            self._read({partition: high}, {partition: high + 1}, 1, {partition: high})
        except ReadingForbidden:
            return f"You will have to check the result yourself. {UNREADABLE.format(self.name)}"
        return ""

    def check_accepting(self) -> None:
        if (wait_s := self.throttled_until - time.monotonic()) > MAX_THROTTLE_S:
            raise BrokerBusy(f"Kafka throttles the registry for {wait_s:.0f} seconds, because of a quota.")

    def _on_throttle(self, event: Any) -> None:
        self.throttled_until = max(self.throttled_until, time.monotonic() + event.throttle_time)

    def _fetch_committed(self, group: str, partitions: list[int]) -> dict[int, int] | None:
        """Return the group's next offset in each partition, or None if it has committed none."""
        # Without a subscription, the client only reads the group's offsets and doesn't join it.
        reader = Consumer(self.reads | {"group.id": group})
        try:
            committed = reader.committed([TopicPartition(self.name, number) for number in partitions], TIMEOUT_S)
        except KafkaException as error:
            raise BrokerError(f"Kafka does not report the offsets of group {group}: {error.args[0].str()}") from None
        finally:
            reader.close()
        if errors := [partition.error for partition in committed if partition.error]:
            raise BrokerError(f"Kafka does not report the offsets of group {group}: {errors[0].str()}")
        offsets = {topic_partition.partition: topic_partition.offset for topic_partition in committed}
        return offsets if any(offset >= 0 for offset in offsets.values()) else None

    def read_since(self, since: datetime) -> Generator[BrokerMessage]:
        bounds = self._fetch_bounds()
        milliseconds = int(since.timestamp() * 1000)
        try:
            firsts = self.consumer.offsets_for_times(
                [TopicPartition(self.name, partition, milliseconds) for partition in bounds], TIMEOUT_S
            )
        except KafkaException as error:
            raise BrokerError(f"Kafka does not look up a time in {self.name}: {error.args[0].str()}") from None
        start = {first.partition: first.offset for first in firsts if first.offset >= 0}
        ends = {partition: bounds[partition][1] for partition in start if start[partition] < bounds[partition][1]}
        while ends:
            messages = self._read(start, ends, SEARCH_BATCH, start)
            if ends and not messages:
                raise Unreachable(f"Kafka does not return the messages of {self.name}.")
            start |= {int(message.partition): int(message.position) + 1 for message in messages}
            yield from messages

    def list_places(self) -> list[ListedQueue]:
        return [ListedQueue(name) for name in self._fetch_topics(None) if not name.startswith("__")]

    def count_partitions(self) -> int:
        return len(self._list_partitions())

    def fetch_retention_ms(self) -> int:
        # A topic that is only compacted ignores its retention.
        return int(self._get_setting("retention.ms")) if "delete" in self._get_setting("cleanup.policy") else -1

    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        try:
            is_limited = (
                "delete" in self._get_setting("cleanup.policy") and self._get_setting("retention.bytes") != "-1"
            )
        except BrokerError as error:
            return Hazard(Answer.UNKNOWN, str(error))
        if is_limited:
            return Hazard(
                Answer.UNKNOWN, f"{self.name} has retention.bytes, and Kafka doesn't say how many bytes wait."
            )
        return NO_HAZARD

    def assess_replacement(self) -> Hazard:
        try:
            is_compacted = "compact" in self._get_setting("cleanup.policy")
        except BrokerError as error:
            return Hazard(Answer.UNKNOWN, str(error))
        return Hazard(Answer.YES, f"{self.name} is compacted.") if is_compacted else NO_HAZARD

    def has_newer_value(self, message: OutgoingMessage) -> bool:
        if message.key is None:
            return False
        if isinstance(self._latest_hashes, BrokerError):
            raise self._latest_hashes
        # Compaction removes a tombstone too.
        return self._latest_hashes.get(message.key, _hash(b"")) != _hash(message.body)

    @cached_property
    def _latest_hashes(self) -> dict[bytes, bytes] | BrokerError:
        """The hash of each key's latest body. The topic is read once for each connection, also if that fails."""
        deadline = time.monotonic() + MAX_SEARCH_S
        hashes = {}
        try:
            with closing(self.read_since(datetime.fromtimestamp(0, UTC))) as records:
                for record in records:
                    if time.monotonic() > deadline:
                        return BrokerError(f"That takes more than {MAX_SEARCH_S} seconds.")
                    hashes[record.key or b""] = _hash(record.body)
        except BrokerError as error:
            return error
        return hashes

    def _get_setting(self, name: str) -> str:
        if isinstance(self._config, BrokerError):
            raise self._config
        if name not in self._config:
            raise BrokerError(f"Kafka does not tell the {name} of {self.name}.")
        return str(self._config[name].value)

    @cached_property
    def _config(self) -> dict[str, Any] | BrokerError:
        admin = self._open_admin()
        topic = ConfigResource(ResourceType.TOPIC, self.name)
        try:
            return dict(admin.describe_configs([topic], request_timeout=TIMEOUT_S)[topic].result())
        except KafkaException as error:
            return BrokerError(f"Kafka does not describe the settings of {self.name}: {error.args[0].str()}")

    def _open_admin(self) -> AdminClient:
        admin = AdminClient(
            {name: value for name, value in self.producer_config.items() if name not in PRODUCER_CONFIG}
        )
        admin.poll(0)
        return admin

    def list_readers(self) -> list[str]:
        partitions = self._list_partitions()
        admin = self._open_admin()
        try:
            listing = admin.list_consumer_groups(request_timeout=TIMEOUT_S).result()
            if listing.errors or len(listing.valid) > MAX_GROUPS:
                raise BrokerError(f"Kafka lists only some consumer groups, or more than {MAX_GROUPS:,}.")
            answers: dict[str, Any] = {}
            for group in listing.valid:
                topic_partitions = [TopicPartition(self.name, partition) for partition in partitions]
                request = ConsumerGroupTopicPartitions(group.group_id, topic_partitions)
                answers |= admin.list_consumer_group_offsets([request], request_timeout=TIMEOUT_S)
            offsets = {group: answer.result().topic_partitions for group, answer in answers.items()}
        except KafkaException as error:
            raise BrokerError(f"Kafka does not list its consumer groups: {error.args[0].str()}") from None
        return [group for group, positions in offsets.items() if any(position.offset >= 0 for position in positions)]

    def has_listener(self, group: str) -> bool | None:
        groups = self.list_readers()
        if group in groups:
            groups = [group]
        # A consumer that assigns its own partitions, as Flink does, is no member of its group.
        return True if groups and self.filter_active(groups) else None

    def filter_active(self, groups: Sequence[str]) -> Sequence[str]:
        admin = self._open_admin()
        try:
            listing = admin.list_consumer_groups(request_timeout=TIMEOUT_S).result()
        except KafkaException as error:
            raise BrokerError(f"Kafka does not list its consumer groups: {error.args[0].str()}") from None
        empty_groups = {group.group_id for group in listing.valid if group.state == ConsumerGroupState.EMPTY}
        return [group for group in groups if group not in empty_groups]

    def peek(self, cursor: str, limit: int) -> PeekResult:
        old_cursors = _parse_cursor(cursor)
        bounds = self._fetch_bounds()
        if any(position.next > bounds.get(partition, (0, 0))[1] for partition, position in old_cursors.items()):
            return LOG_RECREATED
        skipped = any(
            partition in old_cursors and old_cursors[partition].next < low for partition, (low, _) in bounds.items()
        )
        cursors = {
            partition: max(old_cursors.get(partition, PartitionCursor(low)), PartitionCursor(low))
            for partition, (low, _) in bounds.items()
        }
        # Start with the last message seen: it shows whether this is still the same log.
        start = {partition: max(cursors[partition].next - 1, low) for partition, (low, _) in bounds.items()}
        ends = {partition: high for partition, (_, high) in bounds.items() if start[partition] < high}
        new_offsets = {partition: cursors[partition].next for partition in ends}
        messages = self._read(start, ends, limit + len(ends), new_offsets)
        old_messages = [message for message in messages if int(message.position) < cursors[int(message.partition)].next]
        if any(cursors[int(message.partition)].trace not in ("", message.trace) for message in old_messages):
            return LOG_RECREATED
        new_messages = [
            message for message in messages if int(message.position) >= cursors[int(message.partition)].next
        ][:limit]
        cursors |= {
            int(message.partition): PartitionCursor(int(message.position) + 1, message.trace)
            for message in (*old_messages, *new_messages)
        }
        return PeekResult(tuple(new_messages), _format_cursor(cursors), skipped)

    def send(self, message: OutgoingMessage) -> SendOutcome:
        if reason := check_encodable(message):
            return SendOutcome(SendStatus.UNSENDABLE, reason)
        if KAFKA_UNREAD in dict(message.headers):
            return SendOutcome(SendStatus.UNSENDABLE, "Its headers could not be read, so it is not sent.")
        self.check_accepting()
        is_partition_missing = message.partition not in (None, *self._list_partitions())
        if is_partition_missing:
            message = replace(message, partition=None)
        answer = self._produce(message, compression="none")
        if isinstance(answer, KafkaError) and answer.code() == KafkaError.MSG_SIZE_TOO_LARGE:
            # The limit applies after compression, so the message may have fitted when its producer compressed it.
            answer = self._produce(message, compression="gzip")
        if not isinstance(answer, SendOutcome):
            return _classify_error(answer, otherwise=SendStatus.UNKNOWN)
        if answer.sent == SendStatus.CONFIRMED and is_partition_missing:
            return replace(
                answer, reason="Its original partition doesn't exist, so the partition was chosen by its key."
            )
        return answer

    def _produce(self, message: OutgoingMessage, *, compression: str) -> KafkaError | SendOutcome:
        """Return the broker's error, or else the outcome."""
        settings = (PARTITIONERS[message.partitioner], compression)
        if settings not in self.producers:
            self.producers[settings] = Producer(
                self.producer_config
                | {"partitioner": settings[0], "compression.type": compression, "throttle_cb": self._on_throttle}
            )
        producer = self.producers[settings]
        answers: list[KafkaError | SendOutcome] = []
        try:
            producer.produce(
                self.name,
                None if not message.body and TOMBSTONE in message.headers else message.body,
                message.key,
                partition=ANY_PARTITION if message.partition is None else message.partition,
                headers=_encode_headers(message),
                on_delivery=lambda error, stored: answers.append(_confirm(stored) if error is None else error),
            )
        except (KafkaException, BufferError) as produce_error:
            return _classify_error(produce_error.args[0], otherwise=SendStatus.REFUSED)
        try:
            producer.flush(TIMEOUT_S * 2)
        except (KafkaException, SystemError) as fatal_error:
            # The producer can't be used after a fatal error, which Python may raise as a SystemError.
            del self.producers[settings]
            return _classify_error(_unwrap_fatal_error(fatal_error), otherwise=SendStatus.UNKNOWN)
        if not answers:
            return SendOutcome(SendStatus.UNKNOWN, "Kafka did not confirm that it received the message.")
        return answers[0]

    def close(self) -> None:
        self.consumer.close()

    def _fetch_topics(self, name: str | None) -> dict[str, Any]:
        for wait_s in METADATA_WAITS_S:
            try:
                topics: dict[str, Any] = self.consumer.list_topics(name, timeout=wait_s).topics
            except KafkaException as error:
                cause = self._find_cause(error.args[0])
            else:
                return topics
            if cause.code() == KafkaError._AUTHENTICATION:
                raise LoginRefused(f"Kafka refuses the login: {cause.str()}")
            if _is_tls_error(cause):
                raise Unreachable(f"The TLS connection to Kafka fails: {cause.str()}")
        raise Unreachable(f"Kafka is not responding: {cause.str()}")

    def _find_cause(self, error: KafkaError) -> KafkaError:
        """Return the most informative of the errors that the client has reported, or else this one."""
        self.consumer.poll(0)
        causes = [cause for cause in reversed(self.errors) if cause.code() != KafkaError._ALL_BROKERS_DOWN]
        refusals = [cause for cause in causes if cause.code() == KafkaError._AUTHENTICATION or _is_tls_error(cause)]
        return [*refusals, *causes, error][0]

    def _list_partitions(self) -> list[int]:
        topic = self._fetch_topics(self.name)[self.name]
        if topic.error and topic.error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED:
            raise BrokerError(f"The registry's Kafka user may not describe the topic {self.name}.")
        if topic.error and topic.error.code() == KafkaError.LEADER_NOT_AVAILABLE:
            raise BrokerBusy(f"The topic {self.name} has no leader at the moment.")
        if topic.error:
            raise NoSuchQueue(f"There is no topic {self.name}: {topic.error.str()}.")
        return sorted(topic.partitions)

    def _fetch_bounds(self) -> dict[int, tuple[int, int]]:
        """Return the first offset of each partition, and the offset after its last."""
        partitions = [TopicPartition(self.name, partition) for partition in self._list_partitions()]
        try:
            watermarks = {
                topic_partition.partition: self.consumer.get_watermark_offsets(topic_partition, timeout=TIMEOUT_S)
                for topic_partition in partitions
            }
        except KafkaException as error:
            cause = self._find_cause(error.args[0])
            raise BrokerError(f"Kafka does not report the offsets of {self.name}: {cause.str()}") from None
        if missing := [str(partition) for partition, bounds in watermarks.items() if bounds is None]:
            raise Unreachable(f"Kafka does not report the offsets of partition {', '.join(missing)}.")
        return {partition: bounds for partition, bounds in watermarks.items() if bounds is not None}

    def _fetch_oldest_time(self, first_offsets: dict[int, int]) -> datetime | None:
        """Return when the oldest message was written, which Kafka only reports with the first message of each
        partition.
        """
        ends = {partition: low + 1 for partition, low in first_offsets.items()}
        first_messages = self._read(first_offsets, dict(ends), len(first_offsets), ends)
        return min((message.placed_at for message in first_messages if message.placed_at), default=None)

    def _read(
        self, start: dict[int, int], ends: dict[int, int], limit: int, new_offsets: dict[int, int]
    ) -> list[BrokerMessage]:
        """Read up to `limit` messages from `start`, or until the messages from the `new_offsets` offsets on reach
        MAX_BYTES. Partitions that were read to their end are removed from `ends`.
        """
        if not ends:
            return []
        self.consumer.assign(
            [TopicPartition(self.name, partition_id, start[partition_id] or OFFSET_BEGINNING) for partition_id in ends]
        )
        messages, size = list[BrokerMessage](), 0
        try:
            quiet_at = time.monotonic() + QUIET_S
            while ends and len(messages) < limit and time.monotonic() < quiet_at:
                for message in self.consumer.consume(min(limit - len(messages), 500), timeout=0.05):
                    if error := message.error():
                        if error.code() == KafkaError._PARTITION_EOF:
                            ends.pop(message.partition() or 0, None)
                        elif error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED:
                            raise ReadingForbidden(f"Kafka does not return {self.name}: {error.str()}")
                        elif error.code() != KafkaError.GROUP_AUTHORIZATION_FAILED:
                            raise BrokerError(f"Kafka does not return {self.name}: {error.str()}")
                        # The client requires a group name, but the group is never used: the registry stores the offsets
                        # itself.
                        continue
                    quiet_at = time.monotonic() + QUIET_S
                    broker_message = _convert_message(message)
                    partition = int(broker_message.partition)
                    if partition in ends:
                        messages.append(broker_message)
                        size += (
                            len(broker_message.body) if int(broker_message.position) >= new_offsets[partition] else 0
                        )
                        if int(broker_message.position) + 1 >= ends[partition]:
                            ends.pop(partition)
                    if size >= MAX_BYTES:
                        return messages
        finally:
            self.consumer.unassign()
        return messages


def _hash(body: bytes) -> bytes:
    return hashlib.sha256(body).digest()


def _parse_cursor(cursor: str) -> dict[int, PartitionCursor]:
    """Parse a cursor. Cursors in an older format only contain offsets."""
    entries = json.loads(cursor or "{}").items()
    return {
        int(partition): PartitionCursor(*position) if isinstance(position, list) else PartitionCursor(position)
        for partition, position in entries
    }


def _format_cursor(cursors: dict[int, PartitionCursor]) -> str:
    return json.dumps({str(partition): cursors[partition] for partition in sorted(cursors)})


def _is_tls_error(error: KafkaError) -> bool:
    """An alert after the handshake, such as for a client certificate, is reported as a failure of the transport."""
    return error.code() == KafkaError._SSL or "alert" in error.str()


def _confirm(stored: Message) -> SendOutcome:
    # Kafka may omit the offset when it confirms a repeated request.
    offset = stored.offset()
    position = "" if offset is None or offset < 0 else f"{stored.partition()}/{offset}"
    return SendOutcome(SendStatus.CONFIRMED, position=position)


def _classify_error(error: Any, *, otherwise: SendStatus) -> SendOutcome:
    """Return what an error says about the message it was reported for."""
    if not isinstance(error, KafkaError):
        return SendOutcome(otherwise, str(error))
    if error.code() in UNSENDABLE_ERRORS:
        return SendOutcome(SendStatus.UNSENDABLE, error.str())
    if error.code() in REFUSALS:
        return SendOutcome(SendStatus.REFUSED, error.str())
    return SendOutcome(otherwise, error.str())


def _unwrap_fatal_error(error: BaseException) -> Any:
    """Return the error that the Kafka client reported before it stopped."""
    cause = error if isinstance(error, KafkaException) else error.__cause__
    return cause.args[0] if isinstance(cause, KafkaException) else error


def _encode_headers(message: OutgoingMessage) -> Any:
    """Return the headers in Kafka's format. Kafka has no message IDs, so the ID is only in the headers."""
    headers = [(name, _encode_header(value)) for name, value in message.headers if (name, value) != TOMBSTONE]
    if needs_id_header(message, *ID_HEADERS):
        headers.append((MESSAGE_ID, message.message_id.encode()))
    return headers


def _encode_header(value: Value) -> bytes | None:
    return value if isinstance(value, bytes | None) else to_text(value).encode()


def _read_headers(message: Message) -> Headers:
    """Return the headers of a message. The client decodes names as UTF-8 and fails on all headers if one isn't, which
    must not prevent the message from being collected.
    """
    try:
        raw_headers: Any = GET_HEADERS(message) or ()
    except SystemError, UnicodeDecodeError:
        return ((KAFKA_UNREAD, "A header name is not UTF-8."),)
    return tuple((name, value) for name, value in raw_headers)


def _convert_message(message: Message) -> BrokerMessage:
    headers = _read_headers(message)
    body = message.value()
    kind, milliseconds = message.timestamp()
    # Producers may write any number as a timestamp, including microseconds.
    has_timestamp = kind != TIMESTAMP_NOT_AVAILABLE and 0 <= milliseconds <= LATEST_MS
    placed_at = datetime.fromtimestamp(milliseconds / 1000, UTC) if has_timestamp else None
    if body is None:
        is_notice_only = any(name == SHARE_GROUP for name, _ in headers)
        headers = (*headers, (ELSEWHERE, NOT_COPIED) if is_notice_only else TOMBSTONE)
    return BrokerMessage(
        position=str(message.offset()),
        body=body or b"",
        headers=headers,
        key=message.key(),
        message_id=get_header(headers, *ID_HEADERS),
        placed_at=placed_at,
        partition=str(message.partition()),
    )
