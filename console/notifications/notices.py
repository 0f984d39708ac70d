"""Notices and their delivery by e-mail."""

import re
from dataclasses import replace
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.accounts.forms import MailForm
from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.action_forms import ActionForm, NumberListField
from console.forms.form_pages import FormData, Link
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.accounts import preferences
from registry.inbox.action_rows import NEWS, ActionRow
from registry.models import Notice, locks, paginate
from registry.notifications import kinds
from registry.notifications import notices as notice_service


class ReadNoticesForm(ActionForm):
    notice = NumberListField()


def describe(notice: Notice) -> ActionRow:
    """Return the notice as a row of the news."""
    url = reverse("notice", args=[notice.pk])
    text = _drop_title(notice.text, notice.title)
    row = ActionRow(NEWS, notice.at, "", "bell", notice.title, "", text, url, "Open", is_new=not notice.read_at)
    return replace(row, is_shown_whole=kinds.get_stored(notice.kind).is_shown_whole)


def _drop_title(text: str, title: str) -> str:
    """Return the text without what the title says.

    A notice's text stands alone in an e-mail. Below a title such as "Approved: Orders 1.1", it needn't repeat it.
    """
    outcome, _, subject = title.partition(": ")
    if not subject:
        return text
    text = text.removeprefix(f"{subject} is {outcome.lower()}.").lstrip()
    # Later lines quote people.
    lead, separator, rest = text.partition("\n")
    mention = rf"(^| ){re.escape(subject)}(?=[.:,]?(?: |$))"
    if re.search(r" \d+\.\d+$", subject):
        lead = re.sub(mention, lambda match: " it" if match[1] else "It", lead, count=1)
    return lead + separator + rest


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


@require_POST
def set_mail(request: PageRequest) -> HttpResponse:
    """Turn notices by e-mail on or off."""
    by = get_user(request)

    def submit(cleaned: FormData) -> HttpResponse:
        preferences.choose_mail(by, **cleaned)
        if cleaned["wants_mail"]:
            messages.success(request, "Notifications are also sent by e-mail.")
        else:
            messages.success(request, "Notifications are shown here only.")
        return redirect("account")

    context = {"title": "Notifications", "crumb": Link("Account", reverse("account"))}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        MailForm,
        submit,
        lambda: context,
        row=by,
        build_initial=MailForm.build_initial,
        lock=lambda _: locks.lock_people([by.pk])[by.pk],
    )
