"""Opens and saves one block. A script gets the block alone, and a browser without one the whole page."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import wraps

from django.http import Http404, HttpResponse, JsonResponse
from django.shortcuts import redirect
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe

from console.authoring import drafts, saving
from console.current_user import get_user
from console.document import actions, page, rendering, shortcuts, typed_values, undoing
from console.document.block_form import BlockForm, Clash
from console.document.drawing import Drawing
from console.document.nodes import Node
from console.document.version_sheet import VersionSheet
from console.forms.action_forms import ActionForm, TextField
from console.forms.form_pages import FormData
from console.integration import discussion
from console.requests import PageRequest, View
from registry.access import permissions
from registry.design.record import addresses
from registry.design.record.base import Part
from registry.design.writing.defaults import MarkedRecord
from registry.design.writing.new_items import choose_free_name
from registry.models import Team
from registry.services.authoring import editing
from registry.services.catalog import entries
from registry.support.errors import DomainError
from registry.support.names import derive_slug

Action = Callable[[VersionSheet, BlockForm, FormData], HttpResponse]


class ButtonForm(ActionForm):
    act = TextField()
    """The button's verb and the address that it is about, such as `delete:topics.1`."""
    pasted = TextField()
    undo = TextField()

    def clean(self) -> FormData:
        address = self.cleaned_data["act"].partition(":")[2]
        pasted = self.cleaned_data["pasted"] or self.collect_prefixed("pasted.").get(address, "")
        return self.cleaned_data | {"address": address, "pasted": pasted}


@never_cache
@require_safe
def open_block(request: PageRequest, slug: str) -> HttpResponse:
    """Return the form of the block whose pointer is `?block=`. Its margin stays as the page has it."""
    sheet = page.load_newest(request, slug)
    if not sheet.is_editable:
        return _refuse("This version can't be edited now. Reload the page to see why.", status=403)
    pointer = request.GET.get("block", "overview")
    form = page.open_form(sheet, pointer)
    if form is None or form.node.pointer != pointer:
        raise Http404("The record has no such block.")
    form.focus = None
    return JsonResponse(_describe_form(Drawing(sheet, form.node, form)))


def _block_action(action: Action) -> View:
    """Give an action the block's form and its button, and answer its refusal with the typed text still in place."""

    @require_POST
    @wraps(action)
    def view(request: PageRequest, slug: str) -> HttpResponse:
        return _handle(request, slug, action)

    return view


@_block_action
def save_block(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    """Save the values that can be read, merged with what others have saved."""
    return _save(sheet, form)


@_block_action
def finish_block(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    return _save(sheet, form, closes=True)


@_block_action
def add_to_catalog(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    _create_entry(sheet, form, button["address"])
    return _save(sheet, form)


@_block_action
def add_row(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    return _save(sheet, form, lambda: actions.add_row(form, button["address"]))


@_block_action
def paste_rows(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    address, text = button["address"], button["pasted"]
    return _save(sheet, form, lambda: actions.paste(form, address, text, sheet.names, sheet.defaults))


@_block_action
def undo(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    return _save(sheet, form, lambda: actions.undo(form, button["undo"]))


@_block_action
def derive_schema(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    return _save(sheet, form, lambda: actions.generate(form, "schema", button["address"], sheet.names))


@_block_action
def derive_example(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
    return _save(sheet, form, lambda: actions.generate(form, "example", button["address"], sheet.names))


def build_rearranging_view(verb: str) -> View:
    """Return the view that moves, copies, inserts or deletes a row, or the block itself."""

    @_block_action
    def rearrange(sheet: VersionSheet, form: BlockForm, button: FormData) -> HttpResponse:
        if button["address"] == form.node.address and form.node.index is not None:
            return _save(sheet, form, block_verb=verb)
        return _save(sheet, form, lambda: actions.rearrange_row(form, verb, button["address"]))

    return rearrange


def _handle(request: PageRequest, slug: str, action: Action) -> HttpResponse:
    sheet = page.load_newest(request, slug)
    permissions.require_writer(get_user(request), sheet.integration)
    form = _read_form(sheet)
    if form is None:
        return _refuse(drafts.INCOMPLETE, status=400) if request.htmx else page.render_incomplete(sheet)
    try:
        return action(sheet, form, ButtonForm.read(request))
    except Clash as clash:
        conflicts, refusal = clash.conflicts, ""
    except DomainError as error:
        conflicts, refusal = (
            (),
            f"Not saved. {discussion.describe_error(error, 'record')} What you typed is still here.",
        )
    # The form goes back as it came, without the effect of its button.
    form = _read_form(sheet)
    assert form is not None
    form.conflicts, form.refusal = conflicts, refusal
    if conflicts:
        form.remarks.append(f"{_name_other_writers(sheet, form)} changed this too. Choose which value to keep.")
    return _respond(sheet, form, status=409)


def _read_form(sheet: VersionSheet) -> BlockForm | None:
    return BlockForm.read(sheet.request.POST, sheet.version.revision, sheet.names)


@dataclass
class _BlockEdit:
    """Merges a form into the record, and then moves, copies or deletes its block if the button says so."""

    form: BlockForm
    request: PageRequest
    verb: str
    address: str = ""
    deleted: Node | None = None

    def __call__(self, marked: MarkedRecord) -> MarkedRecord:
        record, self.address = self.form.merge_into(marked.record, self.request.POST)
        marked = marked.change_to(record)
        if not self.verb:
            return marked
        node = Node.from_record(record).descend(self.address)
        assert node.parent is not None
        assert node.index is not None
        parts = list(node.parent.stored)
        index = actions.rearrange(parts, self.verb, node.index, lambda: _copy(node.stored, parts))
        self.address = addresses.join(node.parent.address, index)
        self.deleted = node if self.verb == "delete" else None
        return marked.change_to(addresses.replace(record, node.parent.address, tuple(parts)))


def _copy(part: Part, siblings: list[Part]) -> Part:
    name = choose_free_name((part.item_key or "copy")[:95], [sibling.item_key for sibling in siblings])
    return part.model_copy(update={str(part.KEY): name})


def _save(
    sheet: VersionSheet,
    form: BlockForm,
    change_form: Callable[[], None] | None = None,
    *,
    block_verb: str = "",
    closes: bool = False,
) -> HttpResponse:
    request = sheet.request
    # If more was typed meanwhile, the page goes on from what it sent, and its next save merges again.
    sent_base = form.seal(form.node.collect(keeps_blank_rows=True))
    if change_form:
        change_form()
    shortcuts.complete(form, sheet.record, sheet.names)
    edit = _BlockEdit(form, request, block_verb)
    sheet = page.continue_with(sheet, editing.apply(sheet.integration, edit, by=get_user(request)))
    if edit.deleted:
        undoing.remember(sheet, edit.deleted)
        return JsonResponse({"state": "deleted"}) if request.htmx else redirect(sheet.url)
    if form.was_merged:
        form.undo = ""
        form.remarks.append(f"{_name_other_writers(sheet, form)} also changed this. Both changes are kept.")
    form.continue_from(sheet.root.descend(edit.address), sheet.version.revision.etag)
    if not request.htmx and closes and not form.is_unsaved and not form.remarks:
        return redirect(f"{sheet.url}#block-{edit.address}")
    # A name that is new to the catalog is no mistake. The form offers to add it.
    has_mistakes = any(not node.new_name for node in form.unread_nodes)
    return _respond(sheet, form, sent_base=sent_base, status=400 if has_mistakes else 200)


def _create_entry(sheet: VersionSheet, form: BlockForm, address: str) -> None:
    node, by = form.find(address), get_user(sheet.request)
    if node is None or not node.new_name:
        return
    name, team = node.new_name, None
    if node.spec.suggestions == "teams":
        entries.save_team(slug=derive_slug(name), name=name, by=by)
    else:
        if node.parent and node.pattern == "parties.*.system":
            team = Team.objects.filter(slug=node.parent["team"].stored or "").first()
        entries.save_system(slug=derive_slug(name), name=name, team=team, by=by)
    for unread_node in form.unread_nodes:
        typed_values.read_text(unread_node, unread_node.typed or "", sheet.names)
    form.focus = node
    form.remarks.append(f"{name} is in the catalog now.")


def _name_other_writers(sheet: VersionSheet, form: BlockForm) -> str:
    section = form.place.address.partition(".")[0]
    return saving.name_other_writers(sheet.version.revision, form.etag, [section], by=get_user(sheet.request))


def _respond(sheet: VersionSheet, form: BlockForm, *, status: int, sent_base: str = "") -> HttpResponse:
    if not sheet.request.htmx:
        sheet.form = form
        form.focus = next(iter(form.unread_nodes), form.focus or form.node)
        return page.render_page(sheet, status=status)
    drawing = Drawing(sheet, form.node, form)
    answer = _describe_form(drawing) | {
        "margin": rendering.render_margin(drawing),
        "sent_base": sent_base,
        "was_merged": form.was_merged,
    }
    return JsonResponse(answer, status=status)


def _describe_form(drawing: Drawing) -> dict[str, object]:
    assert drawing.form is not None
    return {
        "state": "unsaved" if drawing.form.is_unsaved else "saved",
        "id": drawing.id,
        "pointer": drawing.node.pointer,
        "body": rendering.render_body(drawing),
        "focus": drawing.focused_address,
        "etag": drawing.form.etag,
        "is_draft": drawing.sheet.is_draft,
    }


def _refuse(message: str, *, status: int) -> JsonResponse:
    return JsonResponse({"state": "refused", "message": message}, status=status)
