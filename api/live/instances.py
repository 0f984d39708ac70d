"""Reports of running services about the releases they use."""

from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import bodies
from api.auth import ServiceCaller
from api.endpoints import build_json_response
from api.live import shapes
from api.openapi_decorators import describe
from api.permissions import IsService
from registry.models.instances import LATENCY_BUCKETS_MS, REPORT_EVERY_SECONDS
from registry.services.live import instances
from registry.services.live.instances import Breaker, Counters, IntegrationReport, Refusal


class InstanceReports(APIView):
    """Reports of instances."""

    permission_classes: list[type[BasePermission]] = [IsService]
    metadata_class = None

    @describe(
        shapes.ReportTaken,
        "malformed",
        "too-large",
        "unsupported-type",
        "invalid",
        request=shapes.InstanceReport,
        operation_id="report_instance",
        tags=["settings"],
    )
    def post(self, request: Request) -> Response:
        """Report which release this process uses, its circuit breakers, and its totals since it started.

        Send a report after each change and every `report_every_seconds`. After three missing reports the instance is
        silent. A client that can take part in rollouts sends the header `X-Settings-Features: rollouts`.
        """
        report = bodies.parse_body(request, shapes.InstanceReport)
        by = request.user
        assert isinstance(by, ServiceCaller)
        assert by.token.system is not None
        assert by.token.environment is not None
        instances.report(
            system=by.token.system,
            environment=by.token.environment,
            instance=report.instance,
            sdk=report.sdk,
            follows_rollouts="rollouts" in map(str.strip, request.headers.get("X-Settings-Features", "").split(",")),
            started_at=report.started_at,
            integrations={
                slug: _convert_report(integration_report) for slug, integration_report in report.integrations.items()
            },
        )
        return build_json_response(
            shapes.ReportTaken(
                report_every_seconds=REPORT_EVERY_SECONDS,
                latency_buckets_ms=[*LATENCY_BUCKETS_MS],
                accepts_attempts=True,
            )
        )


def _convert_report(report: shapes.IntegrationReport) -> IntegrationReport:
    return IntegrationReport(
        release=report.release,
        content_hash=report.content_hash or "",
        applied_at=report.applied_at,
        refused=Refusal(report.refused.release, report.refused.reason) if report.refused else None,
        breakers={name: Breaker(breaker.state, breaker.since) for name, breaker in report.breakers.items()},
        counters={name: _convert_counters(counters) for name, counters in report.counters.items()},
    )


def _convert_counters(report: shapes.CounterReport) -> Counters:
    latency = (*report.latency.buckets, report.latency.sum_ms) if report.latency else ()
    return Counters(**report.model_dump(exclude={"latency"}), latency=latency)
