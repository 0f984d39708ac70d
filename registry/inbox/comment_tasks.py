"""The tasks of comments: those for which a review waits, and other replies that are due."""

from collections.abc import Iterator
from dataclasses import replace

from django.utils import timezone

from registry.access import permissions
from registry.design.record.field_names import name_path
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, Task
from registry.inbox.pending_rows import MAX_ROWS
from registry.models import Comment, Integration, Person, Review, Revision, Thread
from registry.notifications.task_kinds import TaskKind
from registry.signing.waits import Act, Wait
from registry.support.page_paths import build_path
from registry.support.shortening import shorten
from registry.support.value_text import as_text


def build_tasks(
    by: Person, granted: frozenset[str], waits: dict[Review, list[Wait]], to_answer: list[Thread]
) -> Iterator[Task]:
    blocking = [(review, wait.act, wait.thread) for review in waits for wait in waits[review] if wait.thread]
    blocking = shorten(blocking, MAX_ROWS, "tasks")
    blocking_threads = [thread for *_, thread in blocking]
    replies = [thread for thread in to_answer if thread not in blocking_threads]
    if replies and "write_record" not in granted and not permissions.may_comment(by):
        replies = []
    last_ids = [thread.last for thread in (*blocking_threads, *replies)]
    comments = Comment.objects.with_changes().select_related("by").in_bulk(last_ids)
    for review, act, thread in blocking:
        task = _build_reply_task(thread, comments[thread.last], review.integration, "review")
        yield _ask_to_resolve(task, review, thread, by) if act == Act.RESOLVE else task
    for thread in replies:
        page = "design" if thread.revision.state == Revision.State.DRAFT else "review"
        yield _build_reply_task(thread, comments[thread.last], thread.revision.integration, page)


def _build_reply_task(thread: Thread, last: Comment, integration: Integration, page: str) -> Task:
    text = last.current_text or f"proposes “{as_text(last.proposal)}”"
    if last.is_deleted:
        text = "(deleted)"
    return Task(
        DISCUSSION,
        last.at,
        "",
        "hint",
        integration.name,
        name_path(thread.path),
        f"{last.by.name}: {text}",
        f"{build_path(page, integration.slug)}#thread-{thread.pk}",
        "Reply",
        kind=TaskKind.REPLY,
        subject_id=last.pk,
    )


def _ask_to_resolve(task: Task, review: Review, thread: Thread, by: Person) -> Task:
    reason = "Your comment blocks the approval."
    if thread.opened_by_id != by.pk:
        reason = "A comment blocks the approval, and whoever opened it isn't there to resolve it."
    return replace(
        task,
        urgency=LATE if review.due_at < timezone.now() else DUE,
        moment=review.due_at,
        at_label="due",
        text=f"{reason} {task.text}",
        action="Resolve",
    )
