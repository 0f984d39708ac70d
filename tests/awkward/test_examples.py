"""Ordinary input that once gave a 500 or was refused, with what it has to result in."""

import copy
import json

import pytest
from model_bakery import baker

from registry import importers
from registry.authoring import integrations
from registry.document.offers import find_offer
from registry.document.pickers import Names
from registry.models import Integration, System
from tests import letters, sample_data
from tests.console.browsing import form, markup, sign_in, text
from tests.console.document.blocks import Window, load_root
from tests.registry.importers.corpus import read_sample

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("kind", "consumer", "provider", "slug"),
    [
        (
            "rest",
            "Order Management Service",
            "Payment Gateway Service",
            "order-management-service-to-payment-gateway-service",
        ),
        ("grpc", "recommendationservice", "productcatalogservice", "recommendationservice-to-productcatalogservice"),
        ("rest", "a" * 200, "b" * 200, "a" * 100),
    ],
)
def test_systems_with_long_names_get_their_integration(catalog, ann, kind, consumer, provider, slug):
    sides = {"consumer": consumer, "provider": provider, "consumer_team": "checkout", "provider_team": "payments"}
    page = sign_in(ann).post("/integrations/new/", sides | {"start": kind}, follow=True)
    assert (page.status_code, page.request["PATH_INFO"]) == (200, f"/integrations/{slug}/design/")


def test_search_leads_to_the_retries_of_a_contract_with_the_longest_name(catalog, ann):
    document = sample_data.build_document()
    name = document["contracts"][0]["name"] = "a" * 100
    integrations.create(name="Long", slug="long", document=document, by=ann)
    assert f"#contracts[{name}].policy.retry" in markup(sign_in(ann).get("/search/?q=max+retries"))


@pytest.mark.parametrize("producer", ["Carrier Gateway", "注文", "Orders/EU", "x" * 300])
def test_the_map_draws_a_producer_that_is_no_slug(catalog, ann, producer):
    document = copy.deepcopy(letters.build_document())
    document["topics"][0]["producer"] = producer
    integrations.create(name="Orders", slug="orders", document=document, by=ann)
    browser = sign_in(ann)
    assert producer[:9] in text(browser.get("/landscape/"))
    assert browser.get("/landscape/", {"selected": producer}).status_code == 200


@pytest.mark.parametrize(
    ("written", "producer"), [("Order Service", "order-service"), ("The Mainframe", "The Mainframe")]
)
def test_a_producer_that_is_spelled_as_a_party_is_that_system(written, producer):
    design = read_sample("filled.md").replace("mailers | order-service |", f"mailers | {written} |")
    assert importers.read(design, "design.md").document["topics"][0]["producer"] == producer


@pytest.mark.long("sweeps")
def test_an_asyncapi_file_whose_title_gives_no_slug_is_imported(catalog, ann):
    description = json.loads(read_sample("orders.asyncapi2.json"))
    description["info"]["title"] = "注文管理"
    browser = sign_in(ann)
    preview = browser.post("/integrations/new/", {"text": json.dumps(description)}, follow=True)
    assert preview.status_code == 200
    browser.post(preview.request["PATH_INFO"], form(preview) | {"create": "1"})
    integration = Integration.objects.get()
    assert integration.name == "注文管理" and integration.current
    assert [event.consumed_by for event in integration.current.record.events if event.name == "payment.CAPTURED"] == [
        ()
    ]


def test_a_table_offers_more_rows_than_are_left_after_a_deletion(catalog, ann):
    topics = [{"name": name} for name in ("placed", "paid", "packed")]
    ordering = [{"topic": name, "guarantee": "strict"} for name in ("placed", "paid")]
    integrations.create(name="Orders", slug="orders", document={"topics": topics, "ordering": ordering}, by=ann)
    assert not Window(sign_in(ann), "orders").press("delete", "ordering.0")["refusal"]
    root = load_root("orders")
    offer = find_offer(root["ordering"], "orders", Names(root.stored))
    assert offer and [row[0] for row in offer.table[1:]] == ["placed", "packed"]


def test_a_name_with_the_slug_of_another_system_is_not_taken_for_it(catalog, ann):
    baker.make(System, slug="c-engine", name="C++ Engine")
    sides = {"provider": "payment-service", "start": "rest"}
    assert "Would get the slug of C++ Engine" in text(
        sign_in(ann).post("/integrations/new/", sides | {"consumer": "C# Engine"})
    )
    assert sign_in(ann).post("/integrations/new/", sides | {"consumer": "c++ engine"}).status_code == 302


@pytest.mark.parametrize("url", ["/systems/new/", "/teams/new/", "/environments/new/"])
def test_a_slug_that_its_form_would_hide_is_refused(catalog, ada, url):
    page = sign_in(ada).post(url, {"name": "New", "slug": "new", "team": "payments", "position": "9"})
    assert "Is the address of the form" in text(page)
