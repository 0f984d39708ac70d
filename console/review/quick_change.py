"""The form that changes a policy for good: it drafts, submits and signs, or adds to the open draft.

The base is the version in force, and `current` the newest one. The form sends the base's ETag as `etag`, and the open
draft's key and ETag as `draft` and `draft_etag`. With `override`, it starts from that override's values.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from itertools import chain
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
from console.releases.policy_form import TEMPLATE, UNCHANGED, PolicyForm
from console.requests import PageRequest
from registry.access import permissions
from registry.access.signers import list_signers
from registry.accounts.identities import Identity
from registry.authoring import across, revisions
from registry.delivery import repeated_writes
from registry.delivery.override_fitting import follow_operations
from registry.delivery.overrides import apply_patch, patch_design, to_design_patch
from registry.design.phrases import join_words
from registry.design.record import DesignRecord, documents
from registry.design.record.contracts import Contract
from registry.design.record.policy import LIVE_PARTS
from registry.design.writing import error_table
from registry.models import Environment, Integration, Override, Person, Revision
from registry.releases import releases
from registry.releases.forecasts import forecast_approval
from registry.review import quick_changes, real_calls
from registry.review.traffic import load_traffic
from registry.signing import coverage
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
    """Run the action, or show the form if none was sent or the action refuses."""
    integration, form = _load_form(request, slug, params)
    if "etag" not in params:
        return _render_page(request, integration, form)
    try:
        return action(request, integration, form)
    except DomainError as error:
        refusal = error
    integration, form = _load_form(request, slug, params)
    current = subject.get_revision(integration, "")
    if isinstance(refusal, Conflict) and _is_stale(integration, params):
        # A draft that has the value is no answer to someone who wants it signed.
        is_as_asked = "add" in params or not current.may_change
        if is_as_asked and form.parse_patch() and _fits(current, form) and _try_patch(current, form) == current.record:
            messages.info(request, f"Version {current.version} has this change already.")
            return redirect("changes", slug)
        refusal = Conflict("The design has changed since you opened this form.", "Check it, then send it again.")
    return _render_page(request, integration, form, refusal)


def _is_stale(integration: Integration, params: dict[str, Any]) -> bool:
    """Whether the form is outdated. A later save of the draft only matters if the change is added to that draft."""
    current, base = subject.get_revision(integration, ""), _get_base(integration)
    if "add" in params and params.get("draft_etag") != current.etag:
        return True
    open_key = "" if current == base else str(current.pk)
    return (params["etag"], params.get("draft", "")) != (base.etag, open_key)


def _get_base(integration: Integration) -> Revision:
    assert integration.in_force is not None
    return integration.in_force


def _load_form(request: PageRequest, slug: str, params: dict[str, Any]) -> tuple[Integration, PolicyForm]:
    integration = subject.find(slug)
    permissions.require_writer(get_user(request), integration)
    if integration.in_force is None or integration.state == Integration.State.RETIRED:
        raise Http404("No settings are live.")
    environment = get_object_or_404(Environment, slug=params["environment"])
    record = _get_base(integration).record
    if not params.get("override"):
        return integration, PolicyForm.build(record, environment, params, params)
    key = parse_number(params["override"]) or 0
    override = get_object_or_404(Override, pk=key, integration=integration, environment=environment)
    first_record = override.releases.earliest("number").revision.record
    patch = to_design_patch(record, follow_operations(first_record, record, override.patch))
    contract = params.get("contract") or next(iter(patch.get("contracts", ())), "")
    params = {"change_note": override.reason, **params, "contract": contract}
    return integration, PolicyForm.build(record, environment, params, params).start_from(patch)


def _require_change(current: Revision, form: PolicyForm, etag: str) -> DesignRecord:
    revisions.require_fresh(current, etag)
    record = _patch(current, form)
    if record == current.record:
        raise Invalid([UNCHANGED])
    return record


def _save_in_draft(request: PageRequest, integration: Integration, form: PolicyForm) -> HttpResponse:
    current = subject.get_revision(integration, "")
    if not _fits(current, form):
        raise Conflict("The draft has renamed or removed this policy.", "Make your change in the draft itself.")
    record = _require_change(current, form, form.posted.get("draft_etag", ""))
    revisions.save(current, documents.dump(record), by=get_user(request), if_match=current.etag)
    messages.success(request, f"Added to draft {current.version}. It goes live when the draft is approved.")
    return redirect("design", integration.slug)


def _submit_and_sign(
    request: PageRequest, integration: Integration, form: PolicyForm, identity: Identity | None = None
) -> HttpResponse:
    by = get_user(request)
    posted = dict(form.posted)
    password = posted.pop("password", "")
    record = _require_change(_get_base(integration), form, posted["etag"])
    if identity is None and single_sign_on.is_needed_to_sign(by):
        return single_sign_on.confirm(request, posted)
    seen = quick_changes.Seen(
        posted["etag"],
        posted.get("warnings", "").splitlines(),
        posted.get("meaning", ""),
        posted.get("forecast", ""),
        parse_number(posted.get("draft", "")),
    )
    review = quick_changes.submit_and_sign(
        integration, record, by=by, note=posted.get("change_note", ""), seen=seen, password=password, identity=identity
    )
    if review.is_open:
        messages.success(request, f"Version {review.version} is signed and in review.")
        return redirect("review", integration.slug)
    messages.success(request, f"Version {review.revision.version} is signed and approved.")
    return subject.redirect_to_live(integration, form.environment)


def _fits(revision: Revision, form: PolicyForm) -> bool:
    """Whether the version has every policy that the form changes."""
    policies: set[tuple[str | None, str | None]] = set()
    for contract in revision.record.contracts:
        policies |= {(contract.name, name) for name in ("", *(own.operation for own in contract.policy.operations))}
    changed_policies = {(form.contract.name, form.operation)}
    for contract_name, parts in form.preset.get("contracts", {}).items():
        changed_policies |= {(contract_name, name) for name in ("", *parts.get("operations", ()))}
    return changed_policies <= policies


def _patch(revision: Revision, form: PolicyForm) -> DesignRecord:
    record = revisions.parse(patch_design(revision.record, form.environment.slug, form.parse_patch()))
    if form.posted.get("follow_list") and (contract := _follow_list(record, form)):
        contracts = tuple(contract if other.name == contract.name else other for other in record.contracts)
        record = record.model_copy(update={"contracts": contracts})
    return documents.end_answers(record)


def _follow_list(record: DesignRecord, form: PolicyForm) -> Contract | None:
    """Return the contract with its error table changed to match the list of retried statuses, if that is possible."""
    contract = form.find_contract(record)
    return contract and error_table.follow_list(contract, form.find_retry(contract))


def _describe_disagreement(record: DesignRecord, form: PolicyForm) -> str:
    contract = form.find_contract(record)
    return error_table.describe_disagreement(contract, form.find_retry(contract)) if contract else ""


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
    problems = list_problems(refusal) if refusal else []
    status = get_status(refusal) if refusal else 200
    context = subject.build_head_context(integration, by=by, tab="live")
    if current.state == Revision.State.IN_REVIEW:
        context |= form.build_context(problems, ())
        settings = chain.from_iterable(group for _, group, _ in context["groups"])
        review = current.reviews.latest("round")
        context |= {
            "review": review,
            "signature_count": review.sign_offs.filter(voided_at=None).count(),
            "may_withdraw": permissions.may_withdraw(by, review),
            "typed_settings": [setting for setting in settings if setting.text != setting.initial],
        }
        return render(request, "console/releases/change_in_review.html", context, status=status)
    form = replace(form, served=_load_served_contract(integration, form))
    context |= form.build_context(problems, ("change_note",)) | _describe_change(integration, form, by)
    if current.may_change:
        context |= {
            "draft": current,
            "fits_draft": _fits(current, form),
            "draft_values": _describe_draft(current, form),
        }
    return render(request, TEMPLATE, context, status=status)


def _load_served_contract(integration: Integration, form: PolicyForm) -> Contract:
    """Return an empty contract if the environment serves none of this name."""
    release = releases.get_in_force(integration, form.environment)
    if release is None:
        return Contract()
    record = release.revision.record
    if release.patch:
        record = apply_patch(record, form.environment.slug, release.patch).record
    return form.find_contract(record) or Contract()


def _describe_change(integration: Integration, form: PolicyForm, by: Person) -> dict[str, Any]:
    base = _get_base(integration)
    record = _try_patch(base, form) or base.record
    preview = quick_changes.preview(base, record, by=by)
    signers = list_signers(preview.review, preview.review.minimums, without_draft=True)
    shortages = coverage.assess(preview.review, signers).shortages
    forecast = forecast_approval(integration, record)
    return {
        "picture": form.draw(record, "With the change"),
        "scopes": _describe_scopes(form),
        "comparison": Comparison(base.record, record, slug=integration.slug),
        "repeated_writes": repeated_writes.list_new_sentences(base.record, record),
        "first_retries": repeated_writes.list_first_retries(base.record, record),
        "first_timeouts": repeated_writes.list_first_timeouts(base.record, record),
        "call_effects": real_calls.list_effects(load_traffic(integration, record), base.record, record),
        "impact": across.compute_impact(base, base.record, record) if record != base.record else [],
        "preview": preview,
        "signers": signers,
        "shortages": shortages,
        "errors": [(error, form.encode_repair(error.repair)) for error in preview.errors],
        "disagreement": _describe_disagreement(record, form),
        "can_follow_list": _follow_list(record, form) is not None,
        "followed_timeout": form.find_followed_timeout(record),
        "may_fix": bool(shortages) and permissions.may_manage_approval_rules(by),
        "forecast": forecast,
        "own_plan": next(plan for plan in forecast.plans if plan.environment == form.environment),
    }


def _describe_draft(draft: Revision, form: PolicyForm) -> dict[str, str]:
    """Say, by control, where the draft has another value than the version in force."""
    signed_texts = form.format_values(form.contract)
    texts = form.format_values(form.find_contract(draft.record) or form.contract)
    return {name: f"The draft has {text or 'no value'}." for name, text in texts.items() if text != signed_texts[name]}


def _describe_scopes(form: PolicyForm) -> dict[str, str]:
    """Say, by control, where a changed value doesn't apply everywhere."""
    if form.operation:
        return {}
    names = dict(Environment.objects.values_list("slug", "name"))
    policy = form.contract.policy
    owners = [(names.get(own.environment or "", own.environment), own) for own in policy.environments]
    # By control: the environments and operations that have a value of their own.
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
