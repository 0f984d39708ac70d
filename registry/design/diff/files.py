"""Judges the changes to a file's layout, and to the texts that may hold one."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from ..compatibility import Effect
from ..compatibility.layouts import Difference, compare_layouts
from ..definitions.layouts import has_layout, is_positional
from ..flows import trace_contract
from ..record import DesignRecord, pointers
from ..record.contracts import Contract
from .changes import Change
from .matching import match

EffectsByChange = dict[tuple[str, str], list[Effect]]
"""By the kind and path of a change. These replace the general rules, also if there are none."""
_TABLE_OF_POSITIONS = re.compile(r"\| *(start|from|pos|offset)\w*[ .]?\w* *\|", re.IGNORECASE)
_MAY_HOLD_LAYOUT = "This text may hold the file's layout"
_NO_LAYOUT = "Layouts are only compared if every field has a start and a length in both versions"


def judge_files(old: DesignRecord, new: DesignRecord, changes: Sequence[Change]) -> EffectsByChange:
    effects: EffectsByChange = {}
    if not any(contract.protocol == "file" for contract in old.contracts):
        return effects
    old_steps, new_steps = pointers.list_item_steps(old.contracts), pointers.list_item_steps(new.contracts)
    for index, origin in match(old.contracts, new.contracts).items():
        before, after = old.contracts[origin], new.contracts[index]
        if before.protocol != "file" or before.definition.columns == after.definition.columns:
            continue
        prefixes = tuple(f"contracts{step}.definition.columns[" for step in (old_steps[origin], new_steps[index]))
        own_changes = [change for change in changes if change.path.startswith(prefixes)]
        if own_changes and has_layout(before.definition) and has_layout(after.definition):
            effects |= _judge_layouts(before, after, own_changes)
        else:
            for change in own_changes:
                if effect := _judge_without_layout(before, after, change):
                    effects[change.kind, change.path] = [effect]
    for change in _iter_changed_layout_texts(old, new, changes):
        subject = change.titles[1]
        effects[change.kind, change.path] = [Effect("not_compared", subject, f"it was {change.kind}", _MAY_HOLD_LAYOUT)]
    return effects


def _lacks_layout(contract: Contract) -> bool:
    definition = contract.definition
    is_incomplete = is_positional(definition) and not has_layout(definition)
    return contract.protocol == "file" and (is_incomplete or not definition.columns)


def _iter_changed_layout_texts(old: DesignRecord, new: DesignRecord, changes: Sequence[Change]) -> Iterator[Change]:
    """Yield the changes of notes and attachments that may hold a layout.

    Beside a layout, a note's table can still hold a further record type.
    """
    contracts = (*old.contracts, *new.contracts)
    lacks_layout = any(map(_lacks_layout, contracts))
    has_positions = any(has_layout(contract.definition) for contract in contracts)
    for change in changes:
        if change.section not in ("notes", "attachments") or change.kind in ("moved", "renamed"):
            continue
        is_content = change.path.endswith(("]", ".text", ".sha256"))
        has_table = has_positions and _TABLE_OF_POSITIONS.search(f"{change.before} {change.after}")
        if is_content and (lacks_layout or has_table):
            yield change


def _judge_without_layout(before: Contract, after: Contract, change: Change) -> Effect | None:
    *_, subject, label = change.titles
    name = change.spec.name if change.spec else ""
    if name == "description" and (_lacks_layout(before) or _lacks_layout(after)):
        return Effect("not_compared", subject, "its description changed", _MAY_HOLD_LAYOUT)
    if name in ("start", "length") and change.kind == "changed" and is_positional(before.definition):
        what = f"{label} is now {change.after} instead of {change.before}"
        return Effect("breaking", subject, what, f"{_name_reader(before)} can misread the file")
    is_first_position = not name and change.kind == "added" and "start" in change.after
    if is_first_position or name in ("start", "length", "record_type", "filler"):
        return Effect("not_compared", after.name or "A file", "the layout changed", _NO_LAYOUT)
    return None


def _judge_layouts(before: Contract, after: Contract, changes: Sequence[Change]) -> EffectsByChange:
    """Return the differences of two layouts as effects. Each difference is shown with one change of its row."""
    effects: EffectsByChange = {(change.kind, change.path): [] for change in changes}
    # In `contracts[x].definition.columns[y]`, the step with the index 4 is the column's.
    by_old_step, by_new_step = defaultdict(list), defaultdict(list)
    for change in changes:
        if change.kind == "moved":
            continue
        if change.spec or change.kind != "added":
            by_old_step[pointers.split(change.was or change.path)[4]].append(change)
        if change.spec or change.kind != "removed":
            by_new_step[pointers.split(change.path)[4]].append(change)
    old_columns, new_columns = before.definition.columns, after.definition.columns
    old_steps, new_steps = pointers.list_item_steps(old_columns), pointers.list_item_steps(new_columns)
    for difference in compare_layouts(old_columns, new_columns):
        causes = by_new_step[new_steps[difference.new.row]] if difference.new else []
        if difference.old and not causes:
            causes = by_old_step[old_steps[difference.old.row]]
        exact_causes = [change for change in causes if change.spec and change.spec.name == difference.cell]
        cause = (exact_causes or causes or changes)[-1]
        effects[cause.kind, cause.path].append(_build_effect(after, difference))
    return effects


def _build_effect(contract: Contract, difference: Difference) -> Effect:
    subject = " › ".join(filter(None, (contract.name or "A file", difference.record_type)))
    consequence = "can misread the file" if difference.verdict == "breaking" else "may or may not accept that"
    reason = f"{_name_reader(contract)} {consequence}"
    return Effect(difference.verdict, subject, difference.what, reason, is_rewording=difference.is_plain_description)


def _name_reader(contract: Contract) -> str:
    flow = trace_contract(contract)
    return f"Its reader, {flow.target}," if flow.kind == "message" and flow.target else "Its reader"
