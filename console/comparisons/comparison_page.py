"""The page that compares two versions or two releases."""

from typing import Any

from django.http import HttpResponse
from django.shortcuts import render
from django.utils.http import urlencode

from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.integration import subject
from console.requests import PageRequest
from registry.design.record import DesignRecord
from registry.models import Integration


def render_comparison(
    request: PageRequest,
    integration: Integration,
    before: DesignRecord | None,
    after: DesignRecord,
    context: dict[str, Any],
) -> HttpResponse:
    """Show the changes between two records. `context` has their versions or releases as `old` and `new`."""
    comparison = Comparison(before, after, verdict=context.get("verdict"), slug=integration.slug)
    old, new = context["old"], context["new"]
    sides = {"environment": request.GET.get("environment"), "from": old and old.number, "to": new.number}
    comparison.view.own_url = f"{request.path}?{urlencode({name: side for name, side in sides.items() if side})}"
    comparison.view.unfolded = request.GET.getlist("show")
    head = subject.build_head_context(integration, by=get_user(request), tab="changes")
    return render(request, "console/authoring/diff.html", head | {"comparison": comparison} | context)
