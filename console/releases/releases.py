"""The releases of an integration: their differences, and promoting, scheduling and rolling back.

A form's fields `plan…` hold the digests of the plans that its page showed.
"""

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
from console.forms.action_forms import ReasonForm, TextField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.integration import subject
from console.lists.listings import clean_param
from console.releases.release_comparison import Difference, build_sides, compare_plan, list_risky_changes
from console.requests import PageRequest, View
from registry.access import permissions
from registry.change_sets.remnants import describe_fellow_records
from registry.design.record.findings import Problem
from registry.models import Environment, InstanceReport, Integration, Release, Revision, ScheduledRelease
from registry.models.monitoring.history import load_around
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring.gates import release_checks
from registry.releases import releases, rollouts, schedules
from registry.releases.plans.loading import load_state, make_plans
from registry.releases.plans.notes import describe_missing_url, list_notes
from registry.releases.plans.plan import Plan
from registry.releases.plans.risks import list_missing_urls
from registry.releases.plans.state import Action, RolloutOptions, Step
from registry.support.errors import DomainError, Invalid
from registry.withholding import guards

ROLLOUT_FIELDS = (
    ("percent", "Share of instances, in percent", "Rounded up to whole instances."),
    ("minutes", "Minutes to watch", "After that, all instances get the version."),
    (
        "tolerance_percent",
        "Tolerance, in percentage points",
        "The version is rolled back if more calls fail, or fewer succeed, by more than this.",
    ),
)
allow_get_and_post = require_http_methods(["GET", "HEAD", "POST"])


class RollBackForm(ReasonForm):
    plan = TextField()


class ReleaseForm(ReasonForm):
    version = TextField()
    """The form names its version, because another one may be approved or promoted while the page is open."""
    when = TextField()
    plan_now = TextField()
    plan_later = TextField()
    plan_gradually = TextField()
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
    source: Release | None
    """What the environment that this one is promoted from serves."""

    @property
    def is_promotion(self) -> bool:
        return self.source is not None and self.source.revision_id == self.revision.pk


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
    if candidate.is_promotion:
        releases.promote(
            candidate.integration,
            environment,
            by=by,
            reason=typed["reason"],
            revision=revision,
            seen_plan=typed["plan_now"],
        )
    else:
        releases.publish(revision, environment, by=by, reason=typed["reason"], seen_plan=typed["plan_now"])
    messages.success(request, f"{revision.version} is live in {environment.name}.")
    return subject.redirect_to_live(candidate.integration, environment)


@_release_action
def schedule(request: PageRequest, candidate: Candidate, typed: FormData) -> HttpResponse:
    by, revision, environment = get_user(request), candidate.revision, candidate.environment
    due_at = _parse_due_at(typed["due_at"])
    scheduled = schedules.schedule(
        revision, environment, due_at=due_at, by=by, reason=typed["reason"], seen_plan=typed["plan_later"]
    )
    message = f"{revision.version} is scheduled in {environment.name} for {scheduled.due_at:%d %B %Y, %H:%M} UTC."
    messages.success(request, message)
    return subject.redirect_to_live(candidate.integration, environment)


@_release_action
def start_rollout(request: PageRequest, candidate: Candidate, typed: FormData) -> HttpResponse:
    by, options = get_user(request), _parse_options(typed)
    started = rollouts.start(
        candidate.revision,
        candidate.environment,
        options,
        by=by,
        reason=typed["reason"],
        seen_plan=typed["plan_gradually"],
    )
    return redirect("rollout", candidate.integration.slug, started.pk)


def _load_candidate(request: PageRequest, slug: str) -> Candidate:
    integration = subject.find(slug)
    environment = _get_environment(request.GET.get("environment", ""))
    permissions.require_releaser(get_user(request))
    source = None
    if environment.promoted_from:
        source = releases.get_in_force(integration, environment.promoted_from)
    revision = source.revision if source else integration.in_force
    if version := ReleaseForm.read(request)["version"] or request.GET.get("version", ""):
        revision = subject.get_revision(integration, version)
    if revision is None:
        raise Http404("This integration has no version that can be released there.")
    return Candidate(integration=integration, environment=environment, revision=revision, source=source)


def _render_release_page(
    request: PageRequest, candidate: Candidate, refusal: DomainError | None = None
) -> HttpResponse:
    by, integration, environment = get_user(request), candidate.integration, candidate.environment
    revision = candidate.revision
    typed = {name: text for name, text in ReleaseForm.read(request).items() if text is not None}
    problems: list[Problem] = []
    status = HTTPStatus.OK
    if refusal:
        problems, status = list_problems(refusal), get_status(refusal)
    state = load_state(integration)
    steps = (
        Step(
            action=Action.PROMOTE if candidate.is_promotion else Action.PUBLISH,
            environment=environment,
            revision=revision,
        ),
        Step(action=Action.SCHEDULE, environment=environment, revision=revision),
        rollouts.build_start(state, revision, environment, RolloutOptions()),
    )
    plan, later, gradually = make_plans([(state, step) for step in steps])
    is_served = plan.before.revision == revision
    verdict = release_checks.Verdict([], []) if is_served else release_checks.check_plan(plan)
    checks = sorted(verdict.checks, key=lambda check: check.state != "failed")
    warnings = list(verdict.warnings)
    for name in list_missing_urls(revision, environment):
        if name not in plan.lost_urls:
            warnings.append(describe_missing_url(name, environment))
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "environment": environment,
        "source": candidate.source,
        "is_promotion": candidate.is_promotion,
        "verb": _name_step(plan),
        "served": plan.before.revision,
        "revision": revision,
        "is_served": is_served,
        "plan": plan,
        "plans": [("now", "", plan), ("later", "At a set time", later), ("gradually", "Gradually", gradually)],
        "problems": {problem.path: problem for problem in problems},
        "posted": typed,
        "rollout_fields": [
            (name, *texts, typed.get(name, getattr(RolloutOptions(), name))) for name, *texts in ROLLOUT_FIELDS
        ],
        "warnings": warnings,
        "checks": [check for check in checks if check.state != "not_checked"],
        "unchecked": [check for check in checks if check.state == "not_checked" and check.applies],
        **_build_diff_context(compare_plan(plan)),
    }
    return render(request, "console/releases/release.html", context, status=status)


def _name_step(plan: Plan) -> str:
    if plan.promotes_older_version:
        return "Roll back to"
    return "Promote" if plan.step.action == Action.PROMOTE else "Release"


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
    state = load_state(integration)
    current = state.environments[environment.pk]
    # During a rollout, the target is the version that the other instances still use, so the rollout is stopped.
    rollout = current.rollout if current.revision == target.revision else None
    typed = RollBackForm.read(request)
    if request.method == "POST":
        try:
            if rollout:
                rollouts.roll_back(rollout, by=by, note=typed["reason"], seen_plan=typed["plan"])
            else:
                releases.roll_back(target, by=by, reason=typed["reason"], seen_plan=typed["plan"])
        except DomainError as error:
            problem, status = error, get_status(error)
        else:
            messages.success(request, f"{target.revision.version} is live again in {environment.name}.")
            warn_without_instances(request, integration, environment)
            return subject.redirect_to_live(integration, environment)
    action = Action.ROLL_BACK_ROLLOUT if rollout else Action.ROLL_BACK
    [plan] = make_plans([(state, Step(action=action, environment=environment, revision=target.revision))])
    withdrawn = rollout.revision if rollout else current.revision
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "environment": environment,
        "target": target,
        "withheld_warning": guards.has_withheld_text(target.revision) and guards.RELEASE_WARNING,
        "plan": plan,
        "plan_notes": list_notes(plan) + describe_fellow_records(plan),
        "stops_rollout": rollout is not None,
        "withdrawn": withdrawn,
        "listed_changes": list_risky_changes(withdrawn, target.revision) if withdrawn else [],
        "reason": typed["reason"],
        "problem": problem,
        **_build_diff_context(compare_plan(plan)),
    }
    return render(request, "console/releases/roll_back.html", context, status=status)


def warn_without_instances(request: PageRequest, integration: Integration, environment: Environment) -> None:
    if warning := explain_missing_instances(integration, environment):
        messages.warning(request, warning)


def explain_missing_instances(integration: Integration, environment: Environment) -> str:
    """Return a warning if no instance reports, or else "".

    In an outage, nobody should rely on settings that no service may read.
    """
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


def _parse_options(typed: FormData) -> RolloutOptions:
    """Read the options of a rollout. A value that isn't a number is refused as out of range."""
    values = {name: parse_number((typed[name] or "").strip()) for name in rollouts.RANGES}
    return RolloutOptions(**{name: -1 if value is None else value for name, value in values.items()})


def _parse_due_at(text: str) -> datetime:
    try:
        return datetime.fromisoformat(text).replace(tzinfo=UTC)
    except ValueError:
        raise Invalid([Problem("due_at", "is not a date and time", "Choose a day and a time, in UTC.")]) from None
