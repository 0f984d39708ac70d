"""The form that changes a policy for good: it drafts, submits and signs, or adds to the open draft."""

from collections.abc import Callable
from functools import partial
from typing import Any
from urllib.parse import parse_qsl

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.accounts import single_sign_on
from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.error_pages import get_status, list_problems
from console.forms.numbers import parse_number
from console.integration import subject
from console.lists.listings import clean_param
from console.live.policy_form import TEMPLATE, UNCHANGED, PolicyForm
from console.requests import PageRequest
from registry.access import permissions
from registry.delivery import repeated_writes
from registry.delivery.overrides import patch_design, to_design_patch
from registry.design.quantities.plurals import join_words
from registry.design.record import DesignRecord, documents
from registry.design.record.policy import LIVE_PARTS
from registry.models import Environment, Integration, Override, Revision
from registry.services import coverage, real_calls
from registry.services.accounts.identities import Identity
from registry.services.authoring import across, revisions
from registry.services.live.forecasts import forecast_approval
from registry.services.review import quick_changes
from registry.services.signers import list_signers
from registry.services.traffic import load_traffic
from registry.support.errors import Conflict, DomainError, Invalid

TARGET_PARAMS = ("environment", "contract", "operation", "override")
Action = Callable[[PageRequest, Integration, PolicyForm], HttpResponse]


@require_http_methods(["GET", "HEAD", "POST"])
def change(request: PageRequest, slug: str) -> HttpResponse:
    """Show the form, or submit and sign what is typed."""
    if confirmation := single_sign_on.take_confirmation(request):
        # After a new sign-in, the address has lost its query.
        return _send(request, slug, confirmation.form, partial(_submit_and_sign, identity=confirmation.identity))
    return _send(request, slug, _read_params(request), _submit_and_sign)


@require_POST
def preview_change(request: PageRequest, slug: str) -> HttpResponse:
    params = _read_params(request)
    # The button of a repair asks for a preview with its values.
    params |= dict(parse_qsl(params.get("preview", "")))
    return _render_page(request, *_load_form(request, slug, params))


@require_POST
def add_to_draft(request: PageRequest, slug: str) -> HttpResponse:
    return _send(request, slug, _read_params(request), _save_in_draft)


def _read_params(request: PageRequest) -> dict[str, Any]:
    return request.POST.dict() | {name: clean_param(request.GET.get(name, "")) for name in TARGET_PARAMS}


def _send(request: PageRequest, slug: str, params: dict[str, Any], action: Action) -> HttpResponse:
    integration, form = _load_form(request, slug, params)
    if "etag" not in params:
        return _render_page(request, integration, form)
    try:
        return action(request, integration, form)
    except DomainError as error:
        refusal = error
    integration, form = _load_form(request, slug, params)
    current = subject.get_revision(integration, "")
    if isinstance(refusal, Conflict) and params["etag"] != current.etag:
        if form.parse_patch() and _try_patch(current, form) == current.record:
            messages.info(request, f"Version {current.version} has this change already.")
            return redirect("changes", slug)
        refusal = Conflict("The design has changed since you opened this form.", "Check it, then send it again.")
    return _render_page(request, integration, form, refusal)


def _load_form(request: PageRequest, slug: str, params: dict[str, Any]) -> tuple[Integration, PolicyForm]:
    integration = subject.find(slug)
    permissions.require_writer(get_user(request), integration)
    if integration.in_force is None or integration.state == Integration.State.RETIRED:
        raise Http404("No settings are live.")
    environment = get_object_or_404(Environment, slug=params["environment"])
    record = subject.get_revision(integration, "").record
    if not params.get("override"):
        return integration, PolicyForm.build(record, environment, params, params)
    key = parse_number(params["override"]) or 0
    override = get_object_or_404(Override, pk=key, integration=integration, environment=environment)
    patch = to_design_patch(record, override.patch)
    contract = params.get("contract") or next(iter(patch.get("contracts", ())), "")
    params = {"change_note": override.reason, **params, "contract": contract}
    return integration, PolicyForm.build(record, environment, params, params).start_from(patch)


def _require_change(current: Revision, form: PolicyForm) -> DesignRecord:
    revisions.require_fresh(current, form.posted["etag"])
    record = _patch(current, form)
    if record == current.record:
        raise Invalid([UNCHANGED])
    return record


def _save_in_draft(request: PageRequest, integration: Integration, form: PolicyForm) -> HttpResponse:
    current = subject.get_revision(integration, "")
    record = _require_change(current, form)
    revisions.save(current, documents.dump(record), by=get_user(request), if_match=form.posted["etag"])
    messages.success(request, f"Added to draft {current.version}. It goes live when the draft is approved.")
    return redirect("design", integration.slug)


def _submit_and_sign(
    request: PageRequest, integration: Integration, form: PolicyForm, identity: Identity | None = None
) -> HttpResponse:
    by = get_user(request)
    posted = dict(form.posted)
    password = posted.pop("password", "")
    record = _require_change(subject.get_revision(integration, ""), form)
    if identity is None and single_sign_on.is_needed_to_sign(by):
        return single_sign_on.confirm(request, posted)
    seen = quick_changes.Seen(
        posted["etag"], posted.get("warnings", "").splitlines(), posted.get("meaning", ""), posted.get("forecast", "")
    )
    review = quick_changes.submit_and_sign(
        integration, record, by=by, note=posted.get("change_note", ""), seen=seen, password=password, identity=identity
    )
    if review.is_open:
        messages.success(request, f"Version {review.version} is signed and in review.")
        return redirect("review", integration.slug)
    messages.success(request, f"Version {review.revision.version} is signed and approved.")
    return subject.redirect_to_live(integration, form.environment)


def _patch(revision: Revision, form: PolicyForm) -> DesignRecord:
    record = revisions.parse(patch_design(revision.record, form.environment.slug, form.parse_patch()))
    return documents.end_answers(record)


def _try_patch(revision: Revision, form: PolicyForm) -> DesignRecord | None:
    try:
        return _patch(revision, form)
    except Invalid:
        return None


def _render_page(
    request: PageRequest, integration: Integration, form: PolicyForm, refusal: DomainError | None = None
) -> HttpResponse:
    by = get_user(request)
    current = subject.get_revision(integration, "")
    record = _try_patch(current, form) or current.record
    context = subject.build_head_context(integration, by=by, tab="live") | {
        **form.build_context(list_problems(refusal) if refusal else [], ("change_note",)),
        "picture": form.draw(record, "With the change"),
        "scopes": _describe_scopes(form),
        "comparison": Comparison(current.record, record, slug=integration.slug),
        "repeated_writes": repeated_writes.list_new_sentences(current.record, record),
        "first_retries": repeated_writes.list_first_retries(current.record, record),
        "first_timeouts": repeated_writes.list_first_timeouts(current.record, record),
        "call_effects": real_calls.list_effects(load_traffic(integration, record), current.record, record),
        "impact": across.compute_impact(current, current.record, record) if record != current.record else [],
    }
    if current == integration.in_force:
        preview = quick_changes.preview(current, record, by=by)
        signers = list_signers(preview.review, preview.review.minimums)
        shortages = coverage.assess(preview.review, signers).shortages
        context |= {"preview": preview, "signers": signers, "shortages": shortages}
        context["errors"] = [(error, form.encode_repair(error.repair)) for error in preview.errors]
        context["followed_timeout"] = form.find_followed_timeout(record)
        context["may_fix"] = bool(shortages) and permissions.may_manage_approval_rules(by)
        context["forecast"] = forecast_approval(integration, record)
    return render(request, TEMPLATE, context, status=get_status(refusal) if refusal else 200)


def _describe_scopes(form: PolicyForm) -> dict[str, str]:
    """Say, by control, where a changed value doesn't apply everywhere."""
    if form.operation:
        return {}
    names = dict(Environment.objects.values_list("slug", "name"))
    policy = form.contract.policy
    owners = [(names.get(own.environment or "", own.environment), own) for own in policy.environments]
    keepers: dict[str, list[str | None]] = {}
    for owner, own_policy in [*owners, *((own.operation, own) for own in policy.operations)]:
        for part, values in documents.dump(own_policy).items():
            for name in values if part in LIVE_PARTS else ():
                keepers.setdefault(f"{part}.{name}", []).append(owner)
    return {
        control: f"Changes only in {form.environment.name}, which has its own value."
        if form.environment.name in owner_names
        else f"Doesn't change for {join_words(map(str, owner_names))}."
        for control, owner_names in keepers.items()
    }
