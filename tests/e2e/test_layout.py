"""The document's layout, measured in the browser on the demo's records."""

import re

import pytest
from playwright.sync_api import expect

from registry.models import Integration
from tests.e2e.conftest import NARROW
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


def test_the_first_edit_moves_nothing_and_the_live_value_stands_beside_it(visit, picture):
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
    assert [name for name in before if before[name] != pytest.approx(after[name], abs=1)] == []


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
