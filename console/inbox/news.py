"""What has happened, and asks nothing of the user."""

from collections.abc import Iterable, Iterator
from typing import Any

from django.urls import reverse

from console.notifications import notices
from registry.design.phrases import format_count
from registry.inbox.action_rows import NEWS, ActionRow, Task, get_page
from registry.inbox.pending_rows import MAX_ROWS
from registry.inbox.upkeep_tasks import select_stuck_reviews
from registry.models import Integration, Notice
from registry.models.inbox import select_recently_approved
from registry.notifications import kinds
from registry.notifications.task_kinds import TaskKind

MAX_RECENT = 5


def list_news(latest_notices: list[Notice], changes: list[ActionRow], task_pages: set[str]) -> list[ActionRow]:
    """Return what is unread and the latest of the rest. Of the steps of a review, only the last is news."""
    covered_pages = set(task_pages)
    rows: list[ActionRow] = []
    for notice in sorted(_drop_mended_reviews(latest_notices), key=lambda notice: notice.at, reverse=True):
        page = get_page(notice.url)
        nature = kinds.get_stored(notice.kind).nature
        is_outdated = nature is kinds.STEP and page in covered_pages
        is_old = notice.read_at is not None and len(rows) >= MAX_RECENT
        if nature is kinds.REQUEST or is_outdated or is_old:
            continue
        rows.append(notices.describe(notice))
        covered_pages.add(page)
    return [*rows[:MAX_ROWS], *(change for change in changes if get_page(change.url) not in covered_pages)]


def list_other_approvals(news: list[ActionRow]) -> list[Any]:
    """Return the latest approvals, without the versions that the news already name."""
    subjects = {row.title.partition(": ")[2] for row in news}
    approvals = select_recently_approved()[:MAX_RECENT]
    return [approval for approval in approvals if f"{approval.name} {approval.approved_version}" not in subjects]


def _drop_mended_reviews(latest_notices: list[Notice]) -> list[Notice]:
    """Leave out the notices of stuck reviews that can finish again."""
    stuck_notices = [notice for notice in latest_notices if notice.kind == kinds.REVIEW_STUCK.name]
    ids = {notice: notice.get_subject_id(Integration) for notice in stuck_notices}
    stuck_ids = {review.integration_id for review in select_stuck_reviews().filter(integration__in=ids.values())}
    return [notice for notice in latest_notices if notice not in ids or ids[notice] in stuck_ids]


def describe_changes(visits: Iterable[Any], tasks: Iterable[Task]) -> Iterator[ActionRow]:
    """Yield a row for each review with news since the user's last visit. `newer` is a version submitted since."""
    returned_urls = {task.url for task in tasks if task.kind == TaskKind.REVISE}
    for visit in visits:
        url = reverse("review", args=[visit.revision.integration.slug])
        news = []
        if visit.newer:
            news.append("Submitted again since you saw it")
        elif visit.review.ended_by and url not in returned_urls:
            news.append(f"{visit.review.get_state_display()} by {visit.review.ended_by.name}")
        if visit.comments:
            news.append(format_count(visit.comments, "comment"))
        if not news:
            continue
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
