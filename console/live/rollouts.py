"""A rollout: the errors with both versions, and completing it or rolling it back."""

from http import HTTPStatus

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods
from django_htmx.http import HttpResponseClientRefresh

from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.integration import subject
from console.live.release_comparison import compare_releases
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.models import Release, Rollout
from registry.services.live import rollouts
from registry.support.errors import DomainError


@require_http_methods(["GET", "HEAD", "POST"])
def rollout(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Show the page, or for htmx only the progress. When the rollout has ended, htmx reloads the page."""
    current_rollout = get_object_or_404(Rollout.objects.with_related(), integration__slug=slug, pk=key)
    if request.htmx.target == "progress":
        if not current_rollout.is_running:
            return HttpResponseClientRefresh()
        return render(request, "console/live/rollout_progress.html", {"rollout": current_rollout})
    by = get_user(request)
    status = HTTPStatus.OK
    problems: list[Problem] = []
    if request.method == "POST":
        is_completed = request.POST.get("act") == "complete"
        try:
            (rollouts.complete if is_completed else rollouts.roll_back)(
                current_rollout, by=by, note=request.POST.get("note", "")
            )
        except DomainError as error:
            problems, status = list_problems(error), get_status(error)
        else:
            served_revision = current_rollout.revision if is_completed else current_rollout.release.revision
            messages.success(
                request, f"{current_rollout.environment.name} serves {served_revision.version} to all instances."
            )
            return redirect("rollout", slug, key)
    changes = compare_releases(
        current_rollout.release, Release(environment=current_rollout.environment, revision=current_rollout.revision)
    )
    context = subject.build_head_context(subject.find(slug), by=by, tab="live") | {
        "rollout": current_rollout,
        "difference": changes,
        "comparison": changes.comparison,
        "problems": {problem.path: problem for problem in problems},
        "note": request.POST.get("note", ""),
        "may_complete": permissions.may_release(by),
        "may_roll_back": permissions.may_stop_rollout(by),
    }
    return render(request, "console/live/rollout.html", context, status=status)
