"""Changes single values of a draft, which a program names by their pointers."""

from collections.abc import Mapping
from typing import Any

from django.db import transaction

from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing import annotations
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities
from registry.models import Person, Revision
from registry.services import locks
from registry.services.authoring import revisions, unknown_fields
from registry.support.errors import Invalid

POINTER_FIX = "Write a path such as contracts[payments-api].policy.timeouts.read_ms."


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
        if fix := _explain_missing_place(record, pointer):
            raise Invalid([Problem(pointer[:300], "is not a place in this record", fix)])
        try:
            record = documents.replace_value(record, pointer, value)
        except InvalidRecord as error:
            raise Invalid(error.problems) from None
    after = Draft(record, Identities().follow(before, record))
    document = documents.dump(annotations.follow_places(Draft(before, Identities()), after).record)
    return revisions.save(locked_draft, document, by=by, if_match=if_match, pinned_release=pinned_release)


def _explain_missing_place(record: DesignRecord, pointer: str) -> str:
    """Say what there is where the pointer goes astray. Return "" if it doesn't."""
    try:
        steps = pointers.split(pointer)
    except ValueError:
        return POINTER_FIX
    node: Any = record
    for step in steps:
        if isinstance(node, Part):
            children = vars(node)
            fix = f"Instead of {step[:100]}, choose from: {', '.join(children)}."
        elif isinstance(node, tuple):
            children = dict(zip(pointers.list_item_steps(node), node, strict=True))
            fix = f"The list has {', '.join(children) or 'no items'}. To add an item, send the whole list."
        else:
            return f"End the path before {step[:100]}."
        if step not in children:
            return fix
        node = children[step]
    return "" if steps else POINTER_FIX
