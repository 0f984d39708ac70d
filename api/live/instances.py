"""Reports of running services about the releases they use."""

from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import bodies
from api.auth import Service
from api.endpoints import said
from api.live import shapes
from api.openapi_decorators import described
from api.permissions import Services
from registry.models.instances import LATENCY_BUCKETS_MS, REPORT_EVERY_SECONDS
from registry.services.live import instances
from registry.services.live.instances import Breaker, Counters, IntegrationReport, Refusal


class InstanceReports(APIView):
    """Reports of instances."""

    permission_classes: list[type[BasePermission]] = [Services]
    metadata_class = None

    @described(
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
        told = bodies.shaped(request, shapes.InstanceReport)
        by = request.user
        assert isinstance(by, Service)
        assert by.token.system is not None
        assert by.token.environment is not None
        instances.report(
            system=by.token.system,
            environment=by.token.environment,
            instance=told.instance,
            sdk=told.sdk,
            follows_rollouts="rollouts" in map(str.strip, request.headers.get("X-Settings-Features", "").split(",")),
            started_at=told.started_at,
            integrations={slug: _reported(each) for slug, each in told.integrations.items()},
        )
        return said(
            shapes.ReportTaken(
                report_every_seconds=REPORT_EVERY_SECONDS,
                latency_buckets_ms=[*LATENCY_BUCKETS_MS],
                accepts_attempts=True,
            )
        )


def _reported(told: shapes.IntegrationReport) -> IntegrationReport:
    return IntegrationReport(
        release=told.release,
        content_hash=told.content_hash or "",
        applied_at=told.applied_at,
        refused=Refusal(told.refused.release, told.refused.reason) if told.refused else None,
        breakers={name: Breaker(each.state, each.since) for name, each in told.breakers.items()},
        counters={name: _counters(each) for name, each in told.counters.items()},
    )


def _counters(told: shapes.CounterReport) -> Counters:
    latency = (*told.latency.buckets, told.latency.sum_ms) if told.latency else ()
    return Counters(**told.model_dump(exclude={"latency"}), latency=latency)
