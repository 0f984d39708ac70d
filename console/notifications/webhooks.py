"""Webhooks, which only administrators can change, with their events and deliveries."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.notifications.forms import WebhookForm
from console.requests import PageRequest
from registry.access import permissions
from registry.audit.webhook_queue import KINDS
from registry.models import Delivery, Webhook, paginate
from registry.notifications import webhooks as keeping
from registry.operations import delivery_problems
from registry.support.errors import Invalid


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Create a webhook and show its secret once, or change an existing webhook."""
    permissions.require_webhook_editor(get_user(request))
    existing = get_object_or_404(Webhook, pk=key) if key else None

    def submit(cleaned: FormData) -> HttpResponse:
        saved, secret = keeping.save(webhook=existing, by=get_user(request), **cleaned)
        if secret:
            return _render_page(request, saved, {"secret": secret})
        messages.success(request, f"{saved.name} is saved.")
        return redirect("webhook", saved.pk)

    context = {
        "title": f"Edit {existing.name}" if existing else "New webhook",
        "crumb": Link("Connections", reverse("connections", fragment="webhooks")),
        "cancel_url": reverse("webhook", args=[key]) if existing else "",
    }
    template = "console/notifications/webhooks/edit.html"
    if existing is None:
        return form_pages.handle(request, template, WebhookForm, submit, lambda: context, catch=Invalid)
    return edit_pages.handle(
        request,
        template,
        WebhookForm,
        submit,
        lambda: context,
        row=existing,
        build_initial=WebhookForm.build_initial,
        lock=lambda _: get_object_or_404(Webhook.objects.select_for_update(no_key=True), pk=key),
        catch=Invalid,
    )


def webhook(request: PageRequest, key: int) -> HttpResponse:
    """Show a webhook with its deliveries, newest first."""
    permissions.require_webhook_editor(get_user(request))
    return _render_page(request, get_object_or_404(Webhook.objects.select_related("created_by"), pk=key), {})


@never_cache
@require_POST
def new_secret(request: PageRequest, key: int) -> HttpResponse:
    """Replace the secret, and show the new one once."""
    permissions.require_webhook_editor(get_user(request))
    updated, secret = keeping.replace_secret(get_object_or_404(Webhook, pk=key), by=get_user(request))
    return _render_page(request, updated, {"secret": secret})


def delivery(request: PageRequest, key: int) -> HttpResponse:
    """Show a delivery with the result of each attempt. A POST request sends it again."""
    permissions.require_webhook_editor(get_user(request))
    webhook_delivery = get_object_or_404(Delivery.objects.select_related("webhook").prefetch_related("tries"), pk=key)
    if request.method == "POST":
        keeping.redeliver(webhook_delivery, by=get_user(request))
        messages.success(request, "Sent again with the same ID.")
        return redirect("delivery", key)
    return render(
        request,
        "console/notifications/webhooks/delivery.html",
        {"delivery": webhook_delivery, "tries": webhook_delivery.tries.all()},
    )


def _render_page(request: PageRequest, hook: Webhook, extra_context: dict[str, str]) -> HttpResponse:
    deliveries = Delivery.objects.filter(webhook=hook).defer("body")
    context = {
        "webhook": hook,
        "kinds": [KINDS[kind] for kind in hook.kinds if kind in KINDS],
        "page": paginate(deliveries, order="-id", cursor=request.GET.get("cursor", "").replace("\x00", "")),
        "last_error": delivery_problems.find_webhook_error(hook),
        **extra_context,
    }
    return render(request, "console/notifications/webhooks/webhook.html", context)
