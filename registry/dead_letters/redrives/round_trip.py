"""Checks the way of a retry before anything is sent: what the consumer receives, and where a second failure goes."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field

from django.db.models import QuerySet
from django.utils import timezone

from registry.dead_letters import edits
from registry.dead_letters.advice import STILL_FAILING
from registry.dead_letters.brokers import (
    BROKERS,
    ELSEWHERE,
    Broker,
    BrokerBusy,
    BrokerError,
    OutgoingMessage,
    SendingForbidden,
    get_header,
)
from registry.dead_letters.brokers.description import FailureRecord
from registry.dead_letters.brokers.hazards import NO_HAZARD, Answer, Hazard, find_worst
from registry.dead_letters.brokers.receipts import RouteTrace
from registry.dead_letters.brokers.redis_streams_description import BODY, moves_body
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import connections
from registry.dead_letters.connecting.own_places import QueueFinder
from registry.dead_letters.content import contents, envelopes, payloads
from registry.dead_letters.content.masking import MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas, bind_mask
from registry.dead_letters.failure_headers import sdks
from registry.dead_letters.failure_headers.base import HeaderFields
from registry.dead_letters.origins import Destination, Origin
from registry.dead_letters.redrives import messages
from registry.dead_letters.redrives.destination_plans import DestinationPlan
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.support.errors import Conflict
from registry.support.sealing import SourceCipher

MAX_RETRY_SECONDS = 86_400
"""Caps the time in wait queues, which is computed from a count of tries that anyone can write into a header."""
MAX_EXAMINED = 50
"""How many of the newest messages are checked in advance. The others are checked when they are sent."""
NOT_ASKED = Hazard(Answer.UNKNOWN, "The broker couldn't be asked.")
MISSING_ID = (
    "At least one message failed because it has no ID, so consumers can't recognize its duplicates. A redrive adds"
    " none. Have the producer send the event once more, with an ID."
)
UNNAMED_GROUP = (
    "At least one message failed in a group that the design doesn't name, so no group skips it. A renamed group has"
    " forgotten what it processed, and processes it twice."
)


@dataclass
class RoundTrip:
    """What a look at the newest messages for one destination found."""

    examined: int = 0
    skipped: int = 0
    consumers: set[str] = field(default_factory=set)
    """Where they failed. It has "" if a message doesn't say."""
    example: DeadLetter | None = None
    content: MaskedPayload | None = None
    """The example as its consumer receives it."""
    body_field: str = ""
    """The field of a Redis entry in which the example's body is sent; "" if the body is all its fields."""
    moves_body: bool = False
    """Whether a body is sent in another field than it was read from."""
    arrival: str = ""
    is_way_back_confirmed: bool = True
    doubts: set[str] = field(default_factory=set)
    """Why a second failure may not be noticed."""
    obstacles: set[str] = field(default_factory=set)
    """Why messages will be skipped, have to wait, or are likely to fail again."""
    missing_receipts: str = ""
    """What the broker won't tell about them."""
    has_listener: bool | None = None
    removal: Hazard | None = None
    """None if no message was examined."""
    replacement: Hazard | None = None
    busy_retry_queue: str = ""
    """A retry queue whose other messages hide whether a redriven one has failed again."""
    wait_queues: set[str] = field(default_factory=set)
    retry_seconds: int = 0
    count_delay_s: int = 0
    other_feeders: list[str] = field(default_factory=list)
    """The queues whose failures the broker moves to the source, if a person chose another destination."""
    refusal: str = ""
    retry_topic: str = ""
    """A topic that only the consumer of the example reads, if the destination has other readers."""

    @property
    def is_still_failing(self) -> bool:
        """Whether the newest message is so new that its cause may not be fixed."""
        newest = self.example
        return bool(newest and newest.is_failure_time_known and timezone.now() - newest.died_at < STILL_FAILING)


def describe_doubt(source: DeadLetterSource, trace: RouteTrace) -> str:
    """Return why a second failure may not come back to the source, or ""."""
    if trace.failure_places is None:
        return trace.change and f"{trace.change} A later try or failure may go elsewhere."
    if source.place in trace.failure_places:
        return ""
    if not trace.failure_places:
        return f"{trace.change} The broker would drop a second failure: no queue would get it.".strip()
    places = ", ".join(sorted(trace.failure_places))
    return f"{trace.change} A second failure would go to {places}, and not to {source.place}.".strip()


def sum_waits(source: DeadLetterSource, trace: RouteTrace) -> int:
    """Return the seconds that a message spends in wait queues before its second failure reaches the source."""
    total = sum(seconds for queue, seconds in trace.waits.items() if queue != source.place)
    return min(round(total), MAX_RETRY_SECONDS)


def locate_original(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> envelopes.Location | None:
    """Return where the original message seems to be, if some messages look like envelopes that aren't opened."""
    schemas = SourceSchemas(source)
    unopened = letters.filter(envelope__in=(DeadLetter.Envelope.CLOSED, DeadLetter.Envelope.SUSPECTED))
    for _, payload in _load_newest(source, unopened):
        if location := envelopes.guess_location(source, schemas.decode(payload)) or envelopes.get_location(source):
            return location
    return None


def is_content_gone(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> bool:
    """Whether the newest messages are all only NATS's advisories, and nobody has typed their content."""
    if BROKERS[source.broker.kind].failure_record is not FailureRecord.ADVISORY:
        return False
    notes = [get_header(payload.headers, ELSEWHERE) for _, payload in _load_newest(source, letters)]
    return bool(notes) and all(notes) and not edits.select_newest(letters.values("pk")).exists()


def check(source: DeadLetterSource, plan: DestinationPlan, *, sends_envelopes: bool) -> RoundTrip:
    trip = RoundTrip()
    destination = Destination(source.broker.kind, plan.topic, plan.topic_kind, source.place)
    schemas, finder = SourceSchemas(source), QueueFinder(source)
    newest = list(_load_newest(source, plan.letters))
    edit_by_letter = {edit.letter_id: edit for edit in edits.select_newest([letter for letter, _ in newest])}
    try:
        with connections.open(source.broker, plan.topic, plan.topic_kind) as client:
            trip.replacement = client.assess_replacement()
            trip.missing_receipts = client.explain_missing_receipts()
            for letter, original in newest:
                edit = edit_by_letter.get(letter.pk)
                try:
                    payload, wire_id = messages.choose_content(letter, original, edit, SourceCipher(source.sealed_key))
                    opened = messages.open_envelope(payload, schemas, sends_envelopes=sends_envelopes)
                except Conflict as error:
                    trip.skipped += 1
                    trip.obstacles.add(f"At least one message stays open. {error.message}")
                    continue
                message = messages.build_original(source, opened, _find_origin(source, original, destination), wire_id)
                _check_body_field(trip, source, plan, original, message)
                _examine(trip, client, letter, original, message)
                trip.doubts.add(finder.explain_other_dead_place(letter.origin, plan.topic))
            if trip.example:
                with suppress(BrokerError):
                    trip.has_listener = client.has_listener(trip.example.consumer)
                    if not trip.retry_seconds:
                        trip.busy_retry_queue = finder.find_busy_retry_queue(plan.topic)
    except SendingForbidden as error:
        trip.refusal = str(error)
    except BrokerBusy as error:
        trip.obstacles.add(
            f"{error} The redrive waits for the broker. The route of a second failure isn't checked yet."
        )
    except BrokerError as error:
        trip.obstacles.add(f"The registry couldn't check where a second failure goes. {error}")
    trip.doubts.discard("")
    trip.replacement = trip.replacement or NOT_ASKED
    if newest and not trip.examined and not trip.skipped:
        trip.removal = NOT_ASKED
    _check_groups(trip, source, plan, [original for _, original in newest])
    if plan.unknown_origin and plan.audience.is_queue and plan.topic not in finder.failure_origins:
        trip.other_feeders = finder.failure_origins
    if trip.example and plan.audience.others:
        trip.retry_topic = finder.find_retry_topic(plan.topic, trip.example.consumer)
    return trip


def _check_groups(
    trip: RoundTrip, source: DeadLetterSource, plan: DestinationPlan, originals: list[PlainPayload]
) -> None:
    addressees = [messages.find_addressee(source, original) for original in originals]
    failed_groups = {addressee.group for addressee in addressees if addressee.topic == plan.topic}
    if not failed_groups or not plan.audience.others:
        return
    named_groups = plan.route.consumer_groups
    if named_groups and not failed_groups.issubset(named_groups):
        trip.obstacles.add(UNNAMED_GROUP)


def _check_body_field(
    trip: RoundTrip, source: DeadLetterSource, plan: DestinationPlan, original: PlainPayload, message: OutgoingMessage
) -> None:
    description = BROKERS[source.broker.kind]
    if not description.has_free_kinds:
        return
    if not source.original_message_field:
        trip.moves_body |= moves_body(source.place_kind, plan.topic_kind, original.headers)
    if trip.example is None and not description.has_headers_in_body(plan.topic_kind, message.headers):
        trip.body_field = plan.topic_kind or BODY


def _examine(
    trip: RoundTrip, client: Broker, letter: DeadLetter, original: PlainPayload, message: OutgoingMessage
) -> None:
    source = letter.source
    trace = client.trace_route(message)
    trip.examined += 1
    trip.removal = find_worst((trip.removal or NO_HAZARD, client.assess_removal(message)))
    trip.consumers.add(letter.consumer)
    if sdks.find_missing_id_place(HeaderFields(original.headers)):
        trip.obstacles.add(MISSING_ID)
    trip.is_way_back_confirmed &= trace.failure_places is not None
    trip.doubts.add(describe_doubt(source, trace))
    trip.wait_queues |= trace.waits.keys() - {source.place}
    trip.retry_seconds = max(trip.retry_seconds, sum_waits(source, trace))
    trip.count_delay_s = trace.count_delay_s
    if trip.example is None:
        trip.example = letter
        trip.content = contents.mask_outgoing(source, original, client.preview(message))
        trip.arrival = bind_mask(source, original).redact(trace.arrival)


def _find_origin(source: DeadLetterSource, original: PlainPayload, destination: Destination) -> Origin:
    origin = messages.find_origin(source, original)
    if origin.conflict == "":
        return origin
    return messages.send_to_choice(source, original, destination)


def _load_newest(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> Iterator[tuple[DeadLetter, PlainPayload]]:
    if payloads.find_decryption_problem(source):
        return
    newest = refreshing.limit_size(list(letters.order_by("-died_at", "-pk")[:MAX_EXAMINED]))
    stored_payloads = Payload.objects.in_bulk([letter.pk for letter in newest])
    cipher = SourceCipher(source.sealed_key)
    for letter in newest:
        letter.source = source
        if payload := payloads.try_decrypt(stored_payloads.get(letter.pk), cipher):
            yield letter, payload
