"""Turns a difference into a draft. Nothing that is served changes without signatures."""

import functools
import operator
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.authoring import revisions
from registry.design.record import documents, pointers
from registry.models import Observation, Person, Revision, locks
from registry.support.errors import Conflict


@transaction.atomic
def propose_fix(observation: Observation, *, by: Person) -> Revision:
    """Put the proposed values into the open draft or a new one, and the evidence into its change note."""
    if not observation.fix or observation.integration is None or observation.ended_at:
        raise Conflict("There is no value to propose for this entry.", "Reload the list.")
    permissions.require_writer(by, observation.integration)
    integration = locks.lock_integration(observation.integration.pk)
    draft = integration.current
    if draft is None or integration.current_id == integration.in_force_id:
        draft = revisions.start_draft(integration, by=by)
    revisions.require_open(integration, draft)
    document = documents.dump(draft.record)
    old_hash = draft.content_hash
    for pointer, proposed in observation.fix.items():
        _set_value(document, draft, pointer, proposed)
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    if draft.content_hash != old_hash:
        evidence = (
            f"{observation.title} in {observation.environment.name}. Designed: {observation.designed}. "
            f"Observed: {observation.observed}. {observation.evidence}, as of {timezone.now():%d %B %Y}."
        )
        draft.change_note = f"{draft.change_note}\n{evidence}".strip()[-2_000:]
        draft.save(update_fields=("change_note",))
    return draft


def _set_value(document: dict[str, Any], draft: Revision, pointer: str, proposed: Any) -> None:
    try:
        *steps, last = pointers.to_location(draft.record, pointer)
        parent: Any = functools.reduce(operator.getitem, steps, document)  # type: ignore[arg-type]
    except KeyError, IndexError, ValueError:
        raise Conflict(f"The open draft no longer has {pointer}.", "Change the value in the editor.") from None
    parent[last] = proposed
