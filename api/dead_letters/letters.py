"""Dead letters and redrives, for scripts, with the same functions as the console. Consumers report processed messages
here.
"""

from collections.abc import Callable, Mapping
from dataclasses import asdict
from typing import Any

from django.http import Http404
from drf_spectacular.utils import OpenApiParameter
from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import bodies, query_params
from api.auth import Service, person
from api.dead_letters import shapes
from api.endpoints import Endpoint, said
from api.openapi_decorators import PLACE_PARAMETERS, described, query
from api.permissions import Services
from registry import permissions
from registry.dead_letters import actions
from registry.dead_letters.redrives import jobs, returns
from registry.dead_letters.redrives.jobs import Progress
from registry.dead_letters.redrives.selector import AGES, Selector, parse_facts
from registry.models import DeadLetter, DeadLetterSource, IndexedParty, Integration, Person, RedriveJob, paginate

CHOSEN_BY = ("error_class", "event_type", "ordering_key", "wire_id", "assignee", "q", "age", "since", "until")
FILTERS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(("state", "group", "fact", *CHOSEN_BY, "cursor", "size"), ()),
    "state": tuple(DeadLetter.State.values),
    "age": tuple(AGES),
}
FILTER_PARAMETERS = (
    query("state", "Messages in this state. Default: all.", tuple(DeadLetter.State.values)),
    query("age", "Messages that failed within, or before, this time.", tuple(AGES)),
    query("since", "Messages that failed at or after this time, such as 2026-01-31T14:00:00Z."),
    query("until", "Messages that failed at or before this time."),
    query("assignee", "Messages assigned to this user name; `~me` for yourself, `~nobody` for unassigned ones."),
    query("error_class", "Messages with exactly this error."),
    query("event_type", "Messages with this event type."),
    query("ordering_key", "Messages with this ordering key."),
    query("group", "Messages of this group of causes, by its number."),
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
    query("q", "Messages whose error, id or key contains this text, of at least three characters. Case is ignored."),
    query("wire_id", "The message with this id."),
    *PLACE_PARAMETERS,
)
REFUSALS = ("malformed", "not-found", "conflict", "too-large", "unsupported-type", "invalid")
ACTS: dict[str, Callable[[RedriveJob, Person, str], object]] = {
    "start": lambda job, by, reason: jobs.start(job, by=by),
    "approve": lambda job, by, reason: jobs.approve(job, by=by, note=reason),
    "pause": lambda job, by, reason: jobs.pause(job, reason=reason, by=by),
    "resume": lambda job, by, reason: jobs.resume(job, by=by, note=reason),
    "cancel": lambda job, by, reason: jobs.cancel(job, reason=reason, by=by),
}


class SourceList(Endpoint):
    """Sources of dead letters."""

    @described(
        shapes.SourcePage,
        "invalid",
        parameters=PLACE_PARAMETERS,
        operation_id="list_dead_letter_sources",
        tags=["dead letters"],
    )
    def get(self, request: Request) -> Response:
        """List sources with the number of messages at the last check."""
        wanted = query_params.of(request, {"cursor": (), "size": ()})
        found = DeadLetterSource.objects.select_related("integration", "broker__environment")
        size = query_params.size(wanted["size"], default=50, limit=200)
        page = paginate(found, order="id", cursor=wanted["cursor"], size=size)
        return said(
            shapes.SourcePage(
                items=[source_shape(each) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


class LetterList(Endpoint):
    """Dead letters of a source."""

    @described(
        shapes.LetterPage,
        "not-found",
        "invalid",
        parameters=FILTER_PARAMETERS,
        operation_id="list_dead_letters",
        tags=["dead letters"],
    )
    def get(self, request: Request, key: int) -> Response:
        """List the dead letters of a source, the latest failure first, without bodies and headers."""
        by, owner, wanted = person(request), source(key), query_params.of(request, FILTERS)
        if not permissions.may_read_messages(by, key):
            raise Http404
        size = query_params.size(wanted["size"], default=50, limit=200)
        selector = chosen(request, wanted, owner, by)
        page = selector.page(owner, state=wanted["state"], cursor=wanted["cursor"], size=size)
        return said(
            shapes.LetterPage(
                items=[shapes.Letter(**letter_fields(each)) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


class OneLetter(Endpoint):
    """A dead letter."""

    @described(shapes.WholeLetter, "not-found", operation_id="get_dead_letter", tags=["dead letters"])
    def get(self, request: Request, key: int) -> Response:
        """Get a dead letter with its body and headers as text. Masked values stay masked."""
        readable = DeadLetter.objects.filter(source__in=permissions.select_readable_sources(person(request)))
        letter = readable.select_related("source", "assignee").filter(pk=key).first()
        if letter is None:
            raise Http404
        shown = actions.get_masked_content(letter, by=person(request))
        payload = shapes.LetterPayload(
            form=shown.form,
            body=shown.body,
            cut=shown.is_cut,
            headers=[
                shapes.LetterHeader(name=each.name, value=each.value, hidden=each.is_hidden) for each in shown.headers
            ],
        )
        return said(shapes.WholeLetter(**letter_fields(letter), payload=payload))


class RedriveList(Endpoint):
    """Redrives of a source."""

    @described(
        shapes.Redrives,
        "not-found",
        "invalid",
        parameters=PLACE_PARAMETERS,
        operation_id="list_redrives",
        tags=["dead letters"],
    )
    def get(self, request: Request, key: int) -> Response:
        """List the redrives of a source with their current progress, newest first."""
        owner, wanted = source(key), query_params.of(request, {"cursor": (), "size": ()})
        found = RedriveJob.objects.filter(source=owner).select_related("requested_by", "approved_by")
        size = query_params.size(wanted["size"], default=20, limit=100)
        page = paginate(found, order="-requested_at", cursor=wanted["cursor"], size=size)
        told = jobs.load_progress(page.rows)
        return said(
            shapes.Redrives(
                items=[redrive_shape(each, told[each.pk]) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )

    @described(
        shapes.Redrive,
        *REFUSALS,
        status=201,
        request=shapes.NewRedrive,
        operation_id="draft_redrive",
        tags=["dead letters"],
    )
    def post(self, request: Request, key: int) -> Response:
        """Create a redrive. `plan` says what it will do. Nothing is sent until you start it. On-call engineers only."""
        by, owner = person(request), source(key)
        permissions.require_redriver(by)
        asks = bodies.shaped(request, shapes.NewRedrive)
        told = asks.model_dump(
            mode="json",
            include={"letters", "group", "facts", *CHOSEN_BY},
            exclude_none=True,
            exclude_defaults=True,
        )
        made = jobs.create_draft(
            owner,
            Selector.read(told, by=by).require_searchable(owner),
            reason=asks.reason,
            idempotency_key=asks.idempotency_key,
            rate_per_minute=asks.rate_per_minute,
            override_reason=asks.override_reason,
            by=by,
        )
        return said(redrive_shape(made), status=201)


class OneRedrive(Endpoint):
    """A redrive."""

    @described(shapes.Redrive, "not-found", operation_id="get_redrive", tags=["dead letters"])
    def get(self, request: Request, key: int) -> Response:
        """Get a redrive with its current progress."""
        return said(redrive_shape(redrive(key)))

    @described(
        shapes.Redrive, *REFUSALS, request=shapes.RedriveAct, operation_id="act_on_redrive", tags=["dead letters"]
    )
    def post(self, request: Request, key: int) -> Response:
        """Start, approve, pause, resume or cancel a redrive."""
        by, job = person(request), redrive(key)
        permissions.require_redrive_canceller(by, job)
        asks = bodies.shaped(request, shapes.RedriveAct)
        ACTS[asks.act](job, by, asks.reason)
        return said(redrive_shape(redrive(key)))


class ResolvedReports(APIView):
    """Reports of processed messages."""

    permission_classes: list[type[BasePermission]] = [Services]
    metadata_class = None

    @described(
        shapes.ResolvedTaken,
        *REFUSALS,
        request=shapes.Resolved,
        operation_id="report_resolved",
        tags=["dead letters"],
    )
    def post(self, request: Request) -> Response:
        """Report redriven messages as processed. Without a report, they count as processed after a while.

        Needs a service token of a system that is named in the approved design. Only messages of the token's environment
        count.
        """
        told, by = bodies.shaped(request, shapes.Resolved), request.user
        assert isinstance(by, Service)
        assert by.token.system is not None
        owner = Integration.objects.filter(slug=told.integration.replace("\x00", "")).first()
        parties = IndexedParty.objects.filter(system_slug=by.token.system.slug)
        if owner is None or not parties.filter(revision=owner.in_force_id).exists():
            raise Http404
        done = returns.resolve(owner, told.attempts, environment=by.token.environment)
        return said(shapes.ResolvedTaken(resolved=done))


def source(key: int) -> DeadLetterSource:
    """Return the source with this ID, or raise Http404."""
    if (held := DeadLetterSource.objects.with_related().filter(pk=key).first()) is None:
        raise Http404
    return held


def chosen(request: Request, wanted: Mapping[str, str], owner: DeadLetterSource, by: Person) -> Selector:
    """Return the selector for the messages that a query asks for, without their state. Raise Invalid for bad values."""
    told: dict[str, Any] = {name: wanted[name] for name in CHOSEN_BY}
    group = wanted["group"]
    told["group"] = int(group) if group.isascii() and group.isdigit() and len(group) < 20 else group
    told["facts"] = parse_facts(request.query_params.getlist("fact"), owner)
    return Selector.read(told, by=by).require_searchable(owner)


def redrive(key: int) -> RedriveJob:
    """Return the redrive with this ID, or raise Http404."""
    found = RedriveJob.objects.select_related("requested_by", "approved_by", "source__integration")
    if (held := found.filter(pk=key).first()) is None:
        raise Http404
    return held


def source_shape(held: DeadLetterSource) -> shapes.DeadLetterSource:
    return shapes.DeadLetterSource(
        id=held.pk,
        integration=held.integration.slug,
        environment=held.broker.environment.slug,
        broker=held.broker.slug,
        topic=held.topic,
        place=held.place,
        mode=held.mode,
        depth=held.depth,
        oldest_at=held.oldest_at,
        looked_at=held.looked_at,
        trouble=held.trouble,
    )


def letter_fields(letter: DeadLetter) -> dict[str, object]:
    rows = {"parent", "assignee"}
    named = (set(shapes.Letter.model_fields) - rows) & {each.name for each in DeadLetter._meta.get_fields()}
    told = {name: getattr(letter, name) for name in named}
    return told | {"parent": letter.parent_id, "assignee": letter.assignee.username if letter.assignee else None}


def redrive_shape(job: RedriveJob, progress: Progress | None = None) -> shapes.Redrive:
    return shapes.Redrive(
        id=job.pk,
        source=job.source_id,
        state=job.state,
        wave=job.wave,
        reason=job.reason,
        rate_per_minute=job.rate_per_minute,
        needs_second=job.second_because,
        requested_by=job.requested_by.username,
        approved_by=job.approved_by.username if job.approved_by else None,
        paused_because=job.paused_because,
        plan=job.plan,
        progress=shapes.RedriveProgress(**asdict(progress or jobs.get_progress(job))),
    )
