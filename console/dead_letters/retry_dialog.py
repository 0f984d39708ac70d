"""The dialog that shows the plan of a redrive, and starts it.

The form sends back what the dialog showed, so that nothing else is sent. A *question* asks where messages go that have
no destination, or may have a better one. `may_accept` says that the user may add a destination as the answer.
"""

from dataclasses import replace
from http import HTTPStatus
from typing import Any
from uuid import uuid4

from django.contrib import messages
from django.db.models import Max, Q
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render, resolve_url
from django.urls import reverse
from django.utils import timezone
from django.utils.http import urlencode
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters import redrive_checks, redrive_route, rereading, search_notes, stale_causes
from console.dead_letters.forms import parse_rate
from console.dead_letters.letter_filters import LetterFilters
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, LineField, NumberField, TextField, TextListField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import destinations, edits, sources
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.collection import refreshing
from registry.dead_letters.redrives import checks, holds, jobs, proposals, round_trip
from registry.dead_letters.redrives.holds import Hold
from registry.dead_letters.redrives.plan import Plan, make_plan
from registry.dead_letters.redrives.proposals import Option, Question
from registry.dead_letters.redrives.route import is_few
from registry.dead_letters.redrives.selector import Selector
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, PayloadEdit, Person, RedriveJob
from registry.models.dead_letters.sources import EXCHANGE
from registry.support.errors import DomainError, Invalid, NotAllowed
from registry.support.shortening import shorten

MAX_NAMES = 6
MAX_LINKED = 100
RENEWED_PARTS = "#send:innerHTML,#outlook:innerHTML,#reason-label:innerHTML"
FORM_FIELDS = ("reason", "rate_per_minute", "stop_percent", "limit")


class RetryForm(ActionForm):
    idempotency_key = TextField()
    seen = NumberField()
    """The number of messages that the dialog showed: see `_count_seen`."""
    newest = NumberField()
    """The key of the newest message that it included."""
    shown_at = LineField()
    newest_edit = NumberField()
    repair = TextField()
    """The Redis stream whose body field `repair_field` corrects."""
    destination = TextListField()
    warned = TextListField()
    """The destinations for which it warned that a second failure may be lost."""
    reason = LineField()
    rate_per_minute = LineField()
    limit = LineField()
    stop_percent = TextField(default="10")

    def clean(self) -> FormData:
        return self.cleaned_data | {
            "answers": self.collect_prefixed("to:"),
            "groups": self.collect_prefixed("group:"),
            "included": [hold for hold in holds.INCLUDABLE if hold in self.collect_prefixed("include:")],
        }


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
    letters = selector.select(letter_source).of_state(DeadLetter.State.OPEN).order_by()
    newest_edit = PayloadEdit.objects.filter(letter__in=letters).aggregate(key=Max("pk"))["key"] or 0
    is_content_gone = round_trip.is_content_gone(letter_source, letters)
    questions = [] if is_content_gone else proposals.list_questions(letter_source, letters)
    _answer(questions, request, typed, may_accept=may_accept)
    plan = make_plan(
        letter_source,
        selector,
        by=by,
        choices=proposals.preview(letter_source, questions, by=by),
        included=typed["included"],
        rate_per_minute=parse_rate(typed["rate_per_minute"]),
        asks_broker=True,
    )
    problems: list[Problem] = []
    status: int = HTTPStatus.OK
    if sends:
        try:
            # This only validates the limit.
            Selector.read({"limit": parse_rate(typed["limit"])})
            _require_as_seen(plan, questions, typed, newest_edit)
            job = _start(plan, questions, typed, by)
            return redirect(f"{resolve_url('redrive', job.pk)}?{replace(filters, selected=()).query}".removesuffix("?"))
        except DomainError as error:
            problems, status = list_problems(error), get_status(error)
    # A question, or the loss of the content, says better why a destination has no messages.
    hidden_code = checks.NO_MESSAGES if questions or is_content_gone else ""
    context = {
        **_describe_plan(plan, typed, by),
        "checks": redrive_checks.arrange(check for check in plan.checks if check.code != hidden_code),
        "envelope": round_trip.locate_original(letter_source, letters),
        "questions": questions,
        "lacks_destination": any(not question.fallback for question in questions),
        "may_accept": may_accept,
        "may_choose": any(_list_allowed(question, may_accept=may_accept) for question in questions),
        "next_query": urlencode({"next": f"{request.path}?{request.GET.urlencode()}"}),
        "seen": _count_seen(plan, questions),
        "newest_edit": newest_edit,
        "back": filters.build_url(letter_source),
        "chosen": _describe_selection(letter_source, filters, selector),
        "problems": {problem.path: problem for problem in problems},
        "other_problems": [problem for problem in problems if problem.path not in FORM_FIELDS],
    }
    return render(request, "console/dead_letters/redrives/new.html", context, status=status)


def _describe_plan(plan: Plan, typed: FormData, by: Person) -> dict[str, Any]:
    source, selector = plan.source, plan.selector
    return {
        "source": source,
        "selector": selector,
        "plan": plan,
        "parts": {part.topic: part for part in plan.parts},
        "main_part": (plan.ready_parts or plan.parts)[0],
        "sending": plan.sending,
        "is_few": is_few(plan.sending),
        "route": redrive_route.describe_route(plan),
        "causes": plan.describe_causes(),
        "invalid_url": _link_invalid(plan),
        "may_include": any(group.may_be_included for group in plan.groups),
        "consumer_groups": _choose_groups(plan, typed),
        "blind_spot": BROKERS[source.broker.kind].blind_spot,
        "notes": search_notes.build(source, selector, selector.find_search(source), Q(state="open")),
        "leads": sources.select_leads(source),
        "may_administer": lambda: permissions.may_manage_catalog(by),
        "approvers": lambda: shorten(jobs.select_approvers(RedriveJob(requested_by=by)), MAX_NAMES, "approvers"),
        "posted": typed,
        "key": typed["idempotency_key"] or uuid4().hex,
        "renewed_parts": RENEWED_PARTS,
        **_describe_edits(plan, by),
    }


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


def _choose_groups(plan: Plan, typed: FormData) -> dict[str, str]:
    """Return the chosen consumer group of each topic that has several, where the messages name none.

    The default is the choice of the last redrive.
    """
    groups = {}
    for part in plan.ready_parts:
        names = [reader.name for reader in part.audience.others]
        if len(names) < 2 or not part.audience.unknown_consumer or part.topic_kind == EXCHANGE:
            continue
        earlier_jobs = plan.source.redrives.filter(consumer_groups__has_key=part.topic)
        answers = (earlier_jobs.values_list("consumer_groups", flat=True).first() or {}) | typed["groups"]
        groups[part.topic] = ""
        if answers.get(part.topic) in names:
            groups[part.topic] = answers[part.topic]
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


def _count_seen(plan: Plan, questions: list[Question]) -> int:
    """Count the messages that are sent, and those that only lack an answer.

    Answering a question doesn't change this number, so that one click can answer it and send.
    """
    return plan.sending + sum(question.letters for question in questions if not (question.answer or question.fallback))


def _require_as_seen(plan: Plan, questions: list[Question], typed: FormData, newest_edit: int) -> None:
    """Raise DomainError unless the redrive does what the page showed."""
    if plan.refusal:
        is_open = any(not question.answer for question in questions) and not any(part.tallies for part in plan.parts)
        raise DomainError("Nothing was sent.", "Choose where the messages go." if is_open else "See below why.")
    seen = _count_seen(plan, questions)
    is_narrowed = bool(typed["limit"]) and seen < (typed["seen"] or 0)
    if typed["seen"] != seen and not is_narrowed:
        raise DomainError(f"The plan has changed: it now sends {plan.sending:,}.", "Check it again. Nothing was sent.")
    for part in plan.ready_parts:
        if part.topic not in typed["destination"] and not part.audience.is_queue:
            raise DomainError(
                f"Others may read {part.topic} too.", "Check who gets the messages. Nothing was sent yet."
            )
    if typed["shown_at"] and newest_edit > (typed["newest_edit"] or 0):
        raise DomainError("One of these messages was just edited.", "Check it again. Nothing was sent.")
    if any(risk.topic not in typed["warned"] for risk in plan.risks):
        raise DomainError(
            "A message that fails again may not return to this source.", "Read the warning below. Nothing was sent yet."
        )


def _start(plan: Plan, questions: list[Question], typed: FormData, by: Person) -> RedriveJob:
    if plan.reason_because and not typed["reason"]:
        raise Invalid([Problem("reason", f"a reason is needed, because {plan.reason_because}", "Write a few words.")])
    topics = [part.topic for part in plan.ready_parts]
    answered = [question for question in questions if question.answer and question.answer.topic in topics]
    choices = proposals.accept(plan.source, answered, by=by)
    refreshing.catch_up(plan.source, plan.selector.select(plan.source).of_state(DeadLetter.State.OPEN))
    return jobs.create_from_plan(
        replace(plan, choices=choices),
        reason=typed["reason"] or letter_reasons.NO_REASON,
        idempotency_key=typed["idempotency_key"],
        stop_percent=parse_number(typed["stop_percent"]) or 0,
        # `_require_as_seen` has checked that the user saw the warning.
        accepts_lost_failures=True,
        consumer_groups=_choose_groups(plan, typed),
        starts=True,
        by=by,
    )


def _describe_selection(source: DeadLetterSource, filters: LetterFilters, selector: Selector) -> list[str]:
    group = DeadLetterGroup.objects.filter(source=source, pk=selector.group).first() if selector.group else None
    return [label for label, _ in filters.narrow_to_selection().change(state="", search="").chips(group)]


def _link_invalid(plan: Plan) -> str:
    """Return the list of the first invalid messages that stay open, or ""."""
    keys = [key for part in plan.parts for key in part.list_held(Hold.INVALID, MAX_LINKED)]
    return reverse("source", args=[plan.source.pk], query={"letters": ",".join(map(str, keys))}) if keys else ""


def _describe_edits(plan: Plan, by: Person) -> dict[str, Any]:
    """List the newest edits of the first messages that would be sent, and count the IDs of all."""
    if not any(part.edited for part in plan.ready_parts):
        return {}
    newest_edits = plan.select_edits()
    listed_edits = shorten(newest_edits.annotate(has_new_id=edits.HAS_NEW_ID), MAX_NAMES, "edits")
    letter_reasons.hide_in_edits(plan.source, listed_edits, by)
    return {
        "edits": listed_edits,
        "edited_ids": edits.count_ids(newest_edits.values("pk")),
    }
