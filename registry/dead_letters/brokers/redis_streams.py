"""Redis Streams: copies entries by their ID, and leaves them in the stream."""

import time
from collections.abc import Generator, Iterator, Sequence, Set
from dataclasses import replace
from datetime import UTC, datetime
from functools import cached_property
from itertools import chain
from typing import Any

import redis
from redis.backoff import NoBackoff
from redis.exceptions import ClusterDownError, MovedError, OutOfMemoryError, ReadOnlyError, TryAgainError
from redis.maint_notifications import MaintNotificationsConfig
from redis.retry import Retry

from registry.support.tls import STRICT_CHECKS

from .base import (
    LOG_RECREATED,
    MAX_BYTES,
    MESSAGE_ID,
    REDIS_FIELDS,
    REGISTRY_PREFIX,
    RESTARTED,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Depth,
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
    UnsupportedOperation,
    Value,
    check_encodable,
    get_header,
    needs_id_header,
    to_text,
)
from .hazards import NO_HAZARD, Answer, Hazard
from .receipts import TAKEN, Receipt, SentMessage
from .redis_entries import Fields, encode, read_members, write_members
from .redis_groups import GroupState, count_moves
from .redis_streams_description import ALL_FIELDS, BODY

RAW_NAME = "redis:name:"
"""The prefix of headers that hold the bytes of a field name that isn't UTF-8."""
MAX_BATCH = 50
"""The maximum number of entries per request, because their size is unknown until they arrive."""
MAX_PENDING = 10_000
TIMEOUT_S = 10
NO_INFO = "The registry's Redis user may not run INFO."


class RedisStreams(LogBroker, Broker):
    """A Redis stream. Its kind names the field that holds the body; the other fields are headers.

    The cursor is the ID and the trace of the last entry seen. The trace shows whether the stream was replaced.
    """

    def __init__(self, place: QueueAddress) -> None:
        self.name = place.name
        self.field = place.kind or BODY
        self._last_deleted_id = (0, 0)
        # By default, the client repeats a command whose answer was lost, which could add the entry twice.
        no_retry = Retry(NoBackoff(), 0)
        # By default, the client follows a server's notice to move to another host, which was not checked, and logs in
        # there.
        no_redirects = MaintNotificationsConfig(enabled=False)
        tls = place.tls
        tls_options = {
            "ssl_ca_certs": tls.authority_file,
            "ssl_certfile": tls.certificate_file,
            "ssl_keyfile": tls.key_file,
            # The client takes no context.
            "ssl_exclude_verify_flags": [STRICT_CHECKS],
        }
        self.redis = redis.Redis.from_url(
            place.url,
            retry=no_retry,
            socket_timeout=TIMEOUT_S,
            socket_connect_timeout=TIMEOUT_S,
            maint_notifications_config=no_redirects,
            **(tls_options if place.url.startswith("rediss:") else {}),
        )
        # By default, the client returns an entry as a dictionary, which loses repeated fields.
        self.redis.set_response_callback("XRANGE", lambda entries, **_: entries)
        self._call(self.redis.ping)

    def measure_depth(self, *, reads: bool = False) -> Depth:
        info = self._fetch_info()
        # XINFO returns two whole entries. Only the ID of the first is needed, which contains its time.
        oldest = info["first-entry"]
        return Depth(info["length"], _parse_position_time(oldest[0]) if oldest else None)

    def measure_lag(self, group: str) -> int | None:
        self._fetch_info()  # reports a stream that doesn't exist
        groups = {to_text(info["name"]): info for info in self._call(self.redis.xinfo_groups, self.name)}
        group_info = groups.get(group)
        # Redis doesn't know the number if entries were deleted.
        return (
            None if group_info is None or group_info.get("lag") is None else group_info["lag"] + group_info["pending"]
        )

    def list_unread(self, group: str, positions: Set[str]) -> Set[str] | None:
        last_id = to_text(self._fetch_info()["last-generated-id"])
        delivered_id = self._fetch_delivered_ids().get(group)
        if delivered_id is None:
            return None
        entries = self._call(self.redis.xpending_range, self.name, group, "-", "+", MAX_PENDING)
        pending_ids = {to_text(entry["message_id"]) for entry in entries}
        if len(entries) == MAX_PENDING:
            delivered_id = _parse_position(entries[-1]["message_id"])
        # An entry beyond the stream's last ID was lost, so nobody waits for it.
        newest_id = _parse_position(last_id)
        unread = {
            position for position in positions if delivered_id < _parse_position(position or last_id) <= newest_id
        }
        return unread | (positions & (pending_ids | {""}) if pending_ids else set())

    def fetch_receipts(self, group: str, messages: Sequence[SentMessage]) -> list[Receipt]:
        lost_positions = self._list_lost(group, {message.position for message in messages} - {""})
        receipts = super().fetch_receipts(group, messages)
        return [
            self.describe_loss() if message.position in lost_positions else receipt
            for message, receipt in zip(messages, receipts, strict=True)
        ]

    def _list_lost(self, group: str, positions: Set[str]) -> set[str]:
        """List entries that are gone before the group has reached them. Afterwards, nothing would show that."""
        info = self._fetch_info()
        first_id = _parse_position(info["first-entry"][0]) if info["first-entry"] else None
        last_deleted_id = _parse_position(info.get("max-deleted-entry-id", "0-0"))
        missing_positions, suspect_positions = set(), []
        for position in positions:
            if first_id is None or _parse_position(position) < first_id:
                missing_positions.add(position)
            elif _parse_position(position) <= last_deleted_id:
                suspect_positions.append(position)
        suspect_positions.sort(key=_parse_position)
        missing_positions.update(position for position in suspect_positions[-MAX_BATCH:] if not self._has(position))
        # Asked last, because the group may have read and deleted an entry meanwhile.
        delivered_id = self._fetch_delivered_ids().get(group) if missing_positions else None
        return {position for position in missing_positions if delivered_id and delivered_id < _parse_position(position)}

    def confirm_passed(self, group: str, messages: Sequence[SentMessage]) -> Iterator[tuple[SentMessage, Receipt]]:
        state = self._fetch_state()
        for message in messages:
            receipt = TAKEN if self._has(message.position) else self._judge_missing(group, message, state)
            if receipt == TAKEN and (doubt := state.find_skip(group, message)):
                receipt = self.describe_skip(group, doubt)
            yield message, receipt

    def _has(self, position: str) -> bool:
        """An ID has the time of its entry, so no other entry gets it."""
        return bool(self._call(self.redis.xrange, self.name, min=position, max=position))

    def _judge_missing(self, group: str, message: SentMessage, state: GroupState) -> Receipt:
        """Many consumers delete an entry with XDEL when they acknowledge it. Trimming doesn't count as a deletion."""
        position = _parse_position(message.position)
        if position > self._last_deleted_id:
            # The entry may have been deleted since the last question.
            self._last_deleted_id = _parse_position(self._fetch_info().get("max-deleted-entry-id", "0-0"))
        if position > self._last_deleted_id:
            return self.describe_loss()
        if not state.run:
            return self.describe_loss(f"{NO_INFO} So it can't tell a deletion from a loss in a restart.")
        if not state.is_same_run(message):
            return self.describe_loss(RESTARTED)
        for other_group, delivered_id in state.delivered_ids.items():
            if other_group != group and delivered_id >= position:
                return self.describe_loss(f"The group {other_group} may have deleted it.")
        return TAKEN

    def _fetch_delivered_ids(self) -> dict[str, tuple[int, int]]:
        groups = self._call(self.redis.xinfo_groups, self.name)
        return {to_text(group["name"]): _parse_position(group["last-delivered-id"]) for group in groups}

    def _fetch_state(self) -> GroupState:
        delivered_ids = self._fetch_delivered_ids()
        run = str(self._fetch_server_info("replication").get("master_replid", ""))
        return GroupState(run, count_moves(self._fetch_server_info("commandstats")), delivered_ids)

    @cached_property
    def _run(self) -> str:
        """As it was before the first entry was sent."""
        try:
            return self._fetch_state().record()
        except Unreachable:
            raise
        except BrokerError:
            # The stream doesn't exist, or the user may not ask for its groups.
            return ""

    @cached_property
    def _memory_info(self) -> dict[str, Any]:
        return self._fetch_server_info("memory")

    def _fetch_server_info(self, section: str) -> dict[str, Any]:
        """Empty if the user may not ask."""
        try:
            server_info: dict[str, Any] = self._call(self.redis.info, section)
        except Unreachable:
            raise
        except BrokerError:
            return {}
        return server_info

    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        """A stream has no limit of its own, and the registry doesn't trim it."""
        try:
            policy = self._memory_info.get("maxmemory_policy")
        except BrokerError as error:
            return Hazard(Answer.UNKNOWN, str(error))
        if policy is None:
            return Hazard(Answer.UNKNOWN, f"{NO_INFO} So it can't see whether Redis evicts keys.")
        if policy.startswith("allkeys") and self._memory_info.get("maxmemory"):
            return Hazard(Answer.UNKNOWN, f"With the policy {policy}, Redis may evict any stream when it is full.")
        return Hazard(Answer.NO, "Redis doesn't show whether producers trim the stream with MAXLEN.")

    def assess_replacement(self) -> Hazard:
        return NO_HAZARD

    def check_accepting(self) -> None:
        """Redis refuses the ID 0-0, but only after it has checked whether it takes writes."""
        try:
            self.redis.xadd(self.name, {"-": "-"}, id="0-0", nomkstream=True)
        except redis.ResponseError as error:
            _raise_if_busy(error)
        except redis.RedisError as connection_error:
            raise BrokerBusy(f"Redis doesn't answer writes: {connection_error}.") from None

    def read_since(self, since: datetime) -> Generator[BrokerMessage]:
        if self.field == ALL_FIELDS:
            raise UnsupportedOperation("Entries that are sent as their fields carry no attempt number.")
        last = f"{int(since.timestamp() * 1000)}-0"
        while messages := self._read_after(last, MAX_BATCH * 20):
            yield from messages
            last = messages[-1].position

    def list_places(self) -> list[ListedQueue]:
        names = set[bytes]()
        cursor = 0
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            cursor, keys = self._call(self.redis.scan, cursor, count=5_000, _type="stream")
            names.update(keys)
            if not cursor:
                return [ListedQueue(to_text(name)) for name in names]
        raise BrokerError("Redis has too many keys to list its streams.")

    def list_readers(self) -> list[str]:
        self._fetch_info()  # reports a stream that doesn't exist
        return [to_text(group["name"]) for group in self._call(self.redis.xinfo_groups, self.name)]

    def peek(self, cursor: str, limit: int) -> PeekResult:
        after, _, trace = cursor.partition(" ")
        cursor_entries = self._read_range(after, after, 1) if after else []
        if (
            after
            and not cursor_entries
            and _parse_position(after) > _parse_position(self._fetch_info()["last-generated-id"])
        ):
            return LOG_RECREATED
        if cursor_entries and trace not in ("", cursor_entries[0].trace):
            return LOG_RECREATED
        messages = self._read_after(after, limit)
        # A stream is trimmed from its oldest entry on: if the last entry seen is still there, no later one is missing.
        last = (*cursor_entries, *messages)[-1:]
        next_cursor = f"{last[0].position} {last[0].trace}" if last else cursor
        return PeekResult(tuple(messages), next_cursor, bool(after) and not cursor_entries)

    def _read_after(self, last: str, limit: int) -> list[BrokerMessage]:
        """Return up to `limit` entries, or MAX_BYTES. The first request reads one entry, and its size limits the next
        request.
        """
        messages: list[BrokerMessage] = []
        size = 0
        largest = 1
        count = 1
        while size < MAX_BYTES and len(messages) < limit:
            count = min(count, limit - len(messages), (MAX_BYTES - size) // largest + 1)
            batch = self._read_range(f"({last}" if last else "-", "+", count)
            for message in batch:
                if size < MAX_BYTES:
                    messages.append(message)
                    size += len(message.body)
            if len(batch) < count:
                break
            last = messages[-1].position
            largest = max(largest, *(len(message.body) for message in batch))
            count = min(count * 2, MAX_BATCH)
        return messages

    def _read_range(self, start: str, end: str, limit: int) -> list[BrokerMessage]:
        entries = self._call(self.redis.xrange, self.name, min=start, max=end, count=limit)
        return [self._read_entry(position.decode(), words) for position, words in entries if words]

    def send(self, message: OutgoingMessage) -> SendOutcome:
        if reason := check_encodable(message):
            return SendOutcome(SendStatus.UNSENDABLE, reason)
        fields = self._build_fields(message)
        if self.field in dict(message.headers) and sum(name == self.field.encode() for name, _ in fields) > 1:
            return SendOutcome(
                SendStatus.UNSENDABLE, f"The header {self.field} has the same name as the body field of {self.name}."
            )
        if not fields:
            return SendOutcome(SendStatus.UNSENDABLE, f"{self.name} needs a JSON object, and this body is not one.")
        self._call(self.redis.ping)
        run = self._run
        try:
            entry_id = self.redis.execute_command("XADD", self.name, "NOMKSTREAM", "*", *chain(*fields))  # type: ignore[no-untyped-call]
        except redis.ResponseError as error:
            _raise_if_busy(error)
            return SendOutcome(SendStatus.REFUSED, _describe_error(error))
        except redis.RedisError as connection_error:
            return SendOutcome(SendStatus.UNKNOWN, str(connection_error))
        return (
            SendOutcome(SendStatus.CONFIRMED, position=to_text(entry_id), broker_run=run)
            if entry_id
            else SendOutcome(SendStatus.REFUSED, f"There is no stream {self.name}.")
        )

    def preview(self, message: OutgoingMessage) -> OutgoingMessage:
        entry = self._read_entry("0-0", list(chain(*self._build_fields(message))))
        return replace(message, body=entry.body, headers=entry.headers)

    def close(self) -> None:
        self.redis.close()

    def _fetch_info(self) -> dict[str, Any]:
        try:
            info: dict[str, Any] = self._call(self.redis.xinfo_stream, self.name)
        except BrokerError as error:
            if not str(error).startswith(("no such key", "WRONGTYPE")):
                raise
            raise NoSuchQueue(f"There is no stream {self.name}: {error}.") from None
        return info

    @staticmethod
    def _call(command: Any, *args: Any, **kwargs: Any) -> Any:
        try:
            return command(*args, **kwargs)
        except redis.AuthenticationError as error:
            raise LoginRefused(f"Redis refuses the login: {error}") from None
        except (redis.ConnectionError, redis.TimeoutError) as connection_error:
            raise Unreachable(f"Redis is not responding: {connection_error}") from None
        except MovedError as error:
            raise BrokerError(_describe_error(error)) from None
        except redis.RedisError as error:
            raise BrokerError(str(error)) from None

    def _read_entry(self, position: str, words: list[bytes]) -> BrokerMessage:
        fields = list(zip(words[::2], words[1::2], strict=True))
        body = dict(fields).get(self.field.encode())
        if body is not None:
            fields.remove((self.field.encode(), body))
            headers = _read_headers(fields)
        elif self.field == ALL_FIELDS:
            body = write_members(fields)
            headers = []
        else:
            registry_fields = [field for field in fields if field[0].startswith(REGISTRY_PREFIX.encode())]
            body = write_members([field for field in fields if field not in registry_fields])
            headers = [
                *_read_headers(registry_fields),
                (REDIS_FIELDS, f"It has no field {self.field}. The body is all fields."),
            ]
        return BrokerMessage(
            position, body, tuple(headers), None, get_header(tuple(headers), MESSAGE_ID), _parse_position_time(position)
        )

    def _build_fields(self, message: OutgoingMessage) -> Fields:
        if self.field == ALL_FIELDS:
            return read_members(message.body)
        by_name = dict(message.headers)
        fields = [
            (encode(by_name.get(RAW_NAME + name, name)), encode(value))
            for name, value in message.headers
            if name != REDIS_FIELDS and not name.startswith(RAW_NAME)
        ]
        if REDIS_FIELDS in by_name:
            members = read_members(message.body)
            return [*members, *fields] if members else []
        if needs_id_header(message):
            fields.append((MESSAGE_ID.encode(), message.message_id.encode()))
        return [(self.field.encode(), message.body), *fields]


def _read_headers(fields: Fields) -> list[tuple[str, Value]]:
    headers: list[tuple[str, Value]] = []
    for raw_name, value in fields:
        name = raw_name.decode(errors="backslashreplace")
        headers.append((name, value))
        if name.encode() != raw_name:
            headers.append((RAW_NAME + name, raw_name))
    return headers


def _raise_if_busy(error: redis.ResponseError) -> None:
    is_busy = isinstance(error, OutOfMemoryError | ReadOnlyError | TryAgainError | ClusterDownError)
    if is_busy or str(error).startswith(("BUSY", "MISCONF", "NOREPLICAS")):
        raise BrokerBusy(f"Redis is not accepting writes: {str(error).rstrip('.')}.") from None


def _describe_error(error: redis.ResponseError) -> str:
    if not isinstance(error, MovedError):
        return str(error)
    return f"It is on another node of the cluster. Write that node into the broker's URL: {error.host}:{error.port}."


def _parse_position(position: bytes | str) -> tuple[int, int]:
    milliseconds, _, number = (position.decode() if isinstance(position, bytes) else position).partition("-")
    return int(milliseconds), int(number or 0)


def _parse_position_time(position: bytes | str) -> datetime:
    milliseconds, _ = _parse_position(position)
    return datetime.fromtimestamp(min(milliseconds, 253_402_300_799_999) / 1000, UTC)
