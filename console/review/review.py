"""Submitting a draft, and the page of its review."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils.http import urlencode
from django.views.decorators.http import require_http_methods

from console import subject
from console.authoring import progress
from console.authoring.editor import desk, no_draft
from console.comparison import Comparison, compared
from console.people import signed_in
from console.requests import PageRequest
from console.review import discussion
from registry import permissions, scoping
from registry.errors import DomainError, Invalid, NotAllowed, Stale
from registry.models import (
    Environment,
    Integration,
    Person,
    Review,
    Revision,
    Role,
    SignOff,
    Version,
    Visit,
    to_version,
)
from registry.permissions import RoleOffer
from registry.record import DesignRecord, labels
from registry.record.findings import Finding, Problem, RelatedPlace, Severity
from registry.services.authoring import across, revisions, verdicts
from registry.services.review import approvals, reviews, submitting, viewed
from registry.services.signers import Signers, get_signed_ids, list_signers

# --- submitting -----------------------------------------------------------------------------------------------------


@require_http_methods(["GET", "HEAD", "POST"])
def submit(request: PageRequest, slug: str) -> HttpResponse:
    """Show the changes, findings and signers of a draft, and submit it for review."""
    integration, draft = desk(request, slug)
    if draft is None or not draft.may_change:
        return no_draft(request, integration)
    if request.method != "POST":
        return _submit_page(request, integration, draft)
    given = {name.removeprefix("why:"): request.POST[name] for name in request.POST if name.startswith("why:")}
    try:
        review = submitting.submit(
            draft,
            by=signed_in(request),
            if_match=request.POST.get("etag", ""),
            change_note=request.POST.get("change_note", ""),
            justifications=given,
        )
    except Invalid as invalid:
        notice = "Not submitted. Missing information is marked below."
        return _submit_page(request, integration, draft, invalid.problems, notice, status=422)
    except Stale:
        notice = "The draft has changed since you opened this page. Read the changes, then submit again."
        return _submit_page(request, *_again(integration, draft), [], notice, status=409)
    except DomainError as refused:
        return _submit_page(request, integration, draft, [], f"{refused.message} {refused.fix}", status=409)
    waiting = [each.names for each in list_signers(review, review.minimums)[1:] if each.people]
    messages.success(request, f"Submitted. Waiting for signatures: {', '.join(waiting)}. Sign as author next.")
    return redirect("review", slug)


def _again(integration: Integration, draft: Revision) -> tuple[Integration, Revision]:
    fresh = Revision.objects.get(pk=draft.pk)
    fresh.integration = integration
    return integration, fresh


@dataclass(frozen=True, slots=True)
class Question:
    """A finding on the submit page, with the link to fix it and its justification."""

    finding: Finding
    url: str
    text: str = ""
    problem: Problem | None = None


def _submit_page(
    request: PageRequest,
    integration: Integration,
    draft: Revision,
    problems: list[Problem] | None = None,
    notice: str = "",
    *,
    status: int = 200,
) -> HttpResponse:
    by_path = {each.path: each for each in problems or []}
    found = [_question(request, integration, each, by_path) for each in revisions.list_findings(draft)]
    by_severity = {each: [q for q in found if q.finding.severity == each] for each in Severity}
    base = integration.in_force
    author = signed_in(request)
    requirement = approvals.decide_requirement(base, draft, author)
    preview = Review(integration=integration, document=draft.document, requirement=requirement, submitted_by=author)
    context = {
        "integration": integration,
        "revision": draft,
        "errors": by_severity[Severity.ERROR],
        "warnings": by_severity[Severity.WARNING],
        "hints": by_severity[Severity.HINT],
        "change_note": request.POST.get("change_note", draft.change_note),
        "note_problem": by_path.get("change_note"),
        # The page scrolls to the first missing answer.
        "first_missing": next((each.finding.key for each in found if each.problem), "change_note" if problems else ""),
        "notice": notice,
        "signers": list_signers(preview, preview.minimums),
        "requirement": requirement,
        "verdict": verdicts.judge_draft(base, draft),
        "impact": across.compute_impact(draft, base.record if base else None, draft.record),
        **_difference(integration, base, draft.version, draft.record),
    }
    return render(request, "console/review/submit.html", context, status=status)


def _question(
    request: PageRequest, integration: Integration, finding: Finding, problems: Mapping[str, Problem]
) -> Question:
    url = progress.field_url(integration, finding.path)
    return Question(finding, url, request.POST.get(f"why:{finding.key}", ""), problems.get(finding.key))


def _difference(
    integration: Integration, base: Revision | Review | None, name: str, after: DesignRecord
) -> dict[str, Any]:
    """Return the context for console/authoring/difference.html. `name` is the version of the newer text."""
    asks = {"from": base.version, "to": name} if base else {"to": name}
    return {
        "base": base,
        "comparison": compared(base.record if base else None, after),
        "diff_url": f"{reverse('diff', args=[integration.slug])}?{urlencode(asks)}",
    }


# --- reviewing --------------------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Seat:
    """One of the roles that a review needs, as shown on its page."""

    signers: Signers
    offer: RoleOffer
    wanted: int
    standing: tuple[SignOff, ...]
    voided: tuple[SignOff, ...]
    """The voided signatures of this round and of earlier rounds of the same revision."""
    touched: tuple[str, ...] = ()
    """The role's sections that changed since this user signed for it in an earlier round."""
    used: frozenset[int] = frozenset()
    """The ids of users who have already signed this review."""

    @property
    def role(self) -> Role:
        return self.offer.role

    @property
    def waits_for(self) -> str:
        """The names of the people who can still sign for the role."""
        return ", ".join(each.name for each in self.signers.people if each.pk not in self.used)

    @property
    def missing(self) -> int:
        """The number of missing signatures."""
        return max(self.wanted - len(self.standing), 0)


@require_http_methods(["GET", "HEAD", "POST"])
def review(request: PageRequest, slug: str) -> HttpResponse:
    """Show the open review, or the latest one, or the one for `?version=`."""
    integration = subject.find(slug)
    rounds = list(rounds_of(integration))
    if not rounds:
        context = subject.head(integration, by=signed_in(request), tab="review")
        return render(request, "console/review/none.html", context)
    shown = _shown(rounds, request.GET.get("version", ""), request.GET.get("round", ""))
    if request.method == "POST":
        return _ended(request, integration, rounds, shown)
    return _review_page(request, integration, rounds, shown)


def rounds_of(integration: Integration) -> Any:
    """Return the rounds of review with their signatures, newest first."""
    # Ordered by id, because the clocks of several hosts may differ.
    found = Review.objects.filter(integration=integration).order_by("-id")
    return found.select_related("submitted_by", "ended_by", "revision__based_on").prefetch_related("sign_offs")


def _shown(rounds: list[Review], version: str, number: str) -> Review:
    for each in rounds:
        if version in ("", each.version) and number in ("", str(each.round)):
            return each
    raise Http404(f"no review of version {version}")


def _ended(request: PageRequest, integration: Integration, rounds: list[Review], shown: Review) -> HttpResponse:
    """Request changes or withdraw the review. The form names the round that it applies to."""
    by, act, words = signed_in(request), request.POST.get("act", ""), request.POST.get("words", "")
    about = next((each for each in rounds if str(each.pk) == request.POST.get("review")), None)
    if about is None or act not in ("request-changes", "withdraw"):
        notice = "The form was incomplete. Nothing was changed. Try again."
        return _review_page(request, integration, rounds, shown, notice=notice, status=400)
    try:
        if act == "withdraw":
            reviews.withdraw(about, by=by, reason=words)
        else:
            reviews.request_changes(about, by=by, comment=words)
    except Invalid as invalid:
        return _review_page(request, integration, rounds, shown, problem=invalid.problems[0], status=422)
    except DomainError as refused:
        status = 403 if isinstance(refused, NotAllowed) else 409
        fresh = list(rounds_of(integration))
        notice = f"{refused.message} {refused.fix}"
        return _review_page(request, integration, fresh, fresh[0], notice=notice, status=status)
    done = "Withdrawn" if act == "withdraw" else "Returned"
    messages.info(request, f"{done}. The version is a draft again. Signatures given so far are void.")
    return redirect("review", integration.slug)


def _review_page(
    request: PageRequest,
    integration: Integration,
    rounds: list[Review],
    shown: Review,
    *,
    notice: str = "",
    problem: Problem | None = None,
    thread: int = 0,
    comment_problem: str = "",
    status: int = 200,
) -> HttpResponse:
    by, record = signed_in(request), shown.record
    base = shown.revision.based_on
    verdict = judge_review(shown)
    seats = _seats(by, integration, shown, rounds)
    seen = Visit.objects.filter(person=by, revision=shown.revision_id).select_related("review").first()
    difference = _difference(integration, _compared(request, base, seen), shown.version, record)
    shown.revision.integration = integration
    talk = discussion.shown(shown.revision, record, by=by, since=seen)
    unsent = discussion.not_sent(shown.revision, by=by)
    on, shown_places = request.POST.get("path", request.GET.get("on", "")), _shown_places(difference["comparison"])
    threads_at, elsewhere = discussion.by_place(talk, shown_places)
    pending_at, pending_elsewhere = discussion.by_place(unsent, shown_places)
    is_saying = not thread and (bool(on) or bool(comment_problem))
    yours = [each for each in seats if shown.is_open and each.missing and each.offer.allowed]
    if request.method == "GET" and shown.pk == rounds[0].pk:
        reviews.note_visit(shown, by=by)
    found = [_finding(shown, each) for each in scoping.redact_stored(shown.findings)]
    context = subject.head(integration, by=by, tab="review") | {
        "review": shown,
        "rounds": rounds,
        "verdict": verdict,
        "seats": seats,
        "yours": yours,
        "last": last_signature(shown, verdict) if yours and sum(each.missing for each in seats) == 1 else None,
        "next_to_sign": _next_to_sign(by, shown) if "signed" in request.GET else None,
        "has_signed": "signed" in request.GET,
        "signed": sum(len(each.standing) for each in seats),
        "wanted": shown.wanted,
        "is_review_page": True,
        "threads": talk,
        "threads_at": threads_at,
        "elsewhere": elsewhere,
        "pending": unsent,
        "pending_at": pending_at,
        "pending_elsewhere": pending_elsewhere,
        "say_at": on if is_saying and on in shown_places else None,
        "say_elsewhere": is_saying and on not in shown_places,
        "may_mark": shown.is_open and shown.pk == rounds[0].pk,
        "viewed": viewed.get_sections(shown, by=by),
        "open_threads": sum(not each.thread.is_resolved for each in talk),
        "new_comments": sum(said.is_new for each in talk for said in each.comments),
        "refused_thread": thread,
        "comment_problem": comment_problem,
        "may_comment": shown.pk == rounds[0].pk and shown.revision.state in _OPEN and permissions.may_comment(by),
        "may_take": permissions.may_edit(by, shown.integration),
        "places": discussion.places(difference["comparison"].changes, on),
        "on": on,
        "typed": {name: request.POST.get(name, "") for name in ("text", "value", "propose")},
        "seen": seen,
        "text_changed": seen is not None and seen.review.content_hash != shown.content_hash,
        "since_seen": _since_seen(request, seen),
        "impact": across.compute_impact(shown.revision, base.record if base else None, record)
        if shown.is_open
        else None,
        "findings": found,
        "serious": [each for each in found if each["severity"] != Severity.HINT],
        "hints": [each for each in found if each["severity"] == Severity.HINT],
        "may_withdraw": shown.is_open and permissions.may_withdraw(by, shown),
        "may_request_changes": shown.is_open
        and permissions.may_request_changes(by, shown, [each.offer for each in seats]),
        "act": request.POST.get("act", ""),
        "words": request.POST.get("words", ""),
        "notice": notice,
        "problem": problem,
        **difference,
    }
    return render(request, "console/review/review.html", context, status=status)


_OPEN = (Revision.State.DRAFT, Revision.State.IN_REVIEW)


def _shown_places(comparison: Comparison) -> frozenset[str]:
    """Return the sections and fields whose comments are shown next to their changes."""
    fields = (row.change.path for each in comparison.sections for group in each.groups for row in group.rows)
    return frozenset([*(each.name for each in comparison.sections), *fields])


@dataclass(frozen=True, slots=True)
class LastSignature:
    """The effect of the last missing signature of a review."""

    version: str
    environments: tuple[str, ...]
    open_threads: int
    """The number of unresolved threads that block the last signature."""


def judge_review(review: Review) -> verdicts.Verdict:
    """Judge the text of a round against the version that was in force."""
    base = review.revision.based_on
    return verdicts.judge(to_version(base) if base else None, Version(review.version, review.revision, review))


def last_signature(shown: Review, verdict: verdicts.Verdict) -> LastSignature:
    """Describe what happens to an open review when its last missing signature is given."""
    major, minor = reviews.compute_approved_version(shown.revision.based_on, shown.revision, verdict)
    served = Environment.objects.filter(promoted_from=None).values_list("name", flat=True)
    return LastSignature(f"{major}.{minor}", tuple(served), reviews.count_blocking_threads(shown))


def _next_to_sign(by: Person, shown: Review) -> Review | None:
    return Review.objects.waiting_for(by).exclude(pk=shown.pk).first()


def _since_seen(request: PageRequest, seen: Visit | None) -> bool:
    return seen is not None and request.GET.get("since") == "seen"


def _compared(request: PageRequest, base: Revision | None, seen: Visit | None) -> Revision | Review | None:
    """Return what to compare with: the revision that this one is based on, or the version that this user saw last."""
    return seen.review if seen is not None and _since_seen(request, seen) else base


def refused_page(request: PageRequest, slug: str, notice: str, *, thread: int = 0) -> HttpResponse:
    """Show the review page with an error message, keeping what the user typed."""
    integration = subject.find(slug)
    rounds = list(rounds_of(integration))
    if not rounds:
        raise Http404("nothing was reviewed")
    return _review_page(request, integration, rounds, rounds[0], comment_problem=notice, thread=thread, status=422)


def _finding(shown: Review, kept: dict[str, Any]) -> dict[str, Any]:
    return {
        **kept,
        "fix": kept["mend"],
        "why": shown.justifications.get(kept["key"], ""),
        "url": _document_url(shown, kept["path"]),
        "others": [RelatedPlace(**other) for other in kept.get("others", [])],
    }


def _document_url(shown: Review, path: str) -> str:
    return f"#{path.split('.')[0].split('[')[0]}"


def _seats(by: Person, integration: Integration, shown: Review, rounds: list[Review]) -> list[Seat]:
    until = [each for each in rounds if each.revision_id == shown.revision_id and each.round <= shown.round]
    given = [sign_off for each in until for sign_off in each.sign_offs.all()]
    used = get_signed_ids(shown)
    shown.integration = integration
    offers = {each.role: each for each in permissions.list_role_offers(by, shown)}
    seats = []
    for each in list_signers(shown, shown.minimums):
        own = [sign_off for sign_off in given if sign_off.role == each.role]
        standing = tuple(sign_off for sign_off in own if sign_off.voided_at is None)
        voided = tuple(sign_off for sign_off in own if sign_off.voided_at is not None)
        touched = _touched(shown, [sign_off for sign_off in voided if sign_off.person_id == by.pk])
        seats.append(Seat(each, offers[each.role], shown.minimums[each.role], standing, voided, touched, used))
    return seats


def _touched(shown: Review, signed: list[SignOff]) -> tuple[str, ...]:
    """Return the titles of the sections that changed since the newest of these signatures."""
    if not signed or signed[0].review_id == shown.pk:
        return ()
    now = shown.section_hashes
    return tuple(labels.format_field(name) for name, was in signed[0].section_hashes.items() if now.get(name) != was)
