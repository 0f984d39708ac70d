"""Changes single values of a draft, which a program names by their pointers."""

import re
from collections.abc import Mapping
from typing import Any

from django.db import transaction

from registry.authoring import revisions, unknown_fields
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part
from registry.design.record.contracts import Response
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing import annotations
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities
from registry.models import Environment, Person, Revision, locks
from registry.support.errors import Invalid

POINTER_FIX = "Write a path such as contracts[payments-api].policy.timeouts.read_ms."
IMPLIED_KEYS = ("environment", "operation", "status")
"""A path creates the items with these keys on its way. With a free name, a typing mistake would create one too."""


@transaction.atomic
def save(
    draft: Revision, values: Mapping[str, Any], *, by: Person, if_match: str, pinned_release: str = ""
) -> Revision:
    """Save what the program would send after reading the record and changing it."""
    integration, locked_draft = locks.lock_revision(draft.pk)
    revisions.require_open(integration, locked_draft)
    revisions.require_fresh(locked_draft, if_match)
    before = record = unknown_fields.hide(locked_draft.record, pinned_release)
    for pointer, value in values.items():
        try:
            record = _set_value(record, pointer, value)
        except InvalidRecord as error:
            raise Invalid(error.problems) from None
    after = Draft(record, Identities().follow(before, record))
    document = documents.dump(annotations.follow_places(Draft(before, Identities()), after).record)
    return revisions.save(locked_draft, document, by=by, if_match=if_match, pinned_release=pinned_release)


def _set_value(record: DesignRecord, pointer: str, value: Any) -> DesignRecord:
    """Set the value at a pointer, adding missing items. An error for an unknown field lists the valid ones."""
    try:
        steps = pointers.split(pointer)
    except ValueError:
        steps = []
    if not steps:
        raise _build_refusal(pointer, POINTER_FIX)
    place = ""
    for depth, step in enumerate(steps, start=1):
        node = pointers.resolve(record, place)
        if isinstance(node, Part):
            if step not in vars(node):
                raise _build_refusal(pointer, f"Instead of {step[:100]}, choose from: {', '.join(vars(node))}.")
            place = pointers.join(place, step)
            continue
        if not isinstance(node, tuple):
            raise _build_refusal(pointer, f"End the path before {step[:100]}.")
        if step not in pointers.list_item_steps(node):
            is_whole = depth == len(steps)
            record = _add_item(record, place, step, pointer, value, is_whole=is_whole)
            if is_whole:
                return record
        place += step
    return documents.replace_value(record, pointer, value)


def _add_item(
    record: DesignRecord, list_pointer: str, step: str, pointer: str, value: Any, *, is_whole: bool
) -> DesignRecord:
    """`is_whole` says whether the value is the item itself, and not something in it."""
    siblings = pointers.resolve(record, list_pointer)
    contents = f"The list has {', '.join(pointers.list_item_steps(siblings)) or 'no items'}."
    if value is None:
        raise _build_refusal(pointer, contents)
    key_field = _find_key_field(record, list_pointer)
    if key_field is None or not step.startswith("[") or step.startswith("[#") or step == "[*]":
        raise _build_refusal(pointer, f"{contents} To add an item, send the whole list.")
    is_creatable = isinstance(value, dict) if is_whole else key_field in IMPLIED_KEYS
    if not is_creatable:
        raise _build_refusal(pointer, f"{contents} To add an item, end the path with its name, and send an object.")
    key = re.sub(r"\\(.)", r"\1", step[1:-1])
    choices = _list_valid_keys(record, list_pointer, key_field)
    if choices is not None and key not in choices:
        raise _build_refusal(pointer, f"There is no such {key_field}. Choose from: {', '.join(choices) or 'none'}.")
    is_number = _find_item_type(record, list_pointer) is Response and re.fullmatch("[0-9]{3}", key)
    fields = {key_field: int(key) if is_number else key} | (value if is_whole else {})
    record = documents.replace_value(record, list_pointer, [*documents.dump(siblings), fields])
    if step not in pointers.list_item_steps(pointers.resolve(record, list_pointer)):
        raise _build_refusal(pointer, f"The new item has another {key_field} than its path.")
    return record


def _find_item_type(record: DesignRecord, list_pointer: str) -> type[Part] | None:
    owner_pointer, _, name = list_pointer.rpartition(".")
    owner: Part = pointers.resolve(record, owner_pointer)
    return documents.get_part_type(type(owner).model_fields[name].annotation)


def _find_key_field(record: DesignRecord, list_pointer: str) -> str | None:
    item_type = _find_item_type(record, list_pointer)
    if item_type is Response:
        return "status"
    return item_type.KEY if item_type else None


def _list_valid_keys(record: DesignRecord, list_pointer: str, key_field: str) -> list[str] | None:
    """Return None if the key refers to nothing else."""
    if key_field == "environment":
        return list(Environment.objects.values_list("slug", flat=True))
    if key_field == "operation":
        contract = pointers.resolve(record, list_pointer.removesuffix(".policy.operations"))
        return [operation.name for operation in contract.operations if operation.name]
    return None


def _build_refusal(pointer: str, fix: str) -> Invalid:
    return Invalid([Problem(pointer[:300], "is not a place in this record", fix)])
