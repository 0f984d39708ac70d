"""A consumer group, whose messages are tried as the record says."""

import logging
import re
import threading
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any
from uuid import UUID

from ..claims import Claim, build_deletion, list_window_statements, validate_table
from ..drivers import Statement
from ..integration import Integration
from ..loops.connections import Database
from ..loops.running import Handler, Listener, Loop, explain_missing_client
from .answers import Answer
from .databases import create_async_transaction, create_transaction
from .decisions import RETURNS_HEADER, Decision
from .headers import SKIP_HEADER, is_skipped
from .identities import read_identity
from .messages import Message
from .subscriptions import Subscription, list_subscriptions
from .tries import Stage, Try
from .waits import Waits, find_topic

GroupTopics = set[tuple[Integration, str]]
"""What one group reads, in all integrations of a process."""
MAX_GROUP_LENGTH = 200
_STORABLE_ID = re.compile(r"[^\x00\ud800-\udfff]{1,500}")

log = logging.getLogger("integration_registry")


class Consumer:
    """Create it with `integration.consumer`. Threads and tasks may share it, each with its own connection."""

    def __init__(
        self,
        integration: Integration,
        group: str,
        topics: Iterable[str | Subscription],
        table: str,
        group_topics: GroupTopics,
        *,
        is_new_group: bool,
    ) -> None:
        self.group, self._is_new_group = group, is_new_group
        self._subscriptions = list_subscriptions(topics)
        self.topics = tuple(subscription.topic for subscription in self._subscriptions)
        if not group or len(group) > MAX_GROUP_LENGTH:
            raise ValueError(f"the name of a group needs 1 to {MAX_GROUP_LENGTH} characters")
        if not self.topics or not all(self.topics):
            raise ValueError("a consumer needs the names of its topics")
        self._integration, self._table = integration, validate_table(table)
        self._unknown_topics: set[str] = set()
        self._group_topics = group_topics
        group_topics.update([(integration, topic) for topic in self.topics])
        self._stopping = threading.Event()

    def run_kafka(self, settings: Mapping[str, Any], database: Any, handler: Handler) -> None:
        """Call `handler(database, message)` for each message, until `stop`, SIGTERM or SIGINT.

        `settings` are those of confluent-kafka, such as "bootstrap.servers". `database` is Django's `connection`, or a
        function that opens a connection or a Session.
        """
        with explain_missing_client("confluent-kafka>=2.3,<3"):
            from ..loops.kafka import KafkaListener  # noqa: PLC0415

        listener = KafkaListener(settings, self.group, self._subscriptions, is_new_group=self._is_new_group)
        self._run([listener], database, handler)

    def run_rabbitmq(self, url: Any, database: Any, handler: Handler) -> None:
        """Do the same with RabbitMQ's URL, or with pika's ConnectionParameters. Each queue gets a thread."""
        with explain_missing_client("pika>=1.5.1,<2"):
            from ..loops.rabbitmq import QueueListener  # noqa: PLC0415

        self._run([QueueListener(url, subscription) for subscription in self._subscriptions], database, handler)

    def run_redis(self, url: str, database: Any, handler: Handler, *, member: str) -> None:
        """Do the same with Redis Streams. Each process needs its own `member`, and keeps it after a restart."""
        with explain_missing_client("redis>=5,<9"):
            from ..loops.redis_streams import StreamListener  # noqa: PLC0415

        checked_topics = () if self._is_new_group else self.topics
        listeners = []
        for subscription in self._subscriptions:
            listeners.append(StreamListener(url, self.group, member, subscription, checked_topics))
        self._run(listeners, database, handler)

    def stop(self) -> None:
        """End this consumer's loops for good, as soon as their handlers have returned."""
        self._stopping.set()

    def receive(self, database: Any, message: Message, handler: Callable[[Any], object]) -> Answer:
        """Store the event's ID and run `handler(database)` in one transaction, and say what to do with the message.

        `database` is Django's `connection`, a Session of SQLAlchemy, or a connection of psycopg or sqlite3.

        Only a mistake in the program is raised, such as a missing table or an open transaction. Keep the message then,
        and also if publishing fails, and ask again later.
        """
        return self._receive(lambda: database, message, handler)

    def _receive(self, connect: Callable[[], Any], message: Message, handler: Callable[[Any], object]) -> Answer:
        """A loop connects within the try, so that a database that can't be reached is judged like any other outage."""
        self._check_topic(message.topic)
        decision, current_try = Decision(self._integration, self.group, message), Try()
        if answer := self._answer_without_try(decision, message):
            return answer
        try:
            claim = self._build_claim(*read_identity(message))
            current_try.stage = Stage.CLAIMING
            database = connect()
            current_try.run(create_transaction(database), claim, lambda: handler(database))
        except Exception as error:
            if answer := decision.judge_failure(error, current_try, find_topic(self._integration, message.topic)):
                return answer
            raise
        return decision.acknowledge("done" if claim.is_new else "duplicate")

    async def receive_async(
        self, database: Any, message: Message, handler: Callable[[Any], Awaitable[object]]
    ) -> Answer:
        """Do the same with an AsyncSession of SQLAlchemy, or an AsyncConnection of psycopg."""
        self._check_topic(message.topic)
        decision, current_try = Decision(self._integration, self.group, message), Try()
        if answer := self._answer_without_try(decision, message):
            return answer
        try:
            claim = self._build_claim(*read_identity(message))
            current_try.stage = Stage.CLAIMING
            await current_try.run_async(create_async_transaction(database), claim, lambda: handler(database))
        except Exception as error:
            if answer := decision.judge_failure(error, current_try, find_topic(self._integration, message.topic)):
                return answer
            raise
        return decision.acknowledge("done" if claim.is_new else "duplicate")

    def forget(self, database: Any) -> int:
        """Delete the IDs that are older than the longest window of the group's topics, and return the number of rows.

        The topics of the group's other processes count too. Nothing is deleted while one of the windows is unknown.
        """
        deletion = build_deletion(self.group, self._table)
        return create_transaction(database).run_alone(*self._list_window_statements(), deletion)

    async def forget_async(self, database: Any) -> int:
        deletion = build_deletion(self.group, self._table)
        return await create_async_transaction(database).run_alone(*self._list_window_statements(), deletion)

    def _state_windows(self, database: Any) -> None:
        create_transaction(database).run_alone(*self._list_window_statements())

    def _run(self, listeners: Sequence[Listener], database: Any, handler: Handler) -> None:
        loop = Loop(
            receive=self._receive,
            state_windows=self._state_windows,
            forget=self.forget,
            waits=Waits(self._integration, self.group),
            database=Database(database, self._table),
            handler=handler,
            stopping=self._stopping,
        )
        loop.run(listeners)

    def _answer_without_try(self, decision: Decision, message: Message) -> Answer | None:
        """Return the answer for a message that is skipped, or has to be published at once."""
        skip_mark = message.headers.get(SKIP_HEADER)
        if skip_mark and is_skipped(skip_mark, message.topic, self.group):
            return Answer("acknowledge", "skipped")
        if message._progress.publication:
            return decision.repeat_publication(find_topic(self._integration, message.topic))
        if message.queue and RETURNS_HEADER in message.headers:
            return decision.rescue(find_topic(self._integration, message.topic))
        return None

    def _list_window_statements(self) -> list[Statement]:
        windows = {}
        for integration, name in self._group_topics.copy():
            topic = find_topic(integration, name)
            window = topic.deduplication_window if topic else None
            if not window:
                log.warning("%s keeps all IDs, because the deduplication window of %s is unknown", self.group, name)
            windows[f"{integration.name} {name}"] = window
        return list_window_statements(windows, self.group, self._table)

    def _check_topic(self, topic: str) -> None:
        if topic not in self.topics:
            raise ValueError(f"{topic!r} is not among this consumer's topics: {', '.join(self.topics)}")
        current = self._integration.held
        if current and topic not in current.settings.topics and topic not in self._unknown_topics:
            self._unknown_topics.add(topic)
            log.warning("%s has no topic %r, so no tries are signed for it", self._integration.name, topic)

    def _build_claim(self, event_id: object, source: object) -> Claim:
        if isinstance(event_id, bytes):
            event_id = event_id.decode(errors="surrogateescape")
        elif isinstance(event_id, UUID) or type(event_id) is int:
            event_id = str(event_id)
        if not isinstance(event_id, str) or not _STORABLE_ID.fullmatch(event_id):
            raise ValueError("the message has no usable ID: it needs a text of 1 to 500 characters")
        if isinstance(source, bytes):
            source = source.decode()
        if not isinstance(source, str):
            raise ValueError("the source of the message is not text")
        return Claim(event_id, self.group, source, self._table)
