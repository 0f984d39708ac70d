"""On a phone, a wide table scrolls sideways, and its words stay whole."""

import pytest

from registry.models import Person
from tests.console.document.blocks import store
from tests.e2e.editor_page import draft as draft
from tests.e2e.editor_page import visit as visit
from tests.wide_tables import LIST_BROKEN_WORDS, build_layout, build_wide_note

pytestmark = pytest.mark.browser


@pytest.mark.long("browser")
@pytest.mark.parametrize("name", ["ann", "ivy"])
def test_wide_tables_scroll_for_authors_and_readers(visit, list_page_problems, picture, name):
    store(build_layout(3) | build_wide_note(12)[0], Person.objects.get(username="ann"))
    page = visit(name, "")
    page.set_viewport_size({"width": 390, "height": 800})
    picture(page, f"wide-tables-{name}")
    for selector in (".free-text .table-wrap", ".table-wrap[data-list$=columns]"):
        table = page.locator(selector)
        assert table.evaluate(LIST_BROKEN_WORDS) == []
        assert table.evaluate("table => { table.scrollLeft = 50; return table.scrollLeft }") == 50
    assert list_page_problems(page) == []
