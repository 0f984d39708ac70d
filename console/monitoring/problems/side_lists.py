"""The lists behind the counts of *Problems*, page by page.

`source` is the name of a list, as in `LABELS`.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, get_args

from django.db.models import Count, Q, QuerySet

from console.current_user import get_user
from console.forms.numbers import parse_number
from console.lists.listings import clean_param, read_cursor
from console.monitoring.problems import causes, rows
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.findings import Severity
from registry.design.record.overview import Criticality
from registry.design.record.protocols import list_protocols
from registry.design.rules import RULES
from registry.inbox import problem_rows, upkeep_tasks
from registry.inbox.action_rows import ActionRow
from registry.models import (
    Alert,
    Integration,
    LeftOutCalls,
    Observation,
    Override,
    StoredCondition,
    SurveyFinding,
    System,
    Team,
    paginate,
)
from registry.models.monitoring.conditions import Level
from registry.support.shortening import widen
from registry.telemetry.names import is_nameless

PAGE_SIZE = 50
MAX_TEAMS = 500
MAX_FILTER_LENGTH = 300
FILTERS = ("rule", "severity", "environment", "cause", "involving")
State = Observation.State
LABELS = {
    "alerts": "Alerts",
    "overrides": "Overrides",
    "differences": "Differences from designs",
    "undesigned": "Without a design",
    "reviews": "Reviews that can't finish",
    "conflicts": "Design conflicts by cause",
    "findings": "Design conflicts",
    "missed-levels": "Missed service levels",
    "not-set-up": "Not set up",
    "not-observed": "Not observed",
    "left-out": "Ignored calls",
    "ended-alerts": "Earlier alerts",
}


def list_team_slugs(request: PageRequest) -> list[str]:
    """Return the team that the reader asks about, or else the reader's own teams."""
    if slug := clean_param(request.GET.get("team", "")):
        return [slug]
    return list(Team.objects.filter(memberships__person=get_user(request)).values_list("slug", flat=True))


def build_context(request: PageRequest, source: str) -> dict[str, Any]:
    filters = {name: clean_param(request.GET.get(name, ""), MAX_FILTER_LENGTH) for name in FILTERS}
    context = {
        "source": source,
        "source_label": LABELS[source],
        "filters": filters,
        "is_filtered": any(filters.values()),
    }
    if source == "conflicts":
        return context | {"rows": causes.list_rows(causes.OwnRecords(list_team_slugs(request)))}
    entries, order, describe = _select(request, source, filters)
    page = paginate(entries, order=order, cursor=read_cursor(request.GET), size=widen(PAGE_SIZE))
    context |= {"page": page, "rows": list(describe(page.rows)) if describe else []}
    if source == "findings" and (cause := filters["cause"]):
        names = dict(System.objects.filter(slug=cause).values_list("slug", "name"))
        context["source_label"] = causes.build_title(filters["rule"], cause, names) or LABELS[source]
    elif source == "findings":
        context |= _build_finding_menus()
    elif source == "undesigned":
        context |= _build_adoption_menus(page.rows) | {
            "may_decide": permissions.may_edit_observations(get_user(request)),
            "may_edit": permissions.may_edit(get_user(request)),
            "selected_keys": {parse_number(key) for key in request.GET.getlist("selected")},
        }
    return context


def _select(
    request: PageRequest, source: str, filters: dict[str, str]
) -> tuple[QuerySet[Any], str, Callable[[Any], Iterable[ActionRow]] | None]:
    """Return a list's entries, their order, and what turns them into rows unless the list has a table."""
    by = get_user(request)
    alerts = Alert.objects.select_related("integration", "environment")
    observations = Observation.objects.unaccepted().with_related()
    if filters["environment"]:
        observations = observations.filter(environment__slug=filters["environment"])
    stored = StoredCondition.objects.filter(environment__is_production=request.GET.get("in") != "others")
    stored = stored.select_related("integration", "environment")
    match source:
        case "alerts":
            return alerts.firing(), "started_at", rows.describe_alerts
        case "ended-alerts":
            return alerts.ended(), "-started_at", None
        case "overrides":
            overrides = Override.objects.not_extended().with_own(by).filter(Q(ended_at=None) | Q(reviewed_at=None))
            overrides = overrides.select_related("integration", "environment", "begun_by")
            return overrides, "-id", partial(problem_rows.describe_overrides, by=by)
        case "differences":
            differences = observations.filter(state__in=(State.DIFFERENT, State.SILENT)).with_other_traffic()
            return (
                differences,
                "-calls_per_minute",
                partial(rows.describe_differences, may_edit=permissions.may_edit(by)),
            )
        case "undesigned":
            return observations.filter(state=State.UNDESIGNED), "-calls_per_minute", None
        case "not-observed":
            return observations.filter(state=State.NOT_OBSERVED), "-calls_per_minute", None
        case "left-out":
            return LeftOutCalls.objects.select_related("environment"), "-calls_per_minute", None
        case "reviews":
            return upkeep_tasks.select_stuck_reviews(), "id", upkeep_tasks.describe_stuck_reviews
        case "missed-levels":
            return stored.filter(level=Level.UNTIDY), "integration_id", rows.describe_missed_levels
        case "not-set-up":
            gaps = stored.filter(level=Level.NOT_SET_UP, kind=clean_param(request.GET.get("kind", "")))
            return gaps, "integration_id", rows.describe_missing_set_up
    findings = SurveyFinding.objects.listing(rule=filters["rule"], severity=filters["severity"])
    if filters["cause"]:
        findings = findings.filter(cause=filters["cause"])
    if filters["involving"]:
        findings = findings.filter(involved_slugs__contains=[filters["involving"]])
    return findings, "id", partial(rows.describe_findings, names_rule=not filters["cause"])


def _build_adoption_menus(entries: list[Observation]) -> dict[str, Any]:
    names = {name for entry in entries for name in entry.unknown_names}
    drafts = Integration.objects.filter(slug__in={entry.draft_slug for entry in entries} - {""})
    return {
        "submitted_slugs": set(drafts.exclude(current__state="draft").values_list("slug", flat=True)),
        # Entries only learn of a system at the next comparison.
        "adopted_slugs": dict(System.objects.filter(name__in=names).values_list("name", "slug")),
        "nameless_keys": {entry.pk for entry in entries if any(map(is_nameless, entry.unknown_names))},
        "teams": Team.objects.values_list("name", flat=True)[:MAX_TEAMS],
        "criticalities": get_args(Criticality),
        "protocols": list_protocols(lambda traits: traits.is_call or traits.is_unread),
    }


def _build_finding_menus() -> dict[str, Any]:
    counts = SurveyFinding.objects.values_list("code").annotate(count=Count("id")).order_by("code")
    rules = [(code, RULES[code].title if code in RULES else code, count) for code, count in counts]
    return {"rules": rules, "severities": list(Severity), "listed_count": sum(count for _, _, count in rules)}
