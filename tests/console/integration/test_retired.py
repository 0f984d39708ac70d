"""What the pages say of a retired integration."""

import pytest

from registry.accounts import tokens
from registry.authoring import lifecycle, revisions
from registry.models import Person
from registry.releases import overrides
from tests.console.browsing import form, sign_in, text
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


@pytest.mark.slow
def test_retiring_names_the_draft_and_the_override_and_then_shows_what_was_signed(approved, ann, oncall, catalog):
    draft = revisions.start_draft(approved, by=ann)
    document = draft.document | {"overview": draft.document["overview"] | {"purpose": "Never signed."}}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", by=oncall)
    assert "End override in Production" in text(sign_in(oncall).get(f"{OVERVIEW}live/"))
    browser = sign_in(ann)
    stale_answer = browser.post(f"{OVERVIEW}retire/", {"reason": REASON, "seen": ""})
    question = text(stale_answer)
    assert (stale_answer.status_code, "Nothing was retired" in question) == (409, True)
    assert "The draft 1.1 stays in the history" in question
    assert f"{oncall.name}’s override in Production runs on until" in question

    assert browser.post(f"{OVERVIEW}retire/", form(stale_answer)).status_code == 302
    design = text(browser.get(f"{OVERVIEW}design/"))
    assert ("Never signed." in design, "1.1 draft" in design) == (False, False)
    assert "Never signed." in text(browser.get(f"{OVERVIEW}design/?revision=1.1"))


@pytest.mark.slow
def test_a_system_that_still_fetches_settings_is_not_free_to_switch_off(approved, ann, ada, catalog, client):
    lifecycle.retire(approved, by=ann, reason=REASON)
    system, production = catalog.systems["order-service"], catalog.environments["production"]
    _, secret = tokens.issue_service(name="orders", system=system, environment=production, by=ada)
    browser = sign_in(ann)
    assert "it can be switched off" in text(browser.get("/systems/order-service/"))
    client.get(f"/api/v1/settings/{SLUG}", headers={"Authorization": f"Bearer {secret}"})
    page = text(browser.get("/systems/order-service/"))
    assert ("It still asks for settings" in page, "switched off" in page) == (True, False)
