"""The page of a review.

A seat is here the status of one role. An offer says whether this user may sign for it. Its `parts` are the roles that
one signature covers, which are two for the lead of a team on both sides.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial, wraps
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.db.models import F
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_POST, require_safe

from console import wait_texts
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField
from console.integration import subject
from console.monitoring.charts import call_durations
from console.requests import PageRequest, View
from console.review import summary
from console.review.earlier_rounds import choose_earlier_round
from console.review.readers import Reading
from registry.access import permissions, withholding
from registry.access.permissions import RoleOffer
from registry.access.signers import Candidates, Signers, choose_signers, load_candidates
from registry.authoring import across, consumers, verdicts
from registry.design.diff.kept_values import list_kept_values
from registry.design.phrases import join_words
from registry.design.record import labels
from registry.design.record.findings import Problem
from registry.models import (
    Delegation,
    Integration,
    Person,
    Review,
    Role,
    SignOff,
    Thread,
    Version,
    Visit,
    to_version,
)
from registry.releases.forecasts import Forecast, forecast_approval
from registry.review import real_calls, reminders, reviews, viewed
from registry.review.traffic import load_kept_traffic, load_traffic
from registry.signing import coverage, waits
from registry.support.errors import DomainError, Invalid


@dataclass(frozen=True, slots=True)
class Absence:
    delegation: Delegation
    has_delegate: bool
    """Whether the delegate can sign this role of this review."""


@dataclass(frozen=True, slots=True)
class RoleStatus:
    """One of the roles that a review needs, as shown on its page."""

    signers: Signers
    offer: RoleOffer
    required: int
    valid: tuple[SignOff, ...]
    voided: tuple[SignOff, ...]
    """The voided signatures of this round and of earlier rounds of the same revision."""
    changed_sections: tuple[str, ...] = ()
    """The role's sections that changed since this user signed for it in an earlier round."""
    awaited_people: tuple[Person, ...] = ()
    """Those who can still sign for the role in their own name."""
    meanings: tuple[str, ...] = ()
    """What the user confirms by signing."""
    roles_left_empty: tuple[Role, ...] = ()
    """The roles for which too few people are left if this user signs here."""
    absences: tuple[Absence, ...] = ()
    """Of the people who can still sign for the role."""

    @property
    def role(self) -> Role:
        return self.offer.role

    @property
    def waits_for(self) -> str:
        return join_words((person.name for person in self.awaited_people), "or")

    @property
    def missing(self) -> int:
        """The number of missing signatures."""
        return max(self.required - len(self.valid), 0)


class AnswerForm(ActionForm):
    act = TextField()
    """The button that was pressed. After a refusal, the typed text is shown beside it again."""
    review = TextField()
    words = TextField()


@require_safe
def review(request: PageRequest, slug: str) -> HttpResponse:
    """Show the open review, or the latest one, or the one for `?version=`."""
    integration = subject.find(slug)
    rounds = list(select_rounds(integration))
    if not rounds:
        return redirect("changes", slug)
    if "on" in request.GET:
        return redirect(reverse("comment-form", args=[slug], query={"on": request.GET["on"]}))
    selected_round = _find_round(rounds, request.GET.get("version", ""), request.GET.get("round", ""))
    return _render_review_page(request, integration, rounds, selected_round)


def select_rounds(integration: Integration) -> Any:
    """Return the rounds of review with their signatures, newest first."""
    # Ordered by ID, because the clocks of several hosts may differ.
    rounds = Review.objects.filter(integration=integration).order_by("-id")
    rounds = rounds.annotate(change_set_id=F("change_set_entry__change_set"))
    return rounds.select_related("submitted_by", "ended_by", "revision__based_on").prefetch_related("sign_offs")


def _find_round(rounds: list[Review], version: str, number: str) -> Review:
    for candidate in rounds:
        if version in ("", candidate.version) and number in ("", str(candidate.round)):
            return candidate
    raise Http404(f"no review of version {version}")


def _answer(action: Callable[[Review, str, Person], str]) -> View:
    """Give an action the round that the form names. It returns its message, and its refusal is shown on the page."""

    @require_POST
    @wraps(action)
    def view(request: PageRequest, slug: str) -> HttpResponse:
        integration = subject.find(slug)
        rounds = list(select_rounds(integration))
        if not rounds:
            return redirect("changes", slug)
        selected_round = _find_round(rounds, request.GET.get("version", ""), request.GET.get("round", ""))
        render_page = partial(_render_review_page, request, integration)
        typed = AnswerForm.read(request)
        target = next((candidate for candidate in rounds if str(candidate.pk) == typed["review"]), None)
        if target is None:
            notice = "The form was incomplete. Nothing was changed. Try again."
            return render_page(rounds, selected_round, notice=notice, status=HTTPStatus.BAD_REQUEST)
        try:
            messages.info(request, action(target, typed["words"], get_user(request)))
        except Invalid as invalid:
            return render_page(rounds, selected_round, problem=invalid.problems[0], status=get_status(invalid))
        except DomainError as error:
            fresh = list(select_rounds(integration))
            return render_page(fresh, fresh[0], notice=f"{error.message} {error.fix}", status=get_status(error))
        return redirect("review", slug)

    return view


@_answer
def request_changes(target: Review, words: str, by: Person) -> str:
    reviews.request_changes(target, by=by, comment=words)
    return "Returned. The version is a draft again."


@_answer
def withdraw(target: Review, words: str, by: Person) -> str:
    reviews.withdraw(target, by=by, reason=words)
    return "Withdrawn. The version is a draft again."


@_answer
def restart(target: Review, words: str, by: Person) -> str:
    reviews.restart(target, by=by, reason=words)
    return "Restarted under the current rules. Signatures given so far can be carried over."


@_answer
def ask_everyone(target: Review, _: str, by: Person) -> str:
    reviews.ask_everyone(target, by=by)
    return "The review starts again, and asks for all signatures. Whoever has signed already has to confirm it again."


def _render_review_page(
    request: PageRequest,
    integration: Integration,
    rounds: list[Review],
    selected_round: Review,
    *,
    notice: str = "",
    problem: Problem | None = None,
    status: int = 200,
) -> HttpResponse:
    by = get_user(request)
    typed = AnswerForm.read(request)
    record = selected_round.record
    selected_round.integration = selected_round.revision.integration = integration
    base = selected_round.revision.based_on
    is_newest = selected_round.pk == rounds[0].pk
    visit = Visit.objects.filter(person=by, revision=selected_round.revision_id).select_related("review").first()
    earlier = choose_earlier_round(selected_round, rounds, request.GET.get("since", ""), visit, by=by)
    verdict = judge_review(selected_round)
    document_context = summary.build_context(request, selected_round, rounds, earlier, verdict, visit)
    if request.method == "GET" and is_newest:
        with withholding.read_originals(are_shown=False):
            reviews.note_visit(selected_round, by=by)
    shows_readers = selected_round.state in (Review.State.OPEN, Review.State.APPROVED)
    context = subject.build_head_context(integration, by=by, tab="changes") | {
        "review": selected_round,
        "rounds": rounds,
        "reading": Reading(integration, selected_round.revision, by) if shows_readers else None,
        "may_change_due_date": selected_round.is_open and permissions.may_revise(by, selected_round),
        "may_mark": selected_round.is_open and is_newest,
        "viewed": viewed.get_sections(selected_round, by=by),
        "base": base,
        "earlier": earlier,
        "act": typed["act"],
        "words": typed["words"],
        "notice": notice,
        "problem": problem,
        "consumers": consumers.find_visible(selected_round.revision, record, verdict)
        if selected_round.is_open
        else None,
        **_build_signing_context(request, selected_round, rounds, verdict),
        **document_context,
    }
    if selected_round.is_open and base:
        context["kept_values"] = list_kept_values(base.record, record)
    traffic = load_traffic(integration, record) if selected_round.is_open else load_kept_traffic(selected_round)
    if selected_round.is_open or traffic.parts:
        context["call_effects"] = real_calls.list_effects(traffic, base.record if base else None, record)
        context["duration_pictures"] = call_durations.draw_all(traffic, base.record if base else None, record)
    if selected_round.is_open:
        context["impact"] = across.compute_impact(selected_round.revision, base.record if base else None, record)
    return render(request, "console/review/review.html", context, status=status)


def _build_signing_context(
    request: PageRequest, selected_round: Review, rounds: list[Review], verdict: verdicts.Verdict
) -> dict[str, Any]:
    """Return who has signed, what this user can sign, and whether they can end the review."""
    by = get_user(request)
    is_open = selected_round.is_open
    candidates = load_candidates([selected_round])
    review_waits = waits.find_waits(selected_round, candidates)
    seats, shortages = _build_seats(by, selected_round, rounds, candidates, review_waits)
    offers = [seat.offer for seat in seats]
    open_seats = [seat for seat in seats if is_open and seat.missing and seat.offer.allowed]
    # The lead of a team on both sides has one form for both roles.
    open_seats = [seat for seat in open_seats if not (seat.offer.other_side and seat.role == Role.PROVIDER_LEAD)]
    signs_last = bool(open_seats) and sum(seat.missing for seat in seats) == len(open_seats[0].offer.parts)
    # An author passes this address on to those who have yet to sign.
    has_signed = "signed" in request.GET and not open_seats
    next_to_sign = waits.select_to_sign(by).exclude(pk=selected_round.pk).first() if has_signed else None
    forecast = forecast_approval(selected_round.integration, selected_round.record) if is_open else Forecast([])
    return {
        "verdict": verdict,
        "seats": seats,
        "awaited": wait_texts.describe_waits(review_waits, by) if is_open else "",
        "is_overdue": selected_round.due_at < timezone.now(),
        "is_held_up": any(wait.is_obstacle or wait.is_held for wait in review_waits),
        "can_remind": bool(reminders.list_remindable(review_waits, by)),
        "yours": open_seats,
        "last": describe_last_signature(selected_round, verdict, forecast) if signs_last else None,
        "forecast": forecast,
        "next_to_sign": next_to_sign,
        "has_signed": has_signed,
        "signed": sum(len(seat.valid) for seat in seats),
        "required": selected_round.required_signature_count,
        "shortages": shortages,
        "may_fix": is_open and permissions.may_manage_approval_rules(by),
        "may_ask_everyone": is_open and permissions.is_review_approver(by, selected_round, offers),
        "may_withdraw": is_open and permissions.may_withdraw(by, selected_round),
        "may_request_changes": is_open and permissions.may_request_changes(by, selected_round, offers),
    }


@dataclass(frozen=True, slots=True)
class LastSignature:
    """The effect of the last missing signature of a review."""

    version: str
    environments: tuple[str, ...]
    open_threads: int
    """The number of unresolved threads that block the last signature."""


def judge_review(review: Review) -> verdicts.Verdict:
    """Judge the text of a round against the approved version that it follows."""
    base = review.revision.based_on
    return verdicts.judge(to_version(base) if base else None, Version(review.version, review.revision, review))


def describe_last_signature(open_review: Review, verdict: verdicts.Verdict, forecast: Forecast) -> LastSignature:
    """Describe what happens to an open review when its last missing signature is given."""
    major, minor = reviews.compute_approved_version(open_review.revision.based_on, open_review.revision, verdict)
    names = tuple(environment.name for environment in forecast.released_environments)
    open_threads = Thread.objects.blocking().filter(revision=open_review.revision_id)
    return LastSignature(f"{major}.{minor}", names, open_threads.count())


def _build_seats(
    by: Person, selected_round: Review, rounds: list[Review], candidates: Candidates, review_waits: list[waits.Wait]
) -> tuple[list[RoleStatus], list[coverage.Shortage]]:
    signers = choose_signers(selected_round, selected_round.minimums, candidates)
    remaining = coverage.assess(selected_round, signers) if selected_round.is_open else coverage.Coverage(())
    rounds_so_far = [
        candidate
        for candidate in rounds
        if candidate.revision_id == selected_round.revision_id and candidate.round <= selected_round.round
    ]
    sign_offs = [sign_off for past_round in rounds_so_far for sign_off in past_round.sign_offs.all()]
    offers = {offer.role: offer for offer in permissions.list_role_offers(by, selected_round)}
    waits_by_role = {wait.role: wait for wait in review_waits}
    seats = []
    for role_signers in signers:
        role = role_signers.role
        role_sign_offs = [sign_off for sign_off in sign_offs if sign_off.role == role]
        valid = tuple(sign_off for sign_off in role_sign_offs if sign_off.voided_at is None)
        voided = tuple(sign_off for sign_off in role_sign_offs if sign_off.voided_at is not None)
        changed_sections = _list_changed_sections(
            selected_round, [sign_off for sign_off in voided if sign_off.person_id == by.pk]
        )
        wait = waits_by_role.get(role)
        seats.append(
            RoleStatus(
                role_signers,
                offers[role],
                selected_round.minimums[role],
                valid,
                voided,
                changed_sections,
                wait.people if wait else (),
                tuple(selected_round.get_meaning(part.role) for part in offers[role].parts),
                tuple(remaining.find_roles_left_empty(by, offers[role])),
                _list_absences(wait, candidates) if wait and not by.is_restricted else (),
            )
        )
    return seats, remaining.shortages


def _list_absences(wait: waits.Wait, candidates: Candidates) -> tuple[Absence, ...]:
    delegations = [delegation for delegation in candidates.delegations if delegation.holder in wait.people]
    return tuple(Absence(delegation, delegation.delegate in wait.everyone) for delegation in delegations)


def _list_changed_sections(selected_round: Review, sign_offs: list[SignOff]) -> tuple[str, ...]:
    """Return the titles of the sections that changed since the newest of these signatures."""
    if not sign_offs or sign_offs[0].review_id == selected_round.pk:
        return ()
    old_hashes = sign_offs[0].section_hashes
    hashes = selected_round.get_hashes_to_sign(sign_offs[0].role)
    return tuple(labels.format_field(name) for name in hashes | old_hashes if hashes.get(name) != old_hashes.get(name))
