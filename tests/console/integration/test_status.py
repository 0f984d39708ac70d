"""The header, the list and the search name a state alike."""

import pytest
from django.utils.html import strip_tags

from tests import sample_data
from tests.console.browsing import markup, sign_in
from tests.registry.review.signing_steps import submit


@pytest.mark.long("monitoring")
def test_all_pages_follow_an_integration_through_its_states(draft, ann, sign):
    browser = sign_in(ann)

    def check(header, state):
        assert header in strip_tags(markup(browser.get("/integrations/orders-to-payments/", follow=True)))
        for url in ("/integrations/", "/search/?q=orders"):
            assert f"{state}</span>" in markup(browser.get(url))

    check("0.1 draft", "Draft")
    review = submit(ann)
    check("0.1 in review", "In review")
    sign(review)
    check("Production · 1.0", "Live")
    submit(ann, overview=sample_data.DOCUMENT["overview"] | {"purpose": "Pay for orders."})
    check("1.1 in review", "In review")
