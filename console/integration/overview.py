"""The first page of an integration: what it is for, how it is doing, what needs attention, and who to call."""

from typing import Any
from urllib.parse import urlencode

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.utils.safestring import SafeString

from console.current_user import get_user
from console.document import page as document
from console.document.signed_words import list_signed_words
from console.integration import conditions, figures, subject
from console.integration.deliveries import describe_deliveries
from console.integration.environment_menu import build_menu
from console.integration.retirement import load_retirement
from console.monitoring import monitoring
from console.monitoring.charts import call_durations, history_charts
from console.requests import PageRequest
from registry.delivery.overrides import apply_patch, narrow_to_environment
from registry.design.record import DesignRecord
from registry.document.pickers import load_names
from registry.exporting.topology import LiveState, render_topology_svg
from registry.models import Environment, Integration, Observation, Release, Review, Revision, SignOff
from registry.models.contacts import Contact, list_contacts, list_further_contacts
from registry.models.monitoring.health import Health
from registry.models.monitoring.history import PERIODS
from registry.models.monitoring.observations import SYMPTOMS
from registry.monitoring.promises.evidence import Evidence, load_evidence
from registry.monitoring.promises.listing import list_conditions, list_visible
from registry.monitoring.promises.promise import Promise
from registry.monitoring.promises.situation import Situation, load_row
from registry.monitoring.promises.topics import list_shared_queues
from registry.monitoring.queue_states import QueueState
from registry.review.traffic import load_traffic
from registry.support.shortening import shorten
from registry.telemetry.current import Reading

RENEWED_PARTS = ",#answer,#topology:innerHTML,#promise-list,#messages"
"""The further elements that are replaced when the banner refreshes itself."""
LATEST_RELEASES = 2
MAX_OBSERVATIONS = 200


def overview(request: PageRequest, slug: str) -> HttpResponse:
    """Show the overview. A URL with `?revision=` shows that version's document instead."""
    if "revision" in request.GET:
        return document.document(request, slug)
    integration = subject.find(slug)
    by = get_user(request)
    # The banner refreshes itself. Without a period, the request comes from a page that needs nothing else.
    if request.htmx.target == "banner" and "period" not in request.GET:
        requested_slug = request.GET.get("environment")
        chosen = Environment.objects.filter(slug=requested_slug).first() if requested_slug else None
        head = subject.build_head_context(integration, by=by, tab="overview", environment=chosen)
        return render(request, "console/banner_update.html", head | {"banner_query": request.GET.urlencode()})
    revision = integration.in_force or integration.current
    assert revision is not None
    environments = list(Environment.objects.all())
    environment = history_charts.choose_environment(request, environments) if integration.in_force else None
    evidence = load_evidence([integration], environment).get(integration.pk) if environment else None
    promises = list_visible(evidence, by) if evidence else []
    situation = _load_situation(integration, environment, evidence, promises)
    # An outage in production is shown whatever the environment is.
    readings = subject.get_health(integration).readings
    if environment and not environment.is_production:
        readings += situation.readings
    health = Health([reading for reading in readings if environment and reading.environment_id == environment.pk])
    queues = [queue for queue in situation.queues if environment and queue.environment_id == environment.pk]
    if evidence and not by.is_restricted:
        queues += list_shared_queues(evidence)
    approved_record = narrow_to_environment(evidence.record, evidence.environment.slug) if evidence else revision.record
    live_record = _apply_override(approved_record, evidence)
    contacts = _list_live_contacts(integration, environment, revision)
    live_state = LiveState(
        {reading.contract: (reading.open_breakers, reading.breakers) for reading in health.readings},
        _count_dead_letters(queues),
        {reading.contract: reading.label for reading in health.readings if reading.is_broken},
        stopped_retries=_list_retrying(approved_record) - _list_retrying(live_record),
    )
    chosen = environment if "environment" in request.GET else None
    context = subject.build_head_context(integration, by=by, tab="overview", environment=chosen, situation=situation)
    context |= {
        "list_outage_cards": lambda: subject.list_outage_cards(integration, readings, environment, evidence, by=by),
        "record": live_record,
        "signed_words": list_signed_words(live_record),
        "links": [link for link in live_record.overview.links if link.url],
        "contacts": sorted(contacts, key=lambda contact: contact.role != "provider"),
        "environment": environment,
        "topology": _draw_topology(live_record, live_state, contacts),
        "is_confirmation_overdue": integration.review_due_on and integration.review_due_on < timezone.now().date(),
        **_describe_observations(integration, readings),
    }
    if integration.state == Integration.State.RETIRED:
        context["retirement"] = load_retirement(integration)
    if request.GET.get("show") == "checks":
        context |= monitoring.build_context(request, integration)
    if request.GET.get("show") == "observed" or not integration.in_force or _lacks_timeout(revision.record):
        context |= _describe_traffic(integration, environment)
    if environment:
        period = history_charts.choose_period(request)
        context |= {
            "conditions": conditions.describe(promises, situation, environment),
            "environment_menu": build_menu(integration, environments, environment, period=period),
            "periods": PERIODS,
            "period": period,
            "banner_query": urlencode({"environment": environment.slug, "period": period}),
            "renewed_parts": RENEWED_PARTS,
            "list_releases": lambda: _list_latest_releases(integration, environment),
        }
    if evidence:
        context |= {
            "served_version": evidence.release.revision.version,
            "reading": health.headline,
            "list_figures": lambda: figures.list_figures(evidence, approved_record, health, queues),
            "signed_levels": figures.list_signed_levels(approved_record.sla),
            "signatures": SignOff.objects.filter(
                review__revision=evidence.release.revision_id, review__state=Review.State.APPROVED, voided_at=None
            ).order_by("pk"),
            "consumption": evidence.consumption,
            "deliveries": describe_deliveries(request, evidence),
        }
    if not request.GET and not (promises or situation.problems or _may_have_traffic(integration, context)):
        return redirect("design", slug)
    return render(request, "console/overview.html", context)


def _may_have_traffic(integration: Integration, context: dict[str, Any]) -> bool:
    """Return whether the overview has any use to show. A retired integration's overview says what is still used."""
    return bool(integration.reporting or context.get("measured_contracts") or "retirement" in context)


def _load_situation(
    integration: Integration, environment: Environment | None, evidence: Evidence | None, promises: list[Promise]
) -> Situation:
    row: Any = integration
    if environment and not environment.is_production:
        row = load_row(integration, environment)
    return Situation(row, {evidence.environment.pk: list_conditions(evidence, promises)} if evidence else {})


def _count_dead_letters(queues: list[QueueState]) -> dict[str, int]:
    """Return the number of waiting letters by queue.

    The picture draws 0 as healthy, so it gets none for a queue that may hold something.
    """
    return {queue.place: queue.waiting.number for queue in queues if queue.waiting or queue.mark == "met"}


def _lacks_timeout(record: DesignRecord) -> bool:
    """Return whether a call has no total timeout. Until a timeout is signed, the measured calls propose one."""
    return any(contract.traits.is_call and not contract.policy.timeouts.total_ms for contract in record.contracts)


def _list_latest_releases(integration: Integration, environment: Environment) -> list[tuple[str, Release]]:
    releases = Release.objects.filter(integration=integration, environment=environment).order_by("-number")
    releases = releases.with_actor().select_related("revision", "override", "released_by")
    latest = releases.defer("body", "revision__document")[:LATEST_RELEASES]
    return [(history_charts.label_release(release), release) for release in latest]


def _list_live_contacts(integration: Integration, environment: Environment | None, newest: Revision) -> list[Contact]:
    versions = [live for live in integration.live if environment and live["environment"] == environment.slug]
    revision_ids = [live["revision"] for live in versions or integration.live] or [newest.pk]
    contacts = list_contacts(revision_ids) + list_further_contacts(revision_ids)
    return list({(contact.role, contact.system_slug): contact for contact in contacts}.values())


def _draw_topology(record: DesignRecord, live_state: LiveState, contacts: list[Contact]) -> SafeString:
    """The parties have the teams of *Who to call*."""
    teams = {contact.system_slug: contact.team_name for contact in contacts}
    parties = [party.model_copy(update={"team": teams.get(party.system or "", party.team)}) for party in record.parties]
    system_names, team_names, _ = load_names(record)
    with_todays_teams = record.model_copy(update={"parties": tuple(parties)})
    # The exporter escapes its text.
    return SafeString(render_topology_svg(with_todays_teams, live_state, system_names, team_names))


def _apply_override(record: DesignRecord, evidence: Evidence | None) -> DesignRecord:
    if evidence and evidence.release.patch:
        return apply_patch(record, evidence.environment.slug, evidence.release.patch).record
    return record


def _list_retrying(record: DesignRecord) -> set[str]:
    return {contract.name or "" for contract in record.contracts if contract.policy.retry.max_retries}


def _describe_observations(integration: Integration, readings: list[Reading]) -> dict[str, Any]:
    entries = Observation.objects.current().filter(integration=integration).select_related("environment")
    rows = shorten(entries.with_other_traffic().order_by("-calls_per_minute", "id"), MAX_OBSERVATIONS, "observations")
    for entry in rows:
        entry.integration = integration
    failing = {(reading.environment_id, reading.contract) for reading in readings if reading.is_failing}
    # While a contract's calls fail, these entries are only symptoms of that, and no differences.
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
