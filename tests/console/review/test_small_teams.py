"""The pages of reviews with few people: submitting and signing at once, shortages, and the mark of working alone."""

import copy
import io
import subprocess
import sys
import zipfile

import pytest
from django.core.management import call_command

from registry.accounts import tokens
from registry.authoring import revisions
from registry.models import Event, Membership, Review, SignOff, Team
from registry.review import reviews
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.registry.review.signing_steps import submit

BASE = "/integrations/orders-to-payments"
SUBMIT, REVIEW = f"{BASE}/submit/", f"{BASE}/review/"
MARK = "alone, without a second person"


def send_submit_form(browser, **fields):
    return browser.post(SUBMIT, form(browser.get(SUBMIT), "submit") | {"change_note": "First"} | fields, follow=True)


@pytest.mark.long("review")
def test_submitting_signs_as_author(draft, ann):
    assert "Signed as author." in text(send_submit_form(sign_in(ann), password="ann"))
    assert SignOff.objects.get().role == "author"


@pytest.mark.long("review")
@pytest.mark.parametrize("fields", [{"password": ""}, {"password": "ann", "later": "1"}])
def test_the_author_can_sign_later(draft, ann, fields):
    assert "Sign as author next." in text(send_submit_form(sign_in(ann), **fields))
    assert not SignOff.objects.exists()


def test_a_wrong_password_submits_nothing_and_keeps_the_note(draft, ann):
    page = send_submit_form(sign_in(ann), password="wrong")
    assert "Not submitted. Wrong password." in text(page) and form(page, "submit")["change_note"] == "First"
    assert not Review.objects.exists()
    assert Event.objects.filter(kind="review.password_refused").count() == 1


def test_a_missing_address_in_production_is_said_before_the_first_approval(draft, ann):
    notice = "no URL for the provider in Production"
    assert notice not in text(sign_in(ann).get(SUBMIT))
    document = copy.deepcopy(draft.document)
    [contract] = document["contracts"]
    contract["base_urls"] = [row for row in contract["base_urls"] if row["environment"] != "production"]
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    assert f"The contract payments-api has {notice}" in text(sign_in(ann).get(SUBMIT))


def test_nothing_is_approved_alone_from_a_page_that_did_not_say_so(draft, ann, ada):
    browser = sign_in(ann)
    fields = form(browser.get(SUBMIT), "submit") | {"change_note": "First", "password": "ann"}
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(name="", review_mode="alone", by=ada)
    browser.post(SUBMIT, fields, follow=True)
    assert not SignOff.objects.exists()


@pytest.mark.long("review")
def test_justifications_of_the_last_review_are_filled_in(draft, ann):
    parties = [party | {"team": "checkout"} for party in sample_data.DOCUMENT["parties"]]
    reviews.withdraw(submit(ann, parties=parties), by=ann, reason="Typo")
    page = sign_in(ann).get(SUBMIT)
    assert [answer.strip() for name, answer in form(page, "submit").items() if name.startswith("why:")] == ["Agreed."]
    assert "from the last review" in text(page)


@pytest.mark.long("review")
def test_a_justification_follows_a_renamed_contract_but_not_to_a_new_one(draft, ann):
    [contract] = sample_data.build_document()["contracts"]
    contract["authentication"]["header"] = "X-Token"
    reviews.withdraw(submit(ann, contracts=[contract]), by=ann, reason="Wrong name")
    contracts = [contract | {"name": "refunds", "expected_requests_per_minute": 1}, contract | {"name": "billing"}]
    draft.refresh_from_db()
    revisions.save(draft, draft.document | {"contracts": contracts}, by=ann, if_match=draft.etag)

    fields = form(sign_in(ann).get(SUBMIT), "submit")

    answers = {name.partition(" ")[2]: answer.strip() for name, answer in fields.items() if name.endswith(".header")}
    assert answers == {
        "contracts[refunds].authentication.header": "",
        "contracts[billing].authentication.header": "Agreed.",
    }


def test_the_submit_page_says_that_a_review_cannot_finish(draft, ann, cora, ivy, zoe):
    assert "can't finish" not in text(sign_in(ann).get(SUBMIT))
    Membership.objects.filter(person=ivy).update(person=cora)
    assert (
        "Consumer team lead and Platform/infra: 2 different people are needed, and only Cora Cole can sign. "
        "Ask an administrator to name a lead of Checkout."
    ) in text(sign_in(ann).get(SUBMIT))


@pytest.mark.slow
def test_an_administrator_restarts_a_stuck_review_for_all_to_see(review, ann, ivy, ada):
    ivy.memberships.all().delete()
    assert "Platform/infra: no one can sign this yet." in text(sign_in(ann).get(REVIEW))
    restart = {"review": review.pk, "act": "restart", "words": "No platform team."}
    assert sign_in(ann).post(REVIEW, restart).status_code == 403
    organisation.change(name="", review_mode="one_approver", by=ada)
    sign_in(ada).post(REVIEW, restart)
    page_text = text(sign_in(ann).get(REVIEW))
    assert f"{ada.name} restarted this review under the current rules. No platform team." in page_text
    assert "Signatures 0 of 2" in page_text
    assert "Restarted under the current rules" in text(sign_in(ann).get(f"{BASE}/changes/"))


@pytest.mark.long("review")
def test_a_version_approved_alone_says_so_wherever_its_signature_is_shown(draft, ann, ada, client, tmp_path):
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(name="", review_mode="alone", by=ada)
    browser = sign_in(ann)
    assert "Version 1.0 is approved" in text(send_submit_form(browser, password="ann"))
    organisation.change(name="", review_mode="five_roles", by=ada)
    digest = draft.content_hash
    for url in (f"{BASE}/design/", REVIEW, f"{BASE}/changes/", f"/verify/{digest}/"):
        assert MARK in text(browser.get(url)), url
    assert MARK in browser.get(f"{BASE}/exports/markdown/").getvalue().decode()

    headers = {"Authorization": f"Bearer {tokens.issue_personal(name='Laptop', person=ann, by=ann)[1]}"}
    assert client.get(f"/api/v1/verify/{digest}", headers=headers).json()["reviews"][0]["signatures"][0]["is_alone"]
    assert b'"is_alone":true' in client.get(f"/api/v1{BASE}/reviews", headers=headers).content.replace(b" ", b"")

    output = io.StringIO()
    call_command("verify", digest, stdout=output)
    assert MARK in output.getvalue()
    zipfile.ZipFile(io.BytesIO(browser.get(f"{BASE}/evidence/").getvalue())).extractall(tmp_path)
    check = subprocess.run(
        [sys.executable, next(tmp_path.rglob("check.py"))], capture_output=True, text=True, check=True
    )
    assert MARK in check.stdout


def test_a_renamed_team_is_shown_by_its_name(draft, ann, cora):
    submit(ann, topology={})
    Team.objects.filter(slug="checkout").update(name="Shop")
    cora.memberships.all().delete()
    assert "name a lead of Shop." in text(sign_in(ann).get(REVIEW))
    for page in (REVIEW, REVIEW.removesuffix("review/") + "?show=overview"):
        content = sign_in(ann).get(page).content
        assert b"team Shop" in content and b"team checkout" not in content
