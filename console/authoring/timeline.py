"""The time line of an integration: approved versions, reviews that ended otherwise, and what went live where."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from itertools import groupby
from typing import Literal

from django.db.models import OuterRef, Prefetch, QuerySet, Subquery

from registry.authoring import verdicts
from registry.design.diff import compare
from registry.models import Environment, Integration, Override, Release, Review, Revision, Rollout, ScheduledRelease
from registry.models.releases.releases import ReleaseQuerySet

MAX_MOMENTS = 25
"""A page has the entries of this many different times."""
DEFERRED_FIELDS = ("document", "section_hashes", "findings", "justifications", "requirement")
"""Fields of a review that the time line does not need."""
RETURNED_STATES = (Review.State.WITHDRAWN, Review.State.CHANGES_REQUESTED)
"""The text of such a review was changed afterwards, so it is a version of its own."""


@dataclass(frozen=True, slots=True)
class ChangeSize:
    """The size of the difference from the previous version."""

    fields: int
    verdict: str


@dataclass(frozen=True, slots=True)
class ReleaseInEnvironment:
    release: Release
    is_live: bool
    live_number: int
    """The number of the revision that is live in the environment."""


@dataclass(frozen=True, slots=True)
class Entry:
    """An approved version with its review, a returned review, releases made together, or a schedule that didn't run."""

    at: datetime
    kind: Literal["version", "review", "release", "schedule"]
    revision: Revision
    review: Review | None = None
    releases: tuple[ReleaseInEnvironment, ...] = ()
    schedule: ScheduledRelease | None = None

    @property
    def live_in(self) -> list[str]:
        """The names of the environments in which nothing was released since."""
        return [place.release.environment.name for place in self.releases if place.is_live]

    @property
    def size(self) -> ChangeSize | None:
        return get_recorded_size(self.review) if self.review else None


def load_page(
    integration: Integration, *, environment: Environment | None, before: datetime | None
) -> tuple[list[Entry], datetime | None]:
    """Return the entries before a time, newest first, and the time to continue at if there are older ones.

    With an environment, only its releases are returned. What happened at the same time stays on one page.
    """
    releases = Release.objects.filter(integration=integration)
    revisions = integration.revisions.filter(approved_at__isnull=False)
    reviews = integration.reviews.filter(state__in=RETURNED_STATES)
    schedules = integration.scheduled.filter(release=None).exclude(ended_at=None)
    if environment:
        schedules = schedules.filter(environment=environment)
        releases, revisions, reviews = releases.filter(environment=environment), revisions.none(), reviews.none()
    if before:
        schedules = schedules.filter(ended_at__lt=before)
        releases = releases.filter(released_at__lt=before)
        revisions = revisions.filter(approved_at__lt=before)
        reviews = reviews.filter(ended_at__lt=before)
    release_times = releases.order_by().values_list("released_at", flat=True).distinct()
    other_times = (
        revisions.order_by().values_list("approved_at"),
        reviews.order_by().values_list("ended_at"),
        schedules.order_by().values_list("ended_at"),
    )
    times = list(release_times.union(*other_times).order_by("-released_at")[: MAX_MOMENTS + 1])
    if not times:
        return [], None
    oldest = times[:MAX_MOMENTS][-1]
    # The sort is stable: a release stays above the approval that made it.
    entries = [
        *_iter_schedules(schedules.filter(ended_at__gte=oldest)),
        *_iter_releases(integration, releases.filter(released_at__gte=oldest)),
        *_iter_versions(revisions.filter(approved_at__gte=oldest)),
        *_iter_reviews(reviews.filter(ended_at__gte=oldest)),
    ]
    return sorted(entries, key=lambda entry: entry.at, reverse=True), oldest if len(times) > MAX_MOMENTS else None


def list_comparable_versions(integration: Integration) -> list[str]:
    """Return the newest versions, including the texts of returned reviews, newest first."""
    newest_first = integration.revisions.order_by("-number", "-reviews__round")
    rows = newest_first.values_list("major", "minor", "reviews__state", "reviews__version")
    versions = []
    for major, minor, state, version in rows:
        versions.append(f"{major}.{minor}")
        if state in RETURNED_STATES:
            versions.append(version)
    return list(dict.fromkeys(versions))


def measure_draft(base: Revision | None, draft: Revision) -> ChangeSize:
    changes = compare(base.record if base else None, draft.record)
    return ChangeSize(sum(change.kind != "reformatted" for change in changes), verdicts.judge_draft(base, draft).name)


def get_recorded_size(review: Review) -> ChangeSize | None:
    if review.changed_fields is None:
        return None
    if review.is_breaking:
        return ChangeSize(review.changed_fields, "breaking")
    return ChangeSize(review.changed_fields, "not_compared" if review.is_fully_compared is False else "harmless")


def _iter_versions(revisions: QuerySet[Revision]) -> Iterator[Entry]:
    approving = Review.objects.filter(state=Review.State.APPROVED).defer(*DEFERRED_FIELDS)
    revisions = (
        revisions.select_related("created_by", "based_on")
        .defer("document", "section_hashes", "based_on__document", "based_on__section_hashes")
        .prefetch_related(Prefetch("reviews", approving), "reviews__sign_offs")
    )
    for revision in revisions.order_by("-number"):
        assert revision.approved_at is not None
        yield Entry(revision.approved_at, "version", revision, next(iter(revision.reviews.all()), None))


def _iter_reviews(reviews: QuerySet[Review]) -> Iterator[Entry]:
    reviews = reviews.select_related("ended_by", "revision").defer(*DEFERRED_FIELDS, "revision__document")
    for review in reviews.prefetch_related("sign_offs").order_by("-id"):
        assert review.ended_at is not None
        yield Entry(review.ended_at, "review", review.revision, review)


def _iter_schedules(schedules: QuerySet[ScheduledRelease]) -> Iterator[Entry]:
    for schedule in schedules.select_related("revision", "environment", "scheduled_by", "ended_by").defer(
        "revision__document"
    ):
        assert schedule.ended_at is not None
        yield Entry(schedule.ended_at, "schedule", schedule.revision, schedule=schedule)


def _iter_releases(integration: Integration, releases: ReleaseQuerySet) -> Iterator[Entry]:
    in_force = Release.objects.filter(integration=integration).in_force()
    rows = in_force.values_list("environment", "pk", "revision__number")
    live_by_environment = {environment_id: (key, number) for environment_id, key, number in rows}

    def locate(release: Release) -> ReleaseInEnvironment:
        live_key, live_number = live_by_environment[release.environment_id]
        return ReleaseInEnvironment(release, release.pk == live_key, live_number)

    releases = releases.with_actor().select_related("revision", "released_by", "environment", "rollout__revision")
    releases = releases.select_related("override").defer("body", "revision__document", "rollout__revision__document")
    ended_with_it = {
        "integration": integration,
        "environment": OuterRef("environment"),
        "ended_at": OuterRef("released_at"),
    }
    ended_overrides = Override.objects.filter(**ended_with_it, ended_by=None).exclude(end_note="")
    replaced = Rollout.objects.filter(**ended_with_it, state=Rollout.State.REPLACED)
    releases = releases.annotate(
        ended_override=Subquery(ended_overrides.values("pk")[:1]), ended_rollout=Subquery(replaced.values("pk")[:1])
    )
    ordered = releases.order_by("-released_at", "environment__position", "-id")
    for (at, revision, *_), together in groupby(ordered, key=_identify_action):
        yield Entry(at, "release", revision, releases=tuple(map(locate, together)))


def _identify_action(release: Release) -> tuple[datetime, Revision, str, int | None, str]:
    return release.released_at, release.revision, release.kind, release.override_id, release.reason
