"""Computes what a redrive would do, from the design in force and the stored messages, before anything is sent."""

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime
from functools import reduce
from operator import or_
from typing import Any, NamedTuple

from django.db import connection
from django.db.models import Case, Count, Exists, F, Max, Min, OuterRef, Q, QuerySet, Subquery, Value, When
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import guarantees, second_person
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.connecting import readers
from registry.dead_letters.connecting.readers import Audience
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import differences, messages, skipped_envelopes, targets
from registry.dead_letters.redrives.route import Clause, Route, is_few, load_route
from registry.dead_letters.redrives.selector import Selector, limit_duration
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, PayloadEdit, Person
from registry.services.live.board import Breaker

MAX_LETTERS = 100_000
"""The maximum number of messages in one redrive."""
MAX_PLAN_MS = 15_000
"""The maximum duration of each statement of a plan."""
EXAMPLES = 5
WAVE_SECONDS = 30
"""About how long one of the first two waves takes, if the consumer is quick."""
UNKNOWN_PLACE = "an unknown place"
MAX_LISTED = 20
MAX_REFRESHED_BATCHES = 5
State = DeadLetter.State
# Only looks up the last processed message of each ordering key, so that each key is read once, however many messages it
# has. The keys carry their messages' times: PostgreSQL expects few messages, and would join the two in a nested loop.
_OVERTAKEN = """
    WITH keys AS (
        SELECT ordering_key, min(died_at) AS first, array_agg(died_at) AS times FROM ({chosen}) chosen GROUP BY 1
    ),
    overtaken AS (
        SELECT keys.ordering_key, (SELECT count(*) FROM unnest(keys.times) own WHERE own < processed.died_at) AS letters
        FROM keys CROSS JOIN LATERAL (
            SELECT died_at FROM registry_deadletter later
            WHERE later.source_id = %s AND later.ordering_key = keys.ordering_key AND later.died_at > keys.first
                AND later.state = ANY(%s)
            ORDER BY died_at DESC LIMIT 1
        ) processed
    )
    SELECT count(*), coalesce(sum(letters), 0)::int, array_agg(ordering_key ORDER BY ordering_key) FROM overtaken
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
class Plan:
    """What a redrive would send where, at which rate, and with which risks."""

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
    """The number of messages that would be sent: all except those from or for elsewhere, skipped envelopes, and the
    forbidden ones. The fields below only describe these.
    """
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
    repeated: int
    """The number of further dead letters of the same NATS messages. Each message is sent once."""
    forbidden: tuple[Forbidden, ...]
    is_ordered: bool
    """Whether the design guarantees an order."""
    keyed: int
    overtaken: Overtaken
    breakers: Mapping[str, list[Breaker]]
    waits_for_breaker: str
    rate_per_minute: int
    rate_because: str
    rate_limit: int | None
    expected_seconds: int
    second_because: str
    grade: str
    grade_because: str
    made_at: datetime = field(default_factory=timezone.now)

    @property
    def is_ready(self) -> bool:
        return not (self.refusals or self.audience.problem)

    @property
    def needs_second(self) -> bool:
        return bool(self.second_because)

    @property
    def not_sent(self) -> int:
        return sum(group.letters for group in self.forbidden)

    def to_json(self) -> dict[str, Any]:
        """Return the plan as JSON, as it is stored with the redrive."""
        plan_json: dict[str, Any] = json.loads(json.dumps(asdict(self), default=datetime.isoformat))
        return plan_json


def make_plans(
    source: DeadLetterSource, selector: Selector, topics: Sequence[str] | None = None, *, by: Person, **options: Any
) -> list[Plan]:
    """Plan one redrive to these destinations, or to all that the messages have. Rate and approval are for the whole."""
    first = make_plan(source, selector, by=by, destination=topics[0] if topics else "", **options)
    further = topics[1:] if topics else [other.topic for other in first.other_destinations[:MAX_LISTED]]
    plans = [first, *(make_plan(source, selector, by=by, destination=topic, **options) for topic in further)]
    ready_plans = [plan for plan in plans if not plan.refusals]
    if len(ready_plans) < 2:
        return plans
    routes = [load_route(source, plan.topic) for plan in ready_plans]
    sending, edited = sum(plan.sending for plan in ready_plans), sum(plan.edited for plan in ready_plans)
    rate = options.get("rate_per_minute") or min(route.choose_rate(sending) for route in routes)
    reason = second_person.explain_for_redrive(routes, sending, edited, by=by)
    seconds = estimate_seconds(sending, rate)
    return [replace(plan, rate_per_minute=rate, expected_seconds=seconds, second_because=reason) for plan in plans]


def make_plan(
    source: DeadLetterSource,
    selector: Selector,
    *,
    by: Person,
    rate_per_minute: int | None = None,
    sends_forbidden: bool = False,
    sends_envelopes: bool = False,
    destination: str = "",
    choices: targets.Choices | None = None,
    asks_broker: bool = False,
) -> Plan:
    """Compute the plan in a constant number of statements, apart from refreshing stale messages. Raises Invalid.

    Without `destination`, the plan is for the one that most of the messages have. Don't ask the broker while
    holding locks.
    """
    permissions.require_redriver(by)
    selection = selector.select(source)
    letters = selection.of_state(State.OPEN).order_by()
    fix = "Choose fewer, by cause or time range."
    with limit_duration(MAX_PLAN_MS, Problem("letters", "are too many to check", fix)):
        total = _count_capped(letters)
        letters = letters if total <= MAX_LETTERS else letters.none()
        choices = targets.choose_defaults(source, destination) if choices is None else choices
        target = targets.build_expression(source, choices)
        is_skipped = skipped_envelopes.build_condition(sends_envelopes=sends_envelopes)
        tallies = _count_origins(source, letters, target, is_skipped)
        destinations = _sum_destinations(tallies)
        route = load_route(source, destination or next((other.topic for other in destinations), ""))
        letters = letters.alias(target=target).filter(target=route.name) if route.name else letters.none()
        envelope_count = sum(tally.envelopes for tally in tallies if route.name and tally.target == route.name)
        if envelope_count:
            letters = letters.exclude(is_skipped)
        failures = _group_failures(letters, route, sends_forbidden=sends_forbidden)
        counts = _sum_counts(failures)
        sendable = _select_sendable(letters, route, failures)
        overtaken = _count_overtaken(source, sendable) if counts["keyed"] else Overtaken()
        letter_differences = _count_differences(sendable) if counts.pop("differing") else []
        others = _count_capped(selection.exclude(state=State.OPEN).order_by())
    sending = counts.pop("letters")
    audience = readers.find_audience(route, sendable, asks_broker=asks_broker and bool(sending) and not route.refusal)
    origins = _sum_conflicts(tallies)
    stale = sum(tally.stale for tally in tallies)
    from_elsewhere = sum(origin.letters for origin in origins)
    sender = messages.replace_topic(source, route.name, route.kind)
    common_differences = [Difference(text, sending) for text in differences.describe_common_differences(sender)]
    forbidden = _list_forbidden(failures)
    rate = rate_per_minute or route.choose_rate(sending)
    grade = guarantees.get_redrive_guarantee(route)
    return Plan(
        broker=source.broker.slug,
        topic=route.name,
        topic_kind=route.kind,
        version=route.release.revision.version if route.release and not route.is_set_by_hand else "",
        refusals=tuple(
            _list_refusals(
                route,
                sending,
                total,
                from_elsewhere=from_elsewhere,
                stale=stale,
                envelopes=envelope_count,
                has_forbidden=bool(forbidden),
            )
        ),
        total=total,
        others=others,
        from_elsewhere=from_elsewhere,
        other_origins=tuple(origins[:MAX_LISTED]),
        other_destinations=tuple(other for other in destinations if other.topic != route.name),
        skipped_envelopes=envelope_count,
        sending=sending,
        audience=audience,
        differences=(*letter_differences[:MAX_LISTED], *common_differences),
        has_more_differences=len(letter_differences) > MAX_LISTED,
        window=route.record.deduplication.window or "",
        forbidden=forbidden,
        is_ordered=route.is_ordered,
        overtaken=overtaken,
        breakers=route.breakers(),
        waits_for_breaker=route.describe_open_breaker(),
        rate_per_minute=rate,
        rate_because=route.rate_because,
        rate_limit=route.limit[0] if route.limit else None,
        expected_seconds=estimate_seconds(sending, rate),
        second_because=second_person.explain_for_redrive([route], sending, counts["edited"], by=by),
        grade=grade.name,
        grade_because=grade.sentence,
        **counts,
    )


def estimate_seconds(count: int, rate_per_minute: int) -> int:
    """Estimate the duration: the first waves, then the rest at its rate."""
    return (0 if is_few(count) else 2 * WAVE_SECONDS) + -(-count * 60 // rate_per_minute)


def _list_refusals(
    route: Route, sending: int, total: int, *, from_elsewhere: int, stale: int, envelopes: int, has_forbidden: bool
) -> list[str]:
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
    elif not sending and envelopes:
        refusals.append(skipped_envelopes.describe(envelopes))
    elif not sending and not has_forbidden:
        refusals.append(f"None of these messages has the destination {route.name}.")
    elif not sending:
        refusals.append("The design says not to retry these. Give a reason to send them anyway.")
    return refusals


class _Tally(NamedTuple):
    conflict: str | None
    target: str
    letters: int
    envelopes: int
    stale: int


def _refresh_stale(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> None:
    """Compare some of the stale messages with the source's settings at once. A worker does the rest."""
    stale = letters.filter(rereading.build_live_stale_condition(source.pk))
    for _ in range(MAX_REFRESHED_BATCHES):
        if not stale.exists() or not refreshing.refresh_batch(source.pk, letters):
            return


def _count_origins(
    source: DeadLetterSource, letters: QuerySet[DeadLetter], target: Case, is_skipped: Q
) -> list[_Tally]:
    """Count the messages by what their origin means, after some stale ones were refreshed."""
    counts = letters.annotate(target=target).values_list("origin_conflict", "target")
    is_stale = rereading.build_live_stale_condition(source.pk)
    rows = counts.annotate(Count("pk"), envelopes=Count("pk", filter=is_skipped), stale=Count("pk", filter=is_stale))
    if any(stale for *_, stale in rows):
        _refresh_stale(source, letters)
        rows = rows.all()
    return [_Tally(*row) for row in rows]


def _sum_conflicts(tallies: list[_Tally]) -> list[OtherOrigin]:
    origins = [OtherOrigin(tally.conflict or UNKNOWN_PLACE, tally.letters) for tally in tallies if not tally.target]
    return sorted(origins, key=lambda origin: (-origin.letters, origin.origin))


def _sum_destinations(tallies: list[_Tally]) -> list[OtherDestination]:
    """Return the destinations, the one with the most messages first."""
    counts = Counter[str]()
    for tally in tallies:
        if tally.target:
            counts[tally.target] += tally.letters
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


@dataclass(frozen=True, slots=True)
class _FailureGroup:
    """The counts of messages with the same error, and the clause that forbids to retry them."""

    status: str | None
    code: str | None
    clause: Clause | None
    counts: Mapping[str, Any]


def _group_failures(letters: QuerySet[DeadLetter], route: Route, *, sends_forbidden: bool) -> list[_FailureGroup]:
    """Group the messages by status and code, as far as the error tables list them. One group for all if the tables
    forbid nothing.
    """
    edits = PayloadEdit.objects.filter(letter=OuterRef("pk"))
    newest = Subquery(edits.order_by("-pk").values("schema_problem")[:1])
    problem = Case(When(Exists(edits), then=newest), default=F("schema_problem"))
    older = Q(died_at__lt=timezone.now() - route.window) if route.window else Q(pk__isnull=True)
    in_stream = ~Q(stream_position="")
    counts = {
        "letters": Count("pk"),
        "oldest_at": Min("died_at"),
        "newest_at": Max("died_at"),
        "older_than_window": Count("pk", filter=older),
        "failing_schema": Count("pk", filter=Q(problem__gt="")),
        "unchecked_schema": Count("pk", filter=Q(problem__isnull=True)),
        "edited": Count("pk", filter=Q(is_edited=True)),
        "repeated": Count("pk", filter=in_stream) - Count("stream_position", filter=in_stream, distinct=True),
        "keyed": Count("pk", filter=~Q(ordering_key="")),
        "unknown_origin": Count("pk", filter=Q(origin_conflict__isnull=True)),
        "suspected_envelopes": Count("pk", filter=~Q(envelope="")),
        "differing": Count("pk", filter=~Q(differences=[])),
    }
    annotated_letters: Any = letters.annotate(is_edited=Exists(edits), problem=problem)
    if sends_forbidden or not route.forbids:
        return [_FailureGroup(None, None, None, annotated_letters.aggregate(**counts))]
    rows = (
        annotated_letters.annotate(**route.build_failure_annotations())
        .values("failed_status", "failed_code")
        .annotate(**counts)
        .order_by()
    )
    return [_build_failure_group(row.pop("failed_status"), row.pop("failed_code"), row, route) for row in rows]


def _build_failure_group(
    status: str | None, code: str | None, counts: Mapping[str, Any], route: Route
) -> _FailureGroup:
    return _FailureGroup(status, code, route.find_forbidding_clause(status, code), counts)


def _sum_counts(failures: list[_FailureGroup]) -> dict[str, Any]:
    """Add up the counts of the messages that would be sent."""
    sendable_counts = [group.counts for group in failures if group.clause is None]
    numbers = (
        "letters",
        "older_than_window",
        "failing_schema",
        "unchecked_schema",
        "edited",
        "repeated",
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


def _list_forbidden(failures: list[_FailureGroup]) -> tuple[Forbidden, ...]:
    counts: dict[Clause, int] = {}
    for group in failures:
        if group.clause:
            counts[group.clause] = counts.get(group.clause, 0) + group.counts["letters"]
    by_count = sorted(counts.items(), key=lambda pair: (-pair[1], str(pair[0])))
    return tuple(Forbidden(str(clause), **asdict(clause), letters=count) for clause, count in by_count)


def _select_sendable(
    letters: QuerySet[DeadLetter], route: Route, failures: list[_FailureGroup]
) -> QuerySet[DeadLetter]:
    """Select the messages that would be sent."""
    forbidden_groups = [group for group in failures if group.clause]
    if not forbidden_groups:
        return letters
    conditions = [Q(failed_status=group.status, failed_code=group.code) for group in forbidden_groups]
    # exclude() would also remove messages without a status.
    is_left_out = Case(When(reduce(or_, conditions), then=Value(True)), default=Value(False))
    return (
        letters.annotate(**route.build_failure_annotations())
        .annotate(is_left_out=is_left_out)
        .filter(is_left_out=False)
    )


def _count_overtaken(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> Overtaken:
    """Count the overtaken messages. Only dead letters are known here."""
    letters_sql, letter_params = (
        letters.exclude(ordering_key="").values("ordering_key", "died_at").query.sql_with_params()
    )
    resolved_params: list[Any] = [source.pk, [State.RESOLVED, State.PRESUMED_RESOLVED]]
    with connection.cursor() as cursor:
        cursor.execute(_OVERTAKEN.format(chosen=letters_sql), [*letter_params, *resolved_params])
        keys, count, examples = cursor.fetchone()
    return Overtaken(keys, count, tuple((examples or [])[:EXAMPLES]))
