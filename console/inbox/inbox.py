"""The inbox: one row for each page on which the user has a task, and news below them.

A visit records which round of a review the user last opened. A changed visit is one whose review has news since.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from django.contrib.auth.views import redirect_to_login
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.inbox.news import describe_changes, list_news, list_other_approvals
from console.notifications import notices
from console.requests import PageRequest
from console.set_up import steps
from registry.access import permissions
from registry.inbox.action_rows import ActionRow, get_page
from registry.inbox.pending_rows import MAX_ROWS, load_changed_visits, load_waiting
from registry.inbox.tasks import list_tasks, load_task_rows, merge_rows
from registry.models import Notice
from registry.models import inbox as queries
from registry.notifications import review_links
from registry.notifications.notices import mark_seen
from registry.set_up import organisation
from registry.support.page_paths import build_path, find_integration_slug
from registry.support.shortening import shorten

MAX_NOTICES = 100
MAX_SCHEDULED = 5
STOP_POLLING = 286
"""The HTTP status that tells htmx to insert the response and stop polling."""


def inbox(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    if request.GET.get("show") == "earlier":
        return render(request, "console/inbox.html", notices.build_history_context(request))
    granted = permissions.get_permissions(by)
    drafts = shorten(queries.select_drafts(by), MAX_ROWS, "drafts")
    present = queries.check_presence(by)
    is_administrator = "manage_catalog" in granted
    if is_administrator and not present.has_integrations and organisation.needs_set_up():
        return redirect("set-up")
    shows_steps = is_administrator and present.set_up_name is not None
    waiting = load_waiting(by, granted, present)
    tasks = list_tasks(by, granted, present, waiting, drafts)
    waiting["changed"] = []
    if present.has_visits:
        waiting["changed"] = load_changed_visits(by)
    listed_pages = {get_page(task.url) for task in tasks}
    changes = list(describe_changes(waiting["changed"], tasks))
    rows = merge_rows([*tasks, *(change for change in changes if get_page(change.url) in listed_pages)])
    latest_notices = list(Notice.objects.filter(person=by)[:MAX_NOTICES]) if present.has_notices else []
    news = list_news(latest_notices, changes, listed_pages)
    if request.method == "GET" and present.has_unread and latest_notices:
        mark_seen(by, latest_notices[0])
    review_urls = review_links.build_for_integrations({_get_reviewed_slug(row) for row in (*rows, *news)} - {""}, by)

    def list_others(integrations: Iterable[Any]) -> list[Any]:
        return [row for row in integrations if reverse("review", args=[row.slug]) not in listed_pages]

    context = waiting | {
        "tasks": [_name_rounds(row, review_urls) for row in rows],
        "news": [_name_rounds(row, review_urls) for row in news],
        "submitted": list_others(shorten(queries.select_submitted(by), MAX_ROWS, "reviews")),
        "drafts": list_others(drafts),
        "recent": list_other_approvals(news),
        "scheduled": shorten(queries.select_scheduled(), MAX_SCHEDULED, "scheduled releases"),
        "has_change_sets": present.has_change_sets,
        "may_edit": "write_record" in granted,
        "organisation_name": present.set_up_name,
        "set_up_steps": steps.list_steps(has_integrations=present.has_integrations) if shows_steps else [],
        "is_empty": not (present.has_integrations or rows or news),
    }
    return render(request, "console/inbox.html", context)


@require_safe
def count_tasks(request: PageRequest) -> HttpResponse:
    """Draw the badge beside *Inbox*. Each page loads it separately, so as not to wait for it.

    A user whose session has ended is told so once. This is not an error, because only this background request failed.
    """
    if not request.user.is_authenticated and not request.htmx:
        return redirect_to_login(reverse("home"))
    if not request.user.is_authenticated:
        return render(request, "console/notifications/notices_ended.html", status=STOP_POLLING)
    return render(request, "console/notifications/notices_count.html", {"tasks": load_task_rows(get_user(request))})


def _get_reviewed_slug(row: ActionRow) -> str:
    slug = find_integration_slug(row.url)
    if slug and urlsplit(row.url).path == build_path("review", slug):
        return slug
    return ""


def _name_rounds(row: ActionRow, review_urls: dict[str, str]) -> ActionRow:
    """Make a row that leads to a review use that review's address from `review_urls`."""
    review_url = review_urls.get(_get_reviewed_slug(row))
    if review_url is None:
        return row
    _, separator, fragment = row.url.partition("#")
    return replace(row, url=review_url + separator + fragment)
