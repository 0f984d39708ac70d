"""*New integration* with a file: what was typed is kept, and differences from the file are said."""

import uuid

import pytest
from bs4 import BeautifulSoup

from registry.authoring import revisions
from registry.design.skeletons import TEMPLATES
from registry.models import Event, Integration, Revision, System, Team, Upload
from tests.console.browsing import form, sign_in, text
from tests.console.importing.previews import IMPORT_INTO_DRAFT, NEW, resubmit, upload_file
from tests.console.marks import read
from tests.registry.importers.corpus import read_sample

pytestmark = pytest.mark.slow
STOCK = """
openapi: 3.1.0
info: {title: Payments API, version: "1"}
servers: [{url: "https://pay.example.com", description: Production}]
paths: {/stock: {get: {operationId: getStock, responses: {}}}}
"""
DOCUMENT = """# Gift cards

## 1. Integration Overview & Context

Criticality: High

| Party | System | Team |
|---|---|---|
| Consumer | Gift Cards | Checkout |
| Provider | payment-service | Payments |
"""
SIDES = {"consumer": "Order Service", "provider": "Payment Service"}


@pytest.fixture
def browser(catalog, ann):
    return sign_in(ann)


def read_outcome(page):
    return " ".join(BeautifulSoup(page.content, "lxml").select("#outcome")[0].get_text().split())


def create(browser, page, **answers):
    response = resubmit(browser, page, create="1", **answers)
    assert response.status_code == 302, text(response)
    return Revision.objects.latest("pk").record


@pytest.mark.parametrize("template", TEMPLATES, ids=lambda template: template.name)
def test_a_kind_adds_only_the_contracts_that_its_title_names(browser, template):
    assert template.title in text(browser.get(NEW))
    browser.post(NEW, SIDES | {"start": template.name})
    for contract in Revision.objects.get().record.contracts:
        assert contract.protocol in template.title.lower()


def test_a_saga_is_run_by_the_consumer(browser):
    page = browser.post(NEW, SIDES | {"start": "saga"}, follow=True)
    assert Revision.objects.get().document["saga"] == {"orchestrator": "order-service"}
    assert 'id="block-saga"' in page.text


@pytest.mark.long("importing")
def test_each_typed_value_reaches_the_draft(browser):
    overview = {"purpose": "Pay.", "criticality": "high", "project": "Renewal"}
    names = {"name": "Paying", "slug": "pay", "contract": "till", "address": "https://own.example.com"}
    page = browser.post(NEW, {"text": STOCK, "start": "webhooks"} | SIDES | overview | names, follow=True)
    assert read_outcome(page) == "Your URL in production replaces the file's: https://pay.example.com."
    record = create(browser, resubmit(browser, browser.get(page.request["PATH_INFO"])))
    assert Integration.objects.values_list("name", "slug").get() == ("Paying", "pay")
    assert record.overview.model_dump(include={*overview, "type"}) == overview | {"type": "bidirectional"}
    [contract] = record.contracts
    assert (contract.name, contract.consumer, contract.provider) == ("till", "order-service", "payment-service")
    assert [(row.environment, row.url) for row in contract.base_urls] == [("production", names["address"])]


def test_the_typed_url_answers_for_the_same_one_in_the_file(browser):
    content = STOCK.replace(", description: Production", "")
    page = upload_file(browser, content, address="https://pay.example.com/", **SIDES)
    assert not [name for name in form(page) if name.startswith("url:")]
    assert [row.environment for row in create(browser, page).contracts[0].base_urls] == ["production"]


def test_a_url_that_fits_no_contract_is_not_dropped_silently(browser):
    page = upload_file(browser, DOCUMENT, "cards.md", address="https://own.example.com")
    assert "https://own.example.com isn't used" in read_outcome(page)


def test_the_preview_saves_nothing(browser):
    events = Event.objects.count()
    page = upload_file(browser, STOCK, consumer="Till", consumer_team="Checkout", provider="Bank", is_external="on")
    assert "Till is new, and will be added to the catalog as till, with the team Checkout." in text(page)
    assert (Event.objects.count(), Integration.objects.count()) == (events, 0)
    assert not System.objects.filter(slug__in=["till", "bank"]).exists()


def test_the_preview_asks_for_no_team_of_another_company(browser):
    typed = {"consumer": "Till", "consumer_team": "Checkout", "provider": "Bank"}
    [gaps] = read(upload_file(browser, STOCK, **typed, is_external="on"), "#missing")
    assert "Contact is not stated" in gaps and "Team is not stated" not in gaps


@pytest.mark.long("importing")
def test_a_refused_form_keeps_the_file(browser):
    page = upload_file(browser, STOCK, "pay.yaml", consumer="Till", provider="Payment Service", purpose="Pay.")
    assert page.status_code == 400
    assert "Till is new to the catalog. Name its team" in text(page)
    assert "Use pay.yaml" in text(page)
    preview = browser.post(NEW, form(page, "begin") | {"consumer_team": "Checkout"}, follow=True)
    record = create(browser, preview)
    assert (record.overview.purpose, len(record.contracts[0].operations)) == ("Pay.", 1)
    assert System.objects.get(team__slug="checkout", slug="till")


def test_an_unreadable_file_keeps_what_was_typed(browser):
    page = upload_file(browser, "openapi: 3.1.0\npaths: *x", start="rest", **SIDES)
    assert form(page, "begin").items() >= (SIDES | {"start": "rest"}).items()


def test_a_file_that_is_gone_is_asked_for(browser):
    page = browser.post(NEW, SIDES | {"start": "rest", "upload": uuid.uuid4()})
    assert "The file was only kept for a day. Choose it again." in text(page)
    assert not Integration.objects.exists()


def test_going_back_keeps_the_form_and_the_file(browser):
    typed = {"consumer": "Order Service", "provider": "Bank", "is_external": "on", "start": "rest"}
    preview = BeautifulSoup(upload_file(browser, STOCK, **typed).content, "lxml")
    fields = form(browser.get(str(preview.find_all("a", string="Back")[0]["href"])), "begin")
    assert "is_external" in fields
    assert (fields["provider"], fields["start"], fields["upload"]) == ("Bank", "rest", str(Upload.objects.get().pk))


@pytest.mark.slow
def test_a_wrong_format_keeps_the_answers(browser):
    page = upload_file(browser, STOCK, consumer="Till", consumer_team="Checkout", provider="Bank", is_external="on")
    create(browser, resubmit(browser, resubmit(browser, page, format="proto"), format="openapi"))
    assert System.objects.get(team__slug="checkout", slug="till")
    assert System.objects.get(slug="bank").is_external


def test_a_file_is_not_combined_with_a_copy(browser, integration):
    page = upload_file(browser, STOCK, start="copy", copy=integration.slug)
    assert "A file can't be combined with parts of other integrations." in text(page)
    assert "upload" in form(page, "begin")


@pytest.mark.long("importing")
def test_another_protocol_in_the_file_is_said_and_adds_no_contract(browser):
    page = upload_file(browser, STOCK, start="grpc", **SIDES)
    assert read_outcome(page) == "You chose “gRPC”, but the file describes: REST. The draft follows the file."
    assert [contract.protocol for contract in create(browser, page).contracts] == ["rest"]


@pytest.mark.long("importing")
def test_a_document_without_contracts_gets_the_chosen_one(browser):
    details = {"written_by": "provider", "through": "Hub", "through_team": "Checkout", "address": "sftp://a.example/b"}
    [contract] = create(browser, upload_file(browser, DOCUMENT, "cards.md", start="files", **details)).contracts
    assert (contract.protocol, contract.consumer, contract.through) == ("file", "gift-cards", "hub")
    assert (contract.definition.written_by, contract.definition.location) == ("provider", details["address"])
    assert System.objects.get(team__slug="checkout", slug="hub")


def test_a_title_that_means_another_system_is_said(browser):
    page = upload_file(browser, STOCK, consumer="Payment Service", provider="Order Service")
    assert "The file describes “Payments API”. The draft takes it for Order Service" in read_outcome(page)
    assert create(browser, page).contracts[0].provider == "order-service"


def test_a_file_of_events_may_describe_the_typed_consumer(browser):
    content = read_sample("van-positions.asyncapi3.yaml")
    page = upload_file(browser, content, consumer="Van Tracker", consumer_team="Checkout", provider="Order Service")
    assert (form(page)["described"], read_outcome(page)) == ("consumer", "")
    assert {party.role: party.system for party in create(browser, page).parties} == {
        "consumer": "van-tracker",
        "provider": "order-service",
    }


@pytest.mark.parametrize(("kept", "consumer"), [("Order Service", "order-service"), ("", "gift-cards")])
def test_other_values_in_a_document_are_said(browser, kept, consumer):
    page = upload_file(browser, DOCUMENT, "cards.md", criticality="low", **SIDES)
    assert "The file names Gift Cards as the consumer. The draft has Order Service instead" in read_outcome(page)
    assert "Your criticality replaces the file's: “high”." in read_outcome(page)
    record = create(browser, page, consumer=kept)
    assert [party.system for party in record.parties] == [consumer, "payment-service"]
    assert (record.overview.criticality, record.parties[0].team) == ("low", "checkout")
    assert System.objects.filter(slug="gift-cards").exists() == (not kept)


def test_a_typed_system_joins_several_of_the_document(browser):
    page = upload_file(browser, DOCUMENT + "| Consumer | Till | Checkout |\n", "cards.md", **SIDES)
    assert "The file names Gift Cards and Till as consumers. The draft also has Order Service." in read_outcome(page)
    assert len(create(browser, page).parties) == 4


def test_the_preview_marks_a_new_system_as_run_by_another_company(browser):
    page = resubmit(browser, upload_file(browser, STOCK), provider="Bank")
    assert "Another company runs Bank" in text(page)
    create(browser, page, **{"external:bank": "on"})
    assert System.objects.get(slug="bank", team=None).is_external
    assert not Team.objects.filter(slug="bank").exists()


def test_a_file_without_live_settings_has_no_card_for_them(browser):
    page = BeautifulSoup(upload_file(browser, DOCUMENT, "cards.md").content, "lxml")
    assert page.select("#decisions > *") == []


def test_an_update_begins_with_what_it_breaks(browser, approved, ann):
    revisions.start_draft(approved, by=ann)
    page = upload_file(
        browser, "schema_version: 1\ncontracts: [{name: payments-api, protocol: grpc}]", url=IMPORT_INTO_DRAFT
    )
    assert read_outcome(page) == ""
    page = resubmit(browser, page, all="theirs")
    assert read_outcome(page).startswith("Breaking in 1 place.")
    assert text(page).index("Breaking in") < text(page).index("Conflicts between")
