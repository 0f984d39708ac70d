"""Comments on a revision: starting and resolving threads, and accepting proposed values. All forms are on the review
page.
"""

from collections.abc import Callable

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from console import discussion, subject
from console.current_user import get_user
from console.numbers import parse_number
from console.requests import PageRequest
from console.review.review import render_with_error
from registry.design.quantities.plurals import format_count
from registry.models import Comment, Thread
from registry.services.review import pending, proposals, threads, viewed
from registry.support.errors import DomainError


@require_POST
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start a thread on the newest revision, with a comment, a proposed value, or both."""
    integration = subject.find(slug)
    revision = integration.current
    assert revision is not None
    revision.integration = integration
    path = request.POST.get("path", "")
    text = request.POST.get("text", "")
    value = threads.MISSING
    typed = request.POST.get("value", "")
    if "propose" in request.POST or typed.strip():
        value = discussion.parse_proposal(revision.record, path, typed)
        if value is threads.MISSING:
            return render_with_error(
                request, slug, "Values can only be proposed for a single field. Choose one, or only comment."
            )
    by = get_user(request)
    try:
        if "later" in request.POST:
            pending.add(revision, path=path, text=text, proposal=value, by=by)
            return redirect(f"{reverse('review', args=[slug])}#{path.partition('.')[0].partition('[')[0]}")
        thread = threads.open_thread(revision, path=path, text=text, proposal=value, by=by)
    except DomainError as error:
        return render_with_error(request, slug, discussion.describe_error(error))
    return redirect(f"{reverse('review', args=[slug])}#thread-{thread.pk}")


@require_POST
def comments(request: PageRequest, slug: str) -> HttpResponse:
    """Send the collected comments, or delete one of them."""
    integration = subject.find(slug)
    by = get_user(request)
    revision = integration.current
    assert revision is not None
    revision.integration = integration
    key = request.POST.get("remove", "")
    if key:
        pending.remove(parse_number(key) or 0, by=by)
        return redirect("review", slug)
    try:
        count = pending.send(revision, by=by)
    except DomainError as error:
        return render_with_error(request, slug, discussion.describe_error(error))
    if count:
        messages.success(request, f"{format_count(count, 'comment')} sent.")
    return redirect("review", slug)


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
def thread(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Reply to a thread or resolve it."""
    target = get_object_or_404(Thread.objects.select_related("revision"), pk=key, revision__integration__slug=slug)
    by = get_user(request)
    try:
        if "resolve" in request.POST:
            threads.resolve(target, by=by, text=request.POST.get("text", ""))
        elif "later" in request.POST:
            pending.add(target.revision, thread=target, text=request.POST.get("text", ""), by=by)
        else:
            threads.reply(target, text=request.POST.get("text", ""), by=by)
    except DomainError as error:
        return render_with_error(request, slug, discussion.describe_error(error), thread=target.pk)
    return redirect(f"{reverse('review', args=[slug])}#thread-{target.pk}")


@require_POST
def proposal(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Accept or decline a proposed value."""
    queryset = Comment.objects.select_related("thread", "by")
    comment = get_object_or_404(queryset, pk=key, thread__revision__integration__slug=slug)
    decide: Callable[..., object] = proposals.decline if "decline" in request.POST else proposals.accept
    try:
        new_round = decide(comment, by=get_user(request))
    except DomainError as error:
        return render_with_error(request, slug, discussion.describe_error(error), thread=comment.thread_id)
    if decide is proposals.decline:
        messages.info(request, f"Declined. {comment.by.name} is notified.")
    elif new_round is None:
        messages.info(request, "Accepted. The version is a draft again: check it, then submit it.")
        return redirect("submit", slug)
    else:
        messages.success(
            request, "Accepted. A new review round has started. Unaffected signatures can be carried over."
        )
    return redirect("review", slug)
