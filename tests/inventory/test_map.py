"""The map of a company agrees with the graph of its sheet's rows, and stands in aligned columns."""

import random
from collections import defaultdict
from itertools import combinations, pairwise, product

import pytest
from django.core.cache import cache

from tests.console.browsing import sign_in, text
from tests.console.document.blocks import parse
from tests.inventory.sheet import HEADER, TEAMS, Row, find_dependents, import_sheet

SUBJECTS = ["Order", "Payment", "Customer", "Warehouse", "Invoice", "Product", "Shipping", "Loyalty", "Tax"]
SUBJECTS += ["Partner", "Returns", "Price", "Store"]
NAMES = ["Identity", *map(" ".join, product(SUBJECTS, ("Portal", "Service", "Ledger", "Data Store", "Gateway")))]
HUB = "identity"


def build_company(system_count, row_count):
    """Return rows that name each system. Up to 25 systems call the hub, and a few rows close circles."""
    chance = random.Random(row_count)
    slugs = [name.lower().replace(" ", "-") for name in chance.sample(NAMES[1:], system_count - 1)]
    calls = [(slug, HUB) for slug in chance.sample(slugs, min(25, system_count // 2))]
    pairs = [(chance.choice(slugs[:number]), slugs[number]) for number in range(1, len(slugs))]
    while len(calls) + len(pairs) < row_count:
        consumer, provider = sorted(chance.sample(slugs, 2), key=slugs.index, reverse=chance.random() < 0.08)
        pairs.append((consumer, provider))
    rows = []
    for number, (consumer, provider) in enumerate(calls + pairs):
        protocol = "Kafka" if provider != HUB and chance.random() < 0.12 else "REST"
        stage = "planned" if chance.random() < 0.15 else "unsigned"
        rows.append(Row(f"if-{number:03}", consumer, provider, protocol, stage))
    return rows


def import_company(rows, by):
    lines = [HEADER]
    for row in rows:
        names = [slug.replace("-", " ").title() for slug in (row.consumer, row.provider)]
        teams = [TEAMS[len(name) % len(TEAMS)] for name in names]
        topic = f"{row.slug}.done" if row.protocol == "Kafka" else ""
        lines.append(",".join((row.slug, *names, *teams, row.protocol, topic, "Live" if row.runs else "Idea")))
    import_sheet("\n".join(lines).encode(), by)
    cache.clear()


def list_lines(rows):
    """Return whether something runs on each line."""
    lines: dict[tuple[str, str], bool] = defaultdict(bool)
    for row in rows:
        ends = [row.consumer, row.provider]
        if row.protocol == "Kafka":
            ends = [row.provider, f"{row.slug}.done", row.consumer]
        for pair in pairwise(ends):
            lines[pair] |= row.runs
    return lines


def read_boxes(page):
    boxes = {}
    for place in page.select("[data-place]"):
        key = place["data-place"].split()[-1]
        assert key not in boxes
        boxes[key] = tuple(float(place.rect[side]) for side in ("x", "y", "width", "height"))
        name = " ".join(line.text for line in place.select(".map-name"))
        assert name.lower().replace(" ", "-") == key
    return boxes


def check_columns(boxes):
    [width] = {width for _, _, width, _ in boxes.values()}
    lefts = sorted({left for left, *_ in boxes.values()})
    assert all(right - left > width for left, right in pairwise(lefts))
    assert lefts[-1] + width < 1_400
    for (left, top, _, height), (other_left, other_top, _, _) in combinations(sorted(boxes.values()), 2):
        assert left != other_left or top + height < other_top


def is_on_edge(point, box):
    x, y = map(float, point)
    left, top, width, height = box
    return min(abs(x - left), abs(x - left - width)) < 1 and top < y < top + height


@pytest.mark.long("importing")
@pytest.mark.parametrize(("system_count", "row_count"), [(17, 27), (20, 34), (60, 100), (60, 150)])
def test_a_company_is_drawn_whole(catalog, ann, system_count, row_count):
    rows = build_company(system_count, row_count)
    import_company(rows, ann)
    browser = sign_in(ann)
    page = parse(browser.get("/landscape/").content)
    boxes, expected = read_boxes(page), list_lines(rows)
    assert set(boxes) == {end for pair in expected for end in pair}
    check_columns(boxes)
    drawn = []
    for line in page.select("[data-line]"):
        start, end = line["data-from"].split()[-1], line["data-to"].split()[-1]
        drawn.append(((start, end), "is-unsigned" in line["class"]))
        assert line.title.text.endswith("Unsigned" if expected[start, end] else "Not running")
        path = line.path["d"]
        assert is_on_edge(path[1:].partition("C")[0].split(), boxes[start])
        assert is_on_edge(path.partition("L")[2].split(), boxes[end])
    assert sorted(drawn) == sorted(expected.items())
    unsigned = {place["data-place"].split()[-1] for place in page.select("[data-place].is-unsigned")}
    assert unsigned == {end for pair, runs in expected.items() if runs for end in pair}
    assert browser.get("/landscape/mermaid/").text.count("->") == len(expected)
    around = read_boxes(parse(browser.get("/landscape/", {"system": HUB}).content))
    assert set(around) >= {HUB, *find_dependents(rows, HUB)[1]}
    check_columns(around)


@pytest.mark.long("importing")
def test_one_more_system_gives_teams(catalog, ann):
    import_company(build_company(61, 70), ann)
    page = sign_in(ann).get("/landscape/")
    assert "Teams and their systems" in text(page)
    assert read_boxes(parse(page.content)) == {}


@pytest.mark.long("importing")
def test_too_many_lines_give_teams(catalog, ann, monkeypatch):
    monkeypatch.setattr("console.catalog.map_views.MAX_LINKS", 5)
    import_company(build_company(6, 12), ann)
    assert "Teams and their systems" in text(sign_in(ann).get("/landscape/"))


def test_a_box_with_a_signed_line_is_not_unsigned(approved, ann):
    import_company([Row("if-1", "shop", "order-service", "REST", "unsigned")], ann)
    page = parse(sign_in(ann).get("/landscape/").content)
    assert [place["data-place"] for place in page.select("[data-place].is-unsigned")] == ["shop"]
