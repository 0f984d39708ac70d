"""The manual is complete, and its pages use only the Markdown that the registry renders."""

import re

import pytest
import yaml
from markdown_it import MarkdownIt

from server.places import PROJECT
from tests import pictures

DOCS = PROJECT / "docs"
PAGES = sorted(
    str(page.relative_to(DOCS)) for page in DOCS.glob("*/*.md") if page.parent.name not in ("adr", "development")
)


def parse(name):
    """Return the page's tokens, followed by the tokens inside its lines."""
    blocks = MarkdownIt("commonmark").enable("table").parse((DOCS / name).read_text("utf-8"))
    return [*blocks, *(token for block in blocks for token in block.children or ())]


def test_contents_list_every_page_once_under_its_title():
    entries = re.findall(r"^- \[(.+)\]\((.+)\)$", (DOCS / "README.md").read_text("utf-8"), re.MULTILINE)
    titles = [((DOCS / name).read_text("utf-8").splitlines()[0].removeprefix("# "), name) for name in PAGES]
    assert sorted(entries) == sorted(titles)


@pytest.mark.parametrize("name", PAGES)
def test_page_has_one_title_and_no_html_mermaid_or_broken_table(name):
    tokens = parse(name)
    assert sum(token.type == "heading_open" and token.tag == "h1" for token in tokens) == 1
    # Comments mark the parts that a program writes.
    html = [token.content for token in tokens if token.type.startswith("html") and not token.content.startswith("<!--")]
    assert html == []
    assert [token.content for token in tokens if token.info == "mermaid"] == []
    assert [token.content for token in tokens if token.type == "text" and token.content.startswith("| ")] == []


def test_glossary_defines_each_term_once_and_only_terms_that_pages_use():
    cells = re.findall(r"^\| (?!term )(.+?) \|", (DOCS / "reference/glossary.md").read_text("utf-8"), re.MULTILINE)
    terms = ", ".join(cells).lower().split(", ")
    assert len(terms) == len(set(terms))
    other_pages = [(DOCS / name).read_text("utf-8") for name in PAGES if name != "reference/glossary.md"]
    text = " ".join(" ".join(other_pages).lower().split())
    assert [term for term in terms if term not in text] == []


def test_screenshots_in_use_are_those_that_the_command_takes():
    pages = [PROJECT / "README.md", *(DOCS / name for name in PAGES)]
    used_names = {name for page in pages for name in re.findall(r"images/([\w-]+)\.png", page.read_text("utf-8"))}
    assert used_names == pictures.NAMES
    assert {path.stem for path in pictures.FOLDER.glob("*.png")} == pictures.NAMES


def test_headline_figures_of_the_readme_are_in_the_page_on_performance():
    section = (PROJECT / "README.md").read_text("utf-8").partition("## Figures")[2].partition("\n## ")[0]
    number = re.compile(r"\d+(?:[,.]\d+)*")
    page = (DOCS / "reference/performance.md").read_text("utf-8")
    assert set(number.findall(section)) <= set(number.findall(page))
    assert number.search(section)


def test_explained_record_is_the_whole_example_file():
    parts = [token.content for token in parse("design/record.md") if token.info == "yaml"]
    example = (DOCS / "examples/company/orders-to-payments.yaml").read_text("utf-8")
    assert yaml.safe_load("".join(parts)) | {"name": "Orders to payments"} == yaml.safe_load(example)
