"""What runs without a design, what is designed but silent, and what differs from its design."""

from django.http import HttpResponse
from django.shortcuts import render

from console import subject
from console.current_user import get_user
from console.requests import PageRequest
from registry.models import Observation
from registry.services.observations import estimates

State = Observation.State
MAX_OF_INTEGRATION = 200


def of_integration(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    entries = Observation.objects.current().filter(integration=integration).with_related().with_other_traffic()
    rows = list(entries.order_by("-calls_per_minute", "id")[:MAX_OF_INTEGRATION])
    revision = integration.in_force or integration.current
    context = subject.build_head_context(integration, by=get_user(request), tab="observations") | {
        "differences": [entry for entry in rows if entry.state != State.NOT_OBSERVED],
        "gaps": [entry for entry in rows if entry.state == State.NOT_OBSERVED],
        "is_cut": len(rows) == MAX_OF_INTEGRATION,
        "measured_contracts": estimates.load_estimates(revision.record) if revision else [],
    }
    return render(request, "console/observations/integration.html", context)
