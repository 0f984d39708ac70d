"""Computes the part of a redrive's plan for one destination, from the design in force and the stored messages."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime
from typing import Any, NamedTuple

from django.db import connection
from django.db.models import Case, Count, Max, Min, Q, QuerySet, Value, When
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import guarantees
from registry.dead_letters.brokers.hazards import Answer
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.connecting import readers
from registry.dead_letters.connecting.readers import Audience
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import differences, holds, messages, targets
from registry.dead_letters.redrives.holds import Hold
from registry.dead_letters.redrives.route import Clause, Route, describe_open_breaker, is_few, load_route
from registry.dead_letters.redrives.selector import Selector, limit_duration
from registry.design.phrases import format_count
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.releases.board import Breaker

MAX_LETTERS = 100_000
"""The maximum number of messages in one redrive."""
MAX_PLAN_MS = 15_000
"""The maximum duration of each statement of a plan."""
EXAMPLES = 5
WAVE_SECONDS = 30
"""About how long one of the first two waves takes, if the consumer is quick."""
TRIAL_WAVES = 2
UNKNOWN_PLACE = "an unknown place"
MAX_LISTED = 20
MAX_REFRESHED_BATCHES = 5
State = DeadLetter.State
# Only looks up the last processed message of each ordering key, so that each key is read once, however many messages it
# has. The keys carry their messages' times: PostgreSQL expects few messages, and would join the two in a nested loop.
_OVERTAKEN = """
    WITH keys AS (
        SELECT ordering_key, consumer, min(died_at) AS first, array_agg(died_at) AS times
        FROM ({chosen}) chosen GROUP BY 1, 2
    ),
    overtaken AS (
        SELECT keys.ordering_key, (SELECT count(*) FROM unnest(keys.times) own WHERE own < processed.died_at) AS letters
        FROM keys CROSS JOIN LATERAL (
            SELECT died_at FROM registry_deadletter later
            WHERE later.source_id = %s AND later.ordering_key = keys.ordering_key AND later.died_at > keys.first
                AND later.state = ANY(%s) AND (later.consumer IN (keys.consumer, '') OR keys.consumer = '')
            ORDER BY died_at DESC LIMIT 1
        ) processed
    )
    SELECT count(DISTINCT ordering_key), coalesce(sum(letters), 0)::int,
        array_agg(DISTINCT ordering_key ORDER BY ordering_key)
    FROM overtaken
"""
_DIFFERENCES = """
    SELECT difference, count(*) FROM ({chosen}) chosen, unnest(chosen.differences) difference
    GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %s
"""


@dataclass(frozen=True, slots=True)
class OtherOrigin:
    """Messages that failed in another topic, queue or exchange than the destination."""

    origin: str
    letters: int


@dataclass(frozen=True, slots=True)
class OtherDestination:
    """Messages that have another destination."""

    topic: str
    letters: int


@dataclass(frozen=True, slots=True)
class Difference:
    """Something that is not sent as the broker had it, and in how many messages."""

    text: str
    letters: int


@dataclass(frozen=True, slots=True)
class Forbidden:
    """Messages whose error the design's error table says not to retry."""

    clause: str
    contract: str
    status: str
    code: str
    action: str
    letters: int


@dataclass(frozen=True, slots=True)
class Overtaken:
    """Messages whose ordering key was overtaken: a later message of the key was already resolved. Only dead letters are
    known, so other later messages may have been processed too.
    """

    keys: int = 0
    letters: int = 0
    examples: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Tally:
    """Messages with the same content hold and the same error, as far as the error tables list it."""

    columns: Mapping[str, Any]
    clause: Clause | None
    """The clause that forbids to retry them."""
    holds: Sequence[Hold]
    obstacle: Hold | None
    """The first of `holds` that isn't included, and so keeps the messages open."""
    counts: Mapping[str, Any]

    @property
    def letters(self) -> int:
        return int(self.counts["letters"])

    @property
    def is_sent(self) -> bool:
        return self.obstacle is None

    @property
    def group(self) -> Hold | None:
        return self.obstacle or next(iter(self.holds), None)


@dataclass(frozen=True, slots=True)
class DestinationPlan:
    """What a redrive would send to one destination."""

    route: Route
    routed: QuerySet[Any]
    """The open messages that have this destination."""
    letters: QuerySet[Any]
    """The messages that would be sent."""
    tallies: Sequence[Tally]
    broker: str
    topic: str
    topic_kind: str
    version: str
    """The version of the design that names the topic."""
    refusals: tuple[str, ...]
    """The reasons why the redrive can't be started; () if it can."""
    total: int
    """The number of selected open messages. A number above MAX_LETTERS means "more than that", and the rest of the plan
    is empty.
    """
    others: int
    """The number of selected messages that aren't open and so are skipped, up to the same limit."""
    from_elsewhere: int
    """The number of messages that are skipped because their origin contradicts the destination."""
    other_origins: tuple[OtherOrigin, ...]
    """The most frequent of those origins."""
    other_destinations: tuple[OtherDestination, ...]
    skipped_envelopes: int
    """The number of messages that are skipped because they are envelopes that the header mapping doesn't open."""
    sending: int
    """The number of messages that would be sent. The fields below only describe these."""
    suspected_envelopes: int
    """The number of messages that look like envelopes, and are sent whole."""
    audience: Audience
    """Who else gets the messages again."""
    unknown_origin: int
    """The number of messages whose headers allow no comparison with the destination."""
    differences: tuple[Difference, ...]
    has_more_differences: bool
    oldest_at: datetime | None
    newest_at: datetime | None
    window: str
    """How long consumers recognize duplicates, as the design states it."""
    older_than_window: int
    failing_schema: int
    """The number of messages that don't match their schema, including their edits. They were validated when they were
    collected or edited.
    """
    unchecked_schema: int
    """The number of messages that weren't validated, because there was no schema or it would have taken too long."""
    edited: int
    forbidden: tuple[Forbidden, ...]
    is_ordered: bool
    """Whether the design guarantees an order."""
    keyed: int
    """The number of messages with an ordering key."""
    overtaken: Overtaken
    breakers: Mapping[str, list[Breaker]]
    waits_for_breaker: str
    rate_because: str
    rate_limit: int | None
    grade: str
    """The name of the delivery guarantee, such as "at least once"."""
    grade_because: str
    repeated: int = 0
    """The number of further dead letters of the same events. Each event is sent once."""
    removes_waiting: Answer | None = None
    """Whether sending can remove a message that a consumer still waits for. None if the broker wasn't asked."""
    replaces_newer: Answer | None = None
    """Whether a message can replace a newer value of its key."""
    made_at: datetime = field(default_factory=timezone.now)

    @property
    def is_ready(self) -> bool:
        return not (self.refusals or self.audience.problem)

    @property
    def is_blocked(self) -> bool:
        """Whether nothing can be sent, whichever messages are included."""
        return bool(self.audience.problem) or bool(set(self.refusals) - {_describe_all_left_out(self.tallies)})

    def list_held(self, hold: Hold, limit: int) -> list[int]:
        """Return the keys of the oldest messages that stay open because of their content."""
        if all(tally.obstacle != hold for tally in self.tallies):
            return []
        return list(self.routed.filter(content_hold=hold).order_by("died_at").values_list("pk", flat=True)[:limit])

    def to_json(self) -> dict[str, Any]:
        """Times remain datetimes."""
        internal_fields: dict[str, Any] = dict.fromkeys(("route", "routed", "letters", "tallies"))
        fields = asdict(replace(self, **internal_fields))
        return {name: value for name, value in fields.items() if name not in internal_fields}


def limit_planning() -> AbstractContextManager[None]:
    problem = Problem("letters", "are too many to check", "Choose fewer, by cause or time range.")
    return limit_duration(MAX_PLAN_MS, problem)


def plan_destination(
    source: DeadLetterSource,
    selector: Selector,
    *,
    by: Person,
    included: Collection[Hold] = (),
    destination: str = "",
    choices: targets.Choices | None = None,
    asks_broker: bool = False,
    holds_keyed: bool = False,
) -> DestinationPlan:
    """Plan a redrive to one destination. Without `destination`, that is the one that most of the messages have.

    Takes a constant number of statements, apart from refreshing stale messages. Raises Invalid.
    """
    permissions.require_redriver(by)
    selection = selector.select(source)
    letters = selection.of_state(State.OPEN).order_by()
    with limit_planning():
        total = _count_capped(letters)
        letters = letters if total <= MAX_LETTERS else letters.none()
        choices = targets.choose_defaults(source, destination) if choices is None else choices
        target = targets.build_expression(source, choices)
        origin_counts = _count_origins(source, letters, target)
        destinations = _sum_destinations(origin_counts)
        route = load_route(source, destination or next((other.topic for other in destinations), ""))
        letters = letters.alias(target=target).filter(target=route.name) if route.name else letters.none()
        routed = holds.annotate(letters, route, holds_keyed=holds_keyed)
        tallies = _count_tallies(routed, route, included)
        counts = _sum_counts(tallies)
        sendable = _select_sendable(routed, tallies)
        overtaken = _count_overtaken(source, sendable) if counts["keyed"] else Overtaken()
        letter_differences = _count_differences(sendable) if counts.pop("differing") else []
        others = _count_capped(selection.exclude(state=State.OPEN).order_by())
    sending = counts.pop("letters")
    audience = readers.find_audience(route, sendable, asks_broker=asks_broker and bool(sending) and not route.refusal)
    origins = _sum_conflicts(origin_counts)
    stale = sum(origin_count.stale for origin_count in origin_counts)
    from_elsewhere = sum(origin.letters for origin in origins)
    sender = messages.replace_topic(source, route.name, route.kind)
    common_differences = [Difference(text, sending) for text in differences.describe_common_differences(sender)]
    grade = guarantees.get_redrive_guarantee(route)
    breakers = route.breakers()
    return DestinationPlan(
        route=route,
        routed=routed,
        letters=sendable,
        tallies=tallies,
        broker=source.broker.slug,
        topic=route.name,
        topic_kind=route.kind,
        version=route.release.revision.version if route.release and not route.is_set_by_hand else "",
        refusals=tuple(_list_refusals(route, tallies, total, from_elsewhere=from_elsewhere, stale=stale)),
        total=total,
        others=others,
        from_elsewhere=from_elsewhere,
        other_origins=tuple(origins[:MAX_LISTED]),
        other_destinations=tuple(other for other in destinations if other.topic != route.name),
        skipped_envelopes=sum(tally.letters for tally in tallies if tally.obstacle in holds.ALL_ENVELOPES),
        sending=sending,
        audience=audience,
        differences=(*letter_differences[:MAX_LISTED], *common_differences),
        has_more_differences=len(letter_differences) > MAX_LISTED,
        window=route.record.deduplication.window or "",
        forbidden=_list_forbidden(tallies),
        is_ordered=route.is_ordered,
        overtaken=overtaken,
        breakers=breakers,
        waits_for_breaker=describe_open_breaker(breakers),
        rate_because=route.rate_because,
        rate_limit=route.limit[0] if route.limit else None,
        grade=grade.name,
        grade_because=grade.sentence,
        **counts,
    )


def estimate_seconds(count: int, rate_per_minute: int, *, delay_s: int = 0) -> int:
    """Estimate the duration: the first waves, each longer by the broker's delay, then the rest at its rate."""
    return (0 if is_few(count) else TRIAL_WAVES * (WAVE_SECONDS + delay_s)) + -(-count * 60 // rate_per_minute)


def _list_refusals(route: Route, tallies: Sequence[Tally], total: int, *, from_elsewhere: int, stale: int) -> list[str]:
    refusals = [route.refusal] if route.refusal and (total or route.name) else []
    if not total:
        refusals.append("None of these messages is open.")
    elif total > MAX_LETTERS:
        refusals.append(f"One redrive sends at most {MAX_LETTERS:,} messages; choose fewer.")
    elif stale:
        unchecked = f"{stale:,} of these messages are still being checked. Try again in a minute."
        refusals.append(payloads.find_decryption_problem(route.source) or unchecked)
    elif from_elsewhere == total:
        refusals += [f"None of these messages is known to have failed in {route.name}."] if route.name else []
    elif not tallies:
        refusals.append(f"None of these messages has the destination {route.name}.")
    elif not any(tally.is_sent for tally in tallies):
        refusals.append(_describe_all_left_out(tallies))
    return refusals


def _describe_all_left_out(tallies: Sequence[Tally]) -> str:
    counts = Counter[Hold]()
    for tally in tallies:
        if tally.obstacle:
            counts[tally.obstacle] += tally.letters
    reasons = [format_count(counts[hold], *holds.LABELS[hold]) for hold in Hold if hold in counts]
    return f"All are left out unless you include them: {'; '.join(reasons)}."


class _OriginCount(NamedTuple):
    conflict: str | None
    target: str
    letters: int
    stale: int


def _refresh_stale(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> None:
    """Compare some of the stale messages with the source's settings at once. A worker does the rest."""
    stale = letters.filter(rereading.build_live_stale_condition(source.pk))
    for _ in range(MAX_REFRESHED_BATCHES):
        if not stale.exists() or not refreshing.refresh_batch(source.pk, letters):
            return


def _count_origins(source: DeadLetterSource, letters: QuerySet[DeadLetter], target: Case) -> list[_OriginCount]:
    """Count the messages by what their origin means, after some stale ones were refreshed."""
    counts = letters.annotate(target=target).values_list("origin_conflict", "target")
    is_stale = rereading.build_live_stale_condition(source.pk)
    rows = counts.annotate(Count("pk"), stale=Count("pk", filter=is_stale))
    if any(stale for *_, stale in rows):
        _refresh_stale(source, letters)
        rows = rows.all()
    return [_OriginCount(*row) for row in rows]


def _sum_conflicts(rows: list[_OriginCount]) -> list[OtherOrigin]:
    origins = [OtherOrigin(row.conflict or UNKNOWN_PLACE, row.letters) for row in rows if not row.target]
    return sorted(origins, key=lambda origin: (-origin.letters, origin.origin))


def _sum_destinations(rows: list[_OriginCount]) -> list[OtherDestination]:
    """Return the destinations, the one with the most messages first."""
    counts = Counter[str]()
    for row in rows:
        if row.target:
            counts[row.target] += row.letters
    destinations = [OtherDestination(topic, count) for topic, count in counts.items()]
    return sorted(destinations, key=lambda destination: (-destination.letters, destination.topic))


def _count_differences(letters: QuerySet[DeadLetter]) -> list[Difference]:
    letters_sql, parameters = letters.values("differences").query.sql_with_params()
    with connection.cursor() as cursor:
        cursor.execute(_DIFFERENCES.format(chosen=letters_sql), [*parameters, MAX_LISTED + 1])
        return [Difference(*row) for row in cursor.fetchall()]


def _count_capped(letters: QuerySet[DeadLetter]) -> int:
    """Count the messages, but stop at MAX_LETTERS + 1."""
    return letters[: MAX_LETTERS + 1].count()


def _count_tallies(letters: QuerySet[Any], route: Route, included: Collection[Hold]) -> list[Tally]:
    older = Q(died_at__lt=timezone.now() - route.window) if route.window else Q(pk__isnull=True)
    counts = {
        "letters": Count("pk"),
        "oldest_at": Min("died_at"),
        "newest_at": Max("died_at"),
        "older_than_window": Count("pk", filter=older),
        "failing_schema": Count("pk", filter=Q(problem__gt="")),
        "unchecked_schema": Count("pk", filter=Q(problem__isnull=True)),
        "edited": Count("pk", filter=Q(is_edited=True)),
        "keyed": Count("pk", filter=~Q(ordering_key="")),
        "unknown_origin": Count("pk", filter=Q(origin_conflict__isnull=True)),
        "suspected_envelopes": Count("pk", filter=~Q(envelope="")),
        "differing": Count("pk", filter=~Q(differences=[])),
    }
    tallies = []
    for row in letters.values(*holds.COLUMNS).annotate(**counts).order_by():
        columns = {name: row.pop(name) for name in holds.COLUMNS}
        clause = route.find_forbidding_clause(columns["failed_status"], columns["failed_code"])
        own_holds = holds.list_holds(columns["content_hold"], columns["may_replace"], clause)
        tallies.append(Tally(columns, clause, own_holds, holds.find_obstacle(own_holds, included), row))
    return tallies


def _sum_counts(tallies: list[Tally]) -> dict[str, Any]:
    """Add up the counts of the messages that would be sent."""
    sendable_counts = [tally.counts for tally in tallies if tally.is_sent]
    numbers = (
        "letters",
        "older_than_window",
        "failing_schema",
        "unchecked_schema",
        "edited",
        "keyed",
        "unknown_origin",
        "suspected_envelopes",
        "differing",
    )
    return {
        **{name: sum(counts[name] for counts in sendable_counts) for name in numbers},
        "oldest_at": min(filter(None, (counts["oldest_at"] for counts in sendable_counts)), default=None),
        "newest_at": max(filter(None, (counts["newest_at"] for counts in sendable_counts)), default=None),
    }


def _list_forbidden(tallies: list[Tally]) -> tuple[Forbidden, ...]:
    counts = Counter[Clause]()
    for tally in tallies:
        if tally.clause and tally.obstacle in holds.BY_DESIGN:
            counts[tally.clause] += tally.letters
    by_count = sorted(counts.items(), key=lambda pair: (-pair[1], str(pair[0])))
    return tuple(Forbidden(str(clause), **asdict(clause), letters=count) for clause, count in by_count)


def _select_sendable(letters: QuerySet[Any], tallies: list[Tally]) -> QuerySet[Any]:
    # exclude() would also remove messages without a status.
    cases = [When(Q(**tally.columns), then=Value(True)) for tally in tallies if not tally.is_sent]
    if not cases:
        return letters
    judged: QuerySet[Any] = letters.alias(is_left_out=Case(*cases, default=Value(False)))
    return judged.filter(is_left_out=False)


def _count_overtaken(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> Overtaken:
    """Count the overtaken messages. Only dead letters are known here, and those of another group overtake nothing."""
    letters_sql, letter_params = (
        letters.exclude(ordering_key="").values("ordering_key", "consumer", "died_at").query.sql_with_params()
    )
    resolved_params: list[Any] = [source.pk, [State.RESOLVED, State.PRESUMED_RESOLVED]]
    with connection.cursor() as cursor:
        cursor.execute(_OVERTAKEN.format(chosen=letters_sql), [*letter_params, *resolved_params])
        keys, count, examples = cursor.fetchone()
    return Overtaken(keys, count, tuple((examples or [])[:EXAMPLES]))
