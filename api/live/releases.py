"""Releases, overrides and live status of an integration, for scripts, with the same functions as the console."""

from typing import Any

from django.http import Http404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import person
from api.endpoints import Endpoint, integration, said
from api.live import shapes
from api.openapi_decorators import PLACE_PARAMETERS, described, query
from api.problems import Refused
from registry import permissions
from registry.models import Environment, Integration, Override, Release, ScheduledRelease, paginate
from registry.record.findings import Problem
from registry.services.live import board, overrides, releases
from registry.services.live.board import EnvironmentStatus

FILTERS: dict[str, tuple[str, ...]] = {"environment": (), "cursor": (), "size": ()}
FILTER_PARAMETERS = (
    query("environment", "The environment's slug. Default: all."),
    *PLACE_PARAMETERS,
)
REFUSALS = ("malformed", "not-found", "conflict", "too-large", "unsupported-type", "invalid")


class ReleaseList(Endpoint):
    """Releases of an integration."""

    @described(shapes.ReleasePage, "not-found", "invalid", parameters=FILTER_PARAMETERS, operation_id="list_releases")
    def get(self, request: Request, slug: str) -> Response:
        """List releases, newest first, without the settings."""
        owner = integration(slug)
        wanted = query_params.of(request, FILTERS)
        found = Release.objects.filter(integration=owner)
        if wanted["environment"]:
            found = found.filter(environment=environment(wanted["environment"]))
        shown = found.select_related("revision", "released_by", "environment", "integration")
        size = query_params.size(wanted["size"], default=50, limit=200)
        page = paginate(shown.defer("body", "revision__document"), order="-id", cursor=wanted["cursor"], size=size)
        return said(
            shapes.ReleasePage(
                items=[release_shape(each) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


class RollBack(Endpoint):
    """Roll back a release."""

    @described(shapes.Release, *REFUSALS, status=201, request=shapes.RollBack, operation_id="roll_back")
    def post(self, request: Request, slug: str) -> Response:
        """Create a release with the settings of an older one. Approvers only."""
        by, owner = person(request), integration(slug)
        permissions.require_releaser(by)
        asks = bodies.shaped(request, shapes.RollBack)
        target = releases_of(owner, environment(asks.environment)).filter(number=asks.to).first()
        if target is None:
            raise Refused(
                "invalid",
                errors=[
                    Problem(
                        "to", "is not a release of this integration in this environment", "See the list of releases."
                    )
                ],
            )
        made = releases.roll_back(target, by=by, reason=asks.reason, seen_release=asks.seen)
        return said(release_shape(made), status=201)


class Promote(Endpoint):
    """Promote a release."""

    @described(shapes.Release, *REFUSALS, status=201, request=shapes.Promotion, operation_id="promote_release")
    def post(self, request: Request, slug: str) -> Response:
        """Release the version that the previous environment serves. Approvers only."""
        by, owner = person(request), integration(slug)
        permissions.require_releaser(by)
        asks = bodies.shaped(request, shapes.Promotion)
        made = releases.promote(owner, environment(asks.environment), by=by, reason=asks.reason, seen_release=asks.seen)
        return said(release_shape(made), status=201)


class OverrideList(Endpoint):
    """Overrides of an integration."""

    @described(shapes.Overrides, "not-found", operation_id="list_overrides")
    def get(self, request: Request, slug: str) -> Response:
        """List the last hundred overrides, newest first."""
        found = Override.objects.filter(integration=integration(slug)).select_related(*PEOPLE)
        return said(shapes.Overrides(items=[override_shape(each) for each in found[:100]]))

    @described(shapes.Override, *REFUSALS, status=201, request=shapes.NewOverride, operation_id="begin_override")
    def post(self, request: Request, slug: str) -> Response:
        """Change policy values, or force a circuit breaker, for up to eight hours. On-call engineers only.

        `patch` is a JSON merge patch of `{"contracts": {name: {"retry": …, "circuit_breaker": …, "rate_limit": …,
        "timeouts": …}}}`. The design record's limits and rules apply. The override ends automatically.
        """
        by, owner = person(request), integration(slug)
        permissions.require_overrider(by)
        asks = bodies.shaped(request, shapes.NewOverride)
        made = overrides.begin(
            owner,
            environment(asks.environment),
            patch=asks.patch,
            reason=asks.reason,
            minutes=asks.minutes,
            by=by,
            seen=asks.seen,
        )
        return said(override_shape(made), status=201)


class EndOverride(Endpoint):
    """End an override."""

    @described(shapes.Override, *REFUSALS, request=shapes.EndOfOverride, operation_id="end_override")
    def post(self, request: Request, slug: str, key: int) -> Response:
        """End an override early. On-call engineers and approvers only."""
        by, found = person(request), Override.objects.filter(integration__slug=slug, pk=key).first()
        if found is None:
            raise Http404
        permissions.require_override_ender(by)
        asks = bodies.shaped(request, shapes.EndOfOverride)
        overrides.end(found, by=by, note=asks.note)
        return said(override_shape(Override.objects.select_related(*PEOPLE).get(pk=key)))


class Board(Endpoint):
    """Live status of an integration."""

    @described(shapes.Board, "not-found", operation_id="get_board")
    def get(self, request: Request, slug: str) -> Response:
        """Get the release that each environment serves, and the releases that instances use."""
        owner = integration(slug)
        return said(
            shapes.Board(
                approved=owner.in_force.version if owner.in_force else None,
                environments=[board_line(each) for each in board.list_environment_statuses(owner)],
            )
        )


PEOPLE = ("environment", "begun_by", "ended_by", "reviewed_by")


def environment(slug: str) -> Environment:
    """Return the environment that a query or a body names."""
    found = Environment.objects.select_related("promoted_from").filter(slug=slug.replace("\x00", "")).first()
    if found is None:
        raise Refused("invalid", errors=[Problem("environment", "is none", "See /api/v1/environments.")])
    return found


def releases_of(owner: Integration, place: Environment) -> Any:
    return Release.objects.filter(integration=owner, environment=place).select_related("environment")


def board_line(row: EnvironmentStatus) -> shapes.BoardLine:
    source = row.environment.promoted_from
    return shapes.BoardLine(
        environment=row.environment.slug,
        promoted_from=source.slug if source else None,
        release=release_shape(row.release) if row.release else None,
        instances=row.uptake.counts,
        override=override_shape(row.override) if row.override else None,
        scheduled=scheduled_shape(row.scheduled) if row.scheduled else None,
        rollout=row.rollout.pk if row.rollout else None,
    )


def release_shape(row: Release) -> shapes.Release:
    return shapes.Release(
        environment=row.environment.slug,
        number=row.number,
        etag=row.etag,
        revision=row.revision.version,
        content_hash=row.content_hash,
        kind=Release.Kind(row.kind).value,
        reason=row.reason,
        override=row.override_id,
        released_by=row.released_by.username,
        released_at=row.released_at,
        page=f"/integrations/{row.integration.slug}/live/diff/?environment={row.environment.slug}&to={row.number}",
    )


def override_shape(row: Override) -> shapes.Override:
    return shapes.Override(
        id=row.pk,
        environment=row.environment.slug,
        patch=row.patch,
        reason=row.reason,
        begun_by=row.begun_by.username,
        begun_at=row.begun_at,
        expires_at=row.expires_at,
        ended_at=row.ended_at,
        ended_by=row.ended_by.username if row.ended_by else None,
        end_note=row.end_note,
        reviewed_at=row.reviewed_at,
        reviewed_by=row.reviewed_by.username if row.reviewed_by else None,
    )


def scheduled_shape(row: ScheduledRelease) -> shapes.Scheduled:
    return shapes.Scheduled(
        revision=row.revision.version, due_at=row.due_at, reason=row.reason, scheduled_by=row.scheduled_by.username
    )
