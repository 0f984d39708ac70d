"""The searchable audit log."""

from django.http import HttpResponse
from django.shortcuts import render

from console import logged_events
from console.audit import log_filters
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import event_names, integrity
from registry.models import Event, Integration, Person, paginate
from registry.review import log_reading

MAX_SUGGESTIONS = 200
MAX_VERIFIED = 200_000
"""The most events that one request verifies. That takes a few seconds."""


def audit_log(request: PageRequest) -> HttpResponse:
    permissions.require_log_reader(get_user(request))
    filters = log_filters.parse(request.GET)
    # Otherwise, the saves of a draft are folded together.
    is_unfolded = "each" in request.GET or bool(filters["request"])
    matching_events = log_filters.select_events(filters)
    cursor = request.GET.get("cursor", "").replace("\x00", "")
    page = paginate(matching_events if is_unfolded else matching_events.collapse_saves(), order="-id", cursor=cursor)
    chains = log_filters.find_chains(filters["chain"]) if filters["chain"] else []
    context = {
        "filters": filters,
        "may_read_people": permissions.may_read_people(get_user(request)),
        "first_day": filters["from"],
        "last_day": filters["to"],
        "kinds": event_names.LABELS,
        "people": Person.objects.order_by("first_name", "last_name", "username")[:MAX_SUGGESTIONS],
        "integrations": Integration.objects.order_by("name").values_list("name", flat=True)[:MAX_SUGGESTIONS],
        "is_unfolded": is_unfolded,
        "page": page,
        "entries": logged_events.describe(log_reading.prepare(page.rows, get_user(request))),
        "chain": chains[0] if len(chains) == 1 else "",
        "is_filtered": any(filters.values()),
    }
    return render(request, "console/audit/log.html", context)


def verify(request: PageRequest) -> HttpResponse:
    """Recompute the hashes of the whole log, or of one chain."""
    permissions.require_log_reader(get_user(request))
    chain = log_filters.parse(request.GET)["chain"]
    is_too_long = Event.objects.listing(chain=chain).order_by()[MAX_VERIFIED:].exists()
    context = {"chain": chain, "verdict": None if is_too_long else integrity.verify(chain=chain)}
    return render(request, "console/audit/verification.html", context)
