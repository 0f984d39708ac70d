"""Comment threads on a field or section of a version, with replies and suggested values."""

from datetime import datetime
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring.revisions import format_subject, parse
from registry.design import secret_text
from registry.design.record import documents, pointers
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing import safe_to_repeat
from registry.models import Comment, Integration, PendingComment, Person, Review, Revision, Thread, locks
from registry.notifications import comment_notices
from registry.support.errors import Conflict, Invalid
from registry.support.validation import clean_text, mask_and_advise

MISSING = object()
"""Means "no suggested value", because None suggests to clear the field."""
MAX_PATH_LENGTH = 500
_NO_SUCH_FIELD = Problem("path", "is not a field of this record", "Choose a section or a field of it.")


@transaction.atomic
def open_thread(
    revision: Revision,
    *,
    path: str,
    text: str,
    proposal: Any = MISSING,
    by: Person,
    notify: bool = True,
    is_markdown: bool = True,
) -> Thread:
    """Start a thread at a pointer ("" for the whole record), with a comment, a suggested value, or both.

    If several comments are sent together, `notify` is false, and the caller sends the notices.
    """
    integration, locked_revision = locks.lock_revision(revision.pk)
    _require_commentable(locked_revision, by)
    _require_valid_path(locked_revision, path)
    now = timezone.now()
    review = Review.objects.open().filter(revision=locked_revision).first()
    thread = Thread.objects.create(
        revision=locked_revision,
        review=review,
        path=mask_path(path),
        place=locked_revision.find_place_id(path),
        value_hash=documents.hash_plain(documents.dump(pointers.resolve(locked_revision.record, path))),
        opened_by=by,
        opened_at=now,
        updated_at=now,
    )
    comment = _add_comment(thread, text, proposal, by=by, at=now, is_markdown=is_markdown)
    record_event("thread.opened", integration, thread, comment, by=by)
    if notify:
        comment_notices.notify_comment(thread, comment)
    return thread


@transaction.atomic
def reply(
    thread: Thread, *, text: str, proposal: Any = MISSING, by: Person, notify: bool = True, is_markdown: bool = True
) -> Comment:
    """Add a comment. A resolved thread is reopened."""
    integration, locked_thread = lock_thread(thread)
    _require_commentable(locked_thread.revision, by)
    now = timezone.now()
    comment = _add_comment(locked_thread, text, proposal, by=by, at=now, is_markdown=is_markdown)
    locked_thread.resolved_at = locked_thread.resolved_by = None
    locked_thread.updated_at = now
    locked_thread.save(update_fields=("resolved_at", "resolved_by", "updated_at"))
    record_event("thread.answered", integration, locked_thread, comment, by=by)
    if notify:
        comment_notices.notify_comment(locked_thread, comment)
    return comment


@transaction.atomic
def resolve(thread: Thread, *, by: Person, text: str = "") -> Thread:
    """Mark a thread as resolved. `text` is a last reply."""
    integration, locked_thread = lock_thread(thread)
    if locked_thread.is_resolved:
        raise Conflict("This thread is already resolved.", "No action is needed.")
    permissions.require_thread_resolver(by, locked_thread)
    if text.strip():
        reply(locked_thread, text=text, by=by)
    mark_resolved(locked_thread, by=by, at=timezone.now())
    record_event("thread.resolved", integration, locked_thread, None, by=by)
    return locked_thread


def select_own_open(revision_id: int, person: Person) -> QuerySet[Thread]:
    return Thread.objects.filter(revision=revision_id, opened_by=person, resolved_at=None)


def lock_thread(thread: Thread) -> tuple[Integration, Thread]:
    integration, revision = locks.lock_revision(thread.revision_id)
    locked_thread = (
        Thread.objects.select_for_update(no_key=True, of=("self",)).select_related("opened_by").get(pk=thread.pk)
    )
    locked_thread.revision = revision
    return integration, locked_thread


def _require_commentable(revision: Revision, by: Person) -> None:
    permissions.require_commenter(by)
    if revision.state not in (Revision.State.DRAFT, Revision.State.IN_REVIEW):
        raise Conflict(f"Version {revision.version} is approved and can't be changed.", "Start a new draft.")


def _require_valid_path(revision: Revision, path: str) -> None:
    if not path:
        return
    try:
        if len(path) > MAX_PATH_LENGTH:
            raise ValueError(path)
        pointers.resolve(revision.record, path)
    except KeyError, ValueError:
        raise Invalid([_NO_SUCH_FIELD]) from None


def require_subject(revision: Revision, comment: Thread | PendingComment) -> str:
    """Return the pointer of a comment's subject, which may have been renamed or moved."""
    path = revision.find_pointer(comment.place, comment.path)
    if path is None:
        raise Invalid([_NO_SUCH_FIELD])
    _require_valid_path(revision, path)
    return path


def require_sendable(revision: Revision, *, path: str, text: str, proposal: Any, by: Person) -> str:
    """Raise an error if the comment couldn't be sent now. Return its normalized text."""
    _require_commentable(revision, by)
    _require_valid_path(revision, path)
    return _validate_comment(revision, path, text, proposal)


def _validate_comment(revision: Revision, path: str, text: str, proposal: Any) -> str:
    text = clean_text("text", text, max_length=5_000, required=proposal is MISSING)
    if proposal is not MISSING:
        _require_valid_proposal(revision, path, proposal)
    return text


def _add_comment(thread: Thread, text: str, proposal: Any, *, by: Person, at: datetime, is_markdown: bool) -> Comment:
    proposes = proposal is not MISSING
    path = thread.path
    if proposes:
        path = require_subject(thread.revision, thread)
    text = _validate_comment(thread.revision, path, text, proposal)
    return Comment.objects.create(
        thread=thread,
        by=by,
        at=at,
        text=text,
        is_markdown=is_markdown,
        proposes=proposes,
        proposal=mask_proposal(proposal),
    )


def mask_path(path: str) -> str:
    """Mask secrets in the item names of a pointer. A comment's subject is still found by its `place`."""
    return secret_text.mask_unfinished(path, "secret-removed")[:MAX_PATH_LENGTH]


def mask_proposal(proposal: Any) -> Any:
    if proposal is MISSING:
        return None
    return secret_text.change_texts(proposal, mask_and_advise)


def _require_valid_proposal(revision: Revision, path: str, proposal: Any) -> None:
    """Check that the field accepts the suggested value, and that it differs from the current one."""
    if not path:
        raise Invalid([Problem("proposal", "needs a field", "Propose a value on a field, not on the whole record.")])
    if secret_text.MASK in str(proposal):
        return  # It was checked before it was masked, and can't be applied.
    record = revision.record
    try:
        proposed_record = safe_to_repeat.apply_suggestion(record, path, proposal)
    except InvalidRecord as error:
        problem = error.problems[0]
        raise Invalid([Problem("proposal", problem.message, problem.fix)]) from None
    if parse(documents.dump(proposed_record)) == record:
        raise Invalid([Problem("proposal", "is the current value", "Propose another value.")])


def mark_resolved(thread: Thread, *, by: Person, at: datetime) -> None:
    thread.resolved_at = at
    thread.resolved_by = by
    thread.updated_at = at
    thread.save(update_fields=("resolved_at", "resolved_by", "updated_at"))


def record_event(kind: str, integration: Integration, thread: Thread, comment: Comment | None, *, by: Person) -> None:
    data: dict[str, Any] = {"thread": thread.pk, "path": thread.path}
    if comment is not None:
        data |= {"comment": comment.pk, "text": comment.text[:500]}
        if comment.proposes:
            data["proposal"] = documents.to_canonical_bytes(comment.proposal).decode()[:500]
    events.record(kind, by=by, integration=integration, subject=format_subject(thread.revision), data=data)
