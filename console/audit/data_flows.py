"""Where personal data goes, who approved it, and when that was last checked.

A flow is a contract or an event with its systems. An approval is one version with its flows and signatures. The
classification "" stands for unclassified.
"""

from collections.abc import Iterator
from dataclasses import replace

from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.utils import timezone

from console.lists import list_exports, listings
from console.requests import PageRequest
from registry.audit import data_flows
from registry.design.flow_sentences import VERBS
from registry.design.record import labels
from registry.design.record.classification import FILTER_VALUES, UNCLASSIFIED
from registry.models import System, paginate
from registry.support.days import parse_day

MAX_COUNT = 1_000
DIRECTIONS = {"call": "both ways", "message": "one way", "undirected": "not stated"}
VIEWS = {"": "Personal"} | {name: labels.format_choice(name) for name in FILTER_VALUES if name != "personal"}
"""The first view includes sensitive personal data."""


def flows(request: PageRequest) -> HttpResponse:
    view, query = _parse_query(request)
    unclassified = replace(query, classifications=[""]).select_integrations()
    query = replace(query, with_drafts=True)
    cursor = listings.read_cursor(request.GET)
    page = paginate(query.select_integrations(), order="name", cursor=cursor)
    context = {
        "page": page,
        "approvals": query.load_approvals(page.rows),
        "day": query.day,
        "view": view,
        "verbs": VERBS,
        "views": VIEWS,
        "unclassified_count": unclassified.order_by()[: MAX_COUNT + 1].count(),
        "counted_up_to": MAX_COUNT,
        "today": timezone.now().date(),
    }
    return render(request, "console/audit/data_flows.html", context)


def export(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export one row for each flow. Unclassified flows are always included, because they may carry any data."""
    _, query = _parse_query(request)
    write = list_exports.make_writer(request, format, "the data flows")
    return write("data-flows", _iter_rows(replace(query, classifications=[*query.classifications, ""])))


def _parse_query(request: PageRequest) -> tuple[str, data_flows.FlowQuery]:
    view = request.GET.get("classification", "")
    if view not in VIEWS:
        view = ""
    day = None
    if text := request.GET.get("on"):
        day = parse_day("on", text)
    return view, data_flows.FlowQuery(data_flows.expand_classification(view or "personal"), day)


def _iter_rows(query: data_flows.FlowQuery) -> Iterator[list_exports.Row]:
    for batch in list_exports.iter_batches(query.select_integrations()):
        for approval in query.load_approvals(batch):
            yield from (_serialize(approval, flow) for flow in approval.flows)


def _serialize(approval: data_flows.Approval, flow: data_flows.Flow) -> list_exports.Row:
    integration = approval.integration
    revision = approval.version.revision
    return {
        "integration": integration.slug,
        "version": revision.version,
        "kind": flow.kind,
        "name": flow.name,
        "classification": flow.classification or UNCLASSIFIED,
        "from": flow.source.slug,
        "to": ", ".join(system.slug for system in flow.targets),
        "other_companies": _name_companies([flow.source, flow.through, *flow.targets]),
        "approved_by": "; ".join(f"{sign_off.signed_name} ({sign_off.role})" for sign_off in approval.sign_offs),
        "approved_on": f"{revision.approved_at:%Y-%m-%d}" if revision.approved_at else "",
        "last_checked_on": f"{approval.checked_at:%Y-%m-%d}" if approval.checked_at else "",
        "confirmed_by": integration.confirmed_by.name if integration.confirmed_by and approval.is_confirmed else "",
        "review_due_on": str(integration.review_due_on or ""),
        "status": _name_status(approval),
        "live_in": ", ".join(approval.version.environments),
        "signed_by": approval.version.signed_by,
        "through": flow.through.slug if flow.through else "",
        "direction": DIRECTIONS[flow.direction],
    }


def _name_status(approval: data_flows.Approval) -> str:
    if approval.is_unsigned:
        return "unsigned"
    return "live" if approval.version.periods else "planned"


def _name_companies(systems: list[System | None]) -> str:
    return ", ".join(system.vendor or system.name for system in systems if system and system.is_external)
