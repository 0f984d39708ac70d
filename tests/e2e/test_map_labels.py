"""Each text of the map is inside its box, and nothing touches it, as the browser measures them."""

import random
from itertools import cycle

import pytest
from django.contrib.staticfiles import finders
from playwright.sync_api import Browser

from console.catalog.map_views import MAX_DRAWN_SYSTEMS
from console.catalog.states import State
from registry.exporting import maps
from registry.exporting.maps import Agreement, Contract, Event, Graph, Layout, Status, System, Topic

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
LIST_COLLISIONS = """() => {
  const map = document.querySelector("svg.map[role]");
  const touch = (a, b, gap = 0) =>
    a.x < b.x + b.width + gap && b.x < a.x + a.width + gap && a.y < b.y + b.height + gap && b.y < a.y + a.height + gap;
  const holds = (a, b) =>
    a.x <= b.x && a.y <= b.y && b.x + b.width <= a.x + a.width && b.y + b.height <= a.y + a.height;
  const places = [...map.querySelectorAll("[data-place]")];
  const boxes = new Map(places.map((place) => [place, place.querySelector("rect, path").getBBox()]));
  const labels = [...map.querySelectorAll("text, .mark")].map((label) => {
    const box = label.getBBox();
    const shift = label.parentNode.transform.baseVal.consolidate()?.matrix ?? { e: 0, f: 0 };
    return { label, box: { x: box.x + shift.e, y: box.y + shift.f, width: box.width, height: box.height } };
  });
  const collisions = new Set();
  for (const { label, box } of labels) {
    const own = boxes.get(label.closest("[data-place]"));
    if (!own || !holds(own, box)) collisions.add(`${label.textContent} floats`);
    if (labels.some((other) => other.label !== label && touch(box, other.box, -1)))
      collisions.add(`${label.textContent} touches another label`);
  }
  for (const [place, box] of boxes) {
    if (!holds(map.viewBox.baseVal, box)) collisions.add(`${place.dataset.place} is cut off`);
    if (places.some((other) => other !== place && touch(box, boxes.get(other), 12)))
      collisions.add(`${place.dataset.place} touches another box`);
  }
  for (const path of map.querySelectorAll("[data-line] path:last-of-type")) {
    for (let at = 0, length = path.getTotalLength(); at < length; at += 4) {
      const { x, y } = path.getPointAtLength(at);
      const crossed = labels.find(({ box }) => touch(box, { x, y, width: 0, height: 0 }));
      if (crossed) collisions.add(`a line crosses ${crossed.label.textContent}`);
    }
  }
  return [...collisions];
}"""
NAMES = ["Shop", "Warehouse management and dispatch", "WWW MMM WWW MMM", "受注管理システム", "x" * 90, "Élan 0800-4600"]
STATES = [
    State("good", "Works"),
    State("warn", "A caller has no credentials"),
    State("bad", "1,234,567 dead letters"),
    State("unknown", "Only in Local, Staging and Acceptance"),
]


def build_company(integration_count: int) -> Graph:
    """Return a company in which a few systems are used by many, and every fifth integration has a topic."""
    rng = random.Random(integration_count)
    systems = [System(f"s{n}", f"{NAMES[n % len(NAMES)]} {n}") for n in range(max(integration_count // 2, 8))]
    agreements = []
    for number in range(integration_count):
        consumer, provider = rng.choice(systems).slug, systems[int(len(systems) * rng.random() ** 2)].slug
        state = rng.choice(["active", "active", "active", "proposed", "deprecated"])
        if number % 5:
            contract = Contract(rng.choice(["rest", "grpc", "file"]), consumer, provider)
            agreements.append(Agreement(f"i{number}", "Calls", state, "high", contracts=(contract,)))
        else:
            topic = Topic(f"events.{number}" * (number % 4 + 1), "kafka", provider, (consumer,))
            event = Event("thing.DONE", provider, (consumer,))
            agreements.append(Agreement(f"i{number}", "Events", state, "low", topics=(topic,), events=(event,)))
    return maps.build_graph(agreements, systems)


@pytest.mark.parametrize("integration_count", [10, 20, 30, 2 * MAX_DRAWN_SYSTEMS])
def test_no_label_floats_or_touches_another(browser: Browser, picture, tmp_path, integration_count: int) -> None:
    company = build_company(integration_count)
    parts = [maps.select_around(company, key) for key in company.places]
    parts.sort(key=lambda part: len(part.links))
    styles = ""
    for name in ("tokens", "base", "cards", "map"):
        stylesheet = finders.find(f"css/{name}.css")
        styles += f'<link rel="stylesheet" href="file://{stylesheet}">'
    with browser.new_page() as page:
        for number, graph in enumerate([company, *parts[-3:]]):
            layout = Layout.read(maps.arrange(maps.build_layout_request(graph)))
            statuses = {}
            for key, state in zip(graph.places, cycle(STATES)):
                statuses[key] = Status(state.level, state.text, state.shape)
            svg = maps.render_map_svg(graph, layout, address=lambda _: "", statuses=statuses)
            path = tmp_path / f"{number}.html"
            path.write_text(f'<!DOCTYPE html><meta charset="utf-8">{styles}<div>{svg}</div>')
            page.goto(path.as_uri())
            page.evaluate("document.fonts.ready")
            picture(page, f"map-{integration_count}-{number}")
            assert page.locator(".map-status").count() == len(graph.places)
            assert page.evaluate(LIST_COLLISIONS) == []
