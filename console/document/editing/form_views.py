"""Edits from a browser without JavaScript, which gets the whole page back."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST
from pydantic import ValidationError

from console.authoring import drafts
from console.document import old_addresses, page
from console.document.block_form import BlockForm, read_posted_form
from console.document.editing.applying import apply_edit
from console.document.inputs.edits import Edit, Outcome
from console.document.version_sheet import VersionSheet
from console.forms.action_forms import ActionForm, TextField, TextListField
from console.requests import PageRequest, View
from registry.access import permissions
from registry.design.record.answers import WORDS


class CommandForm(ActionForm):
    at = TextField()
    text = TextListField()
    """A typed text and a button's value become two lines."""
    chapter = TextField()
    """Of a new note."""


def _load_sheet(request: PageRequest, slug: str) -> VersionSheet:
    sheet = page.load_newest(request, slug)
    permissions.require_writer(sheet.user, sheet.integration)
    return sheet


@require_POST
def save_block(request: PageRequest, slug: str) -> HttpResponse:
    """Save the values that can be read, and then do what the button says."""
    sheet = _load_sheet(request, slug)
    posted = read_posted_form(request.POST, sheet.version.revision)
    if request.htmx:
        return old_addresses.refuse_script(request, slug)
    if posted is None:
        return _refuse_incomplete(sheet)
    block_place, edit = posted
    sheet, outcome = apply_edit(sheet, edit)
    is_complete = not outcome.unsaved and not outcome.refusal
    if is_complete and (edit.verb in ("done", "explain", *WORDS) or sheet.root.find_by_id(block_place) is None):
        return _go_back(sheet, block_place, outcome)
    if is_complete and outcome.focus:
        block_place = outcome.focus
    sheet.form = BlockForm.open(sheet.version.revision, block_place, sheet.names)
    stray_texts = outcome.unsaved
    if sheet.form:
        sheet.form.show_outcome(outcome)
        stray_texts = [unsaved for unsaved in outcome.unsaved if unsaved not in sheet.form.unsaved.values()]
    sheet.stray_texts = [(unsaved.message, unsaved.text) for unsaved in stray_texts]
    if outcome.refusal:
        sheet.stray_texts.append((outcome.refusal, edit.text))
    return page.render_page(sheet, status=_choose_status(outcome))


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
        sheet, typed = _load_sheet(request, slug), CommandForm.read(request)
        if request.htmx:
            return old_addresses.refuse_script(request, slug)
        text = "\n".join(typed["text"])
        try:
            edit = Edit(verb=verb, place=typed["at"], text=text)
        except ValidationError:
            return _refuse_incomplete(sheet)
        if typed["chapter"]:
            edit.text = f"{typed['chapter']}\n{edit.text}"
        sheet, outcome = apply_edit(sheet, edit)
        if not outcome.refusal:
            return _go_back(sheet, outcome.focus or edit.place, outcome)
        if typed["chapter"]:
            sheet.stray_texts = [(outcome.refusal, text)]
        else:
            messages.error(request, outcome.refusal)
        sheet.refused_line = {"place": edit.place, "text": edit.text, "message": outcome.refusal}
        return page.render_page(sheet, status=400)

    return run_command


def _go_back(sheet: VersionSheet, place: str, outcome: Outcome) -> HttpResponse:
    block = sheet.root.find_nearest_by_id(place).find_block()
    if outcome.remarks:
        messages.info(sheet.request, " ".join(outcome.remarks))
    if outcome.opens:
        return redirect(f"{sheet.url}?edit={block.fragment}")
    if outcome.remarks:
        return redirect(sheet.url)
    return redirect(f"{sheet.url}#block-{block.address}")


def _refuse_incomplete(sheet: VersionSheet) -> HttpResponse:
    messages.error(sheet.request, drafts.INCOMPLETE)
    return page.render_page(sheet, status=400)
