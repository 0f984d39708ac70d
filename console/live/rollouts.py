"""A rollout: the errors with both versions, and completing it or rolling it back."""

from http import HTTPStatus

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods
from django_htmx.http import HttpResponseClientRefresh

from console import subject
from console.error_pages import problems_of, status_of
from console.live.release_comparison import difference
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import DomainError
from registry.models import Release, Rollout
from registry.record.findings import Problem
from registry.services.live import rollouts


@require_http_methods(["GET", "HEAD", "POST"])
def rollout(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Show the page, or for htmx only the progress. When the rollout has ended, htmx reloads the page."""
    found = get_object_or_404(Rollout.objects.with_related(), integration__slug=slug, pk=key)
    if request.htmx.target == "progress":
        if not found.is_running:
            return HttpResponseClientRefresh()
        return render(request, "console/live/rollout_progress.html", {"rollout": found})
    by, status = signed_in(request), HTTPStatus.OK
    problems: list[Problem] = []
    if request.method == "POST":
        is_completed = request.POST.get("act") == "complete"
        try:
            (rollouts.complete if is_completed else rollouts.roll_back)(found, by=by, note=request.POST.get("note", ""))
        except DomainError as refused:
            problems, status = problems_of(refused), status_of(refused)
        else:
            served = found.revision if is_completed else found.release.revision
            messages.success(request, f"{found.environment.name} serves {served.version} to all instances.")
            return redirect("rollout", slug, key)
    changes = difference(found.release, Release(environment=found.environment, revision=found.revision))
    context = subject.head(subject.find(slug), by=by, tab="live") | {
        "rollout": found,
        "difference": changes,
        "comparison": changes.comparison,
        "problems": {each.path: each for each in problems},
        "note": request.POST.get("note", ""),
        "may_complete": permissions.may_release(by),
        "may_roll_back": permissions.may_stop_rollout(by),
    }
    return render(request, "console/live/rollout.html", context, status=status)
