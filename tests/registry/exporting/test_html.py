"""The design record as a self-contained HTML page, which escapes any content."""

import re
from html.parser import HTMLParser

import pytest
from hypothesis import example, given

from registry.design.record import DesignRecord, documents
from registry.exporting.html_page import build_page_css, write_html
from registry.exporting.markdown import Cover
from tests.registry.exporting.template_headings import HEADINGS, SEED
from tests.strategies import records

COVER = Cover("Orders </style><script>", "1.0", "2026-01-02", "Ann", "Approved")
TAGS = (
    "html head meta title style body main nav h1 h2 h3 h4 h5 p br strong ul ol li a div pre code "
    "table thead tbody tr th td svg desc g rect path line polygon text"
)
NOTE_TAGS = "b blockquote em h6 hr s"
"""Only notes may be formatted."""


class PageParser(HTMLParser):
    """Collects what a browser would find: tags, their attributes, and the text of headings."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.tags: list[str] = []
        self.attributes: set[str] = set()
        self.headings: list[str] = []
        self.open = ""
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        self.attributes |= {name for name, _ in attrs}
        self.open = tag
        if re.fullmatch("h[1-4]", tag):
            self.headings.append("#" * int(tag[1]) + " ")

    def handle_data(self, data: str) -> None:
        if re.fullmatch("h[1-4]", self.open):
            self.headings[-1] += data

    def handle_endtag(self, tag: str) -> None:
        self.open = ""


def test_the_page_has_the_templates_headings_and_the_diagrams() -> None:
    page = PageParser(write_html(documents.parse(SEED), COVER))
    assert page.headings == HEADINGS
    assert page.tags.count("svg") == 2


def test_page_is_self_contained_and_shows_the_content_hash() -> None:
    record = documents.parse(SEED)
    text = write_html(record, COVER)
    assert not re.search(r"<(script|link|img|iframe|object)|\bon\w+=|@import|url\(", text)
    assert f"Content hash of this version: {documents.hash_content(record)}" in text


@pytest.mark.long("document")
@given(records())
@example(documents.parse({"notes": [{"text": "> *a* ~~b~~ <b>c <script>\n\n---\n![x](y)"}]}))
def test_record_content_is_escaped(record: DesignRecord) -> None:
    document = documents.dump(record)
    html = write_html(documents.parse(document | {"notes": []}), COVER)
    # The exporter itself puts the place of an answer in italics.
    page_without_notes = PageParser(re.sub(r"<td><em>([^<]*)</em> \(<code>", r"<td>\1 (<code>", html))
    assert set(page_without_notes.tags) <= set(TAGS.split())
    page = PageParser(write_html(documents.parse(document), COVER))
    assert set(page.tags) <= {*TAGS.split(), *NOTE_TAGS.split()}
    assert not [
        attribute for attribute in page.attributes if attribute.startswith("on") or attribute in ("style", "src")
    ]


def test_name_cannot_escape_the_print_styles() -> None:
    rules = build_page_css('a"} </style>\n@import \\', "1.0", "ab")
    assert r'content: "a\22 \7d  \3c \2f style\3e \a \40 import \5c "' in rules
    assert rules.count("{") == rules.count("}") == 8
