"""Signing for a role: the page shows what is signed and for whom, and asks for the password or a new sign-in.

An offer says whether this user may sign for a role. Its `parts` are the roles that one signature covers, which are two
for the lead of a team on both sides.
"""

from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.accounts import single_sign_on
from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.forms.action_forms import ActionForm, ReasonForm, TextField
from console.forms.numbers import parse_number
from console.integration import subject
from console.requests import PageRequest
from console.review.review import describe_last_signature, judge_review, select_rounds
from registry.access import permissions
from registry.access.permissions import RoleOffer
from registry.accounts.identities import Identity
from registry.authoring import consumers
from registry.delivery import repeated_writes
from registry.design.phrases import join_words
from registry.design.record.message_retries import list_new_order_sentences
from registry.models import Environment, Integration, PendingPromotion, Person, Review, Role, SignOff
from registry.releases.forecasts import forecast_approval
from registry.releases.plans.plan import StalePlan
from registry.review import real_calls, reviews
from registry.review.traffic import load_traffic
from registry.support.errors import Conflict, DomainError, NotAllowed

OWN_THREAD_CHOICES = {"on": True, "off": False}


class SignatureForm(ActionForm):
    """What is signed. These values are kept during a single sign-on, so the password is not among them."""

    review = TextField()
    seen = TextField()
    """The content hash of the text that the page showed. `forecast` and `meaning` are its digest and its statement."""
    forecast = TextField()
    meaning = TextField()
    resolve_own = TextField()
    """What becomes of the signer's own open threads: one of `OWN_THREAD_CHOICES`."""


class PasswordForm(ActionForm):
    password = TextField()


class WithdrawalForm(ReasonForm):
    review = TextField()


@require_http_methods(["GET", "HEAD", "POST"])
def sign(request: PageRequest, slug: str, role: str) -> HttpResponse:
    """Show the effect of a signature, and sign after the user has entered the password."""
    return _handle(request, slug, role, carried=False)


@require_http_methods(["GET", "HEAD", "POST"])
def carry(request: PageRequest, slug: str, role: str) -> HttpResponse:
    """Do the same for a signature that is carried over from an earlier round."""
    return _handle(request, slug, role, carried=True)


@require_POST
def withdraw(request: PageRequest, slug: str) -> HttpResponse:
    """Take the user's own signature back."""
    typed = WithdrawalForm.read(request)
    review = _find_review(subject.find(slug), typed["review"])
    if review is None:
        raise Http404("nothing is under review")
    reviews.withdraw_signature(review, by=get_user(request), reason=typed["reason"])
    messages.success(request, "Your signature is withdrawn. You can sign again, or request changes.")
    return redirect("review", slug)


def _handle(request: PageRequest, slug: str, role: str, *, carried: bool) -> HttpResponse:
    if role not in Role.values:
        raise Http404(role)
    integration = subject.find(slug)
    confirmation = single_sign_on.take_confirmation(request)
    form = confirmation.form if confirmation else SignatureForm.read(request)
    is_sent = confirmation is not None or request.method == "POST"
    review = _find_review(integration, form["review"])
    if review is None:
        raise Http404("nothing is under review")
    by = get_user(request)
    seen = form["seen"] if is_sent else request.GET.get("seen", review.content_hash)
    offer = next((candidate for candidate in permissions.list_role_offers(by, review) if candidate.role == role), None)
    if offer is None:
        raise Http404(f"this review asks for no {role}")
    if confirmation:
        return _sign(request, integration, review, offer, form, carried=carried, identity=confirmation.identity)
    if is_sent and not single_sign_on.is_needed_to_sign(by):
        return _sign(request, integration, review, offer, form, carried=carried)
    if own_sign_off := _find_own_sign_off(review, role, by):
        return _render_not_signed(request, integration, review, seen, own_sign_off=own_sign_off, status=200)
    if seen != review.content_hash or not review.is_open:
        return _render_not_signed(request, integration, review, seen)
    if not offer.allowed:
        raise NotAllowed(offer.reason, "See the review page for who may sign.")
    if is_sent:
        return single_sign_on.confirm(request, form | {"review": str(review.pk)})
    return _render_page(request, integration, review, offer, carried=carried and offer.carries is not None)


def _find_review(integration: Integration, key: str) -> Review | None:
    """Return the review that the form was opened for, or else the newest. A later round can have the same text."""
    rounds = select_rounds(integration)
    review: Review | None = rounds.first() if parse_number(key) is None else rounds.filter(pk=key).first()
    return review


def _find_own_sign_off(review: Review, role: str, by: Person) -> SignOff | None:
    """Return this user's signature for the role, if there is one."""
    sign_offs = SignOff.objects.filter(review=review, role=role, person=by, voided_at__isnull=True)
    return sign_offs.first()


def _sign(
    request: PageRequest,
    integration: Integration,
    review: Review,
    offer: RoleOffer,
    form: dict[str, str],
    *,
    carried: bool,
    identity: Identity | None = None,
) -> HttpResponse:
    by = get_user(request)
    password = PasswordForm.read(request)["password"]
    seen = form["seen"]
    resolve_own = OWN_THREAD_CHOICES.get(form.get("resolve_own", ""))
    try:
        sign_off = reviews.sign(
            review,
            role=offer.role,
            by=by,
            password=password,
            identity=identity,
            seen_hash=seen,
            seen_forecast=form.get("forecast", ""),
            seen_statement=reviews.hash_statement(form.get("meaning", "")),
            resolve_own=resolve_own,
            carry_over=carried,
        )
    except (StalePlan, reviews.UndecidedThreads) as error:
        return _render_page(
            request, integration, review, offer, carried=carried, resolve_own=resolve_own, error=error, status=409
        )
    except Conflict as error:
        fresh_review = select_rounds(integration).get(pk=review.pk)
        return _render_not_signed(
            request,
            integration,
            fresh_review,
            seen,
            error=error,
            own_sign_off=_find_own_sign_off(review, offer.role, by),
        )
    except NotAllowed as error:
        if not offer.allowed:
            raise
        return _render_page(
            request, integration, review, offer, carried=carried, resolve_own=resolve_own, error=error, status=403
        )
    signed_review = Review.objects.select_related("revision").filter(pk=review.pk).first()
    if signed_review is None:
        # An external user approved the change that removes their team, and no longer sees the integration.
        messages.success(request, f"Signed. The version {_describe_approval(sign_off)}")
        return redirect("home")
    if not signed_review.is_open:
        messages.success(request, f"Signed. Version {signed_review.revision.version} {_describe_approval(sign_off)}")
        if signed_review.is_alone and signed_review.revision.based_on_id is None:
            return redirect("connect", integration.slug)
    elif carried:
        messages.success(request, f"Your signature as {offer.label} also applies to this text.")
    else:
        messages.success(request, f"Signed as {offer.label}.")
    return redirect(f"{reverse('review', args=[integration.slug])}?signed={offer.role.value}")


def _describe_approval(last_sign_off: SignOff) -> str:
    """Return the end of a sentence that says where the approved version is live."""
    held_slugs = [slug for slug, summary in last_sign_off.saw.get("served", {}).items() if summary["is_held"]]
    if not held_slugs:
        promotions = PendingPromotion.objects.filter(revision=last_sign_off.review.revision_id)
        if waiting_names := sorted(promotions.values_list("environment__name", flat=True)):
            return f"is approved. It is not yet live in {join_words(waiting_names)}."
        return "is approved and live from now on."
    names = Environment.objects.filter(slug__in=held_slugs).values_list("name", flat=True)
    verb = "stays" if len(names) == 1 else "stay"
    return f"is approved. It is not live in {join_words(names)}, which {verb} rolled back."


def _render_page(
    request: PageRequest,
    integration: Integration,
    review: Review,
    offer: RoleOffer,
    *,
    carried: bool,
    resolve_own: bool | None = None,
    error: DomainError | None = None,
    status: int = 200,
) -> HttpResponse:
    valid = [sign_off for sign_off in review.sign_offs.all() if sign_off.voided_at is None]
    still_missing = review.required_signature_count - len(valid) - len(offer.parts)
    base = review.revision.based_on
    verdict = judge_review(review)
    comparison = Comparison(base.record if base else None, review.record, verdict=verdict, slug=integration.slug)
    sections = dict.fromkeys(name for part in offer.parts for name in review.get_hashes_to_sign(part.role))
    forecast = forecast_approval(integration, review.record)
    changed = {change.section for change in comparison.changes}
    context: dict[str, Any] = subject.build_head_context(integration, by=get_user(request), tab="changes") | {
        "review": review,
        "offer": offer,
        "carried": carried,
        "resolve_own": resolve_own,
        "meanings": [review.get_meaning(part.role) for part in offer.parts],
        "sections": [(name, name in changed) for name in sections],
        "base": base,
        "comparison": comparison,
        "verdict": verdict,
        "consumers": consumers.find_visible(review.revision, review.record, verdict),
        "still_missing": still_missing,
        "last": None if still_missing else describe_last_signature(review, verdict, forecast),
        "message_order": list_new_order_sentences(base.record if base else None, review.record),
        "repeated_writes": repeated_writes.list_new_sentences(base.record if base else None, review.record),
        "call_effects": real_calls.list_effects(
            load_traffic(integration, review.record), base.record if base else None, review.record
        ),
        "forecast": forecast,
        "refused": error,
    }
    return render(request, "console/review/sign.html", context, status=status)


def _render_not_signed(
    request: PageRequest,
    integration: Integration,
    review: Review,
    seen: str,
    *,
    error: Conflict | None = None,
    own_sign_off: SignOff | None = None,
    status: int = 409,
) -> HttpResponse:
    """Explain why nothing was signed: the user has already signed, or the page was opened for a different text."""
    before = None if own_sign_off else integration.reviews.filter(content_hash=seen.replace("\x00", "")).first()
    record = review.revision.record if not review.is_open else review.record
    context = subject.build_head_context(integration, by=get_user(request), tab="changes") | {
        "review": review,
        "own": own_sign_off,
        "refused": error,
        "seen": before,
        "comparison": Comparison(before.record, record, slug=integration.slug) if before else None,
        "ended": not review.is_open,
    }
    return render(request, "console/review/sign_stale.html", context, status=status)
