"""Pending comments, which a user collects and sends together, at the latest when their turn in a review ends."""

from collections import defaultdict
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.models import Comment, PendingComment, Person, Revision, Thread, locks
from registry.notifications import comment_notices
from registry.review import threads
from registry.support.errors import Conflict, Invalid

MAX_PENDING = 100


@transaction.atomic
def add(
    revision: Revision,
    *,
    path: str = "",
    thread: Thread | None = None,
    text: str,
    proposal: Any = threads.MISSING,
    by: Person,
) -> PendingComment:
    """Save a comment, or a reply to `thread`, until its author sends it. Raises an error if it couldn't be sent now."""
    _, locked_revision = locks.lock_revision(revision.pk)
    if PendingComment.objects.filter(person=by, revision=locked_revision).count() >= MAX_PENDING:
        raise Conflict(f"You already have {MAX_PENDING} comments that were not sent.", "Send them first.")
    if thread:
        path = threads.require_subject(locked_revision, thread)
    text = threads.require_sendable(locked_revision, path=path, text=text, proposal=proposal, by=by)
    proposes = proposal is not threads.MISSING
    return PendingComment.objects.create(
        revision=locked_revision,
        person=by,
        thread=thread,
        path=threads.mask_path(path),
        place=locked_revision.find_place_id(path),
        text=text,
        proposes=proposes,
        proposal=threads.mask_proposal(proposal),
        at=timezone.now(),
    )


def send(revision: Revision, *, by: Person) -> int:
    """Send all pending comments of a user, with one notice per recipient. If one comment is refused, none is sent."""
    # Each submission and signature comes here, and few have comments.
    if not PendingComment.objects.filter(person=by, revision=revision).exists():
        return 0
    return _send_under_lock(revision, by)


@transaction.atomic
def _send_under_lock(revision: Revision, by: Person) -> int:
    _, locked_revision = locks.lock_revision(revision.pk)
    pending_comments = list(PendingComment.objects.filter(person=by, revision=revision).select_related("thread"))
    if not pending_comments:
        return 0
    comments = [_send_comment(locked_revision, pending, by) for pending in pending_comments]
    PendingComment.objects.filter(pk__in=[pending.pk for pending in pending_comments]).delete()
    comment_notices.notify_comments(revision, comments, by=by)
    return len(comments)


def hand_back(revision: Revision) -> None:
    """Return unsent comments to their writers as notices, once the version is approved.

    Nobody else may read them, and an approved version takes no more comments.
    """
    pending_comments = PendingComment.objects.filter(revision=revision)
    comments_by_writer: defaultdict[Person, list[PendingComment]] = defaultdict(list)
    for pending in pending_comments.select_related("person"):
        comments_by_writer[pending.person].append(pending)
    for writer, unsent_comments in comments_by_writer.items():
        comment_notices.notify_comments_unsent(revision, unsent_comments, writer=writer)
    if comments_by_writer:
        pending_comments.delete()


def remove(key: int, *, by: Person) -> None:
    """Delete a pending comment."""
    PendingComment.objects.filter(pk=key, person=by).delete()


def _send_comment(revision: Revision, pending: PendingComment, by: Person) -> Comment:
    proposal = pending.proposal if pending.proposes else threads.MISSING
    try:
        if pending.thread:
            return threads.reply(
                pending.thread,
                text=pending.text,
                is_markdown=pending.is_markdown,
                proposal=proposal,
                by=by,
                notify=False,
            )
        thread = threads.open_thread(
            revision,
            path=threads.require_subject(revision, pending),
            text=pending.text,
            is_markdown=pending.is_markdown,
            proposal=proposal,
            by=by,
            notify=False,
        )
    except Invalid as error:
        problem = error.problems[0]
        place = pending.path or "the whole record"
        raise Conflict(
            f"Your comment on {place} can't be sent: its {problem.path} {problem.message}.",
            "Delete it on the review page, then try again.",
        ) from None
    return thread.comments.get()
