"""Computes what a redrive would do, from the design in force and the stored messages, before anything is sent."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from datetime import datetime
from functools import reduce
from operator import or_
from typing import Any, NamedTuple

from django.db import connection
from django.db.models import Case, Count, Exists, F, Max, Min, OuterRef, Q, QuerySet, Subquery, Value, When
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import actions, guarantees
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import readers
from registry.dead_letters.connecting.readers import Audience
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import differences, messages
from registry.dead_letters.redrives.route import Clause, Route, load_route
from registry.dead_letters.redrives.selector import Selector, limit_duration
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, PayloadEdit, Person, RedriveItem, RedriveJob
from registry.services.live.board import Breaker

MAX_LETTERS = 100_000
"""The maximum number of messages in one redrive."""
MAX_PLAN_MS = 15_000
"""The maximum duration of each statement of a plan."""
EXAMPLES = 5
MAX_LISTED = 20
MAX_REFRESHED_BATCHES = 4
State = DeadLetter.State
# Only looks up the last processed message of each ordering key, so that each key is read once, however many messages it
# has.
_OVERTAKEN = """
    WITH chosen AS MATERIALIZED ({chosen}),
    keys AS (SELECT ordering_key, min(died_at) AS first FROM chosen GROUP BY 1),
    done AS MATERIALIZED (
        SELECT keys.ordering_key, processed.died_at AS last FROM keys CROSS JOIN LATERAL (
            SELECT died_at FROM registry_deadletter later
            WHERE later.source_id = %s AND later.ordering_key = keys.ordering_key AND later.died_at > keys.first
                AND later.state = ANY(%s)
            ORDER BY died_at DESC LIMIT 1
        ) processed
    )
    SELECT count(DISTINCT chosen.ordering_key), count(*), array_agg(DISTINCT chosen.ordering_key)
    FROM chosen JOIN done USING (ordering_key) WHERE chosen.died_at < done.last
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
    """Messages that need a redrive of their own, because they have another destination."""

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
    sending: int
    """The number of messages that would be sent: all except those from or for elsewhere, and the forbidden ones. The
    fields below only describe these.
    """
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
    def max_letters(self) -> int:
        return MAX_LETTERS

    @property
    def checked_schema(self) -> int:
        return self.sending - self.unchecked_schema

    @property
    def needs_second(self) -> bool:
        return bool(self.second_because)

    @property
    def not_sent(self) -> int:
        return sum(group.letters for group in self.forbidden)

    @property
    def skipped_count(self) -> int:
        for_elsewhere = sum(destination.letters for destination in self.other_destinations)
        return self.not_sent + self.from_elsewhere + for_elsewhere + self.others

    @property
    def from_unlisted_origins(self) -> int:
        return self.from_elsewhere - sum(origin.letters for origin in self.other_origins)

    def to_json(self) -> dict[str, Any]:
        """Return the plan as JSON, as it is stored with the redrive."""
        plan_json: dict[str, Any] = _to_json(asdict(self))
        return plan_json


def make_plan(
    source: DeadLetterSource,
    selector: Selector,
    *,
    by: Person,
    rate_per_minute: int | None = None,
    sends_forbidden: bool = False,
    destination: str = "",
) -> Plan:
    """Compute the plan in a constant number of statements, apart from refreshing stale messages. Raises Invalid.

    Without `destination`, the plan is for the one that most of the messages have.
    """
    permissions.require_redriver(by)
    selection = selector.select(source)
    letters = selection.of_state(State.OPEN).order_by()
    fix = "Choose fewer, by cause or time range."
    with limit_duration(MAX_PLAN_MS, Problem("letters", "are too many to check", fix)):
        total = _count_capped(letters)
        letters = letters if total <= MAX_LETTERS else letters.none()
        tallies = _count_origins(source, letters)
        destinations = _sum_destinations(source, tallies)
        topic = destination or next((other.topic for other in destinations), source.topic)
        route = load_route(source, "" if topic == source.topic else topic)
        letters = letters.exclude(origin_conflict__gt="").filter(destination=route.destination)
        failures = _group_failures(letters, route, sends_forbidden=sends_forbidden)
        counts = _sum_counts(failures)
        sendable = _select_sendable(letters, route, failures)
        overtaken = _count_overtaken(source, sendable) if counts["keyed"] else Overtaken()
        letter_differences = _count_differences(sendable) if counts.pop("differing") else []
        audience = readers.find_audience(route, sendable)
        others = _count_capped(selection.exclude(state=State.OPEN).order_by())
    sending = counts.pop("letters")
    origins = _sum_conflicts(tallies)
    stale = sum(tally.stale for tally in tallies)
    from_elsewhere = sum(origin.letters for origin in origins)
    sender = messages.replace_topic(source, route.name, route.kind)
    common_differences = [Difference(text, sending) for text in differences.describe_common_differences(sender)]
    forbidden = _list_forbidden(failures)
    rate = rate_per_minute or route.rate_per_minute
    grade = guarantees.get_redrive_guarantee(route)
    return Plan(
        broker=source.broker.slug,
        topic=route.name,
        topic_kind=route.kind,
        version=route.release.revision.version if route.release and not route.is_confirmed else "",
        refusals=tuple(
            _list_refusals(
                route, sending, total, from_elsewhere=from_elsewhere, stale=stale, has_forbidden=bool(forbidden)
            )
        ),
        total=total,
        others=others,
        from_elsewhere=from_elsewhere,
        other_origins=tuple(origins[:MAX_LISTED]),
        other_destinations=tuple(other for other in destinations if other.topic != route.name),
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
        expected_seconds=estimate_seconds(source, sending, rate),
        second_because=explain_second_person(route, sending, counts["edited"], by=by),
        grade=grade.name,
        grade_because=grade.sentence,
        **counts,
    )


def explain_second_person(
    route: Route, sending: int, edited: int, *, by: Person, exclude_job: RedriveJob | None = None
) -> str:
    """Return why a second user must approve this redrive, or "" if none is needed."""
    integration = route.source.integration
    sent_alone = _count_sent_alone(route.source, by, exclude_job) if sending else 0
    total = sending + sent_alone
    prefix = f"together with the {sent_alone:,} that {by.name} sent alone in the last 24 hours, " if sent_alone else ""
    no_promise = "the design does not state" if route.release else "no design states"
    reasons = (
        (integration is not None and integration.is_critical, f"{route.source.owner.name} is critical"),
        (
            total > actions.SECOND_PERSON_THRESHOLD,
            f"{prefix}{total:,} messages are more than {actions.SECOND_PERSON_THRESHOLD}",
        ),
        (edited > 0, "it contains an edited message" if edited == 1 else f"{edited:,} of them are edited"),
        (not route.is_idempotent, f"{no_promise} that processing a message twice is safe"),
    )
    return "; ".join(reason for applies, reason in reasons if applies)


def _count_sent_alone(source: DeadLetterSource, by: Person, exclude_job: RedriveJob | None) -> int:
    """Count the messages of this source in the user's redrives of the last day that no second user approved."""
    filters = {"job__source": source, "job__requested_by": by, "job__started_at__gt": timezone.now() - actions.A_DAY}
    items = RedriveItem.objects.filter(job__needs_second=False, **filters).exclude(job=exclude_job)
    unsent_states = (RedriveItem.State.SKIPPED, RedriveItem.State.REFUSED, RedriveItem.State.CANCELLED)
    return items.exclude(state__in=unsent_states).order_by()[:MAX_LETTERS].count()


def estimate_seconds(source: DeadLetterSource, count: int, rate_per_minute: int) -> int:
    """Estimate the duration: the waiting times after the first waves, then the rest at its rate."""
    graces = sum(count > wave_end for wave_end in (1, 11))
    return graces * source.returns_within_seconds + -(-count * 60 // rate_per_minute)


def _list_refusals(
    route: Route, sending: int, total: int, *, from_elsewhere: int, stale: int, has_forbidden: bool
) -> list[str]:
    refusals = [route.refusal] if route.refusal else []
    if not total:
        refusals.append("None of these messages is open.")
    elif total > MAX_LETTERS:
        refusals.append(f"One redrive sends at most {MAX_LETTERS:,} messages; choose fewer.")
    elif stale:
        unchecked = f"{stale:,} of these messages are still being checked. Try again in a minute."
        refusals.append(payloads.find_decryption_problem(route.source) or unchecked)
    elif from_elsewhere == total:
        refusals += [f"All of these messages failed elsewhere than in {route.name}."] if route.name else []
    elif not sending and not has_forbidden:
        refusals.append(f"None of these messages has the destination {route.name}.")
    elif not sending:
        refusals.append("The design says not to retry these. Give a reason to send them anyway.")
    return refusals


class _Tally(NamedTuple):
    conflict: str | None
    destination: str
    letters: int
    stale: int


def _count_origins(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> list[_Tally]:
    """Count the messages by what their origin means, after some stale ones were refreshed."""
    counts = letters.values_list("origin_conflict", "destination")
    rows = counts.annotate(Count("pk"), stale=Count("pk", filter=Q(is_stale=True)))
    if any(stale for *_, stale in rows):
        for _ in range(MAX_REFRESHED_BATCHES):
            refreshing.refresh_batch(source.pk, letters)
        rows = rows.all()
    return [_Tally(*row) for row in rows]


def _sum_conflicts(tallies: list[_Tally]) -> list[OtherOrigin]:
    origins = [OtherOrigin(tally.conflict, tally.letters) for tally in tallies if tally.conflict]
    return sorted(origins, key=lambda origin: (-origin.letters, origin.origin))


def _sum_destinations(source: DeadLetterSource, tallies: list[_Tally]) -> list[OtherDestination]:
    """Return the destinations, the one with the most messages first."""
    counts = Counter[str]()
    for tally in tallies:
        if not tally.conflict:
            counts[tally.destination or source.topic] += tally.letters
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
        "keyed",
        "unknown_origin",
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
    conditions = [
        _filter_equal("failed_status", group.status) & _filter_equal("failed_code", group.code)
        for group in forbidden_groups
    ]
    # exclude() would also remove messages without a status.
    is_left_out = Case(When(reduce(or_, conditions), then=Value(True)), default=Value(False))
    return (
        letters.annotate(**route.build_failure_annotations())
        .annotate(is_left_out=is_left_out)
        .filter(is_left_out=False)
    )


def _filter_equal(name: str, value: str | None) -> Q:
    return Q(**{f"{name}__isnull": True}) if value is None else Q(**{name: value})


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


def _to_json(value: Any) -> Any:
    match value:
        case datetime():
            return value.isoformat()
        case dict():
            return {name: _to_json(member) for name, member in value.items()}
        case list() | tuple():
            return [_to_json(element) for element in value]
        case _:
            return value
