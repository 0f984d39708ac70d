"""RabbitMQ: takes messages from queues by consuming them, and copies messages from streams by offset."""

import hashlib
import re
import struct
import sys
import time
from collections import deque
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any
from urllib.parse import unquote, urlsplit

import amqp
from amqp import sasl
from amqp.exceptions import (
    AccessRefused,
    AMQPError,
    ChannelError,
    FrameSyntaxError,
    MessageNacked,
    NotAllowed,
    NotFound,
    PreconditionFailed,
    RecoverableConnectionError,
)

from . import amqp_messages, delivery_limits, frames, rabbitmq_limits, rabbitmq_receipts
from .base import (
    AMQP_UNREAD,
    LOG_RECREATED,
    MAX_BYTES,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Depth,
    DestinationFull,
    Headers,
    LoginRefused,
    MessageBatch,
    NoSuchQueue,
    OutgoingMessage,
    PeekResult,
    QueueAddress,
    QueueBusy,
    SendingForbidden,
    SendOutcome,
    SendStatus,
    Unreachable,
    UnsupportedOperation,
    get_header,
)
from .hazards import NO_HAZARD, Answer, Hazard, find_worst
from .rabbitmq_description import CLASSIC, EXCHANGE, QUORUM, RABBITMQ, STREAM
from .rabbitmq_management import NO_STATISTICS, Management, is_wait_queue, read_setting
from .rabbitmq_routes import Route, Router
from .receipts import Receipt, RouteTrace, SentMessage

OFFSET = "x-stream-offset"
DELIVERIES = "x-delivery-count"
COUNTERS = frozenset({DELIVERIES, "x-acquired-count"})
FAILURE_HEADERS = frozenset({"x-death", "x-opt-deaths"})
RECOUNTING_VERSIONS = ((4, 0), (4, 3))
"""In versions from the first of these up to (not including) the second, returning a dead letter resets its delivery
count.
"""
TYPE_NAMING_VERSION = (3, 10)
"""From this version on, a queue refuses the consumer arguments of other types."""
POLLS = ("get", "get_no_ack", "get_empty")
CONSUMER_WAIT_S = 1
SILENT_S = 0.1
"""After this many seconds without a message, the queue is asked whether it has more."""
QUIET_S = 0.5
"""After this many seconds without a message, a stream has been read to its end."""
TIMEOUT_S = 10
MAX_CALL_DEPTH = 200_000
MAX_IN_TRANSIT = 50
"""The maximum number of unacknowledged messages in transit. Their size is unknown until they arrive, and the messages
of a consumer that died only return to the queue in order if they were one such batch.
"""
LATEST_S = 253_402_300_799
"""The last second that `datetime` can represent."""
MAX_CHUNK_SIZE = 100_000
FRAME = 20
"""The size of the frame around a message's headers, which have to fit into one frame."""
ENCODE_ERRORS = (struct.error, TypeError, ValueError, AttributeError, FrameSyntaxError, RecursionError)
"""The client's errors for values that AMQP can't represent."""
MAX_KEY_SIZE = 255
BLOCKED = "RabbitMQ blocks publishers, because it is low on memory or disk space."
CHECK_YOURSELF = "You will have to check the result yourself."
STREAM_RECEIPTS = "RabbitMQ doesn't report how far a stream was read."


class RabbitMQ(Broker):
    """A queue or stream by its name, or for the kind `exchange`, an "exchange:routing key" that can only be sent to.
    That routing key is for messages whose own isn't known.

    The cursor of a stream is the offset and the trace of the last message seen. Only the trace distinguishes the stream
    from another one of the same name.
    """

    def __init__(self, place: QueueAddress) -> None:
        self.place = place
        self.is_stream = place.kind == STREAM
        self.modes = frozenset(RABBITMQ.list_modes(place.kind))
        self.largest_body_size = 1
        """The size of the largest body in the last batch from a queue."""
        self.management = Management(place.ask_management)
        self.router = Router(place, self.management, self._may_name_queue, cache(self._may_write))
        self.is_blocked = False
        self.awaits_confirmation = False
        self.connection = _build_connection(place)
        self.connection.on_blocked = self._on_blocked
        self.connection.on_unblocked = self._on_unblocked
        try:
            self.connection.connect()
            # The client ignores its own read timeout in the middle of a frame.
            self.connection.sock.settimeout(TIMEOUT_S)
        except (AccessRefused, NotAllowed) as error:
            self.connection.collect()
            raise LoginRefused(f"RabbitMQ refuses the login: {_describe_error(error)}") from None
        except (AMQPError, OSError) as error:
            raise Unreachable(f"RabbitMQ is not responding: {_describe_error(error)}") from None

    def measure_depth(self, *, reads: bool = False) -> Depth:
        with self._open_channel() as channel:
            message_count = channel.queue_declare(self.place.name, passive=True).message_count
        if not self.is_stream:
            return Depth(message_count)
        # Streams are only counted every few seconds, and report 0 before the first count.
        return self._measure_stream() if reads else Depth(message_count or None)

    def check_destination(self) -> None:
        with self._open_channel() as channel:
            if self.place.kind == EXCHANGE:
                channel.exchange_declare(self.place.name.partition(":")[0], "direct", passive=True)
            else:
                channel.queue_declare(self.place.name, passive=True)

    def list_readers(self) -> list[str]:
        if self.is_stream:
            raise UnsupportedOperation("RabbitMQ doesn't know who reads a stream.")
        return []

    def measure_lag(self, group: str) -> int | None:
        # Consumers of a stream store their positions themselves.
        return None if self.is_stream else self.measure_depth().messages

    def trace_route(self, message: OutgoingMessage) -> RouteTrace:
        if _has_long_key(message):
            return RouteTrace()
        route = self.router.choose(message)
        # Only topic exchanges have permissions for each key.
        if not self.router.may_write(route.exchange, route.key if route.exchange else ""):
            exchange = route.exchange or "amq.default"
            raise SendingForbidden(f"The registry's RabbitMQ user needs the permission to write to {exchange}.")
        return self.router.trace(message)

    def explain_missing_receipts(self) -> str:
        if self.is_stream:
            return f"{CHECK_YOURSELF} {STREAM_RECEIPTS}"
        try:
            if not self.management.has_statistics():
                return NO_STATISTICS
        except UnsupportedOperation:
            return f"{CHECK_YOURSELF} {rabbitmq_receipts.NO_COUNTS} An administrator can add its URL to the broker."
        except BrokerError as error:
            return f"{CHECK_YOURSELF} {rabbitmq_receipts.NO_COUNTS} {error}"
        return ""

    def has_listener(self, group: str) -> bool | None:
        if self.place.kind in (EXCHANGE, STREAM):
            return None
        with self._open_channel() as channel:
            if channel.queue_declare(self.place.name, passive=True).consumer_count:
                return True
        # A program that polls the queue isn't among its consumers.
        with suppress(BrokerError):
            if self.management.has_statistics():
                is_polled = any(self.management.count_events(self.place.name, event) for event in POLLS)
                return None if is_polled else False
        return None

    def list_failure_origins(self) -> list[str]:
        feeders = self.management.find_feeders(self.place.name, ())
        return sorted(name for name, settings in feeders.items() if not is_wait_queue(settings))

    def list_next_queues(self, queue: str, keys: Sequence[str]) -> list[str]:
        if queue not in self.management.list_queues():
            return []
        settings = self.management.fetch_queue(queue)
        exchange = read_setting(settings, "dead-letter-exchange")
        own_key = read_setting(settings, "dead-letter-routing-key")
        if exchange is None:
            return []
        return sorted(self.management.find_queues(exchange, keys if own_key is None else [own_key]))

    def fetch_receipts(self, group: str, messages: Sequence[SentMessage]) -> list[Receipt]:
        """The groups of an exchange are the queues that it delivers to."""
        if self.is_stream:
            raise UnsupportedOperation(STREAM_RECEIPTS)
        is_exchange = self.place.kind == EXCHANGE
        if is_exchange and not self._may_name_queue(group):
            raise UnsupportedOperation("Name the queues of the exchange as its consumer groups in the design.")
        name = group if is_exchange else self.place.name
        with self._open_channel() as channel:
            queue = channel.queue_declare(name, passive=True)
        management = Management(self.place.ask_management)
        state = rabbitmq_receipts.QueueState(name, queue.message_count, queue.consumer_count, management)
        return state.build_receipts(messages)

    def read_since(self, since: datetime) -> Generator[BrokerMessage]:
        if not self.is_stream:
            raise UnsupportedOperation("A queue can't be searched without taking its messages.")
        return self._iter_stream(since, sys.maxsize)

    def _measure_stream(self) -> Depth:
        """Count the messages between the first and last offset of a stream."""
        oldest = self._read("first", 1)
        last = self._read_last() if oldest else None
        return Depth(int(last.position) - int(oldest[0].position) + 1 if last else 0)

    def _read_last(self) -> BrokerMessage | None:
        """Return the last message of a stream. RabbitMQ sends its whole chunk."""
        with closing(self._iter_stream("last", MAX_CHUNK_SIZE)) as chunk:
            return next(iter(deque(chunk, maxlen=1)), None)

    def peek(self, cursor: str, limit: int) -> PeekResult:
        if not self.is_stream:
            raise UnsupportedOperation(
                "A queue counts every delivery and may drop a message after too many. It can only be read by consuming."
            )
        position, _, trace = cursor.partition(" ")
        if not position:
            messages = self._read("first", limit)
            return PeekResult(tuple(messages), _format_cursor(messages[-1]) if messages else "")
        after = int(position)
        # Start with the last message seen: if it is still there, no later message was dropped.
        messages = self._read(after, limit + 1, last_seen=after)
        if not messages:
            last = self._read_last()
            return LOG_RECREATED if last and int(last.position) < after else PeekResult((), cursor)
        has_cursor_message = messages[0].position == position
        if has_cursor_message and trace not in ("", _compute_trace(messages[0]), _compute_legacy_trace(messages[0])):
            return LOG_RECREATED
        new_messages = messages[1:] if has_cursor_message else messages[:limit]
        return PeekResult(
            tuple(new_messages), _format_cursor((new_messages or messages)[-1]), int(messages[0].position) > after + 1
        )

    def _read(self, start: int | str, limit: int, *, last_seen: int = -1) -> list[BrokerMessage]:
        """Read up to `limit` messages from `start`, or until the bodies after offset `last_seen` reach MAX_BYTES."""
        batch, size = list[BrokerMessage](), 0
        with closing(self._iter_stream(start, limit)) as messages:
            for message in messages:
                batch.append(message)
                size += len(message.body) if int(message.position) > last_seen else 0
                if size >= MAX_BYTES:
                    break
        return batch

    def _iter_stream(self, start: int | str | datetime, limit: int) -> Generator[BrokerMessage]:
        """Yield the messages one by one, so that they don't have to be kept in memory."""
        min_offset = start if isinstance(start, int) else 0
        received = deque[BrokerMessage]()
        count = 0
        with self._open_channel() as channel, _raise_recursion_limit():
            channel.basic_qos(0, min(limit, MAX_IN_TRANSIT), False)

            def on_message(message: Any) -> None:
                channel.basic_ack(message.delivery_tag)
                offset = message.headers.get(OFFSET, 0)
                # RabbitMQ sends a stream from the beginning of the chunk that contains the offset.
                if offset >= min_offset:
                    received.append(_convert_message(str(offset), message))

            channel.basic_consume(self.place.name, callback=on_message, arguments={OFFSET: start})
            with suppress(TimeoutError):
                while count < limit:
                    self.connection.drain_events(timeout=QUIET_S)
                    while received and count < limit:
                        count += 1
                        yield received.popleft()

    def take(
        self, limit: int, *, on_exclusive: Callable[[], None] | None = None
    ) -> AbstractContextManager[MessageBatch]:
        if self.is_stream:
            raise UnsupportedOperation("A stream is read by offset. Its messages can't be taken out.")
        return self._take(limit, on_exclusive)

    @contextmanager
    def _take(self, limit: int, on_exclusive: Callable[[], None] | None) -> Iterator[MessageBatch]:
        with self._open_channel() as channel:
            lease = _Lease(channel, self.place, recounts=self._resets_delivery_count())
            with _raise_recursion_limit():
                self._fill(lease, limit, on_exclusive)
            # Closing the channel returns unacknowledged messages. This counts as a delivery in every version; from
            # RabbitMQ 4 on, returning them with a reject or nack does not.
            yield lease

    def _resets_delivery_count(self) -> bool:
        version = self._read_version()
        since, until = RECOUNTING_VERSIONS
        return version is not None and since <= version < until

    def _read_version(self) -> tuple[int, int] | None:
        version = re.match(r"(\d+)\.(\d+)", str(self.connection.server_properties.get("version", "")))
        return (int(version[1]), int(version[2])) if version else None

    def find_look_hazard(self) -> str:
        if self.place.kind == CLASSIC and self._is_classic():
            return ""
        try:
            settings = self.management.fetch_queue(self.place.name)
        except BrokerError as error:
            return f"{delivery_limits.UNREAD} {error}"
        return delivery_limits.find_hazard(settings, self._read_version())

    def _is_classic(self) -> bool:
        """Ask the broker whether this is a classic queue, because the configured kind may be wrong.

        AMQP only reveals a queue's type in the error with which it refuses an argument meant for streams.
        """
        if (self._read_version() or (0, 0)) < TYPE_NAMING_VERSION:
            return False
        with self._open_channel() as channel:
            channel.basic_qos(0, 1, False)
            try:
                channel.basic_consume(self.place.name, arguments={OFFSET: "next"})
            except PreconditionFailed as error:
                return str(error).endswith("rabbit_classic_queue")
        return False

    def look(self, limit: int) -> list[BrokerMessage]:
        """Messages are fetched without a consumer: an auto-delete queue is deleted when its last consumer leaves."""
        with self._open_channel() as channel, _raise_recursion_limit():
            lease = _Lease(channel, self.place, recounts=False)
            for _ in range(min(limit, lease.count_ready())):
                if sum(len(message.body) for message in lease.messages) >= MAX_BYTES or not lease.fetch_one():
                    break
            return lease.messages

    def _fill(self, lease: _Lease, limit: int, on_exclusive: Callable[[], None] | None) -> None:
        """Take as many messages as there are, up to the limit, and make sure no others are in transit afterwards."""
        available = min(limit, lease.count_ready())
        if not available:
            return
        if on_exclusive:
            on_exclusive()
        # Assume that the next messages are no larger than the last ones.
        count = min(available, MAX_IN_TRANSIT, max(1, MAX_BYTES // self.largest_body_size))
        lease.consume(count)
        deadline = time.monotonic() + TIMEOUT_S
        while len(lease.messages) < count and time.monotonic() < deadline:
            self._drain_one_event()
        if len(lease.messages) < count:
            # Some messages have left the queue, such as expired ones. Don't receive others in their place.
            lease.stop()
        self.largest_body_size = max(1, *(len(message.body) for message in lease.messages))
        lease.is_all = lease.is_alone_with_all()

    def _drain_one_event(self) -> bool:
        """Process the client's next event. Return whether there was one."""
        try:
            self.connection.drain_events(timeout=SILENT_S)
        except TimeoutError:
            return False
        return True

    def send(self, message: OutgoingMessage) -> SendOutcome:
        if AMQP_UNREAD in dict(message.headers):
            return SendOutcome(SendStatus.UNSENDABLE, "Part of it could not be read, so it is not sent.")
        if _has_long_key(message):
            return SendOutcome(SendStatus.UNSENDABLE, f"Its routing key has more than {MAX_KEY_SIZE} bytes.")
        route = self.router.choose(message, is_sending=True)
        amqp_message = amqp_messages.build_message(message)
        if route.hidden_key:
            amqp_message.table += (("BCC", [route.hidden_key]),)
        if reason := self._check_sendable(amqp_message):
            return SendOutcome(SendStatus.UNSENDABLE, reason)
        queues = self.router.list_queues(message, route)
        receivers = set(queues)
        with suppress(BrokerError):
            receivers |= self._find_receivers(route)
        for queue in sorted(receivers):
            self._require_room(queue, len(message.body))
        position = rabbitmq_receipts.record_counts(self.management, queues)
        run = rabbitmq_receipts.record_run(self.management, queues)
        outcome = self._publish(amqp_message, route.exchange, route.key)
        if outcome.sent == SendStatus.CONFIRMED:
            return SendOutcome(SendStatus.CONFIRMED, route.change, position, run)
        return outcome

    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        if _has_long_key(message):
            return NO_HAZARD
        try:
            queues = self._find_receivers(self.router.choose(message))
            hazards = [rabbitmq_limits.assess_removal(queue, self.management.fetch_queue(queue)) for queue in queues]
        except BrokerError as error:
            return Hazard(Answer.UNKNOWN, f"The limits of the queues can't be read. {error}")
        return find_worst(hazards)

    def assess_replacement(self) -> Hazard:
        return NO_HAZARD

    def _find_receivers(self, route: Route) -> set[str]:
        """An exchange also delivers to the queues of other consumers."""
        if self.place.kind != EXCHANGE:
            return {self.place.name}
        return self.management.find_queues(route.exchange, route.keys)

    def _require_room(self, queue: str, size: int) -> None:
        """A full queue may confirm the message, and drop its oldest one or make a dead letter of it."""
        try:
            settings = self.management.fetch_queue(queue)
        except BrokerError:
            return
        if not rabbitmq_limits.has_limit(settings):
            return
        ready_count = settings.get("messages_ready") or 0
        # The queue's own count is current, but asking for it may take a permission.
        with suppress(BrokerError), self._open_channel() as channel:
            ready_count = channel.queue_declare(queue, passive=True).message_count
        if not rabbitmq_limits.has_room(settings, ready_count, size):
            raise DestinationFull(f"{queue} is full, and would drop or refuse a message.")

    def check_accepting(self) -> None:
        """RabbitMQ only tells of an alarm once a connection has published."""
        self.router.may_write(self.place.name.partition(":")[0] if self.place.kind == EXCHANGE else "", "")

    def _may_write(self, exchange: str, key: str) -> bool:
        """Publish in a transaction and roll it back: RabbitMQ checks the permission, and delivers nothing."""
        with self._open_channel() as channel:
            channel.tx_select()
            try:
                # The channel's own method would turn on confirmations, which a transaction can't have.
                amqp.Channel.basic_publish(channel, amqp.Message(b"-"), exchange, key)
                channel.tx_rollback()
            except ChannelError as error:
                return not isinstance(error, AccessRefused)
        return True

    def _on_blocked(self, _reason: str) -> None:
        """Fail at once, because RabbitMQ has stopped reading the connection. Only wait for a pending confirmation."""
        self.is_blocked = True
        if not self.awaits_confirmation:
            raise BrokerBusy(BLOCKED)

    def _on_unblocked(self) -> None:
        self.is_blocked = False

    def _publish(self, message: Any, exchange: str, key: str) -> SendOutcome:
        returned: list[Any] = []
        with self._open_channel() as channel:
            channel.events["basic_return"].add(lambda *args: returned.append(args))
            self.awaits_confirmation = True
            try:
                # Without `mandatory`, the broker also confirms messages that it routes to no queue.
                channel.basic_publish(message, exchange, key, mandatory=True, timeout=TIMEOUT_S)
            except MessageNacked:
                return SendOutcome(SendStatus.REFUSED, "RabbitMQ refused it: the queue is full or not available.")
            except PreconditionFailed as error:
                return SendOutcome(SendStatus.UNSENDABLE, _describe_error(error))
            except (NotFound, AccessRefused) as error:
                return SendOutcome(SendStatus.REFUSED, _describe_error(error))
            except (AMQPError, OSError) as connection_error:
                return SendOutcome(
                    SendStatus.UNKNOWN, BLOCKED if self.is_blocked else _describe_error(connection_error)
                )
            finally:
                self.awaits_confirmation = False
        if returned:
            route = f"{exchange}:{key}" if exchange and key else self.place.name
            return SendOutcome(SendStatus.REFUSED, f"No queue is bound to {route}.")
        return SendOutcome(SendStatus.CONFIRMED)

    def _may_name_queue(self, key: str) -> bool:
        """Whether the default exchange might deliver a message with this routing key to a queue of that name."""
        if not key:
            return False
        # RabbitMQ answers for its own names, and removes line breaks from the names it is asked about.
        if key.startswith("amq.") or not key.isprintable():
            return True
        with self._open_channel() as channel:
            try:
                channel.queue_declare(key, passive=True)
            except AccessRefused:
                # Since RabbitMQ 4.2.6, the question takes a permission for that name.
                with suppress(BrokerError):
                    return key in self.management.list_queues()
            except ChannelError as error:
                return not isinstance(error, NotFound)
        return True

    def _check_sendable(self, message: Any) -> str:
        """Describe the content that AMQP can't carry, or return "". RabbitMQ closes the connection on such messages."""
        size = _measure_properties(message)
        if size is None:
            build = partial(amqp_messages.ExactMessage, b"", types={})
            single_parts = [(f"header {name!r}", build(((name, value),))) for name, value in message.table]
            single_parts += [(name, build((), **{name: value})) for name, value in message.properties.items()]
            part_name = next((what for what, part in single_parts if _measure_properties(part) is None), "headers")
            return f"AMQP has no way to write its {part_name}."
        max_size = self.connection.frame_max - FRAME
        return f"Its headers have {size:,} bytes, but RabbitMQ accepts {max_size:,}." if size > max_size else ""

    def close(self) -> None:
        with suppress(AMQPError, OSError, BrokerBusy):
            if not self.is_blocked:
                self.connection.close()
        self.connection.collect()

    @contextmanager
    def _open_channel(self) -> Iterator[Any]:
        if self.is_blocked:
            raise BrokerBusy(BLOCKED)
        try:
            channel = self.connection.channel()
            # By default, the client decodes a body by its content encoding, and the original bytes are lost.
            channel.auto_decode = False
            try:
                yield channel
            finally:
                # The outcome is already known, so errors while closing the channel don't matter.
                if channel.is_open and self.connection.connected and not self.is_blocked:
                    with suppress(AMQPError, OSError, BrokerBusy):
                        channel.close()
        except NotFound as error:
            raise NoSuchQueue(f"{self.place.name}: {_describe_error(error)}") from None
        except (RecoverableConnectionError, OSError) as connection_error:
            raise Unreachable(f"RabbitMQ is not responding: {_describe_error(connection_error)}") from None
        except AMQPError as error:
            raise BrokerError(f"{self.place.name}: {_describe_error(error)}") from None


class _Lease:
    """Messages delivered and not yet acknowledged. Acknowledging the last delivery number acknowledges all."""

    def __init__(self, channel: Any, place: QueueAddress, *, recounts: bool) -> None:
        self.channel = channel
        self.recounts = recounts
        self.queue = place.name
        self.counts_deliveries = place.kind == QUORUM
        self.messages: list[BrokerMessage] = []
        self.is_settled = False
        self.is_all = False
        self.tag = ""

    def count_ready(self) -> int:
        """Return the number of messages in the queue, after all other consumers have left and their messages are back.

        0 doesn't always mean that the queue is empty: a quorum queue that can't answer within 250 ms reports 0.
        """
        return self._wait_until_alone(0)

    def consume(self, count: int) -> None:
        """Receive this many messages, and no more."""
        self.channel.basic_qos(0, count, False)
        try:
            self.tag = self.channel.basic_consume(self.queue, exclusive=True, callback=self._on_message)
        except AccessRefused:
            raise self._build_busy_error() from None
        # Quorum queues ignore the exclusive flag, so check for other consumers.
        self._wait_until_alone(1)

    def fetch_one(self) -> bool:
        """Receive the next message. Return whether there was one."""
        message = self.channel.basic_get(self.queue)
        if message is not None:
            self._on_message(message)
        return message is not None

    def stop(self) -> None:
        """Stop receiving. Messages in transit arrive before the broker's answer."""
        self.channel.basic_cancel(self.tag)
        self.tag = ""

    def _wait_until_alone(self, readers: int) -> int:
        """Return the number of messages in the queue. Consumers that have just left, including this one's last batch,
        are counted until their messages are back, so wait a little.
        """
        deadline = time.monotonic() + CONSUMER_WAIT_S
        while (queue_state := self._fetch_queue_state()).consumer_count > readers:
            if time.monotonic() > deadline:
                raise self._build_busy_error()
            time.sleep(0.02)
        waiting: int = queue_state.message_count
        return waiting

    def is_alone_with_all(self) -> bool:
        """Whether this is the only consumer, and the queue empty. With a consumer, the queue reports its real state."""
        queue_state = self._fetch_queue_state()
        return queue_state.consumer_count == 1 and not queue_state.message_count

    def _fetch_queue_state(self) -> Any:
        return self.channel.queue_declare(self.queue, passive=True)

    def _build_busy_error(self) -> QueueBusy:
        return QueueBusy(f"Another consumer reads {self.queue}, and only one is allowed.")

    def _on_message(self, message: Any) -> None:
        count = _parse_delivery_count((message.headers or {}).get(DELIVERIES)) if self.counts_deliveries else None
        broker_message = _convert_message(str(message.delivery_tag), message, count)
        is_recounted = self.recounts and any(name in FAILURE_HEADERS for name, _ in broker_message.headers)
        is_redelivered = bool(message.delivery_info["redelivered"])
        self.messages.append(replace(broker_message, is_recounted=is_recounted, is_redelivered=is_redelivered))

    def acknowledge(self) -> bool:
        if self.messages and not self.is_settled:
            # Stay the only consumer until here, and leave before the acknowledgement, which would make the broker send
            # more messages.
            self._leave()
            self.channel.basic_ack(int(self.messages[-1].position), multiple=True)
        self.is_settled = True
        return self._is_ack_received()

    def _is_ack_received(self) -> bool:
        """Whether the acknowledgement was received. The broker doesn't confirm it, but counts this consumer until the
        queue holds none of its messages. A message count of 0 may mean that the queue can't answer.
        """
        deadline = time.monotonic() + CONSUMER_WAIT_S
        while (queue_state := self._fetch_queue_state()).consumer_count and time.monotonic() < deadline:
            time.sleep(0.005)
        return not queue_state.consumer_count and bool(queue_state.message_count)

    def _leave(self) -> None:
        if self.tag:
            self.channel.basic_cancel(self.tag, nowait=True)


def _has_long_key(message: OutgoingMessage) -> bool:
    return len((message.routing_key or "").encode(errors="surrogatepass")) > MAX_KEY_SIZE


def _format_cursor(last: BrokerMessage) -> str:
    return f"{last.position} {_compute_trace(last)}"


def _compute_trace(message: BrokerMessage) -> str:
    """Return the trace without the time, because older cursors were computed without it."""
    return replace(message, placed_at=None).trace


def _compute_legacy_trace(message: BrokerMessage) -> str:
    """Return the trace that cursors of version 0.2.0 contain, which converted bodies to UTF-8."""
    try:
        return _compute_trace(
            replace(message, body=message.body.decode(get_header(message.headers, "amqp:content_encoding")).encode())
        )
    except LookupError, ValueError:
        return ""


def _build_connection(place: QueueAddress) -> Any:
    parts = urlsplit(place.url)
    tls = place.tls
    # Without the expected host name, any valid certificate would be accepted.
    tls_options = {"server_hostname": parts.hostname, "ca_certs": tls.authority_file}
    tls_options |= {"certfile": tls.certificate_file, "keyfile": tls.key_file}
    user, password = unquote(parts.username or "guest"), unquote(parts.password or "guest")
    # By itself, the client prefers EXTERNAL wherever the server offers it, and ignores the password.
    password_logins = [sasl.AMQPLAIN(user, password), sasl.PLAIN(user, password)]
    port = parts.port or (5671 if parts.scheme == "amqps" else 5672)
    return amqp.Connection(
        host=f"{parts.hostname}:{port}",
        virtual_host=unquote(parts.path[1:]) or "/",
        authentication=[sasl.EXTERNAL()] if tls.certificate_file and not parts.username else password_logins,
        ssl=tls_options if parts.scheme == "amqps" else False,
        connect_timeout=TIMEOUT_S,
        read_timeout=TIMEOUT_S,
        write_timeout=TIMEOUT_S,
        confirm_publish=True,
        frame_handler=frames.build_frame_handler,
    )


@contextmanager
def _raise_recursion_limit() -> Iterator[None]:
    """Raise Python's recursion limit while messages arrive: the client parses nested tables recursively."""
    old_limit = sys.getrecursionlimit()
    sys.setrecursionlimit(MAX_CALL_DEPTH)
    try:
        yield
    finally:
        sys.setrecursionlimit(old_limit)


def _convert_message(position: str, message: Any, delivery_count: int | None = None) -> BrokerMessage:
    properties = message.properties
    headers, property_headers = amqp_messages.read_headers(message)
    sent_at = properties.get("timestamp", 0)
    body = message.body if isinstance(message.body, bytes) else message.body.encode()
    return BrokerMessage(
        position=position,
        body=body,
        headers=(*headers, *property_headers),
        message_id=properties.get("message_id", ""),
        placed_at=datetime.fromtimestamp(sent_at, UTC) if 0 < sent_at <= LATEST_S else None,
        delivered=delivery_count,
        mark=_compute_mark(body, headers),
    )


def _parse_delivery_count(count: Any) -> int:
    """Return the delivery count. A quorum queue only sends it from the second delivery on."""
    return count if isinstance(count, int) else 0


def _compute_mark(body: bytes, headers: Headers) -> str:
    """Return a hash that stays the same when a message is returned, and changes when a message of the same ID fails
    again.
    """
    stable_headers = sorted((name, repr(value)) for name, value in headers if name.lower() not in COUNTERS)
    return hashlib.sha256(repr((body, stable_headers)).encode(errors="surrogatepass")).hexdigest()[:12]


def _measure_properties(message: Any) -> int | None:
    """Return the size of the headers and properties in AMQP's format, or None if they can't be encoded."""
    try:
        return len(message._serialize_properties())
    except ENCODE_ERRORS:
        return None


def _describe_error(error: BaseException) -> str:
    return str(error) or type(error).__name__
