"""Whether someone may still be mailed a notice. Their rights can change while the e-mail waits."""

from collections.abc import Callable
from urllib.parse import urlsplit

from registry.access import permissions, scoping
from registry.models import Notice, Person, Review
from registry.support.page_paths import find_change_set_key, find_integration_slug

SIGN_REQUESTS = ("review.opened", "review.reminded")
RIGHTS_BY_KIND: dict[str, Callable[[Person], bool]] = {
    "change_set.proposed": permissions.may_edit,
    "redrive.needs_person": permissions.may_redrive,
    "reorganisation.requested": permissions.may_decide_reorganisations,
    "review.escalated": permissions.may_change,
    "revision.review_due": permissions.may_change,
    "webhook.gone": permissions.may_manage_catalog,
}
"""What the readers of other requests must be able to do."""


def may_be_mailed(notice: Notice, address: str) -> bool:
    person = notice.person
    if not person.is_active or person.email != address or not scoping.is_visible(notice, person):
        return False
    if notice.kind in SIGN_REQUESTS:
        return not _is_unable_to_sign(person, urlsplit(notice.url).path)
    return RIGHTS_BY_KIND.get(notice.kind, permissions.may_read)(person)


def _is_unable_to_sign(person: Person, page: str) -> bool:
    if change_set := find_change_set_key(page):
        reviews = Review.objects.open().filter(change_set_entry__change_set=change_set)
    else:
        reviews = Review.objects.open().filter(integration__slug=find_integration_slug(page) or "")
    return reviews.exists() and not reviews.waiting_for(person).exists()
