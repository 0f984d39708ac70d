"""A rollout: the errors with both versions, and completing it or rolling it back."""

from http import HTTPStatus

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST, require_safe
from django_htmx.http import HttpResponseClientRefresh

from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.forms.action_forms import NoteForm, TextField
from console.integration import subject
from console.releases.release_comparison import compare_releases
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.models import Release, Rollout
from registry.releases import rollouts
from registry.releases.plans.loading import load_state, make_plans
from registry.releases.plans.state import Action, Step
from registry.support.errors import DomainError


class EndForm(NoteForm):
    stop_plan = TextField()
    completion_plan = TextField()


@require_safe
def rollout(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Show the page, or for htmx only the progress. When the rollout has ended, htmx reloads the page."""
    current_rollout = _get_rollout(slug, key)
    if request.htmx.target != "progress":
        return _render_page(request, slug, current_rollout)
    if not current_rollout.is_running:
        return HttpResponseClientRefresh()
    return render(request, "console/releases/rollout_progress.html", {"rollout": current_rollout})


@require_POST
def complete(request: PageRequest, slug: str, key: int) -> HttpResponse:
    current_rollout = _get_rollout(slug, key)
    typed = EndForm.read(request)
    try:
        rollouts.complete(current_rollout, by=get_user(request), note=typed["note"], seen_plan=typed["completion_plan"])
    except DomainError as error:
        return _render_page(request, slug, current_rollout, error)
    return _confirm(request, slug, current_rollout, current_rollout.revision.version)


@require_POST
def roll_back(request: PageRequest, slug: str, key: int) -> HttpResponse:
    current_rollout = _get_rollout(slug, key)
    typed = EndForm.read(request)
    try:
        rollouts.roll_back(current_rollout, by=get_user(request), note=typed["note"], seen_plan=typed["stop_plan"])
    except DomainError as error:
        return _render_page(request, slug, current_rollout, error)
    return _confirm(request, slug, current_rollout, current_rollout.release.revision.version)


def _get_rollout(slug: str, key: int) -> Rollout:
    return get_object_or_404(Rollout.objects.with_related(), integration__slug=slug, pk=key)


def _confirm(request: PageRequest, slug: str, ended_rollout: Rollout, version: str) -> HttpResponse:
    messages.success(request, f"{version} is live for all instances in {ended_rollout.environment.name}.")
    return redirect("rollout", slug, ended_rollout.pk)


def _render_page(
    request: PageRequest, slug: str, current_rollout: Rollout, refusal: DomainError | None = None
) -> HttpResponse:
    by = get_user(request)
    status = HTTPStatus.OK
    problems: list[Problem] = []
    if refusal:
        problems, status = list_problems(refusal), get_status(refusal)
    changes = compare_releases(
        current_rollout.release, Release(environment=current_rollout.environment, revision=current_rollout.revision)
    )
    context = subject.build_head_context(subject.find(slug), by=by, tab="live") | {
        "rollout": current_rollout,
        "difference": changes,
        "comparison": changes.comparison,
        "problems": {problem.path: problem for problem in problems},
        "note": NoteForm.read(request)["note"],
        "may_complete": permissions.may_release(by),
        "may_roll_back": permissions.may_stop_rollout(by),
    }
    if current_rollout.is_running:
        state, environment = load_state(current_rollout.integration), current_rollout.environment
        steps = {
            "stop_plan": Step(action=Action.ROLL_BACK_ROLLOUT, environment=environment),
            "completion_plan": Step(action=Action.COMPLETE_ROLLOUT, environment=environment),
            "due_plan": Step(action=Action.COMPLETE_ROLLOUT, environment=environment, is_automatic=True),
        }
        context |= zip(steps, make_plans([(state, step) for step in steps.values()]), strict=True)
    return render(request, "console/releases/rollout.html", context, status=status)
