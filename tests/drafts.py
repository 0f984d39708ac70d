"""Changes to drafts that tests make in one line."""

from typing import Any

from registry.authoring import revisions
from registry.design.record import documents
from registry.models import Person, Revision


def save_section(draft: Revision, section: str, content: Any, *, by: Person, if_match: str) -> Revision:
    stored = Revision.objects.get(pk=draft.pk)
    return revisions.save(draft, {**documents.dump(stored.record), section: content}, by=by, if_match=if_match)
