"""A message's origin chooses among the allowed destinations, and never adds one."""

import pytest

from registry.dead_letters.failure_headers.hops import Hop
from registry.dead_letters.origins import Destination, choose_destination

DESIGNED, NO_DESIGN = Destination("kafka", "orders", place="dead"), Destination("kafka", "", place="dead")
BILLING = Destination("kafka", "orders-billing-retry", place="dead", origin="orders", consumer="billing")
REFUNDS = Destination("kafka", "refunds", place="dead", origin="refunds")


@pytest.mark.parametrize(
    ("default", "place", "consumer", "topic", "conflict"),
    [
        (DESIGNED, "orders", "billing", "orders-billing-retry", ""),
        (DESIGNED, "orders", "billing-eu", None, ""),
        (DESIGNED, "orders-billing-retry", "billing-billing-retry", "orders-billing-retry", ""),
        (DESIGNED, "refunds-retry-1000", "billing", "refunds", ""),
        (DESIGNED, "payroll", "billing", None, "payroll"),
        (NO_DESIGN, "orders", "shipping", None, "orders (consumer shipping)"),
        (NO_DESIGN, "orders", "", None, "orders"),
        (NO_DESIGN, "", "", None, None),
    ],
)
def test_the_most_specific_destination_is_chosen(default, place, consumer, topic, conflict):
    origin = choose_destination([Hop(place)] if place else [], consumer, default, [BILLING, REFUNDS])
    assert (origin.destination and origin.destination.topic, origin.conflict) == (topic, conflict)


def test_a_retry_topic_gets_the_original_partition():
    assert choose_destination([Hop("orders", 2)], "billing", NO_DESIGN, [BILLING]).partition == 2


def test_a_message_without_an_origin_has_no_destination_even_if_there_is_only_one():
    origin = choose_destination([], "", NO_DESIGN, [REFUNDS])
    assert (origin.destination, origin.conflict) == (None, None)


@pytest.mark.parametrize(
    ("origin", "topic"), [("shop:order.created", "billing"), ("shop", "billing"), ("shop:x", None)]
)
def test_an_origin_that_only_names_an_exchange_can_be_sent_to_a_queue(origin, topic):
    hops, billing = (
        [Hop(exchange="shop", routing_keys=("order.created",))],
        Destination("rabbitmq", "billing", "classic", origin=origin),
    )
    destination = choose_destination(hops, "", Destination("rabbitmq", ""), [billing]).destination
    assert (destination and destination.topic) == topic


def test_two_destinations_that_fit_equally_choose_neither():
    other = Destination("kafka", "elsewhere", origin="refunds-retry")
    assert choose_destination([Hop("refunds-retry-5")], "", NO_DESIGN, [REFUNDS, other]).conflict == "refunds-retry-5"
