"""Saves a whole record to a draft, and merges it with changes that others saved since the form was opened.

To seal is here to sign data for a hidden field, so that the browser can't change it.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from registry.authoring import revisions
from registry.design.merge import MergeResult, Side, merge
from registry.design.phrases import join_words
from registry.design.record import documents
from registry.document.sealing import seal, unseal
from registry.models import Person, Revision
from registry.support.errors import Conflict, Stale

MAX_MERGES = 5
"""How often a save is merged and retried while others keep saving."""


@dataclass(frozen=True, slots=True)
class Base:
    """The document that a form was opened with."""

    etag: str
    document: dict[str, Any]

    @property
    def sealed(self) -> str:
        """The base as a value for a form field."""
        return seal([self.etag, self.document])

    @classmethod
    def from_draft(cls, draft: Revision) -> Base:
        return cls(draft.etag, documents.dump(draft.record))

    @classmethod
    def from_form_value(cls, text: str) -> Base | None:
        """Return the base in a form field, or None if there is no valid one."""
        match unseal(text):
            case [str(etag), dict(document)]:
                return cls(etag, document)
        return None


@dataclass(frozen=True, slots=True)
class SaveRequest:
    """A requested change to a draft."""

    draft: Revision
    base: Base
    document: dict[str, Any]
    by: Person

    def name_other_writers(self) -> str:
        return name_other_writers(self.draft, self.base.etag, by=self.by)


@dataclass(frozen=True, slots=True)
class SaveResult:
    """The saved draft, and whether it was merged with changes by others."""

    revision: Revision
    was_merged: bool = False


class EditConflict(Exception):
    """Both sides changed the same fields, so the user has to choose."""

    def __init__(self, work: SaveRequest, theirs: Base, merged: MergeResult) -> None:
        super().__init__("both sides changed the same fields")
        self.work = work
        self.theirs = theirs
        self.merged = merged

    @property
    def sealed(self) -> str:
        """The conflict as a value for a form field, kept while the user chooses."""
        base = self.work.base
        theirs = self.theirs
        return seal([base.etag, theirs.etag, base.document, self.work.document, theirs.document])


def save(work: SaveRequest) -> SaveResult:
    """Save the change, merged with changes of others. Raises EditConflict if both sides changed the same fields."""
    etag, document, was_merged = work.base.etag, work.document, False
    for _ in range(MAX_MERGES):
        try:
            return SaveResult(revisions.save(work.draft, document, by=work.by, if_match=etag), was_merged)
        except Stale as error:
            theirs = Base(error.current_etag, error.current_document)
            merged = _merge(work.base.document, work.document, theirs.document)
            if merged.conflicts:
                raise EditConflict(work, theirs, merged) from None
            etag, document, was_merged = theirs.etag, documents.dump(merged.record), True
    raise Conflict("Others are saving this record right now.", "Save again in a moment.")


def unseal_conflict(draft: Revision, sealed: str, *, by: Person) -> EditConflict | None:
    """Return the conflict from the form field in which it was kept while the user chose."""
    match unseal(sealed):
        case [str(base_etag), str(etag), dict(base), dict(mine), dict(theirs)]:
            work = SaveRequest(draft, Base(base_etag, base), mine, by)
            return EditConflict(work, Base(etag, theirs), _merge(base, mine, theirs))
    return None


def resolve_conflict(conflict: EditConflict, take: Mapping[str, Side]) -> SaveRequest:
    """Return what to save after the user has chosen a side for every field."""
    work = conflict.work
    record = _merge(work.base.document, work.document, conflict.theirs.document, take).record
    return SaveRequest(work.draft, conflict.theirs, documents.dump(record), work.by)


def _merge(
    base: dict[str, Any], mine: dict[str, Any], theirs: dict[str, Any], take: Mapping[str, Side] | None = None
) -> MergeResult:
    return merge(documents.parse(base), documents.parse(mine), documents.parse(theirs), take=take)


def name_other_writers(draft: Revision, etag: str, *, by: Person) -> str:
    """Name the users who saved since this ETag, as the subject of a sentence."""
    names = revisions.list_other_editors(draft, etag, exclude=by)
    return join_words(names) or "You, in another place,"
