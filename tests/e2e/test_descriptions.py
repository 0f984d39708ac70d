"""A folder, a sheet, a document and a .proto are imported in a real browser."""

import pytest

from tests.console.importing.imported import LIMITED
from tests.registry.importers.descriptions.proto_samples import SHOP
from tests.registry.importers.samples import PAYMENTS, SHEET

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


def test_the_pages_of_a_folder_and_a_sheet_are_accessible(visit, list_page_problems, tmp_path):
    for path, text in (PAYMENTS | {"list.csv": SHEET}).items():
        (tmp_path / path).parent.mkdir(exist_ok=True)
        (tmp_path / path).write_bytes(text.encode())
    page = visit("ann")
    page.goto("/integrations/new/")
    page.set_input_files("#folder", tmp_path / "api")
    page.get_by_role("button", name="Preview import").click()
    page.get_by_role("button", name="Create the draft").click()
    page.wait_for_url("**/payments/**")
    page.goto("/integrations/payments/descriptions/payments/?q=reserve")
    assert "api/paths/payments.yaml" in page.content()
    assert list_page_problems(page) == []
    page.goto("/landscape/import/")
    page.set_input_files("#file", tmp_path / "list.csv")
    page.get_by_role("button", name="Preview import").click()
    page.wait_for_url("**/import/*-*/")
    assert list_page_problems(page) == []


@pytest.mark.parametrize(
    ("name", "text", "label", "outcome"),
    [("a.md", LIMITED, "Read timeout: 9 s", "9 s"), ("a.proto", SHOP, "Catalog", "The chosen services.")],
    ids=["setting", "service"],
)
def test_a_tick_updates_the_preview_and_keeps_the_focus(
    visit, list_page_problems, tmp_path, name, text, label, outcome
):
    (tmp_path / name).write_text(text)
    page = visit("ann")
    page.goto("/integrations/new/")
    page.set_input_files("#file", tmp_path / name)
    page.get_by_role("button", name="Preview import").click()
    page.wait_for_load_state()
    box = page.get_by_role("checkbox", name=label)
    box.check()
    page.locator("#preview", has_text=outcome).wait_for()
    assert box.evaluate("box => box.checked && box === document.activeElement")
    assert list_page_problems(page) == []
