"""Each value and paragraph stands under the same heading on the page and in each export.

Reflection fills every field and gives every block a paragraph. The page and the files are read as people get them.
"""

import io
import re
import subprocess

import docx
import pytest
from model_bakery import baker

from registry.design.record import documents
from registry.document.blocks.listing import build_tree
from registry.importers import read
from registry.models import System
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SLUG, load_revision, parse, read_text, store
from tests.full_record import FULL
from tests.programs import find_program

pytestmark = pytest.mark.long("sweeps")
MARKER = re.compile(r"w\d+x")


@pytest.fixture
def page(draft, ann, cora):
    """The blocks of two contracts, each with a paragraph, as a reader sees them."""
    document = documents.dump(FULL)
    twin = MARKER.sub(lambda word: f"w9{word[0][1:]}", FULL.contracts[0].model_dump_json())
    document["contracts"].append(documents.dump(type(FULL.contracts[0]).model_validate_json(twin)))
    blocks = [block for block in build_tree(documents.parse(document)).walk_blocks() if block.block.takes_paragraph]
    document["notes"] = [{"about": block.pointer, "text": f"Only w{number}x."} for number, block in enumerate(blocks)]
    store(document | {"answers": []}, ann)
    return read_page(cora)


def read_page(reader):
    page = parse(sign_in(reader).get(DESIGN).content).find(id="document")
    for element in page.select(".no-print, .print-only, .visually-hidden, svg, #descriptions"):
        element.extract()
    return page


def download(name, reader):
    response = sign_in(reader).get(f"/integrations/{SLUG}/exports/{name}/")
    assert response.status_code == 200
    return response.content


def read_chapters(name, reader):
    """Return the text between the table of contents and the signatures."""
    content = download(name, reader)
    if name == "pdf":
        without_margins = ("-x", "0", "-y", "50", "-W", "900", "-H", "740")
        text = subprocess.check_output([find_program("pdftotext"), "-raw", *without_margins, "-", "-"], input=content)
        return squeeze(text.decode().split("History and approval")[1])
    body = docx.Document(io.BytesIO(content)).element.body
    return squeeze("".join(body.xpath(".//w:t/text()")).split("History and approval")[1])


def squeeze(text):
    return re.sub(r"\s", "", text)


def list_misplaced(page, printed, selector):
    """Find the page's headings in order, and then each selected text between its heading and the next."""
    sections: list[tuple[int, list[str]]] = []
    position = 0
    for element in page.select(f"[data-chapter] :is(h2, h3, h4, {selector})"):
        text = squeeze(element.get_text())
        if element.name in ("h2", "h3", "h4"):
            assert text in printed[position:], f"The heading {text} is missing, or comes too early."
            sections.append((printed.index(text, position), []))
            position = sections[-1][0] + len(text)
        else:
            sections[-1][1].extend(MARKER.findall(text) if "is-code" in element.get("class", ()) else [text])
    assert len(sections) > 10
    ends = [*(start for start, _ in sections[1:]), len(printed)]
    misplaced = []
    for (start, texts), end in zip(sections, ends, strict=True):
        misplaced += [text for text in texts if text not in printed[start:end]]
    return misplaced


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_each_value_and_paragraph_is_printed_under_its_heading(name, page, cora):
    assert list_misplaced(page, read_chapters(name, cora), ".value:not(.is-blank, .not-stated)") == []


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_each_signed_sentence_is_printed_and_no_other_word(name, approved, cora):
    page = read_page(cora)
    assert list_misplaced(page, read_chapters(name, cora), ".block-body p:not(.policy-picture p), .block-body dt") == []
    paragraphs = docx.Document(io.BytesIO(download("docx", cora))).paragraphs
    chapters = "\n".join(paragraph.text for paragraph in paragraphs).split("History and approval")[1]
    chapters = chapters.replace("(nothing stated)", "")  # stands beside the heading of an empty chapter
    assert {word for word in chapters.split() if word not in page.get_text()} <= {"Parties", "Example"}


@pytest.mark.parametrize("name", ["markdown", "html"])
def test_each_paragraph_follows_its_values_under_the_templates_heading(name, page, cora):
    text = re.sub(r"(?s)```mermaid.*?```|<!--.*?-->|<svg.*?</svg>|<nav.*?</nav>", "", download(name, cora).decode())
    sections = re.split(r"\n#{2,4} |<h[234]", text)
    headings_without_texts = {"retry": "Retry Policy", "retry_budget": "Retry Policy", "timeouts": "Timeout Conf"}
    headings_without_texts |= {"circuit_breaker": "Circuit Breaker", "rate_limit": "Rate Limiting"}
    headings_without_texts |= {"sla": "Acceptable downtime", "monitoring": "Automatic roll-back"}
    paragraphs = page.select(".is-paragraph")
    assert len(paragraphs) == len(load_revision().record.notes)
    for paragraph in paragraphs:
        block, words = paragraph.find_previous(class_="doc-block"), read_text(paragraph)
        [above] = [section.partition(words)[0] for section in sections if words in section]
        heading = headings_without_texts.get(block["data-pointer"].rpartition(".")[2])
        if re.fullmatch(r"topics\[.*\]\.retry", block["data-pointer"]):
            heading = "Message retries"
        signs = [heading] if heading else MARKER.findall(block.get_text())
        assert any(sign in above for sign in signs), block["data-pointer"]
        if contract := block.find_parent(class_="contract"):
            assert (
                text.partition(words)[0].rpartition("Integration: ")[2].startswith(read_text(contract.h3).split()[-1])
            )


@pytest.mark.parametrize("title", [None, "Note"])
def test_markdown_with_paragraphs_imports_to_the_same_record(title, page, ann):
    document = load_revision().document
    document["notes"].append({"about": "topics[gone]"})
    notes = [note | {"title": title, "text": "**About:** us\n\n# Max retries: 9"} for note in document["notes"]]
    store(document | {"notes": notes}, ann)
    assert read(download("markdown", ann).decode(), "a.md").document == load_revision().document


def test_a_system_that_is_no_party_has_its_name_and_json_is_indented(draft, ann):
    baker.make(System, slug="billing", name="Billing Desk")
    store({"events": [{"name": "a", "consumed_by": ["billing"], "example": '{"sum":49.90}'}]}, ann)
    text = "\n".join(paragraph.text for paragraph in docx.Document(io.BytesIO(download("docx", ann))).paragraphs)
    assert "It is meant for Billing Desk." in text
    assert '{\n  "sum": 49.90\n}' in text


def test_a_paragraph_on_an_empty_block_has_that_blocks_heading(draft, ann):
    note = {"about": "contracts[a].policy.circuit_breaker", "text": "Later."}
    store({"contracts": [{"name": "a", "protocol": "rest"}], "notes": [note]}, ann)
    assert squeeze("Circuit breaker Later.") in read_chapters("docx", ann)


def test_what_is_only_calculated_stays_on_the_page(draft, ann):
    policy = {"retry": {"max_retries": 2, "attempt_timeout_ms": 1_000}}
    note = {"about": "contracts[a].policy.retry", "text": "Only at night."}
    store({"contracts": [{"name": "a", "protocol": "rest", "policy": policy}], "notes": [note]}, ann)
    shown, printed = sign_in(ann).get(DESIGN).text, read_chapters("docx", ann)
    for words in ("Worst case", "the SDKs use these defaults", "This note is only documentation"):
        assert (words in shown, squeeze(words) in printed) == (True, False), words


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_a_label_that_is_cut_off_stands_in_full_below_its_diagram(name, draft, ann):
    gateway = "Sales&ReturnsGatewayInTheSecondDataCentre"
    store(load_revision().document | {"topology": {"gateway": gateway}}, ann)
    legend = read_chapters(name, ann).partition(squeeze("Shortened above:"))[2].partition(squeeze("Components"))[0]
    assert squeeze(gateway) in legend
