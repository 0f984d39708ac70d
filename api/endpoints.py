"""The base class of endpoints, and functions that find the integration and version named in a URL."""

from typing import Any

from django.http import Http404
from django.shortcuts import get_object_or_404
from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import pins, shapes
from api.auth import IsPerson
from api.problems import ApiError
from registry.models import Integration, Revision, Version, find_version
from registry.models.review.versions import ALIASES, VERSION_PATTERN


class Endpoint(APIView):
    """An endpoint for users, with a personal token or a console session."""

    permission_classes: list[type[BasePermission]] = [IsPerson]
    metadata_class = None
    saves_nothing = False
    """Whether read-only tokens may POST to it."""
    follows_pin = True
    """Whether a pinned token only gets the fields of its release."""

    def finalize_response(self, request: Request, response: Any, *args: Any, **kwargs: Any) -> Response:
        """A method returns its shape, unless it sets the status or headers."""
        if isinstance(response, shapes.Shape):
            response = build_json_response(response)
        if self.follows_pin:
            pins.cut_answer(request, response)
        return super().finalize_response(request, response, *args, **kwargs)


def build_json_response(shape: shapes.Shape, *, status: int = 200, headers: dict[str, str] | None = None) -> Response:
    return Response(shape.model_dump(mode="json", by_alias=True), status=status, headers=headers)


def build_integration_url(slug: str) -> str:
    return f"/api/v1/integrations/{slug}"


def get_integration(slug: str) -> Integration:
    """Return the integration with its latest version and the one in force, or raise Http404."""
    return get_object_or_404(Integration.objects.listing().with_tags(), slug=slug)


def get_revision(slug: str, version: str) -> Revision:
    """Return the version, or raise Http404."""
    lookup: dict[str, Any]
    if version == "in-force":
        lookup = {"pk__in": Integration.objects.filter(slug=slug).values("in_force")}
    elif version == "draft":
        lookup = {"integration__slug": slug, "state__in": ("draft", "in_review")}
    else:
        major, minor = map(int, version.split("."))
        lookup = {"integration__slug": slug, "major": major, "minor": minor}
    row = Revision.objects.select_related("integration").filter(**lookup).first()
    if row is None:
        raise _explain_missing_version(slug, version)
    return row


def _explain_missing_version(slug: str, version: str) -> Exception:
    if not Integration.objects.filter(slug=slug).exists():
        return Http404()
    url = f"{build_integration_url(slug)}/revisions"
    if version == "draft":
        fix = f"Start one with POST {url}, or read the approved version at {url}/in-force."
        return ApiError("not-found", "This integration has no draft.", fix=fix)
    return ApiError("not-found", f"This integration has no version {version}.", fix=f"GET {url} lists its versions.")


def get_version(integration: Integration, name: str) -> Version:
    """Return the version that a query parameter names. Refuse the query if the text isn't a version."""
    if name not in ALIASES and not VERSION_PATTERN.fullmatch(name):
        raise ApiError("invalid", f"{name[:20]!r} is not a version.", fix="Write one such as 1.0, draft or in-force.")
    version = find_version(integration, name)
    if version is None:
        raise _explain_missing_version(integration.slug, name)
    return version
