"""Overrides: the forms that start and extend one, and the page on which it is ended and reviewed.

`before` is the release that is served now. An extension is a new override, in one chain with those that it continues.
An emergency is a quick override with one purpose, such as stopping retries.
"""

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.forms import form_pages
from console.forms.action_forms import FlagField, NoteForm, NumberField, ReasonForm, TextField
from console.integration import subject
from console.lists.listings import clean_param
from console.releases.policy_form import TEMPLATE, PolicyForm
from console.releases.release_comparison import apply_override, compare_releases
from console.releases.releases import explain_missing_instances, warn_without_instances
from console.requests import PageRequest
from registry.access import permissions
from registry.delivery import attempt_timeouts, longer_waits, overridden_retries
from registry.delivery.overrides import apply_patch, merge_patches, narrow_to_environment
from registry.design.phrases import lower_first
from registry.design.record.durations import format_ms
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.record.policy import Policy
from registry.document.pictures import policy_picture
from registry.models import Environment, Integration, Override, Release
from registry.models.monitoring import minutes as reported_minutes
from registry.monitoring import effects, reported_timeouts
from registry.releases import board, overrides, releases
from registry.releases.plans.loading import load_plan, load_state, make_plans
from registry.releases.plans.notes import describe_override_end
from registry.releases.plans.plan import Plan
from registry.releases.plans.state import DEFAULT_OVERRIDE_MINUTES, Action, Step
from registry.support.errors import DomainError, Invalid

MAX_WAIT_S = 3_600
DURATIONS_MINUTES = (15, 30, 60, 120, 240, 480)
FORCED_CHOICES = (
    ("", "As it is"),
    ("open", "Force open: block all calls"),
    ("closed", "Force closed: allow all calls"),
)


class EmergencyForm(forms.Form):
    reason = forms.CharField(max_length=500, widget=forms.TextInput({"autofocus": True}))
    plan = forms.CharField(required=False, widget=forms.HiddenInput)

    def __init__(self, posted: Any, names: list[str], contract: str) -> None:
        super().__init__(posted, initial={"contract": contract if contract in names else ""})
        choices = [("", "All contracts"), *((name, name) for name in names)]
        widget = forms.Select if len(names) > 1 else forms.HiddenInput
        self.fields["contract"] = forms.ChoiceField(required=False, choices=choices, widget=widget)


class WaitForm(EmergencyForm):
    seconds = forms.DecimalField(
        label="Seconds to wait for an answer",
        min_value=0,
        max_value=MAX_WAIT_S,
        decimal_places=3,
        widget=forms.TextInput({"autofocus": True, "inputmode": "decimal"}),
    )
    reason = forms.CharField(max_length=500, initial="The provider is slow")
    field_order = ("seconds",)


class Words(NamedTuple):
    """The texts of a quick override: its button, what it will do, and the message afterwards."""

    action: str
    effect: str
    done: str | Callable[[form_pages.FormData], str]


class OverrideForm(ReasonForm):
    minutes = NumberField(default=0)
    plan = TextField()


class ExtensionForm(forms.Form):
    minutes = forms.IntegerField(label="How long from now")
    reason = forms.CharField(max_length=500)
    plan = forms.CharField(required=False, widget=forms.HiddenInput)

    def __init__(self, posted: Any, reason: str, plans: list[Plan]) -> None:
        super().__init__(posted, initial={"reason": reason, "minutes": DEFAULT_OVERRIDE_MINUTES})
        choices = [(plan.step.minutes, describe_override_end(plan)) for plan in plans]
        self.fields["minutes"].widget = forms.Select({"autofocus": True}, choices)


class EndForm(NoteForm):
    plan = TextField()
    to_live = FlagField()


@require_http_methods(["GET", "HEAD", "POST"])
def begin(request: PageRequest, slug: str) -> HttpResponse:
    """Start an override with the values that were changed in the form, or add them to the running one.

    Without a changed value, the form extends the running one.
    """
    integration, before = _find_release(request, slug)
    if request.method != "POST":
        return _render_form(request, integration, before)
    typed = OverrideForm.read(request)
    form = _build_form(request, before)
    try:
        if before.override and not form.parse_patch():
            return _extend(request, before.override, typed)
        patch = form.require_patch()
        warnings = _check_retry_lists(before, patch)
        new_override = overrides.begin(
            integration,
            before.environment,
            patch=patch,
            adds=True,
            by=get_user(request),
            reason=typed["reason"],
            minutes=typed["minutes"],
            seen_plan=typed["plan"],
        )
    except DomainError as error:
        return _render_form(request, integration, before, error)
    overlay = apply_patch(before.revision.record, before.environment.slug, new_override.patch)
    for warning in warnings + attempt_timeouts.describe_shorter_attempts(overlay):
        messages.warning(request, warning)
    return _confirm(request, new_override, f"{before.environment.name} is overridden")


def _check_retry_lists(before: Release, patch: dict[str, Any]) -> list[str]:
    """Refuse lists that the error table undoes. Return a warning for each that it undoes in part."""
    served = narrow_to_environment(apply_override(before), before.environment.slug)
    try:
        overlay = apply_patch(served, before.environment.slug, patch)
    except InvalidRecord:
        return []  # The service names the value.
    changes = [change for change in overridden_retries.list_changes(served, overlay) if change.disagreement]
    if changes and overridden_retries.has_no_effect(served, overlay):
        message = f"This would have no effect on the SDKs. {changes[0].disagreement}"
        raise Invalid([Problem("", message, overridden_retries.ADVICE)])
    return [f"{change.sentence} {change.warning}" for change in changes]


@require_POST
def preview(request: PageRequest, slug: str) -> HttpResponse:
    return _render_form(request, *_find_release(request, slug))


def build_override_step(environment: Environment, minutes: int = DEFAULT_OVERRIDE_MINUTES) -> Step:
    """Return the step of a form whose values aren't typed yet."""
    return Step(action=Action.BEGIN_OVERRIDE, environment=environment, minutes=minutes, adds=True)


def _render_form(
    request: PageRequest, integration: Integration, before: Release, refusal: DomainError | None = None
) -> HttpResponse:
    by = get_user(request)
    form = _build_form(request, before)
    minutes = OverrideForm.read(request)["minutes"] or DEFAULT_OVERRIDE_MINUTES
    state = load_state(integration)
    plans = make_plans([(state, build_override_step(before.environment, length)) for length in DURATIONS_MINUTES])
    # Durations that a running override outlasts all have its end, and are offered once.
    durations = {describe_override_end(plan): plan.step.minutes for plan in reversed(plans) if plan.objection is None}
    context = subject.build_head_context(integration, by=by, tab="live") | {
        **form.build_context(list_problems(refusal) if refusal else [], ("reason", "minutes")),
        "before": before,
        "picture": _draw(before, form),
        "plan": plans[0],
        "minutes": sorted((length, label) for label, length in durations.items()),
        "chosen": max((length for length in durations.values() if length <= minutes), default=minutes),
        "forced": FORCED_CHOICES,
    }
    return render(request, TEMPLATE, context, status=get_status(refusal) if refusal else 200)


@require_http_methods(["GET", "HEAD", "POST"])
def stop_retries(request: PageRequest, slug: str) -> HttpResponse:
    integration, before = _find_release(request, slug)
    words = Words(
        "Stop retries",
        "Failed calls will not be retried, except once where the design says to refresh credentials.",
        "Retries are stopped",
    )
    return _handle_emergency(request, integration, before, words, lambda *_: {"retry": {"max_retries": 0}})


@require_http_methods(["GET", "HEAD", "POST"])
def open_breaker(request: PageRequest, slug: str) -> HttpResponse:
    integration, before = _find_release(request, slug)
    minutes_by_contract = reported_minutes.load(integration.pk, before.environment_id)
    breakers = board.load_breakers(integration, before.environment)
    contracts = before.revision.record.contracts
    names = [contract.name for contract in contracts if contract.name and contract.traits.is_call]
    sentences = []
    for name in names:
        if len(contracts) > 1:
            sentences.append(f"{name}:")
        is_open = name in breakers and all(breaker.is_open for breaker in breakers[name])
        minutes = minutes_by_contract.get(name, [])
        sentences.append(effects.describe_opening(before, minutes, is_open_everywhere=is_open))
    words = Words("Open the breaker", " ".join(sentences), "The breaker is forced open")
    return _handle_emergency(request, integration, before, words, lambda *_: {"circuit_breaker": {"forced": "open"}})


@require_http_methods(["GET", "HEAD", "POST"])
def close_breaker(request: PageRequest, slug: str) -> HttpResponse:
    integration, before = _find_release(request, slug)
    effect = "The breaker lets all calls pass, even when the provider is overloaded. Rate limits still apply."
    words = Words("Close the breaker", effect, "The breaker is forced closed")
    return _handle_emergency(request, integration, before, words, lambda *_: {"circuit_breaker": {"forced": "closed"}})


@require_http_methods(["GET", "HEAD", "POST"])
def wait_longer(request: PageRequest, slug: str) -> HttpResponse:
    integration, before = _find_release(request, slug)
    effect = (
        "Shorter timeouts are raised to this value, so callers stay busy longer. "
        "An open breaker closes once its trial calls succeed."
    )
    reported = sorted(reported_timeouts.load([integration.pk]).items())

    def list_limits(chosen_contract: str = "", wait_ms: float = math.inf) -> list[str]:
        limits = []
        for (_, environment_id, contract), timeouts in reported:
            own_ms = timeouts.ending_own_ms or timeouts.own_ms or math.inf
            if environment_id == before.environment_id and chosen_contract in ("", contract) and own_ms < wait_ms:
                own_timeout = f"the service's own timeout of {format_ms(own_ms)}"
                limits.append(f"Calls of {contract} still end at {own_timeout}.")
        return limits

    def describe_outcome(cleaned: form_pages.FormData) -> str:
        limits = list_limits(cleaned["contract"], cleaned["seconds"] * 1_000)
        return " ".join([*limits, "The signed timeouts are longer" if limits else "Calls wait longer"])

    words = Words("Wait longer", " ".join([*list_limits(), effect]), describe_outcome)

    def build_parts(policy: Policy, cleaned: form_pages.FormData) -> dict[str, Any]:
        return longer_waits.build_patch(policy, int(cleaned["seconds"] * 1_000))

    return _handle_emergency(request, integration, before, words, build_parts, WaitForm)


def _handle_emergency(
    request: PageRequest,
    integration: Integration,
    before: Release,
    words: Words,
    build_parts: Callable[[Policy, form_pages.FormData], dict[str, Any]],
    form_class: type[EmergencyForm] = EmergencyForm,
) -> HttpResponse:
    """Override all contracts, or the chosen one, for the default duration.

    `build_parts` returns the patch for one contract's policy.
    """
    environment = before.environment
    record = narrow_to_environment(apply_override(before), environment.slug)
    policies = {contract.name: contract.policy for contract in record.contracts if contract.name}

    def submit(cleaned: form_pages.FormData) -> HttpResponse:
        contracts = {}
        for name, policy in policies.items():
            if cleaned["contract"] in ("", name) and (parts := build_parts(policy, cleaned)):
                contracts[name] = parts
        if policies and not contracts:
            raise DomainError("Calls already wait that long.", "Enter a longer time.")
        patch = {"contracts": contracts}
        new_override = overrides.begin(
            integration,
            environment,
            patch=patch,
            reason=cleaned["reason"],
            by=get_user(request),
            adds=True,
            seen_plan=cleaned["plan"],
        )
        done = words.done(cleaned) if callable(words.done) else words.done
        return _confirm(request, new_override, f"{done} in {environment.name}")

    def build_page() -> dict[str, Any]:
        plan = load_plan(integration, build_override_step(environment))
        duration = ""
        if not plan.objection:
            end = describe_override_end(plan)
            duration = f"This lasts {lower_first(end)}. Then the approved settings apply again."
        return {
            "title": f"{words.action} in {environment.name}",
            "lead": " ".join([explain_missing_instances(integration, environment), words.effect, duration]).strip(),
            "plan": plan,
            "button": words.action,
            "crumb": form_pages.Link(integration.name, reverse("live", args=[integration.slug], query=request.GET)),
        }

    contract = request.GET.get("contract", "")
    template = "console/releases/quick_override.html"
    return form_pages.handle(
        request, template, lambda posted: form_class(posted, list(policies), contract), submit, build_page
    )


@require_http_methods(["GET", "HEAD", "POST"])
def extend(request: PageRequest, slug: str, key: int) -> HttpResponse:
    named_override = _get_override(slug, key)
    permissions.require_overrider(get_user(request))
    integration, environment = subject.find(slug), named_override.environment
    state = load_state(integration)
    running = state.environments[environment.pk].override
    if running != named_override:
        is_extended = running and running.chain_key == named_override.chain_key
        messages.warning(request, f"This override has already {'been extended' if is_extended else 'ended'}.")
        return redirect("override", slug, key)
    step = Step(action=Action.EXTEND_OVERRIDE, environment=environment)
    plans = make_plans([(state, replace(step, minutes=length)) for length in DURATIONS_MINUTES])
    possible = [plan for plan in plans if plan.objection is None]
    if not possible:
        assert plans[-1].objection is not None
        messages.warning(request, plans[-1].objection.message)
        return redirect("override", slug, key)
    page = {
        "title": f"Extend the override in {environment.name}",
        "plan": possible[-1],
        "button": "Extend",
        "crumb": form_pages.Link(
            integration.name, reverse("live", args=[slug], query={"environment": environment.slug})
        ),
    }
    return form_pages.handle(
        request,
        "console/releases/quick_override.html",
        lambda posted: ExtensionForm(posted, named_override.reason, possible),
        lambda cleaned: _extend(request, named_override, cleaned),
        lambda: page,
    )


def _extend(request: PageRequest, running: Override, typed: form_pages.FormData) -> HttpResponse:
    extension = overrides.extend(
        running, by=get_user(request), minutes=typed["minutes"], reason=typed["reason"], seen_plan=typed["plan"]
    )
    return _confirm(request, extension, f"The override in {running.environment.name} is extended")


def _confirm(request: PageRequest, override: Override, done: str) -> HttpResponse:
    messages.success(request, f"{done} until {override.expires_at:%H:%M} UTC; then the approved settings apply again.")
    warn_without_instances(request, override.integration, override.environment)
    return subject.redirect_to_live(override.integration, override.environment)


@require_safe
def override(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Show what an override changes, who started and extended it, and why."""
    return _render_page(request, slug, _get_override(slug, key))


@require_POST
def end(request: PageRequest, slug: str, key: int) -> HttpResponse:
    current_override = _get_override(slug, key)
    environment = current_override.environment
    typed = EndForm.read(request)
    try:
        release = overrides.end(current_override, by=get_user(request), note=typed["note"], seen_plan=typed["plan"])
    except DomainError as error:
        return _render_page(request, slug, current_override, error)
    messages.success(request, f"{release.revision.version} is live again in {environment.name}, without the override.")
    if typed["to_live"]:
        return subject.redirect_to_live(current_override.integration, environment)
    return redirect("override", slug, key)


@require_POST
def review(request: PageRequest, slug: str, key: int) -> HttpResponse:
    current_override = _get_override(slug, key)
    try:
        overrides.review(current_override, by=get_user(request), **NoteForm.read(request))
    except DomainError as error:
        return _render_page(request, slug, current_override, error)
    messages.success(request, "Override reviewed.")
    return redirect("override", slug, key)


def _get_override(slug: str, key: int) -> Override:
    return get_object_or_404(Override.objects.select_related("environment"), integration__slug=slug, pk=key)


def _render_page(
    request: PageRequest, slug: str, named_override: Override, refusal: DomainError | None = None
) -> HttpResponse:
    by = get_user(request)
    integration = subject.find(slug)
    periods = Override.objects.in_chain_of(named_override)
    chain = list(periods.select_related("begun_by", "ended_by", "reviewed_by", "environment"))
    current_override = chain[-1]
    own_releases = Release.objects.filter(override__in=chain).select_related("revision", "override", "environment")
    first, *later = own_releases.defer("body").order_by("number")
    compared = later[-1] if later and current_override.is_running else first
    diff = compare_releases(Release(environment=current_override.environment, revision=compared.revision), compared)
    context = subject.build_head_context(integration, by=by, tab="live") | {
        "override": current_override,
        "first": first,
        "original": chain[0],
        "extensions": chain[1:],
        "has_lost_values": current_override.is_running and any(release.has_partial_override for release in later),
        "may_extend": current_override.is_running
        and integration.state != Integration.State.RETIRED
        and permissions.may_override(by),
        "compared": compared,
        "difference": diff,
        "comparison": diff.comparison,
        "may_end": current_override.is_running and permissions.may_end_override(by),
        "may_review": not current_override.is_running
        and current_override.reviewed_at is None
        and permissions.may_review_override(by, current_override),
        "refused": refusal,
        "note": NoteForm.read(request)["note"],
    }
    if context["may_end"]:
        context["plan"] = load_plan(
            integration, Step(action=Action.END_OVERRIDE, environment=current_override.environment)
        )
    return render(request, "console/releases/override.html", context, status=get_status(refusal) if refusal else 200)


@require_POST
def picture(request: PageRequest, slug: str) -> HttpResponse:
    """Draw the policy as it is, and as it would be with what is typed into the form."""
    _, before = _find_release(request, slug)
    return render(request, "document/policy_picture.html", {"picture": _draw(before, _build_form(request, before))})


def _find_release(request: PageRequest, slug: str) -> tuple[Integration, Release]:
    """Return the integration and its release in the chosen environment, which by default is production."""
    integration = subject.find(slug)
    permissions.require_overrider(get_user(request))
    requested_slug = clean_param(request.GET.get("environment", ""))
    environments = Environment.objects.filter(slug=requested_slug) if requested_slug else Environment.objects.all()
    environment = min(environments, key=lambda candidate: candidate.distance, default=None)
    before = releases.get_in_force(integration, environment) if environment else None
    if before is None:
        raise Http404("No settings are live there.")
    return integration, before


def _build_form(request: PageRequest, before: Release) -> PolicyForm:
    return PolicyForm.build(apply_override(before), before.environment, request.GET, request.POST)


def _draw(before: Release, form: PolicyForm) -> policy_picture.Picture | None:
    environment, patch = before.environment.slug, form.parse_patch()
    try:
        if patch:
            patch = attempt_timeouts.raise_with_read_timeouts(apply_override(before), environment, patch)
        patch = merge_patches(before.patch or {"contracts": {}}, patch)
        record = apply_patch(before.revision.record, environment, patch).record
    except InvalidRecord:
        record = None
    return form.draw(record, "With the override")
