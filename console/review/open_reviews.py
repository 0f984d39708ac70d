"""The list of open reviews, with the people for whom each waits."""

from django.contrib import messages
from django.db.models import OuterRef, Subquery
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_POST, require_safe

from console import wait_texts
from console.current_user import get_user
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.design.diff.consequence import format_names
from registry.models import Review, paginate
from registry.review import reminders
from registry.signing import waits
from registry.support.errors import Conflict

PAGE_SIZE = 25


@require_safe
def open_reviews(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    recent_reminders = reminders.select_recent_reminders().filter(review=OuterRef("pk"))
    reviews = waits.select_with_facts(Review.objects.open())
    reviews = reviews.annotate(reminded_at=Subquery(recent_reminders.values("at")[:1]))
    page = paginate(reviews, order="id", cursor=read_cursor(request.GET), size=PAGE_SIZE)
    may_remind = permissions.may_comment(by)
    rows = []
    for review, review_waits in waits.load_waits(page.rows).items():
        rows.append(
            {
                "review": review,
                "awaited": wait_texts.list_rows(review_waits, by),
                "is_overdue": review.due_at < timezone.now(),
                "may_remind": may_remind and reminders.list_remindable(review_waits, by),
            }
        )
    return render(request, "console/review/open_reviews.html", {"page": page, "rows": rows})


@require_POST
def remind(request: PageRequest, slug: str) -> HttpResponse:
    latest_round = get_object_or_404(Review.objects.filter(integration__slug=slug).order_by("-id")[:1])
    try:
        people = reminders.remind_now(latest_round, by=get_user(request))
    except Conflict as error:
        messages.warning(request, f"{error.message} {error.fix}")
    else:
        messages.success(request, f"Reminded {format_names(person.name for person in people)}.")
    if request.GET.get("from") == "review":
        return redirect("review", slug)
    return redirect("open-reviews")
