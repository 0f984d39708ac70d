"""Integrations and their versions: read, save, check, compare and submit."""

from dataclasses import asdict
from typing import TypeVar

from django.db.models import QuerySet
from django.http import Http404, HttpResponse
from django.http.response import HttpResponseBase
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, etags, query_params, shapes
from api.auth import person
from api.authoring import shapes as record_shapes
from api.endpoints import Endpoint, integration, named, revision, said, url
from api.openapi_decorators import ETAG, IF_MATCH, IF_NONE_MATCH, PLACE_HELP, described, query
from api.problems import Refused
from api.query_params import Choices
from registry import permissions, scoping
from registry.diff import assess, breaks, compare
from registry.models import NOBODY, Integration, Review, Revision, Version, find_version, paginate
from registry.record import DesignRecord
from registry.record.upgrades import upgrade
from registry.services.authoring import integrations, revisions, verdicts
from registry.services.review import submitting

ORDERS = {
    "name": "name",
    "criticality": "criticality_rank",
    "findings": "findings_rank",
    "created": "created_at",
    "updated": "updated_at",
}
FILTERS: Choices = {
    "q": (),
    "state": tuple(Integration.State.values),
    "revision_state": tuple(Revision.State.values),
    "type": ("synchronous", "asynchronous", "bidirectional", "file_based"),
    "criticality": ("critical", "high", "medium", "low"),
    "findings": ("error", "warning", "none"),
    "finding": (),
    "tag": (),
    "owner": (),
    "team": (),
    "system": (),
    "role": ("consumer", "provider"),
    "order": tuple(f"{sign}{name}" for name in ORDERS for sign in ("", "-")),
    "cursor": (),
    "size": (),
}
FILTER_HELP = {
    "q": "Words that must all occur in the name, purpose, systems, contracts, events or topics.",
    "state": "The integration's state.",
    "revision_state": "The state of its latest version.",
    "type": "The type of its latest version.",
    "criticality": "The criticality of its latest version.",
    "findings": "The most severe rule finding, or `none` for neither errors nor warnings.",
    "finding": "The code of a rule with a finding.",
    "tag": "One of its tags.",
    "owner": f"The username of its owner; `{NOBODY}` for those without one.",
    "team": "The slug of a team that is a party.",
    "system": "The slug of a system that is a party.",
    "role": "The role of `team` and `system`. Default: any",
    "order": "The sort order; a minus reverses it. Default: `name`",
    **PLACE_HELP,
}
FILTER_PARAMETERS = tuple(query(name, FILTER_HELP[name], FILTERS[name]) for name in FILTERS)
DOCUMENT_TYPES = ("application/json", "application/yaml")


class IntegrationList(Endpoint):
    """Integrations."""

    @described(record_shapes.IntegrationPage, "invalid", parameters=FILTER_PARAMETERS, operation_id="list_integrations")
    def get(self, request: Request) -> Response:
        """List integrations, with the same filters and sort orders as the console."""
        wanted = query_params.of(request, FILTERS)
        cursor, size = wanted.pop("cursor"), query_params.size(wanted.pop("size"), default=50, limit=200)
        order = wanted.pop("order") or "name"
        field = ("-" if order.startswith("-") else "") + ORDERS[order.removeprefix("-")]
        found = Integration.objects.listing(search=wanted.pop("q"), **wanted).with_tags()
        page = paginate(found, order=field, cursor=cursor, size=size)
        return said(
            record_shapes.IntegrationPage(
                items=[integration_shape(each) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )

    @described(
        record_shapes.Integration,
        "malformed",
        "too-large",
        "unsupported-type",
        "invalid",
        status=201,
        request=record_shapes.NewIntegration,
        operation_id="create_integration",
    )
    def post(self, request: Request) -> Response:
        """Create an integration with the draft 0.1."""
        by = person(request)
        permissions.require_creator(by)
        asks = bodies.shaped(request, record_shapes.NewIntegration)
        made = integrations.create(name=asks.name, slug=asks.slug, project=asks.project, document=asks.document, by=by)
        shape = integration_shape(integration(made.slug))
        return said(shape, status=201, headers={"Location": shape.url})


class OneIntegration(Endpoint):
    """An integration."""

    @described(record_shapes.Integration, "not-found", operation_id="get_integration")
    def get(self, request: Request, slug: str) -> Response:
        """Get an integration with its latest version and the version in force."""
        return said(integration_shape(integration(slug)))


class RevisionList(Endpoint):
    """Versions of an integration."""

    @described(record_shapes.Revisions, "not-found", operation_id="list_revisions")
    def get(self, request: Request, slug: str) -> Response:
        """List the versions of an integration, newest first, without their documents."""
        owner = integration(slug)
        found = in_brief(owner.revisions.order_by("-number"))
        return said(record_shapes.Revisions(items=[revision_shape(slug, each) for each in found]))

    @described(record_shapes.Revision, "not-found", "conflict", status=201, operation_id="start_draft")
    def post(self, request: Request, slug: str) -> Response:
        """Create a draft as a copy of the version in force. The request has no body."""
        draft = revisions.start_draft(integration(slug), by=person(request))
        shape = revision_shape(slug, draft)
        return said(shape, status=201, headers={"Location": shape.url, "ETag": draft.etag})


class OneRevision(Endpoint):
    """The document of a version."""

    renderer_classes = [bodies.VisibleJson, bodies.YamlRenderer]

    @described(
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
        found = revision(slug, version)
        headers = document_headers(request, slug, found)
        if etags.unchanged(request.headers.get("If-None-Match"), headers["ETag"]):
            return HttpResponse(status=304, headers=headers)
        return Response(upgrade(found.document, stored_format=found.format), headers=headers)

    @described(
        DesignRecord,
        "malformed",
        "not-found",
        "not-acceptable",
        "conflict",
        "stale",
        "too-large",
        "unsupported-type",
        "invalid",
        "if-match-needed",
        request=dict.fromkeys(DOCUMENT_TYPES, DesignRecord),
        parameters=(IF_MATCH, ETAG),
        media_types=DOCUMENT_TYPES,
        operation_id="save_document",
    )
    def put(self, request: Request, slug: str, version: str) -> Response:
        """Replace the document of a draft. Returns the saved document, without empty fields."""
        by = person(request)
        found = revision(slug, version)
        permissions.require_writer(by, found.integration)
        seen = if_match(request, found)
        saved = revisions.save(found, bodies.data(request, bodies.JSON_OR_YAML), by=by, if_match=seen)
        return Response(saved.document, headers=document_headers(request, slug, saved))


class RevisionFindings(Endpoint):
    """Findings of a version."""

    @described(record_shapes.Findings, "not-found", operation_id="list_findings")
    def get(self, request: Request, slug: str, version: str) -> Response:
        """List the findings of a version: errors, warnings and suggestions, with how to fix them."""
        found = revision(slug, version)
        items = [
            record_shapes.Finding(
                key=each.key,
                code=each.code,
                severity=each.severity.value,
                path=each.path,
                message=each.message,
                fix=each.fix,
                others=[record_shapes.Elsewhere.model_validate(asdict(other)) for other in each.others],
            )
            for each in revisions.list_findings(found)
        ]
        return said(record_shapes.Findings(version=found.version, etag=found.etag, items=items))


class RevisionSubmit(Endpoint):
    """Submit a draft for review."""

    @described(
        record_shapes.Review,
        "malformed",
        "not-found",
        "conflict",
        "stale",
        "too-large",
        "unsupported-type",
        "invalid",
        "if-match-needed",
        status=201,
        request=record_shapes.Submission,
        parameters=(IF_MATCH,),
        operation_id="submit_revision",
    )
    def post(self, request: Request, slug: str, version: str) -> Response:
        """Submit a draft for review by the five roles.

        Errors prevent it, and each warning needs a justification. Signing is only possible in the console, because it
        requires the signer's password.
        """
        by = person(request)
        found = revision(slug, version)
        permissions.require_writer(by, found.integration)
        seen = if_match(request, found)
        asks = bodies.shaped(request, record_shapes.Submission)
        review = submitting.submit(
            found, by=by, if_match=seen, change_note=asks.change_note, justifications=asks.justifications
        )
        return said(review_shape(review), status=201, headers={"Location": f"{url(slug)}/reviews"})


class RevisionRestore(Endpoint):
    """Restore an older version."""

    @described(
        record_shapes.Revision,
        "malformed",
        "not-found",
        "conflict",
        "stale",
        "too-large",
        "unsupported-type",
        "invalid",
        "if-match-needed",
        request=record_shapes.Restoration,
        parameters=(IF_MATCH, ETAG),
        operation_id="restore_version",
    )
    def post(self, request: Request, slug: str, version: str) -> Response:
        """Copy an older version, or some of its sections, into the draft. Creates a draft if there is none.

        If there is a draft, send its ETag as If-Match. The copied sections replace those of the draft.
        """
        by, owner = person(request), integration(slug)
        source = find_version(owner, version)
        if source is None:
            raise Http404
        permissions.require_writer(by, owner)
        opened = owner.current if owner.current and owner.current.may_change else None
        seen = if_match(request, opened) if opened else ""
        asks = bodies.shaped(request, record_shapes.Restoration)
        draft = revisions.restore(owner, source, by=by, sections=asks.sections, if_match=seen)
        shape = revision_shape(slug, draft)
        return said(shape, headers={"Content-Location": shape.url, "ETag": draft.etag})


class Diff(Endpoint):
    """Compare two versions."""

    @described(
        record_shapes.Difference,
        "not-found",
        "invalid",
        parameters=(
            query("from", "The older version. Default: the one in force, or an empty record if there is none"),
            query("to", "The newer version. Default: the newest"),
        ),
        operation_id="compare_versions",
    )
    def get(self, request: Request, slug: str) -> Response:
        """Compare two versions field by field, and describe the impact in words and numbers.

        A version is a saved version, or one that was submitted under its own number and edited afterwards.
        """
        wanted = query_params.of(request, {"from": (), "to": ()})
        owner = integration(slug)
        if owner.current is None:
            raise Http404
        old = named(owner, wanted["from"]) if wanted["from"] else find_version(owner, "in-force")
        new = named(owner, wanted["to"] or owner.current.version)
        return said(difference_shape(old, new.record, new.number, verdicts.judge(old, new)))


class ReviewList(Endpoint):
    """Reviews of an integration."""

    @described(record_shapes.Reviews, "not-found", operation_id="list_reviews")
    def get(self, request: Request, slug: str) -> Response:
        """List all review rounds with their signatures, newest first."""
        found = integration(slug).reviews.select_related("submitted_by", "ended_by").prefetch_related("sign_offs")
        return said(
            record_shapes.Reviews(items=[review_shape(each) for each in found.order_by("-submitted_at", "-id")])
        )


def if_match(request: Request, found: Revision) -> str:
    """Return the ETag from If-Match. The service compares it with the current one while it holds the lock."""
    given = request.headers.get("If-Match", "").strip()
    if not given or given == "*":
        raise Refused("if-match-needed", "If-Match must contain the ETag of the version you changed.")
    as_yaml = etags.strongly_matching(given, yaml_etag(found))
    return found.etag if as_yaml == yaml_etag(found) else etags.strongly_matching(given, found.etag)


def yaml_etag(found: Revision) -> str:
    """Return the ETag of the YAML representation. Strong ETags must differ between representations."""
    return f'{found.etag[:-1]}-yaml"'


def document_headers(request: Request, slug: str, found: Revision) -> dict[str, str]:
    as_yaml = request.accepted_renderer.format == "yaml"
    return {
        "ETag": yaml_etag(found) if as_yaml else found.etag,
        "Cache-Control": "private, no-cache",
        "Content-Location": f"{url(slug)}/revisions/{found.version}",
        "Link": '</api/schemas/design-record.json>; rel="describedby"',
    }


Rows = TypeVar("Rows", bound=Revision)


def in_brief(found: QuerySet[Rows]) -> QuerySet[Rows]:
    """Defer the documents, which lists don't show."""
    return found.select_related("created_by", "based_on").defer("document", "based_on__document")


def integration_shape(row: Integration) -> record_shapes.Integration:
    return record_shapes.Integration(
        slug=row.slug,
        name=row.name,
        project=row.project,
        state=Integration.State(row.state).value,
        type=row.type,
        criticality=row.criticality,
        purpose=row.purpose,
        owner=row.owner.username if row.owner else None,
        tags=row.tag_slugs,
        errors=row.errors,
        warnings=row.warnings,
        newest=brief_shape(row.slug, row.current),
        in_force=brief_shape(row.slug, row.in_force),
        created_at=row.created_at,
        updated_at=row.updated_at,
        url=url(row.slug),
    )


def brief_shape(slug: str, row: Revision | None) -> shapes.VersionInBrief | None:
    if row is None:
        return None
    return shapes.VersionInBrief(
        version=row.version, state=Revision.State(row.state).value, url=f"{url(slug)}/revisions/{row.version}"
    )


def revision_shape(slug: str, row: Revision) -> record_shapes.Revision:
    return record_shapes.Revision(
        version=row.version,
        number=row.number,
        state=Revision.State(row.state).value,
        etag=row.etag,
        content_hash=row.content_hash,
        section_hashes=row.section_hashes,
        change_note=row.change_note,
        based_on=row.based_on.version if row.based_on else None,
        created_by=row.created_by.username,
        created_at=row.created_at,
        updated_at=row.updated_at,
        approved_at=row.approved_at,
        url=f"{url(slug)}/revisions/{row.version}",
    )


def difference_shape(
    old: Version | None, after: DesignRecord, number: str, verdict: verdicts.Verdict
) -> record_shapes.Difference:
    before = old.record if old else None
    changes = compare(before, after)
    told = [
        {name: getattr(each, name) for name in record_shapes.FieldChange.model_fields if name != "breaking"}
        | {"breaking": old is not None and breaks(each)}
        for each in changes
    ]
    weighed = [
        {name: getattr(each, name) for name in record_shapes.Consequence.model_fields if name != "sentence"}
        | {"sentence": str(each)}
        for each in assess(before, after, changes)
    ]
    return record_shapes.Difference.model_validate(
        {
            "from": old and old.number,
            "to": number,
            "breaking": verdict.name != "harmless",
            "verdict": verdict.name,
            "not_compared": verdict.not_compared,
            "consequences": weighed,
            "changes": told,
        }
    )


def review_shape(row: Review) -> record_shapes.Review:
    return record_shapes.Review.model_validate(
        {
            "version": row.version,
            "round": row.round,
            "state": row.state,
            "content_hash": row.content_hash,
            "change_note": row.change_note,
            "findings": scoping.redact_stored(row.findings),
            "justifications": row.justifications,
            "submitted_by": row.submitted_by.username,
            "submitted_at": row.submitted_at,
            "due_at": row.due_at,
            "ended_at": row.ended_at,
            "ended_by": row.ended_by and row.ended_by.username,
            "outcome_note": row.outcome_note,
            "sign_offs": [
                {name: getattr(each, name) for name in record_shapes.Signature.model_fields}
                for each in row.sign_offs.all()
            ],
        }
    )
