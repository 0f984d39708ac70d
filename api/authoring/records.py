"""Integrations and their versions: read, save, check, compare and submit."""

from dataclasses import asdict

from django.db import transaction
from django.http import Http404, HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, etags, pins, query_params
from api.auth import get_person
from api.authoring import list_filters, record_etags
from api.authoring import shapes as record_shapes
from api.authoring.record_responses import (
    select_for_response,
    serialize_difference,
    serialize_integration,
    serialize_review,
    serialize_revision,
)
from api.endpoints import (
    Endpoint,
    build_integration_url,
    build_json_response,
    get_integration,
    get_revision,
    get_version,
)
from api.openapi_decorators import ETAG, IF_MATCH, IF_NONE_MATCH, describe, query_parameter
from registry.access import permissions
from registry.authoring import corrections, integrations, labels, revisions, value_changes, verdicts
from registry.design.record import DesignRecord
from registry.design.record.upgrades import upgrade
from registry.models import Revision, find_version, paginate
from registry.review import submitting
from registry.support import released_api
from registry.support.errors import Conflict

DOCUMENT_TYPES = ("application/json", "application/yaml")
BASE_URL_CHOICES = ("compare", "ignore")


class IntegrationList(Endpoint):
    @describe(
        record_shapes.IntegrationPage, "invalid", parameters=list_filters.PARAMETERS, operation_id="list_integrations"
    )
    def get(self, request: Request) -> record_shapes.IntegrationPage:
        """List integrations, with the same filters and sort orders as the console.

        All filters have to match. Repeat a filter for any of its values, as in `?team=payments&team=delivery`.
        """
        params = query_params.parse(request, query_params.to_choices(list_filters.PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        order = params.pop("order") or "name"
        field = ("-" if order.startswith("-") else "") + list_filters.ORDERS[order.removeprefix("-")]
        arguments, condition = list_filters.parse(request)
        queryset = select_for_response(**arguments).filter(condition)
        page = paginate(queryset, order=field, cursor=cursor, size=size)
        return record_shapes.IntegrationPage(**query_params.serialize_page(request, page, serialize_integration))

    @describe(
        record_shapes.Integration,
        status=201,
        request=record_shapes.NewIntegration,
        operation_id="create_integration",
    )
    def post(self, request: Request) -> Response:
        """Create an integration with the draft 0.1."""
        by = get_person(request)
        permissions.require_creator(by)
        body = bodies.parse_body(request, record_shapes.NewIntegration)
        created = integrations.create(
            name=body.name, slug=body.slug, project=body.project, document=body.document, by=by
        )
        shape = serialize_integration(select_for_response().get(pk=created.pk))
        return build_json_response(shape, status=201, headers={"Location": shape.url})


class IntegrationDetail(Endpoint):
    @describe(record_shapes.Integration, "not-found", operation_id="get_integration")
    def get(self, request: Request, slug: str) -> record_shapes.Integration:
        """Get an integration with its latest version and the version in force."""
        return serialize_integration(get_object_or_404(select_for_response(), slug=slug))

    @describe(
        record_shapes.Integration,
        "not-found",
        "conflict",
        request=record_shapes.NewName,
        operation_id="rename_integration",
    )
    def patch(self, request: Request, slug: str) -> record_shapes.Integration:
        """Rename an integration, or mark it as running. Its slug, its signatures and its served settings stay."""
        by, integration = get_person(request), get_integration(slug)
        permissions.require_writer(by, integration)
        body = bodies.parse_body(request, record_shapes.NewName)
        with transaction.atomic():
            if body.name is not None:
                corrections.rename(integration, body.name, by=by)
            if body.is_running is not None:
                # `refused` has an entry if the mark couldn't be changed.
                for _, reason in labels.mark_running([integration.pk], is_running=body.is_running, by=by).refused:
                    raise Conflict(f"{integration.name} {reason}.")
        return self.get(request, slug)

    @describe(None, "not-found", "conflict", "stale", status=204, operation_id="delete_integration")
    def delete(self, request: Request, slug: str) -> Response:
        """Delete an integration that was never approved, with its reviews and comments. Its audit log stays.

        With the draft's ETag in `If-Match`, only if nobody has saved since.
        """
        integration = get_integration(slug)
        etag = None
        if integration.current and request.headers.get("If-Match", "*") != "*":
            etag = record_etags.read_if_match(request, integration.current).etag
        corrections.delete(integration, by=get_person(request), if_match=etag)
        return Response(status=204)


class RevisionList(Endpoint):
    @describe(record_shapes.Revisions, "not-found", operation_id="list_revisions")
    def get(self, request: Request, slug: str) -> record_shapes.Revisions:
        """List the versions of an integration, newest first, without their documents."""
        owner = get_integration(slug)
        rows = owner.revisions.select_related("created_by", "based_on").defer("document", "based_on__document")
        return record_shapes.Revisions(items=[serialize_revision(slug, row) for row in rows.order_by("-number")])

    @describe(record_shapes.Revision, "not-found", "conflict", status=201, operation_id="start_draft")
    def post(self, request: Request, slug: str) -> Response:
        """Create a draft as a copy of the version in force. The request has no body.

        Send the answer's ETag with your first change. If there is a draft already, the answer is 409: read that one.
        """
        draft = revisions.start_draft(get_integration(slug), by=get_person(request))
        shape = serialize_revision(slug, draft)
        return build_json_response(shape, status=201, headers={"Location": shape.url, "ETag": draft.etag})


class RevisionDetail(Endpoint):
    """The document of a version."""

    renderer_classes = [bodies.VisibleJson, bodies.YamlRenderer]

    @describe(
        DesignRecord,
        "not-found",
        "not-acceptable",
        parameters=(IF_NONE_MATCH, ETAG),
        media_types=DOCUMENT_TYPES,
        not_modified=True,
        operation_id="get_document",
    )
    def get(self, request: Request, slug: str, version: str) -> HttpResponseBase:
        """Get a design record as JSON or YAML. `draft` is the open version, `in-force` the approved one."""
        target = get_revision(slug, version)
        response = build_document_response(request, target, pins.get_pinned_release(request))
        # The first ETag is that of the record as cut for a pin, and the second that of the whole record.
        for etag in (response["ETag"], _mark_format(request, target.etag)):
            if etags.is_unchanged(request.headers.get("If-None-Match"), etag):
                return HttpResponse(status=304, headers=dict(response.items()))
        return response

    @describe(
        DesignRecord,
        "not-found",
        "not-acceptable",
        "conflict",
        request=dict.fromkeys(DOCUMENT_TYPES, DesignRecord),
        parameters=(IF_MATCH, ETAG),
        media_types=DOCUMENT_TYPES,
        operation_id="save_document",
    )
    def put(self, request: Request, slug: str, version: str) -> Response:
        """Replace the document of a draft. Returns the saved document, without empty fields."""
        by = get_person(request)
        draft = get_revision(slug, version)
        permissions.require_writer(by, draft.integration)
        etag, release = record_etags.read_if_match(request, draft)
        document = bodies.parse_object(request, bodies.JSON_OR_YAML)
        saved = revisions.save(draft, document, by=by, if_match=etag, pinned_release=release, keeps_answers=True)
        return build_document_response(request, saved, release)

    @describe(
        DesignRecord,
        "not-found",
        "not-acceptable",
        "conflict",
        request=record_shapes.DraftValues,
        parameters=(IF_MATCH, ETAG),
        media_types=DOCUMENT_TYPES,
        operation_id="change_document",
    )
    def patch(self, request: Request, slug: str, version: str) -> Response:
        """Change single values of a draft: all of them, or none. Returns the saved document with its new ETag.

        If there is no draft, start one with `POST …/revisions`. Afterwards, `POST …/draft/submit` opens the review.
        The checks are those of replacing the document. A value ends the answer in its place, such as "not known".
        """
        by = get_person(request)
        draft = get_revision(slug, version)
        permissions.require_writer(by, draft.integration)
        etag, release = record_etags.read_if_match(request, draft)
        body = bodies.parse_body(request, record_shapes.DraftValues)
        saved = value_changes.save(draft, body.values, by=by, if_match=etag, pinned_release=release)
        return build_document_response(request, saved, release)

    @describe(None, "not-found", "conflict", "stale", status=204, operation_id="discard_draft")
    def delete(self, request: Request, slug: str, version: str) -> Response:
        """Discard a draft, and go back to the version in force. With `If-Match`, only if nobody has saved since."""
        draft = get_revision(slug, version)
        etag = record_etags.read_if_match(request, draft).etag if "If-Match" in request.headers else ""
        corrections.discard_draft(draft, by=get_person(request), if_match=etag)
        return Response(status=204)


class RevisionFindings(Endpoint):
    @describe(record_shapes.Findings, "not-found", operation_id="list_findings")
    def get(self, request: Request, slug: str, version: str) -> record_shapes.Findings:
        """List the findings of a version: errors, warnings and suggestions, with how to fix them."""
        target = get_revision(slug, version)
        items = [
            record_shapes.Finding.from_attributes(
                finding, severity=finding.severity.value, others=list(map(asdict, finding.others))
            )
            for finding in revisions.list_findings(target)
        ]
        return record_shapes.Findings(version=target.version, etag=target.etag, items=items)


class RevisionSubmit(Endpoint):
    @describe(
        record_shapes.Review,
        "not-found",
        "conflict",
        status=201,
        request=record_shapes.Submission,
        parameters=(IF_MATCH,),
        operation_id="submit_revision",
    )
    def post(self, request: Request, slug: str, version: str) -> Response:
        """Submit a draft for review.

        Errors prevent it, and warnings need a justification, unless you work alone and completeness isn't required.
        A warning that the last review had keeps its justification, unless you send another.
        Signing is only possible in the console, because it requires the signer's password.
        """
        by = get_person(request)
        draft = get_revision(slug, version)
        permissions.require_writer(by, draft.integration)
        etag = record_etags.read_if_match(request, draft).etag
        body = bodies.parse_body(request, record_shapes.Submission)
        review = submitting.submit(
            draft,
            by=by,
            if_match=etag,
            change_note=body.change_note,
            justifications=body.justifications,
            justification=body.justification,
            keeps_justifications=True,
            author_name=body.author,
            dispute=body.dispute,
            same_meaning=body.same_meaning,
            due_on=body.due_on,
            reader_names=body.readers,
        )
        return build_json_response(
            serialize_review(review), status=201, headers={"Location": f"{build_integration_url(slug)}/reviews"}
        )


class RevisionRestore(Endpoint):
    @describe(
        record_shapes.Revision,
        "not-found",
        "conflict",
        request=record_shapes.Restoration,
        parameters=(IF_MATCH, ETAG),
        operation_id="restore_version",
    )
    def post(self, request: Request, slug: str, version: str) -> Response:
        """Copy an older version, or some of its sections, into the draft. Creates a draft if there is none.

        If there is a draft, send its ETag as If-Match. The copied sections replace those of the draft.
        """
        by = get_person(request)
        owner = get_integration(slug)
        source = find_version(owner, version)
        if source is None:
            raise Http404
        permissions.require_writer(by, owner)
        open_draft = owner.current if owner.current and owner.current.may_change else None
        etag = record_etags.read_if_match(request, open_draft).etag if open_draft else ""
        body = bodies.parse_body(request, record_shapes.Restoration)
        draft = revisions.restore(owner, source, by=by, sections=body.sections, if_match=etag)
        shape = serialize_revision(slug, draft)
        return build_json_response(shape, headers={"Content-Location": shape.url, "ETag": draft.etag})


class Diff(Endpoint):
    @describe(
        record_shapes.Difference,
        "not-found",
        "invalid",
        parameters=(
            query_parameter(
                "from", "The older version. Default: the one in force, or an empty record if there is none"
            ),
            query_parameter("to", "The newer version. Default: the newest"),
            query_parameter(
                "base_urls", "Has no effect: a changed base URL is always *not compared*.", BASE_URL_CHOICES
            ),
        ),
        operation_id="compare_versions",
    )
    def get(self, request: Request, slug: str) -> record_shapes.Difference:
        """Compare two versions field by field, and describe the impact in words and numbers.

        A version is a saved version, or one that was submitted under its own number and edited afterwards.
        """
        params = query_params.parse(request, {"from": (), "to": (), "base_urls": BASE_URL_CHOICES})
        owner = get_integration(slug)
        if owner.current is None:
            raise Http404
        old = get_version(owner, params["from"]) if params["from"] else find_version(owner, "in-force")
        new = get_version(owner, params["to"] or owner.current.version)
        verdict = verdicts.judge(old, new)
        return serialize_difference(slug, old, new.record, new.number, verdict)


class ReviewList(Endpoint):
    @describe(record_shapes.Reviews, "not-found", operation_id="list_reviews")
    def get(self, request: Request, slug: str) -> record_shapes.Reviews:
        """List all review rounds with their signatures, newest first."""
        rounds = get_integration(slug).reviews.select_related("submitted_by", "ended_by").prefetch_related("sign_offs")
        return record_shapes.Reviews(
            items=[serialize_review(review) for review in rounds.order_by("-submitted_at", "-id")]
        )


def build_document_response(request: Request, revision: Revision, release: str) -> Response:
    """Return the document with the fields that `release` of the registry had, or with all fields for ""."""
    document = upgrade(revision.document, stored_format=revision.format)
    visible = released_api.cut_record(document, release)
    headers = {
        "ETag": _mark_format(request, revision.etag),
        "Cache-Control": "private, no-cache",
        "Content-Location": f"{build_integration_url(revision.integration.slug)}/revisions/{revision.version}",
        "Link": '</api/schemas/design-record.json>; rel="describedby"',
    }
    if visible != document:
        headers |= {"ETag": _mark_format(request, pins.mark_etag(revision.etag, release)), "Registry-Cut-To": release}
    return Response(visible, headers=headers)


def _mark_format(request: Request, etag: str) -> str:
    return record_etags.mark_as_yaml(etag) if request.accepted_renderer.format == "yaml" else etag
