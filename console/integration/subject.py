"""The integration that a page is about, and the context for the header of its pages."""

from typing import Any, NamedTuple

from django.db.models import Case, Exists, F, OuterRef, When
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse

from console.forms.numbers import parse_number
from console.integration import status
from console.lists.flow_lines import render_flows
from console.monitoring.problems import outage_cards
from registry.access import permissions
from registry.models import (
    DeadLetterSource,
    Environment,
    IndexedTopic,
    Integration,
    Person,
    Revision,
    Version,
    find_version,
    to_version,
)
from registry.models.accounts.people import select_display_name
from registry.models.authoring import integration_columns
from registry.models.monitoring.health import ALL_ENVIRONMENTS, Health, select_health
from registry.monitoring import outages
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind
from registry.monitoring.promises.situation import Situation, load_row
from registry.telemetry.current import Reading

TABS = {
    "Overview": ("", {"overview", "monitoring", "observations"}),
    "Design": ("design/", {"design", "descriptions", "exports"}),
    "Live settings": ("live/", {"live"}),
    "Reviews": ("changes/", {"changes", "history", "review"}),
    "Dead letters": ("dead-letters/", {"dead-letters"}),
}
"""The tabs, with their paths below the integration's address and the names of their pages."""
PAGES_WITH_ENVIRONMENT = {"overview", "live", "changes"}


class TabLink(NamedTuple):
    label: str
    url: str
    is_current: bool


def find(slug: str) -> Integration:
    """Return the integration with its newest revision and the one in force."""
    sources = DeadLetterSource.objects.filter(place=OuterRef("dead_letter"), broker__slug=OuterRef("broker"))
    named_queues = IndexedTopic.objects.filter(Exists(sources), revision=OuterRef("in_force"))
    queryset = (
        Integration.objects.select_related("current__created_by", "in_force")
        .with_tags()
        .with_served()
        .annotate(owner_name=select_display_name("owner"))
        .annotate(flow_links=integration_columns.select_links(integration_columns.select_main_version()))
        .annotate(
            has_sources=Exists(DeadLetterSource.objects.filter(integration=OuterRef("pk"))) | Exists(named_queues)
        )
        # Usually both are the same version, whose document is then read only once.
        .defer("in_force__document", "search_text")
        .annotate(older_document=Case(When(in_force=F("current"), then=None), default="in_force__document"))
    )
    integration: Integration = get_object_or_404(status.annotate(queryset), slug=slug)
    # `vars` reads the annotations of the query, which the model's type doesn't have.
    if integration.in_force_id == integration.current_id:
        integration.in_force = integration.current
    elif integration.in_force:
        integration.in_force.document = vars(integration)["older_document"]
    return integration


def get_revision(integration: Integration, version: str) -> Revision:
    """Return the revision with this version, or the usual one if `version` is empty."""
    if not version:
        return _get_usual_revision(integration)
    major, _, minor = version.partition(".")
    if parse_number(major) is None or parse_number(minor) is None:
        raise Http404(f"There is no version {version!r}.")
    return get_object_or_404(
        integration.revisions.select_related("created_by", "integration"), major=int(major), minor=int(minor)
    )


def get_version(integration: Integration, name: str) -> Version:
    """Return the version with this name, which may also be a text that was only reviewed. The default is the usual
    one.
    """
    if not name:
        return to_version(_get_usual_revision(integration))
    named_version = find_version(integration, name)
    if named_version is None:
        raise Http404(f"There is no version {name!r}.")
    return named_version


def _get_usual_revision(integration: Integration) -> Revision:
    """Return the newest revision. A retired integration's draft will never apply, so that gets its signed one."""
    if integration.state == Integration.State.RETIRED and integration.in_force:
        return integration.in_force
    assert integration.current is not None
    return integration.current


def build_head_context(
    integration: Integration,
    *,
    by: Person,
    tab: str,
    environment: Environment | None = None,
    situation: Situation | None = None,
) -> dict[str, Any]:
    """Return the context for components/integration_head.html. `environment` is the one that the address chooses."""
    if situation is None:
        situation = Situation(
            load_row(integration, environment) if environment and not environment.is_production else integration
        )
    record = (integration.in_force or integration.current or Revision()).document or {}
    flow_links = vars(integration)["flow_links"]
    return {
        "integration": integration,
        "tab": tab,
        "tabs": _build_tabs(integration, tab, environment),
        "integration_status": status.decide_for_header(integration, situation, environment),
        "flows": render_flows(flow_links, separator=" · ", max_lines=2) if flow_links else "",
        "signed_overview": record.get("overview", {}),
        "has_topics": bool(record.get("topics")),
        "may_edit": permissions.may_edit(by, integration),
        "list_outage_cards": lambda: list_outage_cards(integration, get_health(integration).readings, by=by),
        # It costs a query, which few pages need.
        "may_override": lambda: permissions.may_override(by) and integration.state != Integration.State.RETIRED,
    }


def get_health(integration: Integration) -> Health:
    """Return the health in production of an integration from `find`."""
    return Health.parse(vars(integration)["health"])


def list_outage_cards(
    integration: Integration,
    readings: list[Reading],
    environment: Environment | None = None,
    evidence: Evidence | None = None,
    *,
    by: Person,
) -> list[outage_cards.Card]:
    """Return the banner's outages. `evidence` is that of the environment, if the page has loaded it."""
    broken_readings = [reading for reading in readings if reading.is_broken]
    if not broken_readings:
        return []
    shown_ids = {reading.environment_id for reading in broken_readings}
    # As in Problems, a card names each other environment in which its provider fails.
    [health] = Integration.objects.filter(pk=integration.pk).values_list(select_health(ALL_ENVIRONMENTS)).get()
    for reading in Health.parse(health).readings:
        if reading.is_broken and reading.environment_id not in shown_ids:
            broken_readings.append(reading)
    callers = outages.load_callers([(integration, reading) for reading in broken_readings])
    own_outages = outages.group_by_provider(callers, environment)
    known_states = {}
    if evidence and Kind.ALERT not in evidence.unread_kinds:
        known_states[integration.pk, evidence.environment.pk] = evidence.alerts
    shown_outages = [outage for outage in own_outages if outage.environment.pk in shown_ids]
    return outage_cards.build_cards(shown_outages, known_states, by=by)


def redirect_to_live(integration: Integration, environment: Environment) -> HttpResponse:
    return redirect(reverse("live", args=[integration.slug], query={"environment": environment.slug}))


def _build_tabs(integration: Integration, page: str, environment: Environment | None) -> list[TabLink]:
    base_url = reverse("integration", args=[integration.slug])
    links = []
    for label, (path, pages) in TABS.items():
        query = ""
        if environment and pages & PAGES_WITH_ENVIRONMENT:
            query = f"?environment={environment.slug}"
        elif "overview" in pages and not integration.reporting:
            # Without a parameter, a record with nothing to measure opens on its design.
            query = "?show=overview"
        links.append(TabLink(label, base_url + path + query, page in pages))
    *tabs, dead_letters = links
    return [*tabs, dead_letters] if vars(integration)["has_sources"] or dead_letters.is_current else tabs
