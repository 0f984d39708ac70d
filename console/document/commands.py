"""The document's buttons outside an open block: add an item, keep defaults, repair a finding, undo a deletion."""

from collections.abc import Callable
from functools import wraps

from django import forms
from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.document import adding, page, undoing
from console.document.nodes import Node
from console.document.version_sheet import VersionSheet
from console.integration import discussion
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record import addresses, documents
from registry.design.record.findings import InvalidRecord
from registry.design.writing.defaults import MarkedRecord
from registry.formats.pasted import UnreadableText
from registry.services.authoring import editing
from registry.support.errors import Conflict, DomainError


class CommandForm(forms.Form):
    at = forms.CharField(required=False)
    text = forms.CharField(required=False)


Command = Callable[[VersionSheet, str, str], HttpResponse]


def _as_view(command: Command) -> Callable[[PageRequest, str], HttpResponse]:
    """Give a command its pointer and text, and answer its refusal with the text still in place."""

    @require_POST
    @wraps(command)
    def view(request: PageRequest, slug: str) -> HttpResponse:
        sheet = page.load_newest(request, slug)
        permissions.require_writer(get_user(request), sheet.integration)
        form = CommandForm(request.POST)
        try:
            if form.is_valid():
                return command(sheet, form.cleaned_data["at"], form.cleaned_data["text"])
            message = "The text contains a character that cannot be displayed (U+0000)."
        except (UnreadableText, InvalidRecord) as error:
            message = adding.describe_error(error)
        except DomainError as error:
            message = discussion.describe_error(error, "record")
        if request.htmx:
            return JsonResponse({"state": "refused", "message": message}, status=400)
        messages.error(request, message)
        sheet.refused_line = {"pointer": form["at"].value(), "text": form["text"].value(), "message": message}
        return page.render_page(sheet, status=400)

    return view


def _apply(sheet: VersionSheet, edit: editing.Edit) -> VersionSheet:
    return page.continue_with(sheet, editing.apply(sheet.integration, edit, by=get_user(sheet.request)))


def _find_block(marked: MarkedRecord, pointer: str) -> Node:
    node = Node.from_record(marked.record).find_nearest(pointer)
    if node.pointer != pointer or not node.is_block:
        raise Conflict("Someone has renamed or deleted this part.", "Reload the page.")
    return node


def _respond(sheet: VersionSheet, pointer: str) -> HttpResponse:
    if sheet.request.htmx:
        return JsonResponse({"state": "saved"})
    return redirect(f"{sheet.url}#block-{sheet.root.find_nearest(pointer).find_block().address}")


@_as_view
def add_item(sheet: VersionSheet, pointer: str, text: str) -> HttpResponse:
    """Add a block to the list at `pointer`, and open it."""
    remarks = []

    def append(marked: MarkedRecord) -> MarkedRecord:
        items = _find_block(marked, pointer)
        if not items.block.prompt:
            raise Conflict("Nothing can be added here.", "Edit the block instead.")
        marked, omissions = adding.add_items(marked, items, text, sheet.integration.slug)
        remarks.extend(omissions)
        return marked

    sheet = _apply(sheet, append)
    node = sheet.root.find_nearest(pointer).children[-1]
    if sheet.request.htmx:
        return JsonResponse({"state": "saved", "opens": node.pointer, "message": " ".join(remarks)})
    if remarks:
        messages.info(sheet.request, " ".join(remarks))
    return redirect(f"{sheet.url}?edit={node.fragment}")


@_as_view
def keep_defaults(sheet: VersionSheet, pointer: str, _: str) -> HttpResponse:
    def confirm(marked: MarkedRecord) -> MarkedRecord:
        return marked.confirm([node.address for node in _find_block(marked, pointer).walk_block()])

    return _respond(_apply(sheet, confirm), pointer)


@_as_view
def repair(sheet: VersionSheet, pointer: str, label: str) -> HttpResponse:
    """Apply the repair of a finding, if it is still the one that the button named."""
    offers = [finding.repair for finding in sheet.findings if finding.path == pointer]
    offer = next((offer for offer in offers if offer and offer.label == label), None)

    def apply_offer(marked: MarkedRecord) -> MarkedRecord:
        record = marked.record
        if offer is None or record != sheet.record:
            raise Conflict("The record has changed, and this fix no longer fits.", "Read the finding again.")
        for value_pointer, plain in offer.values:
            record = documents.replace_value(record, value_pointer, plain)
        return marked.change_to(record)

    return _respond(_apply(sheet, apply_offer), pointer)


@_as_view
def restore_item(sheet: VersionSheet, *_: str) -> HttpResponse:
    deleted = undoing.find_deleted(sheet)
    if deleted is None:
        raise Conflict("There is nothing to undo.", "Earlier versions are under Changes.")

    def insert(marked: MarkedRecord) -> MarkedRecord:
        items = _find_block(marked, deleted["list"])
        parts = list(items.stored)
        parts.insert(deleted["index"], items.spec.inner.model_validate(deleted["content"]))
        return marked.change_to(addresses.replace(marked.record, items.address, tuple(parts)))

    sheet = _apply(sheet, insert)
    undoing.forget(sheet)
    return _respond(sheet, deleted["list"])
