"""Rollouts of an integration, for scripts.

`to_confirmed` marks the digest of a plan that the caller has read as their confirmation of its effects.
"""

from django.shortcuts import get_object_or_404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, build_json_response, get_integration
from api.openapi_decorators import describe
from api.query_params import MAX_UNPAGED
from api.releases import shapes
from api.releases.releases import PROBLEMS, get_approved_version, get_environment
from registry.access import permissions
from registry.models import Rollout
from registry.releases import rollouts
from registry.releases.plans.plan import to_confirmed
from registry.releases.plans.state import RolloutOptions
from registry.support.shortening import shorten


class RolloutList(Endpoint):
    @describe(shapes.Rollouts, "not-found", operation_id="list_rollouts")
    def get(self, request: Request, slug: str) -> shapes.Rollouts:
        """List the last hundred rollouts, newest first."""
        queryset = Rollout.objects.filter(integration=get_integration(slug)).with_related().without_documents()
        return shapes.Rollouts(
            items=[_serialize_rollout(rollout) for rollout in shorten(queryset, MAX_UNPAGED, "rollouts")]
        )

    @describe(shapes.Rollout, *PROBLEMS, status=201, request=shapes.NewRollout, operation_id="start_rollout")
    def post(self, request: Request, slug: str) -> Response:
        """Release a version to a share of the instances first. Approvers only.

        After `minutes`, it is released to all instances. If its calls go worse, it is rolled back automatically.
        """
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.NewRollout)
        started = rollouts.start(
            get_approved_version(owner, body.revision),
            get_environment(body.environment),
            RolloutOptions(body.percent, body.minutes, body.tolerance_percent),
            by=by,
            reason=body.reason,
            seen_release=body.seen,
            seen_plan=to_confirmed(body.plan),
            confirmed_contracts=body.confirmed_contracts,
        )
        return build_json_response(_serialize_rollout(started), status=201)


class RolloutDetail(Endpoint):
    @describe(shapes.Rollout, "not-found", operation_id="get_rollout")
    def get(self, request: Request, slug: str, key: int) -> shapes.Rollout:
        """Get the state of a rollout, and the errors with both versions."""
        return _serialize_rollout(_get_rollout(slug, key))


class CompleteRollout(Endpoint):
    @describe(shapes.Rollout, *PROBLEMS, request=shapes.EndOfRollout, operation_id="complete_rollout")
    def post(self, request: Request, slug: str, key: int) -> shapes.Rollout:
        """Release the version to all instances now. Approvers only."""
        by = get_person(request)
        rollout = _get_rollout(slug, key)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.EndOfRollout)
        return _serialize_rollout(rollouts.complete(rollout, by=by, note=body.note, seen_plan=to_confirmed(body.plan)))


class RollBackRollout(Endpoint):
    @describe(shapes.Rollout, *PROBLEMS, request=shapes.EndOfRollout, operation_id="roll_back_rollout")
    def post(self, request: Request, slug: str, key: int) -> shapes.Rollout:
        """Return all instances to the previous version. On-call engineers and approvers only."""
        by = get_person(request)
        rollout = _get_rollout(slug, key)
        permissions.require_rollout_stopper(by)
        body = bodies.parse_body(request, shapes.EndOfRollout)
        return _serialize_rollout(rollouts.roll_back(rollout, by=by, note=body.note, seen_plan=to_confirmed(body.plan)))


def _get_rollout(slug: str, key: int) -> Rollout:
    return get_object_or_404(Rollout.objects.with_related().without_documents(), integration__slug=slug, pk=key)


def _serialize_rollout(row: Rollout) -> shapes.Rollout:
    return shapes.Rollout.from_attributes(
        row,
        id=row.pk,
        environment=row.environment.slug,
        release=row.release.number,
        state=Rollout.State(row.state).value,
        new=shapes.RolloutGroup(
            revision=row.revision.version,
            instances=row.chosen_instances,
            calls=row.new.calls,
            errors=row.new.failed,
            succeeded=row.new.succeeded,
        ),
        previous=shapes.RolloutGroup(
            revision=row.release.revision.version,
            instances=row.other_instances,
            calls=row.old.calls,
            errors=row.old.failed,
            succeeded=row.old.succeeded,
        ),
        reason=row.release.reason,
        started_by=row.started_by.username,
        ended_by=row.ended_by.username if row.ended_by else None,
    )
