"""Findings of the rules that compare integrations."""

from dataclasses import asdict

from rest_framework.request import Request

from api import query_params
from api.authoring import shapes
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from registry.design.rules import CROSS_RULES
from registry.models import Survey, SurveyFinding, paginate

PARAMETERS = (
    query_parameter("rule", "The code of a rule.", tuple(rule.code for rule in CROSS_RULES)),
    query_parameter("severity", "The severity. Findings across integrations have no errors.", ("warning", "hint")),
    *PAGING_PARAMETERS,
)


class LandscapeFindings(Endpoint):
    @describe(shapes.LandscapeFindings, "invalid", parameters=PARAMETERS, operation_id="list_landscape_findings")
    def get(self, request: Request) -> shapes.LandscapeFindings:
        """List findings across integrations, the most severe first. Each finding is listed once."""
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        page = paginate(SurveyFinding.objects.listing(**params), order="id", cursor=cursor, size=size)
        survey = Survey.objects.first()
        return shapes.LandscapeFindings(
            taken_at=survey and survey.taken_at,
            **query_params.serialize_page(request, page, _serialize_finding),
        )


def _serialize_finding(row: SurveyFinding) -> shapes.LandscapeFinding:
    fields = {name: getattr(row, name) for name in ("code", "severity", "message", "fix")}
    return shapes.LandscapeFinding.model_validate(
        {**fields, **asdict(row.here), "others": [asdict(other) for other in row.others]}
    )
