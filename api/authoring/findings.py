"""Findings of the rules that compare integrations."""

from dataclasses import asdict

from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.authoring import shapes
from api.endpoints import Endpoint, build_json_response
from api.openapi_decorators import PAGING_HELP, describe, query_parameter
from registry.design.rules import CROSS_RULES
from registry.models import Survey, SurveyFinding, paginate

FILTERS: dict[str, tuple[str, ...]] = {
    "rule": tuple(rule.code for rule in CROSS_RULES),
    "severity": ("warning", "hint"),
    **query_params.PAGING,
}
HELP = {
    "rule": "The code of a rule.",
    "severity": "The severity. Findings across integrations have no errors.",
    **PAGING_HELP,
}


class LandscapeFindings(Endpoint):
    """Findings across integrations."""

    @describe(
        shapes.LandscapeFindings,
        "invalid",
        parameters=tuple(query_parameter(name, HELP[name], FILTERS[name]) for name in FILTERS),
        operation_id="list_landscape_findings",
    )
    def get(self, request: Request) -> Response:
        """List findings across integrations, the most severe first. Each finding is listed once."""
        params = query_params.parse(request, FILTERS)
        cursor, size = query_params.pop_paging(params)
        page = paginate(SurveyFinding.objects.listing(**params), order="id", cursor=cursor, size=size)
        survey = Survey.objects.first()
        return build_json_response(
            shapes.LandscapeFindings(
                taken_at=survey and survey.taken_at,
                **query_params.serialize_page(request, page, _serialize_finding),
            )
        )


def _serialize_finding(row: SurveyFinding) -> shapes.LandscapeFinding:
    fields = {name: getattr(row, name) for name in ("code", "severity", "message", "fix")}
    return shapes.LandscapeFinding.model_validate(
        {**fields, **asdict(row.here), "others": [asdict(other) for other in row.others]}
    )
