"""Delegating signatures during an absence."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.accounts.account import render_page as account_page
from console.accounts.forms import AwayForm
from console.current_user import get_user
from console.forms.common import add_form_errors
from console.requests import PageRequest
from registry.accounts import delegations
from registry.models import Delegation
from registry.support.errors import Invalid


@require_POST
def away(request: PageRequest) -> HttpResponse:
    """Delegate the user's signatures to someone else."""
    by = get_user(request)
    form = AwayForm(request.POST, by=by)
    if form.is_valid():
        try:
            delegation = delegations.delegate(by=by, **form.to_arguments())
        except Invalid as error:
            add_form_errors(form, error)
        else:
            until = f"{delegation.last_moment:%d %B %Y}"
            messages.success(request, f"{delegation.delegate.name} can sign for you until {until}.")
            for limit in delegations.list_limits(delegation):
                messages.warning(request, limit)
            return redirect("account")
    return account_page(request, {"away_form": form}, status=400)


@require_POST
def end_delegation(request: PageRequest, key: int) -> HttpResponse:
    delegation = get_object_or_404(Delegation.objects.select_related("holder", "delegate"), pk=key)
    delegations.end_delegation(delegation, by=get_user(request))
    messages.success(
        request,
        f"{delegation.delegate.name} no longer signs for {delegation.holder.name}. Existing signatures stay valid.",
    )
    return redirect("account")
