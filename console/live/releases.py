"""The releases of an integration: their differences, and promoting, scheduling and rolling back."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import wraps
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from console.comparisons.comparison_page import render_comparison
from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.forms.action_forms import NumberField, ReasonForm, TextField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.integration import subject
from console.lists.listings import clean_param
from console.live.release_comparison import Difference, build_sides, compare_releases
from console.requests import PageRequest, View
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.models import Environment, InstanceReport, Integration, Release, Revision, ScheduledRelease
from registry.models.live.instances import SILENT_AFTER
from registry.models.monitoring.history import load_around
from registry.services.live import release_checks, releases, roll_backs, rollouts, schedules
from registry.services.withholding import guards
from registry.support.errors import DomainError, Invalid

PLAN_FIELDS = (
    ("percent", "Share of instances, in percent", "Rounded up to whole instances."),
    ("minutes", "Minutes to watch", "After that, all instances get the version."),
    (
        "tolerance_percent",
        "Tolerance, in percentage points",
        "The version is rolled back if it adds more than this to the error rate.",
    ),
)
allow_get_and_post = require_http_methods(["GET", "HEAD", "POST"])


class SeenReleaseForm(ReasonForm):
    seen = NumberField()


class ReleaseForm(SeenReleaseForm):
    version = TextField()
    """The form names its version, because another one may be approved or promoted while the page is open."""
    when = TextField()
    due_at = TextField()
    percent = TextField(default=None)
    minutes = TextField(default=None)
    tolerance_percent = TextField(default=None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Candidate:
    """The version that a page offers to release, and the releases around it."""

    integration: Integration
    environment: Environment
    revision: Revision
    before: Release | None
    source: Release | None
    """What the environment that this one is promoted from serves."""


def diff(request: PageRequest, slug: str) -> HttpResponse:
    """Show the differences between two releases in one environment."""
    integration = subject.find(slug)
    environment = _get_environment(request.GET.get("environment", ""))
    new = _get_release(integration, environment, request.GET.get("to", ""))
    if request.GET.get("from"):
        old: Release | None = _get_release(integration, environment, request.GET["from"])
    elif new.kind == Release.Kind.ROLLOUT:
        return redirect("rollout", slug, new.rollout.pk)
    else:
        earlier = _select_releases(integration, environment).filter(number__lt=new.number)
        old = earlier.order_by("-number").first()
    before, after, forced = build_sides(old, new)
    context = {
        "environment": environment,
        "old": old,
        "new": new,
        "forced": forced,
        "periods": dict(zip(("Before", "After"), load_around(new), strict=True)),
    }
    return render_comparison(request, integration, before, after, context)


@require_safe
def release(request: PageRequest, slug: str) -> HttpResponse:
    """Release an approved revision in an environment, now or at a scheduled time, or promote it from another
    environment.
    """
    return _render_release_page(request, _load_candidate(request, slug))


def _release_action(action: Callable[[PageRequest, Candidate, FormData], HttpResponse]) -> View:
    """Give an action the version and the form, and show its refusal on the page."""

    @require_POST
    @wraps(action)
    def view(request: PageRequest, slug: str) -> HttpResponse:
        candidate = _load_candidate(request, slug)
        try:
            return action(request, candidate, ReleaseForm.read(request))
        except DomainError as error:
            return _render_release_page(request, candidate, error)

    return view


@_release_action
def release_now(request: PageRequest, candidate: Candidate, typed: FormData) -> HttpResponse:
    by, revision, environment = get_user(request), candidate.revision, candidate.environment
    if candidate.source and candidate.source.revision_id == revision.pk:
        releases.promote(candidate.integration, environment, by=by, reason=typed["reason"], seen_release=typed["seen"])
    else:
        releases.publish(revision, environment, by=by, reason=typed["reason"], seen_release=typed["seen"])
    messages.success(request, f"{revision.version} is live in {environment.name}.")
    return subject.redirect_to_live(candidate.integration, environment)


@_release_action
def schedule(request: PageRequest, candidate: Candidate, typed: FormData) -> HttpResponse:
    by, revision, environment = get_user(request), candidate.revision, candidate.environment
    due_at = _parse_due_at(typed["due_at"])
    scheduled = schedules.schedule(
        revision, environment, due_at=due_at, by=by, reason=typed["reason"], seen_release=typed["seen"]
    )
    message = f"{revision.version} goes live in {environment.name} on {scheduled.due_at:%d %B %Y, %H:%M} UTC."
    messages.success(request, message)
    return subject.redirect_to_live(candidate.integration, environment)


@_release_action
def start_rollout(request: PageRequest, candidate: Candidate, typed: FormData) -> HttpResponse:
    by, plan = get_user(request), _parse_plan(typed)
    started = rollouts.start(
        candidate.revision, candidate.environment, plan, by=by, reason=typed["reason"], seen_release=typed["seen"]
    )
    return redirect("rollout", candidate.integration.slug, started.pk)


def _load_candidate(request: PageRequest, slug: str) -> Candidate:
    integration = subject.find(slug)
    environment = _get_environment(request.GET.get("environment", ""))
    permissions.require_releaser(get_user(request))
    before = releases.get_in_force(integration, environment)
    source = None
    if environment.promoted_from:
        source = releases.get_in_force(integration, environment.promoted_from)
    revision = source.revision if source else integration.in_force
    if version := ReleaseForm.read(request)["version"] or request.GET.get("version", ""):
        revision = subject.get_revision(integration, version)
    if revision is None:
        raise Http404("This integration has no version that can be released there.")
    return Candidate(integration=integration, environment=environment, revision=revision, before=before, source=source)


def _render_release_page(
    request: PageRequest, candidate: Candidate, refusal: DomainError | None = None
) -> HttpResponse:
    by, integration, environment = get_user(request), candidate.integration, candidate.environment
    before, revision = candidate.before, candidate.revision
    typed = {name: text for name, text in ReleaseForm.read(request).items() if text is not None}
    problems: list[Problem] = []
    status = HTTPStatus.OK
    if refusal:
        problems, status = list_problems(refusal), get_status(refusal)
    planned_release = _plan_release(before, environment, revision)
    is_served = before is not None and before.revision_id == revision.pk
    earlier_roll_backs = roll_backs.list_roll_backs(before, revision.record) if before and not is_served else []
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "undone_roll_backs": [roll_back for roll_back in earlier_roll_backs if roll_back.repeated],
        "environment": environment,
        "source": candidate.source,
        "before": before,
        "revision": revision,
        "is_served": is_served,
        "problems": {problem.path: problem for problem in problems},
        "posted": typed,
        "plan": [(name, *texts, typed.get(name, getattr(rollouts.Plan(), name))) for name, *texts in PLAN_FIELDS],
        "warnings": release_checks.list_release_warnings(revision, environment),
        "checks": [] if is_served else release_checks.check_release(integration, revision, environment),
        **_build_diff_context(compare_releases(before, planned_release)),
    }
    return render(request, "console/live/release.html", context, status=status)


@allow_get_and_post
def roll_back(request: PageRequest, slug: str) -> HttpResponse:
    """Release older settings again, after showing the differences and asking for a reason."""
    integration = subject.find(slug)
    environment = _get_environment(request.GET.get("environment", ""))
    target = _get_release(integration, environment, request.GET.get("to", ""))
    by = get_user(request)
    problem = None
    status = HTTPStatus.OK
    permissions.require_releaser(by)
    before = releases.get_in_force(integration, environment)
    assert before is not None
    typed = SeenReleaseForm.read(request)
    if request.method == "POST":
        try:
            new_release = releases.roll_back(target, by=by, reason=typed["reason"], seen_release=typed["seen"])
        except DomainError as error:
            problem, status = error, get_status(error)
        else:
            messages.success(request, f"{new_release.revision.version} is live again in {environment.name}.")
            warn_without_instances(request, integration, environment)
            return subject.redirect_to_live(integration, environment)
    # An override would hide the values that it covers, which are usually those that are rolled back.
    old, new = (_plan_release(None, environment, release.revision) for release in (before, target))
    waiting = ScheduledRelease.objects.waiting().filter(integration=integration, environment=environment)
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "environment": environment,
        "target": target,
        "withheld_warning": guards.has_withheld_text(target.revision) and guards.RELEASE_WARNING,
        "before": before,
        "scheduled": waiting.select_related("revision").first(),
        "reason": typed["reason"],
        "problem": problem,
        **_build_diff_context(compare_releases(old, new)),
    }
    return render(request, "console/live/roll_back.html", context, status=status)


def warn_without_instances(request: PageRequest, integration: Integration, environment: Environment) -> None:
    if warning := explain_missing_instances(integration, environment):
        messages.warning(request, warning)


def explain_missing_instances(integration: Integration, environment: Environment) -> str:
    """In an outage, nobody should rely on settings that no service may read."""
    reports = InstanceReport.objects.filter(integration=integration, environment=environment)
    if reports.filter(reported_at__gte=timezone.now() - SILENT_AFTER).exists():
        return ""
    consequence = "Calls only change for services that fetch their settings from the registry."
    return f"No instance reports in {environment.name}. {consequence}"


@require_POST
def cancel(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Cancel a scheduled release."""
    scheduled = get_object_or_404(
        ScheduledRelease.objects.select_related("integration", "environment", "revision"),
        integration__slug=slug,
        pk=key,
    )
    schedules.cancel(scheduled, by=get_user(request))
    message = f"{scheduled.revision.version} will not go live in {scheduled.environment.name} at that time."
    messages.success(request, message)
    return subject.redirect_to_live(scheduled.integration, scheduled.environment)


def _plan_release(before: Release | None, environment: Environment, revision: Revision) -> Release:
    """Return the release that would be created. An active override continues to apply to it."""
    return Release(environment=environment, revision=revision, override=before.override if before else None)


def _build_diff_context(changes: Difference) -> dict[str, Any]:
    return {"difference": changes, "comparison": changes.comparison}


def _get_environment(slug: str) -> Environment:
    return get_object_or_404(Environment.objects.select_related("promoted_from"), slug=clean_param(slug))


def _select_releases(integration: Integration, environment: Environment) -> Any:
    queryset = Release.objects.filter(integration=integration, environment=environment).defer("body")
    return queryset.with_actor().select_related("revision", "override", "environment", "released_by")


def _get_release(integration: Integration, environment: Environment, text: str) -> Release:
    numbered_release: Release = get_object_or_404(_select_releases(integration, environment), number=parse_number(text))
    return numbered_release


def _parse_plan(typed: FormData) -> rollouts.Plan:
    """Read the plan of a rollout. A value that isn't a number is refused as out of range."""
    values = {name: parse_number((typed[name] or "").strip()) for name in rollouts.RANGES}
    return rollouts.Plan(**{name: -1 if value is None else value for name, value in values.items()})


def _parse_due_at(text: str) -> datetime:
    try:
        return datetime.fromisoformat(text).replace(tzinfo=UTC)
    except ValueError:
        raise Invalid([Problem("due_at", "is not a date and time", "Choose a day and a time, in UTC.")]) from None
