"""The one status of an integration, which lists, its header and the map show."""

from dataclasses import dataclass, replace
from typing import Any, Literal

from django.db.models import F, OuterRef
from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.document.icons import render_icon
from registry.models import Environment, Integration, LivePeriod, Revision
from registry.models.authoring.stages import Stage
from registry.models.monitoring import served_contracts
from registry.models.monitoring.conditions import Level
from registry.models.sql import ExistsForRow
from registry.monitoring.promises.promise import Kind
from registry.monitoring.promises.situation import Situation, select_situation

FIELDS = ("state", "in_force_id", "current_state", "health", "facts", "is_live", "stage")
"""What `decide` reads of a row."""
Tone = Literal["outage", "warn", "note", "quiet", "good"]
TONES: tuple[Tone, ...] = ("outage", "warn", "note", "quiet")
"""The most urgent first."""
LOOKS: dict[int, tuple[Tone, str]] = {
    Level.BROKEN: ("outage", "error"),
    Level.ATTENTION: ("warn", "warning"),
    Level.NOT_KNOWN: ("warn", "dashed"),
}


@dataclass(frozen=True, slots=True)
class Status:
    """The most urgent fact about an integration."""

    tone: Tone
    icon: str
    text: str
    is_in_header: bool = False
    path: str = ""
    """Where the problem is explained."""

    def render(self) -> SafeString:
        return format_html('<span class="badge is-{}">{}{}</span>', self.tone, render_icon(self.icon), self.text)


def decide_for_header(integration: Integration, situation: Situation, environment: Environment | None) -> Status:
    """Like `decide`, but also say that calls work: in `environment`, or else in the default one of a page."""
    has_graphql_errors = any(condition.kind == Kind.GRAPHQL_ERRORS for condition in situation.conditions)
    working = [reading for reading in situation.readings if reading.works]
    if working and not situation.problems and not has_graphql_errors:
        served = served_contracts.load(integration, environment)
        names = {reading.contract for reading in working if reading.environment_id == served.environment_id}
        is_checked = served.environment_id not in situation.overdue_ids
        if is_checked and served.called_names and served.called_names <= names and not served.do_unknown_names_fail:
            # An outage of production may stand right below.
            text = "Calls work" if served.is_production else f"Calls work in {served.environment_name}"
            return Status("good", "done", text, is_in_header=True)
    decided = decide(integration, situation)
    # The page below may show another of the production environments.
    if situation.problems and (place := situation.name_place(situation.problems[0])):
        return replace(decided, text=f"{decided.text} in {place}")
    return decided


def annotate(integrations: Any, environment: str = "") -> Any:
    """Add what the status depends on to a query for integrations. By default, the status is that of production."""
    is_live = ExistsForRow(LivePeriod.objects.now().filter(integration=OuterRef("pk")))
    return integrations.with_stage().annotate(
        is_live=is_live, current_state=F("current__state"), **select_situation(environment)
    )


def decide(row: Any, situation: Situation | None = None) -> Status:
    """Return the status of a row from `annotate`. "Live" says that a version is served, not that it works."""
    situation = situation or Situation(row)
    if situation.problems:
        worst = situation.problems[0]
        return Status(*LOOKS[worst.level], worst.label, is_in_header=not worst.is_outage, path=worst.step.path)
    if row.stage == Stage.IN_REVIEW:
        return Status("note", "half", "Runs, in review", is_in_header=True)
    if row.stage == Stage.UNSIGNED:
        text = "Runs, not released" if row.in_force_id else "Runs, unsigned"
        return Status("note", "outline", text, is_in_header=True)
    by_design = decide_by_design(row.state, row.current_state, is_live=row.is_live)
    if situation.overdue_ids and by_design.tone == "quiet":
        return Status("quiet", "dashed", "Live, not checked", is_in_header=True)
    return by_design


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
