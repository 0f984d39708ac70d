"""Reads one stream of Redis or Valkey. The event is in the field "body", and a waiting entry stays pending."""

import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from redis import Redis, ResponseError
from redis.exceptions import NoPermissionError

from ..consumers.messages import Message
from ..consumers.subscriptions import Subscription
from .renamed_groups import refuse_renamed_group, wait_for_other_groups
from .running import PAUSE_S, POLL_S, Loop, StartRefused, log_kept_message

FIRST_PENDING, NEW = b"0", b">"
BATCH_SIZE = 10
NO_POSITION = b"0-0"
LAST_POSITION = f"{2**64 - 1}-0"
RENAMING_ADVICE = "give it the old group's last delivered ID with XGROUP CREATE or XGROUP SETID"


@dataclass(slots=True)
class Entry:
    position: bytes
    message: Message
    due_at: float = 0.0


class StreamListener:
    def __init__(
        self, url: str, group: str, member: str, subscription: Subscription, checked_topics: Sequence[str]
    ) -> None:
        """`checked_topics` are all that the group reads, or none if it is known to be new."""
        if not member:
            raise ValueError("member is empty: each process needs its own name")
        self._broker: Any = Redis.from_url(url, socket_timeout=30)
        # The service's own URL may ask for text, but a dead letter has to keep its bytes.
        self._broker.get_connection_kwargs()["decode_responses"] = False
        self._group, self._member, self._subscription = group, member, subscription
        self._checked_topics = checked_topics

    def listen(self, loop: Loop) -> None:
        with self._broker:
            self._check_group(loop)
            if loop.stopping.is_set():
                return
            self._create_group()
            unsettled: list[Entry] = []
            start = FIRST_PENDING  # what this member left unacknowledged comes before new entries
            while not loop.stopping.is_set():
                entries = self._read(start)
                start = entries[-1].position if entries and start != NEW else NEW
                waiting = []
                for entry in unsettled + entries:
                    entry.due_at = loop.waits.follow_release(entry.message, entry.due_at)
                    if entry.due_at > time.monotonic() or not self._settle(loop, entry):
                        waiting.append(entry)
                unsettled = waiting

    def _check_group(self, loop: Loop) -> None:
        """Each listener looks at all streams, so that none begins while another one refuses.

        The table comes first, so that a group with IDs needs no right to XINFO or XLEN.
        """
        topics = self._checked_topics
        may_be_renamed = bool(topics) and wait_for_other_groups(loop, self._group, self._subscription.topic)
        if may_be_renamed and not any(map(self._has_position, topics)):
            filled_topic = next(filter(self._broker.xlen, topics), None)
            if filled_topic:
                refuse_renamed_group(loop, self._group, filled_topic, RENAMING_ADVICE)
        self._checked_topics = ()

    def _has_position(self, topic: str) -> bool:
        """A group that a script has created at the beginning is as new as a missing one."""
        if not self._has_group(topic):
            return False
        try:
            groups = self._broker.xinfo_groups(topic)
        except NoPermissionError as error:
            raise StartRefused(
                f"the group {self._group} may have been renamed, because its table only has IDs of other groups. "
                f"Allow XINFO on {topic} to check that. If it wasn't renamed, set is_new_group"
            ) from error
        name = self._group.encode()
        return any(group["name"] == name and group["last-delivered-id"] != NO_POSITION for group in groups)

    def _has_group(self, topic: str) -> bool:
        """Reading nothing needs no further right of the service's user, unlike XINFO."""
        try:
            self._broker.xreadgroup(self._group, self._member, {topic: LAST_POSITION})
        except ResponseError as error:
            if "NOGROUP" not in str(error):
                raise
            return False
        return True

    def _create_group(self) -> None:
        try:
            self._broker.xgroup_create(self._subscription.topic, self._group, id="0", mkstream=True)
        except ResponseError as error:
            if "BUSYGROUP" not in str(error):
                raise

    def _read(self, start: bytes) -> list[Entry]:
        topic, id_from, is_ordered = self._subscription.topic, self._subscription.id_from, self._subscription.is_ordered
        count = 1 if is_ordered else BATCH_SIZE
        streams = self._broker.xreadgroup(self._group, self._member, {topic: start}, count, round(POLL_S * 1_000))
        entries = []
        for position, fields in _unwrap_stream(streams):
            message_id = fields.setdefault(b"message_id", position)  # a redrive keeps it
            body, timestamp_ms = fields.get(b"body"), int(position.partition(b"-")[0])
            message = Message(
                topic,
                body,
                fields,
                id_from=id_from,
                is_ordered=is_ordered,
                message_id=message_id,
                timestamp=timestamp_ms,
            )
            entries.append(Entry(position, message))
        return entries

    def _settle(self, loop: Loop, entry: Entry) -> bool:
        """Return whether the entry is acknowledged."""
        while not loop.stopping.is_set():
            try:
                answer = loop.ask(entry.message)
                if answer.action == "wait" and answer.holds_others:
                    loop.hold(entry.message, answer.delay_s)
                    continue
                if answer.action == "wait":
                    entry.due_at = time.monotonic() + answer.delay_s
                    return False
                if answer.action == "publish":
                    self._broker.xadd(answer.destination, answer.headers)
                    loop.waits.confirm_publication(entry.message)
                self._broker.xack(entry.message.topic, self._group, entry.position)
                return True
            except Exception:
                log_kept_message(entry.message)
                loop.stopping.wait(PAUSE_S)
        return False


def _unwrap_stream(streams: Any) -> Any:
    """With ?protocol=3 in the URL, the answer is {name: [entries]}. Otherwise it is [[name, entries]]."""
    if not streams:
        return []
    if isinstance(streams, dict):
        [[entries]] = streams.values()
        return entries
    return streams[0][1]
