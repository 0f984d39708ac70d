"""Starts further rounds of a review."""

from registry.authoring import revisions
from registry.models import Revision
from registry.review import reviews, submitting
from tests.drafts import save_section

REVIEW = "/integrations/orders-to-payments/review/"


def submit_again(review, by, **overview):
    review.refresh_from_db()
    if review.is_open:
        reviews.withdraw(review, by=by, reason="Not ready")
    draft = Revision.objects.get(pk=review.revision_id)
    draft = save_section(draft, "overview", draft.document["overview"] | overview, by=by, if_match=draft.etag)
    reasons = {finding.key: "As agreed." for finding in revisions.list_findings(draft)}
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Again", justifications=reasons)
