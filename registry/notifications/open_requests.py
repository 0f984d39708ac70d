"""Whether a notice still asks for something. The work may get done while its e-mail waits."""

import logging
from collections.abc import Iterable
from functools import cache
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.db import transaction
from django.db.models import F, QuerySet
from django.utils.module_loading import import_string

from registry.models import ChangeSet, Integration, Notice, Override, Person, RedriveJob, Reorganisation, Review
from registry.models.review.reviews import ReviewQuerySet
from registry.support.page_paths import find_change_set_key, find_integration_slug

SIGN_REQUESTS = ("review.opened", "review.reminded")
logger = logging.getLogger(__name__)


def keep_open(notices: Iterable[Notice]) -> list[Notice]:
    """Drop finished requests, and all but the newest of those that ask for the same. News stays."""
    list_tasks_once = cache(_list_tasks)
    notices_by_request: dict[object, Notice] = {}
    for notice in sorted(notices, key=lambda notice: notice.pk):
        if notice.kind.startswith("task."):
            tasks = list_tasks_once(notice.person)
            # An outage's task leads to its worst caller, who can change.
            if tasks is None or (notice.kind, "" if notice.kind == "task.outage" else notice.url) in tasks:
                notices_by_request[notice.person_id, notice.kind, notice.url, notice.title] = notice
        elif (waiting := _select_waiting(notice)) is None:
            notices_by_request[notice.pk] = notice
        elif waiting.exists():
            request = "sign" if notice.kind in SIGN_REQUESTS else notice.title
            notices_by_request[notice.person_id, request, urlsplit(notice.url).path] = notice
    return list(notices_by_request.values())


def _list_tasks(person: Person) -> set[tuple[str, str]] | None:
    """The inbox is a higher layer, so a setting names it. One that can't be read must not hold up the mail."""
    try:
        with transaction.atomic():
            return set(import_string(settings.OPEN_TASKS)(person))
    except Exception:
        logger.exception("The tasks of an inbox could not be read.")
        return None


def _select_waiting(notice: Notice) -> QuerySet[Any] | None:
    """Select what still waits for the reader. None if the notice is no request."""
    page = urlsplit(notice.url).path
    slug, key = find_integration_slug(page) or "", page.rstrip("/").rpartition("/")[2]
    integration = Integration.objects.filter(slug=slug)
    match notice.kind:
        case "review.opened" | "review.reminded":
            return _select_reviews(notice, page).waiting_for(notice.person)
        case "redrive.needs_approval":
            return RedriveJob.objects.filter(pk=key, state=RedriveJob.State.AWAITING_APPROVAL)
        case "redrive.needs_person" | "redrive.unattended":
            return RedriveJob.objects.awaiting_decision().filter(pk=key)
        case "override.ending":
            return Override.objects.filter(pk=key, ended_at=None)
        case "reorganisation.requested":
            return Reorganisation.objects.filter(pk=key, state=Reorganisation.State.WAITING)
        case "change_set.proposed":
            return ChangeSet.objects.filter(pk=key, submitted_at=None)
        case "integration.retirement_requested" | "integration.retirement_announced":
            return integration.exclude(retirement_requested_at=None).exclude(state=Integration.State.RETIRED)
        case "revision.review_due":
            return integration.filter(review_due_on=F("announced_review_due_on"))
        case "review.escalated" | "review.stuck":
            return _select_reviews(notice, page)
    return None


def _select_reviews(notice: Notice, page: str) -> ReviewQuerySet:
    if change_set := find_change_set_key(page):
        return Review.objects.open().filter(change_set_entry__change_set=change_set)
    return Review.objects.open().filter(
        integration__slug=find_integration_slug(page) or "", submitted_at__lte=notice.at
    )
