"""Comment threads on the versions of a design record."""

from datetime import datetime
from typing import Any

from django.db.models import Prefetch, QuerySet
from django.shortcuts import get_object_or_404
from pydantic import Field
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import get_person
from api.endpoints import Endpoint, build_json_response, get_revision
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.shapes import Page, Shape, Text
from registry.access import permissions
from registry.models import Comment, Thread, paginate
from registry.review import comment_versions, threads

STATES = ("open", "resolved")
PROBLEMS = ("not-found", "conflict")


class NewComment(Shape):
    """A comment, a proposed value, or both."""

    text: Text = ""
    """The comment."""
    proposal: Any = None
    """The value proposed for the thread's field. Null proposes to clear it. Leave it out to propose nothing."""

    def get_proposal(self) -> Any:
        return self.proposal if "proposal" in self.model_fields_set else threads.MISSING


class NewThread(NewComment):
    """The first comment on a field or section."""

    path: Text = Field(default="", examples=["contracts[payments-api].policy.retry.max_retries"])
    """The field or section. Empty for the whole record."""


class ThreadComment(Shape):
    """A comment in a thread."""

    id: int
    """The number of the comment."""
    by: str
    """The name of its writer."""
    at: datetime
    """When it was written."""
    text: str
    """The comment."""
    proposes: bool
    """Whether it proposes a value."""
    proposal: Any
    """The proposed value."""
    outcome: str
    """`taken` or `declined`, once an architect has decided about the proposal. Otherwise empty."""
    changed_at: datetime | None
    """When its writer last edited or deleted it."""
    deleted: bool
    """Whether its writer deleted it. It then has no text and no proposal."""


class CommentChange(Shape):
    """A new text for a comment."""

    text: Text
    """The comment."""


class CommentThread(Shape):
    """The comments on one place of a version."""

    id: int
    """The number in its URL."""
    path: str
    """The field or section. Empty for the whole record."""
    resolved_at: datetime | None
    """When it was resolved. Null while it is open."""
    resolved_by: str | None
    """The name of the user who resolved it."""
    comments: list[ThreadComment]
    """The comments, the oldest first."""


class ThreadPage(Page):
    """A page of threads."""

    items: list[CommentThread]
    """The threads, the oldest first."""


class ThreadList(Endpoint):
    @describe(
        ThreadPage,
        "not-found",
        "invalid",
        parameters=(query_parameter("state", "Default: all.", STATES), *PAGING_PARAMETERS),
        operation_id="list_threads",
    )
    def get(self, request: Request, slug: str, version: str) -> ThreadPage:
        """List the threads of a version with their comments, from all rounds of its review."""
        params = query_params.parse(request, {"state": STATES, **query_params.PAGING})
        cursor, size = query_params.pop_paging(params)
        rows = _select_threads(slug).filter(revision=get_revision(slug, version))
        if params["state"]:
            rows = rows.filter(resolved_at__isnull=params["state"] == "open")
        page = paginate(rows, order="id", cursor=cursor, size=size)
        return ThreadPage(**query_params.serialize_page(request, page, _serialize_thread))

    @describe(CommentThread, *PROBLEMS, status=201, request=NewThread, operation_id="open_thread")
    def post(self, request: Request, slug: str, version: str) -> Response:
        """Comment on a draft, or on a version in review."""
        by = get_person(request)
        revision = get_revision(slug, version)
        permissions.require_commenter(by)
        body = bodies.parse_body(request, NewThread)
        thread = threads.open_thread(revision, path=body.path, text=body.text, proposal=body.get_proposal(), by=by)
        return build_json_response(_serialize_thread(_get_thread(slug, thread.pk)), status=201)


class Reply(Endpoint):
    @describe(CommentThread, *PROBLEMS, status=201, request=NewComment, operation_id="reply_in_thread")
    def post(self, request: Request, slug: str, key: int) -> Response:
        """Add a comment to a thread. A resolved thread is opened again."""
        by = get_person(request)
        thread = _get_thread(slug, key)
        permissions.require_commenter(by)
        body = bodies.parse_body(request, NewComment)
        threads.reply(thread, text=body.text, proposal=body.get_proposal(), by=by)
        return build_json_response(_serialize_thread(_get_thread(slug, key)), status=201)


class Resolve(Endpoint):
    @describe(CommentThread, "not-found", "conflict", operation_id="resolve_thread")
    def post(self, request: Request, slug: str, key: int) -> CommentThread:
        """Resolve a thread, as the user who opened it or as an approver who is not an author."""
        threads.resolve(_get_thread(slug, key), by=get_person(request))
        return _serialize_thread(_get_thread(slug, key))


class OwnComment(Endpoint):
    @describe(CommentThread, *PROBLEMS, request=CommentChange, operation_id="edit_comment")
    def patch(self, request: Request, slug: str, key: int) -> CommentThread:
        """Edit your own comment. Only auditors can still read the earlier text."""
        comment, by = _get_comment(slug, key), get_person(request)
        comment_versions.require_writer(comment, by)
        comment_versions.edit(comment, text=bodies.parse_body(request, CommentChange).text, by=by)
        return _serialize_thread(_get_thread(slug, comment.thread_id))

    @describe(CommentThread, *PROBLEMS, operation_id="delete_comment")
    def delete(self, request: Request, slug: str, key: int) -> CommentThread:
        """Delete your own comment. This doesn't resolve its thread."""
        comment = _get_comment(slug, key)
        comment_versions.delete(comment, by=get_person(request))
        return _serialize_thread(_get_thread(slug, comment.thread_id))


def _get_comment(slug: str, key: int) -> Comment:
    return get_object_or_404(Comment, pk=key, thread__revision__integration__slug=slug)


def _select_threads(slug: str) -> QuerySet[Thread]:
    comments = Prefetch("comments", Comment.objects.with_changes().select_related("by"))
    rows = Thread.objects.filter(revision__integration__slug=slug)
    return rows.select_related("resolved_by").prefetch_related(comments)


def _get_thread(slug: str, key: int) -> Thread:
    return get_object_or_404(_select_threads(slug), pk=key)


def _serialize_thread(thread: Thread) -> CommentThread:
    return CommentThread.from_attributes(
        thread,
        resolved_by=thread.resolved_by.name if thread.resolved_by else None,
        comments=[_serialize_comment(comment) for comment in thread.comments.all()],
    )


def _serialize_comment(comment: Comment) -> ThreadComment:
    proposes = comment.proposes and not comment.is_deleted
    return ThreadComment.from_attributes(
        comment,
        by=comment.by.name,
        text=comment.current_text,
        deleted=comment.is_deleted,
        proposes=proposes,
        proposal=comment.proposal if proposes else None,
    )
