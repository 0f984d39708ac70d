"""Webhooks, which only administrators can change, with their events and deliveries."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.forms import put_problems
from console.notifications.forms import WebhookForm
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import Invalid
from registry.models import Delivery, Webhook, paginate
from registry.services.audit.announcements import KINDS
from registry.services.notifications import webhooks as keeping


def webhooks(request: PageRequest) -> HttpResponse:
    permissions.require_webhook_editor(signed_in(request))
    return render(
        request, "console/notifications/webhooks/list.html", {"webhooks": Webhook.objects.select_related("created_by")}
    )


@never_cache
def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Create a webhook and show its secret once, or change an existing webhook."""
    permissions.require_webhook_editor(signed_in(request))
    held = get_object_or_404(Webhook, pk=key) if key else None
    form = WebhookForm(request.POST or None, initial=WebhookForm.initial_of(held) if held else None)
    if request.method == "POST" and form.is_valid():
        try:
            saved, secret = keeping.save(webhook=held, by=signed_in(request), **form.cleaned_data)
        except Invalid as refused:
            put_problems(form, refused)
        else:
            if secret:
                return _page(request, saved, {"secret": secret})
            messages.success(request, f"{saved.name} is saved.")
            return redirect("webhook", saved.pk)
    context = {"form": form, "held": held}
    return render(request, "console/notifications/webhooks/edit.html", context, status=422 if form.errors else 200)


def webhook(request: PageRequest, key: int) -> HttpResponse:
    """Show a webhook with its deliveries, newest first."""
    permissions.require_webhook_editor(signed_in(request))
    return _page(request, get_object_or_404(Webhook.objects.select_related("created_by"), pk=key), {})


@never_cache
@require_POST
def new_secret(request: PageRequest, key: int) -> HttpResponse:
    """Replace the secret, and show the new one once."""
    permissions.require_webhook_editor(signed_in(request))
    held, secret = keeping.replace_secret(get_object_or_404(Webhook, pk=key), by=signed_in(request))
    return _page(request, held, {"secret": secret})


def delivery(request: PageRequest, key: int) -> HttpResponse:
    """Show a delivery with the result of each attempt. A POST request sends it again."""
    permissions.require_webhook_editor(signed_in(request))
    found = get_object_or_404(Delivery.objects.select_related("webhook").prefetch_related("tries"), pk=key)
    if request.method == "POST":
        keeping.redeliver(found, by=signed_in(request))
        messages.success(request, "Sent again with the same id.")
        return redirect("delivery", key)
    return render(
        request, "console/notifications/webhooks/delivery.html", {"delivery": found, "tries": found.tries.all()}
    )


def _page(request: PageRequest, held: Webhook, more: dict[str, str]) -> HttpResponse:
    found = Delivery.objects.filter(webhook=held).defer("body")
    context = {
        "webhook": held,
        "kinds": [KINDS[kind] for kind in held.kinds if kind in KINDS],
        "page": paginate(found, order="-id", cursor=request.GET.get("cursor", "").replace("\x00", "")),
        **more,
    }
    return render(request, "console/notifications/webhooks/webhook.html", context)
