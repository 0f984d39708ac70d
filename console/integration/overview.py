"""The first page of an integration: what it is for, how it is doing, what needs attention, and who to call."""

from typing import Any
from urllib.parse import urlencode

from django.http import HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.utils.safestring import mark_safe
from django_htmx.http import HttpResponseClientRefresh

from console.charts import call_durations, history_charts
from console.current_user import get_user
from console.document import page as document
from console.document.signed_words import list_signed_words
from console.integration import subject
from console.integration.deliveries import describe_deliveries
from console.integration.environment_menu import build_menu
from console.monitoring import monitoring
from console.requests import PageRequest
from registry.delivery.overrides import apply_patch, narrow_to_environment
from registry.design.record import DesignRecord
from registry.document.pickers import load_names
from registry.formats.exporters.topology import LiveState, render_topology_svg
from registry.models import Environment, Integration, Observation, Revision
from registry.models.contacts import Contact, list_contacts, list_further_contacts
from registry.models.monitoring.health import Health
from registry.models.monitoring.observations import SYMPTOMS
from registry.services.monitoring import paging
from registry.services.monitoring.alerting.states import AlertState
from registry.services.monitoring.promises.evidence import Evidence, load_evidence
from registry.services.monitoring.promises.listing import fold, list_conditions, list_visible
from registry.services.monitoring.promises.promise import Kind, Promise, State
from registry.services.monitoring.promises.situation import FIELDS, Situation, select_situation
from registry.services.traffic import load_traffic
from registry.support.shortening import shorten
from registry.telemetry.current import Reading

MAX_PROBLEMS = 10
MAX_OBSERVATIONS = 200


def overview(request: PageRequest, slug: str) -> HttpResponse:
    """Show the overview. A URL with `?revision=` shows that version's document instead."""
    if "revision" in request.GET:
        return document.document(request, slug)
    integration = subject.find(slug)
    by = get_user(request)
    is_update = request.htmx.target == "banner"
    if is_update and "charts" not in request.GET:
        head = subject.build_head_context(integration, by=by, tab="overview")
        return render(request, "console/banner_update.html", head | {"banner_query": request.GET.urlencode()})
    revision = integration.in_force or integration.current
    assert revision is not None
    checks = monitoring.build_context(request, integration) if request.GET.get("show") == "checks" else {}
    record = revision.record
    environments = list(Environment.objects.all())
    environment = history_charts.choose_environment(request, environments) if integration.in_force else None
    readings = subject.get_health(integration).readings
    row: Any = integration
    if environment and not environment.is_production:
        rows: Any = Integration.objects.filter(pk=integration.pk).annotate(**select_situation(environment.slug))
        row = rows.values_list(*FIELDS, named=True).get()
        readings += Health.parse(row.health).readings
    health = Health([reading for reading in readings if environment and reading.environment_id == environment.pk])
    evidence = load_evidence([integration], environment).get(integration.pk) if environment else None
    approved_record = narrow_to_environment(evidence.record, evidence.environment.slug) if evidence else record
    charts = (
        history_charts.build_context(request, integration, environment, approved_record, health) if environment else {}
    )
    if is_update and request.GET["charts"] != charts.get("chart_names", ""):
        return HttpResponseClientRefresh()
    promises = list_visible(evidence, by) if evidence else []
    fresh = {evidence.environment.pk: list_conditions(evidence, promises)} if evidence else {}
    situation = Situation(row, fresh)
    queues = [queue for queue in situation.facts["queues"] if environment and queue["environment_id"] == environment.pk]
    live_record = _apply_override(approved_record, evidence)
    alert_states = _find_alert_states(integration, environment, evidence)
    live_state = LiveState(
        {reading.contract: (reading.open_breakers, reading.breakers) for reading in health.readings},
        {queue["place"]: queue["waiting"] for queue in queues if queue["waiting"] is not None},
        {reading.contract: reading.label for reading in health.readings if reading.is_broken},
        stopped_retries=_list_retrying(approved_record) - _list_retrying(live_record),
        paging_doubt="" if alert_states is None else paging.explain_doubt(alert_states),
    )
    system_names, team_names, _ = load_names(live_record)
    contacts = _list_live_contacts(integration, environment, revision)
    topology = render_topology_svg(_name_todays_teams(live_record, contacts), live_state, system_names, team_names)
    observations = _describe_observations(integration, readings)
    # Until a timeout is signed, the measured calls propose one.
    lacks_timeout = any(
        contract.traits.is_call and not contract.policy.timeouts.total_ms for contract in record.contracts
    )
    if request.GET.get("show") == "observed" or not integration.in_force or lacks_timeout:
        observations |= _describe_traffic(integration, environment)
    in_production = situation if row is integration else None
    context = subject.build_head_context(integration, by=by, tab="overview", situation=in_production) | {
        "list_outage_cards": lambda: subject.list_outage_cards(integration, readings, environment, evidence, by=by),
        "record": live_record,
        "signed_words": list_signed_words(live_record),
        "contacts": contacts,
        "environment": environment,
        # The exporter escapes its text.
        "topology": mark_safe(topology),  # noqa: S308
        "is_confirmation_overdue": integration.review_due_on and integration.review_due_on < timezone.now().date(),
        "consumption": evidence.consumption if evidence else [],
        "served_version": evidence.release.revision.version if evidence else "",
        "has_reports": bool(
            readings
            or approved_record.has_only_files
            or (not integration.in_force and observations["measured_contracts"])
            or vars(integration)["reporting"]
        ),
        "deliveries": describe_deliveries(request, evidence) if evidence else [],
        **charts,
        **observations,
        **checks,
    }
    if environment:
        query = {"environment": environment.slug, "period": charts["period"], "charts": charts["chart_names"]}
        if shows_all := request.GET.get("show") == "promises":
            query["show"] = "promises"
        context |= _describe_promises(promises, situation, environment, shows_all=shows_all)
        context["environment_menu"] = build_menu(integration, environments, environment, period=charts["period"])
        context |= {"banner_query": urlencode(query), "renewed_parts": _list_renewed_parts(charts["charts"])}
    return render(request, "console/overview.html", context)


def _list_live_contacts(integration: Integration, environment: Environment | None, newest: Revision) -> list[Contact]:
    versions = [live for live in integration.live if environment and live["environment"] == environment.slug]
    revision_ids = [live["revision"] for live in versions or integration.live] or [newest.pk]
    contacts = list_contacts(revision_ids) + list_further_contacts(revision_ids)
    return list({(contact.role, contact.system_slug): contact for contact in contacts}.values())


def _name_todays_teams(record: DesignRecord, contacts: list[Contact]) -> DesignRecord:
    """Return a copy for the diagram, whose parties have the teams of *Who to call*."""
    teams = {contact.system_slug: contact.team_name for contact in contacts}
    parties = [party.model_copy(update={"team": teams.get(party.system or "", party.team)}) for party in record.parties]
    return record.model_copy(update={"parties": tuple(parties)})


def _list_renewed_parts(charts: list[history_charts.Chart]) -> str:
    headings = [f"#chart-heading-{number}" for number in range(len(charts))]
    return ",".join(("", "#topology:innerHTML", "#reading-period", "#promise-list", "#messages", *headings))


def _apply_override(record: DesignRecord, evidence: Evidence | None) -> DesignRecord:
    if evidence and evidence.release.patch:
        return apply_patch(record, evidence.environment.slug, evidence.release.patch).record
    return record


def _find_alert_states(
    integration: Integration, environment: Environment | None, evidence: Evidence | None
) -> list[AlertState] | None:
    """Return the states of the environment's alerts, or None if they aren't known."""
    if environment is None or (evidence and Kind.ALERT in evidence.unread_kinds):
        return None
    return evidence.alerts if evidence else paging.load_states([integration], environment)[integration.pk]


def _describe_promises(
    promises: list[Promise], situation: Situation, environment: Environment, *, shows_all: bool
) -> dict[str, Any]:
    problems = [problem for problem in situation.problems if problem.environment_id in (None, environment.pk)]
    others = [promise for promise in promises if not promise.is_problem and not promise.is_installation_wide]
    # An outage has its banner instead of a row, so the levels that it breaks keep theirs.
    kept_kinds = [Kind.SERVICE_LEVEL] if any(problem.is_outage for problem in problems) else []
    lines = fold(
        promise for promise in others if shows_all or not promise.is_listed_elsewhere or promise.kind in kept_kinds
    )
    shared_gaps = list({promise.evidence: promise for promise in promises if promise.is_installation_wide}.values())
    # The whole installation shares the servers of alerts, so they don't show that this integration is connected.
    is_observed = any(promise.observed_at for promise in others if promise.kind not in (Kind.ALERT, Kind.ROLLBACK))
    has_evidence = problems or situation.readings or is_observed or any(gap.is_problem for gap in shared_gaps)
    if promises and not has_evidence and not shows_all:
        steps = {line.step.label: line.step for line in (*lines, *shared_gaps)}
        return {"first_steps": list(steps.values())}
    met_lines = [line for line in lines if line.state == State.HOLDS] if problems and not shows_all else []
    return {
        "problems": shorten([problem for problem in problems if not problem.is_outage], MAX_PROBLEMS, "problems"),
        "promises": [line for line in lines if line not in met_lines],
        "met_count": sum(promise.state == State.HOLDS for promise in others) if met_lines else 0,
        "shared_gaps": shared_gaps,
        "has_promises": bool(promises),
    }


def _list_retrying(record: DesignRecord) -> set[str]:
    return {contract.name or "" for contract in record.contracts if contract.policy.retry.max_retries}


def _describe_observations(integration: Integration, readings: list[Reading]) -> dict[str, Any]:
    entries = Observation.objects.current().filter(integration=integration).select_related("environment")
    rows = shorten(entries.with_other_traffic().order_by("-calls_per_minute", "id"), MAX_OBSERVATIONS, "observations")
    for entry in rows:
        entry.integration = integration
    failing = {(reading.environment_id, reading.contract) for reading in readings if reading.is_failing}
    symptoms = [entry for entry in rows if entry.kind in SYMPTOMS and (entry.environment_id, entry.subject) in failing]
    differences = [
        entry
        for entry in rows
        if entry.state != Observation.State.NOT_OBSERVED and (entry.is_accepted or entry not in symptoms)
    ]
    doubt = next((reading.reason for reading in readings if not reading.is_known), "")
    return {
        "differences": differences,
        "hides_estimates": any(reading.may_hide_outage(timezone.now().timestamp()) for reading in readings),
        "has_failures": bool(failing),
        "doubt": doubt,
        "gaps": [entry for entry in rows if entry.state == Observation.State.NOT_OBSERVED],
    }


def _describe_traffic(integration: Integration, environment: Environment | None) -> dict[str, Any]:
    assert integration.current is not None
    signed = integration.in_force.record if integration.in_force else None
    record = signed if signed and integration.current == integration.in_force else integration.current.record
    traffic = load_traffic(integration, record)
    pictures = call_durations.draw_all(
        traffic, signed, record, environment=environment.slug if environment else "", proposes=True
    )
    contracts = {contract.name: contract for contract in (*record.contracts, *(signed.contracts if signed else ()))}
    measured = [
        (picture, traffic.list_estimates(contracts[picture.contract]), traffic.measurements.get(picture.contract))
        for picture in pictures
    ]
    return {"measured_contracts": measured, "has_telemetry": bool(traffic.measurements)}
