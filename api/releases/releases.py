"""Releases, overrides and live status of an integration, for scripts, with the same functions as the console.

A body's `seen` is the release that the caller takes for the current one, and its `plan` the digest of a plan that they
have read. `to_confirmed` marks that digest as confirmed, so that the step may drop contracts in use.
"""

import re

from django.shortcuts import get_object_or_404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import get_person
from api.endpoints import Endpoint, build_json_response, get_integration
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.problems import ApiError
from api.query_params import MAX_UNPAGED
from api.releases import shapes
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.models import Environment, Integration, Override, Release, Revision, ScheduledRelease, paginate
from registry.releases import board, overrides, releases
from registry.releases.board import EnvironmentStatus
from registry.releases.plans.plan import to_confirmed
from registry.support.shortening import shorten

FILTER_PARAMETERS = (
    query_parameter("environment", "The environment's slug. Default: all."),
    *PAGING_PARAMETERS,
)
PROBLEMS = ("not-found", "conflict")


class ReleaseList(Endpoint):
    @describe(shapes.ReleasePage, "not-found", "invalid", parameters=FILTER_PARAMETERS, operation_id="list_releases")
    def get(self, request: Request, slug: str) -> shapes.ReleasePage:
        """List releases, newest first, without the settings."""
        owner = get_integration(slug)
        params = query_params.parse(request, query_params.to_choices(FILTER_PARAMETERS))
        queryset = Release.objects.filter(integration=owner)
        if params["environment"]:
            queryset = queryset.filter(environment=get_environment(params["environment"]))
        with_related = queryset.with_actor().select_related("revision", "released_by", "environment", "integration")
        cursor, size = query_params.pop_paging(params)
        page = paginate(with_related.defer("body", "revision__document"), order="-id", cursor=cursor, size=size)
        return shapes.ReleasePage(**query_params.serialize_page(request, page, serialize_release))


class RollBack(Endpoint):
    @describe(shapes.Release, *PROBLEMS, status=201, request=shapes.RollBack, operation_id="roll_back")
    def post(self, request: Request, slug: str) -> Response:
        """Create a release with the settings of an older one. Approvers only."""
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.RollBack)
        target = get_release(owner, get_environment(body.environment), body.to)
        release = releases.roll_back(
            target, by=by, reason=body.reason, seen_release=body.seen, seen_plan=to_confirmed(body.plan)
        )
        return build_json_response(serialize_release(release), status=201)


class Promote(Endpoint):
    @describe(shapes.Release, *PROBLEMS, status=201, request=shapes.Promotion, operation_id="promote_release")
    def post(self, request: Request, slug: str) -> Response:
        """Release the version that the previous environment serves. Approvers only.

        If that version is older than the live one, the release is recorded as a rollback.
        """
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.Promotion)
        revision = get_approved_version(owner, body.revision) if body.revision else None
        release = releases.promote(
            owner,
            get_environment(body.environment),
            by=by,
            reason=body.reason,
            revision=revision,
            seen_release=body.seen,
            seen_plan=to_confirmed(body.plan),
        )
        return build_json_response(serialize_release(release), status=201)


class Publish(Endpoint):
    @describe(shapes.Release, *PROBLEMS, status=201, request=shapes.Publication, operation_id="publish_release")
    def post(self, request: Request, slug: str) -> Response:
        """Release an approved version, for example again after a rollback. Approvers only.

        An environment that uses promotion only takes a version that has been live in the previous one.
        """
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_releaser(by)
        body = bodies.parse_body(request, shapes.Publication)
        release = releases.publish(
            get_approved_version(owner, body.revision),
            get_environment(body.environment),
            by=by,
            reason=body.reason,
            seen_release=body.seen,
            seen_plan=to_confirmed(body.plan),
        )
        return build_json_response(serialize_release(release), status=201)


class OverrideList(Endpoint):
    @describe(shapes.Overrides, "not-found", operation_id="list_overrides")
    def get(self, request: Request, slug: str) -> shapes.Overrides:
        """List the last hundred overrides, newest first."""
        queryset = Override.objects.filter(integration=get_integration(slug)).select_related(*OVERRIDE_RELATIONS)
        return shapes.Overrides(
            items=[serialize_override(override) for override in shorten(queryset, MAX_UNPAGED, "overrides")]
        )

    @describe(shapes.Override, *PROBLEMS, status=201, request=shapes.NewOverride, operation_id="begin_override")
    def post(self, request: Request, slug: str) -> Response:
        """Change policy values, or force a circuit breaker, for up to eight hours. On-call engineers only.

        `patch` is a JSON merge patch of `{"contracts": {name: {"retry": …, "circuit_breaker": …, "rate_limit": …,
        "timeouts": …}}}`. The design record's limits and rules apply. The override ends automatically.
        """
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_overrider(by)
        body = bodies.parse_body(request, shapes.NewOverride)
        override = overrides.begin(
            owner,
            get_environment(body.environment),
            patch=body.patch,
            reason=body.reason,
            minutes=body.minutes,
            by=by,
            seen=body.seen,
            seen_plan=to_confirmed(body.plan),
        )
        return build_json_response(serialize_override(override), status=201)


class ExtendOverride(Endpoint):
    @describe(shapes.Override, *PROBLEMS, status=201, request=shapes.OverrideExtension, operation_id="extend_override")
    def post(self, request: Request, slug: str, key: int) -> Response:
        """Keep an override's values for up to eight hours from now, without a gap. On-call engineers only.

        The response is the override that takes over. Use its new `id` to end it, or to extend it again.
        """
        by = get_person(request)
        override = get_object_or_404(Override, integration__slug=slug, pk=key)
        permissions.require_overrider(by)
        body = bodies.parse_body(request, shapes.OverrideExtension)
        extension = overrides.extend(
            override, by=by, minutes=body.minutes, reason=body.reason, seen_plan=to_confirmed(body.plan)
        )
        return build_json_response(serialize_override(extension), status=201)


class EndOverride(Endpoint):
    @describe(shapes.Override, *PROBLEMS, request=shapes.EndOfOverride, operation_id="end_override")
    def post(self, request: Request, slug: str, key: int) -> shapes.Override:
        """End an override early. On-call engineers and approvers only.

        After an extension, its present owner may use any of its IDs. The response has the newest.
        """
        by = get_person(request)
        override = get_object_or_404(Override, integration__slug=slug, pk=key)
        permissions.require_override_ender(by)
        body = bodies.parse_body(request, shapes.EndOfOverride)
        overrides.end(override, by=by, note=body.note, seen_plan=to_confirmed(body.plan))
        chain = Override.objects.in_chain_of(override).select_related(*OVERRIDE_RELATIONS)
        return serialize_override(chain.latest("pk"))


class Board(Endpoint):
    """Live status of an integration."""

    @describe(shapes.Board, "not-found", operation_id="get_board")
    def get(self, request: Request, slug: str) -> shapes.Board:
        """Get the release that each environment serves, and the releases that instances use."""
        owner = get_integration(slug)
        return shapes.Board(
            approved=owner.in_force.version if owner.in_force else None,
            environments=[serialize_board_line(row) for row in board.list_environment_statuses(owner)],
        )


OVERRIDE_RELATIONS = ("environment", "begun_by", "ended_by", "reviewed_by")


def get_environment(slug: str) -> Environment:
    """Return the environment that a query or a body names."""
    environment = Environment.objects.select_related("promoted_from").filter(slug=slug.replace("\x00", "")).first()
    if environment is None:
        raise ApiError("invalid", errors=[Problem("environment", "is unknown", "See /api/v1/environments.")])
    return environment


def get_release(integration: Integration, environment: Environment, number: int) -> Release:
    candidates = Release.objects.filter(integration=integration, environment=environment, number=number)
    release = candidates.select_related("environment").first()
    if release is None:
        problem = Problem("to", "is not a release of this integration in this environment", "See the list of releases.")
        raise ApiError("invalid", errors=[problem])
    return release


def get_approved_version(integration: Integration, version: str) -> Revision:
    revision = None
    if numbers := re.fullmatch(r"([0-9]{1,4})\.([0-9]{1,4})", version):
        revision = (
            integration.revisions.filter(major=int(numbers[1]), minor=int(numbers[2])).exclude(approved_at=None).first()
        )
    if revision is None:
        raise ApiError(
            "invalid", errors=[Problem("revision", "is not an approved version", "See the list of versions.")]
        )
    return revision


def serialize_board_line(row: EnvironmentStatus) -> shapes.BoardLine:
    source = row.environment.promoted_from
    return shapes.BoardLine(
        environment=row.environment.slug,
        promoted_from=source.slug if source else None,
        release=serialize_release(row.release) if row.release else None,
        instances=row.uptake.counts,
        override=serialize_override(row.override) if row.override else None,
        scheduled=serialize_scheduled(row.scheduled) if row.scheduled else None,
        rollout=row.rollout.pk if row.rollout else None,
    )


def serialize_release(row: Release) -> shapes.Release:
    return shapes.Release.from_attributes(
        row,
        environment=row.environment.slug,
        revision=row.revision.version,
        kind=Release.Kind(row.kind).value,
        override=row.override_id,
        released_by="" if vars(row).get("is_automatic") else row.released_by.username,
        page=f"/integrations/{row.integration.slug}/live/diff/?environment={row.environment.slug}&to={row.number}",
    )


def serialize_override(row: Override) -> shapes.Override:
    return shapes.Override.from_attributes(
        row,
        id=row.pk,
        environment=row.environment.slug,
        original=row.original_id,
        begun_by=row.begun_by.username,
        ended_by=row.ended_by.username if row.ended_by else None,
        reviewed_by=row.reviewed_by.username if row.reviewed_by else None,
    )


def serialize_scheduled(row: ScheduledRelease) -> shapes.Scheduled:
    return shapes.Scheduled(
        id=row.pk,
        revision=row.revision.version,
        due_at=row.due_at,
        reason=row.reason,
        scheduled_by=row.scheduled_by.username,
    )
