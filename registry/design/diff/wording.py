"""Tells a change of wording from a change of the design."""

import re
from typing import Any

from ..note_markup import list_link_targets
from ..record import DesignRecord, pointers
from ..record.base import Part, Trait, list_fields_with
from .changes import compare
from .files import judge_files

TERMS = ("contracts", "events", "saga")
"""The sections whose words can bind the other side."""
_ADDRESS = re.compile(r"(?://|www\.|\]\(\s*|\]:\s*)\S+|(?<![\w.+-])[\w.+-]++@[\w.-]*\w", re.IGNORECASE)
"""An address that the console may show as text, but that readers copy, or that becomes a link in an export."""


def is_wording_change(before: DesignRecord, after: DesignRecord) -> bool:
    """Whether the records differ, and only in wording."""
    # Notes are the only definition of these protocols.
    if before.notes != after.notes and any(contract.traits.is_unread for contract in before.contracts):
        return False
    if before == after or _drop_wording(before) != _drop_wording(after):
        return False
    return not any(judge_files(before, after, compare(before, after)).values())


def rewords_terms(before: DesignRecord, after: DesignRecord) -> bool:
    """Whether text inside contracts, events or the saga differs. Only a person can tell whether it means the same."""
    changes = [change for change in compare(before, after) if change.spec and change.spec.is_wording]
    return any(change.section in TERMS for change in changes) or bool(list_annotated_places(before, after))


def list_annotated_places(before: DesignRecord, after: DesignRecord) -> set[str]:
    """Return the places inside contracts, events or the saga whose notes have changed."""
    places = {note.about or note.section or "" for note in set(before.notes) ^ set(after.notes)}
    # The saga stands in that chapter.
    if "consistency" in places and after.saga.steps:
        places.add("saga")
    return {place for place in places if pointers.get_section(place) in TERMS}


def _drop_wording(node: Any) -> Any:
    """Return the design without its prose. Links stay, because a changed link is more than a change of wording."""
    if isinstance(node, tuple):
        return [_drop_wording(element) for element in node]
    if not isinstance(node, Part):
        return node
    wording = list_fields_with(Trait.WORDING, type(node))
    design = {name: _drop_wording(field) for name, field in node}
    for name in wording:
        design[name] = list_links(design[name] or "")
    return design


def list_links(text: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the targets of a text's links, and the addresses that it shows."""
    return list_link_targets(text), _ADDRESS.findall(text)
