"""Synthetic checks: requests that the registry sends to the providers of an integration."""

from datetime import datetime
from typing import Literal

from django.http import Http404
from django.shortcuts import get_object_or_404
from pydantic import Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.models import Environment, Integration, SyntheticCheck, SyntheticCheckOutage
from registry.monitoring import synthetic_checks
from registry.monitoring.synthetic_checks import CheckTarget


class NewSyntheticCheck(Shape):
    """What a check requests."""

    path: Text = Field(default="", examples=["/orders/ord_1"])
    """REST and WebSocket: the path below the base URL. gRPC: the service. AMQP: the broker. Files: another folder."""
    secret: Text = Field(default="", examples=["payments-read"])
    """The file with the credential, in the integration's folder in `CHECK_SECRETS`."""
    token_endpoint: Text | None = Field(default=None, examples=["https://auth.example.com/oauth2/token"])
    """Where to fetch a token with the secret's `client_id:client_secret`. Empty for none. Default: unchanged."""


class SyntheticCheckResult(Shape):
    """A contract in one environment, with the last result of its check."""

    environment: str
    """The slug of the environment."""
    contract: str
    """The name of the contract."""
    method: str
    """The HTTP method, or HEALTH, PING, CONNECT or LIST. Empty if the contract can't be checked."""
    url: str
    """The URL. Empty if the contract can't be checked."""
    why_not: str
    """Why the contract can't be checked."""
    is_running: bool
    """Whether the check was started, and its integration is not retired."""
    is_paused: bool
    """Whether it waits until the environment serves its contract."""
    has_run_lately: bool
    """False if a run is over five minutes late, or the last one called something else."""
    outcome: Literal["passed", "failed", "not_checked"]
    """The last result."""
    detail: str
    """Why the check failed, or why it got no token."""
    token_endpoint: str
    """Where it fetches its token. Empty if it fetches none."""
    duration_ms: int | None
    """How long the last response took."""
    checked_at: datetime | None
    """When it ran last."""
    passed_percent_day: float | None
    """The share of runs in the last 24 hours that passed. Null without runs."""
    passed_percent_month: float | None
    """The share of runs in the last 30 days that passed. Null without runs."""


class Outage(Shape):
    """A period in which a check failed."""

    environment: str
    """The slug of the environment."""
    contract: str
    """The name of the contract."""
    detail: str
    """Why the check failed."""
    started_at: datetime
    """When it failed first."""
    ended_at: datetime | None
    """When it passed again. Null if it still fails."""


class SyntheticChecks(Shape):
    """The synthetic checks of an integration."""

    checks: list[SyntheticCheckResult]
    """All contracts, for each of their environments."""
    outages: list[Outage]
    """The last twenty outages, newest first."""


class SyntheticCheckList(Endpoint):
    @describe(SyntheticChecks, "not-found", operation_id="list_synthetic_checks")
    def get(self, request: Request, slug: str) -> SyntheticChecks:
        """List the synthetic checks with their results and outages."""
        owner = get_integration(slug)
        return SyntheticChecks(
            checks=[_serialize_result(target) for target in synthetic_checks.list_targets(owner)],
            outages=[_serialize_outage(outage) for outage in synthetic_checks.list_outages(owner)],
        )


class SyntheticCheckDetail(Endpoint):
    @describe(
        SyntheticCheckResult,
        "not-found",
        "conflict",
        request=NewSyntheticCheck,
        operation_id="start_synthetic_check",
    )
    def put(self, request: Request, slug: str, environment: str, contract: str) -> SyntheticCheckResult:
        """Start a check, or change its path and secret. Administrators and leads of the integration's teams only."""
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_check_keeper(by, owner)
        target_environment = Environment.objects.filter(slug=environment).first()
        if target_environment is None or owner.in_force is None:
            raise Http404
        body = bodies.parse_body(request, NewSyntheticCheck)
        synthetic_checks.start(owner, target_environment, contract, **body.model_dump(), by=by)
        return _load_result(owner, environment, contract)

    @describe(SyntheticCheckResult, "not-found", operation_id="stop_synthetic_check")
    def delete(self, request: Request, slug: str, environment: str, contract: str) -> SyntheticCheckResult:
        """Stop a check. Its results are kept. Administrators and leads of the integration's teams only."""
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_check_keeper(by, owner)
        checks = SyntheticCheck.objects.select_related("integration")
        check = get_object_or_404(checks, integration=owner, environment__slug=environment, contract=contract)
        synthetic_checks.stop(check, by=by)
        return _load_result(owner, environment, contract)


def _load_result(owner: Integration, environment: str, contract: str) -> SyntheticCheckResult:
    target = synthetic_checks.find(owner, environment, contract)
    if target is None:
        raise Http404
    return _serialize_result(target)


def _serialize_result(target: CheckTarget) -> SyntheticCheckResult:
    check = target.check
    request = target.request
    return SyntheticCheckResult.from_attributes(
        target,
        environment=target.environment.slug,
        method=request.method if request else "",
        url=request.url if request else "",
        token_endpoint=check.token_endpoint if check else "",
        detail=check.detail if check else "",
        duration_ms=check.duration_ms if check else None,
        checked_at=check.checked_at if check else None,
        passed_percent_day=target.day_percent,
        passed_percent_month=target.month_percent,
    )


def _serialize_outage(outage: SyntheticCheckOutage) -> Outage:
    check = outage.synthetic_check
    return Outage.from_attributes(outage, environment=check.environment.slug, contract=check.contract)
