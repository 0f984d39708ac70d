"""RabbitMQ: takes messages from queues by consuming them, and copies messages from streams by offset."""

import hashlib
import re
import struct
import sys
import time
from collections import deque
from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from typing import Any
from urllib.parse import unquote, urlsplit

import amqp
from amqp.exceptions import (
    AccessRefused,
    AMQPError,
    ChannelError,
    FrameSyntaxError,
    MessageNacked,
    NotFound,
    PreconditionFailed,
    RecoverableConnectionError,
)

from . import amqp_messages, frames
from .base import (
    AMQP_UNREAD,
    MADE_ANEW,
    MAX_BYTES,
    Broker,
    BrokerError,
    Busy,
    Depth,
    Found,
    Headers,
    Looked,
    Mode,
    NoSuchPlace,
    NotPossible,
    Outcome,
    Outgoing,
    Place,
    Sent,
    Taken,
    Unreachable,
    first,
)

STREAM, QUORUM, EXCHANGE = "stream", "quorum", "exchange"
OFFSET = "x-stream-offset"
DELIVERIES = "x-delivery-count"
COUNTERS = frozenset({DELIVERIES, "x-acquired-count"})
DIED = frozenset({"x-death", "x-opt-deaths"})
RECOUNTING = ((4, 0), (4, 3))
"""In versions from the first of these up to (not including) the second, returning a dead letter resets its delivery
count.
"""
PATIENCE_S = 1
SILENT_S = 0.1
"""After this many seconds without a message, the queue is asked whether it has more."""
QUIET_S = 0.5
"""After this many seconds without a message, a stream has been read to its end."""
TIMEOUT_S = 10
MAX_CALL_DEPTH = 200_000
HANDFUL = 50
"""The maximum number of unacknowledged messages in transit. Their size is unknown until they arrive, and the messages
of a consumer that died only return to the queue in order if they were one such batch.
"""
LATEST_S = 253_402_300_799
"""The last second that `datetime` can represent."""
MAX_CHUNK_SIZE = 100_000
FRAME = 20
"""The size of the frame around a message's headers, which have to fit into one frame."""
NO_WAY = (struct.error, TypeError, ValueError, AttributeError, FrameSyntaxError, RecursionError)
"""The client's errors for values that AMQP can't represent."""
MAX_KEY_SIZE = 255


class RabbitMQ(Broker):
    """A queue or stream by its name, or for the kind `exchange`, an "exchange:routing key" that can only be sent to.
    That routing key is for messages whose own isn't known.

    The cursor of a stream is the offset and the trace of the last message seen. Only the trace distinguishes the stream
    from another one of the same name.
    """

    def __init__(self, place: Place) -> None:
        self.place = place
        self.is_stream = place.kind == STREAM
        self.modes = frozenset({Mode.COUNTS, Mode.CURSOR if self.is_stream else Mode.CONSUME})
        self.largest = 1
        """The size of the largest body in the last batch from a queue."""
        self.is_queue_name: dict[str, bool] = {}
        self.connection = _connection(place.url)
        try:
            self.connection.connect()
        except (AMQPError, OSError) as problem:
            raise Unreachable(f"RabbitMQ is not responding: {_said(problem)}") from None

    def depth(self, *, reads: bool = False) -> Depth:
        with self._channel() as channel:
            there = channel.queue_declare(self.place.name, passive=True).message_count
        if not self.is_stream:
            return Depth(there)
        # Streams are only counted every few seconds, and report 0 before the first count.
        return self._length() if reads else Depth(there or None)

    def lag(self, group: str) -> int | None:
        # Consumers of a stream store their positions themselves.
        return None if self.is_stream else self.depth().messages

    def _length(self) -> Depth:
        """Count the messages between the first and last offset of a stream."""
        oldest = self._read("first", 1)
        last = self._last() if oldest else None
        return Depth(int(last.position) - int(oldest[0].position) + 1 if last else 0)

    def _last(self) -> Found | None:
        """Return the last message of a stream. RabbitMQ sends its whole chunk."""
        with closing(self._stream("last", MAX_CHUNK_SIZE)) as chunk:
            return next(iter(deque(chunk, maxlen=1)), None)

    def look(self, cursor: str, limit: int) -> Looked:
        if not self.is_stream:
            raise NotPossible(
                "A queue counts every delivery and may drop a message after some. Messages are consumed, or not read."
            )
        position, _, trace = cursor.partition(" ")
        if not position:
            found = self._read("first", limit)
            return Looked(tuple(found), _cursor(found[-1]) if found else "")
        after = int(position)
        # Start with the last message seen: if it is still there, no later message was dropped.
        found = self._read(after, limit + 1, seen=after)
        if not found:
            last = self._last()
            return MADE_ANEW if last and int(last.position) < after else Looked((), cursor)
        is_there = found[0].position == position
        if is_there and trace not in ("", _trace(found[0]), _trace_as_utf8(found[0])):
            return MADE_ANEW
        new = found[1:] if is_there else found[:limit]
        return Looked(tuple(new), _cursor((new or found)[-1]), int(found[0].position) > after + 1)

    def _read(self, start: int | str, limit: int, *, seen: int = -1) -> list[Found]:
        """Read up to `limit` messages from `start`, or until the bodies after the offset `seen` reach MAX_BYTES."""
        found, size = list[Found](), 0
        with closing(self._stream(start, limit)) as messages:
            for each in messages:
                found.append(each)
                size += len(each.body) if int(each.position) > seen else 0
                if size >= MAX_BYTES:
                    break
        return found

    def _stream(self, start: int | str, limit: int) -> Generator[Found]:
        """Yield the messages one by one, so that they don't have to be kept in memory."""
        least = start if isinstance(start, int) else 0
        came, told = deque[Found](), 0
        with self._channel() as channel, _deep_tables():
            channel.basic_qos(0, min(limit, HANDFUL), False)

            def take_in(message: Any) -> None:
                channel.basic_ack(message.delivery_tag)
                offset = message.headers.get(OFFSET, 0)
                # RabbitMQ sends a stream from the beginning of the chunk that contains the offset.
                if offset >= least:
                    came.append(_found(str(offset), message))

            channel.basic_consume(self.place.name, callback=take_in, arguments={OFFSET: start})
            with suppress(TimeoutError):
                while told < limit:
                    self.connection.drain_events(timeout=QUIET_S)
                    while came and told < limit:
                        told += 1
                        yield came.popleft()

    def take(self, limit: int, *, once_alone: Callable[[], None] | None = None) -> AbstractContextManager[Taken]:
        if self.is_stream:
            raise NotPossible("A stream is read by offset. Its messages can't be taken out.")
        return self._take(limit, once_alone)

    @contextmanager
    def _take(self, limit: int, once_alone: Callable[[], None] | None) -> Iterator[Taken]:
        with self._channel() as channel:
            custody = _Custody(channel, self.place, recounts=self._recounts())
            with _deep_tables():
                self._fill(custody, limit, once_alone)
            # Closing the channel returns unacknowledged messages. This counts as a delivery in every version; from
            # RabbitMQ 4 on, returning them with a reject or nack does not.
            yield custody

    def _recounts(self) -> bool:
        version = re.match(r"(\d+)\.(\d+)", str(self.connection.server_properties.get("version", "")))
        since, until = RECOUNTING
        return version is not None and since <= (int(version[1]), int(version[2])) < until

    def _fill(self, custody: "_Custody", limit: int, once_alone: Callable[[], None] | None) -> None:
        """Take as many messages as there are, up to the limit, and make sure no others are in transit afterwards."""
        wanted = min(limit, custody.ready())
        if not wanted:
            return
        if once_alone:
            once_alone()
        # Assume that the next messages are no larger than the last ones.
        count = min(wanted, HANDFUL, max(1, MAX_BYTES // self.largest))
        custody.consume(count)
        deadline = time.monotonic() + TIMEOUT_S
        while len(custody.messages) < count and time.monotonic() < deadline:
            self._heard()
        if len(custody.messages) < count:
            # Some messages have left the queue, such as expired ones. Don't receive others in their place.
            custody.stop()
        self.largest = max(1, *(len(each.body) for each in custody.messages))
        custody.is_all = custody.is_alone_with_all()

    def _heard(self) -> bool:
        """Process the client's next event. Return whether there was one."""
        try:
            self.connection.drain_events(timeout=SILENT_S)
        except TimeoutError:
            return False
        return True

    def send(self, message: Outgoing) -> Outcome:
        if AMQP_UNREAD in dict(message.headers):
            return Outcome(Sent.UNFIT, "Part of it could not be read, so it is not sent.")
        if len((message.routing_key or "").encode(errors="surrogatepass")) > MAX_KEY_SIZE:
            return Outcome(Sent.UNFIT, f"Its routing key has more than {MAX_KEY_SIZE} bytes.")
        exchange, key = self._choose_route(message.routing_key)
        made = amqp_messages.build_message(message)
        if self.place.kind != EXCHANGE and key != self.place.name:
            # The default exchange also delivers to the queues in this header, and removes it.
            made.table += (("BCC", [self.place.name]),)
        if why := self._unfit(made):
            return Outcome(Sent.UNFIT, why)
        outcome = self._publish(made, exchange, key)
        if outcome.sent == Sent.CONFIRMED and message.routing_key not in (None, key):
            return Outcome(Sent.CONFIRMED, "Sent with the queue's name as routing key: its own may name another queue.")
        return outcome

    def _publish(self, message: Any, exchange: str, key: str) -> Outcome:
        returned: list[Any] = []
        with self._channel() as channel:
            channel.events["basic_return"].add(lambda *told: returned.append(told))
            try:
                # Without `mandatory`, the broker also confirms messages that it routes to no queue.
                channel.basic_publish(message, exchange, key, mandatory=True, timeout=TIMEOUT_S)
            except MessageNacked:
                return Outcome(Sent.REFUSED, "RabbitMQ refused it: the queue is full or not available.")
            except PreconditionFailed as refused:
                return Outcome(Sent.UNFIT, _said(refused))
            except (NotFound, AccessRefused) as refused:
                return Outcome(Sent.REFUSED, _said(refused))
            except (AMQPError, OSError) as lost:
                return Outcome(Sent.UNKNOWN, _said(lost))
        if returned:
            route = f"{exchange}:{key}" if exchange and key else self.place.name
            return Outcome(Sent.REFUSED, f"No queue is bound to {route}.")
        return Outcome(Sent.CONFIRMED)

    def _choose_route(self, original_key: str | None) -> tuple[str, str]:
        """Return the exchange and the routing key."""
        if self.place.kind == EXCHANGE:
            exchange, _, default_key = self.place.name.partition(":")
            return exchange, default_key if original_key is None else original_key
        if original_key is None or original_key == self.place.name or self._may_name_queue(original_key):
            return "", self.place.name
        return "", original_key

    def _may_name_queue(self, key: str) -> bool:
        """Whether the default exchange might deliver a message with this routing key to a queue of that name."""
        if not key:
            return False
        # RabbitMQ answers for its own names, and removes line breaks from the names it is asked about.
        if key.startswith("amq.") or not key.isprintable():
            return True
        if key not in self.is_queue_name:
            with self._channel() as channel:
                try:
                    channel.queue_declare(key, passive=True)
                except ChannelError as refusal:
                    self.is_queue_name[key] = not isinstance(refusal, NotFound)
                else:
                    self.is_queue_name[key] = True
        return self.is_queue_name[key]

    def _unfit(self, message: Any) -> str:
        """Describe the content that AMQP can't carry, or return "". RabbitMQ closes the connection on such messages."""
        size = _written(message)
        if size is None:
            build = partial(amqp_messages.ExactMessage, b"", types={})
            alone = [(f"header {name!r}", build(((name, value),))) for name, value in message.table]
            alone += [(name, build((), **{name: value})) for name, value in message.properties.items()]
            what = next((what for what, each in alone if _written(each) is None), "headers")
            return f"AMQP has no way to write its {what}."
        most = self.connection.frame_max - FRAME
        return f"Its headers have {size:,} bytes, but RabbitMQ accepts {most:,}." if size > most else ""

    def close(self) -> None:
        with suppress(AMQPError, OSError):
            self.connection.close()

    @contextmanager
    def _channel(self) -> Iterator[Any]:
        try:
            channel = self.connection.channel()
            # By default, the client decodes a body by its content encoding, and the original bytes are lost.
            channel.auto_decode = False
            try:
                yield channel
            finally:
                # The outcome is already known, so errors while closing the channel don't matter.
                if channel.is_open and self.connection.connected:
                    with suppress(AMQPError, OSError):
                        channel.close()
        except NotFound as refused:
            raise NoSuchPlace(f"{self.place.name}: {_said(refused)}") from None
        except (RecoverableConnectionError, OSError) as problem:
            raise Unreachable(f"RabbitMQ is not responding: {_said(problem)}") from None
        except AMQPError as refused:
            raise BrokerError(f"{self.place.name}: {_said(refused)}") from None


class _Custody:
    """Messages delivered and not yet acknowledged. Acknowledging the last delivery number acknowledges all."""

    def __init__(self, channel: Any, place: Place, *, recounts: bool) -> None:
        self.channel = channel
        self.recounts = recounts
        self.queue = place.name
        self.counts = place.kind == QUORUM
        self.messages: list[Found] = []
        self.is_settled = False
        self.is_all = False
        self.tag = ""

    def ready(self) -> int:
        """Return the number of messages in the queue, after all other consumers have left and their messages are back.

        0 doesn't always mean that the queue is empty: a quorum queue that can't answer within 250 ms reports 0.
        """
        return self._alone(0)

    def consume(self, count: int) -> None:
        """Receive this many messages, and no more."""
        self.channel.basic_qos(0, count, False)
        try:
            self.tag = self.channel.basic_consume(self.queue, exclusive=True, callback=self._came)
        except AccessRefused:
            raise self._busy() from None
        # Quorum queues ignore the exclusive flag, so check for other consumers.
        self._alone(1)

    def stop(self) -> None:
        """Stop receiving. Messages in transit arrive before the broker's answer."""
        self.channel.basic_cancel(self.tag)
        self.tag = ""

    def _alone(self, readers: int) -> int:
        """Return the number of messages in the queue. Consumers that have just left, including this one's last batch,
        are counted until their messages are back, so wait a little.
        """
        deadline = time.monotonic() + PATIENCE_S
        while (stands := self._stands()).consumer_count > readers:
            if time.monotonic() > deadline:
                raise self._busy()
            time.sleep(0.02)
        waiting: int = stands.message_count
        return waiting

    def is_alone_with_all(self) -> bool:
        """Whether this is the only consumer, and the queue empty. With a consumer, the queue reports its real state."""
        stands = self._stands()
        return stands.consumer_count == 1 and not stands.message_count

    def _stands(self) -> Any:
        return self.channel.queue_declare(self.queue, passive=True)

    def _busy(self) -> Busy:
        return Busy(f"Another consumer reads {self.queue}, and only one is allowed.")

    def _came(self, message: Any) -> None:
        count = _delivered((message.headers or {}).get(DELIVERIES)) if self.counts else None
        found = _found(str(message.delivery_tag), message, count)
        is_recounted = self.recounts and any(name in DIED for name, _ in found.headers)
        self.messages.append(replace(found, is_recounted=is_recounted))

    def settle(self) -> bool:
        if self.messages and not self.is_settled:
            # Stay the only consumer until here, and leave before the acknowledgement, which would make the broker send
            # more messages.
            self._leave()
            self.channel.basic_ack(int(self.messages[-1].position), multiple=True)
        self.is_settled = True
        return self._is_heard()

    def _is_heard(self) -> bool:
        """Whether the acknowledgement was received. The broker doesn't confirm it, but counts this consumer until the
        queue holds none of its messages. A message count of 0 may mean that the queue can't answer.
        """
        deadline = time.monotonic() + PATIENCE_S
        while (stands := self._stands()).consumer_count and time.monotonic() < deadline:
            time.sleep(0.005)
        return not stands.consumer_count and bool(stands.message_count)

    def _leave(self) -> None:
        if self.tag:
            self.channel.basic_cancel(self.tag, nowait=True)


def _cursor(last: Found) -> str:
    return f"{last.position} {_trace(last)}"


def _trace(found: Found) -> str:
    """Return the trace without the time, because older cursors were computed without it."""
    return replace(found, placed_at=None).trace


def _trace_as_utf8(message: Found) -> str:
    """Return the trace that cursors of version 0.2.0 contain, which converted bodies to UTF-8."""
    try:
        return _trace(
            replace(message, body=message.body.decode(first(message.headers, "amqp:content_encoding")).encode())
        )
    except (LookupError, ValueError):
        return ""


def _connection(url: str) -> Any:
    parts = urlsplit(url)
    port = parts.port or (5671 if parts.scheme == "amqps" else 5672)
    return amqp.Connection(
        host=f"{parts.hostname}:{port}",
        userid=unquote(parts.username or "guest"),
        password=unquote(parts.password or "guest"),
        virtual_host=unquote(parts.path[1:]) or "/",
        # Without the expected host name, any valid certificate would be accepted.
        ssl={"server_hostname": parts.hostname} if parts.scheme == "amqps" else False,
        connect_timeout=TIMEOUT_S,
        read_timeout=TIMEOUT_S,
        write_timeout=TIMEOUT_S,
        confirm_publish=True,
        frame_handler=frames.reader,
    )


@contextmanager
def _deep_tables() -> Iterator[None]:
    """Raise Python's recursion limit while messages arrive: the client parses nested tables recursively."""
    usual = sys.getrecursionlimit()
    sys.setrecursionlimit(MAX_CALL_DEPTH)
    try:
        yield
    finally:
        sys.setrecursionlimit(usual)


def _found(position: str, message: Any, delivered: int | None = None) -> Found:
    properties = message.properties
    headers, own = amqp_messages.read_headers(message)
    sent_at = properties.get("timestamp", 0)
    body = message.body if isinstance(message.body, bytes) else message.body.encode()
    return Found(
        position=position,
        body=body,
        headers=(*headers, *own),
        message_id=properties.get("message_id", ""),
        placed_at=datetime.fromtimestamp(sent_at, UTC) if 0 < sent_at <= LATEST_S else None,
        delivered=delivered,
        mark=_mark(body, headers),
    )


def _delivered(count: Any) -> int:
    """Return the delivery count. A quorum queue only sends it from the second delivery on."""
    return count if isinstance(count, int) else 0


def _mark(body: bytes, headers: Headers) -> str:
    """Return a hash that stays the same when a message is returned, and changes when a message of the same id fails
    again.
    """
    kept = sorted((name, repr(value)) for name, value in headers if name.lower() not in COUNTERS)
    return hashlib.sha256(repr((body, kept)).encode(errors="surrogatepass")).hexdigest()[:12]


def _written(message: Any) -> int | None:
    """Return the size of the headers and properties in AMQP's format, or None if they can't be encoded."""
    try:
        return len(message._serialize_properties())
    except NO_WAY:
        return None


def _said(problem: BaseException) -> str:
    return str(problem) or type(problem).__name__
