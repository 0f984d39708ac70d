"""Notices about a review's date, and its readers' answers. The inbox announces the request to read itself."""

from registry.access import signers
from registry.models import Person, Reader, Review, Revision
from registry.notifications import kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def build_reading_path(revision: Revision) -> str:
    return build_path("design" if revision.may_change else "review", revision.integration.slug)


def notify_agreed(reader: Reader, revision: Revision) -> None:
    name = f"{revision.integration.name} {revision.version}"
    text = f"{reader.person.name} has read {name}, and says that it looks good. That is no signature."
    notify([reader.asked_by], kinds.READER_AGREED, f"Looks good: {name}", text, build_reading_path(revision))


def notify_due_date_changed(review: Review, *, by: Person) -> None:
    """Tell those whose signature is missing."""
    name = f"{review.integration.name} {review.version}"
    text = f"{by.name} has moved the due date of {name} to {review.due_at:%d %B %Y}."
    notify(
        signers.find_first_roles(review).keys() - {by}, kinds.DUE_DATE_CHANGED, f"New due date: {name}", text, review
    )
