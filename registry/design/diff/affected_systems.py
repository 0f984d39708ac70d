"""The systems whose contract, event or saga step is new or changed."""

from collections.abc import Collection, Mapping
from itertools import combinations

from ..record import DesignRecord, pointers
from ..record.system_names import SystemNames
from .changes import compare
from .matching import match
from .wording import TERMS, list_annotated_places


def find_affected_systems(
    before: DesignRecord | None, after: DesignRecord, catalog: Mapping[str, str], described: Collection[str] = ()
) -> set[str]:
    """Return the slugs of the systems that a changed contract, event or saga step names in either version.

    `catalog` has the names of systems by their slugs. `described` are the sections whose API description has changed.
    """
    before = before or DesignRecord()
    changed_pointers = {*described, *list_annotated_places(before, after), *_list_reordered_steps(before, after)}
    for change in compare(before, after):
        if change.kind not in ("moved", "reformatted"):
            changed_pointers |= {change.path, change.was}
    places = {_to_row(pointer) for pointer in changed_pointers if pointers.get_section(pointer) in TERMS}
    is_saga_changed = any(pointers.get_section(place) == "saga" for place in places)
    systems = set()
    for record in (before, after):
        names = SystemNames(record, catalog)
        for reference in names.references:
            is_orchestrator = reference.meaning.names_system == "orchestrator"
            if {reference.section, _to_row(reference.pointer)} & places or (is_orchestrator and is_saga_changed):
                systems.add(names.identify(reference))
    return systems - {""}


def _list_reordered_steps(before: DesignRecord, after: DesignRecord) -> list[str]:
    """Both steps of a swap count, although a comparison only calls one of them moved."""
    steps = pointers.list_item_steps(after.saga.steps)
    indexes: set[int] = set()
    for (index, origin), (later_index, other_origin) in combinations(
        match(before.saga.steps, after.saga.steps).items(), 2
    ):
        if origin > other_origin:
            indexes |= {index, later_index}
    return [f"saga.steps{steps[index]}" for index in indexes]


def _to_row(pointer: str) -> str:
    """Return the pointer of the contract, event or step, or the section if it leads into none."""
    row = ""
    try:
        steps = pointers.split(pointer)
    except ValueError:
        steps = []
    for step in steps:
        if step.startswith("["):
            return row + step
        row = pointers.join(row, step)
    return pointers.get_section(pointer)
