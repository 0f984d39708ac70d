"""Decides by the environment's rule whether retrying or discarding messages takes a second person."""

from collections.abc import Sequence
from datetime import timedelta

from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.dead_letters.redrives.route import Route
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    LetterMove,
    Organisation,
    Person,
    RedriveItem,
    RedriveJob,
    ReviewMode,
)

Rule = Environment.SecondPerson
State = DeadLetter.State
COUNTED_TIME = timedelta(days=1)
"""What a person did alone within this time counts towards the number, so that splitting doesn't avoid the rule."""


def explain_for_redrive(
    routes: Sequence[Route], sending: int, edited: int, *, by: Person, exclude_job: RedriveJob | None = None
) -> str:
    """Return why a second user must approve this redrive, or "" if none is needed.

    `sending` is the number of its messages, and `edited` how many of them are edited.
    """
    source = routes[0].source
    environment = source.broker.environment
    if (fixed_reason := _explain_fixed_rule(environment)) is not None:
        return fixed_reason
    sent_alone = _count_sent_alone(source, by, exclude_job) if sending else 0
    total, limit = sending + sent_alone, environment.second_person_above
    prefix = f"together with the {sent_alone:,} that {by.name} sent alone in the last 24 hours, " if sent_alone else ""
    reasons = [_explain_criticality(source)]
    if total > limit:
        reasons.append(f"{prefix}{total:,} messages are more than {limit:,}")
    if edited:
        reasons.append("it contains an edited message" if edited == 1 else f"{edited:,} of them are edited")
    if environment.second_person == Rule.BY_DESIGN:
        reasons += map(_explain_route, routes)
    return "; ".join(dict.fromkeys(filter(None, reasons)))


def explain_for_discard(source: DeadLetterSource, count: int, *, by: Person) -> str:
    """Return why this user may not discard so many messages of the source alone, or "" if they may."""
    environment = source.broker.environment
    if (fixed_reason := _explain_fixed_rule(environment)) is not None:
        return fixed_reason
    limit = environment.second_person_above
    if reason := _explain_criticality(source):
        return reason
    if count > limit:
        return f"there are more than {limit:,}"
    if count + _count_discarded_alone(source, by) > limit:
        return f"with those that {by.name} discarded alone in the last 24 hours, there are more than {limit:,}"
    return ""


def _explain_fixed_rule(environment: Environment) -> str | None:
    """Return the reason if a second person is always needed, "" if never, and None if the messages decide."""
    rule = environment.second_person
    if rule == Rule.ALWAYS:
        return f"{environment.name} always asks for one"
    if rule == Rule.NEVER or (rule == Rule.MANY and Organisation.load_review_mode() == ReviewMode.ALONE):
        return ""
    return None


def _explain_criticality(source: DeadLetterSource) -> str:
    applies = source.broker.environment.second_person == Rule.BY_DESIGN
    return (
        f"{source.owner.name} is critical" if applies and source.integration and source.integration.is_critical else ""
    )


def _explain_route(route: Route) -> str:
    if not route.is_idempotent:
        no_promise = "the design does not state" if route.release else "no design states"
        return f"{no_promise} that processing a message twice is safe"
    return (
        f"only one person has seen the destination {route.name}"
        if any(rule.is_unconfirmed for rule in route.rules)
        else ""
    )


def _count_sent_alone(source: DeadLetterSource, by: Person, exclude_job: RedriveJob | None) -> int:
    """Count the messages of this source in the user's redrives of the last day that no second user approved."""
    filters = {"job__source": source, "job__requested_by": by, "job__started_at__gt": timezone.now() - COUNTED_TIME}
    items = RedriveItem.objects.filter(job__needs_second=False, **filters).exclude(job=exclude_job)
    unsent_states = (RedriveItem.State.SKIPPED, RedriveItem.State.REFUSED, RedriveItem.State.CANCELLED)
    return items.exclude(state__in=unsent_states).count()


def _count_discarded_alone(source: DeadLetterSource, by: Person) -> int:
    """Count the messages of this source the user discarded in the last day and no other user had set aside before."""
    since = timezone.now() - COUNTED_TIME
    discarded_letters = DeadLetter.objects.filter(source=source, state=State.DISCARDED, moved_by=by, moved_at__gt=since)
    before = LetterMove.objects.filter(letter=OuterRef("pk"), version=OuterRef("version") - 1)
    alone = discarded_letters.exclude(Exists(before.filter(became=State.ARCHIVED).exclude(by=by)))
    return alone.order_by()[: source.broker.environment.second_person_above + 1].count()
