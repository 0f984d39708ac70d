"""The findings of the rules that compare integrations."""

from django.db.models import Count
from django.http import HttpResponse
from django.shortcuts import render

from console.requests import PageRequest
from registry.design.rules import RULES
from registry.models import Survey, SurveyFinding, paginate

MAX_LENGTH = 60


def findings(request: PageRequest) -> HttpResponse:
    """Show the findings of the newest survey by rule and severity, the most severe first."""
    filters = {name: request.GET.get(name, "").replace("\x00", "")[:MAX_LENGTH] for name in ("rule", "severity")}
    cursor = request.GET.get("cursor", "").replace("\x00", "")
    counts = SurveyFinding.objects.values_list("code", "severity").annotate(Count("id")).order_by("code", "severity")
    by_rule, by_severity = dict[str, int](), dict[str, int]()
    for code, severity, count in counts:
        by_rule[code] = by_rule.get(code, 0) + count
        by_severity[severity] = by_severity.get(severity, 0) + count
    context = {
        "survey": Survey.objects.first(),
        "page": paginate(SurveyFinding.objects.listing(**filters), order="id", cursor=cursor),
        "filters": filters,
        "is_filtered": any(filters.values()),
        "rules": [(code, RULES[code].title if code in RULES else code, count) for code, count in by_rule.items()],
        "severities": sorted(by_severity.items(), key=lambda pair: pair[0] != "warning"),
        "listed_count": sum(by_rule.values()),
    }
    return render(request, "console/authoring/findings.html", context)
