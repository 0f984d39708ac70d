"""The one status of an integration, which lists, its header and the map show."""

from dataclasses import dataclass
from typing import Any, Literal

from django.db.models import F
from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.icons import render_icon
from registry.design.quantities.plurals import format_count
from registry.models import Integration, Revision
from registry.models.monitoring.health import Health, select_health

FIELDS = ("state", "in_force_id", "current_state", "overridden", "samples", "firing_alerts")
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
    return integrations.with_override().annotate(current_state=F("current__state"), **select_health(environment))


def decide(row: Any, *, with_dead_letters: bool = True) -> Status:
    """Return the status of a row from `annotate`. "Live" says that a version is in force, not that it works."""
    health = Health.add_up(row.samples)
    if health.failure:
        return Status("outage" if health.is_outage else "warn", "error", health.failure)
    if row.firing_alerts:
        return Status("warn", "bell", format_count(row.firing_alerts, "alert"))
    if row.overridden:
        return Status("warn", "warning", "Overridden")
    if health.dead_letters and with_dead_letters:
        return Status("warn", "warning", format_count(health.dead_letters, "dead letter"))
    return _decide_by_design(row)


def _decide_by_design(row: Any) -> Status:
    if row.state == Integration.State.RETIRED:
        return Status("quiet", "cross", "Retired")
    if row.current_state == Revision.State.IN_REVIEW:
        return Status("note", "half", "In review")
    if row.state == Integration.State.DEPRECATED:
        return Status("note", "past", "Deprecated")
    return Status("quiet", "full", "Live") if row.in_force_id else Status("quiet", "outline", "Draft")
