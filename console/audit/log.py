"""The searchable audit log."""

from django.http import HttpResponse
from django.shortcuts import render

from console.audit import log_filters
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Integration, Person, paginate
from registry.services.audit import event_names, integrity
from registry.services.review import comment_versions

MAX_SUGGESTIONS = 200


def audit_log(request: PageRequest) -> HttpResponse:
    permissions.require_log_reader(get_user(request))
    filters = log_filters.parse(request.GET)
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
        "events": list(comment_versions.hide_earlier_texts(page.rows, get_user(request))),
        "chain": chains[0] if len(chains) == 1 else "",
        "verdict": integrity.verify(chain=chains[0]) if len(chains) == 1 else None,
        "is_filtered": any(filters.values()),
    }
    return render(request, "console/audit/log.html", context)
