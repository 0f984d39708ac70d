"""An address may name a cause whose messages have since moved to another, by a new header mapping or a merge."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse

from console.dead_letters.letter_filters import LetterFilters
from console.requests import PageRequest
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource


def lead_to_queue(request: PageRequest, source: DeadLetterSource, filters: LetterFilters) -> HttpResponse | None:
    """Return a redirect to all causes if the chosen one has lost its messages. Its successor would be a guess."""
    group = source.groups.filter(pk=filters.group_id).first() if filters.group_id else None
    if group is None or filters.selected or filters.state not in ("", "open") or not _has_lost_messages(group):
        return None
    query = request.GET.copy()
    for name in ("group", "cursor"):
        query.pop(name, None)
    messages.warning(request, "The cause in that address has no open messages any more. These are the current causes.")
    return redirect(reverse("source", args=[source.pk], query=query))


def _has_lost_messages(group: DeadLetterGroup) -> bool:
    """Whether the cause is empty, or only has leftovers while another cause with the same error has open messages.

    Messages without content can't be regrouped, so they may stay behind.
    """
    if not group.letters:
        return True
    letters = DeadLetter.objects.filter(group=group)
    if letters.of_state(DeadLetter.State.OPEN).exists() or letters.filter(payload__isnull=False).exists():
        return False
    open_letters = DeadLetter.objects.of_state(DeadLetter.State.OPEN)
    names = {name: getattr(group, name) for name in ("source", "error_class", "root_class", "message", "reason")}
    return open_letters.filter(group__in=DeadLetterGroup.objects.filter(**names)).exists()
