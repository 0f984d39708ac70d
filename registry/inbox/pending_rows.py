"""Loads the first rows of what waits for a user."""

from typing import Any

from django.db.models import Q, QuerySet

from registry.models import Person, RedriveJob, Review, Thread, Visit
from registry.models.accounts.people import select_display_name
from registry.signing import waits
from registry.support.shortening import shorten

MAX_ROWS = 20
REVIEW_FIELDS = ("pk", "version", "due_at", "integration__name", "integration__slug")
SIZE_FIELDS = ("change_note", "changed_fields", "is_breaking", "is_fully_compared", "dispute", "revision__based_on")
REVISION_FIELDS = ("revision__major", "revision__minor", "revision__integration__name", "revision__integration__slug")
VISIT_FIELDS = ("at", *REVISION_FIELDS, "review__version", "review__state")


def load_waiting(by: Person, granted: frozenset[str], present: Any) -> dict[str, Any]:
    threads = []
    if present.has_threads:
        threads = _load_first(Thread.objects.waiting_for(by), "path", "revision__state", *REVISION_FIELDS)
    may_approve = "approve_revision" in granted
    own_waits = waits.load_own_waits(by, may_approve=may_approve, has_comments=present.has_blocking_threads)
    return {
        "to_sign": _load_reviews_to_sign(own_waits.to_sign),
        "redrives": _load_waiting_redrives(by, granted),
        "to_answer": threads,
        "own_waits": own_waits,
    }


def load_changed_visits(by: Person) -> list[Any]:
    visits = load_only(Visit.objects.with_changes_for(by), *VISIT_FIELDS, *list_name_fields("review__ended_by"))
    return shorten(visits, MAX_ROWS, "changed reviews")


def list_name_fields(person: str) -> tuple[str, ...]:
    return tuple(f"{person}__{field}" for field in ("first_name", "last_name", "username"))


def _load_first(queryset: QuerySet[Any], *fields: str) -> list[Any]:
    return shorten(load_only(queryset, *fields), MAX_ROWS, "tasks")


def _load_reviews_to_sign(to_sign: QuerySet[Review]) -> list[Any]:
    reviews = to_sign.filter(change_set_entry=None).annotate(author=select_display_name("submitted_by"))
    return shorten(reviews.values_list(*REVIEW_FIELDS, *SIZE_FIELDS, "author", named=True), MAX_ROWS, "tasks")


def _load_waiting_redrives(by: Person, granted: frozenset[str]) -> list[Any]:
    """Return the redrives that this user may approve, their own that ask something, and unattended ones."""
    if not granted & {"redrive_letters", "approve_revision"}:
        return []
    jobs = RedriveJob.objects.awaiting_approval_by(by)
    if "redrive_letters" in granted:
        asks_user = Q(requested_by=by) & ~Q(question="")
        jobs |= RedriveJob.objects.awaiting_decision().filter(asks_user | Q(is_unattended=True))
    source_fields = ("source__integration__name", "source__team__name", "source__broker__environment__name")
    return _load_first(
        jobs.order_by("requested_at", "id"),
        "total",
        "state",
        "question",
        "source__place",
        "source__integration__slug",
        "requested_at",
        *source_fields,
        *list_name_fields("requested_by"),
    )


def load_only(queryset: Any, *fields: str) -> Any:
    """Load only these fields. The more columns a query has, the longer Django takes to build it."""
    related = {field.rpartition("__")[0] for field in fields if "__" in field}
    return queryset.select_related(None).select_related(*related).defer(None).only(*fields)
