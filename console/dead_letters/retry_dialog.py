"""The dialog that shows where the selected messages go and who else gets them, and sends them."""

from dataclasses import replace
from http import HTTPStatus
from typing import Any
from uuid import uuid4

from django.contrib import messages
from django.db.models import Max, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render, resolve_url
from django.utils import timezone
from django.utils.http import urlencode
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters import redrive_route, rereading, search_notes, stale_causes, statuses
from console.dead_letters.forms import parse_rate
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.redrive_progress import NO_REASON
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, FlagField, LineField, NumberField, TextField, TextListField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.brokers import BROKERS
from registry.dead_letters import destinations, edits, sources
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import places
from registry.dead_letters.redrives import jobs, proposals, round_trip, skipped_envelopes, targets
from registry.dead_letters.redrives.plan import MAX_LETTERS, Plan, make_plans
from registry.dead_letters.redrives.proposals import Option, Question
from registry.dead_letters.redrives.route import is_few
from registry.dead_letters.redrives.selector import Selector
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, PayloadEdit, Person, RedriveJob
from registry.models.dead_letters.letters import IS_POSSIBLE_DUPLICATE
from registry.services.monitoring import queue_states
from registry.support.errors import DomainError, NotAllowed
from registry.support.shortening import shorten

MAX_NAMES = 6
FORM_FIELDS = ("reason", "override_reason", "rate_per_minute", "stop_percent", "limit")


class RetryForm(ActionForm):
    idempotency_key = TextField()
    seen = NumberField()
    newest = NumberField()
    shown_at = LineField()
    newest_edit = NumberField()
    repair = TextField()
    destination = TextListField()
    warned = TextListField()
    reason = LineField()
    override_reason = LineField()
    rate_per_minute = LineField()
    limit = LineField()
    stop_percent = TextField(default="10")
    sends_envelopes = FlagField()

    def clean(self) -> FormData:
        return self.cleaned_data | {"answers": self.collect_prefixed("to:"), "groups": self.collect_prefixed("group:")}


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def retry(request: PageRequest, source: int) -> HttpResponse:
    """Show the plan. A POST request recalculates it."""
    return _handle(request, source, sends=False)


@never_cache
@require_POST
def send(request: PageRequest, source: int) -> HttpResponse:
    """Send the messages that were shown, unless their plan has changed."""
    return _handle(request, source, sends=True)


@never_cache
@require_POST
def repair_field(request: PageRequest, source: int) -> HttpResponse:
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)
    destinations.use_source_field(letter_source, RetryForm.read(request)["repair"], by=get_user(request))
    return _handle(request, source, sends=False)


def _select_shown(source: DeadLetterSource, filters: LetterFilters, typed: FormData, by: Person) -> Selector:
    """Limit the selection to the messages that were open when the dialog was first shown."""
    shown_at = typed["shown_at"] or timezone.now()
    selector = filters.narrow_to_selection().build_selector(source, by, newest=typed["newest"], shown_at=shown_at)
    if selector.newest is None:
        letters = selector.select_so_far(source, selector.find_search(source))
        selector = replace(selector, newest=letters.aggregate(key=Max("pk"))["key"])
    return replace(selector, limit=parse_rate(typed["limit"]) or None)


def _handle(request: PageRequest, source: int, *, sends: bool) -> HttpResponse:
    by, typed = get_user(request), RetryForm.read(request)
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)
    may_accept = permissions.may_manage_sources(by, letter_source.owner)
    if request.method != "POST" and may_accept and not permissions.may_redrive(by):
        return _lead_to_settings(request, letter_source)
    permissions.require_redriver(by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    selector = _select_shown(letter_source, filters, typed, by)
    if started_job := _find_started(letter_source, typed, by):
        return redirect("redrive", started_job.pk)
    if not selector.is_searched(letter_source):
        messages.warning(request, "The search has not finished. Nothing was sent.")
        return redirect(filters.build_url(letter_source))
    if waiting_page := rereading.hold_dialog(request, letter_source, selector, back=filters.build_url(letter_source)):
        return waiting_page
    if queue_page := stale_causes.lead_to_queue(request, letter_source, filters):
        return queue_page
    selection = selector.select(letter_source)
    letters = selection.of_state(DeadLetter.State.OPEN).order_by()
    newest_edit = PayloadEdit.objects.filter(letter__in=letters).aggregate(key=Max("pk"))["key"] or 0
    is_content_gone = round_trip.is_content_gone(letter_source, letters)
    questions = [] if is_content_gone else proposals.list_questions(letter_source, letters)
    _answer(questions, request, typed, may_accept=may_accept)
    choices = proposals.preview(letter_source, questions, by=by)
    rate = parse_rate(typed["rate_per_minute"])
    options: dict[str, Any] = {
        "sends_forbidden": bool(typed["override_reason"]),
        "sends_envelopes": typed["sends_envelopes"],
        "rate_per_minute": rate,
    }
    plans = make_plans(letter_source, selector, by=by, choices=choices, asks_broker=True, **options)
    ready_plans = [plan for plan in plans if plan.is_ready]
    sending = sum(plan.sending for plan in ready_plans)
    # Answering a question doesn't change this number, so that one click can answer it and send.
    seen = sending + sum(question.letters for question in questions if not (question.answer or question.fallback))
    targeted_letters = letters.alias(target=targets.build_expression(letter_source, choices))
    targeted_letters = targeted_letters.exclude(
        skipped_envelopes.build_condition(sends_envelopes=typed["sends_envelopes"])
    )
    trips = {
        plan.topic: round_trip.check(
            letter_source, plan, targeted_letters.filter(target=plan.topic), sends_envelopes=typed["sends_envelopes"]
        )
        for plan in ready_plans
    }
    problems: list[Problem] = []
    status: int = HTTPStatus.OK
    if sends:
        try:
            Selector.read({"limit": parse_rate(typed["limit"])})
            _require_as_seen(plans, questions, seen, typed)
            if typed["shown_at"] and newest_edit > (typed["newest_edit"] or 0):
                raise DomainError("One of these messages was just edited.", "Check it again. Nothing was sent.")
            _require_sound_trips(trips, typed)
            job = _start(letter_source, selector, ready_plans, questions, typed, by)
            return redirect(f"{resolve_url('redrive', job.pk)}?{replace(filters, selected=()).query}".removesuffix("?"))
        except DomainError as error:
            problems, status = list_problems(error), get_status(error)
    plan = (ready_plans or plans)[0]
    context = {
        "source": letter_source,
        "plan": plan,
        "plans": plans,
        "trips": trips,
        "queue_state": queue_states.load(letter_source),
        "routes": {part.topic: redrive_route.plan_route(letter_source, part, trips.get(part.topic)) for part in plans},
        **_describe_outlook(letter_source, plan, trips, sending),
        "is_content_gone": is_content_gone,
        "groups": _choose_groups(letter_source, ready_plans, typed),
        "envelope": round_trip.locate_original(letter_source, letters),
        "skipped_envelopes": sum(part.skipped_envelopes for part in plans),
        "questions": questions,
        "lacks_destination": any(not question.fallback for question in questions),
        "may_accept": may_accept,
        "leads": sources.select_leads(letter_source),
        "may_administer": lambda: permissions.may_manage_catalog(by),
        "next_query": urlencode({"next": f"{request.path}?{request.GET.urlencode()}"}),
        "may_choose": any(_list_allowed(question, may_accept=may_accept) for question in questions),
        "sending": sending,
        "seen": seen,
        "selector": selector,
        "newest_edit": newest_edit,
        "back": filters.build_url(letter_source),
        "duplicate_count": selection.filter(IS_POSSIBLE_DUPLICATE).count(),
        "staying": plan.total - sending,
        "forbidden_count": sum(part.not_sent for part in plans),
        "is_few": is_few(sending),
        "left_out_count": _count_left_out(selection, filters),
        "max_letters": MAX_LETTERS,
        "chosen": _describe_selection(letter_source, filters, selector),
        "notes": search_notes.build(letter_source, selector, selector.find_search(letter_source), Q(state="open")),
        "posted": typed,
        "key": typed["idempotency_key"] or uuid4().hex,
        "max_rate": jobs.get_max_rate(ready_plans),
        "approvers": lambda: shorten(jobs.select_approvers(RedriveJob(requested_by=by)), MAX_NAMES, "approvers"),
        **_describe_edits(targeted_letters, ready_plans),
        "problems": {problem.path: problem for problem in problems},
        "other_problems": [problem for problem in problems if problem.path not in FORM_FIELDS],
    }
    return render(request, "console/dead_letters/redrives/new.html", context, status=status)


def _lead_to_settings(request: PageRequest, source: DeadLetterSource) -> HttpResponse:
    """Send a lead or an administrator to the source's destinations if one is missing, and refuse otherwise.

    The dialog tells people on call to ask them for help, so the answer must not just refer them back.
    """
    unplaced_letters = source.letters.of_state(DeadLetter.State.OPEN).filter(origin_conflict__gt="")
    if (source.topic or source.allowed_destinations) and not unplaced_letters.exists():
        raise NotAllowed(
            "Only people on call can redrive dead letters.",
            "If one of them asked you for help, open the source: you can change its destinations and header mapping.",
        )
    messages.info(request, "Only people on call can redrive. They need a destination first, which you can set here.")
    return redirect("source-destinations", source.pk)


def _describe_outlook(
    source: DeadLetterSource, plan: Plan, trips: dict[str, round_trip.RoundTrip], sending: int
) -> dict[str, Any]:
    retry_seconds = max((trip.retry_seconds for trip in trips.values()), default=0)
    return {
        "expected_seconds": round_trip.estimate_seconds(plan, trips.values(), sending),
        "result_seconds": RedriveJob(source=source, retry_seconds=retry_seconds).returns_within_seconds,
        "blind_spot": BROKERS[source.broker.kind].blind_spot,
    }


def _choose_groups(source: DeadLetterSource, plans: list[Plan], typed: FormData) -> dict[str, str]:
    """Return the chosen consumer group of each topic that has several, where the messages name none.

    The default is the choice of the last redrive.
    """
    groups = {}
    for plan in plans:
        names = [reader.name for reader in plan.audience.others]
        if len(names) < 2 or not plan.audience.unknown_consumer or plan.topic_kind == places.EXCHANGE:
            continue
        earlier_jobs = source.redrives.filter(consumer_groups__has_key=plan.topic)
        answers = (earlier_jobs.values_list("consumer_groups", flat=True).first() or {}) | typed["groups"]
        groups[plan.topic] = ""
        if answers.get(plan.topic) in names:
            groups[plan.topic] = answers[plan.topic]
    return groups


def get_dialog_url(request: PageRequest) -> str:
    """Return the dialog that led to this page, or "". Its link may be passed on to someone who can't retry."""
    url = request.GET.get("next", "")
    return url if url.startswith(resolve_url("dead-letters")) and permissions.may_redrive(get_user(request)) else ""


def _find_started(source: DeadLetterSource, typed: FormData, by: Person) -> RedriveJob | None:
    """Return the redrive that this form started, if it is submitted twice."""
    key = typed["idempotency_key"].replace("\x00", "")
    return source.redrives.filter(idempotency_key=key, requested_by=by).first() if key else None


def _list_allowed(question: Question, *, may_accept: bool) -> list[Option]:
    return [option for option in question.options if may_accept or not option.new_origin]


def _answer(questions: list[Question], request: PageRequest, typed: FormData, *, may_accept: bool) -> None:
    """Set each question's answer. GET preselects the one in the link, or a likely one. POST only uses the form."""
    for question in questions:
        options = _list_allowed(question, may_accept=may_accept)
        if request.method == "POST":
            topic = typed["answers"].get(question.key)
        else:
            likely_topic = next((option.topic for option in options if option.hint), None)
            topic = request.GET.get(f"to:{question.key}", likely_topic)
        question.answer = next((option for option in options if option.topic == topic), None)


def _require_as_seen(plans: list[Plan], questions: list[Question], seen: int, typed: FormData) -> None:
    """Raise DomainError unless the redrive does what the page showed."""
    ready_plans = [plan for plan in plans if plan.is_ready]
    if not ready_plans:
        is_open = any(not question.answer for question in questions) and not any(plan.sending for plan in plans)
        raise DomainError("Nothing was sent.", "Choose where the messages go." if is_open else "See below why.")
    is_narrowed = bool(typed["limit"]) and seen < (typed["seen"] or 0)
    if typed["seen"] != seen and not is_narrowed:
        sending = sum(plan.sending for plan in ready_plans)
        raise DomainError(f"The plan has changed: it now sends {sending:,}.", "Check it again. Nothing was sent.")
    for plan in ready_plans:
        if plan.topic not in typed["destination"] and not plan.audience.is_queue:
            raise DomainError(
                f"Others may read {plan.topic} too.", "Check who gets the messages. Nothing was sent yet."
            )


def _require_sound_trips(trips: dict[str, round_trip.RoundTrip], typed: FormData) -> None:
    for topic, trip in trips.items():
        if trip.refusal:
            raise DomainError("Nothing was sent.", trip.refusal)
        if trip.doubts and topic not in typed["warned"]:
            raise DomainError(
                "A message that fails again may not return to this source.",
                "Read the warning below. Nothing was sent yet.",
            )
    if all(trip.skipped and not trip.examined for trip in trips.values()):
        raise DomainError("Nothing was sent.", "See below why.")


def _start(
    source: DeadLetterSource,
    selector: Selector,
    plans: list[Plan],
    questions: list[Question],
    typed: FormData,
    by: Person,
) -> RedriveJob:
    topics = [plan.topic for plan in plans]
    answered = [question for question in questions if question.answer and question.answer.topic in topics]
    choices = proposals.accept(source, answered, by=by)
    is_rereading = refreshing.catch_up(source, selector.select(source).of_state(DeadLetter.State.OPEN))
    return jobs.create_draft(
        source,
        selector,
        reason=typed["reason"] or ("" if plans[0].needs_second else NO_REASON),
        destination=topics[0],
        further_destinations=topics[1:],
        choices=choices,
        plans=plans if is_rereading else None,
        idempotency_key=typed["idempotency_key"],
        rate_per_minute=parse_rate(typed["rate_per_minute"]),
        override_reason=typed["override_reason"],
        stop_percent=parse_number(typed["stop_percent"]) or 0,
        asks_broker=True,
        sends_envelopes=typed["sends_envelopes"],
        needs_evidence=True,
        consumer_groups=_choose_groups(source, plans, typed),
        starts=True,
        by=by,
    )


def _describe_selection(source: DeadLetterSource, filters: LetterFilters, selector: Selector) -> list[str]:
    group = DeadLetterGroup.objects.filter(source=source, pk=selector.group).first() if selector.group else None
    return [label for label, _ in filters.narrow_to_selection().change(state="", search="").chips(group)]


def _count_left_out(selection: QuerySet[DeadLetter], filters: LetterFilters) -> int:
    """Count the messages that the queue's page listed, but that no redrive takes."""
    listed = selection.filter(statuses.build_condition(filters.narrow_to_selection().state or statuses.ALL))
    left_out = listed.exclude(state=DeadLetter.State.OPEN).exclude(IS_POSSIBLE_DUPLICATE)
    return left_out.order_by()[: MAX_LETTERS + 1].count()


def _describe_edits(targeted_letters: QuerySet[Any], plans: list[Plan]) -> dict[str, Any]:
    """List the newest edits of the first messages that would be sent, and count the IDs of all."""
    topics = [plan.topic for plan in plans if plan.edited]
    if not topics:
        return {"edits": []}
    sendable = targeted_letters.filter(target__in=topics)
    newest_edits = edits.select_newest(sendable.values("pk"))
    return {
        "edits": shorten(newest_edits.annotate(has_new_id=edits.HAS_NEW_ID), MAX_NAMES, "edits"),
        "edited_ids": edits.count_ids(newest_edits.values("pk")),
    }
