"""Notes become HTML in which nothing runs, and nothing is loaded from elsewhere."""

import pytest
from bs4 import BeautifulSoup

from console.templatetags.commonmark import commonmark
from registry.exporting.note_html import render_note

ADDRESSES = {"flow.png": "/attachments/1/flow.png", "terms.pdf": "/attachments/2/terms.pdf"}


def render(text):
    return BeautifulSoup(render_note(text, ADDRESSES, heading_level=3), "html.parser")


@pytest.mark.parametrize(
    "text",
    [
        "<script>alert(1)</script>",
        '<img src=x onerror="alert(1)">',
        "[a](javascript:alert(1))",
        '<a href="JaVaScRiPt:alert(1)">a</a>',
        '<a href="data:text/html,a">a</a>',
        '<p style="position:fixed" id="main" class="button" hx-post="/sign-out/">a</p>',
        '<svg onload="alert(1)"></svg><iframe src="/"></iframe><form action="/"></form>',
    ],
)
def test_only_harmless_elements_without_attributes_remain(text):
    for element in render(text).find_all():
        assert element.name in {"p", "a", "img"}
        assert set(element.attrs) <= {"rel"}


def test_placeholders_in_angle_brackets_stay_text():
    assert render("Send Bearer <token> here.").get_text().strip() == "Send Bearer <token> here."


@pytest.mark.parametrize("text", ['<img src="https://example.com/a.png" alt="A">', "![A](https://example.com/a.png)"])
def test_a_picture_at_a_url_is_a_link(text):
    [link] = render(text).select("a, img")
    assert (link["href"], link.text) == ("https://example.com/a.png", "[Picture: A]")


def test_a_note_can_neither_name_other_pages_of_the_console_nor_take_their_ids():
    text = '<a id="main" name="x" href="/sign-out/">a</a> [b](/integrations/a/design/../retire/) [c](//a/design/)'
    page = BeautifulSoup(render_note(text, {}, heading_level=3, is_in_console=True), "html.parser")
    link = page.select("a")[0]
    assert (page.select("[href]"), link["id"], link["name"]) == ([], "heading-main", "heading-x")


def test_pictures_and_links_lead_to_attachments():
    page = render("![Flow](images/flow.png) [Terms](terms.pdf) ![Map](https://example.com/map.png)")
    assert [picture["src"] for picture in page.find_all("img")] == [ADDRESSES["flow.png"]]
    assert [link["href"] for link in page.find_all("a")] == [ADDRESSES["terms.pdf"], "https://example.com/map.png"]


def test_headings_continue_those_of_the_page():
    assert [heading.name for heading in render("## a\n\n##### b\n\n## c").find_all()] == ["h3", "h4", "h3"]


@pytest.mark.parametrize("url", ["http://localhost/_cat/a_b_/c", "https://*.example/*/__init__.py?a=_b_&c=~~d~~e"])
@pytest.mark.parametrize(("mark", "tag"), [("", "p"), ("_", "em"), ("**", "strong")])
def test_a_url_keeps_its_signs_and_may_be_emphasized(url, mark, tag):
    rendered = render_note(f"{mark}See {url}{mark}", {}, heading_level=2)
    assert f"<{tag}>See {url.replace('&', '&amp;')}</{tag}>" in rendered
    assert url.replace("&", "&amp;") in commonmark(f"{mark}See {url}{mark}.")
