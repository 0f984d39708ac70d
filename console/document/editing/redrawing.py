"""Draws only those parts of a page that have changed since it was drawn."""

import re
from typing import Any

from django.template.loader import render_to_string
from pydantic import BaseModel, Field

from console.authoring import presence
from console.document import page
from console.document.version_view import VersionView
from registry.design.writing.identities import to_pattern
from registry.document import alert_coverage
from registry.document.block_form import BlockForm
from registry.document.blocks.listing import BLOCKS
from registry.document.inputs.edits import PlaceId
from registry.document.nodes import Node
from registry.document.reading import contents, diagrams, rendering

MAX_MISSED_EDITS = 50
_SHOWN_ELSEWHERE = re.compile(
    r"overview\.(project|type|criticality|links.*)|(parties|topics)\.\*|parties\.\*\.(role|system)|(attachments|answers).*"
    r"|notes\.\*\.(title|section|about)|events\.\*\.(name|webhook|published_by|consumed_by)"
    r"|contracts\.\*\.(through|protocol_name|definition\.written_by)"
    r"|topics\.\*\.(producer|consumer_groups|dead_letter)|saga\.(orchestrator|steps\.\*\.service)"
    r"|contracts\.\*\.(name|protocol|consumer|provider|operations\.\*\.(name|method|path)|definition\.frames\.\*\.\w*name)"
)
"""What the header, the contents or other chapters show too."""
_CHANGES_ALERTS = re.compile(
    r"monitoring\.metrics\..*|sla\.(availability|error_rate)_percent|.*\.policy\..*\.(alert_after_seconds|environment)"
)


class PageState(BaseModel):
    """What a page shows, and what it asks for."""

    version: str = ""
    """See `presence.describe_state`. Without it, the whole page is drawn."""
    remarks: dict[PlaceId, str] = {}
    """The checksums of the blocks' remarks, by place."""
    form: PlaceId = ""
    """The block that shows all its fields."""
    added: list[PlaceId] = []
    blocks: list[PlaceId] = Field(default=[], max_length=20)
    """Blocks to draw even if they are unchanged."""
    wants_diagram: bool = False


def redraw(view: VersionView, state: PageState) -> dict[str, Any]:
    """Return the changed blocks and other parts as HTML, or the whole page if a change shows in other chapters."""
    if state.form and view.is_editable and view.root.find_by_id(state.form):
        _open_form(view, state)
    places = _list_changed_places(view, state.version)
    if places is None or any(_reaches_far(place) for place in places):
        return {"page": page.render_content(view)}
    if any(_CHANGES_ALERTS.fullmatch(place) for place in places):
        places.add(alert_coverage.ROUTES)
    for place in state.remarks.keys() | view.remark_checksums.keys():
        if state.remarks.get(place) != view.remark_checksums.get(place):
            places.add(place)
    blocks: dict[str, Node] = {}
    for place in sorted(places.union(state.blocks)):
        changed_block = view.find_drawn_block(view.root.find_nearest_by_id(place))
        for block in changed_block.block.list_showing_blocks(changed_block, place):
            blocks[block.id] = block
            blocks.update((note.id, note) for note in view.placed_notes.by_block.get(block, ()))
    parts = [
        render_to_string("console/document/tallies.html", {"view": view}),
        render_to_string("console/document/discussion.html", view.page_context | {"view": view}),
    ]
    if any(to_pattern(place) == "contracts.*.errors.*" for place in places):
        parts.append(render_to_string("console/document/contents.html", {"contents": contents.list_entries(view)}))
    for contract in {view.root.find_nearest_by_id(place).contract for place in places if ".headers." in place}:
        parts.append(render_to_string("document/operations_head.html", {"contract": contract}))
    if state.wants_diagram:
        parts.append(diagrams.render_diagram(view, "topology"))
    return {
        "version": presence.describe_state(view.integration),
        "blocks": {place: rendering.render_block(view, block) for place, block in blocks.items()},
        "parts": parts,
    }


def _open_form(view: VersionView, state: PageState) -> None:
    view.form = BlockForm.open(view.version.revision, state.form, view.names)
    if view.form:
        view.form.focus = None
        view.form.added = {node for node in view.form.node.walk_block() if node.id in state.added}


def _list_changed_places(view: VersionView, page_version: str) -> set[str] | None:
    """Return the places that were edited since the page was drawn, or None if the history doesn't say."""
    revision = view.version.revision
    if page_version == presence.describe_state(view.integration):
        return set()
    version_match = re.match(rf"draft {revision.pk} ([0-9]{{1,9}}) ", page_version)
    if not version_match or not view.is_editable or not view.is_draft:
        return None
    if not 0 < revision.edit_count - int(version_match[1]) <= MAX_MISSED_EDITS:
        return None
    places: set[str] = set()
    missed_edits = revision.edits.filter(number__gt=int(version_match[1]))
    for changes in missed_edits.values_list("changes", flat=True):
        places.update(change["place"] for change in changes)
    return places


def _reaches_far(place: str) -> bool:
    pattern = to_pattern(place)
    return pattern in BLOCKS or _SHOWN_ELSEWHERE.fullmatch(pattern) is not None
