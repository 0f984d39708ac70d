"""Comments on the newest version, in *Design* and in its review. A script gets only the comments of one block back."""

from collections.abc import Callable
from functools import wraps
from typing import Any

from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.template.loader import render_to_string
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.document import page
from console.document.version_view import VersionView
from console.forms.action_forms import ActionForm, FlagField, NumberField, TextField
from console.forms.form_pages import FormData
from console.integration import discussion, subject
from console.requests import PageRequest, View
from console.templatetags.signing import render_own_points
from registry.design.phrases import format_count
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.document import safety
from registry.document.blocks.listing import build_tree
from registry.document.fields import shown_units
from registry.document.inputs import typed_values
from registry.document.inputs.cells import to_control_text
from registry.document.wording import format_value
from registry.models import Comment, Person, Revision, Thread
from registry.review import pending, proposals, threads, viewed
from registry.support.errors import Conflict, DomainError, Invalid


class PageForm(ActionForm):
    page = TextField()


class CommentForm(ActionForm):
    path = TextField()
    text = TextField()
    value = TextField(default=None)
    current = TextField(default=None)
    propose = FlagField()


class ReplyForm(ActionForm):
    text = TextField()


class SuggestionForm(ActionForm):
    seen = TextField()


class RemovalForm(ActionForm):
    remove = NumberField(default=0)


class ViewedForm(ActionForm):
    review = NumberField(default=0)
    section = TextField()
    viewed = TextField()


def _load_view(request: PageRequest, slug: str) -> VersionView:
    view = page.load_newest(request, slug)
    origin = PageForm.read(request)["page"] or request.GET.get("page")
    view.page = "design" if origin == "design" else "review"
    return view


def _find_pointer(view: VersionView, subject_path: str) -> str:
    """Convert a place, as pages send it, to a pointer.

    Anything else is returned unchanged: the pointer in a link, or a deleted place, which is refused later.
    """
    node = view.root.find_by_id(subject_path)
    return node.pointer if node else subject_path


def _read_comment(view: VersionView) -> FormData:
    typed = CommentForm.read(view.request)
    return typed | {"path": _find_pointer(view, typed["path"])}


@require_safe
def ask(request: PageRequest, slug: str) -> HttpResponse:
    """Show the form for a comment on the value or block in `?on=`."""
    view = _load_view(request, slug)
    context = _build_form_context(view, _find_pointer(view, request.GET.get("on", "")))
    if request.htmx:
        return JsonResponse({"form": render_to_string("console/document/comment_form.html", context, request)})
    return render(request, "console/document/comment_page.html", context)


def _build_form_context(view: VersionView, path: str) -> dict[str, Any]:
    node = view.root.find_nearest(path)
    subjects = {node.id: discussion.name_subject(view, node.pointer)}
    if node.parent:
        values = [child for child in node.find_block().walk_block() if child.is_value]
        subjects |= {child.id: child.label_in_block for child in values}
    current = ""
    if node.is_value:
        is_chosen = node.spec.kind in ("choice", "yesno")
        current = format_value(node, view.names) if is_chosen else view.names.write(node)
    return {
        "view": view,
        "integration": view.integration,
        "node": node,
        "subjects": subjects,
        "current": current,
        "unit": shown_units.find_unit(node.spec, current),
        "typed": {name: text for name, text in CommentForm.read(view.request).items() if text is not None},
    }


@require_POST
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start a thread, with a comment, a suggested value, or both."""
    view = _load_view(request, slug)
    typed = _read_comment(view)
    revision, path = view.version.revision, typed["path"]
    try:
        suggestion = _read_suggestion(view, typed)
        new_thread = threads.open_thread(revision, path=path, text=typed["text"], proposal=suggestion, by=view.user)
    except DomainError as error:
        return _refuse(view, error, path)
    return _respond(view, path, f"thread-{new_thread.pk}")


@require_POST
def begin_later(request: PageRequest, slug: str) -> HttpResponse:
    """Collect the comment, to send it with the others."""
    view = _load_view(request, slug)
    typed = _read_comment(view)
    revision, path = view.version.revision, typed["path"]
    try:
        pending.add(revision, path=path, text=typed["text"], proposal=_read_suggestion(view, typed), by=view.user)
    except DomainError as error:
        return _refuse(view, error, path)
    return _respond(view, path)


def _read_suggestion(view: VersionView, comment: FormData) -> Any:
    """Return the suggested value, or `threads.MISSING` if the comment suggests nothing.

    The control begins with the current value. Changing it suggests another, and emptying it suggests to clear it.
    """
    path, typed = comment["path"], (comment["value"] or "").strip()
    if typed == (comment["current"] or "").strip() and not comment["propose"]:
        return threads.MISSING
    node = build_tree(view.record).find_nearest(path)
    if not node.is_value or node.pointer != path:
        raise Conflict("A suggestion has to be about one value.", "Choose it under About, or only comment.")
    if node.spec.kind in ("choice", "yesno"):
        typed = to_control_text(node.spec, typed) or typed
    if (unit := shown_units.find_unit(node.spec, comment["current"] or "")) != node.spec.unit:
        typed = shown_units.add_unit(typed, unit)
    typed_values.read_text(node, typed, view.names)
    if node.problem:
        raise Invalid([Problem("suggested value", node.problem.message, node.problem.fix)])
    if safety.is_reasoned_yes(node, typed):
        return typed
    return None if node.stored == () else documents.dump(node.stored)


def _thread_action(action: Callable[[Thread, str, Person], None]) -> View:
    """Give an action the thread and the typed text, and answer with the comments of its block."""

    @require_POST
    @wraps(action)
    def view(request: PageRequest, slug: str, key: int) -> HttpResponse:
        thread = get_object_or_404(Thread.objects.select_related("revision"), pk=key, revision__integration__slug=slug)
        view = _load_view(request, slug)
        path, _ = discussion.locate_subject(view.version.revision, view, thread)
        try:
            action(thread, ReplyForm.read(request)["text"], view.user)
        except DomainError as error:
            return _refuse(view, error, path, reply_to=thread)
        return _respond(view, path, f"thread-{thread.pk}")

    return view


@_thread_action
def reply(thread: Thread, text: str, by: Person) -> None:
    threads.reply(thread, text=text, by=by)


@_thread_action
def reply_later(thread: Thread, text: str, by: Person) -> None:
    pending.add(thread.revision, thread=thread, text=text, by=by)


@_thread_action
def resolve(thread: Thread, text: str, by: Person) -> None:
    threads.resolve(thread, text=text, by=by)


def _respond(view: VersionView, path: str, anchor: str = "") -> HttpResponse:
    block = view.root.find_nearest(path).find_block()
    if not view.request.htmx:
        return _go_back(view, anchor or f"block-{block.address}")
    answer = {
        "threads": view.render_threads(block),
        "open_points": render_to_string("console/document/open_points.html", view.page_context | {"view": view}),
        "own_points": render_own_points(view.version.revision.pk, view.user),
        "anchor": anchor,
    }
    return JsonResponse(answer)


def _go_back(view: VersionView, anchor: str = "") -> HttpResponse:
    return redirect(reverse(view.page, args=[view.integration.slug], fragment=anchor or None))


def _refuse(view: VersionView, error: DomainError, path: str, reply_to: Thread | None = None) -> HttpResponse:
    message = discussion.describe_error(error)
    if view.request.htmx:
        return JsonResponse({"message": message}, status=400)
    context = _build_form_context(view, path) | {"problem": message, "reply_to": reply_to}
    return render(view.request, "console/document/comment_page.html", context, status=400)


@require_POST
def send_collected(request: PageRequest, slug: str) -> HttpResponse:
    view = _load_view(request, slug)
    try:
        if count := pending.send(view.version.revision, by=view.user):
            messages.success(request, f"{format_count(count, 'comment')} sent.")
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(view)


@require_POST
def delete_collected(request: PageRequest, slug: str) -> HttpResponse:
    view = _load_view(request, slug)
    try:
        pending.remove(RemovalForm.read(request)["remove"], by=view.user)
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(view)


@require_POST
def mark_viewed(request: PageRequest, slug: str) -> HttpResponse:
    """Mark a section of the open review as viewed or not viewed."""
    typed = ViewedForm.read(request)
    review = get_object_or_404(subject.find(slug).reviews, pk=typed["review"])
    section = typed["section"]
    viewed.mark(review, section, is_viewed=typed["viewed"] == "1", by=get_user(request))
    return redirect(f"{reverse('review', args=[slug])}#{section}")


@require_POST
def decline_suggestion(request: PageRequest, slug: str, key: int) -> HttpResponse:
    comment, view = _get_comment(slug, key), _load_view(request, slug)
    try:
        proposals.decline(comment, by=view.user)
        messages.info(request, f"Declined. {comment.by.name} is notified.")
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(view)


@require_POST
def apply_suggestion(request: PageRequest, slug: str, key: int) -> HttpResponse:
    comment, view = _get_comment(slug, key), _load_view(request, slug)
    try:
        if proposals.accept(comment, by=view.user, seen_hash=SuggestionForm.read(request)["seen"]):
            messages.success(request, "Applied, and submitted again. Unaffected signatures can be carried over.")
        elif view.version.state == Revision.State.IN_REVIEW:
            messages.info(request, "Applied. The version is a draft again: check it, then submit it.")
            return redirect("design", slug)
        else:
            return redirect(f"{view.url}#thread-{comment.thread_id}")
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(view)


def _get_comment(slug: str, key: int) -> Comment:
    queryset = Comment.objects.select_related("thread", "by")
    return get_object_or_404(queryset, pk=key, thread__revision__integration__slug=slug)
