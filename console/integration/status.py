"""The one status of an integration, which lists, its header and the map show."""

from dataclasses import dataclass
from typing import Any, Literal

from django.db.models import F, OuterRef
from django.urls import reverse
from django.utils import timezone
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from registry.design.quantities.plurals import format_count, join_words
from registry.document.icons import render_icon
from registry.models import Integration, LivePeriod, Revision
from registry.models.monitoring.health import Health, select_health
from registry.models.sql import ExistsForRow

FIELDS = ("state", "in_force_id", "current_state", "overridden", "health", "firing_alerts", "is_live")
"""What `decide` reads of a row."""
Tone = Literal["outage", "warn", "note", "quiet"]
TONES: tuple[Tone, ...] = ("outage", "warn", "note", "quiet")
"""The most urgent first."""


@dataclass(frozen=True, slots=True)
class Status:
    """The most urgent fact about an integration."""

    tone: Tone
    icon: str
    text: str

    def render(self) -> SafeString:
        return format_html('<span class="badge is-{}">{}{}</span>', self.tone, render_icon(self.icon), self.text)


def annotate(integrations: Any, environment: str = "") -> Any:
    """Add what the status depends on to a query for integrations. By default, the status is that of production."""
    is_live = ExistsForRow(LivePeriod.objects.now().filter(integration=OuterRef("pk")))
    return integrations.with_override().annotate(
        is_live=is_live, current_state=F("current__state"), **select_health(environment)
    )


def decide(row: Any) -> Status:
    """Return the status of a row from `annotate`. "Live" says that a version is served, not that it works."""
    problem = find_problem(row, Health.parse(row.health))
    return problem or decide_by_design(row.state, row.current_state, is_live=row.is_live)


def find_problem(row: Any, health: Health) -> Status | None:
    reading = health.headline
    if reading and reading.is_failing:
        return Status("outage" if reading.is_broken else "warn", "error", reading.label)
    if row.firing_alerts:
        return Status("warn", "bell", format_count(row.firing_alerts, "alert"))
    if row.overridden:
        return Status("warn", "warning", "Overridden")
    if health.dead_letters:
        return Status("warn", "warning", format_count(health.dead_letters, "dead letter"))
    if any(own.may_hide_outage(timezone.now().timestamp()) for own in health.readings):
        return Status("warn", "dashed", "Health not known")
    return None


def decide_by_design(state: str, current_state: str, *, is_live: bool = True) -> Status:
    """Return the status from the state of an integration and that of its newest version."""
    if state == Integration.State.RETIRED:
        return Status("quiet", "cross", "Retired")
    if current_state == Revision.State.IN_REVIEW:
        return Status("note", "half", "In review")
    if state == Integration.State.DEPRECATED:
        return Status("note", "past", "Deprecated")
    if state == Integration.State.ACTIVE and not is_live:
        return Status("quiet", "outline", "Approved")
    if state == Integration.State.ACTIVE:
        return Status("quiet", "full", "Live")
    return Status("quiet", "outline", "Draft")


def render_versions(integration: Integration) -> SafeString:
    """Name the live versions, the one in force and the open one, each as a link: "1.0 live, 1.1 in review"."""
    in_force, current = integration.in_force, integration.current
    design_url = reverse("design", args=[integration.slug])
    links = []
    environments: dict[str, list[str]] = {}
    for live in integration.live:
        environments.setdefault(live["version"], []).append(live["name"])
    for version, names in environments.items():
        state = "live" if len(environments) == 1 else f"live in {join_words(names)}"
        links.append((f"{design_url}?revision={version}", version, state))
    if in_force and in_force.version not in environments:
        state = "last approved" if integration.state == Integration.State.RETIRED else "approved"
        links.append((f"{design_url}?revision={in_force.version}", in_force.version, state))
    if current and current.state == Revision.State.IN_REVIEW:
        links.append((reverse("review", args=[integration.slug]), current.version, "in review"))
    elif current and current.state == Revision.State.DRAFT:
        links.append((design_url, current.version, "draft"))
    return format_html_join("; " if len(environments) > 1 else ", ", '<a href="{}">{} {}</a>', links)
