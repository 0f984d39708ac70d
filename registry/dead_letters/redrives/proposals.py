"""Proposes where messages go that have no destination, or a better one in their group's queue. A person decides."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property

from django.db import transaction
from django.db.models import Count, Max, QuerySet

from registry.dead_letters import destinations
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.connecting import readers
from registry.dead_letters.connecting.own_places import QueueFinder, simplify
from registry.dead_letters.content import payloads, suggestions
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.failure_headers.hops import Hop
from registry.dead_letters.redrives import targets
from registry.dead_letters.redrives.destination_plans import MAX_LETTERS
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Payload, Person, SourceDestination
from registry.support.sealing import SourceCipher
from registry.support.shortening import shorten, widen

MAX_QUESTIONS = 20
ONLY_QUEUE = "It is the only queue that gets such messages."


@dataclass(frozen=True, slots=True)
class Option:
    topic: str
    kind: str
    hint: str = ""
    """Why this destination is recommended; "" if it isn't."""
    new_origin: str = ""
    """The origin for which it has to be added as a destination; "" if it is one."""
    consumer: str = ""
    """The only consumer for whose failures it is added."""


@dataclass(slots=True)
class Question:
    """Messages that go to the same place, and the places that may be right."""

    key: str
    """Names these messages in a redrive's choices: see `targets`."""
    origin: str
    letters: int
    example: int
    """The key of one of the messages."""
    consumer: str = ""
    cause: DeadLetterGroup | None = None
    options: tuple[Option, ...] = ()
    answer: Option | None = None
    origin_header: str = ""
    """A header or field that seems to name the origin, but isn't mapped."""
    fallback: str = ""
    """Where the messages go without an answer; "" if they stay open."""
    is_origin_guessed: bool = False
    """Whether they only waited in `origin`, as far as is known."""


def list_questions(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> list[Question]:
    """Return the largest sets of these open messages that have no destination. It may ask the broker."""
    unrouted = DeadLetter.objects.filter(pk__in=letters.exclude(origin_conflict="").values("pk")[:MAX_LETTERS])
    columns = ("origin_conflict", "origin", "consumer", "group")
    rows = unrouted.order_by().values_list(*columns).annotate(count=Count("pk"), example=Max("pk")).order_by("-count")
    proposer = Proposer(source)
    examples = {
        (origin, consumer): example for conflict, origin, consumer, *_, example in rows if conflict and consumer
    }
    failures = list(examples)[: widen(MAX_QUESTIONS)]
    own_places = {failure: proposer.propose_own_places(*failure, examples[failure]) for failure in failures}
    divided_origins = {origin for (origin, _), options in own_places.items() if options}
    questions_by_key: dict[str, Question] = {}
    cause_ids = {}
    for conflict, origin, consumer, group, count, example in rows:
        question = Question(targets.build_key(conflict, origin, group), origin, 0, example)
        if conflict and origin in divided_origins:
            question.key, question.consumer = targets.build_consumer_key(origin, consumer), consumer
            question.options = tuple(own_places.get((origin, consumer), ()))
        key = question.key
        questions_by_key.setdefault(key, question).letters += count
        cause_ids[key] = group if key.startswith(targets.CAUSE) else 0
    questions = sorted(questions_by_key.values(), key=lambda question: (-question.letters, question.key))
    questions = shorten(questions, MAX_QUESTIONS, "questions about destinations")
    causes = DeadLetterGroup.objects.in_bulk([cause_ids[question.key] for question in questions])
    for question in questions:
        question.cause = causes.get(cause_ids[question.key])
        if question.key.startswith(targets.ORIGIN) and BROKERS[source.broker.kind].has_routing_keys:
            question.is_origin_guessed = not DeadLetter.objects.get(pk=question.example).is_origin_known
        question.options += tuple(proposer.list_options(question))
        if not question.origin:
            question.origin_header = _suggest_origin_header(source, question.example)
    return questions + _list_queue_questions(proposer, letters)


def _list_queue_questions(proposer: Proposer, letters: QuerySet[DeadLetter]) -> list[Question]:
    """Ask about messages whose destination isn't the queue of their group, unless a lead set it for just them."""
    source = proposer.source
    if not BROKERS[source.broker.kind].has_routing_keys:
        return []
    routed = DeadLetter.objects.filter(pk__in=letters.filter(origin_conflict="").values("pk")[:MAX_LETTERS])
    failures = routed.exclude(consumer="").values_list("origin", "consumer", "destination")
    rows = failures.annotate(count=Count("pk"), example=Max("pk")).order_by("-count", "origin", "consumer")
    questions = []
    for origin, consumer, destination, count, example in rows[: widen(MAX_QUESTIONS)]:
        rules = [rule for rule in source.allowed_destinations if rule.topic == destination]
        if any(rule.consumer == consumer or rule.origin == origin for rule in rules):
            continue
        fallback = destination or source.topic
        options = proposer.propose_own_places(origin, consumer, example)
        if options and all(option.topic != fallback for option in options):
            key = targets.build_consumer_key(origin, consumer)
            questions.append(Question(key, origin, count, example, consumer, options=tuple(options), fallback=fallback))
    return questions


def _suggest_origin_header(source: DeadLetterSource, letter_id: int) -> str:
    if payloads.find_decryption_problem(source):
        return ""
    payload = payloads.try_decrypt(Payload.objects.filter(pk=letter_id).first(), SourceCipher(source.sealed_key))
    return str(suggestions.suggest(source, [payload]).get("origin_header", "")) if payload else ""


def preview(source: DeadLetterSource, questions: Iterable[Question], *, by: Person) -> targets.Choices:
    """Add the chosen destinations to `source` in memory only. Return the choices for a plan."""
    source.allowed_destinations = source.allowed_destinations + [
        SourceDestination(
            source=source,
            topic=option.topic,
            topic_kind=option.kind,
            origin=option.new_origin,
            consumer=option.consumer,
            proposed_by=by,
        )
        for option in _list_new(questions)
    ]
    return {question.key: question.answer.topic for question in questions if question.answer}


@transaction.atomic
def accept(source: DeadLetterSource, questions: list[Question], *, by: Person) -> targets.Choices:
    """Add the answers' destinations. Return the choices for a redrive."""
    for option in _list_new(questions):
        destinations.add(
            source,
            topic=option.topic,
            topic_kind=option.kind,
            origin=option.new_origin,
            consumer=option.consumer,
            by=by,
        )
    source.allowed_destinations = list(source.destinations.all())
    source.refresh_from_db(fields=("settings_version", "reread_below"))
    unknown_origins = (question for question in questions if not question.key.startswith(targets.ORIGIN))
    return {question.key: question.answer.topic for question in unknown_origins if question.answer}


def _list_new(questions: Iterable[Question]) -> list[Option]:
    answers = (question.answer for question in questions if question.answer)
    return list({(answer.new_origin, answer.consumer): answer for answer in answers if answer.new_origin}.values())


@dataclass
class Proposer:
    source: DeadLetterSource

    @cached_property
    def kinds(self) -> dict[str, str]:
        """The kind of each allowed destination."""
        kinds = {self.source.topic: self.source.topic_kind} if self.source.topic else {}
        return kinds | {rule.topic: rule.topic_kind for rule in self.source.allowed_destinations}

    @cached_property
    def finder(self) -> QueueFinder:
        return QueueFinder(self.source)

    def propose_own_places(self, origin: str, consumer: str, example: int) -> list[Option]:
        """Return the places that reach only one consumer of an origin that several may read."""
        if HIDDEN in origin + consumer:
            return []
        if option := self._propose_recorded_queue(origin, consumer, example):
            return [option]
        if topic := self.finder.find_retry_topic(origin, consumer):
            return [
                Option(topic, self._get_kind(topic), self._limit_hint(f"Only {consumer} reads it."), origin, consumer)
            ]
        queues = self.finder.list_queues_behind(origin)
        hints = {
            queue: "It has the name of the consumer." for queue in queues if _is_named_after(queue, origin, consumer)
        }
        if len(queues) == 1:
            hints = {queues[0]: ONLY_QUEUE}
        elif len(hints) > 1:
            hints = {}
        return [
            Option(queue, self._get_kind(queue), self._limit_hint(hints.get(queue, "")), origin, consumer)
            for queue in queues
        ]

    def _propose_recorded_queue(self, queue: str, consumer: str, example: int) -> Option | None:
        if not BROKERS[self.source.broker.kind].has_routing_keys or queue == self.source.place:
            return None
        hop = self._load_hop(example)
        if not hop.topic or hop.name != queue:
            return None
        is_own_topic = self.source.topic in ("", hop.topic)
        hint = f"{consumer} recorded it as its queue." if is_own_topic else ""
        return Option(queue, self._get_kind(queue), hint, queue, consumer)

    def _limit_hint(self, hint: str) -> str:
        """Drop the hint if the source has a design, because its queue may also hold other integrations' messages."""
        return "" if self.source.topic else hint

    def list_options(self, question: Question) -> list[Option]:
        if question.is_origin_guessed:
            return self._propose_after_wait(question)
        if question.key.startswith(targets.ORIGIN):
            return self._propose_origin(question)
        queues = self._list_bound_queues(question) if question.cause else self.finder.failure_origins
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

    def _propose_after_wait(self, question: Question) -> list[Option]:
        """The queues to which the wait queue passes its messages, and those that are destinations already."""
        if HIDDEN in question.origin:
            return []
        next_queues = self.finder.list_next_queues(self._load_hop(question.example))
        options = []
        for topic in dict.fromkeys([*next_queues, *self.kinds]):
            if topic not in (self.source.place, question.origin):
                hint = self._limit_hint("They went there after the wait.") if next_queues == [topic] else ""
                options.append(Option(topic, self._get_kind(topic), hint, question.origin, question.consumer))
        return options

    def _propose_origin(self, question: Question) -> list[Option]:
        """The queue or topic in which the messages failed, or the NATS stream of their subject."""
        hop = self._load_hop(question.example)
        if not question.origin or HIDDEN in question.origin or (hop.exchange and not hop.name):
            return []
        if hop.topic or self.finder.list_queues_behind(question.origin):
            return (
                []
                if question.options
                else self.propose_own_places(question.origin, question.consumer, question.example)
            )
        topic = hop.stream or question.origin
        if topic == self.source.place:
            return []
        return [Option(topic, self._get_kind(topic), self._limit_hint("They failed there."), topic, question.consumer)]

    def _list_bound_queues(self, question: Question) -> list[str]:
        hop = self._load_hop(question.example)
        if not hop.exchange:
            # An earlier redrive sent it through the default exchange.
            return self.finder.failure_origins
        return self.finder.list_bound_queues(hop.exchange, hop.routing_keys[:1])

    def _find_likely(self, question: Question, queues: list[str]) -> tuple[str, str]:
        """Return the topic that the failed consumer probably reads, and why."""
        earlier_jobs = self.source.redrives.filter(choices__has_key=question.key)
        if question.cause and (earlier_choices := earlier_jobs.values_list("choices", flat=True).first()):
            return earlier_choices[question.key], "The last redrive of this cause went there."
        feeders = [queue for queue in queues if queue in self.finder.failure_origins]
        if len(feeders) == 1:
            return feeders[0], "It is the only queue whose dead letters the broker moves here."
        if not queues and not self.source.topic and len(self.kinds) == 1:
            return next(iter(self.kinds)), "It is the only destination."
        if question.cause is None:
            return "", ""
        if len(queues) == 1:
            return queues[0], ONLY_QUEUE
        location = simplify(question.cause.location)
        named_queues = [queue for queue in queues if len(simplify(queue)) > 3 and simplify(queue) in location]
        return (named_queues[0], "Its name appears in the code that failed.") if len(named_queues) == 1 else ("", "")

    def _load_hop(self, letter_id: int) -> Hop:
        return next((hops[0] for hops in readers.load_hops(self.source, [letter_id]) if hops), Hop())

    def _get_kind(self, topic: str) -> str:
        """Return the kind of a destination. An unknown one gets the broker's first kind, which assumes the least."""
        default_kind = next(iter(BROKERS[self.source.broker.kind].topic_kinds), self.source.place_kind)
        if topic in self.kinds:
            return self.kinds[topic]
        if BROKERS[self.source.broker.kind].place_kinds and topic in self.finder.listed_places:
            return self.finder.listed_places[topic].kind
        return default_kind


def _is_named_after(queue: str, origin: str, consumer: str) -> bool:
    suffix, name = simplify(queue.removeprefix(origin)), simplify(consumer)
    return bool(suffix and name) and (name in suffix or suffix in name)
