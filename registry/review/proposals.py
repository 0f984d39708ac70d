"""Accepts or declines a value that a comment proposes."""

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.authoring.revisions import parse, replace
from registry.design import secret_text
from registry.design.record import documents, pointers
from registry.design.record.field_names import spell_path
from registry.design.record.findings import InvalidRecord
from registry.design.writing import deriving, safe_to_repeat
from registry.models import Comment, Integration, Person, Review, Revision, Thread
from registry.review import pending, reviews, threads
from registry.support.errors import Conflict, Invalid


@transaction.atomic
def decline(comment: Comment, *, by: Person) -> Comment:
    """Decline a suggested value. The thread stays open until it is resolved."""
    integration, thread, proposal = _lock_proposal(comment, by)
    _decide(proposal, Comment.Outcome.DECLINED, by=by)
    threads.record_event("proposal.declined", integration, thread, proposal, by=by)
    return proposal


@transaction.atomic
def accept(comment: Comment, *, by: Person, seen_hash: str = "") -> Review | None:
    """Apply a suggested value to the record. Under review this starts a new round; returns None if the version became a
    draft.

    That happens if the new text has errors, or warnings without a justification.
    `seen_hash` is that of the value that the page showed, so that nobody replaces what they haven't seen.
    """
    integration, thread, proposal = _lock_proposal(comment, by)
    if secret_text.MASK in str(proposal.proposal):
        raise Conflict("A key or password was masked in this suggestion.", "Decline it, and use a placeholder instead.")
    revision = thread.revision
    try:
        path = threads.require_subject(revision, thread)
        record = documents.end_answers(safe_to_repeat.apply_suggestion(revision.record, path, proposal.proposal))
    except Invalid:
        raise Conflict("The record no longer has this field.", "Decline the proposal, or edit the draft.") from None
    except InvalidRecord as error:
        raise Invalid(error.problems) from None
    if seen_hash and seen_hash != documents.hash_plain(documents.dump(pointers.resolve(revision.record, path))):
        raise Conflict("Nothing was applied, because this value has changed meanwhile.", "Read it, then apply again.")
    record = parse(documents.dump(deriving.derive(revision.record, record)))
    open_round = Review.objects.open().filter(revision=revision).first()
    if open_round is not None:
        # Before the thread is resolved, because a reply would reopen it.
        pending.send(revision, by=by)
    _decide(proposal, Comment.Outcome.TAKEN, by=by)
    threads.mark_resolved(thread, by=by, at=timezone.now())
    threads.record_event("proposal.taken", integration, thread, proposal, by=by)
    reason = f"Accepted the value {proposal.by.name} proposed for {spell_path(path)}"
    if open_round is None:
        replace(integration, revision, record, by=by)
        return None
    return reviews.revise(open_round, record, by=by, reason=reason)


def _lock_proposal(comment: Comment, by: Person) -> tuple[Integration, Thread, Comment]:
    integration, thread = threads.lock_thread(comment.thread)
    proposal = Comment.objects.select_for_update(no_key=True, of=("self",)).select_related("by").get(pk=comment.pk)
    permissions.require_proposal_answerer(by, integration)
    if not proposal.proposes or proposal.outcome or proposal.versions.filter(text="").exists():
        raise Conflict("There is no open proposal here.", "Read the thread again.")
    if thread.revision.state not in (Revision.State.DRAFT, Revision.State.IN_REVIEW):
        raise Conflict(f"Version {thread.revision.version} is approved and can't be changed.", "Start a new draft.")
    proposal.thread = thread
    return integration, thread, proposal


def _decide(comment: Comment, outcome: Comment.Outcome, *, by: Person) -> None:
    comment.outcome = outcome
    comment.decided_by = by
    comment.decided_at = timezone.now()
    comment.save(update_fields=("outcome", "decided_by", "decided_at"))
