"""The list of all rules, and a help page for each."""

import yaml
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, render

from console.authoring import rule_guides
from console.requests import PageRequest
from registry.design.record.findings import Severity
from registry.design.rules import RULES, house
from registry.models import HouseRule, Integration, SurveyFinding
from registry.support.shortening import shorten

MAX_LENGTH = 100
MAX_INTEGRATIONS = 20
MAX_COUNT = 1_000


def rules(request: PageRequest) -> HttpResponse:
    """Show all rules, or those that match a search."""
    query, severity = (request.GET.get(name, "").replace("\x00", "").strip()[:MAX_LENGTH] for name in ("q", "severity"))
    groups = rule_guides.search(query, severity)
    house_rules = _search_house_rules(query, severity)
    context = {
        "groups": groups,
        "house_rules": house_rules,
        "words": query,
        "severity": severity,
        "severities": [str(level) for level in Severity],
        "count": sum(map(len, groups.values())) + len(house_rules),
        "is_filtered": bool(query or severity),
    }
    return render(request, "console/authoring/rules.html", context)


def rule(request: PageRequest, code: str) -> HttpResponse:
    """Show why a rule exists, how to fix its findings, and its findings in the latest survey."""
    if code not in RULES:
        raise Http404(f"There is no rule {code!r}.")
    guide = rule_guides.get_guide(code)
    surveyed = Integration.objects.filter(pk__in=SurveyFinding.objects.filter(code=code).values("integration"))
    integrations = surveyed if guide.is_surveyed else Integration.objects.with_finding(code)
    context = {
        "guide": guide,
        "rule": guide.rule,
        "group": guide.group,
        "related": rule_guides.list_related(guide),
        "integrations": shorten(integrations.order_by("name", "id"), MAX_INTEGRATIONS, "integrations"),
        "count": integrations[: MAX_COUNT + 1].count(),
        "counted_up_to": MAX_COUNT,
    }
    return render(request, "console/authoring/rule.html", context)


def house_rule(request: PageRequest, code: str) -> HttpResponse:
    """Show what a house rule checks."""
    row = get_object_or_404(HouseRule, slug=code.removeprefix("house/").replace("\x00", ""))
    parsed = row.parse()
    parts = {name: row.definition[name] for name in ("each", "when", "require") if row.definition.get(name)}
    context = {
        "rule": {"title": parsed.message or parsed.id, "severity": parsed.finding_severity, "code": parsed.code},
        "group": "House rules",
        "definition": yaml.safe_dump(parts, sort_keys=False, allow_unicode=True),
    }
    return render(request, "console/authoring/rule.html", context)


def _search_house_rules(query: str, severity: str) -> list[house.HouseRule]:
    stored_rules = [row.parse() for row in HouseRule.objects.all()]
    words = query.lower().split()
    return [
        stored_rule
        for stored_rule in stored_rules
        if severity in ("", stored_rule.finding_severity)
        and all(word in f"{stored_rule.code} {stored_rule.message}".lower() for word in words)
    ]
