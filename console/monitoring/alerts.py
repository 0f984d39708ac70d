"""The alerts of all integrations: those that are firing, and the earlier ones."""

from django.http import HttpResponse
from django.shortcuts import render

from console.listings import MAX_CURSOR_LENGTH, clean_param
from console.requests import PageRequest
from registry.models import Alert, paginate

MAX_FIRING = 200


def alerts(request: PageRequest) -> HttpResponse:
    """List what is firing, with the longest first, and then what ended, with the newest first."""
    queryset = Alert.objects.select_related("integration", "environment")
    firing = list(queryset.firing().order_by("started_at", "id")[: MAX_FIRING + 1])
    cursor = clean_param(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    context = {
        "firing": firing[:MAX_FIRING],
        "are_more_firing": len(firing) > MAX_FIRING,
        "page": paginate(queryset.ended(), order="-started_at", cursor=cursor),
    }
    return render(request, "console/monitoring/alerts.html", context)
