"""Dead letters and redrives, for scripts, with the same functions as the console. Consumers report processed messages
here.
"""

from collections.abc import Callable, Mapping
from dataclasses import asdict
from functools import partial
from typing import Any

from django.http import Http404
from django.shortcuts import get_object_or_404
from drf_spectacular.utils import OpenApiParameter
from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import ServiceCaller, get_person
from api.dead_letters import shapes
from api.endpoints import Endpoint, build_json_response
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.permissions import IsService
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import content_search, contents
from registry.dead_letters.redrives import jobs, returns, targets, waves
from registry.dead_letters.redrives.holds import Hold
from registry.dead_letters.redrives.jobs import Progress
from registry.dead_letters.redrives.selector import AGES, Selector, parse_facts
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    IndexedParty,
    Integration,
    Person,
    RedriveJob,
    paginate,
)

SELECTOR_FIELDS = (
    *("error_class", "event_type", "origin", "consumer", "ordering_key", "wire_id", "assignee"),
    *("q", "body", "age", "since", "until"),
)
# The allowed values of each query parameter. () allows any.
FILTERS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(("state", "group", "fact", *SELECTOR_FIELDS, "cursor", "size"), ()),
    "state": tuple(DeadLetter.State.values),
    "age": tuple(AGES),
}
FILTER_PARAMETERS = (
    query_parameter("state", "Messages in this state. Default: all.", tuple(DeadLetter.State.values)),
    query_parameter("age", "Messages that failed within, or before, this time.", tuple(AGES)),
    query_parameter("since", "Messages that failed at or after this time, such as 2026-01-31T14:00:00Z."),
    query_parameter("until", "Messages that failed at or before this time."),
    query_parameter(
        "assignee", "Messages assigned to this user name; `~me` for yourself, `~nobody` for unassigned ones."
    ),
    query_parameter("error_class", "Messages with exactly this error."),
    query_parameter("event_type", "Messages with this event type."),
    query_parameter("origin", "Messages that failed in this topic or queue, according to their headers."),
    query_parameter("consumer", "Messages on which this consumer group, endpoint or handler failed."),
    query_parameter("ordering_key", "Messages with this ordering key."),
    query_parameter("group", "Messages of this group of causes, by its number."),
    OpenApiParameter(
        "fact",
        str,
        OpenApiParameter.QUERY,
        many=True,
        description=(
            "Messages with this value of a field or header, as `name=value`, such as `tenant=nl`. Repeat it for"
            " more of them. The source's owner chooses the searchable names. Hidden values are not searchable."
        ),
    ),
    query_parameter(
        "q", "Messages whose error, ID or key contains this text, of at least three characters. Case is ignored."
    ),
    query_parameter(
        "body",
        "Messages whose body, headers, stack, ID or key contain this text, or that have this `field=value`. Case is"
        " ignored, and hidden values never match. While `search.state` is `running`, repeat the request.",
    ),
    query_parameter("wire_id", "The message with this ID."),
    *PAGING_PARAMETERS,
)
PROBLEMS = ("malformed", "not-found", "conflict", "too-large", "unsupported-type", "invalid")
ACTIONS: dict[str, Callable[[RedriveJob, Person, str], object]] = {
    "start": lambda job, by, reason: jobs.start(job, by=by),
    "approve": lambda job, by, reason: jobs.approve(job, by=by, note=reason),
    "pause": lambda job, by, reason: jobs.pause(job, reason=reason, by=by),
    "resume": lambda job, by, reason: jobs.resume(job, by=by, note=reason),
    "skip_wait": lambda job, by, reason: waves.skip_wait(job, reason=reason, by=by),
    "cancel": lambda job, by, reason: jobs.cancel(job, reason=reason, by=by),
}


describe_letters = partial(describe, tags=["dead letters"])


class SourceList(Endpoint):
    @describe_letters(
        shapes.SourcePage, "invalid", parameters=PAGING_PARAMETERS, operation_id="list_dead_letter_sources"
    )
    def get(self, request: Request) -> shapes.SourcePage:
        """List sources with the number of messages at the last check."""
        cursor, size = query_params.pop_paging(query_params.parse(request, query_params.PAGING))
        queryset = DeadLetterSource.objects.select_related("integration", "team", "broker__environment")
        page = paginate(queryset, order="id", cursor=cursor, size=size)
        return shapes.SourcePage(**query_params.serialize_page(request, page, serialize_source))


class LetterList(Endpoint):
    @describe_letters(
        shapes.LetterPage, "not-found", "invalid", parameters=FILTER_PARAMETERS, operation_id="list_dead_letters"
    )
    def get(self, request: Request, key: int) -> shapes.LetterPage:
        """List the dead letters of a source, the latest failure first, without bodies and headers."""
        by = get_person(request)
        source = get_source(key)
        params = query_params.parse(request, FILTERS)
        if not permissions.may_read_messages(by, key):
            raise Http404
        cursor, size = query_params.pop_paging(params)
        selector = build_selector(request, params, source, by)
        search = selector.find_search(source)
        page = selector.load_page(source, search=search, state=params["state"], cursor=cursor, size=size)
        refreshing.refresh_for_answer(source, page.rows)
        return shapes.LetterPage(
            **query_params.serialize_page(request, page, get_letter_fields),
            search=shapes.LetterSearch.from_attributes(search) if search else None,
            not_indexed=selector.count_unindexed(source),
        )


class SearchControl(Endpoint):
    """Searches in the content of dead letters."""

    @describe_letters(
        shapes.LetterSearch, *PROBLEMS, request=shapes.SearchAct, operation_id="act_on_dead_letter_search"
    )
    def post(self, request: Request, key: int) -> shapes.LetterSearch:
        """Stop or continue the search that listing dead letters with `body` has started."""
        by = get_person(request)
        source = get_source(key)
        if not permissions.may_read_messages(by, key):
            raise Http404
        action = bodies.parse_body(request, shapes.SearchAct)
        search = Selector.read({"body": action.body}).find_search(source)
        if search is None:
            raise Http404
        content_search.set_running(search, action.act == "continue", by=by)
        search.refresh_from_db()
        return shapes.LetterSearch.from_attributes(search)


class LetterDetail(Endpoint):
    @describe_letters(shapes.WholeLetter, "not-found", operation_id="get_dead_letter")
    def get(self, request: Request, key: int) -> shapes.WholeLetter:
        """Get a dead letter with its body and headers as text. Masked values stay masked."""
        readable = permissions.select_readable_letters(get_person(request))
        letter = get_object_or_404(readable.select_related("source", "assignee"), pk=key)
        refreshing.refresh_for_answer(letter.source, [letter])
        content = contents.get_stored_content(letter, by=get_person(request))
        payload = shapes.LetterPayload(
            form=content.form,
            body=content.body,
            cut=content.is_cut,
            decoded_from=content.encodings,
            decoding_problem=content.problem,
            key=content.key,
            headers=[
                shapes.LetterHeader(name=header.name, value=header.value, hidden=header.is_hidden)
                for header in content.headers
            ],
        )
        return shapes.WholeLetter(**get_letter_fields(letter), payload=payload)


class RedriveList(Endpoint):
    @describe_letters(
        shapes.Redrives, "not-found", "invalid", parameters=PAGING_PARAMETERS, operation_id="list_redrives"
    )
    def get(self, request: Request, key: int) -> shapes.Redrives:
        """List the redrives of a source with their current progress, newest first."""
        source = get_source(key)
        params = query_params.parse(request, query_params.PAGING)
        queryset = RedriveJob.objects.filter(source=source).select_related("requested_by", "approved_by")
        cursor, size = query_params.pop_paging(params, default=20, limit=100)
        page = paginate(queryset, order="-requested_at", cursor=cursor, size=size)
        progress_by_job = jobs.load_progress(page.rows)
        may_read = permissions.may_read_messages(get_person(request), source.pk)
        letter_reasons.hide_in_redrives(page.rows, get_person(request))
        fields = query_params.serialize_page(
            request, page, lambda job: serialize_redrive(job, progress_by_job[job.pk], may_read=may_read)
        )
        return shapes.Redrives(**fields)

    @describe_letters(shapes.Redrive, *PROBLEMS, status=201, request=shapes.NewRedrive, operation_id="draft_redrive")
    def post(self, request: Request, key: int) -> Response:
        """Create a redrive. `plan` says what it will do. Nothing is sent until you start it. On-call engineers only."""
        by = get_person(request)
        source = get_source(key)
        permissions.require_redriver(by)
        body = bodies.parse_body(request, shapes.NewRedrive)
        criteria = body.model_dump(
            mode="json",
            include={"letters", "group", "facts", "limit", *SELECTOR_FIELDS},
            exclude_none=True,
            exclude_defaults=True,
        )
        job = jobs.create_draft(
            source,
            Selector.read(criteria, by=by).require_searchable(source),
            reason=body.reason,
            idempotency_key=body.idempotency_key,
            rate_per_minute=body.rate_per_minute,
            override_reason=body.override_reason,
            destination=body.destination,
            further_destinations=body.further_destinations,
            choices=None if body.unknown_origin_to is None else {targets.ANY: body.unknown_origin_to},
            asks_broker=True,
            included={Hold(name) for name in body.include},
            accepts_lost_failures=body.accepts_lost_failures,
            needs_evidence=body.needs_evidence,
            by=by,
        )
        return build_json_response(_serialize_for(job, by), status=201)


class RedriveDetail(Endpoint):
    @describe_letters(shapes.Redrive, "not-found", operation_id="get_redrive")
    def get(self, request: Request, key: int) -> shapes.Redrive:
        """Get a redrive with its current progress."""
        job = get_redrive(key)
        return _serialize_for(job, get_person(request))

    @describe_letters(shapes.Redrive, *PROBLEMS, request=shapes.RedriveAct, operation_id="act_on_redrive")
    def post(self, request: Request, key: int) -> shapes.Redrive:
        """Start, approve, pause, resume or cancel a redrive, change its rate, or end its wait for the consumer."""
        by = get_person(request)
        job = get_redrive(key)
        # This is only a first check. Each action checks its own right.
        permissions.require_redrive_canceller(by, job)
        body = bodies.parse_body(request, shapes.RedriveAct)
        if body.act == "change_rate":
            jobs.change_rate(job, body.rate_per_minute or 0, by=by)
        else:
            ACTIONS[body.act](job, by, body.reason)
        return _serialize_for(get_redrive(key), by)


class ResolvedReports(Endpoint):
    """Reports of processed messages."""

    permission_classes: list[type[BasePermission]] = [IsService]

    @describe_letters(shapes.ResolvedTaken, *PROBLEMS, request=shapes.Resolved, operation_id="report_resolved")
    def post(self, request: Request) -> Response:
        """Report redriven messages as processed. Without a report, they only count as taken.

        Needs a service token of a system that is named in the approved design. Only messages of the token's environment
        count.
        """
        report = bodies.parse_body(request, shapes.Resolved)
        by = request.user
        assert isinstance(by, ServiceCaller)
        assert by.token.system is not None
        integration = Integration.objects.filter(slug=report.integration.replace("\x00", "")).first()
        parties = IndexedParty.objects.filter(system_slug=by.token.system.slug)
        if integration is None or not parties.filter(revision=integration.in_force_id).exists():
            raise Http404
        resolved_count = returns.resolve(
            integration, report.attempts, group=report.group or "", environment=by.token.environment
        )
        return build_json_response(shapes.ResolvedTaken(resolved=resolved_count))


def get_source(key: int) -> DeadLetterSource:
    return get_object_or_404(DeadLetterSource.objects.with_related(), pk=key)


def build_selector(request: Request, params: Mapping[str, str], source: DeadLetterSource, by: Person) -> Selector:
    """Return the selector for the messages that a query asks for, without their state. Raise Invalid for bad values."""
    criteria: dict[str, Any] = {name: params[name] for name in SELECTOR_FIELDS}
    group = params["group"]
    criteria["group"] = int(group) if group.isascii() and group.isdigit() and len(group) < 20 else group
    criteria["facts"] = parse_facts(request.query_params.getlist("fact"), source)
    return Selector.read(criteria, by=by).require_searchable(source)


def get_redrive(key: int) -> RedriveJob:
    queryset = RedriveJob.objects.select_related("requested_by", "approved_by", "source__integration")
    return get_object_or_404(queryset, pk=key)


def serialize_source(source: DeadLetterSource) -> shapes.DeadLetterSource:
    return shapes.DeadLetterSource.from_attributes(
        source,
        id=source.pk,
        integration=source.integration.slug if source.integration else "",
        team=source.team.slug if source.team else "",
        environment=source.broker.environment.slug,
        broker=source.broker.slug,
    )


def get_letter_fields(letter: DeadLetter) -> dict[str, object]:
    fields = {name: getattr(letter, name) for name in shapes.Letter.model_fields if name not in ("parent", "assignee")}
    return fields | {"parent": letter.parent_id, "assignee": letter.assignee.username if letter.assignee else None}


def _serialize_for(job: RedriveJob, by: Person) -> shapes.Redrive:
    letter_reasons.hide_in_redrives([job], by)
    return serialize_redrive(job, may_read=permissions.may_read_messages(by, job.source_id))


def serialize_redrive(job: RedriveJob, progress: Progress | None = None, *, may_read: bool) -> shapes.Redrive:
    counts = asdict(progress or jobs.load_progress([job])[job.pk])
    # Scripts take `sent == total` for a success, and wait until the results add up to the total.
    counts["total"] += job.skipped_envelopes
    counts["refused"] += job.skipped_envelopes
    return shapes.Redrive.from_attributes(
        job,
        id=job.pk,
        source=job.source_id,
        needs_second=job.second_because,
        requested_by=job.requested_by.username,
        approved_by=job.approved_by.username if job.approved_by else None,
        plan=job.plan if may_read else _keep_public_fields(job.plan),
        progress=shapes.RedriveProgress(**counts),
    )


def _keep_public_fields(plan: dict[str, Any]) -> dict[str, Any]:
    """Other fields of a plan quote messages, such as their keys and origins."""
    public_names = ("broker", "topic", "groups", "warnings", "passed_checks")
    return {name: value for name, value in plan.items() if name in public_names or isinstance(value, int | None)}
