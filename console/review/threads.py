"""Comments on the newest version, in *Design* and in its review. A script gets only the comments of one block back."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.template.loader import render_to_string
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.document import page, rendering, typed_values
from console.document.nodes import Node
from console.document.pasting import to_control_text
from console.document.version_sheet import VersionSheet
from console.document.wording import format_value
from console.forms.numbers import parse_number
from console.integration import discussion, subject
from console.requests import PageRequest
from console.templatetags.signing import render_own_points
from registry.design.quantities.plurals import format_count
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.models import Comment, Revision, Thread
from registry.services.review import pending, proposals, threads, viewed
from registry.support.errors import Conflict, DomainError, Invalid


def _load_sheet(request: PageRequest, slug: str) -> VersionSheet:
    sheet = page.load_newest(request, slug)
    sheet.page = "design" if request.POST.get("page", request.GET.get("page")) == "design" else "review"
    return sheet


@require_safe
def ask(request: PageRequest, slug: str) -> HttpResponse:
    """Show the form for a comment on the value or block in `?on=`."""
    sheet = _load_sheet(request, slug)
    context = _build_form_context(sheet, request.GET.get("on", ""))
    if request.htmx:
        return JsonResponse({"form": render_to_string("console/document/comment_form.html", context, request)})
    return render(request, "console/document/comment_page.html", context)


def _build_form_context(sheet: VersionSheet, path: str) -> dict[str, Any]:
    node = sheet.root.find_nearest(path)
    subjects = {node.pointer: discussion.name_subject(sheet, node.pointer)}
    if node.parent:
        values = [child for child in node.find_block().walk_block() if child.is_value]
        subjects |= {child.pointer: child.label_in_block for child in values}
    current = ""
    if node.is_value:
        is_chosen = node.spec.kind in ("choice", "yesno")
        current = format_value(node, sheet.names) if is_chosen else sheet.names.write(node)
    return {
        "sheet": sheet,
        "integration": sheet.integration,
        "node": node,
        "subjects": subjects,
        "current": current,
        "typed": sheet.request.POST,
    }


@require_POST
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start a thread, with a comment, a suggested value, or both."""
    sheet = _load_sheet(request, slug)
    revision, path, text = sheet.version.revision, request.POST.get("path", ""), request.POST.get("text", "")
    try:
        suggestion = _read_suggestion(sheet, path)
        if "later" in request.POST:
            pending.add(revision, path=path, text=text, proposal=suggestion, by=sheet.user)
            return _respond(sheet, path)
        new_thread = threads.open_thread(revision, path=path, text=text, proposal=suggestion, by=sheet.user)
    except DomainError as error:
        return _refuse(sheet, error, path)
    return _respond(sheet, path, f"thread-{new_thread.pk}")


def _read_suggestion(sheet: VersionSheet, path: str) -> Any:
    """The control begins with the current value. Changing it suggests another, and emptying it suggests none."""
    post = sheet.request.POST
    typed = post.get("value", "").strip()
    if typed == post.get("current", "").strip() and "propose" not in post:
        return threads.MISSING
    node = Node.from_record(sheet.record).find_nearest(path)
    if not node.is_value or node.pointer != path:
        raise Conflict("A suggestion has to be about one value.", "Choose it under About, or only comment.")
    if node.spec.kind in ("choice", "yesno"):
        typed = to_control_text(node.spec, typed) or typed
    typed_values.read_text(node, typed, sheet.names)
    if node.problem:
        raise Invalid([Problem("suggested value", node.problem.message, node.problem.fix)])
    return None if node.stored == () else documents.dump(node.stored)


@require_POST
def thread(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Reply to a thread or resolve it."""
    target = get_object_or_404(Thread.objects.select_related("revision"), pk=key, revision__integration__slug=slug)
    sheet, text = _load_sheet(request, slug), request.POST.get("text", "")
    try:
        if "resolve" in request.POST:
            threads.resolve(target, by=sheet.user, text=text)
        elif "later" in request.POST:
            pending.add(target.revision, thread=target, text=text, by=sheet.user)
        else:
            threads.reply(target, text=text, by=sheet.user)
    except DomainError as error:
        return _refuse(sheet, error, target.path, reply_to=target)
    return _respond(sheet, target.path, f"thread-{target.pk}")


def _respond(sheet: VersionSheet, path: str, anchor: str = "") -> HttpResponse:
    block = sheet.root.find_nearest(path).find_block()
    if not sheet.request.htmx:
        return _go_back(sheet, anchor or f"block-{block.address}")
    answer = {
        "threads": rendering.render_threads(sheet, block),
        "open_points": render_to_string("console/document/open_points.html", sheet.page_context | {"sheet": sheet}),
        "own_points": render_own_points(sheet.version.revision.pk, sheet.user),
        "anchor": anchor,
    }
    return JsonResponse(answer)


def _go_back(sheet: VersionSheet, anchor: str = "") -> HttpResponse:
    return redirect(reverse(sheet.page, args=[sheet.integration.slug], fragment=anchor or None))


def _refuse(sheet: VersionSheet, error: DomainError, path: str, reply_to: Thread | None = None) -> HttpResponse:
    message = discussion.describe_error(error)
    if sheet.request.htmx:
        return JsonResponse({"message": message}, status=400)
    context = _build_form_context(sheet, path) | {"problem": message, "reply_to": reply_to}
    return render(sheet.request, "console/document/comment_page.html", context, status=400)


@require_POST
def comments(request: PageRequest, slug: str) -> HttpResponse:
    """Send the collected comments, or delete one of them."""
    sheet = _load_sheet(request, slug)
    try:
        if key := request.POST.get("remove", ""):
            pending.remove(parse_number(key) or 0, by=sheet.user)
        elif count := pending.send(sheet.version.revision, by=sheet.user):
            messages.success(request, f"{format_count(count, 'comment')} sent.")
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(sheet)


@require_POST
def mark_viewed(request: PageRequest, slug: str) -> HttpResponse:
    """Mark a section of the open review as viewed or not viewed."""
    integration = subject.find(slug)
    key = request.POST.get("review", "")
    matching_reviews = integration.reviews.filter(pk=parse_number(key) or 0)
    section = request.POST.get("section", "")
    viewed.mark(
        get_object_or_404(matching_reviews), section, is_viewed=request.POST.get("viewed") == "1", by=get_user(request)
    )
    return redirect(f"{reverse('review', args=[slug])}#{section}")


@require_POST
def proposal(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Apply or decline a suggested value."""
    queryset = Comment.objects.select_related("thread", "by")
    comment = get_object_or_404(queryset, pk=key, thread__revision__integration__slug=slug)
    sheet = _load_sheet(request, slug)
    try:
        if "decline" in request.POST:
            proposals.decline(comment, by=sheet.user)
            messages.info(request, f"Declined. {comment.by.name} is notified.")
        elif proposals.accept(comment, by=sheet.user):
            messages.success(request, "Applied. A new round has started. Unaffected signatures can be carried over.")
        elif sheet.version.state == Revision.State.IN_REVIEW:
            messages.info(request, "Applied. The version is a draft again: check it, then submit it.")
            return redirect("design", slug)
        else:
            return redirect(f"{sheet.url}#thread-{comment.thread_id}")
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
    return _go_back(sheet)
