"""Scheduled releases, for scripts.

`to_confirmed` marks the digest of a plan that the caller has read as their confirmation of its effects.
"""

from django.shortcuts import get_object_or_404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, build_json_response, get_integration
from api.openapi_decorators import describe
from api.releases import shapes
from api.releases.releases import PROBLEMS, get_approved_version, get_environment
from registry.access import permissions
from registry.models import ScheduledRelease
from registry.releases import schedules
from registry.releases.plans.plan import to_confirmed


class ScheduleRelease(Endpoint):
    @describe(shapes.Schedule, *PROBLEMS, status=201, request=shapes.NewSchedule, operation_id="schedule_release")
    def post(self, request: Request, slug: str) -> Response:
        """Release an approved version at a set time. Each environment can have one schedule. Approvers only."""
        by = get_person(request)
        integration = get_integration(slug)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.NewSchedule)
        schedule = schedules.schedule(
            get_approved_version(integration, body.revision),
            get_environment(body.environment),
            due_at=body.due_at,
            by=by,
            reason=body.reason,
            seen_release=body.seen,
            seen_plan=to_confirmed(body.plan),
        )
        return build_json_response(_serialize_schedule(schedule), status=201)


class ScheduleDetail(Endpoint):
    @describe(shapes.Schedule, "not-found", operation_id="get_schedule")
    def get(self, request: Request, slug: str, key: int) -> shapes.Schedule:
        """Get a scheduled release, and what became of it. The board has the IDs of those that are waiting."""
        return _serialize_schedule(_get_schedule(slug, key))


class CancelSchedule(Endpoint):
    @describe(shapes.Schedule, *PROBLEMS, request=shapes.EndOfSchedule, operation_id="cancel_schedule")
    def post(self, request: Request, slug: str, key: int) -> shapes.Schedule:
        """Cancel a scheduled release. For approvers, and for administrators if its owner may no longer release."""
        by = get_person(request)
        schedule = _get_schedule(slug, key)
        permissions.require_schedule_canceller(by, schedule)
        body = bodies.parse_body(request, shapes.EndOfSchedule)
        return _serialize_schedule(schedules.cancel(schedule, by=by, note=body.note, seen_plan=to_confirmed(body.plan)))


def _get_schedule(slug: str, key: int) -> ScheduledRelease:
    rows = ScheduledRelease.objects.select_related("integration", "environment", "revision", "scheduled_by", "release")
    return get_object_or_404(rows.defer("revision__document", "release__body"), integration__slug=slug, pk=key)


def _serialize_schedule(schedule: ScheduledRelease) -> shapes.Schedule:
    return shapes.Schedule.from_attributes(
        schedule,
        id=schedule.pk,
        environment=schedule.environment.slug,
        revision=schedule.revision.version,
        scheduled_by=schedule.scheduled_by.username,
        state=ScheduledRelease.State(schedule.state).value,
        release=schedule.release.number if schedule.release else None,
    )
