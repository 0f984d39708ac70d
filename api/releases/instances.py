"""Reports of running services about the releases they use."""

from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import bodies
from api.auth import ServiceCaller
from api.openapi_decorators import describe, request_header
from api.permissions import IsService
from api.releases import report_bodies, report_shapes
from registry.delivery.features import parse_features
from registry.models.releases.instances import REPORT_EVERY_SECONDS
from registry.releases import instances

FEATURES = request_header("X-Settings-Features", "What the client obeys, separated by commas.")


class InstanceReports(APIView):
    permission_classes: list[type[BasePermission]] = [IsService]
    metadata_class = None

    @describe(
        report_shapes.ReportTaken,
        request=report_shapes.InstanceReport,
        parameters=(FEATURES,),
        operation_id="report_instance",
        tags=["settings"],
    )
    def post(self, request: Request) -> Response:
        """Report which release this process uses, its circuit breakers, and its totals since it started.

        Send a report after each change and every `report_every_seconds`. After three missing reports the instance is
        silent. The header `X-Settings-Features` lists what the client obeys: `rollouts`, `operations`, `retry-budget`,
        `consecutive-failures`, `slow-calls`, `concurrent-calls`, `shared-limits`, `grants`, `calendar-day`,
        `graphql`, `graphql-codes`, `graphql-always` and `message-retries`.
        """
        report = bodies.parse_body(request, report_shapes.InstanceReport)
        by = request.user
        assert isinstance(by, ServiceCaller)
        assert by.token.system is not None
        assert by.token.environment is not None
        features = parse_features(request.headers.get("X-Settings-Features", ""))
        integrations, unserved = report_bodies.convert_integrations(report), report_bodies.convert_unserved(report)
        allotments = instances.report(
            system=by.token.system,
            environment=by.token.environment,
            instance=report.instance,
            sdk=report.sdk,
            features=features,
            started_at=report.started_at,
            integrations=integrations,
            unserved=unserved,
        )
        answer = report_bodies.build_answer(allotments, REPORT_EVERY_SECONDS, features)
        if warnings := report_bodies.list_warnings(report, integrations, unserved):
            answer["warnings"] = warnings
        return Response(answer)
