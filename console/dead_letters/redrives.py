"""Redrives: the plan before anything is sent, the page of one redrive, and the list of all."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from http import HTTPStatus
from typing import Any
from uuid import uuid4

from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.dead_letters import redrive_progress
from console.dead_letters.letter_filters import LABELS, LetterFilters, in_words
from console.error_pages import problems_of, sentences, status_of
from console.listings import MAX_CURSOR_LENGTH, plain
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import actions, edits
from registry.dead_letters.redrives import jobs
from registry.dead_letters.redrives.plan import Plan, estimate_seconds, make_plan
from registry.dead_letters.redrives.selector import Selector
from registry.errors import DomainError, Invalid
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    PayloadEdit,
    Person,
    RedriveItem,
    RedriveJob,
    paginate,
)
from registry.record.findings import Problem

MAX_UNDER_WAY = 50
MAX_NAMED = 6
ITEMS_SHOWN = 25
EDITED = "edited"
LINGERS = timedelta(minutes=1)
"""How long the page of a finished redrive keeps refreshing after its last message could have returned."""
SETTLING = ("arrived", "lost")
HOW = "How do you know?"
Item = RedriveItem.State
Act = Callable[[RedriveJob, Person, str], str]


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest, source: int) -> HttpResponse:
    """Show the plan. A POST request recalculates it, or starts the redrive if the plan has not changed."""
    by, held = signed_in(request), _source(source)
    selector, posted = LetterFilters.of(request.GET, held).selector(held, by), request.POST
    override = _folded(posted.get("override_reason", ""))
    plan = make_plan(held, selector, by=by, sends_forbidden=bool(override))
    plan, problems = _at_rate(held, plan, posted.get("rate_per_minute", ""))
    status = HTTPStatus.UNPROCESSABLE_ENTITY if problems else HTTPStatus.OK
    if posted.get("act") == "send" and not problems:
        try:
            return redirect("redrive", _begun(held, selector, plan, posted, by).pk)
        except DomainError as refused:
            problems, status = problems_of(refused), status_of(refused)
    named = {each.path: each for each in problems}
    shown = {"reason", "override_reason", "rate_per_minute", "stop_percent"}
    context = {
        "source": held,
        "plan": plan,
        "chosen": _chosen(held, selector),
        "skips": not override,
        "posted": posted,
        "key": posted.get("idempotency_key") or uuid4().hex,
        "most": plan.rate_limit or jobs.MAX_RATE,
        "stop_percent": posted.get("stop_percent", "10"),
        "seconds": _seconds(by) if plan.needs_second else [],
        "edits": _edits(held, selector) if plan.edited else [],
        "problems": named,
        "elsewhere": [each for each in problems if each.path not in shown],
    }
    return render(request, "console/dead_letters/redrives/new.html", context, status=status)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def redrive(request: PageRequest, job: int) -> HttpResponse:
    """Show the progress of a redrive and the available actions. The page refreshes every few seconds until it ends."""
    by = signed_in(request)
    held = get_object_or_404(RedriveJob.objects.select_related(*_WITH), pk=job)
    refused: DomainError | None = None
    if request.method == "POST":
        try:
            messages.success(request, _done(held, by, request.POST))
        except DomainError as problem:
            refused = problem
        else:
            return redirect(request.get_full_path())
    is_part = request.htmx.target == "redrive"
    template = (
        "console/dead_letters/redrives/standing.html" if is_part else "console/dead_letters/redrives/redrive.html"
    )
    context = _standing(request, held, by)
    if refused:
        context |= _put_back(refused, request.POST, context)
    return render(request, template, context, status=status_of(refused) if refused else HTTPStatus.OK)


def all_redrives(request: PageRequest) -> HttpResponse:
    """List the redrives that wait for this user first, then the active ones, then the finished ones."""
    by = signed_in(request)
    listed = RedriveJob.objects.listing()
    mine = list(listed.waiting_for(by).order_by("requested_at", "pk")[:MAX_UNDER_WAY])
    moving = listed.under_way().exclude(pk__in=[each.pk for each in mine])
    cursor = plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    context = {
        "to_second": mine,
        "moving": moving.order_by("-requested_at", "-pk")[:MAX_UNDER_WAY],
        "page": paginate(listed.ended(), order="-requested_at", cursor=cursor),
    }
    return render(request, "console/dead_letters/redrives/list.html", context)


_WITH = ("source__integration", "source__broker__environment", "requested_by", "approved_by")


def _source(key: int) -> DeadLetterSource:
    return get_object_or_404(DeadLetterSource.objects.with_related(), pk=key)


def _chosen(source: DeadLetterSource, selector: Selector) -> list[tuple[str, str]]:
    """Describe how the messages were selected."""
    group = DeadLetterGroup.objects.filter(source=source, pk=selector.group).first() if selector.group else None
    named = {"letters": f"{len(selector.letters):,} by hand"} if selector.letters else {}
    told = selector.kept() | named
    facts = told.pop("facts", {})
    return [(LABELS[name], in_words(name, value, group)) for name, value in told.items()] + list(facts.items())


def _at_rate(source: DeadLetterSource, plan: Plan, typed: str) -> tuple[Plan, list[Problem]]:
    """Return the plan with the typed rate, or the original plan with a problem if that rate is not allowed."""
    most, rate = plan.rate_limit or jobs.MAX_RATE, number(typed.strip())
    if not typed.strip():
        return plan, []
    if rate is None or not 1 <= rate <= most:
        fix = f"Write 1 to {most:,} messages per minute."
        return plan, [Problem("rate_per_minute", "is out of range", fix)]
    return replace(plan, rate_per_minute=rate, expected_seconds=estimate_seconds(source, plan.sending, rate)), []


def _begun(source: DeadLetterSource, selector: Selector, plan: Plan, posted: QueryDict, by: Person) -> RedriveJob:
    """Start the redrive if the plan still has the number of messages that was shown.

    If the form is submitted twice, the second request returns the redrive that the first one started.
    """
    key = posted.get("idempotency_key", "")
    if made := RedriveJob.objects.filter(idempotency_key=key, source=source, requested_by=by).first():
        return made
    if number(posted.get("seen", "")) != plan.sending:
        letters_now = f"{plan.sending:,} {'message' if plan.sending == 1 else 'messages'}"
        raise DomainError(
            f"The redrive would now send {letters_now}, but you confirmed {posted.get('seen', '')[:9] or 'none'}.",
            "Check the plan again. Nothing was sent.",
        )
    return jobs.create_and_start(
        source,
        selector,
        reason=_folded(posted.get("reason", "")),
        idempotency_key=key,
        rate_per_minute=plan.rate_per_minute,
        override_reason=_folded(posted.get("override_reason", "")),
        stop_percent=number(posted.get("stop_percent", "10")) or 0,
        by=by,
    )


def _seconds(by: Person) -> list[Person]:
    """Return some of the users who could approve a redrive that this user requests."""
    return list(jobs.select_approvers(RedriveJob(requested_by=by))[:MAX_NAMED])


def _edits(held: DeadLetterSource, selector: Selector) -> list[PayloadEdit]:
    """Return the newest edits of the messages that would be sent."""
    chosen = selector.select(held).of_state(DeadLetter.State.OPEN).exclude(origin_conflict__gt="").values("pk")
    return list(edits.select_newest(chosen)[:MAX_NAMED])


def _standing(request: PageRequest, held: RedriveJob, by: Person) -> dict[str, Any]:
    progress = jobs.get_progress(held)
    parts, outcomes = redrive_progress.parts(progress), redrive_progress.outcomes(progress)
    labels = {each.state: each.label for each in (*parts, *outcomes)} | {EDITED: "Edited"}
    show = request.GET.get("show", "") if request.GET.get("show") in labels else ""
    items = RedriveItem.objects.filter(job=held).select_related("letter", "edit__by")
    items = items.defer("letter__facts", "edit__body", "edit__headers")
    edited = items.filter(edit__isnull=False)
    items = edited if show == EDITED else items.filter(jobs.PROGRESS_FILTERS[show]) if show else items
    is_over, now = held.state in jobs.ENDED, timezone.now()
    until = jobs.get_return_deadline(held) if is_over else None
    awaits = held.state == RedriveJob.State.AWAITING_APPROVAL
    may_redrive = permissions.may_redrive(by)
    may_second = not is_over and permissions.may_approve_redrive(by, held)
    may = {
        "may_start": may_redrive and held.state == RedriveJob.State.DRAFT and by.pk == held.requested_by_id,
        "may_approve": awaits and may_second,
        "may_pause": may_redrive and held.state in jobs.MOVING,
        "may_resume": may_redrive and held.state == RedriveJob.State.PAUSED,
        "may_cancel": not is_over and (may_redrive or may_second),
    }
    return may | {
        "job": held,
        "source": held.source,
        "progress": progress,
        "parts": parts,
        "outcomes": outcomes if progress.sent else (),
        "waves": redrive_progress.waves(held, progress),
        "is_over": is_over,
        "may_return_until": until if until and now < until else None,
        "refreshes": not is_over or (until is not None and now < until + LINGERS),
        "may_act": any(may.values()),
        "may_settle": may_redrive,
        "may_read": may_redrive or permissions.may_read_messages(by, held.source_id),
        "note_label": _note_label(may),
        "how": HOW,
        "seconds": jobs.select_approvers(held)[:MAX_NAMED] if awaits else [],
        "show": show,
        "shown": labels.get(show, ""),
        "has_edited": awaits and edited.exists(),
        "page": paginate(
            items,
            order="position",
            cursor=plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH),
            size=ITEMS_SHOWN,
        ),
    }


def _note_label(may: Mapping[str, bool]) -> str:
    if may["may_pause"]:
        return "Reason"
    return "Note, or reason to cancel" if may["may_approve"] or may["may_resume"] else "Reason to cancel"


def _put_back(refused: DomainError, posted: QueryDict, standing: Mapping[str, Any]) -> dict[str, Any]:
    """Return the context that shows an error and keeps the typed values, which is why the page does not refresh."""
    letter = number(posted.get("letter", "")) if posted.get("act") in SETTLING else None
    label = HOW if letter else standing["note_label"]
    uncertain = {each.letter_id for each in standing["page"].rows if each.state == Item.UNCERTAIN}
    place = letter or "note"
    return {
        "refused": sentences(refused, {"why": label, "note": label}),
        "note": posted.get("note", ""),
        "typed_in": place,
        "wrong": place if isinstance(refused, Invalid) else None,
        "has_field": standing["may_settle"] and letter in uncertain if letter else standing["may_act"],
        "refreshes": False,
    }


def _folded(text: str) -> str:
    """Join text from a multi-line field into one line."""
    return " ".join(text.split())


def _done(held: RedriveJob, by: Person, posted: QueryDict) -> str:
    """Apply the requested action and describe its result. Raises DomainError."""
    act, note = posted.get("act", ""), _folded(posted.get("note", ""))
    if act in SETTLING:
        return _settled(held, by, act, posted.get("letter", ""), note)
    if act not in _ACTS:
        raise DomainError("Unknown action.", "Use one of the buttons of this page.")
    return _ACTS[act](held, by, note)


def _settled(held: RedriveJob, by: Person, act: str, letter: str, why: str) -> str:
    found = DeadLetter.objects.select_related("source__integration", "source__broker__environment")
    uncertain = get_object_or_404(found.filter(items__job=held), pk=number(letter) or 0)
    settled = actions.settle_uncertain(uncertain, arrived=act == "arrived", reason=why, by=by)
    return f"Message {settled.pk} {actions.SETTLED_LABELS[settled.state]}."


def _start(held: RedriveJob, by: Person, note: str) -> str:
    jobs.start(held, by=by)
    return "Its messages are being collected."


def _approve(held: RedriveJob, by: Person, note: str) -> str:
    total = jobs.approve(held, by=by, note=note).total
    return f"Approved. The first message of {total:,} is sent."


def _pause(held: RedriveJob, by: Person, note: str) -> str:
    jobs.pause(held, reason=note, by=by)
    return "Paused. Nothing is sent until someone resumes it."


def _resume(held: RedriveJob, by: Person, note: str) -> str:
    jobs.resume(held, by=by, note=note)
    return "Resumed."


def _cancel(held: RedriveJob, by: Person, note: str) -> str:
    waiting = jobs.get_progress(held).waiting
    jobs.cancel(held, reason=note, by=by)
    return f"It is cancelled. {waiting:,} {'message' if waiting == 1 else 'messages'} that were waiting are open again."


_ACTS: Mapping[str, Act] = {
    "start": _start,
    "approve": _approve,
    "pause": _pause,
    "resume": _resume,
    "cancel": _cancel,
}
