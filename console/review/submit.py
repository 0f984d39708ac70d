"""Submits a draft for review: a dialog over the document, or a page of its own."""

from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import redirect, render
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils.http import urlencode
from django.views.decorators.http import require_http_methods, require_POST

from console.accounts import single_sign_on
from console.authoring.drafts import load_draft, render_no_draft
from console.current_user import get_user
from console.document.links import build_field_url
from console.forms.action_forms import EtagForm, FlagField, TextField
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.access.signers import list_signers
from registry.authoring import across, consumers, readiness, revisions, verdicts
from registry.delivery import repeated_writes
from registry.design.diff.kept_values import list_kept_values
from registry.design.phrases import join_words
from registry.design.record.findings import Finding, Problem, Severity
from registry.design.record.message_retries import list_new_order_sentences
from registry.design.rules.completeness import ABSENCE_RULES
from registry.design.rules.texts import unread_text
from registry.document.blocks.listing import build_tree
from registry.document.comparing.change_list import list_changes
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.models import (
    Integration,
    Person,
    Review,
    Revision,
    Role,
)
from registry.releases.forecasts import forecast_approval
from registry.review import due_dates, real_calls, reviews, submitting
from registry.review.obstacles import list_obstacles
from registry.review.traffic import load_traffic
from registry.signing import coverage, requirements
from registry.support.errors import DomainError, Invalid, Stale


class SubmissionForm(EtagForm):
    change_note = TextField(default=None)
    justification = TextField()
    dispute = TextField()
    same_meaning = FlagField()
    due_on = TextField()
    meaning = TextField()
    """The statement that the page asked the author to sign. It has nothing to do with `same_meaning`."""
    password = TextField(default=None)
    """None if the form has no such control, because the author signs with single sign-on."""

    def clean(self) -> FormData:
        return self.cleaned_data | {"justifications": self.collect_prefixed("why:")}


@require_http_methods(["GET", "HEAD", "POST"])
def submit(request: PageRequest, slug: str) -> HttpResponse:
    """Show the changes, findings and signers of a draft, and submit it for review with the author's signature."""
    return _handle(request, slug, signs=True)


@require_POST
def submit_unsigned(request: PageRequest, slug: str) -> HttpResponse:
    return _handle(request, slug, signs=False)


def _handle(request: PageRequest, slug: str, *, signs: bool) -> HttpResponse:
    integration, draft = load_draft(request, slug)
    if draft is None or not draft.may_change:
        return render_no_draft(request, integration)
    if request.method != "POST":
        if integration.state == Integration.State.RETIRED:
            return render_no_draft(request, integration)
        return _render_submit_page(request, integration, draft)
    typed = SubmissionForm.read(request)
    try:
        if signs:
            _check_password(typed["password"], draft, get_user(request))
        review = submitting.submit(
            draft,
            by=get_user(request),
            if_match=typed["etag"],
            change_note=typed["change_note"] or "",
            justifications=typed["justifications"],
            justification=typed["justification"],
            dispute=typed["dispute"],
            same_meaning=typed["same_meaning"],
            due_on=typed["due_on"],
        )
    except Invalid as invalid:
        notice = "Not submitted. Missing information is marked below."
        return _render_submit_page(request, integration, draft, invalid.problems, notice, status=400)
    except Stale:
        notice = "The draft has changed since you opened this page. Read the changes, then submit again."
        fresh = Revision.objects.get(pk=draft.pk)
        fresh.integration = integration
        return _render_submit_page(request, integration, fresh, [], notice, status=409)
    except DomainError as error:
        notice = f"Not submitted. {error.message} {error.fix}"
        return _render_submit_page(request, integration, draft, [], notice, status=409)
    # The first role is the author's.
    other_signers = list_signers(review, review.minimums)[1:]
    names = join_words(dict.fromkeys(person.name for signers in other_signers for person in signers.people))
    message = f"Submitted. These people can sign: {names}." if names else "Submitted."
    if signs and _has_confirmed(typed, review):
        messages.success(request, message)
        # The browser sends the same form to the page that signs, which knows every way to confirm a signature.
        return redirect("sign", slug, Role.AUTHOR.value, preserve_request=True)
    messages.success(request, f"{message} Sign as author next.")
    return redirect("review", slug)


def _check_password(password: str | None, draft: Revision, by: Person) -> None:
    """Refuse a wrong password before anyone is asked to review."""
    if password and not single_sign_on.is_needed_to_sign(by):
        reviews.confirm_signer(by, password, None, signed=draft, role=Role.AUTHOR)


def _has_confirmed(typed: FormData, review: Review) -> bool:
    """Whether the author confirmed the statement that the review asks for. The rules may have changed meanwhile."""
    return bool(typed["meaning"] == review.get_meaning(Role.AUTHOR) and typed["password"] != "")


@dataclass(frozen=True, slots=True)
class Question:
    """A finding on the submit page, with the link to fix it and its justification."""

    finding: Finding
    number: int
    place: str
    url: str
    text: str = ""
    problem: Problem | None = None
    is_carried_over: bool = False

    @property
    def is_about_blank(self) -> bool:
        """Its fix only repeats the field's help, which the link leads to."""
        return self.finding.code in ABSENCE_RULES


def _render_submit_page(
    request: PageRequest,
    integration: Integration,
    draft: Revision,
    problems: list[Problem] | None = None,
    notice: str = "",
    *,
    status: int = 200,
) -> HttpResponse:
    typed = SubmissionForm.read(request)
    by_path = {problem.path: problem for problem in problems or []}
    findings = revisions.list_findings(draft)
    justifications = readiness.load_last_justifications(integration, draft.record, findings)
    root = build_tree(draft.record)
    questions = []
    for number, finding in enumerate(findings):
        last_text = justifications.get(finding.key, "")
        text = typed["justifications"].get(finding.key, last_text)
        place, url = _name_place(root.find_nearest(finding.path)), build_field_url(integration, finding.path)
        is_carried_over = bool(text) and text == last_text
        questions.append(Question(finding, number, place, url, text, by_path.get(finding.key), is_carried_over))
    by_severity = {
        severity: [question for question in questions if question.finding.severity == severity] for severity in Severity
    }
    # A note that names a setting may be mistaken for that setting, so these hints come first.
    unread = [question for question in by_severity[Severity.HINT] if question.finding.code in unread_text.CODES]
    base = integration.in_force
    if typed["change_note"] is None:
        typed["change_note"] = draft.change_note or ("" if base else "The first version.")
    verdict = verdicts.judge_draft(base, draft)
    author = get_user(request)
    # This tries out whether the claim that new words mean the same would shorten the review.
    decision = requirements.decide(base, draft, author, same_meaning=True)
    requirement = decision.requirement
    may_claim = requirement.get("claims_same_meaning")
    if may_claim:
        requirement = requirements.decide_requirement(base, draft, author)
    preview = Review(integration=integration, document=draft.document, requirement=requirement, submitted_by=author)
    first_field = "change_note" if problems else ""
    if "due_on" in by_path:
        first_field = "due_on"
    context = {
        "integration": integration,
        "revision": draft,
        "errors": by_severity[Severity.ERROR],
        "obstacles": list_obstacles(draft.record, findings),
        "warnings": by_severity[Severity.WARNING],
        "hints": unread + [question for question in by_severity[Severity.HINT] if question not in unread],
        "has_unread_text": bool(unread),
        "title": "Sign and approve" if preview.is_alone else "Submit for review",
        "needs_justifications": requirements.needs_justifications(requirement),
        "justification": typed["justification"],
        "justification_problem": by_path.get("justification"),
        "change_note": typed["change_note"],
        "may_claim": may_claim,
        "full_reason": decision.full_reason,
        # The claim is about the words that the author saw.
        "same_meaning": typed["same_meaning"] and typed["etag"] == draft.etag,
        "due_on": typed["due_on"] or due_dates.suggest(),
        "due_problem": by_path.get("due_on"),
        "note_problem": by_path.get("change_note"),
        # The page scrolls to the first missing answer.
        "first_missing": next((question.finding.key for question in questions if question.problem), first_field),
        "notice": notice,
        **_build_signers_context(preview, draft),
        "requirement": requirement,
        "verdict": verdict,
        "message_order": list_new_order_sentences(base.record if base else None, draft.record),
        "repeated_writes": repeated_writes.list_new_sentences(base.record if base else None, draft.record),
        "first_retries": repeated_writes.list_first_retries(base.record if base else None, draft.record),
        "first_timeouts": repeated_writes.list_first_timeouts(base.record if base else None, draft.record),
        "forecast": forecast_approval(integration, draft.record),
        "consumers": consumers.find_visible(draft, draft.record, verdict),
        "dispute": typed["dispute"],
        "dispute_problem": by_path.get("dispute"),
        "impact": across.compute_impact(draft, base.record if base else None, draft.record),
        "base": base,
    }
    if base:
        compared = DocumentView(draft.record, base.record, verdict, slug=integration.slug)
        context["listed_changes"] = list_changes(compared)
        context["own_consequences"] = compared.consequences
        context["kept_values"] = list_kept_values(base.record, draft.record)
    traffic = load_traffic(integration, draft.record)
    context["call_effects"] = real_calls.list_effects(traffic, base.record if base else None, draft.record)
    if request.htmx:
        return JsonResponse({"body": render_to_string("console/document/submit_dialog.html", context, request)})
    return render(request, "console/review/submit.html", context, status=status)


def _name_place(node: Node) -> str:
    """The rows of a table often have the same finding."""
    row = node.parent
    if row and row.index is not None and not row.is_block:
        return f"{node.block_path}, {row.label}"
    return node.block_path


def _build_signers_context(preview: Review, draft: Revision) -> dict[str, Any]:
    """Return who can sign and, if they are too few, the remedies."""
    signers = list_signers(preview, preview.minimums)
    open_seats = coverage.assess(preview, signers)
    shortages = open_seats.shortages
    may_fix = bool(shortages) and permissions.may_manage_approval_rules(preview.submitted_by)
    return {
        "signers": signers,
        "shortages": shortages,
        "may_fix": may_fix,
        "rule_url": _build_rule_url(draft, open_seats.possible_minimums) if may_fix else "",
        "is_alone": preview.is_alone,
        "meaning": preview.get_meaning(Role.AUTHOR),
    }


def _build_rule_url(draft: Revision, minimums: dict[str, int]) -> str:
    """Return the form of a rule with these minimums for the draft's providers, or "" if no rule can be met."""
    providers = ", ".join(party.system for party in draft.record.parties if party.role == "provider" and party.system)
    if not minimums[Role.APPROVER] or not providers:
        return ""
    suggestion: dict[str, str | int] = {
        "name": f"Integrations with {providers}"[:200],
        "systems": providers,
        **minimums,
    }
    return f"{reverse('approval-rule-new')}?{urlencode(suggestion | {'submit': draft.integration.slug})}"
