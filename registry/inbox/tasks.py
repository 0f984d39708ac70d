"""The tasks of a user, most urgent first, each with one action."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import UTC, datetime, time
from typing import Any

from django.db.models import Q
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import waiting_sources
from registry.design.phrases import format_count
from registry.inbox import change_set_tasks, comment_tasks, problem_rows, reading_tasks, upkeep_tasks
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, ActionRow, Task, get_page
from registry.inbox.pending_rows import MAX_ROWS, list_name_fields, load_only, load_waiting
from registry.models import DeadLetterSource, Integration, Override, Person, RedriveJob, Review
from registry.models import inbox as queries
from registry.monitoring import outages
from registry.notifications.task_kinds import TaskKind
from registry.support.page_paths import build_path
from registry.support.shortening import shorten, shorten_lazily

MAX_URGENT_SOURCES = 5
OVERRIDE_FIELDS = ("integration__name", "integration__slug", "environment__name")


def load_task_rows(by: Person) -> list[ActionRow]:
    return merge_rows(load_tasks(by))


def load_tasks(by: Person) -> list[Task]:
    granted = permissions.get_permissions(by)
    present = queries.check_presence(by)
    waiting = load_waiting(by, granted, present)
    return list_tasks(by, granted, present, waiting, shorten(queries.select_drafts(by), MAX_ROWS, "drafts"))


def merge_rows(tasks: Iterable[ActionRow]) -> list[ActionRow]:
    """Return one row for each page: its most urgent task."""
    rows: dict[str, ActionRow] = {}
    for task in tasks:
        page = get_page(task.url)
        rows[page] = _join_tasks(rows[page], task) if page in rows else task
    return list(rows.values())


def _join_tasks(first: ActionRow, other: ActionRow) -> ActionRow:
    """Append the other task's text. Use its link to a thread, unless `first` has an anchor or `begins_at_top`."""
    detail = f"{other.detail} " if "#thread" in other.url else ""
    url = first.url
    if "#thread" in other.url and "#" not in url and not first.begins_at_top:
        url = other.url
    return replace(first, text=f"{first.text} · {detail}{other.text}", url=url)


def list_tasks(
    by: Person, granted: frozenset[str], present: Any, waiting: dict[str, Any], drafts: list[Any]
) -> list[Task]:
    tasks: list[Task] = []
    if "audit" in granted:
        return tasks
    if "override_settings" in granted:
        tasks += _build_outage_tasks()
    if present.has_queues:
        tasks += _build_queue_tasks(by, only_own="redrive_letters" not in granted)
    if present.lacks_destinations and not by.is_external:
        tasks += _build_destination_tasks(by)
    tasks += _build_signature_tasks(waiting["to_sign"])
    if present.has_change_sets:
        tasks += change_set_tasks.build_tasks(by, waiting["own_waits"].to_sign)
    tasks += _build_redrive_tasks(waiting["redrives"])
    if granted & {"override_settings", "approve_revision"}:
        tasks += _build_override_tasks(by, works_alone=present.is_alone and "approve_revision" in granted)
    if "approve_revision" in granted:
        tasks += _build_retirement_tasks(shorten(Integration.objects.awaiting_retirement(by), MAX_ROWS, "tasks"))
    if present.has_due_reviews:
        tasks += _build_confirmation_tasks(by)
    tasks += upkeep_tasks.build(by, granted, present)
    tasks += _build_revision_tasks(by, drafts)
    tasks += comment_tasks.build_tasks(by, granted, waiting["own_waits"].comments, waiting["to_answer"])
    if present.has_read_requests:
        tasks += reading_tasks.build_tasks(by)
    tasks.sort(key=lambda task: (task.urgency, task.moment is None, task.moment))
    return tasks


def _build_outage_tasks() -> Iterator[Task]:
    callers = [caller for caller in outages.list_unhealthy_callers() if caller.environment.is_production]
    broken = [outage for outage in outages.group_by_provider(callers) if outage.is_broken]
    return problem_rows.describe_outages(shorten(broken, MAX_ROWS, "tasks"))


def _build_queue_tasks(by: Person, *, only_own: bool) -> Iterator[Task]:
    queues = waiting_sources.iter_urgent(by, only_own=only_own)
    return problem_rows.describe_dead_letters(shorten_lazily(queues, MAX_URGENT_SOURCES, "tasks"))


def _build_destination_tasks(by: Person) -> Iterator[Task]:
    sources = DeadLetterSource.objects.awaiting_destination(by).select_related("broker__environment")
    for source in shorten(sources, MAX_ROWS, "tasks"):
        yield Task(
            DUE,
            source.created_at,
            "added",
            "warning",
            f"Set a destination for {source.place}",
            source.broker.environment.name,
            "Until then, people on call can't redrive its messages.",
            build_path("source-destinations", source.pk),
            "Set",
            kind=TaskKind.SET_DESTINATION,
        )


def _build_signature_tasks(reviews: Iterable[Any]) -> Iterator[Task]:
    now = timezone.now()
    for review in reviews:
        yield Task(
            LATE if review.due_at < now else DUE,
            review.due_at,
            "due",
            "edit",
            review.integration__name,
            review.version,
            f"{_describe_size(review)}. " + ": ".join(filter(None, (review.author, review.change_note))),
            build_path("review", review.integration__slug),
            "Sign",
            begins_at_top=True,
            kind=TaskKind.SIGN,
            subject_id=review.pk,
        )


def _describe_size(review: Any) -> str:
    verdict = ""
    if review.is_breaking and review.revision__based_on:
        verdict = ", breaking"
    elif review.is_fully_compared is False:
        verdict = ", not fully compared"
    if not review.revision__based_on or review.changed_fields is None:
        size = "First version"
    elif verdict and not review.changed_fields:
        size = "Only the API description changed"
    else:
        size = f"{format_count(review.changed_fields, 'field')} changed"
    if review.dispute:
        verdict += " (disputed)"
    return size + verdict


def _build_redrive_tasks(jobs: Iterable[Any]) -> Iterator[Task]:
    for job in jobs:
        urgency, text, action = DUE, f"{job.source.place}: {job.requested_by.name} asks for approval.", "Approve"
        kind = TaskKind.APPROVE_REDRIVE
        if job.question or job.state == RedriveJob.State.PAUSED:
            question = job.get_question_display() or "It is paused."
            urgency, text, action = LATE, f"{job.source.place}: {question}", "Decide"
            kind = TaskKind.DECIDE_REDRIVE
        if job.question in (RedriveJob.Question.BLOCKED, RedriveJob.Question.FULL):
            # It continues by itself once the broker takes messages.
            action = "Open"
        yield Task(
            urgency,
            job.requested_at,
            "requested",
            "up",
            f"Redrive {format_count(job.total, 'message')} of {job.source.owner.name}",
            job.source.broker.environment.name,
            text,
            build_path("redrive", job.pk),
            action,
            kind=kind,
            subject_id=job.pk,
            integration_slug=job.source.integration.slug if job.source.integration else "",
        )


def _build_override_tasks(by: Person, *, works_alone: bool) -> Iterator[Task]:
    ended = Override.objects.to_review().with_own(by).order_by("ended_at")
    if not works_alone:
        ended = ended.filter(Q(is_own=False))
    overrides = load_only(ended, "ended_at", "reason", "original", *OVERRIDE_FIELDS, *list_name_fields("begun_by"))
    rows = problem_rows.describe_overrides(shorten(overrides, MAX_ROWS, "tasks"), by)
    return (replace(row, urgency=DUE) for row in rows)


def _build_retirement_tasks(integrations: Iterable[Integration]) -> Iterator[Task]:
    for integration in integrations:
        assert integration.retirement_requested_at is not None
        assert integration.retirement_requested_by is not None
        yield Task(
            DUE,
            integration.retirement_requested_at,
            "requested",
            "cross",
            f"Retire {integration.name}",
            "",
            f"{integration.retirement_requested_by.name}: {integration.retirement_reason}",
            build_path("retire", integration.slug),
            "Decide",
            kind=TaskKind.RETIRE,
        )


def _build_confirmation_tasks(by: Person) -> Iterator[Task]:
    may_confirm = Q(owner=by) | Q(pk__in=permissions.select_editable_integrations(by))
    rows = (
        Integration.objects.awaiting_confirmation(by).filter(may_confirm).values_list("name", "slug", "review_due_on")
    )
    for name, slug, due_on in shorten(rows, MAX_ROWS, "tasks"):
        assert due_on is not None
        due_at = datetime.combine(due_on, time.max, UTC)
        yield Task(
            LATE if due_at < timezone.now() else DISCUSSION,
            due_at,
            "due",
            "hint",
            name,
            "",
            "Is the design still correct? Confirm it, or start a draft.",
            build_path("confirm", slug),
            "Check",
            kind=TaskKind.CONFIRM,
        )


def _build_revision_tasks(by: Person, integrations: list[Any]) -> Iterator[Task]:
    returned = [row.slug for row in integrations if row.last_review == Review.State.CHANGES_REQUESTED]
    editable = set(
        permissions.select_editable_integrations(by).filter(slug__in=returned).values_list("slug", flat=True)
    )
    for integration in integrations:
        if integration.slug in editable:
            yield Task(
                DUE,
                integration.updated_at,
                "saved",
                "edit",
                integration.name,
                integration.version,
                "Changes were requested.",
                build_path("review", integration.slug),
                "Revise",
                begins_at_top=True,
                kind=TaskKind.REVISE,
            )
