"""Reads change sets for the console and the API. An external user gets only the records that they may see."""

from dataclasses import dataclass

from django.db.models import Count, F, Q, QuerySet

from registry.models import SIDES, ChangeSet, ChangeSetEntry, ChangeSetRun, Person, Review, ReviewCheck, Revision


@dataclass(frozen=True, slots=True)
class Progress:
    run: ChangeSetRun
    total: int
    done: int
    refusals: list[tuple[str, str]]
    """The slug of each record that was refused, with the reason."""

    @property
    def success_count(self) -> int:
        return self.done - len(self.refusals)


def select_visible(by: Person) -> QuerySet[ChangeSet]:
    """A preview is only for its author."""
    return ChangeSet.objects.filter(Q(submitted_at__isnull=False) | Q(author=by)).select_related("author", "created_by")


def list_entries(change_set: ChangeSet) -> list[ChangeSetEntry]:
    entries = change_set.entries.select_related("integration", "review__revision").order_by("pk")
    entries = entries.defer("review__revision__document", "integration__search_text")
    return list(entries.prefetch_related("review__sign_offs"))


def list_stuck_reviews(change_set: ChangeSet) -> list[ReviewCheck]:
    open_reviews = Review.objects.open().filter(pk__in=change_set.entries.values("review"))
    checks = ReviewCheck.objects.filter(review__in=open_reviews).exclude(obstacle="").order_by("obstacle", "pk")
    return list(checks.annotate(slug=F("review__integration__slug"), name=F("review__integration__name")))


def find_progress(change_set: ChangeSet, by: Person) -> Progress | None:
    """Return how far the user's last action has come."""
    run = change_set.runs.filter(by=by).order_by("pk").last()
    if run is None:
        return None
    counts = run.steps.aggregate(total=Count("pk"), done=Count("done_at"))
    refusals = run.steps.exclude(refusal="").order_by("pk").values_list("entry__integration__slug", "refusal")
    return Progress(run, counts["total"], counts["done"], list(refusals))


def get_state(entry: ChangeSetEntry) -> str:
    if entry.review:
        return entry.review.state
    if entry.obstacle:
        return "left_out"
    return "pending"


def describe_departure(entry: ChangeSetEntry) -> str:
    """Say whether the version was resubmitted or approved outside the set after its round ended, or return ""."""
    if entry.review is None or entry.review.state in (Review.State.OPEN, Review.State.APPROVED):
        return ""
    revision = entry.review.revision
    if revision.approved_at:
        return "Approved outside this set"
    if revision.state == Revision.State.IN_REVIEW:
        return "In review outside this set"
    return ""


def explain_obstacle(entry: ChangeSetEntry, by: Person) -> str:
    """Return the entry's obstacle, or "" for an external user who isn't the author: it can name other records."""
    if by.is_restricted and entry.change_set.author_id != by.pk:
        return ""
    return entry.obstacle


def list_awaited(review: Review | None) -> list[str]:
    """Return the roles whose signature is missing, those of leads with their teams."""
    if review is None or not review.is_open:
        return []
    names = []
    for role in review.count_missing_signatures():
        if role in SIDES:
            names.append(f"{role.label} ({', '.join(sorted(review.find_teams_to_sign(role)))})")
        else:
            names.append(role.label)
    return names
