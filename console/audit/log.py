"""The searchable audit log."""

from django.http import HttpResponse
from django.shortcuts import render

from console.audit import log_filters
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import Integration, Person, paginate
from registry.services.audit import event_names, events

MAX_NAMES = 200


def audit_log(request: PageRequest) -> HttpResponse:
    permissions.require_log_reader(signed_in(request))
    asked = log_filters.asked(request.GET)
    each = "each" in request.GET or bool(asked["request"])
    found = log_filters.events(asked)
    cursor = request.GET.get("cursor", "").replace("\x00", "")
    page = paginate(found if each else found.collapse_saves(), order="-id", cursor=cursor)
    chains = log_filters.chains(asked["chain"]) if asked["chain"] else []
    context = {
        "asked": asked,
        "first_day": asked["from"],
        "last_day": asked["to"],
        "kinds": event_names.LABELS,
        "people": Person.objects.order_by("first_name", "last_name", "username")[:MAX_NAMES],
        "integrations": Integration.objects.order_by("name").values_list("name", flat=True)[:MAX_NAMES],
        "each": each,
        "page": page,
        "chain": chains[0] if len(chains) == 1 else "",
        "verdict": events.verify(chain=chains[0]) if len(chains) == 1 else None,
        "is_filtered": any(asked.values()),
    }
    return render(request, "console/audit/log.html", context)
