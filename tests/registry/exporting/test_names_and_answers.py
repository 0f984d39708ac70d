"""The Markdown and HTML exports show names and answers where people look for them, and import as the same record."""

import re
from contextlib import suppress
from dataclasses import replace

import pytest
from bs4 import BeautifulSoup
from markdown_it import MarkdownIt

from registry import exporting
from registry.design.record import documents, pointers
from registry.design.record.answers import Answer
from registry.design.record.base import holds_parts
from registry.exporting.catalog_names import CatalogNames
from registry.importers import Folder, read, read_folder
from registry.importers.documents.phrases import parse_system
from tests.full_record import FULL

from .samples import COVER

SYSTEMS, TEAMS, ENVIRONMENTS = ("zq-a", "zq-b", "zq-c"), ("zq-d",), ("zq-e",)
PLAIN_NAMES = ("Web Shop", "Billing Engine", "Front Door", "Treasury", "Rehearsal")
AWKWARD_NAMES = [
    ("zq-b", "zq-a", "zq-c (`zq-a`)", "zq-e", "zq-d"),
    ("A | B", "[C](d), or E → F", "*G* \\", "<b>H: I</b>; {{J}}", "10% in K #"),
    ("注文 API", "Заказы", "المبيعات", "none", "—"),
]
DOCUMENT = {
    "parties": [{"role": "consumer", "system": "zq-a", "team": "zq-d"}, {"role": "provider", "system": "zq-b"}],
    "contracts": [
        {
            "name": "pay",
            "protocol": "rest",
            "consumer": "zq-a",
            "provider": "zq-b",
            "through": "zq-c",
            "base_urls": [{"environment": "zq-e", "url": "https://pay.example"}],
            "policy": {"environments": [{"environment": "zq-e", "timeouts": {"read_ms": 900}}]},
        }
    ],
    "events": [{"name": "paid", "published_by": "zq-b", "consumed_by": ["zq-a", "zq-c"]}],
    "topics": [{"name": "payments", "producer": "zq-b"}],
    "saga": {"orchestrator": "zq-a", "steps": [{"name": "Pay", "service": "zq-b"}]},
    "testing": {"environments": [{"name": "zq-e"}]},
    "monitoring": {"tracing": {"sampling": [{"environment": "zq-e", "percent": "10"}]}},
    "answers": [
        {"about": "sla.rto", "kind": "not_known"},
        {"about": "sla.availability_percent", "words": "a | *b*: c"},
        {"about": "contracts[pay].policy.rate_limit.daily_quota", "kind": "none"},
        {"about": "contracts[pay].policy.circuit_breaker", "kind": "other_party_decides", "words": "soon"},
    ],
}


def export(format_name, record, names=PLAIN_NAMES):
    by_slug = dict(zip(SYSTEMS + TEAMS + ENVIRONMENTS, names, strict=True))
    catalog = CatalogNames(*({slug: by_slug[slug] for slug in slugs} for slugs in (SYSTEMS, TEAMS, ENVIRONMENTS)))
    exporter = exporting.find(format_name)
    assert exporter
    return exporter.write(record, replace(COVER, load_names=lambda _: catalog))


def read_as_a_person(format_name, text):
    if format_name == "markdown":
        text = MarkdownIt("commonmark").enable("table").render(text)
    [body] = BeautifulSoup(text, "lxml").select("body")
    return body.get_text()


@pytest.mark.parametrize("format_name", ["markdown", "html"])
@pytest.mark.parametrize("names", [PLAIN_NAMES, *AWKWARD_NAMES])
def test_no_slug_stands_without_its_name(format_name, names):
    text = read_as_a_person(format_name, export(format_name, documents.parse(DOCUMENT), names))
    for slug, name in zip(SYSTEMS + TEAMS + ENVIRONMENTS, names, strict=True):
        assert text.count(f"{name} (short name {slug})") == str(DOCUMENT).count(slug)
    if names == PLAIN_NAMES:
        assert text.count("zq-") == str(DOCUMENT).count("zq-")


@pytest.mark.parametrize("format_name", ["topology", "saga"])
def test_a_diagram_has_names(format_name):
    text = export(format_name, documents.parse(DOCUMENT))
    assert "Web Shop" in text and "zq-" not in text


@pytest.mark.parametrize("names", [PLAIN_NAMES, *AWKWARD_NAMES])
def test_markdown_with_names_imports_as_the_same_record(names):
    imported = read(export("markdown", documents.parse(DOCUMENT), names), "a.md")
    assert (imported.document, imported.left_out, imported.spellings.keys() & SYSTEMS) == (DOCUMENT, (), set())


@pytest.mark.parametrize("names", [PLAIN_NAMES, *AWKWARD_NAMES])
def test_a_web_page_with_names_imports_with_the_same_values(names):
    remark = "The *amount* (`int`) is *none* at first."
    page = export("html", documents.parse(DOCUMENT | {"notes": [{"title": "Amounts", "text": remark}]}), names)
    document = read_folder(Folder.from_upload(page.encode(), "a.html"), "markdown").document
    assert remark in [note.get("text") for note in document.pop("notes")]
    assert document == DOCUMENT


@pytest.mark.parametrize("names", [PLAIN_NAMES, ("Zq A", "Zq B", "Zq C", "Zq D", "Zq E")])
def test_a_web_page_that_is_pasted_as_plain_text_imports_as_if_it_had_no_names(names):
    def paste(page):
        body = BeautifulSoup(page, "lxml").main
        assert body
        for element in body.select("svg, nav"):
            element.decompose()
        for row in body.select("tr"):
            row.replace_with("\t".join(cell.get_text() for cell in row.select("th, td")))
        document = read(re.sub(r"\n\n+(?=.*\t)", "\n", body.get_text()), "a.txt").document
        return {section: content for section, content in document.items() if section != "notes"}

    record = documents.parse(DOCUMENT)
    expected = paste(export("html", record, SYSTEMS + TEAMS + ENVIRONMENTS))
    assert expected["parties"] == DOCUMENT["parties"]
    assert paste(export("html", record, names)) == expected


def test_an_answer_stands_beside_its_label():
    lines = export("markdown", documents.parse(DOCUMENT)).splitlines()
    assert "- Acceptable downtime: *not known* | Max data loss: —" in lines
    assert "| Daily quota | *none* | 24h | — |" in lines
    below_heading = lines[lines.index("#### Circuit Breaker Configuration") + 2]
    assert below_heading == "- pay › Circuit breaker: *the other party decides, “soon”*"


def test_emphasis_that_was_typed_into_an_export_is_a_value():
    text = export("markdown", documents.parse(DOCUMENT)).replace("Impact if down: —", "Impact if down: *no sales*")
    assert read(text, "a.md").document["overview"] == {"impact_if_down": "no sales"}


def list_places():
    places = []
    for part_pointer, part in pointers.walk(FULL):
        for pointer, field, value in pointers.iter_fields(part, part_pointer):
            if field != part.KEY and not pointer.startswith(("notes", "answers", "attachments")):
                places.append((pointer, value))
    return places


def answer(*places):
    """Return the full record with an answer in each of these places. Some are a part of their row's name."""
    record = FULL
    for pointer in places:
        with suppress(KeyError):
            record = documents.replace_value(record, pointer, None)
    answers = [
        Answer(about=pointer, words="Ask Zed") for pointer in places if documents.is_empty_place(record, pointer)
    ]
    return record.model_copy(update={"answers": tuple(answers)})


@pytest.mark.long("formats")
def test_each_answer_stands_in_its_chapter_and_leaves_no_dash():
    def cut_chapters(record):
        text = export("markdown", record).partition("## Answers in place")[0]
        return re.sub(r"(?s)```mermaid.*?```", "", text)

    def count_dashes(text):
        return len(re.findall(r"(?m)(?:\||:|:\*\*|→|^) ?—(?:[%s]| \||\s*$)", text))

    misplaced = []
    dash_count = count_dashes(cut_chapters(FULL))
    for pointer, _ in list_places():
        record = answer(pointer)
        text = cut_chapters(record)
        if record.answers and ("Ask Zed" not in text or count_dashes(text) > dash_count):
            misplaced.append(pointer)
    assert misplaced == []


@pytest.mark.long("formats")
@pytest.mark.parametrize("first", range(4))
@pytest.mark.parametrize("are_blocks", [False, True])
def test_an_answer_in_any_place_imports_as_the_same_record(are_blocks, first):
    places = [pointer for pointer, value in list_places() if holds_parts(value) == are_blocks]
    record = answer(*places[first::4])
    imported = read(export("markdown", record), "a.md")
    assert record.answers
    assert (imported.document, imported.left_out) == (documents.dump(record), ())


def test_a_name_with_its_own_slug_is_one_system_in_plain_text_too():
    assert list(map(parse_system, ("Web Shop (web-shop)", "Billing (old)"))) == ["web-shop", "billing-old"]
