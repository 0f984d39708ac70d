"""The history of a draft: who changed what and when, and the way back.

A flat draft has its values by their places, so that single changes can be taken back.
"""

from dataclasses import dataclass
from datetime import timedelta

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.document.editing.edit_names import list_changed_nodes, name_changes
from console.document.screen_view import ScreenView
from console.forms.action_forms import ActionForm, NumberField, TextField
from console.forms.numbers import parse_number
from console.integration import discussion, subject
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import draft_history, editing
from registry.design.record.findings import InvalidRecord
from registry.design.writing.drafts import Change, Draft, FlatDraft
from registry.design.writing.identities import is_within
from registry.document.blocks.listing import build_tree
from registry.document.nodes import Node
from registry.document.reading.assembling import draw_document
from registry.models import DraftEdit, Revision
from registry.support.errors import Conflict, DomainError, Invalid

EDITS_PER_PAGE = 200
PAUSE = timedelta(minutes=30)
"""A longer pause ends a sitting."""
_TYPED_KINDS = (DraftEdit.Kind.EDIT, DraftEdit.Kind.UNDO, DraftEdit.Kind.REDO)


class RestoreForm(ActionForm):
    number = NumberField(default=0)
    block = TextField()
    etag = TextField()


@dataclass(slots=True)
class Sitting:
    """Edits of one person that follow each other, the newest first. Each has a few words about its subject."""

    edits: list[tuple[DraftEdit, str]]

    @property
    def newest(self) -> DraftEdit:
        return self.edits[0][0]

    @property
    def oldest(self) -> DraftEdit:
        return self.edits[-1][0]

    def continues(self, earlier_edit: DraftEdit) -> bool:
        are_typed = earlier_edit.kind in _TYPED_KINDS and self.oldest.kind in _TYPED_KINDS
        return are_typed and earlier_edit.by_id == self.oldest.by_id and self.oldest.at - earlier_edit.at <= PAUSE


@never_cache
@require_safe
def show_history(request: PageRequest, slug: str) -> HttpResponse:
    """List the sittings up to the edit `?until=`, and compare the draft around the edits `?from=` to `?to=`."""
    integration, by = subject.find(slug), get_user(request)
    permissions.require_writer(by, integration)
    revision = subject.get_revision(integration, "")
    until = _read_number(request, "until", revision, revision.edit_count)
    edits = []
    if not revision.approved_at:
        with_changes = revision.edits.filter(number__lte=until).exclude(changes=[])
        edits = list(with_changes.select_related("by")[: EDITS_PER_PAGE + 1])
    sittings = _group(edits[:EDITS_PER_PAGE], _build_root(revision.draft))
    context = subject.build_head_context(integration, by=by, tab="design")
    context |= {"revision": revision, "sittings": sittings, "until": until, "older_edits": edits[EDITS_PER_PAGE:]}
    if sittings:
        first = _read_number(request, "from", revision, sittings[0].oldest.number)
        last = _read_number(request, "to", revision, sittings[0].newest.number)
        context |= {"first": first, "last": last, **_compare(revision, first, last)}
    return render(request, "console/document/history.html", context)


def _read_number(request: PageRequest, name: str, revision: Revision, default: int) -> int:
    if name not in request.GET:
        return default
    number = parse_number(request.GET[name])
    if number is None or not 0 < number <= revision.edit_count:
        raise Http404("The draft has no such edit.")
    return number


def _build_root(draft: Draft) -> Node:
    return build_tree(draft.record, draft.identities)


def _group(edits: list[DraftEdit], root: Node) -> list[Sitting]:
    sittings: list[Sitting] = []
    for edit in edits:
        if not sittings or not sittings[-1].continues(edit):
            sittings.append(Sitting([]))
        sittings[-1].edits.append((edit, name_changes(edit.changes, root)))
    return sittings


def _compare(revision: Revision, first: int, last: int) -> dict[str, object]:
    flat_before, flat_after = draft_history.rebuild(revision, first - 1), draft_history.rebuild(revision, last)
    before, after = flat_before.to_draft(), flat_after.to_draft()
    nodes = list_changed_nodes(flat_after.list_changes_since(flat_before), _build_root(after), _build_root(before))
    blocks = {node.find_block().id: node.block_path for node in nodes}
    return draw_document(ScreenView(after.record, before.record, slug=revision.integration.slug)) | {"blocks": blocks}


@require_POST
def restore(request: PageRequest, slug: str) -> HttpResponse:
    """Put a block, or the whole draft, back as it was after an edit. That is an edit too, and can be undone."""
    integration, by, typed = subject.find(slug), get_user(request), RestoreForm.read(request)
    permissions.require_writer(by, integration)

    def go_back(revision: Revision) -> Draft:
        if revision.etag != typed["etag"]:
            raise Conflict("The draft was changed after you opened its history.", "Look at the newest edits first.")
        flat, earlier = draft_history.flatten(revision), draft_history.rebuild(revision, typed["number"])
        if not typed["block"]:
            return earlier.to_draft()
        flat.take_back(_list_changes_of_block(typed["block"], flat, earlier))
        try:
            return flat.to_draft()
        except InvalidRecord as error:
            raise Invalid(error.problems) from None

    try:
        revision = editing.apply(integration, go_back, DraftEdit(kind=DraftEdit.Kind.RESTORE), by=by)
    except DomainError as error:
        messages.error(request, f"Nothing was restored. {discussion.describe_error(error, 'record')}")
        return redirect("design-history", slug)
    if revision.etag == typed["etag"]:
        messages.info(request, "The draft already has that text.")
    else:
        messages.success(request, "Restored. You can undo this.")
    return redirect("design", slug)


def _list_changes_of_block(place: str, flat: FlatDraft, earlier: FlatDraft) -> list[Change]:
    """Return the changes since `earlier` that belong to the block at `place`.

    An item that was added or deleted since goes or returns whole. So does the deleted contract around a block.
    """
    changes = flat.list_changes_since(earlier)
    for change in sorted(changes, key=lambda change: len(change["place"])):
        is_deleted = change["after"] is None and is_within(place, change["place"])
        if is_deleted or (change["before"] is None and change["place"] == place):
            return [inner for inner in changes if is_within(inner["place"], change["place"])]
    root = _build_root(flat.to_draft())
    return [change for change in changes if root.find_nearest_by_id(change["place"]).find_block().id == place]
