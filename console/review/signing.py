"""Signing for a role: the page shows what is signed and for whom, and asks for the password or a new sign-in."""

from typing import Any

from django.conf import settings
from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console import subject
from console.accounts import single_sign_on
from console.comparison import compared
from console.people import signed_in
from console.requests import PageRequest
from console.review.review import judge_review, last_signature, rounds_of
from registry import permissions
from registry.errors import Conflict, NotAllowed
from registry.models import MEANINGS, ROLE_SECTIONS, Integration, Person, Review, Role, SignOff
from registry.permissions import RoleOffer
from registry.services.accounts.single_sign_on import Identity
from registry.services.review import reviews


@require_http_methods(["GET", "HEAD", "POST"])
def sign(request: PageRequest, slug: str, role: str) -> HttpResponse:
    """Show the effect of a signature, and sign after the user has entered the password."""
    return _answer(request, slug, role, carried=False)


@require_http_methods(["GET", "HEAD", "POST"])
def carry(request: PageRequest, slug: str, role: str) -> HttpResponse:
    """Do the same for a signature that is carried over from an earlier round."""
    return _answer(request, slug, role, carried=True)


def _answer(request: PageRequest, slug: str, role: str, *, carried: bool) -> HttpResponse:
    if role not in Role.values:
        raise Http404(role)
    integration = subject.find(slug)
    confirmation = single_sign_on.take_confirmation(request)
    form = confirmation.form if confirmation else {name: request.POST.get(name, "") for name in ("review", "seen")}
    is_sent = confirmation is not None or request.method == "POST"
    shown = _meant(integration, form["review"])
    if shown is None:
        raise Http404("nothing is under review")
    by = signed_in(request)
    seen = form["seen"] if is_sent else request.GET.get("seen", shown.content_hash)
    offer = next((each for each in permissions.list_role_offers(by, shown) if each.role == role), None)
    if offer is None:
        raise Http404(f"this review asks for no {role}")
    if confirmation:
        return _signed(request, integration, shown, offer, seen, carried=carried, identity=confirmation.identity)
    if is_sent and (by.has_usable_password() or not settings.OIDC_ISSUER):
        return _signed(request, integration, shown, offer, seen, carried=carried)
    if own := _own(shown, role, by):
        return _outcome(request, integration, shown, seen, own=own, status=200)
    if seen != shown.content_hash or not shown.is_open:
        return _outcome(request, integration, shown, seen)
    if not offer.allowed:
        raise NotAllowed(offer.reason, "See the review page for who may sign.")
    if is_sent:
        return single_sign_on.confirm(request, {"review": str(shown.pk), "seen": seen})
    return _page(request, integration, shown, offer, carried=carried and offer.carries is not None)


def _meant(integration: Integration, key: str) -> Review | None:
    """Return the review that the form was opened for, or else the newest. A later round can have the same text."""
    rounds = rounds_of(integration)
    found: Review | None = (
        rounds.filter(pk=int(key)).first() if key.isascii() and key.isdigit() and len(key) < 19 else rounds.first()
    )
    return found


def _own(shown: Review, role: str, by: Person) -> SignOff | None:
    """Return this user's signature for the role, if there is one."""
    given = SignOff.objects.filter(review=shown, role=role, person=by, voided_at__isnull=True)
    return given.first()


def _signed(
    request: PageRequest,
    integration: Integration,
    shown: Review,
    offer: RoleOffer,
    seen: str,
    *,
    carried: bool,
    identity: Identity | None = None,
) -> HttpResponse:
    by, password = signed_in(request), request.POST.get("password", "")
    give = reviews.carry_over if carried else reviews.sign
    try:
        give(shown, role=offer.role, by=by, password=password, identity=identity, seen_hash=seen)
    except Conflict as refused:
        now = rounds_of(integration).get(pk=shown.pk)
        return _outcome(request, integration, now, seen, refused=refused, own=_own(shown, offer.role, by))
    except NotAllowed as refused:
        if not offer.allowed:
            raise
        return _page(request, integration, shown, offer, carried=carried, refused=refused, status=403)
    after = Review.objects.select_related("revision").filter(pk=shown.pk).first()
    if after is None:
        # An external user approved the change that removes their team, and no longer sees the integration.
        messages.success(request, "Signed. The version is approved and served from now on.")
        return redirect("home")
    if not after.is_open:
        messages.success(request, f"Signed. Version {after.revision.version} is approved and served from now on.")
    elif carried:
        messages.success(request, f"Your signature as {offer.role.label.lower()} also applies to this round.")
    else:
        messages.success(request, f"Signed as {offer.role.label.lower()}.")
    return redirect(f"{reverse('review', args=[integration.slug])}?signed={offer.role.value}")


def _page(
    request: PageRequest,
    integration: Integration,
    shown: Review,
    offer: RoleOffer,
    *,
    carried: bool,
    refused: NotAllowed | None = None,
    status: int = 200,
) -> HttpResponse:
    standing = [each for each in shown.sign_offs.all() if each.voided_at is None]
    still_missing = shown.wanted - len(standing) - 1
    base = shown.revision.based_on
    comparison = compared(base.record if base else None, shown.record)
    verdict = judge_review(shown)
    changed = {each.section for each in comparison.changes}
    context: dict[str, Any] = subject.head(integration, by=signed_in(request), tab="review") | {
        "review": shown,
        "offer": offer,
        "carried": carried,
        "meaning": MEANINGS[offer.role],
        "sections": [(name, name in changed) for name in ROLE_SECTIONS[offer.role]],
        "base": base,
        "comparison": comparison,
        "verdict": verdict,
        "still_missing": still_missing,
        "last": None if still_missing else last_signature(shown, verdict),
        "refused": refused,
    }
    return render(request, "console/review/sign.html", context, status=status)


def _outcome(
    request: PageRequest,
    integration: Integration,
    shown: Review,
    seen: str,
    *,
    refused: Conflict | None = None,
    own: SignOff | None = None,
    status: int = 409,
) -> HttpResponse:
    """Explain why nothing was signed: the user has already signed, or the page was opened for a different text."""
    before = None if own else integration.reviews.filter(content_hash=seen.replace("\x00", "")).first()
    now = shown.revision.record if not shown.is_open else shown.record
    context = subject.head(integration, by=signed_in(request), tab="review") | {
        "review": shown,
        "own": own,
        "refused": refused,
        "seen": before,
        "comparison": compared(before.record, now) if before else None,
        "ended": not shown.is_open,
    }
    return render(request, "console/review/sign_stale.html", context, status=status)
