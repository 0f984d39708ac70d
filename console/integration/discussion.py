"""The comments on a version, in the document's words.

A thread's subject is the value or block that it is about. A suggestion is a value that a comment proposes for it.
"""

import html
import re
from dataclasses import dataclass
from typing import Any

from django.db.models import Prefetch
from django.utils.html import escape
from django.utils.safestring import SafeString

from console.document.notes import note_html
from registry.access import permissions
from registry.design.record import addresses, documents
from registry.design.record.field_names import spell_path
from registry.design.record.findings import InvalidRecord
from registry.document.compared_nodes import ComparedNode
from registry.document.comparing import marking
from registry.document.comparing.change_list import name_place
from registry.document.document_view import DocumentView
from registry.document.wording import format_value
from registry.models import Comment, PendingComment, Person, Revision, Thread, Visit
from registry.support.errors import DomainError
from registry.support.shortening import shorten
from registry.support.value_text import as_text

MAX_THREADS = 200


@dataclass(frozen=True, slots=True)
class CommentDisplay:
    comment: Comment
    suggestion: SafeString
    is_new: bool
    is_own: bool


@dataclass(frozen=True, slots=True)
class ThreadDisplay:
    """A thread as it is shown to one user."""

    thread: Thread
    pointer: str
    """Where its subject is now, or the list from which it was deleted."""
    label: str
    comments: tuple[CommentDisplay, ...]
    is_own: bool
    may_resolve: bool
    has_changed: bool
    """Whether its subject has another value than when the thread was opened."""
    value_hash: str
    """The hash of the value that a suggestion in this thread would replace."""

    @property
    def is_new(self) -> bool:
        """Whether the thread has comments since this user's last visit."""
        return any(comment.is_new for comment in self.comments)

    @property
    def first_text(self) -> str:
        """The first comment without its Markdown."""
        comment = self.comments[0].comment
        if comment.is_deleted:
            return "(deleted)"
        if not comment.is_markdown:
            return comment.current_text
        return html.unescape(re.sub("<[^>]*>", "", note_html(comment.current_text, ())))

    @property
    def outcome(self) -> str:
        """The thread's status as a label, such as "Applied" or "Resolved"."""
        decisions = [display.comment.outcome for display in self.comments if display.comment.outcome]
        if decisions:
            return "Applied" if decisions[-1] == Comment.Outcome.TAKEN else "Declined"
        if self.thread.is_resolved:
            return "Resolved"
        if self.has_changed:
            return "Changed since"
        return "No answer yet" if self.comments[-1].comment.by_id == self.thread.opened_by_id else "Answered"


@dataclass(frozen=True, slots=True)
class PendingDisplay:
    """A comment that its author has not sent yet."""

    comment: PendingComment
    pointer: str
    label: str
    suggestion: SafeString


def list_threads(
    revision: Revision, view: DocumentView, *, by: Person, since: Visit | None = None
) -> list[ThreadDisplay]:
    """Return the threads of a revision, open ones first, then by age with the oldest first."""
    comments = Prefetch("comments", Comment.objects.with_changes().select_related("by", "decided_by"))
    queryset = Thread.objects.filter(revision=revision).select_related("opened_by", "resolved_by")
    # PostgreSQL sorts missing times first in a descending order.
    threads = list(
        shorten(
            queryset.prefetch_related(comments).order_by("-resolved_at", "opened_at", "id"), MAX_THREADS, "comments"
        )
    )
    may_resolve_all = bool(threads) and _may_resolve_all(revision, by)
    displays = []
    for thread in threads:
        pointer, label = locate_subject(revision, view, thread)
        comment_displays = tuple(
            CommentDisplay(
                comment, _mark_suggestion(view, pointer, comment), _is_new(comment, by, since), comment.by_id == by.pk
            )
            for comment in thread.comments.all()
        )
        is_own = thread.opened_by_id == by.pk
        may_resolve = is_own or may_resolve_all
        has_changed = _has_changed(view, thread, pointer)
        value_hash = ""
        if any(display.comment.proposes for display in comment_displays):
            value_hash = documents.hash_plain(documents.dump(view.root.find_nearest(pointer).stored))
        displays.append(
            ThreadDisplay(thread, pointer, label, comment_displays, is_own, may_resolve, has_changed, value_hash)
        )
    return displays


def list_pending(revision: Revision, view: DocumentView, *, by: Person) -> list[PendingDisplay]:
    """Return this user's unsent comments in order."""
    displays = []
    for comment in PendingComment.objects.filter(person=by, revision=revision):
        pointer, label = locate_subject(revision, view, comment)
        displays.append(PendingDisplay(comment, pointer, label, _mark_suggestion(view, pointer, comment)))
    return displays


def locate_subject(revision: Revision, view: DocumentView, comment: Thread | PendingComment) -> tuple[str, str]:
    """Return the pointer and the name of what a comment is about. An earlier round has the names of its time."""
    if view.identities is None:
        return comment.path, name_subject(view, comment.path)
    pointer = revision.find_pointer(comment.place, comment.path)
    if pointer is not None:
        return pointer, name_subject(view, pointer)
    return view.root.find_nearest_by_id(comment.place).pointer, f"{spell_path(comment.path)} (deleted)"


def _has_changed(view: DocumentView, thread: Thread, pointer: str) -> bool:
    if not thread.path or view.changed_at is None or thread.opened_at >= view.changed_at:
        return False
    node = view.root.find_nearest(pointer)
    if not thread.value_hash:
        return bool(node.change)
    return documents.hash_plain(documents.dump(node.stored)) != thread.value_hash


def name_subject(view: DocumentView, path: str) -> str:
    node = view.root.find_nearest(path)
    return name_place(node, view) if node.pointer == path else spell_path(path)


def _mark_suggestion(view: DocumentView, path: str, comment: Comment | PendingComment) -> SafeString:
    """Show a suggested value as the change that it would make."""
    if not comment.proposes:
        return SafeString()
    node = ComparedNode.from_records(view.record, view.record).find(path)
    if node is None or not node.is_value:
        return marking.mark_texts("", as_text(comment.proposal))
    try:
        suggested: Any = addresses.parse_at(node.address, comment.proposal)
    except InvalidRecord:
        return marking.mark_texts("", as_text(comment.proposal))
    if suggested == node.stored:
        return escape(format_value(node, view.names) or "no value")
    node.stored = suggested
    return marking.mark_change(node, view)


def describe_error(error: DomainError, subject: str = "comment") -> str:
    problems = getattr(error, "problems", ())
    sentences = [f"The {problem.path or subject} {problem.message}. {problem.fix}" for problem in problems]
    return " ".join(sentences) or f"{error.message} {error.fix}"


def _is_new(comment: Comment, by: Person, since: Visit | None) -> bool:
    return since is not None and comment.by_id != by.pk and comment.at > since.at


def _may_resolve_all(revision: Revision, by: Person) -> bool:
    """Return whether the user is an approver who hasn't edited the record since its last approval."""
    contributions = permissions.select_contributions_since_approval(revision.integration).filter(person=by)
    return permissions.may_release(by) and not contributions.exists()
