"""Findings of the rules that compare integrations."""

from dataclasses import asdict

from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.authoring import shapes
from api.endpoints import Endpoint, said
from api.openapi_decorators import PLACE_HELP, described, query
from registry.models import Survey, SurveyFinding, paginate
from registry.rules import CROSS_RULES

FILTERS: dict[str, tuple[str, ...]] = {
    "rule": tuple(rule.code for rule in CROSS_RULES),
    "severity": ("warning", "hint"),
    "cursor": (),
    "size": (),
}
HELP = {
    "rule": "The code of a rule.",
    "severity": "The severity. Findings across integrations have no errors.",
    **PLACE_HELP,
}


class LandscapeFindings(Endpoint):
    """Findings across integrations."""

    @described(
        shapes.LandscapeFindings,
        "invalid",
        parameters=tuple(query(name, HELP[name], FILTERS[name]) for name in FILTERS),
        operation_id="list_landscape_findings",
    )
    def get(self, request: Request) -> Response:
        """List findings across integrations, the most severe first. Each finding is listed once."""
        wanted = query_params.of(request, FILTERS)
        cursor, size = wanted.pop("cursor"), query_params.size(wanted.pop("size"), default=50, limit=200)
        page = paginate(SurveyFinding.objects.listing(**wanted), order="id", cursor=cursor, size=size)
        survey = Survey.objects.first()
        return said(
            shapes.LandscapeFindings(
                taken_at=survey and survey.taken_at,
                items=[_shape(each) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


def _shape(row: SurveyFinding) -> shapes.LandscapeFinding:
    told = {name: getattr(row, name) for name in ("code", "severity", "message", "fix")}
    return shapes.LandscapeFinding.model_validate(
        {**told, **asdict(row.here), "others": [asdict(each) for each in row.others]}
    )
