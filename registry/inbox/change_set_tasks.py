"""The inbox has one task for a change set, however many of its records wait."""

from collections.abc import Iterator

from django.db.models import Count, Min, Q, QuerySet
from django.utils import timezone

from registry.design.phrases import format_count
from registry.inbox.action_rows import DUE, LATE, Task
from registry.models import ChangeSet, Person, Review
from registry.notifications.task_kinds import TaskKind
from registry.support.page_paths import build_path
from registry.support.shortening import shorten

MAX_TASKS = 20


def build_tasks(by: Person, to_sign: QuerySet[Review]) -> Iterator[Task]:
    change_sets = ChangeSet.objects.defer("recipe")
    waiting = change_sets.filter(entries__review__in=to_sign.order_by().values("pk")).annotate(
        record_count=Count("entries"),
        breaking_count=Count("entries", filter=Q(entries__review__is_breaking=True)),
        due_at=Min("entries__review__due_at"),
    )
    for change_set in shorten(waiting.select_related("author").order_by("due_at"), MAX_TASKS, "tasks"):
        size = format_count(change_set.record_count, "record")
        if change_set.breaking_count:
            size += f", {change_set.breaking_count} breaking"
        urgency = LATE if change_set.due_at < timezone.now() else DUE
        text = f"{change_set.author.name}: {change_set.reason}"
        url = build_path("change-set", change_set.pk)
        yield Task(
            urgency,
            change_set.due_at,
            "due",
            "edit",
            change_set.title,
            size,
            text,
            url,
            "Sign",
            kind=TaskKind.SIGN_CHANGE_SET,
            subject_id=change_set.pk,
        )
    proposals = change_sets.filter(by.has_any("write_record"), author=by, submitted_at=None).exclude(created_by=by)
    for proposal in shorten(proposals.select_related("created_by"), MAX_TASKS, "tasks"):
        text = f"{proposal.created_by.name} asks you to submit this change set."
        url = build_path("change-set", proposal.pk)
        yield Task(
            DUE,
            proposal.created_at,
            "prepared",
            "edit",
            proposal.title,
            "",
            text,
            url,
            "Submit",
            kind=TaskKind.SUBMIT_CHANGE_SET,
        )
