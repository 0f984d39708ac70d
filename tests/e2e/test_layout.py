"""The document's layout, measured in the browser on the demo's records."""

import re

import pytest
from playwright.sync_api import expect

from registry.authoring import integrations
from registry.models import Integration, Person
from tests.e2e.conftest import NARROW, WIDE
from tests.e2e.writing import Author

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]
DESIGN = "/integrations/orders-to-payments/design/"
RETRIES = "contracts.0.policy.retry.max_retries"
LIST_CUT_OFF = """() => {
    for (const fold of document.querySelectorAll('.document details')) fold.open = true;
    const boxes = document.querySelectorAll('html, .block-body, .document :is(.table-wrap, .diagram, .drawing, pre)');
    return [...boxes].filter(box => box.checkVisibility() && box.scrollWidth > box.clientWidth + 1)
        // On a phone, a file's fields scroll sideways, so that their positions stay in columns.
        .filter(box => innerWidth > 700 || !box.querySelector(':scope > .is-grid'))
        .map(box => `${box.closest('[id]')?.id} ${box.className}`);
}"""
LOCATE_VALUES = """() => Object.fromEntries([...document.querySelectorAll('.value:not([data-address*=".retry."])')]
    .filter(value => value.checkVisibility() && value.dataset.text).map(value => {
        const {left, top} = value.getBoundingClientRect();
        return [value.dataset.address, [Math.round(left), Math.round(top)]];
    }))"""
COUNT_LINES = """cells => cells.map(cell => {
    const text = document.createRange();
    text.selectNodeContents(cell);
    return Math.round(text.getBoundingClientRect().height / parseFloat(getComputedStyle(cell).lineHeight));
})"""
LIST_COVERING_REMARKS = """() => {
    const tables = [...document.querySelectorAll('.document :is(.table, .diagram, .drawing)')];
    const boxes = tables.filter(table => table.checkVisibility()).map(table => table.getBoundingClientRect());
    return [...document.querySelectorAll('.remark')].filter(remark => {
        const {top, right, bottom, left} = remark.getBoundingClientRect();
        return boxes.some(box => top < box.bottom && bottom > box.top && left < box.right && right > box.left);
    }).map(remark => remark.innerText);
}"""
LAPTOP = {"width": 1366, "height": 768}


def test_a_table_has_the_whole_page_below_its_remarks(visit):
    page = visit("ann")
    page.set_viewport_size(LAPTOP)
    page.goto(DESIGN)
    block = page.locator('[id="block-testing.scenarios"]')
    block.locator('[data-address="testing.scenarios.0.title"]').click()
    expect(block.locator(".row-button").first).to_be_attached()
    line_counts = block.locator("tr:not(.is-new) > td:not(.row-buttons)").evaluate_all(COUNT_LINES)
    assert len(line_counts) >= 32 and max(line_counts) == 2
    chapter, remark = page.locator("[data-chapter=testing]").bounding_box(), block.locator(".remark").bounding_box()
    cells = [cell.bounding_box() for cell in block.locator("th:not(.row-buttons)").all()]
    assert sum(cell["width"] for cell in cells) == pytest.approx(chapter["width"], abs=2)
    assert remark["y"] + remark["height"] <= cells[0]["y"]


def test_a_table_makes_room_for_the_remarks_of_the_blocks_above_it(visit):
    parties = [{"role": "consumer", "system": "order-service"}]
    integrations.create(name="Shop", slug="shop", document={"parties": parties}, by=Person.objects.get(username="ann"))
    page = visit("ann")
    page.set_viewport_size(LAPTOP)
    page.goto("/integrations/shop/design/")
    table = page.locator("[data-list=parties]")
    top = table.bounding_box()["y"]
    page.locator("#block-overview .remark").first.evaluate("remark => remark.style.height = '600px'")
    expect(page.locator("#block-parties")).not_to_have_css("border-top-width", "0px")
    assert table.bounding_box()["y"] > top
    assert page.evaluate(LIST_COVERING_REMARKS) == []


def test_a_new_draft_shows_where_its_first_operation_belongs(visit):
    contract = {"name": "pay", "protocol": "rest", "consumer": "order-service", "provider": "payment-service"}
    integrations.create(
        name="Shop", slug="shop", document={"contracts": [contract]}, by=Person.objects.get(username="ann")
    )
    page = visit("ann")
    page.goto("/integrations/shop/design/")
    expect(page.locator(".contract-title")).to_have_text(
        re.compile(r"Order service calls Payment service.*REST.*pay", re.DOTALL)
    )
    line = page.get_by_label("Type a method and a path")
    assert line.evaluate("line => line.checkVisibility({opacityProperty: true})")
    assert line.bounding_box()["y"] < page.locator(".contract .is-table, .policy").first.bounding_box()["y"]
    blanks = page.locator(".value.is-blank").all_inner_texts()
    assert len(blanks) > 20 and not re.search(r"[\[\]]", "".join(blanks))


def test_the_first_edit_moves_nothing_in_sight_and_the_live_value_stands_beside_it(visit, picture):
    page = visit("ann")
    page.goto(DESIGN)
    expect(page.locator(".drawing img")).to_be_visible()
    picture(page, "layout-approved")
    height = page.evaluate("document.documentElement.scrollHeight")
    page.get_by_role("navigation", name="Contents").get_by_role("link", name="Retries and timeouts").click()
    value = page.locator(f'[data-address="{RETRIES}"]')
    expect(value).to_be_in_viewport()
    before, author = page.evaluate(LOCATE_VALUES), Author(page)
    author.write(RETRIES, "1")
    author.finish()
    remark = page.locator(f'.block-margin .is-live[data-about="{RETRIES}"]')
    expect(remark).to_contain_text(re.compile("is currently 2 in .*Production"))
    expect(value).to_contain_class("has-remark")
    assert remark.bounding_box()["y"] == pytest.approx(value.bounding_box()["y"], abs=2)
    after = page.evaluate(LOCATE_VALUES)
    page.locator(".operation-fold > summary").nth(1).click(position={"x": 8, "y": 15})
    picture(page, "layout-edited")
    assert height <= 6_400
    # The draft's findings take room above their tables, which are out of sight.
    in_sight = [name for name, (_, top) in before.items() if 0 < top < WIDE["height"]]
    assert len(in_sight) > 10
    assert [name for name in in_sight if before[name] != pytest.approx(after[name], abs=1)] == []


def test_the_delays_keep_the_focus_when_fewer_retries_change_their_sentence(visit):
    page = visit("ann")
    page.goto(DESIGN)
    page.locator(f'[data-address="{RETRIES}"]').click()
    page.keyboard.press("Control+a")
    page.keyboard.type("1")
    page.keyboard.press("Tab")
    expect(page.locator(".applied-waits")).to_contain_text("250")
    page.keyboard.type("300")
    Author(page).finish()
    expect(page.locator('[data-address="contracts.0.policy.retry.delays_ms"]')).to_have_text("300 ms")


def test_nothing_is_cut_off(visit):
    page, cut_off = visit("ann"), {}
    for integration in Integration.objects.select_related("current"):
        assert integration.current
        for tab in ["design", "review"] if integration.current.state == "in_review" else ["design"]:
            page.goto(f"/integrations/{integration.slug}/{tab}/?show=all")
            for size in ({"width": 1280, "height": 800}, NARROW):
                page.set_viewport_size(size)
                if boxes := page.evaluate(LIST_CUT_OFF):
                    cut_off[integration.slug, tab, size["width"]] = boxes
    assert not cut_off, str(cut_off)
