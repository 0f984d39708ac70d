"""NATS JetStream: reads messages by sequence number, without creating a consumer."""

import asyncio
import base64
import json
import re
import threading
import time
from bisect import bisect_left
from collections.abc import Callable, Coroutine, Generator, Iterator, Mapping, Sequence, Set
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from itertools import batched
from typing import Any
from urllib.parse import parse_qsl, urlsplit, urlunsplit

from nats.aio.client import Client
from nats.errors import BadSubjectError, Error, NoRespondersError, SecureConnWantedError
from nats.js.errors import APIError, NoStreamResponseError, NotFoundError

from . import advisories
from .base import (
    ATTEMPT,
    ELSEWHERE,
    LOG_RECREATED,
    MAX_BYTES,
    RESTARTED,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Depth,
    DestinationFull,
    Headers,
    ListedQueue,
    LogBroker,
    LoginRefused,
    NoSuchQueue,
    OutgoingMessage,
    PeekResult,
    PermissionMissing,
    QueueAddress,
    SendOutcome,
    SendStatus,
    Tls,
    Unreachable,
    Value,
    check_encodable,
    get_header,
    to_text,
)
from .hazards import Answer, Hazard, find_worst
from .nats_copies import Copy, list_copies
from .nats_deliveries import Consumer, Deliveries
from .nats_description import NATS_ID
from .nats_limits import MAX_OVERHEAD, Limits
from .nats_subjects import reads
from .receipts import TAKEN, Receipt, SentMessage, parse_run, write_run

REGISTRY_HEADER_PREFIX = "nats:"
"""The prefix of headers that the registry adds to a message it found. Clients can't send such names."""
NAME = re.compile(r"[!#$%&'*+\-.^_`|~0-9A-Za-z]+")
"""Valid header names: tokens, as in HTTP."""
DUPLICATE_REASON = (
    "NATS discarded it as a duplicate of another message with the same ID."
    " Send it again after the stream's duplicate window."
)
NEW_ID_NOTE = "Sent with a new Nats-Msg-Id, because the stream still remembers the original one."
NEWLINES = frozenset("\r\n")
FRAME = len("NATS/1.0\r\n\r\n")
TIMEOUT_S = 10
SIDE_TIMEOUT_S = 2
"""For questions that only accompany sending, because NATS doesn't answer one that isn't permitted."""
STREAMS_AT_ONCE = 100
SOURCE_HEADER_SIZE = 512
"""A stream adds a header to each message that it copies from a source."""
MARKER = "Nats-Marker-Reason"
"""Only the markers that NATS leaves in place of deleted messages have this header."""


class UnsendableError(BrokerError):
    """The server refuses the message because of its content."""


ERROR_CLASSES: dict[int, type[BrokerError]] = {10054: UnsendableError, 10097: UnsendableError, 10158: Unreachable}
"""JetStream's error codes: the message or its headers are too large, and a duplicate is being stored at the moment."""
FULL_CODES = (10002, 10077)
"""The account or the stream didn't store the message. The description says whether that is because of a limit."""


@dataclass(frozen=True, slots=True)
class State:
    """The state of a stream as the server reports it."""

    messages: int
    first_seq: int
    last_seq: int
    first_at: datetime
    created: str
    """The creation time, which distinguishes the stream from others of the same name."""


class ClosingClient(Client):
    """A client that leaves no socket open if it can't connect."""

    async def reach(self, **options: Any) -> None:
        try:
            await self.connect(**options)
        except BaseException as error:
            transport: Any = self._transport
            if transport:
                # Don't wait for the connection to close: with a half-finished TLS handshake, it never would.
                transport.close()
            if isinstance(error, SecureConnWantedError):
                raise Unreachable(
                    "The NATS server does not use TLS there. No credentials were sent. Configure its TLS."
                ) from None
            raise


class JetStream(LogBroker, Broker):
    """A stream to read, by its name or its only subject, or a subject to send to.

    In the URL, `host` is the name in the server's certificate, and `domain` is the JetStream domain. The cursor is the
    sequence number of the last message seen, and the time the stream was created.
    """

    def __init__(self, place: QueueAddress) -> None:
        self.name = self.stream_name = place.name
        domain = dict(parse_qsl(urlsplit(place.url).query)).get("domain", "")
        self.api = f"$JS.{domain}.API" if domain else "$JS.API"
        self._may_list_consumers = True
        self._copied_sequences: dict[str, int] = {}
        # The client needs an event loop, which runs in a thread of its own.
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, name="nats", daemon=True)
        self.thread.start()
        self.client = ClosingClient()
        try:
            self._wait(self.client.reach(**_build_options(place)))
        except BaseException:
            self._stop()
            raise
        self.stream = self.client.jetstream(prefix=self.api, timeout=TIMEOUT_S)

    def measure_depth(self, *, reads: bool = False) -> Depth:
        state = self._wait(self._fetch_state())
        return Depth(state.messages, state.first_at if state.messages else None)

    def measure_lag(self, group: str) -> int | None:
        self._wait(self._fetch_state())  # reports a stream that doesn't exist
        try:
            consumer = self._wait(self.stream.consumer_info(self.stream_name, group))
        except NoSuchQueue:
            return None
        return (consumer.num_pending or 0) + (consumer.num_ack_pending or 0)

    def list_places(self) -> list[ListedQueue]:
        return [ListedQueue(name) for name in self._list_stream_names() if not name.startswith(("KV_", "OBJ_"))]

    def _list_stream_names(self) -> list[str]:
        names: list[str] = []
        while page := self._wait(self._call_api("NAMES", "", offset=len(names)))["streams"]:
            names += page
        return names

    def check_destination(self) -> None:
        self._wait(self._call_api("INFO", self._find_stream_name()))

    def list_readers(self) -> list[str]:
        return [consumer["name"] for consumer in self._list_consumers(self._find_stream_name())]

    def confirm_passed(self, group: str, messages: Sequence[SentMessage]) -> Iterator[tuple[SentMessage, Receipt]]:
        # In this order, a message that arrives in between can't be missing from the consumers' counts.
        stream = self._wait(self._call_api("INFO", self._find_stream_name()))
        name = stream["config"]["name"]
        deliveries = Deliveries(stream, self._list_consumers(name))
        consumer = next((consumer for consumer in deliveries.consumers if consumer["name"] == group), None)
        for message in messages:
            if consumer is None:
                yield message, self.describe_skip(group, "The consumer was deleted.")
            elif stored := self._wait(self._fetch_message(name, int(message.position))):
                yield message, self._judge_stored(consumer, message, stored)
            else:
                yield message, self._judge_deleted(consumer, message, deliveries)

    def _judge_stored(self, consumer: Consumer, message: SentMessage, stored: BrokerMessage) -> Receipt:
        """A consumer gets each stored message that fits its filter, from the one at which it began."""
        if not message.attempt or get_header(stored.headers, ATTEMPT) != message.attempt:
            return self.describe_loss()
        config = consumer["config"]
        if not reads(config, _get_subject(stored)):
            return self.describe_skip(consumer["name"], "Its filter leaves out the message's subject.")
        if not _began_before(consumer, stored):
            return self.describe_skip(consumer["name"], "The consumer may have begun at a later message.")
        return TAKEN

    def _judge_deleted(self, consumer: Consumer, message: SentMessage, deliveries: Deliveries) -> Receipt:
        stream = deliveries.stream
        if stream["config"]["retention"] == "limits" or message.sent_at < datetime.fromisoformat(stream["created"]):
            return self.describe_loss()
        run, counts = parse_run(message.broker_run)
        doubt = deliveries.find_doubt(consumer, message, counts) if run == self._name_run(stream) else RESTARTED
        return self.describe_loss(doubt) if doubt else TAKEN

    def _record_run(self, subject: str) -> str:
        stream = self._destination
        consumers = []
        if stream["config"]["retention"] != "limits" and self._may_list_consumers:
            try:
                consumers = self._list_consumers(stream["config"]["name"], SIDE_TIMEOUT_S)
            except PermissionMissing:
                self._may_list_consumers = False
        return write_run(self._name_run(stream), Deliveries(stream, consumers).count_before(subject))

    def _name_run(self, stream: Mapping[str, Any]) -> str:
        """A server gets a new ID when it starts. It only tells that to its own clients, which in a cluster vary."""
        cluster, server = stream.get("cluster") or {}, self.client._server_info
        leader = cluster.get("leader", server["server_name"])
        if not cluster.get("name") and leader == server["server_name"]:
            return str(server["server_id"])
        return f"{leader[:100]} {cluster.get('leader_since', '')}"

    @cached_property
    def _destination(self) -> Any:
        """The stream that stores what is sent, as it was at the first question."""
        return self._wait(self._call_api("INFO", self._find_stream_name()))

    @cached_property
    def _streams(self) -> list[Any] | BrokerError:
        """The settings of all streams, since a stream doesn't name those that copy it. A refusal is kept too."""
        try:
            configs = []
            for names in batched(self._list_stream_names(), STREAMS_AT_ONCE, strict=False):
                configs += self._wait(self._fetch_configs(names))
        except BrokerError as error:
            return error
        return configs

    async def _fetch_configs(self, names: Sequence[str]) -> list[Any]:
        requests = [self._call_api("INFO", name, timeout_s=SIDE_TIMEOUT_S) for name in names]
        configs = []
        for reply in await asyncio.gather(*requests, return_exceptions=True):
            if not isinstance(reply, BaseException):
                configs.append(reply["config"])
            elif not isinstance(reply, NotFoundError):
                raise reply
        return configs

    def _list_stores(self, subject: str) -> list[Copy]:
        """List the destination's stream, and the streams that are known to copy the subject from it."""
        config = self._destination["config"]
        streams = [] if isinstance(self._streams, BrokerError) else self._streams
        return [Copy(Limits.parse(config), is_certain=True), *list_copies(config, streams, subject)]

    def _assess(self, subject: str, assess_limits: Callable[[Limits], Hazard]) -> list[Hazard]:
        try:
            hazards = [store.weaken(assess_limits(store.limits)) for store in self._list_stores(subject)]
        except BrokerError as error:
            return [Hazard(Answer.UNKNOWN, str(error))]
        if isinstance(self._streams, BrokerError):
            hazards.append(Hazard(Answer.UNKNOWN, f"Other streams may get a copy. {self._streams}"))
        return hazards

    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        return find_worst(self._assess(message.routing_key or self.name, Limits.assess_removal))

    def assess_replacement(self) -> Hazard:
        """One stream that certainly keeps values is enough to have each message compared."""
        subject = self.name if "." in self.name else ">"
        hazards = self._assess(subject, Limits.assess_replacement)
        return next((hazard for hazard in hazards if hazard.answer is Answer.YES), find_worst(hazards))

    def has_newer_value(self, message: OutgoingMessage) -> bool:
        subject = message.routing_key or self.name
        owner, *copies = self._list_stores(subject)
        keepers = [copy for copy in copies if copy.limits.assess_replacement().answer is Answer.YES]
        if not keepers and owner.limits.assess_replacement().answer is not Answer.YES:
            if isinstance(self._streams, BrokerError):
                raise self._streams
            return False
        # The newer value may still be on its way to a copy, or may only be left there.
        for store in (owner, *keepers):
            latest = self._wait(self._fetch_message(store.limits.name, 0, last_by_subj=subject))
            if latest is not None and latest.body != message.body:
                return True
        return False

    def _require_room(self, subject: str, size: int) -> dict[str, int]:
        """At a limit, a stream would store the message, and silently delete older ones.

        Return the sequence number that each limited copy has at least, once it has stored the message.
        """
        owner, *copies = self._list_stores(subject)
        self._require_room_in(owner.limits, subject, size)
        next_sequences = {}
        for limits, is_certain in copies:
            if is_certain and limits.assess_removal().answer is Answer.YES:
                next_sequences[limits.name] = self._await_copy(limits.name) + 1
                self._require_room_in(limits, subject, size + SOURCE_HEADER_SIZE)
        return next_sequences

    def _await_copy(self, name: str) -> int:
        """Wait until the stream has copied what was sent before, and return its last sequence number."""
        deadline = time.monotonic() + SIDE_TIMEOUT_S
        while time.monotonic() < deadline:
            stream = self._wait(self._call_api("INFO", name))
            sources = filter(None, (stream.get("mirror"), *(stream.get("sources") or ())))
            last_sequence: int = stream["state"]["last_seq"]
            if last_sequence >= self._copied_sequences.get(name, 0) and not any(source["lag"] for source in sources):
                return last_sequence
            time.sleep(0.01)
        raise BrokerBusy(f"{name} is still copying earlier messages, so it isn't known whether it has room.")

    def _require_room_in(self, limits: Limits, subject: str, size: int) -> None:
        consumers = None
        for message in self._iter_displaced(limits, subject, size):
            consumers = consumers or self._list_consumers(limits.name)
            if reader := limits.name_waiting_consumer(consumers, _get_subject(message), int(message.position)):
                raise DestinationFull(f"{limits.name} is full, and would drop a message that {reader} still waits for.")

    def _iter_displaced(self, limits: Limits, subject: str, size: int) -> Iterator[BrokerMessage]:
        if limits.assess_removal().answer is Answer.NO:
            return
        subjects: dict[str, Any] = {"subjects_filter": subject} if limits.per_subject else {}
        state = self._wait(self._call_api("INFO", limits.name, **subjects))["state"]
        if limits.per_subject and state.get("subjects", {}).get(subject, 0) >= limits.per_subject:
            yield from filter(None, [self._wait(self._fetch_message(limits.name, 1, next_by_subj=subject))])
        excess_count = state["messages"] + 1 - limits.messages if limits.messages else 0
        excess_size = state["bytes"] + size + len(subject) + MAX_OVERHEAD - limits.size if limits.size else 0
        sequence = max(1, state["first_seq"])
        while excess_count > 0 or excess_size > 0:
            oldest = self._wait(self._fetch_message(limits.name, sequence, next_by_subj=">"))
            if oldest is None:
                return
            yield oldest
            sequence = int(oldest.position) + 1
            excess_count -= 1
            excess_size -= _measure(oldest.headers, oldest.body)

    def _list_consumers(self, stream: str, timeout_s: int = 0) -> list[Any]:
        consumers: list[Any] = []
        while True:
            reply = self._wait(
                self._call_api("LIST", stream, of="CONSUMER", timeout_s=timeout_s, offset=len(consumers))
            )
            consumers += reply["consumers"] or ()
            if not reply["consumers"] or len(consumers) >= reply["total"]:
                return consumers

    def list_unread(self, group: str, positions: Set[str]) -> Set[str] | None:
        stream = self._find_stream_name()
        try:
            consumer = self._wait(self.stream.consumer_info(stream, group))
        except NoSuchQueue:
            return None
        if not consumer.num_pending and not consumer.num_ack_pending:
            return set()
        finished = consumer.ack_floor if consumer.num_ack_pending else consumer.delivered
        last_read = finished.stream_seq if finished else 0
        return {position for position in positions if not position or int(position) > last_read}

    def read_since(self, since: datetime) -> Generator[BrokerMessage]:
        stream = self._find_stream_name()
        state = self._wait(self._call_api("INFO", stream))["state"]

        def fetch_next(sequence: int) -> BrokerMessage | None:
            return self._wait(self._fetch_message(stream, sequence, next_by_subj=">"))

        def is_recent(sequence: int) -> bool:
            message = fetch_next(sequence)
            return message is None or message.placed_at is None or message.placed_at >= since

        sequences = range(max(state["first_seq"], 1), state["last_seq"] + 1)
        sequence = sequences.start + bisect_left(sequences, True, key=is_recent)
        while sequence in sequences and (message := fetch_next(sequence)):
            yield message
            sequence = int(message.position) + 1

    def _find_stream_name(self) -> str:
        """Return the stream that stores the subject, or else the stream of this name."""
        names: list[str] | None = self._wait(self._call_api("NAMES", "", subject=self.name))["streams"]
        if not names and "." in self.name:
            raise NoSuchQueue(f"There is no stream of {self.name}.")
        return names[0] if names else self.name

    def peek(self, cursor: str, limit: int) -> PeekResult:
        position, _, created = cursor.partition(" ")
        after = int(position or 0)
        state = self._wait(self._fetch_state())
        if after > state.last_seq or created not in ("", state.created):
            return LOG_RECREATED
        messages, last_read = self._wait(self._fetch_messages(after, state.last_seq, limit))
        skipped = bool(cursor) and state.first_seq > after + 1
        after = max(last_read, state.first_seq - 1)
        return PeekResult(tuple(messages), f"{after} {state.created}" if after else "", skipped)

    def send(self, message: OutgoingMessage) -> SendOutcome:
        headers = _build_headers(message)
        if reason := check_encodable(message) or _check_headers(headers) or self._check_size(headers, message.body):
            return SendOutcome(SendStatus.UNSENDABLE, reason)
        subject = message.routing_key or self.name
        if {"*", ">"} & set(subject.split(".")):
            return SendOutcome(SendStatus.UNSENDABLE, f"Its subject is unknown, and {subject} has wildcards.")
        try:
            # A new ID may make the headers longer.
            next_sequences = self._require_room(subject, _measure(_replace_id(headers, message), message.body))
            run = self._record_run(subject)
        except NoSuchQueue as error:
            return SendOutcome(SendStatus.REFUSED, str(error))
        try:
            position, note = self._publish(subject, headers, message.body), ""
            if not position:
                position, note = self._publish(subject, _replace_id(headers, message), message.body), NEW_ID_NOTE
        except BrokerBusy:
            raise
        except Unreachable as connection_error:
            return SendOutcome(SendStatus.UNKNOWN, str(connection_error))
        except UnsendableError as error:
            return SendOutcome(SendStatus.UNSENDABLE, str(error))
        except BrokerError as error:
            return SendOutcome(SendStatus.REFUSED, str(error))
        if not position:
            return SendOutcome(SendStatus.REFUSED, DUPLICATE_REASON)
        self._copied_sequences |= next_sequences
        return SendOutcome(SendStatus.CONFIRMED, note, position, run)

    def _publish(self, subject: str, headers: Headers, body: bytes) -> str:
        """Return the sequence number, or "" if the stream took the message for a duplicate of another one."""
        ack = self._wait(self.stream.publish(subject, body, headers=_MultiHeaders(headers) or None))
        return "" if ack.duplicate and not self._is_already_stored(ack, headers, body) else str(ack.seq)

    def _check_size(self, headers: Headers, body: bytes) -> str:
        """Explain why the message is too large, or return "". NATS closes the connection on larger messages, and the
        client only checks the body.
        """
        size, max_size = _measure(headers, body), self.client.max_payload
        return f"With its headers it has {size:,} bytes, but NATS accepts {max_size:,}." if size > max_size else ""

    def _is_already_stored(self, ack: Any, headers: Headers, body: bytes) -> bool:
        """Whether the message that NATS already has under this ID is an earlier attempt at the same dead letter."""
        stored_message = _convert_message(self._wait(self._call_api("MSG.GET", ack.stream, seq=ack.seq))["message"])
        return (stored_message.body, _filter_stable_headers(stored_message.headers)) == (
            body,
            _filter_stable_headers(headers),
        )

    def close(self) -> None:
        with suppress(BrokerError):
            self._wait(self.client.close())
        self._stop()

    def _stop(self) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(TIMEOUT_S)
        self.loop.close()

    def _wait[Result](self, coroutine: Coroutine[Any, Any, Result]) -> Result:
        future = asyncio.run_coroutine_threadsafe(coroutine, self.loop)
        try:
            return future.result(TIMEOUT_S * 2)
        except NotFoundError, NoStreamResponseError, NoRespondersError, BadSubjectError:
            raise NoSuchQueue(f"There is no stream of {self.name}.") from None
        except APIError as api_error:
            error_class = ERROR_CLASSES.get(api_error.err_code or 0, BrokerError)
            if api_error.err_code in FULL_CODES and "exceeded" in (api_error.description or ""):
                raise DestinationFull(f"{self.name} is full: {api_error.description}.") from None
            raise error_class(f"NATS, {self.name}: {api_error.description or api_error}") from None
        except (Error, OSError, TimeoutError) as error:
            future.cancel()
            reason, last_reason = (str(cause).removeprefix("nats: ") for cause in (error, self.client.last_error))
            # NATS doesn't answer a request that isn't permitted. It reports that separately.
            if "permissions violation" in last_reason.lower():
                raise PermissionMissing(f"The registry's NATS user lacks a permission: {last_reason}") from None
            if "authorization violation" in reason.lower():
                raise LoginRefused(f"NATS refuses the login: {reason}") from None
            raise Unreachable(f"NATS is not responding: {reason or type(error).__name__}") from None

    async def _call_api(self, what: str, stream: str, *, of: str = "STREAM", timeout_s: int = 0, **words: Any) -> Any:
        """Call the JetStream API directly.

        The client's own methods omit the age of the first message, and parse headers like those of an e-mail.
        """
        request_body = json.dumps(words).encode() if words else b""
        subject = f"{self.api}.{of}.{what}.{stream}".removesuffix(".")
        response = await self.client.request(subject, request_body, timeout=timeout_s or TIMEOUT_S)
        reply = json.loads(response.data)
        if error := reply.get("error"):
            APIError.from_error(error)
        return reply

    async def _fetch_state(self) -> State:
        # The name of a stream has no dots, so a name with one is a subject.
        stream_info = await (self._find_stream_by_subject() if "." in self.name else self._call_api("INFO", self.name))
        self.stream_name = stream_info["config"]["name"]
        state = stream_info["state"]
        first_at = datetime.fromisoformat(state["first_ts"])
        return State(state["messages"], state["first_seq"], state["last_seq"], first_at, stream_info["created"])

    async def _find_stream_by_subject(self) -> Any:
        names = (await self._call_api("NAMES", "", subject=self.name))["streams"]
        if not names:
            raise NoSuchQueue(f"There is no stream of {self.name}.")
        stream_info = await self._call_api("INFO", names[0])
        if stream_info["config"].get("subjects") != [self.name]:
            raise NoSuchQueue(f"The stream {names[0]} has other subjects too. Give {self.name} a stream of its own.")
        return stream_info

    async def _fetch_messages(self, after: int, last: int, limit: int) -> tuple[list[BrokerMessage], int]:
        """Return the messages after a sequence number, and the last sequence number read."""
        messages: list[BrokerMessage] = []
        size = 0
        while after < last and len(messages) < limit and size < MAX_BYTES:
            message = await self._fetch_message(self.stream_name, after + 1, next_by_subj=">")
            if message is None:
                break
            after = int(message.position)
            if not _is_marker(message):
                messages.append(await self._resolve_advisory(message))
                size += len(messages[-1].body)
        return messages, after

    async def _fetch_message(self, stream: str, sequence: int, **params: Any) -> BrokerMessage | None:
        """Return the message with this sequence number, or with `next_by_subj` the first one from there on, as some may
        be deleted.
        """
        try:
            reply = await self._call_api("MSG.GET", stream, seq=sequence, **params)
        except NotFoundError:
            return None
        return _convert_message(reply["message"])

    async def _resolve_advisory(self, message: BrokerMessage) -> BrokerMessage:
        """Return the original message if this one is an advisory about it."""
        advisory = advisories.parse(message.body, _get_subject(message))
        if advisory is None:
            return message
        try:
            original = await self._fetch_message(advisory.stream, advisory.sequence)
        except APIError:
            original = None
        if original is None:
            return replace(message, headers=(*message.headers, *advisory.headers, (ELSEWHERE, advisories.REMOVED_NOTE)))
        return replace(original, position=message.position, headers=(*original.headers, *advisory.headers))


class _MultiHeaders(dict[str, str]):
    """Headers for the client, which writes the pairs of `items`. Names may be repeated."""

    def __init__(self, headers: Headers) -> None:
        self.lines = [(name, to_text(value)) for name, value in headers]
        super().__init__(self.lines)

    def items(self) -> Any:
        return self.lines


def _build_headers(message: OutgoingMessage) -> Headers:
    """Return the headers to send, with the message's ID in place of its original one."""
    headers = tuple(header for header in message.headers if not header[0].startswith(REGISTRY_HEADER_PREFIX))
    if not message.message_id:
        return headers
    return (*(header for header in headers if header[0] != NATS_ID), (NATS_ID, message.message_id))


def _measure(headers: Headers, body: bytes) -> int:
    sent_headers = [header for header in headers if not header[0].startswith(REGISTRY_HEADER_PREFIX)]
    return len(body) + FRAME + sum(len(f"{name}: {to_text(value)}\r\n".encode()) for name, value in sent_headers)


def _get_subject(message: BrokerMessage) -> str:
    return get_header(message.headers, f"{REGISTRY_HEADER_PREFIX}subject")


def _began_before(consumer: Consumer, stored: BrokerMessage) -> bool:
    config = consumer["config"]
    if config["deliver_policy"] == "all":
        return True
    if config["deliver_policy"] == "by_start_sequence":
        return bool(config["opt_start_seq"] <= int(stored.position))
    began_at = datetime.fromisoformat(config.get("opt_start_time") or consumer["created"])
    return stored.placed_at is not None and began_at <= stored.placed_at


def _replace_id(headers: Headers, message: OutgoingMessage) -> Headers:
    """Each attempt at a dead letter gets the same new ID, so that the stream still stores it once."""
    new_id = f"{message.message_id}.retry-{message.deduplication_id}"
    return tuple((name, new_id if name == NATS_ID else value) for name, value in headers)


def _build_options(place: QueueAddress) -> Any:
    """Return the client's connection options: the server's address, and its host name if the address is an IP."""
    parts = urlsplit(place.url)
    no_reconnect = {"allow_reconnect": False, "max_reconnect_attempts": 1, "reconnect_time_wait": 0.05}
    return {
        "servers": urlunsplit((*parts[:2], "", "", "")),
        "tls": place.tls.create_context() if parts.scheme == "tls" or place.tls != Tls() else None,
        "tls_hostname": dict(parse_qsl(parts.query)).get("host"),
        "connect_timeout": TIMEOUT_S,
        "error_cb": _ignore,
        **no_reconnect,
    }


def _check_headers(headers: Headers) -> str:
    """Name the header that NATS can't carry unchanged, or return "". The client refuses some headers and changes
    others.
    """
    for name, value in headers:
        if not NAME.fullmatch(name):
            return f"NATS cannot carry a header called {name!r}."
        if NEWLINES & set(to_text(value)):
            return f"NATS cannot carry line breaks in its header {name}."
        if isinstance(value, bytes) and isinstance(_decode_if_utf8(value), bytes):
            return f"Its header {name} is not UTF-8, and the NATS client only writes UTF-8."
    return ""


def _filter_stable_headers(headers: Headers) -> list[tuple[str, str]]:
    """Return the headers that are the same in each attempt to send a message."""
    varying_names = (ATTEMPT, f"{REGISTRY_HEADER_PREFIX}subject")
    return [(name, to_text(value).strip()) for name, value in headers if name not in varying_names]


async def _ignore(error: Exception) -> None:
    """Ignore errors reported in the background: the call that fails raises them too."""


def _is_marker(message: BrokerMessage) -> bool:
    return not message.body and bool(get_header(message.headers, MARKER))


def _convert_message(message: dict[str, Any]) -> BrokerMessage:
    """Convert a message from the server's JSON."""
    headers = _parse_headers(base64.b64decode(message.get("hdrs") or b""))
    return BrokerMessage(
        position=str(message["seq"]),
        body=base64.b64decode(message.get("data") or b""),
        headers=(*headers, (f"{REGISTRY_HEADER_PREFIX}subject", message["subject"])),
        message_id=get_header(headers, NATS_ID),
        placed_at=datetime.fromisoformat(message["time"]),
    )


def _parse_headers(block: bytes) -> Headers:
    """Parse headers line by line, after the protocol's line. There are no continuation lines and no encoded words."""
    lines = (line.partition(b":") for line in block.split(b"\r\n")[1:] if line)
    return tuple((name.decode(errors="replace"), _decode_if_utf8(value.lstrip(b" \t"))) for name, _, value in lines)


def _decode_if_utf8(value: bytes) -> Value:
    """Return the value as text, or as bytes if it isn't UTF-8."""
    try:
        return value.decode()
    except UnicodeDecodeError:
        return value
