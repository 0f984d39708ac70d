"""The consumer and provider chosen by the user are used in the whole document."""

import pytest

from registry.importers import ImportOptions, Sides, apply_sides, guess_sides, read

from .corpus import read_sample

CATALOG_SYSTEMS = {"van-tracker": {"team": "delivery", "contact": "delivery@example.com"}}


@pytest.mark.slow
def test_a_file_that_describes_one_side_leaves_the_other_open() -> None:
    assert guess_sides(read(read_sample("van-positions.asyncapi3.yaml"))) == Sides("van-tracker-events", "", "provider")
    assert guess_sides(read(read_sample("orders.openapi.yaml"))) == Sides("orders-api", "", "provider")
    assert guess_sides(read(read_sample("stock.proto"))) == Sides("stock", "", "provider")
    assert guess_sides(read(read_sample("shop.graphql"))) == Sides("", "", "provider")
    assert guess_sides(read(read_sample("filled.md"), "filled.md")) is None


def test_chosen_sides_fill_parties_contracts_events_and_topics() -> None:
    sides = Sides("van-tracker", "customer-app", "provider")
    imported = read(read_sample("van-positions.asyncapi3.yaml"), options=ImportOptions(sides=sides))
    guessed = guess_sides(imported)
    assert guessed is not None
    document = apply_sides(imported.document, guessed, sides, CATALOG_SYSTEMS)
    assert document["parties"] == [
        {"role": "provider", "system": "van-tracker", "contact": "delivery@example.com", "team": "delivery"},
        {"role": "consumer", "system": "customer-app"},
    ]
    assert [(event["published_by"], event["consumed_by"]) for event in document["events"]] == [
        ("van-tracker", ["customer-app"]),
        ("van-tracker", ["customer-app"]),
        ("customer-app", ["van-tracker"]),
    ]
    assert [(topic["producer"], topic.get("consumer_groups")) for topic in document["topics"]] == [
        ("van-tracker", None),
        ("van-tracker", None),
        ("customer-app", ["van-tracker.replans"]),
    ]


def test_on_a_websocket_the_described_side_may_be_the_consumer() -> None:
    sides = Sides("planner", "positions", "consumer")
    imported = read(read_sample("positions.asyncapi3.yaml"), options=ImportOptions(sides=sides))
    document = apply_sides(imported.document, Sides("positions", "", "provider"), sides, {})
    [contract] = document["contracts"]
    assert (contract["provider"], contract["consumer"]) == ("planner", "positions")
    assert [frame["sent_by"] for frame in contract["definition"]["frames"]] == ["consumer", "provider"]


def test_described_system_is_the_provider_of_calls() -> None:
    imported = read(read_sample("stock.proto"))
    document = apply_sides(imported.document, Sides("stock"), Sides("stock-service", "shop", "provider"), {})
    [contract] = document["contracts"]
    assert (contract["name"], contract["provider"], contract["consumer"]) == ("stock", "stock-service", "shop")


def test_without_chosen_sides_no_party_is_set() -> None:
    imported = read(read_sample("stock.proto"))
    document = apply_sides(imported.document, Sides("stock"), Sides(), {})
    assert "parties" not in document
    assert "provider" not in document["contracts"][0]


def test_a_channel_without_operations_gets_no_sides() -> None:
    imported = read("asyncapi: 3.0.0\ninfo: {title: Lamps}\nchannels: {dim: {address: lamps.dim}}")
    document = apply_sides(imported.document, Sides("lamps"), Sides("lamps", "city", "provider"), {})
    assert document["topics"] == [{"name": "lamps.dim", "kind": "topic"}]
    assert "No operation states who writes and who reads here." in [note.text for note in imported.left_out]
