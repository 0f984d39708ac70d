"""Carries the change of one record over to another.

`before` and `after` are the source record around its change, and `target` is the record that gets the change.
"""

import re
from dataclasses import dataclass, field
from typing import Any

from ..diff import Change, compare
from ..diff.matching import find_shared_keys, match, match_full_keys
from ..fields.specs import find_spec
from ..record import DesignRecord, documents, labels, pointers
from ..record.contracts import BaseUrl, Contract, Operation
from ..record.error_rows import ErrorRow
from ..record.findings import InvalidRecord
from ..row_order import does_order_matter, merge_order
from . import merging
from .apis import ApiTraits, find_operation_step, identify_route, index_contracts
from .edits import ASKED, DoesNotFit, Edit, apply_edits

_OF_ANY_API = re.compile(r"policy(?!.*provider_)|errors|fallback|criticality|classification|rto|rpo|expected_")
"""The fields of a contract that say nothing about its provider."""
_CONSUMERS_OWN = (
    *("scopes", "consumer", "expected_requests_per_minute", "fallback", "consumer_groups", "consumed_by"),
    *("dead_letter", "dead_letter_queue", "store", "project", "purpose", "impact_if_down", "parties", "target"),
    *("escalation", "dashboard_url"),
)
"""Even where two records agree on these, the author's new value may be right only for the author's."""
_NEW_ROW = "[#0]"
"""A pointer's step that matches no row, because positions begin at 1. An edit with it appends a row."""


@dataclass(slots=True)
class Copy:
    edits: list[Edit] = field(default_factory=list)
    doubts: list[str] = field(default_factory=list)
    """Why a person has to decide whether the record gets these edits."""
    questions: dict[str, str] = field(default_factory=dict)
    """Why a person has to type a list, by its path."""


def copy_change(before: DesignRecord, after: DesignRecord, target: DesignRecord) -> Copy:
    """Return the edits that make the same change in `target`, except in operations that it doesn't use."""
    copy = Copy()
    changes = compare(before, after)
    for change in changes:
        if change.section == "attachments":
            raise DoesNotFit("Attachments are not copied to other records.")
        if change.kind == "moved":
            continue
        if path := _translate(change, before, target):
            _add_edit(copy, change, _build_edit(change, path, after), target)
    for change in _list_order_changes(changes):
        _add_order(copy, change, before, after, target)
    if not copy.edits:
        raise DoesNotFit("It doesn't use what changes.")
    return copy


def _add_edit(copy: Copy, change: Change, edit: Edit, target: DesignRecord) -> None:
    """Add an edit, merged with the target's own value, and any doubt or question about it."""
    place = labels.format_path(edit.path.removesuffix(_NEW_ROW))
    try:
        stored = pointers.resolve(target, edit.path)
    except KeyError:
        stored = None
    own, old = _blank_to_none(documents.dump(stored)), _blank_to_none(change.before)
    if change.spec:
        try:
            edit.value = _blank_to_none(merging.merge(change.spec, old, edit.value, own))
        except merging.Unclear as unclear:
            reason = f"The change of {place} isn't clear here: {unclear}."
            if not (edit.is_list and Edit(edit.path, own).is_typable):
                raise DoesNotFit(reason) from None
            # The author has to type this list.
            edit.value = ASKED
            copy.questions[edit.path] = reason
    copy.edits.append(edit)
    if edit.value == own:
        return
    if merging.is_unordered(change.spec):
        own, old = set(own or ()), set(old or ())
    # An operation is known by its route, whatever each consumer has written about it.
    if own != old and not isinstance(stored, Operation):
        copy.doubts.append(f"It has its own value: {place}.")
    elif _is_consumers_own(edit, target):
        copy.doubts.append(f"Each consumer has its own value: {place}.")


def _list_order_changes(changes: list[Change]) -> list[Change]:
    """Return a change of the whole list for each ordered list with a new or moved row."""
    by_path = {}
    for change in changes:
        spec = find_spec(change.path)
        if change.spec is None and change.kind in ("added", "moved") and spec and spec.meaning.is_ordered:
            path, old_path = _strip_row(change.path), _strip_row(change.was or change.path)
            by_path[path] = Change(path, change.titles, "changed", spec=spec, was=old_path)
    return list(by_path.values())


def _strip_row(pointer: str) -> str:
    return pointer.removesuffix(pointers.split(pointer)[-1])


def _add_order(copy: Copy, change: Change, before: DesignRecord, after: DesignRecord, target: DesignRecord) -> None:
    """Copy a change of order. The other edits append new rows. A row is known here by its index after those edits."""
    path = _translate(change, before, target)
    if path is None or change.spec is None:
        return
    try:
        edited = apply_edits(target, [edit for edit in copy.edits if edit.path.startswith(f"{path}[")])
    except InvalidRecord:
        # The preview applies the same edits, and names the problem.
        return
    rows, source_rows = _resolve_rows(edited, path), _resolve_rows(after, change.path)
    # `match` maps the indexes of its second list to those of its first. `mine` leads from the changed source to the
    # target's rows, and `origins` to the source before its change. So `base` has the target's rows in the source's old
    # order, and the values of `mine` have them in its new order.
    mine = match(rows, source_rows)
    origins = match(_resolve_rows(before, change.was), source_rows)
    base = [mine[index] for index in sorted(origins, key=origins.__getitem__) if index in mine]
    new_rows = set(mine.values()) - set(base) - match(_resolve_rows(target, path), rows).keys()
    order = merge_order(base, list(mine.values()), [index for index in range(len(rows)) if index not in new_rows])
    if order.has_my_moves or order.preferred != sorted(order.preferred):
        copy.edits.append(Edit(path, order.preferred, is_order=True))
    if order.is_disputed and does_order_matter(change.spec, rows):
        names = ", ".join(rows[index].item_key or "unnamed" for index in order.preferred)
        copy.doubts.append(f"It has its own order of {labels.format_path(path)}. The new order would be: {names}.")


def _blank_to_none(plain: Any) -> Any:
    return None if plain == [] else plain


def _is_consumers_own(edit: Edit, target: DesignRecord) -> bool:
    """Whether the edit sets a value that is usually different for each consumer."""
    steps = pointers.split(edit.path)
    if steps[0] == "parties" and len(steps) > 2:
        return bool(pointers.resolve(target, "".join(steps[:2])).role == "consumer")
    names = {*steps, *edit.value} if isinstance(edit.value, dict) else set(steps)
    return not names.isdisjoint(_CONSUMERS_OWN)


def list_own_edits(before: DesignRecord, after: DesignRecord) -> list[Edit]:
    """Return the values of a change that can still be corrected in `after` itself."""
    changes = [change for change in compare(before, after) if change.kind in ("added", "changed")]
    edits = [_build_edit(change, change.path, after) for change in changes]
    return [edit for edit in edits if edit.is_typable]


def list_changed_apis(before: DesignRecord, after: DesignRecord) -> list[ApiTraits]:
    """Return the APIs of the changed contracts, or of all if the change is elsewhere."""
    changed = [contract for contract in before.contracts if contract not in after.contracts]
    return [ApiTraits.of(contract) for contract in changed or before.contracts]


def _build_edit(change: Change, path: str, after: DesignRecord) -> Edit:
    if change.kind == "removed":
        return Edit(path, None)
    content = pointers.resolve(after, change.path)
    if change.kind == "renamed":
        return Edit(f"{path}.{content.KEY}", change.after)
    if isinstance(content, BaseUrl) and content.environment and content.url:
        return Edit(f"{path}.url", content.url)
    return Edit(path, change.after)


def _translate(change: Change, before: DesignRecord, target: DesignRecord) -> str | None:
    """Return the pointer in the target, or None for an operation that it doesn't use."""
    steps = pointers.split(change.was or change.path)
    source_path = path = ""
    for number, step in enumerate(steps, 1):
        if not step.startswith("["):
            source_path = pointers.join(source_path, step)
            path = pointers.join(path, step)
            continue
        if change.kind == "added" and number == len(steps):
            return _place_new_row(change, path, step, target)
        source_path += step
        source = pointers.resolve(before, source_path)
        rows = _resolve_rows(target, path)
        if isinstance(source, Contract):
            path = _find_contract(source, target, ".".join(steps[number:]))
        elif isinstance(source, Operation):
            contract = pointers.resolve(target, path.removesuffix(".operations"))
            own_step = find_operation_step(contract, identify_route(source))
            if own_step is None:
                return None
            path += own_step
        elif source in rows:
            path += pointers.list_item_steps(rows)[rows.index(source)]
        elif isinstance(source, ErrorRow) and source.status in find_shared_keys(
            rows, _resolve_rows(before, source_path.removesuffix(step))
        ):
            if not (pairs := match_full_keys(rows, [source])):
                raise DoesNotFit(f"It has no error {source.full_key}.")
            path += pointers.list_item_steps(rows)[pairs[0]]
        elif not step.startswith("[#") and (step in pointers.list_item_steps(rows) or source.KEY == "environment"):
            path += step
        else:
            raise DoesNotFit(f"It has no {labels.format_path(path + step)}.")
    return path


def _place_new_row(change: Change, path: str, step: str, target: DesignRecord) -> str:
    """Return the pointer in the target for a row that the change adds. Raises DoesNotFit."""
    rows = _resolve_rows(target, path)
    if step.startswith("[#"):
        plain_rows: list[Any] = documents.dump(rows)
        if change.after in plain_rows:
            return path + pointers.list_item_steps(rows)[plain_rows.index(change.after)]
        return path + _NEW_ROW
    if step in pointers.list_item_steps(rows) and not path.endswith(".base_urls"):
        own_row = pointers.resolve(target, path + step)
        if own_row != type(own_row).model_validate(change.after):
            raise DoesNotFit(f"It has its own {labels.format_path(path + step)}.")
    return path + step


def _resolve_rows(record: DesignRecord, path: str) -> tuple[Any, ...]:
    try:
        return tuple(pointers.resolve(record, path))
    except KeyError:
        return ()


def _find_contract(source: Contract, target: DesignRecord, field_path: str) -> str:
    """Return the pointer of the target's contract for the same API. For a field of `_OF_ANY_API`, any may do."""
    contracts = ApiTraits.of(source).find_contracts(target)
    if not contracts and _OF_ANY_API.match(field_path):
        contracts = index_contracts(target)
    if not contracts:
        raise DoesNotFit("It doesn't use this API.")
    if len(contracts) > 1:
        raise DoesNotFit("It has several contracts that the change could mean.")
    return next(iter(contracts))
