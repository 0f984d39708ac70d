"""Puts what a redrive's plan has found into words, the same for people and programs.

A check's *mark* is its verdict. The title of an "unknown" one names what isn't known, such as "who else gets them".
"""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from typing import Any, Literal

from django.utils import timezone
from django.utils.text import capfirst

from registry.dead_letters.brokers.hazards import Answer, Hazard
from registry.dead_letters.connecting.readers import Audience, OtherReader
from registry.dead_letters.redrives.destination_plans import DestinationPlan
from registry.dead_letters.redrives.round_trip import RoundTrip
from registry.dead_letters.redrives.route import Route, is_few
from registry.design.phrases import format_count, join_words
from registry.design.record.base import spell_duration
from registry.models import DeadLetterSource
from registry.models.monitoring.messages import load_running_consumers
from registry.monitoring import queue_states
from registry.monitoring.promises import progress

Mark = Literal["broken", "attention", "unknown", "met"]
MARKS: tuple[Mark, ...] = ("broken", "attention", "unknown", "met")
LOST_FAILURES = "lost_failures"
NO_MESSAGES = "no_messages"
CODES = (
    # Nothing useful is sent.
    *("content_gone", "broker", "refused", NO_MESSAGES, "all_left_out", "empty_body"),
    # Messages are lost, or processed wrongly.
    *(
        LOST_FAILURES,
        "removes_waiting",
        "replaces_newer",
        "wrong_queue",
        "overtaken",
        "deduplication_window",
        "strict_order",
    ),
    # They fail again, or wait.
    *("stuck_consumer", "still_failing", "listener", "unreached", "breaker", "obstacle"),
    *("other_readers", "edited", "no_receipts", "wait_queues", "queue", "way_back", "older_messages"),
)
"""The worst first."""


@dataclass(frozen=True, slots=True)
class Check:
    code: str
    mark: Mark
    title: str
    detail: str = ""
    topic: str = ""
    """The destination that it is about, or "" for the whole redrive."""
    at: datetime | None = None
    path: str = ""
    """The page that tells more."""
    quote: str = ""
    """Words from the messages that continue the title. They aren't stored, because a later mask couldn't hide them."""

    def to_json(self) -> dict[str, Any]:
        return {name: value for name, value in asdict(self).items() if name != "quote"}


def sort(checks: Sequence[Check]) -> list[Check]:
    return sorted(checks, key=lambda check: (MARKS.index(check.mark), CODES.index(check.code)))


def check_source(source: DeadLetterSource, *, is_content_gone: bool) -> Iterator[Check]:
    if is_content_gone:
        detail = "Their stream deleted them before they were collected, so their producer has to send them again."
        yield Check("content_gone", "broken", "The content of the newest of these messages is gone.", detail)
    state = queue_states.load(source)
    if state.doubt:
        yield Check("queue", "attention", state.doubt_text, state.doubt_detail)
    if state.uncollected:
        yield Check("queue", "attention", state.uncollected_text, "This redrive doesn't take them.")
    for remark in state.remarks:
        yield Check("queue", "attention", capfirst(remark.text), remark.detail, path=remark.path)


def check_destination(part: DestinationPlan, trip: RoundTrip | None) -> list[Check]:
    checks = list(_check_refusals(part))
    if part.is_ready:
        checks += _check_messages(part)
        checks += _check_audience(part.audience)
        checks += _check_stuck_consumers(part.route)
    if trip:
        checks += _check_other_messages(trip)
        checks += _check_consumer(part, trip)
        checks += _check_way_back(part, trip)
    return [replace(check, topic=part.topic) for check in checks]


def _check_refusals(part: DestinationPlan) -> Iterator[Check]:
    if part.audience.problem:
        yield Check("broker", "broken", "These messages stay open.", part.audience.problem)
    for refusal in part.refusals:
        if not part.tallies:
            yield Check(NO_MESSAGES, "broken", refusal)
        elif part.is_blocked:
            yield Check("refused", "broken", refusal)
        else:
            yield Check("all_left_out", "attention", refusal)


def _check_messages(part: DestinationPlan) -> Iterator[Check]:
    overtaken = part.overtaken
    if overtaken.letters:
        messages, keys = format_count(overtaken.letters, "message"), format_count(overtaken.keys, "key")
        title = f"{messages} of {keys} {'was' if overtaken.letters == 1 else 'were'} overtaken"
        detail = "Later messages with the same key were already redriven. Messages that never failed are not counted."
        yield Check("overtaken", "attention", title, detail, quote=f"({', '.join(overtaken.examples)})")
    if part.route.has_strict_order:
        detail = "These arrive after later messages that the consumer has processed, and may undo their effect."
        yield Check("strict_order", "attention", "The design promises strict order, which a redrive breaks", detail)
    if part.older_than_window:
        count = format_count(part.older_than_window, "is", "are")
        title = f"{count} older than the deduplication window of {spell_duration(part.window)}"
        yield Check("deduplication_window", "attention", title, "Consumers may process such messages twice.")
    if part.waits_for_breaker:
        yield Check("breaker", "attention", part.waits_for_breaker, "The redrive waits while the breaker is open.")
    if part.edited:
        title = format_count(part.edited, "message is sent with its edit", "messages are sent with their edits")
        yield Check("edited", "attention", title)


def _check_audience(audience: Audience) -> Iterator[Check]:
    if audience.is_queue:
        yield Check("other_readers", "met", "Only the consumer of this queue gets them")
        return
    if audience.others:
        yield from _check_other_readers(audience)
    elif audience.is_exclusive:
        yield Check("other_readers", "met", "Only the consumer that failed gets them")
    elif audience.asked_at and not audience.has_no_reader:
        yield Check("other_readers", "met", "The broker names no other consumer")
    if audience.has_no_reader:
        yield Check("unreached", "attention", "The broker names no consumer that would get them")
    elif audience.unreached:
        title = f"{format_count(audience.unreached, 'message')} may not reach the consumer that failed"
        yield Check("unreached", "attention", title, "It wasn't found among the broker's receivers.")
    if not audience.asked_at:
        detail = audience.note or "The broker didn't name its consumers."
        yield Check("other_readers", "unknown", "who else gets them", detail)


def _check_other_readers(audience: Audience) -> Iterator[Check]:
    """The registry can't see whether a group's consumer is an SDK, so a mark to skip is no promise."""
    skipping = [reader for reader in audience.others if reader.skips == "all"]
    repeating = [reader for reader in audience.others if reader.skips != "all"]
    if repeating:
        detail = ""
        if partly_skipping := [reader.name for reader in repeating if reader.skips == "some"]:
            detail = f"Only some of them are marked to be skipped by {join_words(partly_skipping)}."
        if audience.unknown_consumer:
            unnamed = format_count(audience.unknown_consumer, "message")
            detail += f" This list may include the consumer that failed. Its name is missing from {unnamed}."
        yield Check("other_readers", "attention", _describe_repeats(repeating), detail.strip())
    if skipping:
        names = join_words(reader.name for reader in skipping)
        verb = "skips" if len(skipping) == 1 else "skip"
        title = f"With a current SDK, {names} {verb} the failures of other groups"
        detail = f"Those are marked to be skipped. Without a current SDK, {_describe_repeats(skipping)}."
        yield Check("other_readers", "attention", title, detail)


def _describe_repeats(readers: Sequence[OtherReader]) -> str:
    names_by_count: dict[int, list[str]] = {}
    for reader in readers:
        names_by_count.setdefault(reader.letters, []).append(reader.name)
    clauses = []
    for count, names in names_by_count.items():
        verb = "gets" if len(names) == 1 else "get"
        clauses.append(f"{join_words(names)} {verb} {format_count(count, 'message')} again")
    return "; ".join(clauses)


def _check_stuck_consumers(route: Route) -> Iterator[Check]:
    source = route.source
    if source.integration_id is None:
        return
    consumers = load_running_consumers([source.integration_id], source.broker.environment, timezone.now())
    topics = {route.name, route.topic.name} if route.topic else {route.name}
    stuck = [own for own in consumers[source.integration_id].postponements if progress.is_stuck(own)]
    stuck = [own for own in stuck if own.topic in topics]
    for group in sorted({own.group for own in stuck}):
        wait = progress.describe_wait([own for own in stuck if own.group == group])
        # Any service may report any name, so only the design's names are shown.
        name = group if route.topic and group in route.topic.consumer_groups else "A consumer"
        yield Check("stuck_consumer", "attention", f"{name} is stuck, so its messages would wait", f"{wait}.")


def _check_other_messages(trip: RoundTrip) -> Iterator[Check]:
    match trip.removal:
        case Hazard(Answer.NO, reason):
            yield Check("removes_waiting", "met", "The broker's settings push out no waiting message", reason)
        case Hazard(Answer.YES, reason):
            yield Check("removes_waiting", "met", "The redrive waits while the destination is full", reason)
        case Hazard(Answer.UNKNOWN, reason):
            yield Check("removes_waiting", "unknown", "whether waiting messages are pushed out", reason)
    match trip.replacement:
        case Hazard(Answer.NO):
            yield Check("replaces_newer", "met", "No newer value is replaced")
        case Hazard(Answer.YES, reason):
            yield Check("replaces_newer", "attention", f"{reason} A message stays open if its key has a newer record.")
        case Hazard(Answer.UNKNOWN, reason):
            yield Check("replaces_newer", "unknown", "whether newer values are replaced", reason)


def _check_consumer(part: DestinationPlan, trip: RoundTrip) -> Iterator[Check]:
    if trip.refusal:
        yield Check("refused", "broken", "Nothing can be sent.", trip.refusal)
    if trip.moves_body:
        read_field, sent_field = part.route.source.place_kind or "body", part.topic_kind or "body"
        detail = f"The body is read from the field {read_field}, but this destination sends it in {sent_field}."
        yield Check("empty_body", "broken", "The consumer may get empty messages.", detail)
    if trip.example and trip.is_still_failing:
        cause, at = f"with {trip.example.group.title}", trip.example.died_at
        yield Check("still_failing", "attention", "Messages still fail", "Is the cause fixed?", at=at, quote=cause)
    if trip.has_listener is False:
        detail = "The broker shows no connected consumer, so the messages will wait there."
        yield Check("listener", "attention", "Nobody is listening", detail)
    elif trip.has_listener:
        yield Check("listener", "met", "A consumer is connected")
    elif trip.examined:
        detail = "The broker doesn't show the registry whether a consumer is connected."
        yield Check("listener", "unknown", "whether the consumer runs", detail)
    for obstacle in sorted(trip.obstacles):
        yield Check("obstacle", "attention", obstacle)


def _check_way_back(part: DestinationPlan, trip: RoundTrip) -> Iterator[Check]:
    if trip.doubts:
        detail = f"{' '.join(sorted(trip.doubts))} The registry keeps its copy as “sent, result unknown”."
        yield Check(LOST_FAILURES, "attention", "If a message fails again, it may not come back", detail)
    elif trip.examined and trip.is_way_back_confirmed:
        yield Check("way_back", "met", "What the consumer rejects comes back here")
    elif trip.other_feeders:
        detail = f"The broker only moves the failures of {', '.join(trip.other_feeders)} to this source."
        yield Check("wrong_queue", "attention", "This may be the wrong queue", detail)
    elif trip.examined:
        detail = (
            "The consumer decides where a failed message goes, so the broker can't confirm this route. If the consumer"
            " drops a message, the registry sees no failure."
        )
        yield Check("way_back", "unknown", "whether failures come back", detail)
    if trip.retry_seconds:
        wait, queues = spell_duration(f"PT{trip.retry_seconds}S"), ", ".join(sorted(trip.wait_queues))
        title = f"A message that fails again waits about {wait} in {queues} before it comes back"
        yield Check("wait_queues", "attention", title)
    if trip.missing_receipts:
        yield Check("no_receipts", "attention", trip.missing_receipts)
    if trip.busy_retry_queue:
        detail = (
            f"{trip.busy_retry_queue} holds other messages, so the registry can't tell whether the redriven ones fail"
            " again."
        )
        if not is_few(part.sending):
            detail += " You have to confirm each trial batch, unless the consumer reports it as processed."
        yield Check("no_receipts", "attention", "You will have to check the result yourself", detail)
    if trip.examined and trip.examined < part.sending:
        detail = f"The newest {trip.examined} messages were checked. The others are checked when they are sent."
        yield Check("older_messages", "unknown", "where older messages go", detail)
