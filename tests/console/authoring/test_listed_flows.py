"""Each page words a flow in the same way."""

import pytest
from bs4 import BeautifulSoup

from console.review.opening import list_connections
from registry.authoring import integrations
from registry.document.document_view import DocumentView
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow
ORDERS, PAYMENTS = "order-service", "payment-service"
PARTIES = [{"role": "consumer", "system": ORDERS}, {"role": "provider", "system": PAYMENTS}]


def build_contract(protocol, **fields):
    return {"name": protocol, "protocol": protocol, "consumer": ORDERS, "provider": PAYMENTS} | fields


@pytest.mark.parametrize(
    ("sections", "expected"),
    [
        ({}, "Order Service uses Payment Service"),
        ({"parties": PARTIES[:1]}, "Order Service"),
        ({"parties": []}, "Not stated yet"),
        (
            {"contracts": [build_contract("rest"), build_contract("grpc")]},
            "Order Service calls Payment Service gRPC, REST",
        ),
        ({"contracts": [build_contract("rest", provider=None)]}, "Order Service calls ? REST"),
        ({"contracts": [build_contract("amqp")]}, "Payment Service sends to Order Service AMQP"),
        ({"contracts": [build_contract("other", protocol_name="<HL7>")]}, "Order Service calls Payment Service <HL7>"),
        ({"contracts": [build_contract("file")]}, "Order Service exchanges with Payment Service Files"),
        (
            {"contracts": [build_contract("file", definition={"written_by": "provider"})]},
            "Payment Service sends to Order Service Files",
        ),
        ({"topics": [{"name": "paid", "producer": PAYMENTS}]}, "Payment Service may send to Order Service Events"),
        (
            {
                "contracts": [build_contract("rest")],
                "events": [{"name": "paid", "published_by": PAYMENTS, "consumed_by": [ORDERS, "bank"]}],
            },
            "Order Service calls Payment Service REST Payment Service sends to bank and Order Service Events",
        ),
        (
            {"saga": {"orchestrator": ORDERS, "steps": [{"name": "Pay", "service": PAYMENTS}]}},
            "Order Service calls Payment Service Saga",
        ),
        (
            {"contracts": [build_contract("rest", name=name, consumer=name) for name in "abcd"]},
            "a calls Payment Service REST b calls Payment Service REST and 2 more",
        ),
    ],
)
def test_a_row_says_what_flows_where(catalog, ann, sections, expected):
    integrations.create(name="One", slug="one", document={"parties": PARTIES} | sections, by=ann)
    page = BeautifulSoup(sign_in(ann).get("/integrations/").content, "lxml")
    assert " ".join(page.select("td[data-label=Parties]")[0].get_text().split()) == expected


@pytest.mark.parametrize(
    ("sections", "expected"),
    [
        ({"contracts": [build_contract("rest")]}, "Order Service calls Payment Service"),
        ({"contracts": [build_contract("websocket")]}, "Order Service calls Payment Service"),
        ({"contracts": [build_contract("rest", through="hub")]}, "Order Service calls Payment Service through hub"),
        ({"contracts": [build_contract("amqp")]}, "Payment Service sends to Order Service"),
        ({"contracts": [build_contract("file")]}, "Order Service exchanges with Payment Service"),
        (
            {"contracts": [build_contract("file", definition={"written_by": "consumer"})]},
            "Order Service sends to Payment Service",
        ),
        (
            {"events": [{"name": "paid", "published_by": PAYMENTS, "consumed_by": [ORDERS], "webhook": "POST /paid"}]},
            "Payment Service sends to Order Service",
        ),
    ],
)
def test_all_pages_have_the_same_words(catalog, ann, sections, expected):
    integration = integrations.create(name="One", slug="one", document={"parties": PARTIES} | sections, by=ann)
    browser = sign_in(ann)
    for path in ("/integrations/", "/integrations/one/?show=overview", f"/systems/{ORDERS}/", "/teams/payments/"):
        assert expected in text(browser.get(path)), path
    assert expected in text(browser.get("/landscape/", {"selected": ORDERS}))
    assert integration.current is not None
    [connection] = list_connections(DocumentView(integration.current.record))
    assert connection.sentence.startswith(expected)


@pytest.mark.parametrize(
    ("orchestrator", "step", "expected"),
    [
        (PAYMENTS, ORDERS, "Payment Service calls Order Service"),
        (PAYMENTS, "bank", "Order Service depends on Payment Service"),
        (None, PAYMENTS, "Order Service depends on Payment Service"),
    ],
)
def test_only_the_orchestrator_of_a_saga_calls(catalog, ann, orchestrator, step, expected):
    saga = {"orchestrator": orchestrator, "steps": [{"name": "Pay", "service": step}]}
    integrations.create(name="One", slug="one", document={"parties": PARTIES, "saga": saga}, by=ann)
    browser = sign_in(ann)
    for path in ("/integrations/", f"/systems/{ORDERS}/", f"/landscape/?selected={ORDERS}"):
        page = text(browser.get(path))
        assert expected in page and "Order Service calls" not in page, path
