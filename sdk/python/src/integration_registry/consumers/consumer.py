"""A consumer group, whose messages are tried as the record says."""

import logging
import re
import threading
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from random import SystemRandom
from typing import Any
from uuid import UUID

from ..claims import Claim, build_deletion, validate_table
from ..drivers import Statement
from ..integration import Integration
from ..loops.connections import Database
from ..loops.running import Handler, Listener, Loop, explain_missing_client
from ..settings import Topic
from .answers import Answer
from .databases import create_async_transaction, create_transaction
from .decisions import RETURNS_HEADER, Decision
from .messages import Message, read_identity
from .outcomes import TRY_HEADER, Outcome, TryNumber, build_failure_headers, parse_try_number
from .subscriptions import Subscription, list_subscriptions
from .tries import Stage, Try

EventId = str | bytes | int | UUID | None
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
    ) -> None:
        self.group = group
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
            from ..loops.kafka import KafkaListener

        self._run([KafkaListener(settings, self.group, self._subscriptions)], database, handler)

    def run_rabbitmq(self, url: Any, database: Any, handler: Handler) -> None:
        """Do the same with RabbitMQ's URL, or with pika's ConnectionParameters. Each queue gets a thread."""
        with explain_missing_client("pika>=1.5.1,<2"):
            from ..loops.rabbitmq import QueueListener

        self._run([QueueListener(url, subscription) for subscription in self._subscriptions], database, handler)

    def run_redis(self, url: str, database: Any, handler: Handler, *, member: str) -> None:
        """Do the same with Redis Streams. Each process needs its own `member`, and keeps it after a restart."""
        with explain_missing_client("redis>=5,<9"):
            from ..loops.redis_streams import StreamListener

        listeners = [StreamListener(url, self.group, member, subscription) for subscription in self._subscriptions]
        self._run(listeners, database, handler)

    def stop(self) -> None:
        """End this consumer's loops for good, as soon as their handlers have returned."""
        self._stopping.set()

    def receive(self, database: Any, message: Message, handler: Callable[[Any], object]) -> Answer:
        """Run `handler(database)` as `handle` does, and say what to do with the message. Also reports a redrive.

        Only a mistake in the program is raised, such as a missing table or an open transaction. Keep the message then,
        and also if publishing fails, and ask again later.
        """
        return self._receive(lambda: database, message, handler)

    def _receive(self, connect: Callable[[], Any], message: Message, handler: Callable[[Any], object]) -> Answer:
        """A loop connects within the try, so that a database that can't be reached is judged like any other outage."""
        self._check_topic(message.topic)
        decision, current_try = Decision(self._integration, self.group, message), Try()
        if publication := self._find_publication(decision, message):
            return publication
        try:
            claim = self._build_claim(*read_identity(message), is_combined=True)
            current_try.stage = Stage.CLAIMING
            database = connect()
            current_try.run(create_transaction(database), claim, lambda: handler(database))
        except Exception as error:
            if answer := decision.judge_failure(error, current_try, _find_topic(self._integration, message.topic)):
                return answer
            raise
        return decision.acknowledge("done" if claim.is_new else "duplicate")

    async def receive_async(
        self, database: Any, message: Message, handler: Callable[[Any], Awaitable[object]]
    ) -> Answer:
        """Do the same with an AsyncSession of SQLAlchemy, or an AsyncConnection of psycopg."""
        self._check_topic(message.topic)
        decision, current_try = Decision(self._integration, self.group, message), Try()
        if publication := self._find_publication(decision, message):
            return publication
        try:
            claim = self._build_claim(*read_identity(message), is_combined=True)
            current_try.stage = Stage.CLAIMING
            await current_try.run_async(create_async_transaction(database), claim, lambda: handler(database))
        except Exception as error:
            if answer := decision.judge_failure(error, current_try, _find_topic(self._integration, message.topic)):
                return answer
            raise
        return decision.acknowledge("done" if claim.is_new else "duplicate")

    def handle(
        self,
        database: Any,
        topic: str,
        event_id: EventId,
        handler: Callable[[Any], object],
        *,
        try_number: TryNumber,
        source: str | None = None,
    ) -> Outcome:
        """Store the event's ID and run `handler(database)` in one transaction, unless the ID is already stored.

        `database` is Django's `connection`, a Session of SQLAlchemy, or a connection of psycopg or sqlite3. It must
        have no open transaction. `try_number` begins at 1, and may be the header `x-registry-try` as it arrived.

        The handler's error is raised if no tries are signed. An error that is no failed try is always raised, such as
        a missing table, or a commit whose result is unknown. Don't acknowledge the message then.
        """
        self._check_topic(topic)
        transaction = create_transaction(database)
        current_try = Try()
        try:
            claim = self._build_claim(event_id, source)
            current_try.run(transaction, claim, lambda: handler(database))
        except Exception as error:
            outcome = self._judge_failure(topic, error, current_try.stage, try_number)
            if outcome is None:
                raise
            return outcome
        return self._count(topic, Outcome("done" if claim.is_new else "duplicate"))

    async def handle_async(
        self,
        database: Any,
        topic: str,
        event_id: EventId,
        handler: Callable[[Any], Awaitable[object]],
        *,
        try_number: TryNumber,
        source: str | None = None,
    ) -> Outcome:
        """Do the same with an AsyncSession of SQLAlchemy, or an AsyncConnection of psycopg."""
        self._check_topic(topic)
        transaction = create_async_transaction(database)
        current_try = Try()
        try:
            claim = self._build_claim(event_id, source)
            await current_try.run_async(transaction, claim, lambda: handler(database))
        except Exception as error:
            outcome = self._judge_failure(topic, error, current_try.stage, try_number)
            if outcome is None:
                raise
            return outcome
        return self._count(topic, Outcome("done" if claim.is_new else "duplicate"))

    def forget(self, database: Any) -> int:
        """Delete the IDs that are older than the longest window of the group's topics, and return the number of rows.

        Nothing is deleted while one of those windows is unknown.
        """
        deletion = self._build_deletion()
        return create_transaction(database).run_alone(deletion) if deletion else 0

    async def forget_async(self, database: Any) -> int:
        deletion = self._build_deletion()
        return await create_async_transaction(database).run_alone(deletion) if deletion else 0

    def _run(self, listeners: Sequence[Listener], database: Any, handler: Handler) -> None:
        Loop(self._receive, self.forget, Database(database, self._table), handler, self._stopping).run(listeners)

    def _find_publication(self, decision: Decision, message: Message) -> Answer | None:
        """Return the answer for a message that has to be published without another try."""
        if message._progress.publication:
            return decision.repeat_publication(_find_topic(self._integration, message.topic))
        if RETURNS_HEADER in message.headers:
            return decision.rescue(_find_topic(self._integration, message.topic))
        return None

    def _build_deletion(self) -> Statement | None:
        windows = []
        for integration, name in self._group_topics.copy():
            topic = _find_topic(integration, name)
            if topic is None or not topic.deduplication_window:
                log.warning("%s keeps all IDs, because the deduplication window of %s is unknown", self.group, name)
                return None
            windows.append(topic.deduplication_window)
        return build_deletion(max(windows), self.group, self._table)

    def _check_topic(self, topic: str) -> None:
        if topic not in self.topics:
            raise ValueError(f"{topic!r} is not among this consumer's topics: {', '.join(self.topics)}")
        current = self._integration.held
        if current and topic not in current.settings.topics and topic not in self._unknown_topics:
            self._unknown_topics.add(topic)
            log.warning("%s has no topic %r, so no tries are signed for it", self._integration.name, topic)

    def _build_claim(self, event_id: object, source: object, *, is_combined: bool = False) -> Claim:
        if isinstance(event_id, bytes):
            event_id = event_id.decode(errors="surrogateescape")
        elif isinstance(event_id, UUID) or type(event_id) is int:
            event_id = str(event_id)
        if not isinstance(event_id, str) or not _STORABLE_ID.fullmatch(event_id):
            raise ValueError("the message has no usable ID: it needs a text of 1 to 500 characters")
        if isinstance(source, bytes):
            source = source.decode()
        if not isinstance(source, str | None):
            raise ValueError("the source of the message is not text")
        return Claim(event_id, self.group, source, self._table, is_combined=is_combined)

    def _judge_failure(self, name: str, error: Exception, stage: Stage, try_number: TryNumber) -> Outcome | None:
        """Return None if the error is for the caller."""
        topic = _find_topic(self._integration, name)
        if stage is Stage.COMMITTED:
            self._integration.message_counts.count(name, self.group, "done")
        if topic is None or topic.retry is None or stage in (Stage.CLAIMING, Stage.UNDECIDED):
            return None
        if stage is Stage.COMMITTED:
            log.error("a message of %s is done, but a hook failed after the commit", name, exc_info=error)
            return Outcome("done", error=error)
        tries = parse_try_number(try_number)
        if stage is not Stage.READING_ID and tries <= topic.retry.max_retries:
            delay_s = topic.retry.draw_delay_s(tries - 1, SystemRandom())
            outcome = Outcome("retry", delay_s=delay_s, headers={TRY_HEADER: str(tries + 1)}, error=error)
        else:
            headers = build_failure_headers(error, name, self.group, tries)
            outcome = Outcome("dead_letter", dead_letter=topic.dead_letter, headers=headers, error=error)
        log.warning("try %d of a message of %s failed with %s: %s", tries, name, type(error).__name__, outcome.action)
        return self._count(name, outcome)

    def _count(self, topic: str, outcome: Outcome) -> Outcome:
        self._integration.message_counts.count(topic, self.group, outcome.action)
        return outcome


def _find_topic(integration: Integration, name: str) -> Topic | None:
    current = integration.held
    if current is None or integration.registry.mode == "off":
        return None
    return current.settings.topics.get(name)
