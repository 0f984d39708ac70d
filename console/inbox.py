"""The inbox: everything that waits for the signed-in user, most urgent first, each with one action."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db.models import QuerySet
from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse
from django.utils import timezone

from console.people import signed_in
from console.requests import PageRequest
from console.review import discussion
from console.templatetags.editing import plain
from registry import permissions
from registry.dead_letters import undecided
from registry.models import Comment, Integration, Override, Person, RedriveJob, Review, Thread, Visit
from registry.models import inbox as queries
from registry.models.people import select_display_name
from registry.quantities.plurals import format_count

MAX_SHOWN = 20
MAX_RECENT = 5
MAX_BURNING = 5
OF_REVIEW = ("version", "due_at", "integration__name", "integration__slug")
SIZE = ("change_note", "changed_fields", "is_breaking", "is_fully_compared", "revision__based_on")
OF_REVISION = ("revision__major", "revision__minor", "revision__integration__name", "revision__integration__slug")
OF_VISIT = ("at", *OF_REVISION, "review__version", "review__state")
OF_OVERRIDE = ("integration__name", "integration__slug", "environment__name")
NOW, LATE, DUE, TALK, NEWS = range(5)
"""Levels of urgency, the most urgent first."""


@dataclass(frozen=True, slots=True)
class Waiting:
    """The first rows of a kind of task, and their total number up to a limit."""

    rows: tuple[Any, ...]
    count: str

    def __bool__(self) -> bool:
        return bool(self.rows)


NOTHING = Waiting((), "0")


@dataclass(frozen=True, slots=True)
class Task:
    """Something that waits for the signed-in user."""

    urgency: int
    moment: datetime
    about_moment: str
    """What `moment` stands for, such as "due" or "oldest"."""
    icon: str
    title: str
    soft: str
    """Details next to the title: a version, an environment or a field."""
    text: str
    url: str
    action: str

    @property
    def is_late(self) -> bool:
        """Whether the task is overdue."""
        return self.urgency <= LATE


def inbox(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    held = permissions.get_permissions(by)
    drafts = _cut(queries.list_drafts(by, limit=MAX_SHOWN + 1))
    present = queries.check_presence(by)
    waiting = {
        "to_sign": _to_sign(by),
        "to_second": _redrives_to_approve(by, held),
        "to_answer": _first(Thread.objects.waiting_for(by), "path", *OF_REVISION) if present.has_threads else NOTHING,
        "changed": _first(Visit.objects.with_changes_for(by), *OF_VISIT, *_name_of("review__ended_by"))
        if present.has_visits
        else NOTHING,
    }
    burning = undecided.list_longest_waiting(by, limit=MAX_BURNING) if present.has_dead_letters else []
    tasks = [
        *_dead_letters(burning, held),
        *_signatures(waiting["to_sign"].rows),
        *_redrives(waiting["to_second"].rows),
        *(_overrides(by) if held & {"override_settings", "approve_revision"} else ()),
        *(_retirements(Integration.objects.awaiting_retirement(by)[:MAX_SHOWN]) if "approve_revision" in held else ()),
        *_returned(drafts.rows),
        *_comments(waiting["to_answer"].rows),
        *_changes(waiting["changed"].rows),
    ]
    context = waiting | {
        "tasks": sorted(tasks, key=lambda task: (task.urgency, task.moment)),
        "is_cut": any(each.count.endswith("+") for each in waiting.values()),
        "submitted": _cut(queries.list_submitted(by, limit=MAX_SHOWN + 1)),
        "drafts": drafts,
        "recent": queries.list_recently_approved(limit=MAX_RECENT),
        "running": queries.list_active_overrides(limit=MAX_RECENT),
        "burning": burning,
        "may_edit": "write_record" in held,
        "is_empty": not present.has_integrations,
    }
    return render(request, "console/inbox.html", context)


def _first(found: QuerySet[Any], *fields: str) -> Waiting:
    return _cut(_lean(found, *fields)[: MAX_SHOWN + 1])


def _cut(found: Iterable[Any]) -> Waiting:
    rows = tuple(found)
    return Waiting(rows[:MAX_SHOWN], f"{MAX_SHOWN}+" if len(rows) > MAX_SHOWN else str(len(rows)))


def _lean(found: Any, *fields: str) -> Any:
    """Load only these fields. The more columns a query has, the longer Django takes to build it."""
    related = {field.rpartition("__")[0] for field in fields if "__" in field}
    return found.select_related(None).select_related(*related).defer(None).only(*fields)


def _name_of(person: str) -> tuple[str, ...]:
    return tuple(f"{person}__{field}" for field in ("first_name", "last_name", "username"))


def _to_sign(by: Person) -> Waiting:
    found = Review.objects.waiting_for(by).annotate(author=select_display_name("submitted_by"))
    return _cut(found.values_list(*OF_REVIEW, *SIZE, "author", named=True)[: MAX_SHOWN + 1])


def _redrives_to_approve(by: Person, held: frozenset[str]) -> Waiting:
    """Return the redrives that `permissions.may_second` lets this user approve."""
    if not held & {"redrive_letters", "approve_revision"}:
        return NOTHING
    asked = RedriveJob.objects.filter(state=RedriveJob.State.AWAITING_APPROVAL).exclude(requested_by=by)
    place = ("source__integration__name", "source__broker__environment__name")
    return _first(
        asked.order_by("requested_at", "id"), "total", "reason", "requested_at", *place, *_name_of("requested_by")
    )


def _signatures(reviews: Iterable[Any]) -> Iterator[Task]:
    now = timezone.now()
    for each in reviews:
        size = "First version"
        if each.revision__based_on and each.changed_fields is not None:
            size = f"{format_count(each.changed_fields, 'field')} changed"
        verdict = ""
        if each.is_breaking and each.revision__based_on:
            verdict = ", breaking"
        elif each.is_fully_compared is False:
            verdict = ", not fully compared"
        yield Task(
            LATE if each.due_at < now else DUE,
            each.due_at,
            "due",
            "edit",
            each.integration__name,
            each.version,
            f"{size}{verdict}. " + ": ".join(filter(None, (each.author, each.change_note))),
            reverse("review", args=[each.integration__slug]),
            "Sign",
        )


def _redrives(jobs: Iterable[Any]) -> Iterator[Task]:
    for each in jobs:
        yield Task(
            DUE,
            each.requested_at,
            "requested",
            "up",
            f"Redrive {format_count(each.total, 'message')} of {each.source.integration.name}",
            each.source.broker.environment.name,
            f"{each.requested_by.name}: {each.reason}",
            reverse("redrive", args=[each.pk]),
            "Approve",
        )


def _overrides(by: Person) -> Iterator[Task]:
    ended = Override.objects.to_review().exclude(begun_by=by).order_by("ended_at")
    for each in _lean(ended, "ended_at", "reason", *OF_OVERRIDE, *_name_of("begun_by"))[:MAX_SHOWN]:
        assert each.ended_at is not None
        yield Task(
            DUE,
            each.ended_at,
            "ended",
            "warning",
            f"Override of {each.integration.name}",
            each.environment.name,
            f"{each.begun_by.name}: {each.reason}",
            reverse("override", args=[each.integration.slug, each.pk]),
            "Review",
        )


def _retirements(integrations: Iterable[Integration]) -> Iterator[Task]:
    for each in integrations:
        assert each.retirement_requested_at is not None
        assert each.retirement_requested_by is not None
        yield Task(
            DUE,
            each.retirement_requested_at,
            "requested",
            "cross",
            f"Retire {each.name}",
            "",
            f"{each.retirement_requested_by.name}: {each.retirement_reason}",
            reverse("retire", args=[each.slug]),
            "Decide",
        )


def _dead_letters(sources: Iterable[Any], held: frozenset[str]) -> Iterator[Task]:
    for each in sources:
        if not (each.is_mine or "redrive_letters" in held):
            continue
        many = f"More than {undecided.MAX_COUNT:,}" if each.opened > undecided.MAX_COUNT else f"{each.opened:,}"
        yield Task(
            NOW,
            each.since,
            "oldest",
            "error",
            f"Dead letters of {each.integration.name}",
            each.broker.environment.name,
            f"{many} open in {each.place}",
            reverse("source", args=[each.pk]),
            "Investigate",
        )


def _returned(integrations: Iterable[Any]) -> Iterator[Task]:
    for each in integrations:
        if each.last_review == Review.State.CHANGES_REQUESTED:
            yield Task(
                TALK,
                each.updated_at,
                "saved",
                "edit",
                each.name,
                each.version,
                "Changes were requested.",
                reverse("review", args=[each.slug]),
                "Revise",
            )


def _comments(threads: Iterable[Any]) -> Iterator[Task]:
    threads = list(threads)
    said = Comment.objects.select_related("by").in_bulk([each.last for each in threads])
    for each in threads:
        last, integration = said[each.last], each.revision.integration
        words = last.text or f"proposes “{plain(last.proposal)}”"
        yield Task(
            TALK,
            last.at,
            "",
            "hint",
            integration.name,
            discussion.label_of(each.path),
            f"{last.by.name}: {words}",
            f"{reverse('review', args=[integration.slug])}#thread-{each.pk}",
            "Reply",
        )


def _changes(visits: Iterable[Any]) -> Iterator[Task]:
    for each in visits:
        news = []
        if each.newer:
            news.append(f"A new round after {each.review.version}, which you saw")
        elif each.review.ended_by:
            news.append(f"{each.review.get_state_display()} by {each.review.ended_by.name}")
        if each.comments:
            news.append(format_count(each.comments, "comment"))
        url = reverse("review", args=[each.revision.integration.slug])
        yield Task(
            NEWS,
            each.at,
            "viewed",
            "outline",
            each.revision.integration.name,
            each.newer or each.review.version,
            "; ".join(news),
            f"{url}?since=seen" if each.newer else f"{url}#discussion" if each.comments else url,
            "View changes",
        )
