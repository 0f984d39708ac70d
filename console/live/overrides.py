"""Overrides: the form that starts one, and the page on which it is ended and reviewed."""

from collections.abc import Iterable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST
from pydantic import ValidationError

from console import policy_picture, subject
from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.fields.quantity_fields import explain_problem
from console.fields.specs import Spec, format_for_control, get_specs
from console.fields.text import parse_control
from console.listings import clean_param
from console.live.release_comparison import compare_releases
from console.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.delivery.overrides import FIELDS, narrow_to_environment
from registry.design.record.contracts import Contract
from registry.design.record.findings import Problem
from registry.design.record.operation_policies import narrow_to_operation
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS, Policy
from registry.models import Environment, Integration, Override, Release
from registry.services.live import overrides, releases
from registry.support.errors import DomainError

DURATION_CHOICES = (
    (15, "15 minutes"),
    (30, "30 minutes"),
    (60, "1 hour"),
    (120, "2 hours"),
    (240, "4 hours"),
    (480, "8 hours"),
)
DRAWN_PARTS = ("retry", "retry_budget", "timeouts")
FORCED_CHOICES = (
    ("", "Automatic"),
    ("open", "Force open: block all calls"),
    ("closed", "Force closed: allow all calls"),
)


@dataclass(frozen=True, slots=True)
class Setting:
    """A setting that can be overridden, with its current value and the typed one."""

    spec: Spec
    name: str
    now: str
    typed: str
    problem: Problem | None

    @property
    def id(self) -> str:
        """The control's ID."""
        return self.name.replace(".", "-")


@dataclass(frozen=True, slots=True)
class Group:
    """The settings of one part of the policy."""

    title: str
    help: str
    settings: tuple[Setting, ...]
    is_open: bool


@require_http_methods(["GET", "HEAD", "POST"])
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start an override. Empty fields keep the value of the design."""
    by = get_user(request)
    integration = subject.find(slug)
    permissions.require_overrider(by)
    environment, before, contracts, contract = _find_target(request, integration)
    operation, target = _find_operation(request, contract)
    problems: list[Problem] = []
    status = HTTPStatus.OK
    if request.method == "POST":
        try:
            parts = parse_patch(request.POST)
            patch = {"contracts": {contract.name: {"operations": {operation: parts}} if operation else parts}}
            new_override = overrides.begin(
                integration,
                environment,
                patch=patch,
                reason=request.POST.get("reason", ""),
                minutes=parse_number(request.POST.get("minutes", "")) or 0,
                by=by,
                seen=parse_number(request.POST.get("seen", "")),
            )
        except DomainError as error:
            problems, status = list_problems(error), get_status(error)
        else:
            until = f"until {new_override.expires_at:%H:%M} UTC; then the design is served again."
            messages.success(request, f"{environment.name} is overridden {until}")
            return redirect(f"{reverse('live', args=[slug])}?environment={environment.slug}")
    problems_by_control = {_get_control_name(problem.path, operation): problem for problem in problems}
    groups = _build_groups(target, OPERATION_PARTS if operation else FIELDS, request.POST, problems_by_control)
    control_names = {setting.name for group in groups for setting in group.settings} | {
        "reason",
        "minutes",
        "circuit_breaker.forced",
    }
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "environment": environment,
        "before": before,
        "contract": contract,
        "contracts": contracts,
        "operation": operation,
        "picture": _draw_override(target, request.POST),
        "groups": groups,
        "problems": problems_by_control,
        "elsewhere": [problem for name, problem in problems_by_control.items() if name not in control_names],
        "posted": request.POST,
        "minutes": DURATION_CHOICES,
        "chosen": parse_number(request.POST.get("minutes", "")) or overrides.DEFAULT_MINUTES,
        "forced": FORCED_CHOICES,
    }
    return render(request, "console/live/override_new.html", context, status=status)


@require_http_methods(["GET", "HEAD", "POST"])
def override(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Show what an override changes, who started it and why. It can be ended and reviewed here."""
    by = get_user(request)
    integration = subject.find(slug)
    people = ("begun_by", "ended_by", "reviewed_by", "environment")
    current_override = get_object_or_404(Override.objects.select_related(*people), integration=integration, pk=key)
    refusal: DomainError | None = None
    if request.method == "POST":
        note = request.POST.get("note", "")
        try:
            message = (
                _end(current_override, by, note)
                if request.POST.get("act") == "end"
                else _review(current_override, by, note)
            )
        except DomainError as error:
            refusal = error
        else:
            messages.success(request, message)
            return redirect("override", slug, key)
    first = (
        current_override.releases.select_related("revision", "override", "environment")
        .defer("body")
        .order_by("number")
        .first()
    )
    assert first is not None
    design = Release(environment=current_override.environment, revision=first.revision)
    diff = compare_releases(design, first)
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "override": current_override,
        "first": first,
        "difference": diff,
        "comparison": diff.comparison,
        "may_end": current_override.is_running and permissions.may_end_override(by),
        "may_review": not current_override.is_running
        and current_override.reviewed_at is None
        and permissions.may_review_override(by, current_override),
        "refused": refusal,
        "note": request.POST.get("note", ""),
    }
    return render(request, "console/live/override.html", context, status=409 if refusal else 200)


@require_POST
def picture(request: PageRequest, slug: str) -> HttpResponse:
    """Draw the policy as it is, and as it would be with what is typed into the form."""
    integration = subject.find(slug)
    permissions.require_overrider(get_user(request))
    *_, contract = _find_target(request, integration)
    _, contract = _find_operation(request, contract)
    return render(request, "components/policy_picture.html", {"picture": _draw_override(contract, request.POST)})


def _draw_override(contract: Contract, post: QueryDict) -> policy_picture.Picture | None:
    patch = parse_patch(post)
    parts = {name: getattr(contract.policy, name).model_dump() | patch.get(name, {}) for name in DRAWN_PARTS}
    try:
        policy = Policy.model_validate(parts)
    except ValidationError:
        return policy_picture.draw(contract)
    if all(getattr(policy, name) == getattr(contract.policy, name) for name in DRAWN_PARTS):
        return policy_picture.draw(contract)
    return policy_picture.draw_change(contract, contract.model_copy(update={"policy": policy}), ("Now", "Overridden"))


def _find_target(
    request: PageRequest, integration: Integration
) -> tuple[Environment, Release, list[Contract], Contract]:
    """Return the environment, its release, the contracts that can be overridden, and the chosen one."""
    environment = get_object_or_404(Environment, slug=clean_param(request.GET.get("environment", "")))
    before = releases.get_in_force(integration, environment)
    if before is None:
        raise Http404("No settings are served there.")
    contracts = [
        candidate
        for candidate in narrow_to_environment(before.revision.record, environment.slug).contracts
        if candidate.name
    ]
    requested_name = request.GET.get("contract", "")
    contract = next(
        (candidate for candidate in contracts if candidate.name == requested_name), contracts[0] if contracts else None
    )
    if contract is None:
        raise Http404("This integration has no contract with settings that can be overridden.")
    return environment, before, contracts, contract


def _find_operation(request: PageRequest, contract: Contract) -> tuple[str, Contract]:
    """Return the chosen operation, or "" for the whole contract, and the settings that apply to it."""
    name = request.GET.get("operation", "")
    if not name:
        return "", contract
    for operation_policy in contract.policy.operations:
        if operation_policy.operation == name:
            return name, narrow_to_operation(contract, operation_policy)
    raise Http404("This operation has no policy of its own.")


def _end(override: Override, by: Any, note: str) -> str:
    release = overrides.end(override, by=by, note=note)
    return f"{release.revision.version} is live again in {override.environment.name}, without the override."


def _review(override: Override, by: Any, note: str) -> str:
    overrides.review(override, by=by, note=note)
    return "Override reviewed."


def parse_patch(post: QueryDict) -> dict[str, dict[str, Any]]:
    """Return the patch from a form. It has only the fields that were filled in; `none` empties a list."""
    patch: dict[str, dict[str, Any]] = {}
    for part, spec in _list_overridable():
        typed = post.get(f"{part}.{spec.name}", "")
        if typed.strip():
            is_cleared = spec.kind == "words" and typed.strip().lower() == "none"
            patch.setdefault(part, {})[spec.name] = None if is_cleared else parse_control(spec, typed)
    if forced := post.get("circuit_breaker.forced", ""):
        patch.setdefault("circuit_breaker", {})["forced"] = forced
    return patch


def _list_overridable() -> list[tuple[str, Spec]]:
    return [
        (part, spec) for part, names in FIELDS.items() for spec in get_specs(LIVE_PARTS[part]) if spec.name in names
    ]


def _build_groups(
    contract: Contract, parts: Iterable[str], post: QueryDict, problems: dict[str, Problem]
) -> list[Group]:
    groups = []
    for part in parts:
        policy_part = getattr(contract.policy, part)
        settings = tuple(
            Setting(
                spec,
                f"{part}.{spec.name}",
                format_for_control(spec, getattr(policy_part, spec.name)),
                post.get(f"{part}.{spec.name}", ""),
                _explain_problem(spec, post.get(f"{part}.{spec.name}", ""), problems.get(f"{part}.{spec.name}")),
            )
            for spec_part, spec in _list_overridable()
            if spec_part == part
        )
        is_open = part in ("retry", "timeouts") or any(setting.typed or setting.problem for setting in settings)
        groups.append(Group(policy_part.TITLE, (type(policy_part).__doc__ or "").strip(), settings, is_open))
    return groups


def _explain_problem(spec: Spec, typed: str, problem: Problem | None) -> Problem | None:
    return explain_problem(spec.quantity, typed, problem) if problem and spec.quantity else problem


def _get_control_name(path: str, operation: str) -> str:
    """Return the control for the path of a problem: `contracts[x].policy.retry.max_retries` becomes
    `retry.max_retries`.
    """
    return path.partition("].policy.")[2].removeprefix(f"operations[{operation}].").partition("[")[0] or path
