"""The page of one redrive, and the list of all."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from http import HTTPStatus
from typing import Any

from django.db.models import Exists, OuterRef
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.dead_letters import redrive_checks, redrive_progress, redrive_route, redrive_summary
from console.dead_letters.letter_filters import LetterFilters
from console.error_pages import describe_error, get_status
from console.forms.form_pages import FormData
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import edits
from registry.dead_letters.content.excerpts import load_sent_excerpts
from registry.dead_letters.redrives import jobs, results, waves
from registry.models import (
    PayloadEdit,
    Person,
    RedriveItem,
    RedriveJob,
    paginate,
)
from registry.notifications import redrive_notices
from registry.support.errors import DomainError, Invalid
from registry.support.shortening import shorten

MAX_ACTIVE = 50
MAX_NAMES = 6
ITEMS_PER_PAGE = 25
USUAL_PREPARATION = timedelta(minutes=1)
EDITED = "edited"
OTHER_FILTERS = {
    EDITED: "Edited",
    "sent": "Sent",
    "resolved": "Reported as processed",
    "presumed_resolved": "Done without a report",
}


SETTLE_LABEL = "How do you know?"
ItemState = RedriveItem.State


@dataclass(frozen=True, slots=True)
class Refusal:
    """A refused action, with what was typed and the page's name for the field that it was typed in."""

    error: DomainError
    field: str
    typed: FormData


@never_cache
@require_safe
def redrive(request: PageRequest, job: int) -> HttpResponse:
    """Show the progress of a redrive and the available actions. The page refreshes every few seconds until it ends."""
    return render_page(request, get_job(job))


def get_job(key: int) -> RedriveJob:
    return get_object_or_404(RedriveJob.objects.select_related(*_RELATED), pk=key)


def render_page(request: PageRequest, redrive_job: RedriveJob, refusal: Refusal | None = None) -> HttpResponse:
    by = get_user(request)
    is_partial = request.htmx.target == "redrive"
    template = (
        "console/dead_letters/redrives/standing.html" if is_partial else "console/dead_letters/redrives/redrive.html"
    )
    context = _build_status_context(request, redrive_job, by)
    letter_reasons.hide_in_redrives([redrive_job], by)
    letter_reasons.hide_in_edits(redrive_job.source, [item.edit for item in context["page"].rows if item.edit], by)
    if refusal:
        context |= _build_error_context(refusal, context)
    return render(request, template, context, status=get_status(refusal.error) if refusal else HTTPStatus.OK)


def all_redrives(request: PageRequest) -> HttpResponse:
    """List the redrives that wait for this user first, then the active ones, then the finished ones."""
    by = get_user(request)
    all_jobs = RedriveJob.objects.listing().with_failure_counts()
    to_approve = all_jobs.awaiting_approval_by(by)
    waiting_for_me = shorten(to_approve.order_by("requested_at", "pk"), MAX_ACTIVE, "unfinished redrives")
    active = all_jobs.under_way().exclude(pk__in=[job.pk for job in waiting_for_me])
    moving = shorten(active.order_by("-requested_at", "-pk"), MAX_ACTIVE, "unfinished redrives")
    page = paginate(all_jobs.ended(), order="-requested_at", cursor=read_cursor(request.GET))
    letter_reasons.hide_in_redrives([*waiting_for_me, *moving, *page.rows], by)
    context = {"may_read": permissions.may_redrive(by), "to_second": waiting_for_me, "moving": moving, "page": page}
    return render(request, "console/dead_letters/redrives/list.html", context)


_RELATED = ("source__integration", "source__broker__environment", "requested_by", "approved_by")


def _build_status_context(request: PageRequest, job: RedriveJob, by: Person) -> dict[str, Any]:
    progress = jobs.get_progress(job)
    parts = redrive_progress.build_segments(progress)
    labels = {segment.state: segment.label for segment in parts} | OTHER_FILTERS
    show = request.GET.get("show", "") if request.GET.get("show") in labels else ""
    items = RedriveItem.objects.filter(job=job).select_related("letter", "edit__by")
    items = items.defer("letter__facts", "edit__body", "edit__headers").annotate(result=results.build_expression())
    edited = items.filter(edit__isnull=False)
    unsent_states = (ItemState.SKIPPED, ItemState.CANCELLED, ItemState.REFUSED)
    edited_ids = edits.count_ids(edited.exclude(state__in=unsent_states).values("edit"))
    if show == EDITED:
        items = edited
    elif show:
        items = items.filter(jobs.PROGRESS_FILTERS[show])
    items = items.annotate(has_new_id=Exists(PayloadEdit.objects.filter(edits.HAS_NEW_ID, pk=OuterRef("edit"))))
    is_over = job.state in jobs.ENDED
    page = paginate(items, order="position", cursor=read_cursor(request.GET), size=ITEMS_PER_PAGE)
    awaits_approval = job.state == RedriveJob.State.AWAITING_APPROVAL
    may_redrive = permissions.may_redrive(by)
    may_read = may_redrive or permissions.may_read_messages(by, job.source_id)
    # "Second" stands for the second person, who approves a redrive.
    may_second = not is_over and permissions.may_approve_redrive(by, job)
    allowed = {
        "may_start": may_redrive and job.state == RedriveJob.State.DRAFT and by.pk == job.requested_by_id,
        "may_approve": awaits_approval and may_second,
        "may_pause": may_redrive and job.state in jobs.MOVING,
        "may_skip_wait": may_redrive and waves.is_wait_skippable(job),
        "may_resume": may_redrive and job.state == RedriveJob.State.PAUSED,
        "may_cancel": not is_over and (may_redrive or may_second or permissions.may_cancel_redrive(by, job)),
    }
    may_answer = allowed["may_resume"] or allowed["may_skip_wait"]
    return allowed | {
        # A job's `question` says why it needs a person. Resuming or skipping the wait answers it.
        "has_answers": bool(job.question) and may_answer and request.GET.get("actions") != "all",
        "job": job,
        "is_unattended": not is_over and not redrive_notices.is_attended(job),
        "back": LetterFilters.from_query(request.GET, job.source).build_url(job.source),
        "may_send_rest": allowed["may_resume"] and progress.waiting and not jobs.is_bound_by_approval(job, by),
        "source": job.source,
        "progress": progress,
        "parts": parts,
        "headline": redrive_progress.build_headline(job, progress),
        "has_few_failures": 0 < 2 * (progress.came_back + progress.refused) < progress.total,
        "shows_items": bool(request.GET.get("cursor") or show or progress.uncertain or not progress.total),
        "is_preparing_long": job.state == RedriveJob.State.SELECTING
        and timezone.now() - job.requested_at > USUAL_PREPARATION,
        "batch": redrive_progress.describe_batch(job, progress),
        "stops": redrive_route.trace_route(job, progress),
        "checks": redrive_checks.arrange_stored(job.plan),
        "is_over": is_over,
        "outlook": jobs.load_outlook(job) if progress.awaited or progress.result_unknown else None,
        "refreshes": not is_over or bool(progress.awaited or progress.result_unknown),
        "may_act": any(allowed.values()),
        "may_settle": may_redrive,
        "may_read": may_read,
        "excerpts": load_sent_excerpts(job.source, page.rows) if may_read else {},
        "note_label": _get_note_label(allowed),
        "how": SETTLE_LABEL,
        "seconds": shorten(jobs.select_approvers(job), MAX_NAMES, "approvers") if awaits_approval else [],
        "show": show,
        "filter_label": labels.get(show, ""),
        "summary": redrive_summary.build(job, may_read=may_read) if awaits_approval and not show else None,
        "edited_ids": edited_ids,
        "page": page,
        "rows": [(item, *redrive_progress.describe_item(item)) for item in page.rows],
    }


def _get_note_label(allowed: Mapping[str, bool]) -> str:
    if allowed["may_pause"]:
        return "Reason"
    return "Note, or reason to cancel" if allowed["may_approve"] or allowed["may_resume"] else "Reason to cancel"


def _build_error_context(refusal: Refusal, status_context: Mapping[str, Any]) -> dict[str, Any]:
    """Return the context that shows an error and keeps the typed values, which is why the page does not refresh."""
    error, typed = refusal.error, refusal.typed
    field: str | int = refusal.field
    label = SETTLE_LABEL
    if field == "unknown":
        has_field = status_context["progress"].result_unknown
    elif field == "all":
        has_field = status_context["may_settle"] and status_context["progress"].uncertain > 1
    elif field == "letter":
        field = typed["letter"]
        uncertain = {row.letter_id for row in status_context["page"].rows if row.state == ItemState.UNCERTAIN}
        has_field = status_context["may_settle"] and field in uncertain
    else:
        label = status_context["note_label"]
        has_field = field == "rate" or status_context["may_act"]
    return {
        "refused": describe_error(error, {"why": label, "note": label, "rate_per_minute": "Rate"}),
        "typed_rate": typed.get("rate_per_minute", ""),
        "note": typed.get("note", ""),
        "typed_in": field,
        "wrong": field if isinstance(error, Invalid) else None,
        "has_field": has_field,
        "refreshes": False,
        "has_answers": False,
    }
