"""The page that compares two versions or two releases."""

from typing import Any

from django.conf import settings
from django.http import HttpResponse
from django.shortcuts import render
from django.utils.http import urlencode

from console import subject
from console.comparison import MAX_CHANGES, build_comparison
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.record import SECTIONS, DesignRecord
from registry.models import Integration

VIEWS = ("inline", "side")
YEAR_SECONDS = 31_536_000


def render_comparison(
    request: PageRequest,
    integration: Integration,
    before: DesignRecord | None,
    after: DesignRecord,
    context: dict[str, Any],
) -> HttpResponse:
    """Show the changes between two records. `context` has their versions or releases as `old` and `new`."""
    params = request.GET
    view = _get_layout(request)
    comparison = build_comparison(
        before,
        after,
        section=params["section"] if params.get("section") in SECTIONS else "",
        only_breaking=params.get("only") == "breaking",
        page=int(params["page"]) if params.get("page", "").isdecimal() and len(params["page"]) < 9 else 1,
        side_by_side=view == "side",
        verdict=context.get("verdict"),
    )
    old, new = context["old"], context["new"]
    sides = {"environment": params.get("environment"), "from": old and old.number, "to": new.number}
    page_context = subject.build_head_context(integration, by=get_user(request), tab="changes") | {
        "comparison": comparison,
        "view": view,
        "diff_url": f"?{urlencode({name: side for name, side in sides.items() if side})}",
        "first": (comparison.page - 1) * MAX_CHANGES + 1,
    }
    response = render(request, "console/authoring/diff.html", page_context | context)
    if params.get("view") == view:
        response.set_cookie(
            "diff", view, max_age=YEAR_SECONDS, samesite="Lax", httponly=True, secure=settings.SESSION_COOKIE_SECURE
        )
    return response


def _get_layout(request: PageRequest) -> str:
    """Return the layout given in the address, or else the one used last."""
    requested = request.GET.get("view", request.COOKIES.get("diff", ""))
    return requested if requested in VIEWS else VIEWS[0]
