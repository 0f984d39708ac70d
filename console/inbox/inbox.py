"""The inbox: the tasks of the signed-in user, most urgent first, each with one action. News is listed below them."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, time
from typing import Any
from urllib.parse import urlsplit

from django.contrib.auth.views import redirect_to_login
from django.db.models import Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_safe

from console.change_sets import tasks as change_set_tasks
from console.current_user import get_user
from console.inbox import upkeep_tasks
from console.inbox.action_rows import DISCUSSION, DUE, LATE, NEWS, ActionRow
from console.lists.listings import load_only
from console.notifications import notices
from console.problems import rows as problem_rows
from console.requests import PageRequest
from console.set_up import steps
from console.templatetags.editing import as_text
from registry.access import permissions
from registry.dead_letters import waiting_sources
from registry.design.quantities.plurals import format_count
from registry.design.record.labels import format_path
from registry.models import Comment, Integration, Notice, Override, Person, RedriveJob, Review, Revision, Thread, Visit
from registry.models import inbox as queries
from registry.models.accounts.people import select_display_name
from registry.services.monitoring import outages
from registry.services.notifications import review_links
from registry.services.notifications.notices import mark_seen
from registry.services.set_up import organisation
from registry.support.page_paths import build_path, find_integration_slug

MAX_ROWS = 20
MAX_RECENT = 5
MAX_NOTICES = 100
STOP_POLLING = 286
"""The HTTP status that tells htmx to insert the response and stop polling."""
REQUEST_KINDS = (
    "review.opened",
    "review.reminded",
    "revision.review_due",
    "reorganisation.requested",
    "redrive.needs_person",
)
"""Notices that only announce a task. They are no news, also after it is done."""
STEP_KINDS = (
    "thread.moved",
    "review.changes_requested",
    "review.withdrawn",
    "review.restarted",
    "review.escalated",
    "review.stuck",
    "revision.approved",
    "integration.retirement_requested",
)
"""Notices that a task or a later notice about the same page replaces."""
MAX_URGENT_SOURCES = 5
REVIEW_FIELDS = ("version", "due_at", "integration__name", "integration__slug")
SIZE_FIELDS = ("change_note", "changed_fields", "is_breaking", "is_fully_compared", "dispute", "revision__based_on")
REVISION_FIELDS = ("revision__major", "revision__minor", "revision__integration__name", "revision__integration__slug")
VISIT_FIELDS = ("at", *REVISION_FIELDS, "review__version", "review__state")
OVERRIDE_FIELDS = ("integration__name", "integration__slug", "environment__name")


@dataclass(frozen=True, slots=True)
class PendingRows:
    """The first rows of a kind of task, and their total number up to a limit."""

    rows: tuple[Any, ...]
    count: str

    def __bool__(self) -> bool:
        return bool(self.rows)


NO_ROWS = PendingRows((), "0")


def inbox(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    if request.GET.get("show") == "earlier":
        return render(request, "console/inbox.html", notices.build_history_context(request))
    granted = permissions.get_permissions(by)
    drafts = queries.list_drafts(by, limit=MAX_ROWS + 1)
    present = queries.check_presence(by)
    is_administrator = "manage_catalog" in granted
    if is_administrator and not present.has_integrations and organisation.needs_set_up():
        return redirect("set-up")
    shows_steps = is_administrator and present.set_up_name is not None
    waiting = _load_waiting(by, granted, present)
    tasks = _list_tasks(by, granted, present, waiting, drafts)
    waiting["changed"] = NO_ROWS
    if present.has_visits:
        visits = Visit.objects.with_changes_for(by)
        waiting["changed"] = _load_first(visits, *VISIT_FIELDS, *_list_name_fields("review__ended_by"))
    listed_pages = {_get_page(task.url) for task in tasks}
    changes = list(_describe_changes(waiting["changed"].rows))
    rows = _merge_rows([*tasks, *(change for change in changes if _get_page(change.url) in listed_pages)])
    latest_notices = list(Notice.objects.filter(person=by)[:MAX_NOTICES]) if present.has_notices else []
    news = _list_news(latest_notices, changes, listed_pages)
    if request.method == "GET" and present.has_unread and latest_notices:
        mark_seen(by, latest_notices[0])
    review_urls = review_links.build_for_integrations({_get_reviewed_slug(row) for row in (*rows, *news)} - {""}, by)

    def list_others(integrations: Iterable[Any]) -> PendingRows:
        return _truncate(row for row in integrations if reverse("review", args=[row.slug]) not in listed_pages)

    context = waiting | {
        "tasks": [_name_rounds(row, review_urls) for row in rows],
        "news": [_name_rounds(row, review_urls) for row in news],
        "is_cut": _is_cut(waiting),
        "submitted": list_others(queries.list_submitted(by, limit=MAX_ROWS + 1)),
        "drafts": list_others(drafts),
        "recent": queries.list_recently_approved(limit=MAX_RECENT),
        "scheduled": queries.list_scheduled(limit=MAX_RECENT),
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
    by = get_user(request)
    granted = permissions.get_permissions(by)
    present = queries.check_presence(by)
    waiting = _load_waiting(by, granted, present)
    tasks = _list_tasks(by, granted, present, waiting, queries.list_drafts(by, limit=MAX_ROWS))
    context = {"count": len(_merge_rows(tasks)), "is_cut": _is_cut(waiting)}
    return render(request, "console/notifications/notices_count.html", context)


def _is_cut(waiting: dict[str, PendingRows]) -> bool:
    return any(pending.count.endswith("+") for pending in waiting.values())


def _load_waiting(by: Person, granted: frozenset[str], present: Any) -> dict[str, PendingRows]:
    return {
        "to_sign": _load_reviews_to_sign(by),
        "redrives": _load_waiting_redrives(by, granted),
        "to_answer": _load_first(Thread.objects.waiting_for(by), "path", "revision__state", *REVISION_FIELDS)
        if present.has_threads
        else NO_ROWS,
    }


def _list_tasks(
    by: Person, granted: frozenset[str], present: Any, waiting: dict[str, PendingRows], drafts: list[Any]
) -> list[ActionRow]:
    urgent_sources = (
        waiting_sources.list_longest_waiting(by, limit=MAX_URGENT_SOURCES) if present.has_dead_letters else []
    )
    works_alone = present.is_alone and "approve_revision" in granted
    tasks = [
        *(_build_outage_tasks() if "override_settings" in granted else ()),
        *problem_rows.describe_dead_letters(
            source for source in urgent_sources if source.is_mine or "redrive_letters" in granted
        ),
        *_build_signature_tasks(waiting["to_sign"].rows),
        *(change_set_tasks.build_tasks(by) if present.has_change_sets else ()),
        *_build_redrive_tasks(waiting["redrives"].rows),
        *(
            _build_override_tasks(by, works_alone=works_alone)
            if granted & {"override_settings", "approve_revision"}
            else ()
        ),
        *(
            _build_retirement_tasks(Integration.objects.awaiting_retirement(by)[:MAX_ROWS])
            if "approve_revision" in granted
            else ()
        ),
        *(_build_confirmation_tasks(by) if present.has_due_reviews else ()),
        *upkeep_tasks.build(by, granted, present, limit=MAX_ROWS),
        *_build_revision_tasks(drafts[:MAX_ROWS]),
        *_build_comment_tasks(waiting["to_answer"].rows),
    ]
    tasks.sort(key=lambda task: (task.urgency, task.moment))
    return tasks


def _merge_rows(tasks: list[ActionRow]) -> list[ActionRow]:
    """Return one row for each page: its most urgent task."""
    rows: dict[str, ActionRow] = {}
    for task in tasks:
        page = _get_page(task.url)
        rows[page] = _join_tasks(rows[page], task) if page in rows else task
    return list(rows.values())


def _list_news(latest_notices: list[Notice], changes: list[ActionRow], task_pages: set[str]) -> list[ActionRow]:
    """Return what is unread and the latest of the rest. Of the steps of a review, only the last is news."""
    covered_pages = set(task_pages)
    rows: list[ActionRow] = []
    for notice in sorted(latest_notices, key=lambda notice: notice.at, reverse=True):
        page = _get_page(notice.url)
        is_outdated = notice.kind in STEP_KINDS and page in covered_pages
        is_old = notice.read_at is not None and len(rows) >= MAX_RECENT
        if notice.kind in REQUEST_KINDS or is_outdated or is_old:
            continue
        rows.append(notices.describe(notice))
        covered_pages.add(page)
    return [*rows[:MAX_ROWS], *(change for change in changes if _get_page(change.url) not in covered_pages)]


def _get_reviewed_slug(row: ActionRow) -> str:
    slug = find_integration_slug(row.url)
    if slug and urlsplit(row.url).path == build_path("review", slug):
        return slug
    return ""


def _name_rounds(row: ActionRow, review_urls: dict[str, str]) -> ActionRow:
    review_url = review_urls.get(_get_reviewed_slug(row))
    if review_url is None:
        return row
    _, separator, fragment = row.url.partition("#")
    return replace(row, url=review_url + separator + fragment)


def _join_tasks(first: ActionRow, other: ActionRow) -> ActionRow:
    """Add the other task's text. A link to a thread is taken, except where the work begins at the top."""
    detail = f"{other.detail} " if "#thread" in other.url else ""
    url = first.url
    if "#thread" in other.url and "#" not in url and not first.begins_at_top:
        url = other.url
    return replace(first, text=f"{first.text} · {detail}{other.text}", url=url)


def _get_page(url: str) -> str:
    """The document of a version and its review are one subject."""
    path = urlsplit(url).path
    slug = find_integration_slug(path)
    if slug and path == build_path("design", slug):
        return build_path("review", slug)
    return path


def _build_outage_tasks() -> Iterator[ActionRow]:
    callers = [caller for caller in outages.list_troubled_callers() if caller.environment.is_production]
    broken = [outage for outage in outages.group_by_provider(callers) if outage.is_broken]
    return problem_rows.describe_outages(broken[:MAX_ROWS])


def _load_first(queryset: QuerySet[Any], *fields: str) -> PendingRows:
    return _truncate(load_only(queryset, *fields)[: MAX_ROWS + 1])


def _truncate(all_rows: Iterable[Any]) -> PendingRows:
    rows = tuple(all_rows)
    return PendingRows(rows[:MAX_ROWS], f"{MAX_ROWS}+" if len(rows) > MAX_ROWS else str(len(rows)))


def _list_name_fields(person: str) -> tuple[str, ...]:
    return tuple(f"{person}__{field}" for field in ("first_name", "last_name", "username"))


def _load_reviews_to_sign(by: Person) -> PendingRows:
    reviews = Review.objects.waiting_for(by).annotate(author=select_display_name("submitted_by"))
    reviews = reviews.filter(change_set_entry=None)
    return _truncate(reviews.values_list(*REVIEW_FIELDS, *SIZE_FIELDS, "author", named=True)[: MAX_ROWS + 1])


def _load_waiting_redrives(by: Person, granted: frozenset[str]) -> PendingRows:
    """Return the redrives that `permissions.may_second` lets this user approve, and their own that ask something."""
    if not granted & {"redrive_letters", "approve_revision"}:
        return NO_ROWS
    needs_approval = Q(state=RedriveJob.State.AWAITING_APPROVAL) & ~Q(requested_by=by)
    needs_answer = Q(requested_by=by, is_report_due=True) & ~Q(question="")
    jobs = RedriveJob.objects.filter(needs_approval | needs_answer)
    source_fields = ("source__integration__name", "source__team__name", "source__broker__environment__name")
    return _load_first(
        jobs.order_by("requested_at", "id"),
        "total",
        "question",
        "source__place",
        "reason",
        "requested_at",
        *source_fields,
        *_list_name_fields("requested_by"),
    )


def _build_signature_tasks(reviews: Iterable[Any]) -> Iterator[ActionRow]:
    now = timezone.now()
    for review in reviews:
        verdict = ", not fully compared" if review.is_fully_compared is False else ""
        if review.is_breaking and review.revision__based_on:
            verdict = ", breaking"
        size = "First version"
        if review.revision__based_on and review.changed_fields is not None:
            is_in_record = review.changed_fields or not verdict
            subject = format_count(review.changed_fields, "field") if is_in_record else "Only the API description"
            size = f"{subject} changed"
        verdict += " (disputed)" if review.dispute else ""
        yield ActionRow(
            LATE if review.due_at < now else DUE,
            review.due_at,
            "due",
            "edit",
            review.integration__name,
            review.version,
            f"{size}{verdict}. " + ": ".join(filter(None, (review.author, review.change_note))),
            reverse("review", args=[review.integration__slug]),
            "Sign",
            begins_at_top=True,
        )


def _build_redrive_tasks(jobs: Iterable[Any]) -> Iterator[ActionRow]:
    for job in jobs:
        urgency, text, action = DUE, f"{job.requested_by.name}: {job.reason}", "Approve"
        if job.question:
            urgency, text, action = LATE, f"{job.source.place}: {job.get_question_display()}", "Decide"
        yield ActionRow(
            urgency,
            job.requested_at,
            "requested",
            "up",
            f"Redrive {format_count(job.total, 'message')} of {job.source.owner.name}",
            job.source.broker.environment.name,
            text,
            reverse("redrive", args=[job.pk]),
            action,
        )


def _build_override_tasks(by: Person, *, works_alone: bool) -> Iterator[ActionRow]:
    ended = Override.objects.to_review().order_by("ended_at")
    if not works_alone:
        ended = ended.exclude(begun_by=by)
    overrides = load_only(ended, "ended_at", "reason", *OVERRIDE_FIELDS, *_list_name_fields("begun_by"))[:MAX_ROWS]
    return (replace(row, urgency=DUE) for row in problem_rows.describe_overrides(overrides))


def _build_retirement_tasks(integrations: Iterable[Integration]) -> Iterator[ActionRow]:
    for integration in integrations:
        assert integration.retirement_requested_at is not None
        assert integration.retirement_requested_by is not None
        yield ActionRow(
            DUE,
            integration.retirement_requested_at,
            "requested",
            "cross",
            f"Retire {integration.name}",
            "",
            f"{integration.retirement_requested_by.name}: {integration.retirement_reason}",
            reverse("retire", args=[integration.slug]),
            "Decide",
        )


def _build_confirmation_tasks(by: Person) -> Iterator[ActionRow]:
    rows = Integration.objects.awaiting_confirmation(by).values_list("name", "slug", "review_due_on")
    for name, slug, due_on in rows[:MAX_ROWS]:
        assert due_on is not None
        due_at = datetime.combine(due_on, time.max, UTC)
        yield ActionRow(
            LATE if due_at < timezone.now() else DISCUSSION,
            due_at,
            "due",
            "hint",
            name,
            "",
            "Is the design still correct? Confirm it, or start a draft.",
            reverse("confirm", args=[slug]),
            "Check",
        )


def _build_revision_tasks(integrations: Iterable[Any]) -> Iterator[ActionRow]:
    for integration in integrations:
        if integration.last_review == Review.State.CHANGES_REQUESTED:
            yield ActionRow(
                DUE,
                integration.updated_at,
                "saved",
                "edit",
                integration.name,
                integration.version,
                "Changes were requested.",
                reverse("review", args=[integration.slug]),
                "Revise",
                begins_at_top=True,
            )


def _build_comment_tasks(threads: Iterable[Any]) -> Iterator[ActionRow]:
    threads = list(threads)
    comments = Comment.objects.with_changes().select_related("by").in_bulk([thread.last for thread in threads])
    for thread in threads:
        last = comments[thread.last]
        integration = thread.revision.integration
        page = "design" if thread.revision.state == Revision.State.DRAFT else "review"
        text = last.current_text or f"proposes “{as_text(last.proposal)}”"
        if last.is_deleted:
            text = "(deleted)"
        yield ActionRow(
            DISCUSSION,
            last.at,
            "",
            "hint",
            integration.name,
            format_path(thread.path),
            f"{last.by.name}: {text}",
            f"{reverse(page, args=[integration.slug])}#thread-{thread.pk}",
            "Reply",
        )


def _describe_changes(visits: Iterable[Any]) -> Iterator[ActionRow]:
    for visit in visits:
        news = []
        if visit.newer:
            news.append("Submitted again since you saw it")
        elif visit.review.ended_by:
            news.append(f"{visit.review.get_state_display()} by {visit.review.ended_by.name}")
        if visit.comments:
            news.append(format_count(visit.comments, "comment"))
        url = reverse("review", args=[visit.revision.integration.slug])
        if visit.comments and not visit.newer:
            url += "#discussion"
        yield ActionRow(
            NEWS,
            visit.at,
            "viewed",
            "outline",
            visit.revision.integration.name,
            visit.newer or visit.review.version,
            "; ".join(news),
            url,
            "View changes",
        )
