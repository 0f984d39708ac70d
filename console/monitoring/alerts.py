"""An integration's alerts: which fire, whether each would reach its receivers, and tests of that."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextListField
from console.integration import subject
from console.integration.environment_menu import build_menu
from console.monitoring.charts.history_charts import choose_environment
from console.monitoring.signed_alert_rows import SignedAlertRow
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Alert, AlertTest, Environment, IndexedParty, Integration
from registry.monitoring import alerts, designs
from registry.monitoring.alerting import alert_tests
from registry.monitoring.alerting.evidence import load_evidence
from registry.monitoring.alerting.states import check_alerts, count_unsigned_alerts
from registry.monitoring.alerting.verdicts import LOADED
from registry.monitoring.rendering import RENDERINGS
from registry.monitoring.rendering.observed_rules import describe_sources
from registry.support.shortening import shorten

MAX_ALERTS = 20


@require_safe
def show_alerts(request: PageRequest, slug: str) -> HttpResponse:
    integration, by = subject.find(slug), get_user(request)
    environments = list(Environment.objects.all())
    environment = choose_environment(request, environments)
    firing = Alert.objects.firing().of_environment(environment).filter(integration=integration)
    context = subject.build_head_context(integration, by=by, tab="monitoring", environment=environment) | {
        "environment": environment,
        "environment_menu": build_menu(integration, environments, environment) if environment else None,
        "firing": shorten(firing, MAX_ALERTS, "alerts"),
        "last_test": AlertTest.objects.filter(integration=integration).select_related("sent_by").order_by("id").last(),
        "may_handle": permissions.may_override(by),
        "may_connect": permissions.may_manage_catalog(by),
        "renderings": RENDERINGS,
        **(_describe_signed_alerts(integration, environment) if environment else {}),
    }
    return render(request, "console/monitoring/alerts.html", context)


def _describe_signed_alerts(integration: Integration, environment: Environment) -> dict[str, Any]:
    design = next(designs.iter_subjects(integration.slug), None)
    if design is None:
        return {}
    evidence = load_evidence([integration.pk], environment)[integration.pk]
    states = check_alerts(design, environment, evidence, timezone.now())
    served, plan = design.as_served_in(environment.slug), states[0].variant.plan
    is_production = environment.slug == design.production
    parties = IndexedParty.objects.live().filter(revision__integration=integration)
    # The teams that have taken over from the one that the signed alerts name.
    successors = {party.team_slug for party in parties if party.team_in_record == served.team} - {served.team}
    return {
        "version": served.version,
        "rows": [SignedAlertRow(state, is_production and alert_tests.can_be_tested(state)) for state in states],
        "reasons": list(
            dict.fromkeys(state.verdict.reason for state in states if state.verdict not in (LOADED, state.input))
        ),
        "is_unread": any(state.verdict.is_unread for state in states),
        "alertmanager": evidence.servers.alertmanager,
        "read_at": states[0].read_at,
        "unsigned_count": count_unsigned_alerts(states, environment, evidence),
        "left_out": plan.left_out + plan.unrouted,
        "rule_sources": describe_sources(design),
        "former_team": served.team if successors else "",
    }


class ReceiversForm(ActionForm):
    receiver = TextListField()


def send_test(request: PageRequest, slug: str) -> HttpResponse:
    integration, by = subject.find(slug), get_user(request)
    permissions.require_alert_handler(by)
    key = request.GET.get("alert", "")
    if not key:
        return redirect("integration-alerts", slug)
    if request.method == "POST":
        alert_tests.send(integration, key, seen_receivers=ReceiversForm.read(request)["receiver"], by=by)
        return redirect("integration-alerts", slug)
    context = {"integration": integration, "test": alert_tests.plan(integration, key)}
    return render(request, "console/monitoring/alert_test.html", context)


@require_POST
def close(request: PageRequest, slug: str, key: int) -> HttpResponse:
    alerts.close(get_object_or_404(Alert, integration__slug=slug, pk=key), by=get_user(request))
    messages.success(request, "The alert is closed. It returns if Alertmanager reports it again.")
    return redirect("integration-alerts", slug)
