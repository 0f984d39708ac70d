"""A change of wording has two signatures, so its documents also have the last full approval."""

import pytest

from registry.authoring import revisions
from registry.models import Integration, Organisation
from tests.console.browsing import sign_in
from tests.drafts import save_section
from tests.registry.exporting.exported_text import extract_text
from tests.states import submit


@pytest.mark.long("authoring")
@pytest.mark.programs
def test_the_last_full_approval_is_printed_only_after_changes_of_wording(approved, ann, cora, sign):
    Organisation.objects.update_or_create(pk=1, defaults={"has_wording_rule": True})

    def change(section, **values):
        draft = revisions.start_draft(Integration.objects.get(), by=ann)
        draft = save_section(draft, section, draft.document.get(section, {}) | values, by=ann, if_match=draft.etag)
        review = submit(draft, by=ann)
        sign(review, *review.minimums)
        return review

    def read(name):
        response = sign_in(ann).get(f"/integrations/{approved.slug}/exports/{name}/")
        return response.text if name in ("html", "markdown") else extract_text(name, response.content)

    full_review = change("sla", rto="PT3H")
    assert "full approval" not in read("html")
    for purpose in ("To pay.", "To pay for orders."):
        assert len(change("overview", purpose=purpose).minimums) == 2
    for name in ("pdf", "docx", "html", "markdown"):
        assert (
            cora.name
            in " ".join(read(name).split()).partition(f"Only wording has changed since version {full_review.version},")[
                2
            ]
        )
