"""The one plan of a redrive. The dialog and the API show it, and a redrive is created from it."""

import json
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from functools import partial
from typing import Any

from django.db.models import Count, QuerySet

from registry.dead_letters import edits, second_person
from registry.dead_letters.brokers.hazards import Answer
from registry.dead_letters.redrives import checks, deliveries, groups, holds, round_trip, targets
from registry.dead_letters.redrives.checks import Check
from registry.dead_letters.redrives.destination_plans import (
    MAX_LETTERS,
    MAX_LISTED,
    DestinationPlan,
    estimate_seconds,
    limit_planning,
    plan_destination,
)
from registry.dead_letters.redrives.groups import Group
from registry.dead_letters.redrives.holds import Hold
from registry.dead_letters.redrives.round_trip import RoundTrip
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, PayloadEdit, Person, RedriveJob
from registry.support.errors import Conflict

MAX_RATE = 60_000
"""The maximum rate per minute if the design states no limit."""


@dataclass(frozen=True, slots=True)
class Plan:
    source: DeadLetterSource
    selector: Selector
    choices: targets.Choices
    included: frozenset[Hold]
    requested_rate: int | None
    parts: Sequence[DestinationPlan]
    """Also those for destinations to which nothing can be sent."""
    trips: Mapping[str, RoundTrip]
    groups: Sequence[Group]
    checks: Sequence[Check]
    """The worst first."""
    refusal: str
    """Why the redrive can't be created, or ""."""
    is_compared: bool
    """Whether all dead letters that may be the same event were compared."""
    rate_per_minute: int
    second_because: str

    @property
    def ready_parts(self) -> list[DestinationPlan]:
        return [part for part in self.parts if part.is_ready]

    @property
    def total(self) -> int:
        """The number of chosen messages that are open."""
        return self.parts[0].total

    @property
    def chosen(self) -> int:
        return sum(group.letters for group in self.groups)

    @property
    def sending(self) -> int:
        return sum(part.sending for part in self.ready_parts)

    @property
    def repeated(self) -> int:
        return sum(part.repeated for part in self.ready_parts)

    @property
    def events(self) -> int | None:
        """The number of messages that the destinations get, if it is known."""
        return self.sending - self.repeated if self.is_compared else None

    @property
    def warnings(self) -> list[Check]:
        return [check for check in self.checks if check.mark != "met"]

    @property
    def risks(self) -> list[Check]:
        """The warnings that have to be accepted."""
        return [check for check in self.checks if check.code == checks.LOST_FAILURES]

    @property
    def needs_second(self) -> bool:
        return bool(self.second_because)

    @property
    def overrides_design(self) -> bool:
        return any(tally.clause and tally.is_sent for part in self.ready_parts for tally in part.tallies)

    @property
    def reason_because(self) -> str:
        """Why a person has to give a reason in the console's dialog, or "". The API always requires one."""
        if self.overrides_design:
            return "the design says not to send some of these"
        return "a second person has to approve this" if self.needs_second else ""

    @property
    def max_rate(self) -> int:
        return min((part.rate_limit for part in self.ready_parts if part.rate_limit), default=MAX_RATE)

    @property
    def expected_seconds(self) -> int:
        delay_s = max((trip.retry_seconds + trip.count_delay_s for trip in self.trips.values()), default=0)
        return estimate_seconds(self.sending, self.rate_per_minute, delay_s=delay_s)

    @property
    def result_seconds(self) -> int:
        """How long the registry waits for new failures."""
        retry_seconds = max((trip.retry_seconds for trip in self.trips.values()), default=0)
        return RedriveJob(source=self.source, retry_seconds=retry_seconds).returns_within_seconds

    def select_edits(self) -> QuerySet[PayloadEdit]:
        """Select the edits that are sent."""
        letters = DeadLetter.objects.none()
        for part in self.ready_parts:
            if part.edited:
                letters |= DeadLetter.objects.filter(pk__in=part.letters.values("pk"))
        return edits.select_newest(letters.values("pk"))

    def describe_causes(self) -> str:
        """Name the most frequent causes of the messages that are sent."""
        counts = Counter[int]()
        for part in self.ready_parts:
            counts.update(dict(part.letters.values_list("group").annotate(Count("pk"))))
        causes = DeadLetterGroup.objects.in_bulk([key for key, _ in counts.most_common(groups.MAX_NAMED)])
        titles = [causes[key].title for key, _ in counts.most_common(groups.MAX_NAMED)]
        return groups.name_some(titles, len(counts))

    def require_sendable(self, *, accepts_lost_failures: bool) -> None:
        if self.refusal:
            raise Conflict(self.refusal, "Nothing was sent.")
        if self.risks and not accepts_lost_failures:
            risk = self.risks[0]
            raise Conflict(f"{risk.title}. {risk.detail}", "Repair the route, or set accepts_lost_failures.")

    def to_json(self) -> dict[str, Any]:
        """Return the plan as it is stored with the redrive. The fields of its first destination are at the top."""
        shared_fields = {
            "rate_per_minute": self.rate_per_minute,
            "expected_seconds": self.expected_seconds,
            "second_because": self.second_because,
        }
        first, *further = [part.to_json() | shared_fields for part in self.ready_parts]
        fields = first | {
            "further_plans": further,
            "chosen": self.chosen,
            "left_out": self.chosen - self.sending,
            "events": self.events,
            "groups": [asdict(group) for group in self.groups],
            "warnings": [check.to_json() for check in self.warnings],
            "passed_checks": [check.to_json() for check in self.checks if check.mark == "met"],
        }
        plan_json: dict[str, Any] = json.loads(json.dumps(fields, default=datetime.isoformat))
        return plan_json


def make_plan(
    source: DeadLetterSource,
    selector: Selector,
    topics: Sequence[str] | None = None,
    *,
    by: Person,
    choices: targets.Choices | None = None,
    included: Collection[Hold] = (),
    rate_per_minute: int | None = None,
    asks_broker: bool = False,
) -> Plan:
    """Plan a redrive to each of these topics, or else to all of the messages' destinations that work. Raises Invalid.

    "" as the first topic is the destination that most of the messages have. Don't ask the broker while holding locks.
    """
    destination = topics[0] if topics else ""
    choices = targets.choose_defaults(source, destination) if choices is None else choices
    included = frozenset(included).intersection(holds.INCLUDABLE)

    plan_part = partial(
        plan_destination, source, selector, by=by, choices=choices, included=included, asks_broker=asks_broker
    )
    first = plan_part(destination=destination)
    further = topics[1:] if topics else [other.topic for other in first.other_destinations[:MAX_LISTED]]
    parts = [first, *(plan_part(destination=topic) for topic in dict.fromkeys(further) if topic != first.topic)]
    trips = {}
    is_compared = True
    for index, part in enumerate(parts):
        if asks_broker and part.is_ready:
            parts[index], trips[part.topic] = _ask_broker(part, plan_part, sends_envelopes=Hold.ENVELOPES in included)
    for index, part in enumerate(parts):
        if not part.is_ready:
            continue
        prediction = _predict(part, choices, included)
        parts[index] = replace(part, repeated=prediction.repeated, audience=prediction.audience)
        is_compared &= prediction.is_complete
    selection = selector.select(source)
    unopen_counts = groups.count_unopen(selection, is_named=bool(selector.letters))
    is_content_gone = first.total <= MAX_LETTERS and round_trip.is_content_gone(source, selection.of_state("open"))
    all_checks = list(checks.check_source(source, is_content_gone=is_content_gone))
    for part in parts:
        all_checks += checks.check_destination(part, trips.get(part.topic))
    ready_parts = [part for part in parts if part.is_ready]
    routes = [part.route for part in ready_parts or parts]
    sending, edited = sum(part.sending for part in ready_parts), sum(part.edited for part in ready_parts)
    return Plan(
        source=source,
        selector=selector,
        choices=choices,
        included=included,
        requested_rate=rate_per_minute,
        parts=parts,
        trips=trips,
        groups=groups.list_groups(parts, unopen_counts, included),
        checks=checks.sort(all_checks),
        refusal=_find_refusal(ready_parts if ready_parts and not topics else parts, list(trips.values())),
        is_compared=is_compared,
        rate_per_minute=rate_per_minute or min(route.choose_rate(sending) for route in routes),
        second_because=second_person.explain_for_redrive(routes, sending, edited, by=by),
    )


def _ask_broker(
    part: DestinationPlan, plan_part: Callable[..., DestinationPlan], *, sends_envelopes: bool
) -> tuple[DestinationPlan, RoundTrip]:
    """Add the broker's answers. If it doesn't say whether it replaces values, plan again without keyed messages."""
    source = part.route.source
    trip = round_trip.check(source, part, sends_envelopes=sends_envelopes)
    replacement = trip.replacement
    if replacement and replacement.answer is Answer.UNKNOWN:
        sending = part.sending
        part = plan_part(destination=part.topic, holds_keyed=True)
        if part.sending != sending:
            trip = round_trip.check(source, part, sends_envelopes=sends_envelopes) if part.is_ready else RoundTrip()
            trip.replacement = replacement
    part = replace(part, removes_waiting=trip.removal.answer if trip.removal else None)
    return replace(part, replaces_newer=replacement.answer if replacement else None), trip


def _predict(part: DestinationPlan, choices: targets.Choices, included: Collection[Hold]) -> deliveries.Deliveries:
    job = RedriveJob(
        source=part.route.source,
        destination=part.topic,
        destination_kind=part.topic_kind,
        choices=choices,
        sends_envelopes=Hold.ENVELOPES in included,
    )
    with limit_planning():
        return deliveries.predict(job, part)


def _find_refusal(needed_parts: Sequence[DestinationPlan], trips: Sequence[RoundTrip]) -> str:
    for part in needed_parts:
        if not part.is_ready:
            return part.refusals[0] if part.refusals else part.audience.problem
    for trip in trips:
        if trip.refusal:
            return trip.refusal
    if trips and all(trip.skipped and not trip.examined for trip in trips):
        return min(trips[0].obstacles)
    return ""
