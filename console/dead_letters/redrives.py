"""The page of one redrive, and the list of all."""

from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters import redrive_progress
from console.dead_letters.forms import read_line, read_rate
from console.error_pages import describe_error, get_status
from console.forms.numbers import parse_number
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import actions
from registry.dead_letters.redrives import jobs, waves
from registry.design.quantities.plurals import format_count
from registry.models import (
    DeadLetter,
    Person,
    RedriveItem,
    RedriveJob,
    paginate,
)
from registry.support.errors import DomainError, Invalid

MAX_ACTIVE = 50
MAX_NAMES = 6
ITEMS_PER_PAGE = 25
EDITED = "edited"
OTHER_FILTERS = {
    EDITED: "Edited",
    "sent": "Sent",
    "resolved": "Reported as processed",
    "presumed_resolved": "Counted as processed",
}
SETTLE_ACTIONS = ("arrived", "lost")
SETTLE_ALL_ACTIONS = ("all_arrived", "all_lost")
UNKNOWN_RESULT_ACTIONS = ("all_done", "all_reopened")
SETTLE_LABEL = "How do you know?"
ItemState = RedriveItem.State
Action = Callable[[RedriveJob, Person, str], str]


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def redrive(request: PageRequest, job: int) -> HttpResponse:
    """Show the progress of a redrive and the available actions. The page refreshes every few seconds until it ends."""
    by = get_user(request)
    redrive_job = get_object_or_404(RedriveJob.objects.select_related(*_RELATED), pk=job)
    refusal: DomainError | None = None
    if request.method == "POST":
        try:
            messages.success(request, _apply_action(redrive_job, by, request.POST))
        except DomainError as error:
            refusal = error
        else:
            return redirect(request.get_full_path())
    is_partial = request.htmx.target == "redrive"
    template = (
        "console/dead_letters/redrives/standing.html" if is_partial else "console/dead_letters/redrives/redrive.html"
    )
    context = _build_status_context(request, redrive_job, by)
    if refusal:
        context |= _build_error_context(refusal, request.POST, context)
    return render(request, template, context, status=get_status(refusal) if refusal else HTTPStatus.OK)


def all_redrives(request: PageRequest) -> HttpResponse:
    """List the redrives that wait for this user first, then the active ones, then the finished ones."""
    by = get_user(request)
    all_jobs = RedriveJob.objects.listing().with_failure_counts()
    waiting_for_me = list(all_jobs.waiting_for(by).order_by("requested_at", "pk")[:MAX_ACTIVE])
    active = all_jobs.under_way().exclude(pk__in=[job.pk for job in waiting_for_me])
    context = {
        "to_second": waiting_for_me,
        "moving": active.order_by("-requested_at", "-pk")[:MAX_ACTIVE],
        "page": paginate(all_jobs.ended(), order="-requested_at", cursor=read_cursor(request.GET)),
    }
    return render(request, "console/dead_letters/redrives/list.html", context)


_RELATED = ("source__integration", "source__broker__environment", "requested_by", "approved_by")


def _build_status_context(request: PageRequest, job: RedriveJob, by: Person) -> dict[str, Any]:
    progress = jobs.get_progress(job)
    parts = redrive_progress.build_segments(progress)
    labels = {segment.state: segment.label for segment in parts} | OTHER_FILTERS
    show = request.GET.get("show", "") if request.GET.get("show") in labels else ""
    items = RedriveItem.objects.filter(job=job).select_related("letter", "edit__by")
    items = items.defer("letter__facts", "edit__body", "edit__headers")
    edited = items.filter(edit__isnull=False)
    if show == EDITED:
        items = edited
    elif show == "processed":
        items = items.filter(jobs.PROGRESS_FILTERS["resolved"] | jobs.PROGRESS_FILTERS["presumed_resolved"])
    elif show:
        items = items.filter(jobs.PROGRESS_FILTERS[show])
    is_over = job.state in jobs.ENDED
    page = paginate(items, order="position", cursor=read_cursor(request.GET), size=ITEMS_PER_PAGE)
    awaits_approval = job.state == RedriveJob.State.AWAITING_APPROVAL
    may_redrive = permissions.may_redrive(by)
    may_second = not is_over and permissions.may_approve_redrive(by, job)
    allowed = {
        "may_start": may_redrive and job.state == RedriveJob.State.DRAFT and by.pk == job.requested_by_id,
        "may_approve": awaits_approval and may_second,
        "may_pause": may_redrive and job.state in jobs.MOVING,
        "may_skip_wait": may_redrive and waves.is_wait_skippable(job),
        "may_resume": may_redrive and job.state == RedriveJob.State.PAUSED,
        "may_cancel": not is_over and (may_redrive or may_second),
    }
    return allowed | {
        "job": job,
        "source": job.source,
        "progress": progress,
        "parts": parts,
        "headline": redrive_progress.build_headline(progress),
        "waves": redrive_progress.build_waves(job, progress),
        "is_over": is_over,
        "outlook": jobs.load_outlook(job) if progress.awaited or progress.result_unknown else None,
        "refreshes": not is_over or bool(progress.awaited or progress.result_unknown),
        "may_act": any(allowed.values()),
        "may_settle": may_redrive,
        "may_read": may_redrive or permissions.may_read_messages(by, job.source_id),
        "note_label": _get_note_label(allowed),
        "how": SETTLE_LABEL,
        "seconds": jobs.select_approvers(job)[:MAX_NAMES] if awaits_approval else [],
        "show": show,
        "filter_label": labels.get(show, ""),
        "has_edited": awaits_approval and edited.exists(),
        "page": page,
        "rows": [(item, *redrive_progress.describe_item(item)) for item in page.rows],
    }


def _get_note_label(allowed: Mapping[str, bool]) -> str:
    if allowed["may_pause"]:
        return "Reason"
    return "Note, or reason to cancel" if allowed["may_approve"] or allowed["may_resume"] else "Reason to cancel"


def _build_error_context(error: DomainError, posted: QueryDict, status_context: Mapping[str, Any]) -> dict[str, Any]:
    """Return the context that shows an error and keeps the typed values, which is why the page does not refresh."""
    letter = parse_number(posted.get("letter", "")) if posted.get("act") in SETTLE_ACTIONS else None
    is_for_all = posted.get("act") in SETTLE_ALL_ACTIONS
    label = SETTLE_LABEL if letter or is_for_all else status_context["note_label"]
    uncertain = {row.letter_id for row in status_context["page"].rows if row.state == ItemState.UNCERTAIN}
    field: str | int
    if posted.get("act") in UNKNOWN_RESULT_ACTIONS:
        field, has_field, label = "unknown", status_context["progress"].result_unknown, SETTLE_LABEL
    elif posted.get("act") == "change_rate":
        field, has_field = "rate", True
    elif is_for_all:
        field, has_field = "all", status_context["may_settle"] and status_context["progress"].uncertain > 1
    elif letter:
        field, has_field = letter, status_context["may_settle"] and letter in uncertain
    else:
        field, has_field = "note", status_context["may_act"]
    return {
        "refused": describe_error(error, {"why": label, "note": label, "rate_per_minute": "Rate"}),
        "typed_rate": posted.get("rate_per_minute", ""),
        "note": posted.get("note", ""),
        "typed_in": field,
        "wrong": field if isinstance(error, Invalid) else None,
        "has_field": has_field,
        "refreshes": False,
    }


def _apply_action(job: RedriveJob, by: Person, posted: QueryDict) -> str:
    """Apply the requested action and describe its result. Raises DomainError."""
    action = posted.get("act", "")
    note = read_line(posted, "note")
    if action in SETTLE_ACTIONS:
        return _settle(job, by, action, posted.get("letter", ""), note)
    if action in SETTLE_ALL_ACTIONS:
        arrived = action == "all_arrived"
        seen = parse_number(posted.get("seen", "")) or 0
        count = actions.settle_all_uncertain(job, arrived=arrived, seen=seen, reason=note, by=by)
        return f"{count:,} messages are marked as {'delivered' if arrived else 'not delivered'}."
    if action in UNKNOWN_RESULT_ACTIONS:
        is_done = action == "all_done"
        seen = parse_number(posted.get("seen", "")) or 0
        count = actions.decide_unknown_results(job, is_done=is_done, seen=seen, reason=note, by=by)
        return f"{format_count(count, 'message is', 'messages are')} {'done' if is_done else 'open again'}."
    if action == "change_rate":
        rate = read_rate(posted) or 0
        jobs.change_rate(job, rate, by=by)
        return f"It now sends up to {rate:,} a minute."
    if action not in _ACTIONS:
        raise DomainError("Unknown action.", "Use one of the buttons of this page.")
    return _ACTIONS[action](job, by, note)


def _settle(job: RedriveJob, by: Person, action: str, letter: str, reason: str) -> str:
    queryset = DeadLetter.objects.select_related("source__integration", "source__broker__environment")
    uncertain = get_object_or_404(queryset.filter(items__job=job), pk=parse_number(letter) or 0)
    settled = actions.settle_uncertain(uncertain, arrived=action == "arrived", reason=reason, by=by)
    return f"Message {settled.pk} {actions.SETTLED_LABELS[settled.state]}."


def _start(job: RedriveJob, by: Person, note: str) -> str:
    jobs.start(job, by=by)
    return "Its messages are being collected."


def _approve(job: RedriveJob, by: Person, note: str) -> str:
    jobs.approve(job, by=by, note=note)
    return "Approved. Sending starts now."


def _pause(job: RedriveJob, by: Person, note: str) -> str:
    jobs.pause(job, reason=note, by=by)
    return "Paused. Nothing is sent until someone resumes it."


def _resume(job: RedriveJob, by: Person, note: str) -> str:
    jobs.resume(job, by=by, note=note)
    return "Resumed."


def _skip_wait(job: RedriveJob, by: Person, note: str) -> str:
    waves.skip_wait(job, reason=note, by=by)
    return "It continues without waiting for the messages sent so far."


def _cancel(job: RedriveJob, by: Person, note: str) -> str:
    waiting = jobs.get_progress(job).waiting
    jobs.cancel(job, reason=note, by=by)
    return f"It is cancelled. {waiting:,} {'message' if waiting == 1 else 'messages'} that were waiting are open again."


_ACTIONS: Mapping[str, Action] = {
    "start": _start,
    "approve": _approve,
    "pause": _pause,
    "resume": _resume,
    "skip_wait": _skip_wait,
    "cancel": _cancel,
}
