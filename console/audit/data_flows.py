"""Where personal data goes, who approved it, and when that was last checked."""

from collections.abc import Iterator, Sequence

from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.utils import timezone

from console.lists import list_exports, listings
from console.requests import PageRequest
from registry.design.record import labels
from registry.design.record.classification import FILTER_VALUES, PERSONAL, UNCLASSIFIED
from registry.models import System, data_flows, paginate

MAX_COUNT = 1_000
EXPORT_BATCH_SIZE = 200
VIEWS = {"": "Personal"} | {name: labels.format_choice(name) for name in FILTER_VALUES if name != "personal"}
"""The first view includes sensitive personal data."""


def flows(request: PageRequest) -> HttpResponse:
    view, classifications = _parse_view(request)
    cursor = listings.read_cursor(request.GET)
    page = paginate(data_flows.select_integrations(classifications), order="name", cursor=cursor)
    context = {
        "page": page,
        "approvals": data_flows.load_approvals(page.rows, classifications),
        "view": view,
        "views": VIEWS,
        "unclassified_count": data_flows.select_integrations([""]).order_by()[: MAX_COUNT + 1].count(),
        "counted_up_to": MAX_COUNT,
        "today": timezone.now().date(),
    }
    return render(request, "console/audit/data_flows.html", context)


def export(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export one row for each flow. Unclassified flows are always included, because they may carry any data."""
    _, classifications = _parse_view(request)
    write = list_exports.make_writer(request, format, "the data flows")
    return write("data-flows", _iter_rows([*classifications, ""]))


def _parse_view(request: PageRequest) -> tuple[str, Sequence[str]]:
    view = request.GET.get("classification", "")
    if not view or view not in VIEWS:
        return "", PERSONAL
    return view, ["" if view == UNCLASSIFIED else view]


def _iter_rows(classifications: Sequence[str]) -> Iterator[list_exports.Row]:
    integrations = data_flows.select_integrations(classifications).order_by("pk")
    last_key = 0
    while batch := list(integrations.filter(pk__gt=last_key)[:EXPORT_BATCH_SIZE]):
        last_key = batch[-1].pk
        for approval in data_flows.load_approvals(batch, classifications):
            yield from (_serialize(approval, flow) for flow in approval.flows)


def _serialize(approval: data_flows.Approval, flow: data_flows.Flow) -> list_exports.Row:
    integration = approval.integration
    in_force = approval.integration.in_force
    assert in_force is not None
    return {
        "integration": integration.slug,
        "version": in_force.version,
        "kind": flow.kind,
        "name": flow.name,
        "classification": flow.classification or UNCLASSIFIED,
        "from": flow.source.slug,
        "to": ", ".join(system.slug for system in flow.targets),
        "other_companies": _name_companies([flow.source, *flow.targets]),
        "approved_by": "; ".join(f"{sign_off.full_name} ({sign_off.role})" for sign_off in approval.sign_offs),
        "approved_on": f"{in_force.approved_at:%Y-%m-%d}",
        "last_checked_on": f"{approval.checked_at:%Y-%m-%d}",
        "confirmed_by": integration.confirmed_by.name if integration.confirmed_by and approval.is_confirmed else "",
        "review_due_on": str(integration.review_due_on or ""),
    }


def _name_companies(systems: list[System]) -> str:
    return ", ".join(system.vendor or system.name for system in systems if system.is_external)
