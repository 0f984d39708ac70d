"""The user's own account: signing in, tokens, delegations and sessions."""

from collections.abc import Callable, Mapping
from datetime import timedelta
from functools import partial

from django.contrib import messages
from django.db.models import Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.accounts import security
from console.accounts.forms import OVERLAPS, AwayForm, MailForm, PersonalTokenForm, PinForm, ServiceTokenForm, list_pins
from console.current_user import get_user
from console.forms import edit_pages, form_pages, older_tabs, resent_forms
from console.forms.action_forms import ActionForm, TextField
from console.forms.common import get_form_status
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions, token_pauses
from registry.accounts import delegations, tokens
from registry.models import Delegation, Person, Token
from registry.support.errors import DomainError, Invalid
from registry.support.shortening import shorten

MAX_TOKENS = 200


class RotationForm(ActionForm):
    hours = TextField()


def account(request: PageRequest) -> HttpResponse:
    return render_page(request, {})


def render_page(request: PageRequest, extra_context: Mapping[str, object], *, status: int = 200) -> HttpResponse:
    """Render the account page with `extra_context` in its context, such as a form with errors."""
    context = {**_build_context(get_user(request)), **security.build_context(request), **extra_context}
    return render(request, "console/accounts/account.html", context, status=status)


@never_cache
@require_POST
def issue_personal(request: PageRequest) -> HttpResponse:
    form = PersonalTokenForm(request.POST)
    if not form.is_valid():
        return render_page(request, {"personal_form": form}, status=get_form_status(form))
    issue = partial(tokens.issue_personal, person=get_user(request), is_read_only=form.cleaned_data["is_read_only"])
    return _issue_once(request, form.cleaned_data, issue)


@never_cache
@require_POST
def issue_service(request: PageRequest) -> HttpResponse:
    form = ServiceTokenForm(request.POST)
    if not form.is_valid():
        return render_page(request, {"service_form": form}, status=get_form_status(form))
    cleaned = form.cleaned_data
    issue = partial(tokens.issue_service, system=cleaned["system"], environment=cleaned["environment"])
    return _issue_once(request, cleaned, issue)


def _issue_once(request: PageRequest, cleaned: FormData, issue: Callable[..., tuple[Token, str]]) -> HttpResponse:
    """Create a token and show it once, in this response only. It is never stored in a session or a message."""
    if resent_forms.is_resent(request):
        messages.info(request, resent_forms.NOTICE)
        return redirect("account")
    expires_at = None
    if cleaned["days"]:
        expires_at = timezone.now() + timedelta(days=cleaned["days"])
    token, secret = issue(name=cleaned["name"], expires_at=expires_at, by=get_user(request))
    return render_page(request, {"issued": token, "plain": secret})


@never_cache
@require_POST
def rotate(request: PageRequest, key: int) -> HttpResponse:
    """Replace a token, and show the new one once."""
    by = get_user(request)
    hours = RotationForm.read(request)["hours"]
    old_token = _find_token(key, by)
    if hours not in OVERLAPS:
        raise DomainError("The token was not rotated.", "Choose when the old token stops working.")
    # `is_resent` also remembers this form, so that a reload of the answer is recognized.
    if resent_forms.is_resent(request) and old_token.rotated_at:
        messages.info(request, resent_forms.NOTICE)
        return redirect("account")
    token, secret = tokens.rotate(old_token, overlap=timedelta(hours=int(hours)), by=by)
    return render_page(request, {"issued": token, "plain": secret})


@require_POST
def pin(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    token = _find_token(key, by)
    permissions.require_token_revoker(by, token)

    def submit(cleaned: FormData) -> HttpResponse:
        if release := tokens.pin(token, cleaned["release"], by=by).pinned_release:
            messages.success(request, f"Token {token.name} is pinned to {release}.")
        else:
            messages.success(
                request, f"Token {token.name} is not pinned to a release, so API responses include all fields."
            )
        return redirect("account")

    context = {"title": f"Pin {token.name}", "crumb": Link("Account", reverse("account"))}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        PinForm,
        submit,
        lambda: context,
        row=token,
        build_initial=PinForm.build_initial,
        lock=lambda _: get_object_or_404(Token.objects.select_for_update(no_key=True), pk=key),
        catch=Invalid,
    )


@require_POST
def revoke(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    token = _find_token(key, by)
    tokens.revoke(token, by=by)
    messages.success(request, f"Token {token.name} is revoked.")
    return redirect("account")


def _find_token(key: int, by: Person) -> Token:
    """Other people's personal tokens are revoked on their pages."""
    return get_object_or_404(Token, Q(person=by) | Q(person=None) | Q(person__is_machine=True), pk=key)


def _select_tokens(by: Person) -> QuerySet[Token]:
    condition = Q(person=by)
    if permissions.may_issue_tokens(by):
        condition |= Q(kind=Token.Kind.SERVICE) | Q(person__is_machine=True)
    return Token.objects.filter(condition).select_related("system", "environment", "person")


def _build_context(by: Person) -> dict[str, object]:
    may_issue = permissions.may_issue_tokens(by)
    own_delegations = Delegation.objects.not_ended(timezone.now()).filter(Q(holder=by) | Q(delegate=by))
    own_delegations = own_delegations.select_related("holder", "delegate")
    listed_tokens = shorten(_select_tokens(by), MAX_TOKENS, "tokens")
    return {
        "tokens": listed_tokens,
        "pin_etags": {
            token.pk: older_tabs.build_etag(PinForm(initial=PinForm.build_initial(token))) for token in listed_tokens
        },
        "mail_form": older_tabs.add_etag(MailForm(initial=MailForm.build_initial(by))),
        "personal_form": PersonalTokenForm(),
        "service_form": ServiceTokenForm() if may_issue else None,
        "tokens_pause_at": token_pauses.compute_pause_time(by),
        "overlaps": OVERLAPS,
        "pins": list_pins(),
        "now": timezone.now(),
        "away_form": AwayForm(by=by),
        "delegations": [(row, delegations.find_obstacle(row)) for row in own_delegations.order_by("starts_at", "id")],
        "memberships": by.memberships.select_related("team"),
    }
