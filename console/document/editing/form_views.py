"""Edits from a browser without JavaScript, which gets the whole page back."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.views.decorators.http import require_POST
from pydantic import ValidationError

from console.authoring import drafts
from console.document import page
from console.document.editing.applying import apply_edit
from console.document.version_view import VersionView
from console.forms.action_forms import ActionForm, TextField, TextListField
from console.requests import PageRequest, View
from registry.access import permissions
from registry.design.record.answers import WORDS
from registry.document.block_form import BlockForm, read_posted_form
from registry.document.inputs.edits import Edit, Outcome


class CommandForm(ActionForm):
    at = TextField()
    text = TextListField()
    """A typed text and a button's value become two lines."""
    chapter = TextField()
    """The chapter to which a new note is added."""
    title = TextField()


def _load_view(request: PageRequest, slug: str) -> VersionView:
    view = page.load_newest(request, slug)
    permissions.require_writer(view.user, view.integration)
    return view


@require_POST
def save_block(request: PageRequest, slug: str) -> HttpResponse:
    """Save the values that can be read, and then do what the button says."""
    view = _load_view(request, slug)
    posted = read_posted_form(request.POST, view.version.revision)
    if posted is None:
        return _refuse_incomplete(view)
    block_place, edit = posted
    view, outcome = apply_edit(view, edit)
    if question := outcome.question:
        # Only the paste waits for the answer. What was typed beside it is saved.
        view, outcome = apply_edit(view, edit.model_copy(update={"verb": "save", "key": f"{edit.key}-typed"}))
    is_complete = not outcome.unsaved and not outcome.refusal
    if is_complete and (edit.verb in ("done", "explain", *WORDS) or view.root.find_by_id(block_place) is None):
        return _go_back(view, block_place, outcome)
    if is_complete and outcome.focus:
        block_place = outcome.focus
    view.form = BlockForm.open(view.version.revision, block_place, view.names)
    # Stray texts are unsaved ones that no control of the form shows.
    stray_texts = outcome.unsaved
    if view.form:
        view.form.show_outcome(outcome)
        if question:
            view.form.paste, view.form.focus = edit, None
            context = {"question": question, "place": edit.place}
            view.form.question_html = render_to_string("console/document/paste_question.html", context)
        stray_texts = [unsaved for unsaved in outcome.unsaved if unsaved not in view.form.unsaved.values()]
    view.stray_texts = [(unsaved.message, unsaved.text) for unsaved in stray_texts]
    if outcome.refusal:
        view.stray_texts.append((outcome.refusal, edit.text))
    return page.render_page(view, status=_choose_status(outcome))


def _choose_status(outcome: Outcome) -> int:
    """A name that is new to the catalog is no mistake. The form offers to add it."""
    reasons = {unsaved.reason for unsaved in outcome.unsaved}
    if outcome.refusal or reasons & {"clash", "gone", "refused"}:
        return 409
    if "unreadable" in reasons:
        return 400
    return 200


def build_command_view(verb: str) -> View:
    """Return the view of a button outside a block's form."""

    @require_POST
    def run_command(request: PageRequest, slug: str) -> HttpResponse:
        view, typed = _load_view(request, slug), CommandForm.read(request)
        text = "\n".join(typed["text"])
        try:
            edit = Edit(verb=verb, place=typed["at"], text=text)
        except ValidationError:
            return _refuse_incomplete(view)
        if typed["chapter"]:
            text = f"{typed['title']}\n{text}"
            edit.text = f"{typed['chapter']}\n{text}"
        view, outcome = apply_edit(view, edit)
        if not outcome.refusal:
            return _go_back(view, outcome.focus or edit.place, outcome)
        if typed["chapter"]:
            view.stray_texts = [(outcome.refusal, text)]
        else:
            messages.error(request, outcome.refusal)
        view.refused_line = {"place": edit.place, "text": edit.text, "message": outcome.refusal}
        return page.render_page(view, status=400)

    return run_command


def _go_back(view: VersionView, place: str, outcome: Outcome) -> HttpResponse:
    block = view.root.find_nearest_by_id(place).find_block()
    if outcome.remarks:
        messages.info(view.request, " ".join(outcome.remarks))
    if outcome.opens:
        return redirect(f"{view.url}?edit={block.fragment}")
    if outcome.remarks:
        return redirect(view.url)
    return redirect(f"{view.url}#block-{block.address}")


def _refuse_incomplete(view: VersionView) -> HttpResponse:
    messages.error(view.request, drafts.INCOMPLETE)
    return page.render_page(view, status=400)
