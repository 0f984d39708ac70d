"""Tells a change of wording, or of descriptive fields, from a change that binds."""

import re
from typing import Any

from ..note_markup import list_link_targets
from ..phrases import join_first
from ..record import DesignRecord, pointers
from ..record.base import Part, Trait, list_fields_with
from ..record.field_names import rename_labels
from .changes import Change, compare
from .files import judge_files

TERMS = ("contracts", "events", "saga")
"""The sections whose words can bind the other side."""
OWN_AFFAIRS = ("testing", "monitoring")
"""The sections whose notes promise the other side nothing."""
_ADDRESS = re.compile(r"(?://|www\.|\]\(\s*|\]:\s*)\S+|(?<![\w.+-])[\w.+-]++@[\w.-]*\w", re.IGNORECASE)
"""An address that the console may show as text, but that readers copy, or that becomes a link in an export."""


def name_binding_change(before: DesignRecord, after: DesignRecord, *, frees_descriptive: bool) -> str:
    """Say in a few words what binds in a change, or return "" if only wording differs.

    With `frees_descriptive`, changes of descriptive fields don't bind either.
    """
    if before == after:
        return "no text of the record has changed"
    # Notes are the only definition of these protocols.
    if before.notes != after.notes and any(contract.traits.is_unread for contract in before.contracts):
        return "the notes may define the interface"
    traits = (Trait.WORDING, Trait.DESCRIPTIVE) if frees_descriptive else (Trait.WORDING,)
    changes = compare(before, after)
    if _drop_texts(before, traits) != _drop_texts(after, traits):
        return _name_first_binding(changes, frees_descriptive=frees_descriptive)
    if any(judge_files(before, after, changes).values()):
        return "the changed text may define a file's layout"
    return ""


def _name_first_binding(changes: list[Change], *, frees_descriptive: bool) -> str:
    names = []
    for change in changes:
        spec, label = change.spec, rename_labels(change.label)
        if spec is None or not (spec.is_wording or (frees_descriptive and spec.is_descriptive)):
            names.append(f"“{label}”")
        elif not spec.has_free_address and list_links(change.before or "") != list_links(change.after or ""):
            names.append(f"a link in “{label}”")
    if not names:
        return "the order of a list has changed"
    first, *others = dict.fromkeys(names)
    if others:
        return f"{join_first([first, *others], 1)} have changed"
    return f"{first} has changed"


def has_changed(trait: Trait, before: DesignRecord, after: DesignRecord) -> bool:
    """Whether a field with this trait differs between two records that have the same rows."""
    return _list_values(trait, before) != _list_values(trait, after)


def _list_values(trait: Trait, record: DesignRecord) -> list[str | None]:
    values: list[str | None] = []
    for _, part in pointers.walk(record):
        values += [getattr(part, name) for name in list_fields_with(trait, type(part))]
    return values


def rewords_terms(before: DesignRecord, after: DesignRecord) -> bool:
    """Whether text inside contracts, events or the saga differs. Only a person can tell whether it means the same."""
    changes = [change for change in compare(before, after) if change.spec and change.spec.is_wording]
    return any(change.section in TERMS for change in changes) or bool(list_annotated_places(before, after))


def rewords_general_notes(before: DesignRecord, after: DesignRecord) -> bool:
    """Whether a note differs that may state terms outside their chapters, as the notes of an imported page do."""
    places = {note.about or note.section or "" for note in set(before.notes) ^ set(after.notes)}
    return any(pointers.get_section(place) not in OWN_AFFAIRS for place in places)


def list_annotated_places(before: DesignRecord, after: DesignRecord) -> set[str]:
    """Return the places inside contracts, events or the saga whose notes have changed."""
    places = {note.about or note.section or "" for note in set(before.notes) ^ set(after.notes)}
    # The saga stands in that chapter.
    if "consistency" in places and after.saga.steps:
        places.add("saga")
    return {place for place in places if pointers.get_section(place) in TERMS}


def _drop_texts(node: Any, traits: tuple[Trait, ...]) -> Any:
    """Return the design without the texts that have these traits. Their links stay, unless the address is free."""
    if isinstance(node, tuple):
        return [_drop_texts(element, traits) for element in node]
    if not isinstance(node, Part):
        return node
    design = {name: _drop_texts(field, traits) for name, field in node}
    free_addresses = list_fields_with(Trait.FREE_ADDRESS, type(node))
    for trait in traits:
        for name in list_fields_with(trait, type(node)):
            design[name] = None if name in free_addresses else list_links(design[name] or "")
    return design


def list_links(text: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the targets of a text's links, and the addresses that it shows."""
    return list_link_targets(text), _ADDRESS.findall(text)
