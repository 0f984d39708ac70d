"""Lists, creates, changes and deletes entries. Each kind in `registry.configuration` gets the same endpoints."""

from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any

from django.db import transaction
from django.shortcuts import get_object_or_404
from django.urls import URLPattern, path, reverse
from drf_spectacular.utils import extend_schema_view
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import get_person
from api.configuration.shapes import Rotation, derive_shapes
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe
from registry.accounts import tokens
from registry.configuration.base import Fields, Resource, Saved, lock_configuration
from registry.configuration.resources import RESOURCES
from registry.configuration.tokens import Tokens
from registry.configuration.validation import parse_entry
from registry.models import Page, paginate
from registry.support.errors import Conflict

UNPAGED = ("environments", "systems", "teams")
"""Lists that release 0.1.0 returned whole."""
PARAMETERS = {"slug": "<name:slug>", "id": "<int:key>", "username": "<text:username>"}
"""The URL's parameter for each `address` of a resource, which is the field that identifies its entries."""
OTHER_OPERATION_IDS = {"list_dead_letter_sources": "list_dead_letter_source_settings"}
"""Replacements for names that other endpoints have."""
NO_STORE = {"Cache-Control": "no-store"}


class ResourceEndpoint(Endpoint):
    resource: Resource[Any]

    def get_row(self, address: dict[str, Any]) -> Any:
        [identifier] = address.values()
        return get_object_or_404(self.resource.select(), **{self.resource.address: identifier})

    def serialize(self, row: Any) -> Fields:
        return self.resource.read(row, self.resource.facts) | self.resource.read(row)

    def build_created_response(self, saved: Saved[Any]) -> Response:
        secret = {"secret": saved.secret} if self.resource.has_secret else {}
        url = reverse(f"api-{self.resource.name}-entry", args=[getattr(saved.row, self.resource.address)])
        return Response(self.serialize(saved.row) | secret, status=201, headers={"Location": url, **NO_STORE})


class EntryList(ResourceEndpoint):
    def get(self, request: Request) -> Response:
        self.resource.require_reader(get_person(request))
        return Response(query_params.serialize_page(request, self._load_page(request), self.serialize))

    def post(self, request: Request) -> Response:
        resource = self.resource
        by = get_person(request)
        resource.require_writer(by)
        fields = parse_entry(resource.entry, bodies.parse_object(request, bodies.JSON_OR_YAML))
        with transaction.atomic():
            lock_configuration()
            # The services of entries with a slug would change the existing one.
            if resource.address == "slug" and resource.select().filter(slug=resource.get_key(fields)[0]).exists():
                raise Conflict(f"This {resource.noun} exists already.", "Change it with PATCH, or choose another name.")
            return self.build_created_response(resource.write(fields, None, by=by))

    def _load_page(self, request: Request) -> Page[Any]:
        if self.resource.name in UNPAGED:
            return Page(list(self.resource.select()))
        cursor, size = query_params.pop_paging(query_params.parse(request, query_params.PAGING))
        return paginate(self.resource.select(), order=self.resource.address, cursor=cursor, size=size)


class EntryDetail(ResourceEndpoint):
    def get(self, request: Request, **address: Any) -> Response:
        self.resource.require_reader(get_person(request))
        return Response(self.serialize(self.get_row(address)))

    def patch(self, request: Request, **address: Any) -> Response:
        resource = self.resource
        by = get_person(request)
        resource.require_writer(by)
        resource.require_reader(by)
        body = bodies.parse_object(request, bodies.JSON_OR_YAML)
        # Facts are ignored, so that a response can be sent back with changes.
        raw_fields = {name: body[name] for name in body if name not in resource.facts.model_fields}
        with transaction.atomic():
            lock_configuration()
            row = self.get_row(address)
            # `read_kept` has the stored values for the fields that the body leaves out.
            fields = parse_entry(resource.entry, resource.read_kept(row) | raw_fields)
            return Response(self.serialize(resource.write(fields, row, by=by).row))

    def delete(self, request: Request, **address: Any) -> Response:
        by = get_person(request)
        self.resource.require_writer(by)
        with transaction.atomic():
            lock_configuration()
            self.resource.delete(self.get_row(address), by=by)
        return Response(status=204)


class TokenRotation(ResourceEndpoint):
    def post(self, request: Request, **address: Any) -> Response:
        by = get_person(request)
        self.resource.require_writer(by)
        overlap = timedelta(hours=bodies.parse_body(request, Rotation).overlap_hours)
        return self.build_created_response(Saved(*tokens.rotate(self.get_row(address), overlap=overlap, by=by)))


def build_routes() -> Iterator[URLPattern]:
    for name, resource in RESOURCES.items():
        entry_route = f"api/v1/{name}/{PARAMETERS[resource.address]}"
        yield path(f"api/v1/{name}", _build_view(EntryList, resource), name=f"api-{name}")
        yield path(entry_route, _build_view(EntryDetail, resource), name=f"api-{name}-entry")
        if isinstance(resource, Tokens):
            yield path(f"{entry_route}/rotate", _build_view(TokenRotation, resource), name=f"api-{name}-rotate")


def _build_view(endpoint: type[ResourceEndpoint], resource: Resource[Any]) -> Callable[..., Any]:
    """Return the endpoint's view for one resource. Each gets a subclass, which carries its own description."""
    view: Any = type(f"{type(resource).__name__}{endpoint.__name__}", (endpoint,), {"resource": resource})
    described_view: type[Endpoint] = extend_schema_view(**_describe_methods(resource)[endpoint])(view)
    return described_view.as_view()


def _describe_methods(resource: Resource[Any]) -> dict[type[ResourceEndpoint], dict[str, Any]]:
    shapes = derive_shapes(resource)
    noun = resource.noun

    def describe_method(verb: str, text: str, response_type: Any, *problems: str, **options: Any) -> Any:
        subject = resource.name if verb == "list" else noun
        operation_id = f"{verb}_{subject}".replace("-", "_").replace(" ", "_")
        operation_id = OTHER_OPERATION_IDS.get(operation_id, operation_id)
        return describe(response_type, *problems, operation_id=operation_id, description=text, **options)

    paging = () if resource.name in UNPAGED else PAGING_PARAMETERS
    problems = ("not-found", "conflict")
    deletion = f"{resource.deletion.capitalize()} the {noun}."
    return {
        EntryList: {
            "get": describe_method("list", f"List all {resource.name}.", shapes.page, "invalid", parameters=paging),
            "post": describe_method(
                "create", f"Create the {noun}.", shapes.created, "conflict", status=201, request=shapes.new
            ),
        },
        EntryDetail: {
            "get": describe_method("read", f"Get the {noun}.", shapes.stored, "not-found"),
            "patch": describe_method("change", f"Change the {noun}.", shapes.stored, *problems, request=shapes.change),
            "delete": describe_method("delete", deletion, None, "not-found", "conflict", status=204),
        },
        TokenRotation: {
            "post": describe_method(
                "rotate", f"Replace the {noun} by a new one.", shapes.created, *problems, status=201, request=Rotation
            )
        },
    }
