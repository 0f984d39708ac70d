"""The page on which administrators see what the identity provider sent, and limit the tokens of people who left."""

from django import forms
from django.conf import settings
from django.contrib import messages
from django.db.models import Q
from django.http import HttpResponse
from django.shortcuts import redirect

from console.current_user import get_user
from console.forms import edit_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions, token_pauses
from registry.accounts import access, provider_answers
from registry.models import ProviderAnswer

MAX_ANSWERS = 30


class TokenDaysForm(forms.Form):
    days = forms.IntegerField(
        label="Days after the last single sign-on",
        min_value=0,
        max_value=access.MAX_TOKEN_DAYS,
        help_text="After this time, a person's tokens pause until they sign in again. 0 means never.",
    )


def overview(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_people_manager(by)
    search = request.GET.get("q", "").replace("\x00", "").strip()[:200]

    def submit(cleaned: FormData) -> HttpResponse:
        access.set_token_days(cleaned["days"], by=by)
        messages.success(request, "The limit for personal tokens is saved.")
        return redirect("provider-answers")

    def build_context() -> FormData:
        matches = ProviderAnswer.objects.filter(Q(name__icontains=search) | Q(subject=search))
        answers = list(matches.order_by("-at")[: MAX_ANSWERS + 1])
        return {
            "issuer": settings.OIDC_ISSUER,
            "unknown_grants": provider_answers.list_unknown_grants(),
            "answers": answers[:MAX_ANSWERS],
            "has_more": len(answers) > MAX_ANSWERS,
            "search": search,
        }

    return edit_pages.handle(
        request,
        "console/accounts/provider_answers.html",
        TokenDaysForm,
        submit,
        build_context,
        row=token_pauses.get_token_days(),
        build_initial=lambda days: {"days": days},
        lock=lambda _: access.lock_policy().token_days,
    )
