"""The map: its content, the affected systems, and a correct SVG for any system names."""

from itertools import combinations
from typing import Any
from xml.etree import ElementTree

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.exporting.maps import (
    Agreement,
    Contract,
    Event,
    Graph,
    Layout,
    LayoutError,
    Party,
    System,
    Topic,
    arrange,
    build_graph,
    build_layout_request,
    build_teams_graph,
    filter_systems,
    find_blast_radius,
    focus_on_team,
    render_map_svg,
    select_around,
    write_map_mermaid,
)
from tests import tools
from tests.registry.exporting.diagram_examples import NAMES, collect_examples

SVG = "{http://www.w3.org/2000/svg}"


def build_call(slug: str, consumer: str, provider: str, protocol: str = "rest", state: str = "active") -> Agreement:
    return Agreement(slug, slug.title(), state, contracts=(Contract(protocol, consumer, provider),))


def build_publication(slug: str, producer: str, *readers: str) -> Agreement:
    topic, event = Topic("orders", "kafka", producer, readers), Event("order.PLACED", producer, readers)
    return Agreement(slug, slug.title(), topics=(topic,), events=(event,))


def list_links(graph: Graph) -> list[tuple[str, str, str, str]]:
    titles = {key: place.title for key, place in graph.places.items()}
    return [(titles[link.start], link.kind, link.words, titles[link.end]) for link in graph.links]


def test_calls_point_to_the_provider_and_files_to_the_reader() -> None:
    agreements = [
        build_call("a", "shop", "stock"),
        build_call("b", "shop", "stock", "grpc"),
        Agreement("c", "C", contracts=(Contract("file", "ledger", "bank", written_by="provider"),)),
    ]
    assert list_links(build_graph(agreements)) == [
        ("bank", "message", "Files", "ledger"),
        ("shop", "call", "REST, gRPC", "stock"),
    ]


def test_integrations_share_the_topic_that_they_name() -> None:
    agreements = [build_publication("a", "shop", "mail"), build_publication("b", "shop", "stock")]
    assert list_links(build_graph(agreements)) == [
        ("shop", "message", "", "orders"),
        ("orders", "message", "", "mail"),
        ("orders", "message", "", "stock"),
    ]


def test_message_contract_uses_the_providers_topic() -> None:
    agreement = Agreement(
        "a",
        "A",
        parties=(Party("consumer", "mail"), Party("provider", "shop")),
        contracts=(Contract("amqp", "mail", "shop"),),
        topics=(Topic("orders", "", "shop", ("mail",)),),
    )
    assert list_links(build_graph([agreement])) == [
        ("shop", "message", "", "orders"),
        ("orders", "message", "", "mail"),
    ]


def test_system_has_its_catalog_name_team_and_highest_criticality() -> None:
    agreements = [
        Agreement("a", "A", criticality="low", contracts=(Contract("rest", "shop", "stock"),)),
        Agreement("b", "B", criticality="critical", parties=(Party("consumer", "shop", "sales"),)),
    ]
    places = build_graph(agreements, [System("stock", "Stock service", "fulfilment", "Fulfilment")]).places
    assert [(place.title, place.team, place.criticality, place.is_known) for place in places.values()] == [
        ("shop", "sales", "critical", False),
        ("Stock service", "fulfilment", "low", True),
    ]


CHAIN = [
    build_call("a", "shop", "orders"),
    build_call("b", "orders", "stock"),
    build_publication("c", "orders", "mail"),
    build_call("d", "app", "mail"),
    build_call("e", "stock", "shop"),
    build_call("f", "idle", "app"),
]


def test_blast_radius_is_transitive_and_handles_cycles() -> None:
    affected = filter_systems(find_blast_radius(build_graph(CHAIN), "orders"))
    assert [(system.place.key, system.steps, system.through and system.through.key) for system in affected] == [
        ("shop", 1, "orders"),
        ("mail", 1, "orders"),
        ("stock", 2, "shop"),
        ("app", 2, "mail"),
        ("idle", 3, "app"),
    ]
    assert [[agreement.slug for agreement in system.agreements] for system in affected] == [
        ["a"],
        ["c"],
        ["e"],
        ["d"],
        ["f"],
    ]


def test_backward_blast_radius_lists_dependencies() -> None:
    dependencies = filter_systems(find_blast_radius(build_graph(CHAIN), "app", backwards=True))
    assert [(system.place.key, system.steps) for system in dependencies] == [
        ("mail", 1),
        ("orders", 2),
        ("stock", 3),
        ("shop", 4),
    ]


def test_unknown_system_has_no_blast_radius() -> None:
    assert find_blast_radius(build_graph(CHAIN), "unknown") == {}


def test_map_around_a_hub_is_complete_and_keeps_topics() -> None:
    agreements = [build_call(f"a-{number}", f"user-{number:02}", "hub") for number in range(60)]
    agreements += [build_call("own", "hub", "base"), build_publication("told", "hub", "user-01", "user-02")]
    part = select_around(build_graph(agreements), "hub")
    assert sum(place.kind == "system" for place in part.places.values()) == 62
    assert {"hub", "base", "topic kafka orders"} <= set(part.places)


def test_team_map_collapses_other_teams() -> None:
    agreements = [build_call("a", "shop", "stock"), build_call("b", "shop", "depot"), build_call("c", "stock", "depot")]
    teams = {"shop": "sales", "stock": "store", "depot": "store"}
    part = focus_on_team(
        build_graph(agreements, [System(slug, slug, team, team.upper()) for slug, team in teams.items()]), "sales"
    )
    assert list_links(part) == [("shop", "call", "REST", "STORE")]
    assert [agreement.slug for agreement in part.links[0].agreements] == ["a", "b"]


def test_teams_are_drawn_with_how_often_they_use_each_other() -> None:
    graph = build_teams_graph([("sales", "store", 1_200), ("sales", "sales", 9), ("", "store", 1)], {"store": "Store"})
    assert list_links(graph) == [("sales", "call", "1,200 uses", "Store"), ("No team", "call", "1 use", "Store")]


# The picture


def render_svg(graph: Graph, **options: Any) -> str:
    return render_map_svg(
        graph, Layout.read(arrange(build_layout_request(graph))), address=lambda of: "/x/", statuses={}, **options
    )


@pytest.mark.slow
def test_the_same_map_is_always_arranged_in_the_same_way() -> None:
    graph = build_graph(CHAIN)
    assert build_layout_request(graph) == build_layout_request(build_graph(reversed(CHAIN)))
    assert arrange(build_layout_request(graph)) == arrange(build_layout_request(graph))


def test_no_two_boxes_overlap_and_none_leaves_the_picture() -> None:
    agreements = [
        build_call(f"a-{number}", f"system-{number % 7}", f"system-{number * number % 11}") for number in range(30)
    ]
    graph = build_graph(
        agreements, [System(f"system-{number}", "x" * number, f"team-{number % 3}", "T") for number in range(11)]
    )
    root = ElementTree.fromstring(render_svg(graph))
    _, _, width, height = map(float, root.attrib["viewBox"].split())
    boxes = [
        tuple(float(rect.attrib[side]) for side in ("x", "y", "width", "height"))
        for group in root.iter(f"{SVG}g")
        if "data-place" in group.attrib
        for rect in group.iter(f"{SVG}rect")
    ]
    assert len(boxes) == len(graph.places)
    for (ax, ay, aw, ah), (bx, by, bw, bh) in combinations(boxes, 2):
        assert ax + aw <= bx or bx + bw <= ax or ay + ah <= by or by + bh <= ay
    assert all(x >= -4 and y >= -4 and x + w <= width and y + h <= height for x, y, w, h in boxes)


def test_proposed_integration_is_drawn_differently() -> None:
    svg = render_svg(build_graph([build_call("a", "shop", "stock", state="proposed")]))
    assert "is-proposed" in svg
    assert "<title>shop calls stock (REST)</title>" in svg


def test_unaffected_systems_are_dimmed() -> None:
    graph = build_graph([build_call("a", "shop", "stock"), build_call("b", "stock", "depot")])
    root = ElementTree.fromstring(
        render_svg(graph, focus="stock", affected=frozenset(find_blast_radius(graph, "stock")))
    )
    roles = {
        element.attrib["data-place"]: element.attrib["class"] for element in root if "data-place" in element.attrib
    }
    assert roles == {"shop": "map-place", "stock": "map-place is-focus", "depot": "map-place is-dim"}


@pytest.mark.long("document")
@given(st.lists(st.tuples(NAMES, NAMES, NAMES), min_size=1, max_size=4))
def test_map_is_well_formed_for_any_names(
    names: list[tuple[str, str, str]],
) -> None:
    root = ElementTree.fromstring(render_svg(build_named_graph(names)))
    assert len([element for element in root if "data-place" in element.attrib]) == len(build_named_graph(names).places)


def build_named_graph(names: list[tuple[str, str, str]]) -> Graph:
    agreements = [
        Agreement(
            f"i-{index}",
            team,
            parties=(Party("consumer", f"a-{index}", team), Party("provider", f"b-{index}", team)),
            contracts=(Contract("rest", f"a-{index}", f"b-{index}"),),
            topics=(Topic(topic, "", f"b-{index}"),),
        )
        for index, (_, topic, team) in enumerate(names)
    ]
    systems = [System(f"a-{index}", name, team, team) for index, (name, _, team) in enumerate(names)]
    return build_graph(agreements, systems)


def test_slow_layout_times_out() -> None:
    with pytest.raises(LayoutError, match=r"took more than 0\.001 s"):
        arrange(build_layout_request(build_graph(CHAIN)), timeout=0.001)


def test_failed_layout_process_reports_its_error() -> None:
    with pytest.raises(LayoutError, match=r"ended with 1: (?s:.*)KeyError"):
        arrange("{}")


@pytest.mark.long("formats")
def test_mermaid_parses_every_map_with_unchanged_names() -> None:
    graphs = [build_graph(CHAIN), build_teams_graph([("end", "b", 2)], {})]
    hostile = [build_named_graph([names]) for names in collect_examples(st.tuples(NAMES, NAMES, NAMES))]
    texts = {str(index): write_map_mermaid(graph) for index, graph in enumerate([*graphs, *hostile])}
    read = tools.parse_mermaid(texts)
    assert {texts[key]: parsed.problem for key, parsed in read.items() if parsed.problem} == {}
    for index, graph in enumerate(hostile, len(graphs)):
        labels = {" ".join(text.split()) for text in read[str(index)].texts}
        assert {" ".join(place.title.split()) for place in graph.places.values()} <= labels
