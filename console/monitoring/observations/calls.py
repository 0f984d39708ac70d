"""Where the figures about the calls between two systems come from, so that anyone can check them."""

from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.forms.numbers import parse_number
from console.lists.listings import clean_param
from console.monitoring.observations.actions import NEXT_COMPARISON
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Environment, Measurement, Observation, TelemetryServer
from registry.monitoring.observations import name_rules
from registry.monitoring.sources import list_sources
from registry.telemetry.instrumentation import LABELS, Measure, Source
from registry.telemetry.summary import Summary
from registry.telemetry.wording import format_p99, format_period

MEASURES: dict[Measure, str] = {
    "calls": "Calls a second",
    "errors": "Failed",
    "refused": "Refused",
    "cut_off": "Hit the timeout",
    "latency": "Latency buckets",
}


class SeparationForm(ActionForm):
    separate = TextField()


@require_POST
def separate(request: PageRequest) -> HttpResponse:
    """Say that a name is not the system that it was taken for."""
    if name := SeparationForm.read(request)["separate"]:
        name_rules.separate(name, by=get_user(request))
        messages.success(request, f"{name} is listed separately from now on. {NEXT_COMPARISON}")
    return redirect("observed-names")


@require_safe
def calls(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    environment = get_object_or_404(Environment, pk=parse_number(request.GET.get("environment", "")) or 0)
    pair = {side: clean_param(request.GET.get(side, ""), max_length=300) for side in ("consumer", "provider")}
    entries = list(
        Observation.objects.current().filter(environment=environment, **pair).with_related().with_other_traffic()
    )
    measurement = Measurement.objects.filter(environment=environment, **pair).first()
    if not (entries or measurement):
        raise Http404
    server = TelemetryServer.objects.filter(environment=environment).first()
    sources = list_sources(server) if server else {}
    summary = Summary.from_json(measurement.summary) if measurement else Summary()
    p99 = summary.estimate_p99_ms()
    context = {
        **pair,
        "environment": environment,
        "summary": summary,
        "span": format_period(summary.active_seconds),
        "p99": p99 and format_p99(p99),
        "called_at": measurement and measurement.called_at,
        "parts": [
            _describe_part(name, selectors, sources.get(name))
            for name, selectors in (measurement.parts if measurement else {}).items()
        ],
        "differences": [entry for entry in entries if entry.state in ("different", "silent")],
        "gaps": [entry for entry in entries if entry.state == "not_observed"],
        "may_decide": permissions.may_edit_observations(by),
        "may_edit": permissions.may_edit(by),
    }
    return render(request, "console/monitoring/observations/calls.html", context)


def _describe_part(name: str, selectors: list[Any], source: Source | None) -> dict[str, Any]:
    rates = {measure: source.build_rate(measure, "5m", selectors) for measure in MEASURES} if source else {}
    queries = {
        MEASURES[measure]: f"sum{' by (le) ' * (measure == 'latency')}({rate})"
        for measure, rate in rates.items()
        if rate
    }
    return {
        "label": LABELS[name],
        "is_sampled": source and source.is_sampled,
        "selectors": selectors,
        "queries": queries,
    }
