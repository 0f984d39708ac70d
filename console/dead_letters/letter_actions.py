"""The actions on the page of one dead letter."""

from collections.abc import Callable
from functools import wraps

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.dead_letters.letter import build_download, build_return_url, get_readable_letter, render_page
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.queue_actions import ACTIONS
from console.forms.action_forms import ActionForm, FlagField, TextField
from console.forms.form_pages import FormData
from console.requests import PageRequest, View
from registry.dead_letters import actions, edits
from registry.dead_letters.content import contents
from registry.models import DeadLetter
from registry.support.errors import DomainError

Action = Callable[[PageRequest, DeadLetter, FormData], HttpResponse]


class WhyForm(ActionForm):
    why = TextField()


class RevealForm(WhyForm):
    path = TextField()


class DuplicateForm(ActionForm):
    is_confirmed = FlagField()


class LetterNoteForm(ActionForm):
    text = TextField()


def _letter_action(form_class: type[ActionForm]) -> Callable[[Action], View]:
    """Give an action the message and its form, and show its refusal on the page."""

    def decorate(action: Action) -> View:
        @never_cache
        @require_POST
        @wraps(action)
        def view(request: PageRequest, letter: int) -> HttpResponse:
            dead_letter = get_readable_letter(letter, get_user(request))
            typed = form_class.read(request)
            try:
                return action(request, dead_letter, typed)
            except DomainError as error:
                return render_page(request, dead_letter, action=action.__name__, typed=typed, refusal=error)

        return view

    return decorate


@_letter_action(RevealForm)
def reveal(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    revealed = contents.reveal(dead_letter, typed["path"], reason=typed["why"], by=get_user(request))
    return render_page(request, dead_letter, action="reveal", typed=typed, revealed=revealed)


@_letter_action(WhyForm)
def download(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    return build_download(dead_letter, contents.download(dead_letter, reason=typed["why"], by=get_user(request)))


@_letter_action(LetterNoteForm)
def add_note(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    actions.add_note(dead_letter, text=typed["text"], by=get_user(request))
    return _confirm(request, dead_letter, "Note added.")


@_letter_action(WhyForm)
def mark_delivered(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    settled = actions.settle_uncertain(dead_letter, arrived=True, reason=typed["why"], by=get_user(request))
    return _confirm(request, dead_letter, f"It {actions.SETTLED_LABELS[settled.state]}.")


@_letter_action(WhyForm)
def mark_not_delivered(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    settled = actions.settle_uncertain(dead_letter, arrived=False, reason=typed["why"], by=get_user(request))
    return _confirm(request, dead_letter, f"It {actions.SETTLED_LABELS[settled.state]}.")


@_letter_action(WhyForm)
def reopen_and_retry(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    actions.reopen(dead_letter.source, [dead_letter.pk], reason=typed["why"] or "To redrive it.", by=get_user(request))
    return _lead_to_dialog(request, dead_letter)


@_letter_action(DuplicateForm)
def accept_duplicate(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    actions.accept_duplicate(dead_letter, is_confirmed=typed["is_confirmed"], by=get_user(request))
    return _lead_to_dialog(request, dead_letter)


@_letter_action(ActionForm)
def restore_first(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
    """Save the message as it first failed as an edit, and open the dialog of a redrive."""
    edits.restore_first(dead_letter, by=get_user(request))
    return _lead_to_dialog(request, dead_letter)


def _lead_to_dialog(request: PageRequest, dead_letter: DeadLetter) -> HttpResponse:
    filters = LetterFilters.from_query(request.GET, dead_letter.source).select_only(dead_letter)
    return redirect(f"{reverse('redrive-new', args=[dead_letter.source_id])}?{filters.query_with_place}")


def build_change_view(name: str) -> View:
    """Return the view that applies one of `ACTIONS` to the message."""
    new_state, apply = ACTIONS[name]

    @_letter_action(WhyForm)
    def change(request: PageRequest, dead_letter: DeadLetter, typed: FormData) -> HttpResponse:
        if apply(dead_letter.source, [dead_letter.pk], typed["why"], get_user(request)):
            return _confirm(request, dead_letter, f"The message is {new_state}.")
        return _confirm(request, dead_letter, "Someone changed it in the meantime. Check again.")

    return change


def _confirm(request: PageRequest, dead_letter: DeadLetter, message: str) -> HttpResponse:
    messages.success(request, message)
    return redirect(build_return_url(request, dead_letter))
