"""The open comments of reviewers in the editor. Replies are fields of the chapter's form, so both are sent together."""

from collections import defaultdict
from collections.abc import Sequence

from django.contrib import messages
from django.template.loader import render_to_string
from django.utils.safestring import SafeString

from console import discussion
from console.current_user import get_user
from console.numbers import parse_number
from console.requests import PageRequest
from registry.models import Integration, Revision, Thread
from registry.services.review import threads
from registry.support.errors import DomainError

_UNSENT = "unsent_replies"
_MAX_KEPT_LENGTH = 20_000


def keep_replies(request: PageRequest) -> None:
    """Keep typed replies in the session until they are sent, whichever page follows the form."""
    stored_replies = request.session.get(_UNSENT, {})
    typed = {name[:30]: request.POST[name][:_MAX_KEPT_LENGTH] for name in request.POST if name.startswith("reply.")}
    unsent = [(name, text) for name, text in (stored_replies | typed).items() if text]
    if dict(unsent) != stored_replies:
        request.session[_UNSENT] = dict(unsent[-discussion.MAX_THREADS :])


def answer(request: PageRequest, draft: Revision) -> str:
    """Reply or resolve, if the form was sent with such a button. Return the ID of the element to go back to."""
    key = request.POST.get("reply") or request.POST.get("resolve", "")
    thread = Thread.objects.filter(revision=draft, pk=parse_number(key) or 0).first() if key else None
    if thread is None:
        return ""
    is_reply = "reply" in request.POST
    try:
        send = threads.reply if is_reply else threads.resolve
        send(thread, text=request.POST.get(f"reply.{key}", ""), by=get_user(request))
    except DomainError as error:
        messages.error(request, discussion.describe_error(error))
        return ""
    request.session.get(_UNSENT, {}).pop(f"reply.{key}", None)
    request.session.modified = True
    return f"thread-{thread.pk}" if is_reply else ""


def render_by_path(
    request: PageRequest, integration: Integration, displays: Sequence[discussion.ThreadDisplay]
) -> dict[str, list[SafeString]]:
    unsent = request.session.get(_UNSENT, {})
    context = {"integration": integration, "may_comment": True, "is_in_editor": True}
    by_path = defaultdict(list)
    for display in displays:
        thread_context = context | {"display": display, "unsent": unsent.get(f"reply.{display.thread.pk}", "")}
        by_path[display.thread.path].append(render_to_string("console/review/thread.html", thread_context))
    return by_path
