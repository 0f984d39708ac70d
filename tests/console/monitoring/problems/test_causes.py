"""Problems has one row for each cause, and those of the reader's teams first."""

import pytest

from console.monitoring.problems import causes
from registry.authoring import surveys
from registry.design.rules.across.landscape import CROSS_RULES, MIRRORS
from registry.models import SurveyFinding
from tests.console.browsing import sign_in, text
from tests.console.catalog.sample_records import create_call

BANK = "Retries multiply on the way to bank (2 findings)"
PAYMENTS = "Retries multiply on the way to Payment Service (1 finding)"


@pytest.fixture
def chains(approved, ann):
    for consumer, provider in (("app", "order-service"), ("a", "ledger"), ("b", "ledger"), ("ledger", "bank")):
        create_call(consumer, provider, ann)
    surveys.run()
    SurveyFinding.objects.exclude(code="chain-retries").delete()


def test_chains_that_end_at_one_provider_are_one_row(chains, mallory):
    browser = sign_in(mallory)
    page = browser.get("/problems/?source=conflicts")
    assert "Conflicts between designs 3" in text(browser.get("/problems/?source=tidy"))
    assert f"{BANK} Show {PAYMENTS}" in text(page)
    findings = text(browser.get(page.context["rows"][0].url))
    assert "a → ledger → bank" in findings and "b → ledger → bank" in findings
    assert "Payment Service" not in findings


def test_a_team_comes_first_although_the_finding_is_stored_with_another_record(chains, paul, mallory):
    for page in (
        sign_in(paul).get("/problems/?source=conflicts"),
        sign_in(mallory).get("/problems/?source=conflicts&team=payments"),
    ):
        assert f"{PAYMENTS} Start with “Orders to payments”, which has 1 of them." in text(page)
        assert text(page).index(PAYMENTS) < text(page).index(BANK)


@pytest.mark.long("monitoring")
def test_a_team_gets_the_advice_for_its_own_record(chains, paul):
    browser = sign_in(paul)
    url = browser.get("/problems/?source=conflicts").context["rows"][0].action_url
    assert "Retry in only one place" in text(browser.get(url))
    assert "Retry in only one place" not in text(browser.get(url.replace("orders-to-payments", "another")))


def test_further_causes_are_one_click_away(chains, mallory, monkeypatch):
    monkeypatch.setattr(causes, "MAX_CAUSES", 1)
    assert f"{BANK} Show Not all causes are shown." in text(sign_in(mallory).get("/problems/?source=conflicts"))
    assert PAYMENTS in text(sign_in(mallory).get("/problems/?source=conflicts&more=200"))


def test_findings_of_an_older_release_are_grouped_by_rule(chains, paul):
    SurveyFinding.objects.update(cause="", involved_slugs=None)
    assert "Retries multiply along a call chain (3 findings)" in text(sign_in(paul).get("/problems/?source=conflicts"))


def test_each_rule_has_a_sentence_for_its_cause():
    assert set(causes.TITLES) == {rule.code for rule in CROSS_RULES} - MIRRORS
