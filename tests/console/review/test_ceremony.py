"""What the pages say about wording, the checklist and justifications."""

import pytest

from console.set_up.forms import RulesForm
from registry.authoring import revisions
from registry.models import Organisation, Review
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import edit, form, sign_in, text
from tests.registry.review.rewording import build_record_with_warnings, reword, save

SUBMIT = "/integrations/orders-to-payments/submit/"
REVIEW = "/integrations/orders-to-payments/review/"
LATER = {"change_note": "Changed.", "later": "1"}


def test_only_an_administrator_chooses_the_rules(catalog, ada, ann):
    choice = {"short_review": "wording"}
    assert sign_in(ann).post("/approval-rules/general/", choice).status_code == 403
    assert str(RulesForm.base_fields["requires_completeness"].label) in text(sign_in(ann).get("/approval-rules/"))
    assert "At most the author and one approver" in text(
        edit(sign_in(ada), "/approval-rules/general/", choice, follow=True, page="/approval-rules/")
    )
    assert Organisation.objects.values_list("has_wording_rule", "requires_completeness").get() == (True, False)


def test_each_choice_of_the_short_review_is_stored_and_shown(catalog, ada):
    browser = sign_in(ada)
    for choice, flags in (("descriptive", (True, True)), ("wording", (True, False)), ("never", (False, False))):
        page = edit(browser, "/approval-rules/general/", {"short_review": choice}, follow=True, page="/approval-rules/")
        assert Organisation.objects.values_list("has_wording_rule", "has_descriptive_rule").get() == flags
        assert page.context["rules_form"]["short_review"].value() == choice


@pytest.mark.parametrize("fields", [{"has_wording_rule": "on"}, {"short_review": "always"}], ids=["older", "unknown"])
def test_a_form_without_a_known_choice_turns_no_short_review_on(catalog, ada, fields):
    sign_in(ada).post("/approval-rules/general/", fields)
    assert not Organisation.objects.filter(has_wording_rule=True).exists()


@pytest.mark.long("review")
def test_the_pages_say_that_the_rule_for_wording_applied(approved, ada, ann):
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    draft = revisions.start_draft(approved, by=ann)
    draft = save(draft, draft.document | reword(approved), ann)
    browser = sign_in(ann)
    page = browser.get(SUBMIT)
    assert "required by the short review" in text(page)
    browser.post(SUBMIT, form(page, "submit") | LATER | {"justification": "Agreed."})
    assert "required by the short review" in text(browser.get(REVIEW))


@pytest.mark.slow
def test_one_reason_submits_all_warnings_and_the_author_keeps_the_checklist(draft, ada, ann):
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    save(draft, build_record_with_warnings(), ann)
    browser = sign_in(ann)
    page = browser.get(SUBMIT)
    assert "Could add" in text(page)
    assert browser.post(SUBMIT, form(page, "submit") | LATER).status_code == 400
    browser.post(SUBMIT, form(page, "submit") | LATER | {"justification": "A closed network."})
    assert list(Review.objects.get().justifications.values()).count("A closed network.") > 1
    assert "Service levels: RTO (acceptable downtime), RPO" in text(browser.get(REVIEW))


@pytest.mark.long("review")
def test_someone_who_works_alone_is_asked_for_no_reason(draft, ada, ann):
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(review_mode="alone", by=ada)
    save(draft, build_record_with_warnings(), ann)
    assert "Must fix, or justify" in text(sign_in(ann).get(SUBMIT))
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    page = sign_in(ann).get(SUBMIT)
    assert "Calls are not authenticated." in text(page)
    assert [name for name in form(page, "submit") if name.startswith(("why:", "justification"))] == []


def test_each_code_of_a_merged_rule_has_its_page_and_finds_the_rule(catalog, ann):
    browser = sign_in(ann)
    assert "A timeout that can never fire" in text(browser.get("/rules/read-above-total/"))
    assert text(browser.get("/rules/?q=connect-above-total")).count("A timeout that can never fire") == 1
