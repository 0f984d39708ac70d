"""On a phone, a wide table scrolls sideways, and its words stay whole."""

import pytest

from registry.models import Person
from tests.console.document.blocks import store
from tests.e2e.editor_page import draft as draft
from tests.e2e.editor_page import visit as visit
from tests.wide_tables import build_layout, build_wide_note

pytestmark = pytest.mark.browser
LIST_BROKEN_WORDS = """table => {
  const texts = document.createTreeWalker(table, NodeFilter.SHOW_TEXT), range = new Range(), broken = [];
  while (texts.nextNode()) {
    for (const word of texts.currentNode.data.matchAll(/[a-z0-9]+/gi)) {
      range.setStart(texts.currentNode, word.index);
      range.setEnd(texts.currentNode, word.index + word[0].length);
      if (range.getClientRects().length > 1) broken.push(word[0]);
    }
  }
  return broken;
}"""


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
