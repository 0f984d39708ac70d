"""Comment threads on a field or section of a version, with replies and suggested values."""

from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import permissions
from registry.errors import Conflict, Invalid
from registry.models import Comment, Integration, Person, Review, Revision, Thread
from registry.record import documents, pointers
from registry.record.findings import InvalidRecord, Problem
from registry.services import locks
from registry.services.audit import events
from registry.services.authoring.revisions import parse, replace, subject
from registry.services.notifications import notices
from registry.services.review import reviews
from registry.services.text import Reading

MISSING = object()
"""Means "no suggested value", because None suggests to clear the field."""
MAX_PATH_LENGTH = 500


@transaction.atomic
def open_thread(
    revision: Revision, *, path: str, text: str, proposal: Any = MISSING, by: Person, is_told: bool = True
) -> Thread:
    """Start a thread at a JSON Pointer ("" for the whole record), with a comment, a suggested value, or both.

    If several comments are sent together, `is_told` is false, and the caller sends the notices.
    """
    integration, held = locks.revision(revision.pk)
    _require_say(held, by)
    _require_place(held, path)
    now = timezone.now()
    review = Review.objects.open().filter(revision=held).first()
    thread = Thread.objects.create(revision=held, review=review, path=path, opened_by=by, opened_at=now, updated_at=now)
    comment = _say(thread, text, proposal, by=by, at=now)
    _tell("thread.opened", integration, thread, comment, by=by)
    if is_told:
        notices.thread_moved(thread, comment)
    return thread


@transaction.atomic
def reply(thread: Thread, *, text: str, proposal: Any = MISSING, by: Person, is_told: bool = True) -> Comment:
    """Add a comment. A resolved thread is reopened."""
    integration, held = _locked(thread)
    _require_say(held.revision, by)
    now = timezone.now()
    comment = _say(held, text, proposal, by=by, at=now)
    held.resolved_at = held.resolved_by = None
    held.updated_at = now
    held.save(update_fields=("resolved_at", "resolved_by", "updated_at"))
    _tell("thread.answered", integration, held, comment, by=by)
    if is_told:
        notices.thread_moved(held, comment)
    return comment


@transaction.atomic
def resolve(thread: Thread, *, by: Person) -> Thread:
    """Mark a thread as resolved."""
    integration, held = _locked(thread)
    if held.is_resolved:
        raise Conflict("This thread is already resolved.", "No action is needed.")
    permissions.require_thread_resolver(by, held)
    _settle(held, by=by, at=timezone.now())
    _tell("thread.resolved", integration, held, None, by=by)
    return held


@transaction.atomic
def decline(comment: Comment, *, by: Person) -> Comment:
    """Decline a suggested value. The thread stays open until it is resolved."""
    integration, thread, held = _locked_proposal(comment, by)
    _decide(held, Comment.Outcome.DECLINED, by=by)
    _tell("proposal.declined", integration, thread, held, by=by)
    return held


@transaction.atomic
def take(comment: Comment, *, by: Person) -> Review | None:
    """Apply a suggested value to the record. Under review this starts a new round; returns None if the version became a
    draft.

    That happens if the new text has errors, or warnings without a justification.
    """
    integration, thread, held = _locked_proposal(comment, by)
    revision = thread.revision
    try:
        record = documents.replace_value(revision.record, thread.path, held.proposal)
    except KeyError:
        raise Conflict("The record no longer has this field.", "Decline the proposal, or edit the draft.") from None
    except InvalidRecord as refused:
        raise Invalid(refused.problems) from None
    _decide(held, Comment.Outcome.TAKEN, by=by)
    _settle(thread, by=by, at=timezone.now())
    _tell("proposal.taken", integration, thread, held, by=by)
    why = f"Accepted the value {held.by.name} proposed for {thread.path}"
    open_round = Review.objects.open().filter(revision=revision).first()
    if open_round is None:
        replace(integration, revision, record, by=by)
        return None
    return reviews.revise(open_round, record, by=by, reason=why)


def _locked(thread: Thread) -> tuple[Integration, Thread]:
    integration, revision = locks.revision(thread.revision_id)
    held = Thread.objects.select_for_update(no_key=True, of=("self",)).select_related("opened_by").get(pk=thread.pk)
    held.revision = revision
    return integration, held


def _locked_proposal(comment: Comment, by: Person) -> tuple[Integration, Thread, Comment]:
    integration, thread = _locked(comment.thread)
    held = Comment.objects.select_for_update(no_key=True, of=("self",)).select_related("by").get(pk=comment.pk)
    permissions.require_proposal_answerer(by, integration)
    if not held.proposes or held.outcome:
        raise Conflict("There is no open proposal here.", "Read the thread again.")
    if thread.revision.state not in (Revision.State.DRAFT, Revision.State.IN_REVIEW):
        raise Conflict(f"Version {thread.revision.version} is approved and can't be changed.", "Start a new draft.")
    held.thread = thread
    return integration, thread, held


def _require_say(revision: Revision, by: Person) -> None:
    permissions.require_commenter(by)
    if revision.state not in (Revision.State.DRAFT, Revision.State.IN_REVIEW):
        raise Conflict(f"Version {revision.version} is approved and can't be changed.", "Start a new draft.")


def _require_place(revision: Revision, path: str) -> None:
    problem = Problem("path", "is not a field of this record", "Choose a section or a field of it.")
    if not path:
        return
    try:
        if len(path) > MAX_PATH_LENGTH:
            raise ValueError(path)
        pointers.resolve(revision.record, path)
    except (KeyError, ValueError):
        raise Invalid([problem]) from None


def require_sendable(revision: Revision, *, path: str, text: str, proposal: Any, by: Person) -> str:
    """Raise an error if the comment couldn't be sent now. Return its normalized text."""
    _require_say(revision, by)
    _require_place(revision, path)
    return _read(revision, path, text, proposal)


def _read(revision: Revision, path: str, text: str, proposal: Any) -> str:
    reading = Reading()
    text = reading.prose("text", text, max_length=5_000, required=proposal is MISSING)
    reading.done()
    if proposal is not MISSING:
        _require_fitting(revision, path, proposal)
    return text


def _say(thread: Thread, text: str, proposal: Any, *, by: Person, at: datetime) -> Comment:
    text = _read(thread.revision, thread.path, text, proposal)
    proposes = proposal is not MISSING
    return Comment.objects.create(
        thread=thread, by=by, at=at, text=text, proposes=proposes, proposal=proposal if proposes else None
    )


def _require_fitting(revision: Revision, path: str, proposal: Any) -> None:
    """Check that the field accepts the suggested value, and that it differs from the current one."""
    if not path:
        raise Invalid([Problem("proposal", "needs a field", "Propose a value on a field, not on the whole record.")])
    record = revision.record
    try:
        proposed = documents.replace_value(record, path, proposal)
    except InvalidRecord as refused:
        first = refused.problems[0]
        raise Invalid([Problem("proposal", first.message, first.fix)]) from None
    if parse(documents.dump(proposed)) == record:
        raise Invalid([Problem("proposal", "is the current value", "Propose another value.")])


def _settle(thread: Thread, *, by: Person, at: datetime) -> None:
    thread.resolved_at, thread.resolved_by, thread.updated_at = at, by, at
    thread.save(update_fields=("resolved_at", "resolved_by", "updated_at"))


def _decide(comment: Comment, outcome: Comment.Outcome, *, by: Person) -> None:
    comment.outcome, comment.decided_by, comment.decided_at = outcome, by, timezone.now()
    comment.save(update_fields=("outcome", "decided_by", "decided_at"))


def _tell(kind: str, integration: Integration, thread: Thread, comment: Comment | None, *, by: Person) -> None:
    data: dict[str, Any] = {"thread": thread.pk, "path": thread.path}
    if comment is not None:
        data |= {"comment": comment.pk, "text": comment.text[:500]}
        if comment.proposes:
            data["proposal"] = documents.to_canonical_bytes(comment.proposal).decode()[:500]
    events.record(kind, by=by, integration=integration, subject=subject(thread.revision), data=data)
