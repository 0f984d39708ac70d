"""What the pages say of a retired integration."""

import pytest

from registry.models import Person
from registry.services.authoring import lifecycle, revisions
from tests.console.browsing import sign_in, text
from tests.reporting import SLUG, send_report

pytestmark = pytest.mark.quick
REASON = "The bank has a new API."
OVERVIEW = f"/integrations/{SLUG}/"


@pytest.mark.slow
def test_the_overview_says_who_retired_it_and_what_is_served_and_used(approved, ann):
    lifecycle.retire(approved, by=ann, reason=REASON)
    page = text(sign_in(ann).get(OVERVIEW))
    assert f"Retired by {ann.name} on" in page
    assert REASON in page
    assert "1.0 is still live in Local, Staging and Production." in page
    assert "No instance reported in the last hour." in page
    assert "No version is live" not in page
    send_report("pod", release=1)
    assert "1 instance of Order Service in Production" in text(sign_in(ann).get(OVERVIEW))


@pytest.mark.slow
def test_another_company_does_not_see_the_reason_of_the_audit_log(approved, ann, cora):
    lifecycle.retire(approved, by=ann, reason=REASON)
    Person.objects.filter(pk=cora.pk).update(is_external=True)
    page = text(sign_in(cora).get(OVERVIEW))
    assert "Retired by" in page
    assert REASON not in page


def test_its_draft_is_no_task(approved, ann):
    revisions.start_draft(approved, by=ann)
    browser = sign_in(ann)
    assert "My drafts" in text(browser.get("/"))
    lifecycle.retire(approved, by=ann, reason=REASON)
    assert "My drafts" not in text(browser.get("/"))
    assert "It can no longer be changed." in text(browser.get(f"{OVERVIEW}submit/"))


def test_connect_a_service_says_that_it_is_retired(approved, ann):
    browser, sentence = sign_in(ann), f"{approved.name} is retired."
    assert sentence not in text(browser.get(f"{OVERVIEW}live/connect/"))
    lifecycle.retire(approved, by=ann, reason=REASON)
    assert sentence in text(browser.get(f"{OVERVIEW}live/connect/"))
