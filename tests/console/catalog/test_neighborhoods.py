"""The pictures of systems and teams put what fails first, and say what they leave out."""

import pytest
from django.core.cache import cache

from registry.models import Environment, System
from tests.change_sets import steps
from tests.console.browsing import sign_in, text
from tests.console.catalog.sample_records import create_call
from tests.reporting import report_minutes

SYSTEM = "/systems/payment-service/"


@pytest.fixture(autouse=True)
def without_counted_teams():
    cache.clear()


@pytest.fixture
def bank(catalog):
    System.objects.create(slug="bank", name="bank", team=catalog.teams["payments"])


@pytest.fixture
def approve_in_staging(approved, ann, sign, catalog):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    return lambda change: sign(steps.submit_alone(steps.edit(approved.slug, change, ann), ann))


@pytest.mark.long("authoring")
@pytest.mark.parametrize(
    ("failed", "provider", "consumer"), [(0, "No errors", "No errors"), (100, "Calls to it fail", "Its own calls fail")]
)
def test_each_side_says_whether_it_works(approved, ann, failed, provider, consumer):
    browser = sign_in(ann)
    assert text(browser.get(SYSTEM)).count("Not measured") == 1
    report_minutes((200, failed, "closed"))
    assert f"Payment Service {provider} Used" in text(browser.get(SYSTEM))
    assert f"Order Service {consumer} Depends on" in text(browser.get("/systems/order-service/"))


@pytest.mark.long("authoring")
def test_failures_in_production_are_not_those_of_a_provider_in_staging(approve_in_staging, bank, ann):
    def replace_provider(document):
        document["parties"][1]["system"] = document["contracts"][0]["provider"] = "bank"

    approve_in_staging(replace_provider)
    report_minutes((200, 100, "closed"))
    page = text(sign_in(ann).get("/systems/order-service/"))
    assert "50 % failed bank Payments Only in Local and Staging" in page
    assert "Order Service calls Payment Service REST in Production" in page
    assert "Order Service calls bank REST in Local and Staging" in page


@pytest.mark.long("authoring")
def test_a_failing_contract_is_not_blamed_on_the_provider_of_another(approved, bank, ann, sign):
    def add_provider(document):
        document["parties"].append(document["parties"][1] | {"system": "bank"})
        document["contracts"].append(document["contracts"][0] | {"name": "bank-api", "provider": "bank"})
        del document["contracts"][1]["expected_requests_per_minute"]

    sign(steps.submit_alone(steps.edit(approved.slug, add_provider, ann), ann))
    report_minutes((200, 100, "closed"))
    browser = sign_in(ann)
    assert "50 % failed bank Payments Not measured" in text(browser.get("/systems/order-service/"))
    assert "Calls to Payment Service fail." in text(browser.get("/landscape/"))
    assert "Load in Production Not stated." in text(browser.get("/systems/bank/"))


@pytest.mark.long("authoring")
def test_a_record_does_not_disagree_with_its_older_version(approve_in_staging, ann):
    approve_in_staging(lambda document: document["contracts"][0].update(idempotency_header="Request-Key"))
    page = text(sign_in(ann).get(SYSTEM))
    assert "Request-Key An older version in Production has Idempotency-Key" in page
    assert "disagree" not in page


@pytest.mark.parametrize(
    ("limit", "url", "sentence"),
    [
        ("neighborhoods.MAX_BOXES", SYSTEM, "Show 1 more"),
        ("neighborhoods.MAX_VERSIONS", SYSTEM, "Not all integrations are shown."),
        ("neighborhoods.MAX_VERSIONS", "/teams/payments/", "Not all integrations are shown."),
        ("map_teams.MAX_TEAMS", "/landscape/", "Not all teams are shown."),
        ("map_views.MAX_LISTED", "/landscape/", "Not all lines are shown."),
    ],
)
def test_a_limit_is_named_and_keeps_what_fails(approved, ann, monkeypatch, limit, url, sentence):
    create_call("app", "payment-service", ann)
    report_minutes((200, 100, "closed"))
    monkeypatch.setattr("console.catalog.map_views.MAX_DRAWN_SYSTEMS", 1)
    monkeypatch.setattr(f"console.catalog.{limit}", 1)
    browser = sign_in(ann)
    page = text(browser.get(url))
    assert sentence in page
    assert "Payment Service Calls fail" in page or "a minute 50 % failed" in page
    assert sentence not in text(browser.get(url, {"more": 2_000}))


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("limit", "query"), [("MAX_COUNTED", {}), ("MAX_NEAR", {"system": "Payment Service"})])
def test_the_map_and_its_export_say_what_they_lack(approved, ann, monkeypatch, limit, query):
    create_call("app", "payment-service", ann)
    for name in ("MAX_DRAWN_SYSTEMS", "MAX_AGREEMENTS"):
        monkeypatch.setattr(f"console.catalog.map_views.{name}", 1)
    browser = sign_in(ann)
    export = browser.get("/landscape/mermaid/", query).text
    assert (export.count("-->"), "Incomplete" in export) == (2, False)
    cache.clear()
    monkeypatch.setattr(f"registry.catalog.map_rows.{limit}", 1)
    assert "\n%% Incomplete" in browser.get("/landscape/mermaid/", query).text
    assert "too many dependencies" in text(browser.get("/landscape/", query))
