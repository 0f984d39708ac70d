"""Findings across integrations, with links to all fields involved, and the pages that explain the rules."""

import json
from collections.abc import Callable

import pytest
from django.test import Client
from django.urls import reverse

from console.authoring import rule_guides
from registry.authoring import integrations, lifecycle, surveys
from registry.design.rules import CROSS_RULES, RULES
from registry.models import Integration, Person, Review
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import markup, text
from tests.console.marks import read_rows

pytestmark = pytest.mark.slow

FINDINGS = "/problems/?source=findings"


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.fixture
def pair(integration: Integration, ann: Person) -> Integration:
    """The shop calls orders with up to five attempts. Like "Orders to payments", this integration is a draft."""
    document = sample_data.build_document()
    contract, parties = document["contracts"][0], document["parties"]
    contract |= {"name": "orders-api", "consumer": "shop", "provider": "order-service"}
    contract["policy"]["retry"]["max_retries"] = 4
    contract["policy"]["timeouts"]["total_ms"] = 30_000
    parties[0]["system"], parties[1]["system"] = "shop", "order-service"
    return integrations.create(name="Shop to orders", slug="shop-to-orders", document=document, by=ann)


@pytest.mark.long("authoring")
def test_a_finding_names_and_links_both_sides(by_ann: Client, pair: Integration) -> None:
    surveys.run()
    page = by_ann.get(FINDINGS)
    assert "5 attempts × 3 = 15 calls reach Payment Service at worst: shop → Order Service → Payment Service." in text(
        page
    )
    assert 'href="/integrations/orders-to-payments/design/?revision=0.1#contracts">draft 0.1</a>' in markup(page)
    assert (
        'href="/integrations/shop-to-orders/design/?revision=0.1#contracts">draft 0.1 of Shop to orders</a>'
        in markup(page)
    )
    assert 'href="/rules/chain-retries/"' in markup(page)
    assert "contracts[" not in text(page)


def test_findings_are_narrowed_by_rule_and_severity(by_ann: Client, pair: Integration) -> None:
    surveys.run()
    assert "15 calls reach" in text(
        by_ann.get("/problems/", {"source": "findings", "rule": "chain-retries", "severity": "warning"})
    )
    none = by_ann.get("/problems/", {"source": "findings", "rule": "chain-circle"})
    assert "Nothing matches" in text(none)
    assert "Show all" in text(none)


def test_findings_page_has_empty_states_before_and_after_first_survey(by_ann: Client, integration: Integration) -> None:
    assert read_rows(by_ann.get(FINDINGS), "unknown")
    surveys.run()
    assert not read_rows(by_ann.get(FINDINGS), "unknown")
    assert "Design conflicts: none are known. " in text(by_ann.get(FINDINGS))


@pytest.mark.long("authoring")
def test_long_lists_of_findings_go_page_by_page(by_ann: Client, catalog: sample_data.Catalog, ann: Person) -> None:
    for number in range(104):
        topic = {"name": f"topic-{number // 2}", "broker": "kafka", "partitions": 1 + number % 2}
        integrations.create(name=f"Feed {number}", slug=f"feed-{number}", document={"topics": [topic]}, by=ann)
    surveys.run()
    first = by_ann.get(FINDINGS).context["page"]
    second = by_ann.get("/problems/", {"source": "findings", "cursor": first.next}).context["page"]
    assert (len(first.rows), len(second.rows), second.next) == (50, 2, "")


@pytest.mark.long("authoring")
def test_cross_integration_finding_appears_in_document_submission_and_review(
    by_ann: Client, pair: Integration, ann: Person
) -> None:
    link = 'href="/integrations/shop-to-orders/design/?revision=0.1#contracts">draft 0.1 of'
    base = "/integrations/orders-to-payments"
    for path in (f"{base}/design/", f"{base}/submit/"):
        page = by_ann.get(path)
        assert "= 15 calls reach" in text(page), path
        assert link in markup(page), path
    draft = Integration.objects.select_related("current").get(slug="orders-to-payments").current
    assert draft is not None
    key = "chain-retries contracts[payments-api].policy.retry.max_retries"
    submitting.submit(
        draft, by=ann, if_match=draft.etag, change_note="First", justifications={key: "Agreed with the shop."}
    )
    lifecycle.retire(pair, by=ann, reason="Replaced")
    frozen = by_ann.get(f"{base}/review/")
    assert "= 15 calls reach" in text(frozen)
    assert "Agreed with the shop." in text(frozen)
    assert link in markup(frozen)


@pytest.mark.long("authoring")
def test_review_with_legacy_findings_is_rendered(
    by_ann: Client, review: Review, without_triggers: Callable[[str], None]
) -> None:
    old = {"key": "a b", "code": "retry-many", "severity": "hint", "path": "sla", "message": "Old.", "mend": "So."}
    without_triggers(f"UPDATE registry_review SET findings = '{json.dumps([old])}'")
    assert "Old." in text(by_ann.get("/integrations/orders-to-payments/review/"))


def test_every_rule_has_a_complete_guide_in_a_single_group() -> None:
    codes = [entry.rule.code for group in rule_guides.group_guides().values() for entry in group]
    assert sorted(code for listed in codes for code in RULES[listed].codes or [listed]) == sorted(RULES)
    for code in RULES:
        guide = rule_guides.get_guide(code)
        assert guide.reason
        assert guide.fix
        assert guide.examples or guide.requirement
        assert guide.places, code
        for example in guide.examples:
            assert not {"Bad:", "Good:", "Example:", "Better:"} & {*example.bad.split(), *example.good.split()}
            assert example.good or not example.is_bad, code


def test_rule_page_lists_affected_integrations(by_ann: Client, pair: Integration) -> None:
    surveys.run()
    page = by_ann.get(reverse("rule", args=["chain-retries"]))
    assert "Orders to payments" in text(page)
    assert 'href="/problems/?source=findings&amp;rule=chain-retries"' in markup(page)
    assert "contracts[].policy.environments[].retry" in text(page)
    assert "Nowhere" in text(by_ann.get(reverse("rule", args=["retry-success"])))
    response = by_ann.get(reverse("rule", args=["system-unknown"]))
    assert 'href="/integrations/shop-to-orders/design/">Shop to orders</a>' in markup(response)


def test_rules_are_searched_by_words_and_severity(by_ann: Client) -> None:
    response = by_ann.get("/rules/", {"q": "connect timeout", "severity": "warning"})
    codes = {guide.rule.code for group in response.context["groups"].values() for guide in group}
    assert "connect-above-read" in codes
    assert "retry-no-jitter" not in codes
    assert codes <= {code for code, rule in RULES.items() if rule.severity == "warning"}
    assert "401 retried more than once" in text(by_ann.get("/rules/", {"q": "once 401"}))
    assert "No matching rules" in text(by_ann.get("/rules/", {"q": "zebra"}))
    every = by_ann.get("/rules/")
    assert every.context["count"] == len({rule.check for rule in RULES.values()})
    assert next(iter(every.context["groups"])) == "Across integrations"
    assert len(every.context["groups"]["Across integrations"]) == len(CROSS_RULES)
