"""The rows of the map are correct, and need the same number of queries however many there are."""

from collections.abc import Callable
from typing import Any

import pytest

from registry.authoring import integrations
from registry.catalog.map_rows import (
    MAX_NEAR,
    MapFilters,
    count_uses_between_teams,
    list_agreements,
    list_agreements_near,
    list_catalog_systems,
)
from registry.exporting.maps import System
from registry.models import Integration, Person
from tests import sample_data
from tests.drafts import save_section
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

Make = Callable[..., Integration]


@pytest.fixture
def make(catalog: sample_data.Catalog, ann: Person) -> Make:
    """`make("shop", "stock")` creates a proposed integration in which one system calls the other. With `events=True`,
    it uses an event.
    """

    def create_integration(consumer: str, provider: str, *, events: bool = False, **overview: Any) -> Integration:
        document: dict[str, Any] = {
            "overview": overview,
            "parties": [
                {"role": "consumer", "system": consumer, "team": f"team-{consumer}"},
                {"role": "provider", "system": provider, "team": f"team-{provider}"},
            ],
        }
        if events:
            document["topics"] = [{"name": f"{provider}.events", "producer": provider}]
            document["events"] = [{"name": "x.DONE", "published_by": provider, "consumed_by": [consumer]}]
        else:
            document["contracts"] = [{"name": "c", "protocol": "rest", "consumer": consumer, "provider": provider}]
        slug = f"{consumer}-to-{provider}"
        return integrations.create(name=slug.capitalize(), slug=slug, document=document, by=ann)

    return create_integration


def list_slugs(rows: list[Any]) -> list[str]:
    return [row.slug for row in rows]


def test_integration_includes_parties_topics_and_events(make: Make) -> None:
    make("shop", "stock", events=True, criticality="high")
    [agreement] = list_agreements(MapFilters(), 10)
    assert (agreement.state, agreement.criticality) == ("proposed", "high")
    assert [(party.role, party.system, party.team) for party in agreement.parties] == [
        ("consumer", "shop", "team-shop"),
        ("provider", "stock", "team-stock"),
    ]
    assert [(topic.name, topic.producer) for topic in agreement.topics] == [("stock.events", "stock")]
    assert [(event.name, event.publisher, event.consumers) for event in agreement.events] == [
        ("x.DONE", "stock", ("shop",))
    ]


def test_map_shows_a_draft_beside_the_live_version(approved: Integration, ann: Person) -> None:
    from registry.authoring import revisions

    draft = revisions.start_draft(approved, by=ann)
    save_section(draft, "contracts", [], by=ann, if_match=draft.etag)
    agreement, planned = list_agreements(MapFilters(), 10)
    assert (agreement.is_planned, planned.is_planned) == (False, True)
    assert [(contract.consumer, contract.provider) for contract in agreement.contracts] == [
        ("order-service", "payment-service")
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("filters", "expected"),
    [
        ({}, ["a-to-b", "b-to-c"]),
        ({"team": "team-a"}, ["a-to-b"]),
        ({"criticality": "high"}, ["b-to-c"]),
        ({"type": "synchronous"}, ["a-to-b"]),
        ({"state": "active"}, []),
        ({"state": "proposed", "team": "team-b"}, ["a-to-b", "b-to-c"]),
        ({"environment": "production"}, []),
        ({"state": "no such state"}, []),
    ],
)
def test_map_is_filtered(make: Make, filters: dict[str, Any], expected: list[str]) -> None:
    make("a", "b", type="synchronous", criticality="low")
    make("b", "c", criticality="high")
    assert sorted(list_slugs(list_agreements(MapFilters(**filters), 10))) == expected


def test_map_is_filtered_by_environment(approved: Integration) -> None:
    assert list_slugs(list_agreements(MapFilters(environment="production"), 10)) == ["orders-to-payments"]


def test_nothing_is_loaded_above_the_limit(make: Make) -> None:
    make("a", "b")
    make("b", "c")
    assert list_agreements(MapFilters(), 1) == []


def test_neighborhood_includes_transitive_dependents_and_dependencies(make: Make) -> None:
    for pair in ("ab", "bc", "cd", "xy"):
        make(*pair)
    make("e", "b", events=True)
    nearby, is_complete = list_agreements_near("c", MapFilters())
    assert (sorted(list_slugs(nearby)), is_complete) == (["a-to-b", "b-to-c", "c-to-d", "e-to-b"], True)


def test_consumers_read_the_topic_if_no_events_are_defined(make: Make, ann: Person) -> None:
    document = {
        "parties": [{"role": "consumer", "system": "mail"}, {"role": "provider", "system": "shop"}],
        "topics": [{"name": "orders", "producer": "shop"}],
    }
    integrations.create(name="Told", slug="told", document=document, by=ann)
    make("app", "mail")
    assert sorted(list_slugs(list_agreements_near("shop", MapFilters())[0])) == ["app-to-mail", "told"]


def test_cycles_terminate(make: Make) -> None:
    for pair in ("ab", "bc", "ca"):
        make(*pair)
    assert sorted(list_slugs(list_agreements_near("a", MapFilters())[0])) == ["a-to-b", "b-to-c", "c-to-a"]


@pytest.mark.long("authoring")
def test_query_count_is_independent_of_the_number_of_integrations(make: Make) -> None:
    make("a", "b")
    map_limit = QueryLimit(10)
    with map_limit:
        list_agreements(MapFilters(), 100)
    neighbor_limit = QueryLimit(15)
    with neighbor_limit:
        list_agreements_near("b", MapFilters())
    for number in range(20):
        make(f"a-{number}", "b")
    with map_limit:
        list_agreements(MapFilters(), 100)
    with neighbor_limit:
        list_agreements_near("b", MapFilters())


def test_neighborhood_is_limited_in_size(make: Make, monkeypatch: pytest.MonkeyPatch) -> None:
    assert MAX_NEAR == 400
    monkeypatch.setattr("registry.catalog.map_rows.MAX_NEAR", 2)
    for consumer in "abcd":
        make(consumer, "hub")
    nearby, is_complete = list_agreements_near("hub", MapFilters())
    assert (len(nearby), is_complete) == (2, False)


def test_catalog_supplies_names_and_teams(catalog: sample_data.Catalog) -> None:
    systems = list_catalog_systems({"order-service", "unknown"})
    assert systems == [System("order-service", "Order Service", "checkout", catalog.teams["checkout"].name)]


def test_team_uses_are_counted_by_catalog_then_by_record(make: Make, integration: Integration) -> None:
    make("a", "b")
    make("a", "c", events=True)
    make("order-service", "b")
    counted, names, is_complete = count_uses_between_teams(MapFilters())
    assert is_complete
    assert sorted(counted) == [
        ("checkout", "payments", 1),
        ("checkout", "team-b", 1),
        ("team-a", "team-b", 1),
        ("team-a", "team-c", 1),
    ]
    assert set(names) == {"checkout", "payments"}
