"""What a release, a schedule, a rollout or an override would do, for scripts."""

from datetime import datetime
from typing import Any

from django.utils import timezone
from pydantic import TypeAdapter, ValidationError
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe, query_parameter
from api.problems import ApiError
from api.releases import plan_shapes
from api.releases.releases import get_approved_version, get_environment, get_release
from api.releases.shapes import TracingSettings
from api.shapes import Timestamp
from registry.change_sets.remnants import describe_fellow_records
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.untrusted import parse_untrusted
from registry.models import Environment, Integration
from registry.releases import overrides, rollouts, schedules
from registry.releases.forecasts import forecast_approval
from registry.releases.plans.loading import load_state, make_plans
from registry.releases.plans.notes import describe_objection, list_notes
from registry.releases.plans.plan import Plan
from registry.releases.plans.state import DEFAULT_OVERRIDE_MINUTES, Action, RolloutOptions, State, Step
from registry.support.errors import Conflict
from registry.support.validation import Validator

ARGUMENTS = {
    Action.PROMOTE: ("revision",),
    Action.PUBLISH: ("revision",),
    Action.ROLL_BACK: ("to",),
    Action.SCHEDULE: ("revision", "due_at"),
    Action.CANCEL_SCHEDULE: (),
    Action.START_ROLLOUT: ("revision",),
    Action.COMPLETE_ROLLOUT: (),
    Action.ROLL_BACK_ROLLOUT: (),
    Action.BEGIN_OVERRIDE: ("patch", "minutes"),
    Action.EXTEND_OVERRIDE: ("minutes",),
    Action.END_OVERRIDE: (),
    Action.APPROVE: (),
}
"""The query parameters that each action takes, besides `environment`."""
PARAMETERS = (
    query_parameter("environment", "The slug of the environment. Required."),
    query_parameter("action", "The step. Default: promote.", tuple(action.value for action in ARGUMENTS)),
    query_parameter("revision", "An approved version, for publish, schedule and start_rollout. Optional for promote."),
    query_parameter("to", "For roll_back: the number of the older release."),
    query_parameter("due_at", "For schedule: a time with its zone, such as 2030-03-01T06:00:00Z."),
    query_parameter("patch", "For begin_override: its patch, as JSON."),
    query_parameter("minutes", "For begin_override and extend_override: how long it lasts from now. Default: 60."),
)
MAX_RELEASE_NUMBER = 10**18


class ReleasePlanDetail(Endpoint):
    @describe(
        plan_shapes.ReleasePlan,
        "not-found",
        "invalid",
        "conflict",
        parameters=PARAMETERS,
        operation_id="get_release_plan",
    )
    def get(self, request: Request, slug: str) -> Response:
        """Get what a step would serve, whose work it would end, and what speaks against it. Nothing is released."""
        integration = get_integration(slug)
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        environment = get_environment(params.pop("environment"))
        action = Action(params.pop("action") or Action.PROMOTE)
        for name, text in params.items():
            if text and name not in ARGUMENTS[action]:
                raise ApiError("invalid", errors=[Problem(name, f"does not apply to {action}", "Name another action.")])
        if action == Action.APPROVE:
            plan = _plan_approval(integration, environment)
        else:
            state = load_state(integration)
            [plan] = make_plans([(state, _build_step(state, action, environment, params))])
        return Response(_serialize_plan(plan))


def _plan_approval(integration: Integration, environment: Environment) -> Plan:
    if integration.current is None or integration.current.approved_at:
        raise Conflict(f"{integration.name} has no draft and no version in review.", "There is nothing to approve.")
    plans = forecast_approval(integration, integration.current.record).plans
    return next(plan for plan in plans if plan.environment == environment)


def _build_step(state: State, action: Action, environment: Environment, params: dict[str, str]) -> Step:
    if action in (Action.BEGIN_OVERRIDE, Action.EXTEND_OVERRIDE):
        minutes = _parse_number("minutes", params["minutes"] or str(DEFAULT_OVERRIDE_MINUTES), overrides.MAX_MINUTES)
        patch = _parse_patch(params["patch"]) if action == Action.BEGIN_OVERRIDE else None
        return Step(action=action, environment=environment, patch=patch, minutes=minutes)
    revision = None
    if action == Action.ROLL_BACK:
        number = _parse_number("to", params["to"], MAX_RELEASE_NUMBER)
        revision = get_release(state.integration, environment, number).revision
    elif params["revision"] or action in (Action.PUBLISH, Action.SCHEDULE, Action.START_ROLLOUT):
        revision = get_approved_version(state.integration, params["revision"])
    if revision and action == Action.START_ROLLOUT:
        return rollouts.build_start(state, revision, environment, RolloutOptions())
    due_at = _parse_due_at(params["due_at"]) if action == Action.SCHEDULE else None
    return Step(action=action, environment=environment, revision=revision, due_at=due_at)


def _parse_due_at(text: str) -> datetime:
    try:
        due_at: datetime = TypeAdapter(Timestamp).validate_python(text)
    except ValidationError:
        fix = "Write it like 2030-03-01T06:00:00Z. In a query, a plus sign is %2B."
        raise ApiError("invalid", errors=[Problem("due_at", "is missing, or is not a time with a zone", fix)]) from None
    validator = Validator()
    due_at = schedules.clean_due_at(validator, due_at, timezone.now())
    validator.raise_if_invalid()
    return due_at


def _parse_number(name: str, text: str, limit: int) -> int:
    if not (text.isascii() and text.isdigit() and len(text) <= len(str(limit)) and 1 <= int(text) <= limit):
        fix = "See the list of releases." if name == "to" else f"Write 1 to {limit}."
        raise ApiError("invalid", errors=[Problem(name, "is missing, or is not a whole number in its range", fix)])
    return int(text)


def _parse_patch(text: str) -> dict[str, Any]:
    try:
        patch = parse_untrusted(text, "json")
    except InvalidRecord:
        patch = None
    if not isinstance(patch, dict):
        raise ApiError("invalid", errors=[Problem("patch", "is not a JSON object", "Send the override's patch.")])
    return patch


def _serialize_plan(plan: Plan) -> dict[str, Any]:
    """Return the plan as JSON.

    The settings bypass their shape, which would add the fields that the design doesn't set.
    """
    ends = [
        plan_shapes.PlannedEnding(
            kind=ending.kind,
            id=ending.work.pk,
            environment=ending.work.environment.slug,
            owner=ending.owner.username,
            contracts=list(ending.contracts),
            reason=ending.reason,
        )
        for ending in plan.iter_endings()
    ]
    rollbacks = [
        plan_shapes.UndoneRollback(
            environment=undone.environment.slug,
            revision=undone.rollback.withdrawn.version,
            reason=undone.rollback.reason,
        )
        for undone in plan.undone_rollbacks
    ]
    shape = plan_shapes.ReleasePlan(
        digest=plan.digest,
        objection=describe_objection(plan) or None,
        served_revision=plan.before.revision.version if plan.before.revision else None,
        revision=plan.revision.version if plan.revision and plan.revision.approved_at else None,
        makes_release=plan.makes_release,
        settings=plan_shapes.PlannedSettings(contracts={}, topics={}, tracing=TracingSettings()),
        override_expires_at=plan.after.override.expires_at if plan.after.override else None,
        ends=ends,
        lost_contracts=[
            plan_shapes.LostContract(name=name, instances=names) for name, names in plan.lost_contracts.items()
        ],
        undone_rollbacks=rollbacks,
        notes=list(map(str, list_notes(plan) + describe_fellow_records(plan))),
    )
    when_due = plan.when_due.settings if plan.when_due and plan.when_due.makes_release else None
    return shape.model_dump(mode="json") | {"settings": plan.settings, "settings_when_due": when_due}
