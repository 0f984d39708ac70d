"""Proposes where the selected messages without a destination go. A person decides."""

import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property

from django.db import transaction
from django.db.models import Count, Max, QuerySet

from registry.brokers import BROKERS, BrokerError
from registry.dead_letters import destinations
from registry.dead_letters.connecting import bindings, places, readers
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.failure_headers.hops import Hop
from registry.dead_letters.redrives import targets
from registry.dead_letters.redrives.plan import MAX_LETTERS, refresh_stale
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Person, SourceDestination

MAX_QUESTIONS = 20


@dataclass(frozen=True, slots=True)
class Option:
    topic: str
    kind: str
    hint: str = ""
    """Why it is proposed; "" if nothing speaks for it."""
    new_origin: str = ""
    """The origin for which it has to be added as a destination; "" if it is one."""


@dataclass(slots=True)
class Question:
    """Messages that go to the same place, and the places that may be right."""

    key: str
    origin: str
    letters: int
    example: int
    cause: DeadLetterGroup | None = None
    options: tuple[Option, ...] = ()
    answer: Option | None = None


def list_questions(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> list[Question]:
    """Return the largest sets of these open messages that have no destination. It may ask the broker."""
    refresh_stale(source, letters)
    unrouted = DeadLetter.objects.filter(pk__in=letters.exclude(origin_conflict="").values("pk")[:MAX_LETTERS])
    rows = unrouted.order_by().values_list("origin_conflict", "origin", "group").annotate(Count("pk"), Max("pk"))
    questions_by_key: dict[str, Question] = {}
    cause_ids = {}
    for conflict, origin, group, count, example in rows:
        key = targets.build_key(conflict, origin, group)
        questions_by_key.setdefault(key, Question(key, origin, 0, example)).letters += count
        cause_ids[key] = group if key.startswith(targets.CAUSE) else 0
    questions = sorted(questions_by_key.values(), key=lambda question: (-question.letters, question.key))[
        :MAX_QUESTIONS
    ]
    causes = DeadLetterGroup.objects.in_bulk([cause_ids[question.key] for question in questions])
    proposer = Proposer(source)
    for question in questions:
        question.cause = causes.get(cause_ids[question.key])
        question.options = tuple(proposer.list_options(question))
    return questions


def preview(source: DeadLetterSource, questions: Iterable[Question], *, by: Person) -> targets.Choices:
    """Let this object of the source have the answers' destinations, unsaved. Return the choices for a plan."""
    source.allowed_destinations = source.allowed_destinations + [
        SourceDestination(
            source=source, topic=option.topic, topic_kind=option.kind, origin=option.new_origin, proposed_by=by
        )
        for option in _list_new(questions)
    ]
    return {question.key: question.answer.topic for question in questions if question.answer}


@transaction.atomic
def accept(source: DeadLetterSource, questions: list[Question], *, by: Person) -> targets.Choices:
    """Add the answers' destinations. Return the choices for a redrive."""
    for option in _list_new(questions):
        destinations.add(source, topic=option.topic, topic_kind=option.kind, origin=option.new_origin, by=by)
    source.allowed_destinations = list(source.destinations.all())
    unknown_origins = (question for question in questions if not question.key.startswith(targets.ORIGIN))
    return {question.key: question.answer.topic for question in unknown_origins if question.answer}


def _list_new(questions: Iterable[Question]) -> list[Option]:
    answers = (question.answer for question in questions if question.answer)
    return list({answer.new_origin: answer for answer in answers if answer.new_origin}.values())


@dataclass
class Proposer:
    source: DeadLetterSource

    @cached_property
    def kinds(self) -> dict[str, str]:
        """The kind of each allowed destination."""
        kinds = {self.source.topic: self.source.topic_kind} if self.source.topic else {}
        return kinds | {rule.topic: rule.topic_kind for rule in self.source.allowed_destinations}

    @cached_property
    def listed_kinds(self) -> dict[str, str]:
        return places.fetch_queue_kinds(self.source.broker)

    def list_options(self, question: Question) -> list[Option]:
        if question.key.startswith(targets.ORIGIN):
            return self._propose_origin(question)
        queues = self._list_bound_queues(question) if question.cause else []
        likely_topic, hint = self._find_likely(question, queues)
        return [
            Option(
                topic,
                self._get_kind(topic),
                hint if topic == likely_topic else "",
                "" if topic in self.kinds else topic,
            )
            for topic in dict.fromkeys([*queues, *self.kinds])
            if topic != self.source.place
        ]

    def _propose_origin(self, question: Question) -> list[Option]:
        """The queue or topic in which the messages failed, or the NATS stream of their subject."""
        hop = self._load_hop(question)
        if not question.origin or HIDDEN in question.origin or (hop.exchange and not hop.name):
            return []
        topic = hop.stream or question.origin
        # A design's source may share its queue with other integrations, whose messages nobody here means.
        hint = "" if self.source.topic else "They failed there."
        return [Option(topic, self._get_kind(topic), hint, topic)] if topic != self.source.place else []

    def _list_bound_queues(self, question: Question) -> list[str]:
        hop = self._load_hop(question)
        if hop.exchange:
            with suppress(BrokerError):
                receivers = bindings.list_receivers(self.source.broker, hop.exchange, hop.routing_keys[:1] or None)
                return [name for name in receivers if name in self.listed_kinds]
        return []

    def _find_likely(self, question: Question, queues: list[str]) -> tuple[str, str]:
        """Return the topic that the failed consumer probably reads, and why."""
        if question.cause is None:
            return "", ""
        earlier_jobs = self.source.redrives.filter(choices__has_key=question.key)
        if earlier_choices := earlier_jobs.values_list("choices", flat=True).first():
            return earlier_choices[question.key], "The last retry of this cause went there."
        if len(queues) == 1:
            return queues[0], "It is the only queue that gets such messages."
        location = _simplify(question.cause.location)
        named_queues = [queue for queue in queues if len(_simplify(queue)) > 3 and _simplify(queue) in location]
        return (named_queues[0], "The code that failed has its name.") if len(named_queues) == 1 else ("", "")

    def _load_hop(self, question: Question) -> Hop:
        return next((hops[0] for hops in readers.load_hops(self.source, [question.example]) if hops), Hop())

    def _get_kind(self, topic: str) -> str:
        """A queue that the broker doesn't list is taken for the first kind, which assumes the least."""
        default_kind = next(iter(BROKERS[self.source.broker.kind].topic_kinds), self.source.place_kind)
        return self.kinds.get(topic, self.listed_kinds.get(topic, default_kind))


def _simplify(name: str) -> str:
    return re.sub(r"[\W_]", "", name.lower())
