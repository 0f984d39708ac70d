"""Sections of a review that a user marked as viewed."""

from typing import Any

from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Problem
from registry.models import Person, Review, ViewedSection
from registry.support.errors import Invalid


def get_sections(review: Review, *, by: Person) -> frozenset[str]:
    """Return the sections the user marked as viewed and that haven't changed since."""
    marks = ViewedSection.objects.filter(person=by, revision=review.revision_id)
    return frozenset(
        viewed_section.section
        for viewed_section in marks
        if _get_hash(review, viewed_section.section) == viewed_section.section_hash
    )


def mark(review: Review, section: str, *, is_viewed: bool, by: Person) -> None:
    """Mark a section of this round as viewed, or remove the mark."""
    if section not in SECTIONS:
        raise Invalid([Problem("section", "is not a section of a design record", "Choose one of its sections.")])
    lookup: dict[str, Any] = {"person": by, "revision_id": review.revision_id, "section": section}
    if is_viewed:
        defaults = {"section_hash": _get_hash(review, section)}
        ViewedSection.objects.update_or_create(**lookup, defaults=defaults)
    else:
        ViewedSection.objects.filter(**lookup).delete()


def _get_hash(review: Review, section: str) -> str:
    """A section without a hash, such as notes that were all removed, is the same as in an empty record."""
    section_hash: str = review.section_hashes.get(section) or documents.hash_content(DesignRecord())
    return section_hash
