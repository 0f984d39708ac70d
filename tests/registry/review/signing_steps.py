"""Submits and signs a version whose teams have changed."""

from registry.access import permissions
from registry.authoring import revisions
from registry.models import FIVE_ROLES, Integration, Review
from registry.review import reviews, submitting
from tests import sample_data

ALL_FIVE: dict[str, int] = dict.fromkeys(FIVE_ROLES, 1)
CONSUMER, PROVIDER = sample_data.DOCUMENT["parties"]


def submit(author, **sections):
    integration = Integration.objects.get()
    draft = revisions.start_draft(integration, by=author) if integration.in_force else integration.revisions.get()
    draft = revisions.save(draft, draft.document | sections, by=author, if_match=draft.etag)
    justifications = {finding.key: "Agreed." for finding in revisions.list_findings(draft)}
    return submitting.submit(draft, by=author, if_match=draft.etag, change_note="Change", justifications=justifications)


def sign_as(review, role, signer):
    return reviews.sign(review, role=role, by=signer, password=signer.username, seen_hash=review.content_hash)


def find_waiting(review, *people):
    """Return the usernames of those who can sign now, and check that their inboxes agree."""
    review = Review.objects.get(pk=review.pk)
    allowed = [
        person for person in people if any(offer.allowed for offer in permissions.list_role_offers(person, review))
    ]
    assert [person for person in people if Review.objects.waiting_for(person)] == allowed
    return [person.username for person in allowed]
