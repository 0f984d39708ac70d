"""The actions on the page of a redrive. Each returns the message that confirms it.

The delivery of a message is *uncertain* if the broker may or may not have it. Its result is *unknown* if it was
delivered, but nothing shows that it was processed.
"""

from collections.abc import Callable
from functools import wraps

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.dead_letters.forms import parse_rate
from console.dead_letters.redrives import Refusal, get_job, render_page
from console.forms.action_forms import ActionForm, LineField, NoteForm, NumberField
from console.forms.form_pages import FormData
from console.requests import PageRequest, View
from registry.dead_letters import actions
from registry.dead_letters.redrives import jobs, waves
from registry.design.phrases import format_count
from registry.models import DeadLetter, Person, RedriveJob
from registry.support.errors import DomainError

Action = Callable[[RedriveJob, FormData, Person], str]


class RedriveNoteForm(ActionForm):
    note = LineField()


class OneMessageForm(RedriveNoteForm):
    letter = NumberField(default=0)


class AllMessagesForm(RedriveNoteForm):
    seen = NumberField(default=0)
    """The number of messages that the page showed."""


class RateForm(ActionForm):
    rate_per_minute = LineField()


def _redrive_action(form_class: type[ActionForm], *, field: str) -> Callable[[Action], View]:
    """Give an action the redrive and its form, and show its refusal beside this field of the page."""

    def decorate(action: Action) -> View:
        @never_cache
        @require_POST
        @wraps(action)
        def view(request: PageRequest, job: int) -> HttpResponse:
            redrive_job, typed = get_job(job), form_class.read(request)
            try:
                messages.success(request, action(redrive_job, typed, get_user(request)))
            except DomainError as error:
                # The note comes back with its line breaks, which only the stored one loses.
                return render_page(request, redrive_job, Refusal(error, field, typed | NoteForm.read(request)))
            return redirect(request.get_full_path())

        return view

    return decorate


@_redrive_action(RedriveNoteForm, field="note")
def start(job: RedriveJob, typed: FormData, by: Person) -> str:
    jobs.start(job, by=by)
    return "It is starting."


@_redrive_action(RedriveNoteForm, field="note")
def approve(job: RedriveJob, typed: FormData, by: Person) -> str:
    jobs.approve(job, by=by, note=typed["note"])
    return "Approved. Sending starts now."


@_redrive_action(RedriveNoteForm, field="note")
def pause(job: RedriveJob, typed: FormData, by: Person) -> str:
    jobs.pause(job, reason=typed["note"], by=by)
    return "Paused. Nothing is sent until someone resumes it."


@_redrive_action(RedriveNoteForm, field="note")
def resume(job: RedriveJob, typed: FormData, by: Person) -> str:
    jobs.resume(job, by=by, note=typed["note"])
    return "Resumed."


@_redrive_action(RedriveNoteForm, field="note")
def send_rest(job: RedriveJob, typed: FormData, by: Person) -> str:
    jobs.send_rest(job, by=by)
    return "The rest is being sent. Messages that fail again are reopened."


@_redrive_action(RedriveNoteForm, field="note")
def skip_wait(job: RedriveJob, typed: FormData, by: Person) -> str:
    waves.skip_wait(job, reason=typed["note"], by=by)
    return "The redrive continues without waiting for the results of the messages sent so far."


@_redrive_action(RedriveNoteForm, field="note")
def cancel(job: RedriveJob, typed: FormData, by: Person) -> str:
    waiting = jobs.get_progress(job).waiting
    jobs.cancel(job, reason=typed["note"], by=by)
    return f"Cancelled. {waiting:,} {'message' if waiting == 1 else 'messages'} that were waiting are open again."


@_redrive_action(RateForm, field="rate")
def change_rate(job: RedriveJob, typed: FormData, by: Person) -> str:
    rate = parse_rate(typed["rate_per_minute"]) or 0
    jobs.change_rate(job, rate, by=by)
    return f"The redrive now sends up to {rate:,} a minute."


@_redrive_action(OneMessageForm, field="letter")
def mark_delivered(job: RedriveJob, typed: FormData, by: Person) -> str:
    return _settle(job, typed, by, arrived=True)


@_redrive_action(OneMessageForm, field="letter")
def mark_not_delivered(job: RedriveJob, typed: FormData, by: Person) -> str:
    return _settle(job, typed, by, arrived=False)


@_redrive_action(AllMessagesForm, field="all")
def mark_all_delivered(job: RedriveJob, typed: FormData, by: Person) -> str:
    count = actions.settle_all_uncertain(job, arrived=True, seen=typed["seen"], reason=typed["note"], by=by)
    return f"{count:,} messages are marked as delivered."


@_redrive_action(AllMessagesForm, field="all")
def mark_all_not_delivered(job: RedriveJob, typed: FormData, by: Person) -> str:
    count = actions.settle_all_uncertain(job, arrived=False, seen=typed["seen"], reason=typed["note"], by=by)
    return f"{count:,} messages are marked as not delivered."


@_redrive_action(AllMessagesForm, field="unknown")
def mark_unknown_done(job: RedriveJob, typed: FormData, by: Person) -> str:
    count = actions.decide_unknown_results(job, is_done=True, seen=typed["seen"], reason=typed["note"], by=by)
    return f"{format_count(count, 'message is', 'messages are')} done."


@_redrive_action(AllMessagesForm, field="unknown")
def reopen_unknown(job: RedriveJob, typed: FormData, by: Person) -> str:
    count = actions.decide_unknown_results(job, is_done=False, seen=typed["seen"], reason=typed["note"], by=by)
    return f"{format_count(count, 'message is', 'messages are')} open again."


def _settle(job: RedriveJob, typed: FormData, by: Person, *, arrived: bool) -> str:
    queryset = DeadLetter.objects.select_related("source__integration", "source__broker__environment")
    uncertain = get_object_or_404(queryset.filter(items__job=job), pk=typed["letter"])
    settled = actions.settle_uncertain(uncertain, arrived=arrived, reason=typed["note"], by=by)
    return f"Message {settled.pk} {actions.SETTLED_LABELS[settled.state]}."
