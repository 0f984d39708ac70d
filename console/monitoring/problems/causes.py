"""One row for all findings that have one cause, such as the chains that end at one provider."""

from collections import Counter, defaultdict
from typing import Any

from django.db.models import Count, Min, Q
from django.urls import reverse

from registry.design.phrases import format_count
from registry.design.rules import RULES
from registry.inbox.action_rows import DISCUSSION, NEWS, ActionRow
from registry.models import IndexedParty, SurveyFinding, System
from registry.support.shortening import shorten

MAX_CAUSES = 20
"""The limit applies once to the reader's teams, and once to all other teams."""
ABOUT_SYSTEMS = {
    "chain-retries": "Retries multiply on the way to {}",
    "chain-budget": "Callers time out before {} can answer",
    "chain-circle": "Calls form a cycle through {}",
    "critical-on-low": "Calls to {} are more critical than their record says",
    "provider-oversubscribed": "Combined calls may exceed the limit of {}",
}
TITLES = ABOUT_SYSTEMS | {
    "topic-differs": "Records disagree about {}",
    "event-schema-differs": "Records have different schemas for {}",
}


class OwnRecords:
    """The records that some teams can repair. Unlike for problems in operation, drafts count."""

    def __init__(self, team_slugs: list[str]) -> None:
        system_slugs = list(System.objects.filter(team__slug__in=team_slugs).values_list("slug", flat=True))
        parties = IndexedParty.objects.standing().filter(Q(team_slug__in=team_slugs) | Q(system_slug__in=system_slugs))
        rows = parties.values_list("revision__integration__slug", "revision__integration__name", "role")
        self.integrations = {slug: name for slug, name, _ in rows}
        self.consumed_slugs = {slug for slug, _, role in rows if role == "consumer"}


def list_rows(own: OwnRecords) -> list[ActionRow]:
    """Return the rows of the largest causes: the teams' own first, and warnings before hints."""
    own_counts: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    own_findings = SurveyFinding.objects.filter(involved_slugs__overlap=list(own.integrations))
    for code, cause, slugs in own_findings.values_list("code", "cause", "involved_slugs") if own.integrations else ():
        own_counts[code, cause].update(slug for slug in slugs or () if slug in own.integrations)
    counted = SurveyFinding.objects.values("code", "cause").annotate(
        size=Count("id"), warnings=Count("id", filter=~Q(severity="hint")), first_id=Min("id")
    )
    ordered: Any = counted.order_by("-warnings", "-size", "first_id")
    groups = list(ordered.values_list("code", "cause", "size", "warnings", named=True))
    causes = shorten([group for group in groups if (group.code, group.cause) in own_counts], MAX_CAUSES, "causes")
    causes += shorten([group for group in groups if (group.code, group.cause) not in own_counts], MAX_CAUSES, "causes")
    names = dict(System.objects.filter(slug__in=[group.cause for group in causes]).values_list("slug", "name"))
    rows = []
    for group in causes:
        title = build_title(group.code, group.cause, names)
        rows.append(_build_row(group, title, own_counts[group.code, group.cause], own))
    return rows


def build_title(code: str, cause: str, system_names: dict[str, str]) -> str:
    """Findings that an older release has stored have no cause until the next comparison."""
    if not cause or code not in TITLES:
        return RULES[code].title if code in RULES else code
    return TITLES[code].format(system_names.get(cause, cause) if code in ABOUT_SYSTEMS else cause)


def _build_row(group: Any, title: str, own_counts: Counter[str], own: OwnRecords) -> ActionRow:
    """The row names one of the reader's integrations: one that they consume, and then the one with most findings."""
    query = {"source": "findings", "rule": group.code, "cause": group.cause}
    first = min(own_counts, key=lambda slug: (slug not in own.consumed_slugs, -own_counts[slug], slug), default="")
    return ActionRow(
        DISCUSSION if group.warnings else NEWS,
        None,
        "",
        "warning" if group.warnings else "hint",
        title,
        f"({format_count(group.size, 'finding')})",
        first and f"Start with “{own.integrations[first]}”, which has {own_counts[first]:,} of them.",
        reverse("problems", query=query),
        "Show yours" if first else "Show",
        action_url=first and reverse("problems", query={**query, "involving": first}),
    )
