"""Comments on a revision: starting and resolving threads, and accepting proposed values. All forms are on the review
page.
"""

from collections.abc import Callable

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from console import subject
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from console.review import discussion
from console.review.review import refused_page
from registry.errors import DomainError
from registry.models import Comment, Thread
from registry.quantities.plurals import format_count
from registry.services.review import pending, threads, viewed


@require_POST
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start a thread on the newest revision, with a comment, a proposed value, or both."""
    integration = subject.find(slug)
    revision = integration.current
    assert revision is not None
    revision.integration = integration
    path, text = request.POST.get("path", ""), request.POST.get("text", "")
    value = threads.MISSING
    typed = request.POST.get("value", "")
    if "propose" in request.POST or typed.strip():
        value = discussion.proposal(revision.record, path, typed)
        if value is threads.MISSING:
            return refused_page(
                request, slug, "Values can only be proposed for a single field. Choose one, or only comment."
            )
    by = signed_in(request)
    try:
        if "later" in request.POST:
            pending.add(revision, path=path, text=text, proposal=value, by=by)
            return redirect(f"{reverse('review', args=[slug])}#{path.partition('.')[0].partition('[')[0]}")
        thread = threads.open_thread(revision, path=path, text=text, proposal=value, by=by)
    except DomainError as refused:
        return refused_page(request, slug, _words(refused))
    return redirect(f"{reverse('review', args=[slug])}#thread-{thread.pk}")


@require_POST
def comments(request: PageRequest, slug: str) -> HttpResponse:
    """Send the collected comments, or delete one of them."""
    integration, by = subject.find(slug), signed_in(request)
    revision = integration.current
    assert revision is not None
    revision.integration = integration
    key = request.POST.get("remove", "")
    if key:
        pending.remove(number(key) or 0, by=by)
        return redirect("review", slug)
    try:
        count = pending.send(revision, by=by)
    except DomainError as refused:
        return refused_page(request, slug, _words(refused))
    if count:
        messages.success(request, f"{format_count(count, 'comment')} sent.")
    return redirect("review", slug)


@require_POST
def mark_viewed(request: PageRequest, slug: str) -> HttpResponse:
    """Mark a section of the open review as viewed or not viewed."""
    integration = subject.find(slug)
    key = request.POST.get("review", "")
    found = integration.reviews.filter(pk=number(key) or 0)
    section = request.POST.get("section", "")
    viewed.mark(get_object_or_404(found), section, is_viewed=request.POST.get("viewed") == "1", by=signed_in(request))
    return redirect(f"{reverse('review', args=[slug])}#{section}")


@require_POST
def thread(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Reply to a thread or resolve it."""
    held = get_object_or_404(Thread.objects.select_related("revision"), pk=key, revision__integration__slug=slug)
    by = signed_in(request)
    try:
        if "resolve" in request.POST:
            threads.resolve(held, by=by)
        elif "later" in request.POST:
            pending.add(held.revision, thread=held, text=request.POST.get("text", ""), by=by)
        else:
            threads.reply(held, text=request.POST.get("text", ""), by=by)
    except DomainError as refused:
        return refused_page(request, slug, _words(refused), thread=held.pk)
    return redirect(f"{reverse('review', args=[slug])}#thread-{held.pk}")


@require_POST
def proposal(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Accept or decline a proposed value."""
    found = Comment.objects.select_related("thread", "by")
    held = get_object_or_404(found, pk=key, thread__revision__integration__slug=slug)
    act: Callable[..., object] = threads.decline if "decline" in request.POST else threads.accept
    try:
        done = act(held, by=signed_in(request))
    except DomainError as refused:
        return refused_page(request, slug, _words(refused), thread=held.thread_id)
    if act is threads.decline:
        messages.info(request, f"Declined. {held.by.name} is notified.")
    elif done is None:
        messages.info(request, "Accepted. The version is a draft again: check it, then submit it.")
        return redirect("submit", slug)
    else:
        messages.success(
            request, "Accepted. A new review round has started. Unaffected signatures can be carried over."
        )
    return redirect("review", slug)


def _words(refused: DomainError) -> str:
    problems = getattr(refused, "problems", ())
    said = [f"The {each.path or 'comment'} {each.message}. {each.fix}" for each in problems]
    return " ".join(said) or f"{refused.message} {refused.fix}"
