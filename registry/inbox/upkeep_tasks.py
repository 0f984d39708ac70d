"""Tasks that keep changes moving: promote an approval, mend a review, and agree to a reorganisation."""

from collections.abc import Iterable, Iterator
from typing import Any

from django.db.models import OuterRef, QuerySet, Subquery

from registry.access import permissions
from registry.design.phrases import format_count
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, Task
from registry.inbox.pending_rows import MAX_ROWS
from registry.models import (
    ME,
    ChangeSetEntry,
    PendingPromotion,
    Person,
    Reorganisation,
    Review,
    ReviewCheck,
    filter_acting,
    inbox,
)
from registry.models.authoring.stages import Stage
from registry.notifications.task_kinds import TaskKind
from registry.releases.promotions import find_undone_rollbacks
from registry.support.page_paths import build_path
from registry.support.shortening import shorten


def build(by: Person, granted: frozenset[str], present: Any) -> Iterator[Task]:
    if present.has_promotions and "approve_revision" in granted:
        yield from _build_promotion_tasks()
    if present.has_stuck_reviews and "manage_catalog" in granted:
        yield from describe_stuck_reviews(shorten(select_stuck_reviews(), MAX_ROWS, "tasks"))
    elif present.has_stuck_reviews and "write_record" in granted:
        editable = permissions.select_editable_integrations(by)
        orphaned = select_stuck_reviews().filter(~filter_acting("submitted_by"), integration__in=editable)
        yield from describe_stuck_reviews(shorten(orphaned, MAX_ROWS, "tasks"))
    has_roll_backs = present.has_roll_backs and "write_record" in granted
    for party in shorten(inbox.select_returned_parties(by), MAX_ROWS, "tasks") if has_roll_backs else ():
        system = party.system__name or party.system_slug
        text = f"A rollback brought back {system}, whose team has no rights to this record. Name it as a party again."
        url = build_path("design", party.slug) + "#parties"
        yield Task(
            DUE, party.at, "rolled back", "warning", party.name, "", text, url, "Edit", kind=TaskKind.RETURNED_PARTY
        )
    if present.may_have_unsigned and (count := inbox.count_unsigned(by)):
        title = f"{format_count(count, 'integration')} of yours {'runs' if count == 1 else 'run'} unsigned"
        url = build_path("integrations", stage=Stage.UNSIGNED, provided_by=ME)
        text = "Have their designs completed and submitted."
        yield Task(DISCUSSION, None, "", "edit", title, "", text, url, "Open", kind=TaskKind.UNSIGNED, is_mailed=False)
    if present.has_reorganisations and permissions.may_decide_reorganisations(by):
        waiting = Reorganisation.objects.filter(state=Reorganisation.State.WAITING).exclude(requested_by=by)
        for row in shorten(waiting.select_related("requested_by"), MAX_ROWS, "tasks"):
            text = f"{row.requested_by.name} would gain the right to read messages."
            url = build_path("reorganisation", row.pk)
            yield Task(
                DUE, row.requested_at, "requested", "edit", row.title, "", text, url, "Decide", kind=TaskKind.REORGANISE
            )


def select_stuck_reviews() -> QuerySet[Review]:
    checks = ReviewCheck.objects.exclude(obstacle="")
    reviews = Review.objects.open().filter(pk__in=checks.values("review")).select_related("integration", "last_check")
    return reviews.only("version", "due_at", "integration__name", "integration__slug", "last_check__obstacle").order_by(
        "id"
    )


def describe_stuck_reviews(reviews: Iterable[Review]) -> Iterator[Task]:
    for review in reviews:
        url = build_path("review", review.integration.slug)
        text = f"Its review can't finish. {review.last_check.obstacle}"
        yield Task(
            LATE,
            review.due_at,
            "due",
            "warning",
            review.integration.name,
            review.version,
            text,
            url,
            "Mend",
            kind=TaskKind.STUCK_REVIEW,
        )


def _build_promotion_tasks() -> Iterator[Task]:
    """Yield a task for each version that waits for promotion, and one for all those of a change set.

    A version that was itself rolled back there gets none. One that repeats rolled-back values gets a warning.
    """
    promotions = (
        PendingPromotion.objects.waiting().with_rollback_flag().select_related("integration", "environment", "revision")
    )
    fields = ("integration__name", "integration__slug", "revision__major", "revision__minor", "revision__approved_at")
    entries = ChangeSetEntry.objects.filter(review__revision=OuterRef("revision"), review__state=Review.State.APPROVED)
    listed_sets = set()
    with_sets: Any = promotions.annotate(
        set_id=Subquery(entries.values("change_set")), set_title=Subquery(entries.values("change_set__title"))
    )
    listed = shorten(with_sets.only(*fields, "environment__name", "environment__slug"), MAX_ROWS, "tasks")
    undone_rollbacks = find_undone_rollbacks([promotion.pk for promotion in listed if promotion.had_rollback])
    for promotion in listed:
        integration, revision, environment = promotion.integration, promotion.revision, promotion.environment
        url = build_path("release", integration.slug, environment=environment.slug, version=revision.version)
        text = f"Not live in {environment.name} yet."
        if undone := undone_rollbacks.get(promotion.pk):
            if all(earlier.rollback.withdrawn != revision for earlier in undone):
                text += f" {undone[0]}, and this version has its values."
                yield Task(
                    DUE,
                    revision.approved_at,
                    "approved",
                    "warning",
                    integration.name,
                    revision.version,
                    text,
                    url,
                    "Check",
                    kind=TaskKind.PROMOTE,
                )
        elif promotion.set_id is None:
            yield Task(
                DUE,
                revision.approved_at,
                "approved",
                "up",
                integration.name,
                revision.version,
                text,
                url,
                "Promote",
                kind=TaskKind.PROMOTE,
            )
        elif (promotion.set_id, environment) not in listed_sets:
            listed_sets.add((promotion.set_id, environment))
            url = build_path("change-set-promote", promotion.set_id, environment=environment.slug)
            yield Task(
                DUE,
                revision.approved_at,
                "approved",
                "up",
                promotion.set_title,
                "",
                text,
                url,
                "Promote",
                kind=TaskKind.PROMOTE,
            )
