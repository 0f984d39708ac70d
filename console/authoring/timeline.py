"""The history of an integration's revisions: the size of each change, its rounds of review, and where it is served."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime

from django.db.models import Count, Max, Min

from registry.design.diff import compare
from registry.models import Integration, Release, Review, Revision, SignOff
from registry.services.authoring import verdicts

DEFERRED_FIELDS = ("document", "section_hashes", "findings", "justifications", "requirement")
"""Fields of a review that its history does not need."""


@dataclass(frozen=True, slots=True)
class ChangeSize:
    """The size of the difference from the previous revision."""

    fields: int
    verdict: str


@dataclass(frozen=True, slots=True)
class Round:
    """A round of review: its result and its signatures."""

    review: Review
    signed: tuple[SignOff, ...]
    has_own_text: bool
    """Whether the text was changed afterwards, so that this round is a version of its own."""


@dataclass(frozen=True, slots=True)
class ServingPeriod:
    """Where and since when a revision's settings are or were served."""

    environment: str
    since: datetime
    newest: int
    times: int
    is_now: bool


@dataclass(frozen=True, slots=True)
class Entry:
    """One revision."""

    revision: Revision
    previous: str
    size: ChangeSize | None
    rounds: tuple[Round, ...]
    served: tuple[ServingPeriod, ...]


def build_entries(integration: Integration, revisions: Sequence[Revision]) -> list[Entry]:
    """Return the history of these revisions. Their reviews and signatures must be prefetched."""
    served = _load_serving_periods(integration, revisions)
    return [
        Entry(
            revision,
            revision.based_on.version if revision.based_on else "",
            _measure_change(integration, revision),
            tuple(_build_rounds(revision)),
            tuple(served[revision.pk]),
        )
        for revision in revisions
    ]


def _build_rounds(revision: Revision) -> Iterable[Round]:
    for review in sorted(revision.reviews.all(), key=lambda review: review.round):
        has_own_text = review.state in (Review.State.WITHDRAWN, Review.State.CHANGES_REQUESTED)
        yield Round(review, tuple(review.sign_offs.all()), has_own_text)


def _measure_change(integration: Integration, revision: Revision) -> ChangeSize | None:
    """Return the size recorded in the latest round, or None if it has none. For a draft, compute the size."""
    current = integration.current
    if revision.state == Revision.State.DRAFT and current is not None and current.pk == revision.pk:
        base = integration.in_force
        changes = compare(base.record if base else None, current.record)
        verdict = verdicts.judge_draft(base, current)
        return ChangeSize(sum(change.kind != "reformatted" for change in changes), verdict.name)
    last = max(revision.reviews.all(), key=lambda review: review.round, default=None)
    if last is None or last.changed_fields is None:
        return None
    if last.is_breaking:
        return ChangeSize(last.changed_fields, "breaking")
    return ChangeSize(last.changed_fields, "not_compared" if last.is_fully_compared is False else "harmless")


def _load_serving_periods(integration: Integration, revisions: Sequence[Revision]) -> dict[int, list[ServingPeriod]]:
    in_force = set(Release.objects.filter(integration=integration).in_force().values_list("number", "environment"))
    rows = (
        Release.objects.filter(revision__in=[revision.pk for revision in revisions])
        .order_by("environment__position", "environment__slug")
        .values("revision", "environment", "environment__name")
        .annotate(since=Min("released_at"), newest=Max("number"), times=Count("id"))
    )
    periods: defaultdict[int, list[ServingPeriod]] = defaultdict(list)
    for row in rows:
        is_now = (row["newest"], row["environment"]) in in_force
        period = ServingPeriod(row["environment__name"], row["since"], row["newest"], row["times"], is_now)
        periods[row["revision"]].append(period)
    return periods
