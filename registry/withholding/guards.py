"""Keeps withheld text from coming back unnoticed."""

import json
from collections.abc import Iterable, Mapping

from registry.access import withholding
from registry.design.change_sets.summaries import summarize
from registry.design.diff import Verdict
from registry.design.record import DesignRecord, pointers
from registry.design.record.findings import Problem
from registry.design.withheld_text import MARKER
from registry.models import Review, Revision
from registry.support import advice
from registry.support.errors import Conflict, Invalid
from registry.withholding import places

RELEASE_WARNING = "This version contains withheld text. Services receive their settings with the original text."


def refuse_in_record(record: DesignRecord) -> None:
    """Refuse a record with withheld text or a marker.

    Nobody can sign what they can't read, and a marker must not replace a value.
    """
    _refuse(pointers.iter_texts(record))


def refuse_typed(fields: Mapping[str, object], before: Mapping[str, object] | None = None, *, slug: str = "") -> None:
    """Refuse withheld text or a marker in typed fields, unless they are the same as `before`.

    This is for the rows of editable tables, which are shown unmasked.
    """
    if not before:
        _refuse({"slug": slug, **fields}.items())
    else:
        _refuse((name, typed) for name, typed in fields.items() if typed != before.get(name))


def _refuse(fields: Iterable[tuple[str, object]]) -> None:
    withheld_texts = withholding.list_texts()
    if not withheld_texts:
        return
    for path, typed in fields:
        text = typed if isinstance(typed, str) else json.dumps(typed, ensure_ascii=False, default=lambda _: None)
        if MARKER.search(text) or any(withheld.is_in(text) for withheld in withheld_texts):
            raise Invalid([Problem(path, "contains text that was withheld", "Write something else there.")])


def require_readable(review: Review, base: Revision | None) -> None:
    """Refuse to sign a change of which a part would be masked.

    The record itself has no withheld text, but a formatted number can match some, and its files may contain some.
    """
    withheld_texts = withholding.list_texts()
    if not withheld_texts:
        return
    lines = summarize(base.record if base else None, review.record, Verdict()).lines
    for withheld in withheld_texts:
        if any(withheld.is_in(str(line)) for line in lines) or places.is_in_files(withheld, review.revision):
            fix = "Ask an administrator to show the text again, or ask the author to change it."
            raise Conflict(f"A part of this change is withheld, as text {withheld.number}, so nobody can sign it.", fix)


def has_withheld_text(revision: Revision) -> bool:
    for withheld in withholding.list_texts():
        if withheld.short_marker in json.dumps(revision.document):
            return True
        if withholding.mask_column("document", revision.document, withheld) != revision.document:
            return True
    return False


def warn_about_release(revision: Revision) -> None:
    if has_withheld_text(revision):
        advice.warn(RELEASE_WARNING)


def find_affected_versions(keys: list[int]) -> set[int]:
    if not withholding.list_texts():
        return set()
    revisions = Revision.objects.filter(pk__in=keys).only("document")
    return {revision.pk for revision in revisions if has_withheld_text(revision)}
