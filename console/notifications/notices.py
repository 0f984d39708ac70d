"""Notices and their delivery by e-mail."""

from typing import Any

from django.contrib import messages
from django.contrib.auth.views import redirect_to_login
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, FlagField, NumberListField
from console.inbox.action_rows import NEWS, ActionRow
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.models import Notice, paginate
from registry.services.accounts import preferences
from registry.services.notifications import notices as notice_service

MAX_COUNT = 99
STOP_POLLING = 286
"""The HTTP status that tells htmx to insert the response and stop polling."""


class ReadNoticesForm(ActionForm):
    notice = NumberListField()


class MailForm(ActionForm):
    wants_mail = FlagField()


def describe(notice: Notice) -> ActionRow:
    """Return the notice as a row of the news."""
    url = reverse("notice", args=[notice.pk])
    return ActionRow(NEWS, notice.at, "", "bell", notice.title, "", notice.text, url, "Open", is_new=not notice.read_at)


def build_history_context(request: PageRequest) -> dict[str, Any]:
    """Return the context for the inbox with all of the user's notices, newest first."""
    page = paginate(Notice.objects.filter(person=get_user(request)), order="-id", cursor=read_cursor(request.GET))
    return {"shows_earlier": True, "page": page, "rows": [describe(notice) for notice in page.rows]}


def notices(request: PageRequest) -> HttpResponse:
    """Mark some or all notices as read. They are listed in the inbox."""
    if request.method != "POST":
        return redirect(reverse("home", query={"show": "earlier"}))
    keys = ReadNoticesForm.read(request)["notice"]
    notice_service.mark_read(get_user(request), keys or None)
    return redirect("home")


@require_safe
def open_notice(request: PageRequest, key: int) -> HttpResponse:
    """Mark a notice as read, and redirect to its subject."""
    by = get_user(request)
    notice = get_object_or_404(Notice, pk=key, person=by)
    notice_service.mark_read(by, [notice.pk])
    return redirect(notice.url)


@require_safe
def unread_count(request: PageRequest) -> HttpResponse:
    """Return the number of unread notices. The page loads it separately, so as not to wait for it.

    A user whose session has ended is told so once. This is not an error, because only this background request failed.
    """
    if not request.user.is_authenticated and not request.htmx:
        return redirect_to_login(reverse("home"))
    if not request.user.is_authenticated:
        return render(request, "console/notifications/notices_ended.html", status=STOP_POLLING)
    return render(
        request, "console/notifications/notices_count.html", {"unread": _count_unread(request), "most": MAX_COUNT}
    )


@require_POST
def set_mail(request: PageRequest) -> HttpResponse:
    """Turn notices by e-mail on or off."""
    wants_mail = MailForm.read(request)["wants_mail"]
    preferences.choose_mail(get_user(request), wants_mail=wants_mail)
    if wants_mail:
        messages.success(request, "Notifications are also sent by e-mail.")
    else:
        messages.success(request, "Notifications are shown here only.")
    return redirect("account")


def _count_unread(request: PageRequest) -> int:
    """Count the pages with unread notices, because the inbox has one row for each."""
    unread = Notice.objects.filter(person=get_user(request), read_at__isnull=True)
    return unread.order_by().values(page=notice_service.PAGE).distinct()[: MAX_COUNT + 1].count()
