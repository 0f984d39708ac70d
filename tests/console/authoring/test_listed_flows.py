"""The list of integrations shows each one's protocol and direction."""

import pytest
from bs4 import BeautifulSoup

from registry.services.authoring import integrations
from tests.console.browsing import sign_in

pytestmark = pytest.mark.slow
ORDERS, PAYMENTS = "order-service", "payment-service"
PARTIES = [{"role": "consumer", "system": ORDERS}, {"role": "provider", "system": PAYMENTS}]


def build_contract(protocol, **fields):
    return {"name": protocol, "protocol": protocol, "consumer": ORDERS, "provider": PAYMENTS} | fields


@pytest.mark.parametrize(
    ("sections", "expected"),
    [
        ({}, "Order Service and Payment Service"),
        ({"parties": []}, "Not stated yet"),
        (
            {"contracts": [build_contract("rest"), build_contract("grpc")]},
            "Order Service calls Payment Service gRPC, REST",
        ),
        ({"contracts": [build_contract("rest", provider=None)]}, "Order Service calls ? REST"),
        ({"contracts": [build_contract("amqp")]}, "Payment Service sends to Order Service AMQP"),
        ({"contracts": [build_contract("other", protocol_name="<HL7>")]}, "Order Service calls Payment Service <HL7>"),
        ({"contracts": [build_contract("file")]}, "Order Service and Payment Service Files"),
        (
            {"contracts": [build_contract("file", definition={"written_by": "provider"})]},
            "Payment Service sends to Order Service Files",
        ),
        ({"topics": [{"name": "paid", "producer": PAYMENTS}]}, "Payment Service sends to Order Service Events"),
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
