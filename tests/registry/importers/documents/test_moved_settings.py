"""Moves the template's blocks of settings under other headings. Each value is taken, or is named as left out."""

import json
import re

import pytest

from registry.design.record import documents
from registry.importers.text_settings import list_text_settings

from ..corpus import read_sample
from .sample_documents import import_file

BLOCKS = {
    "Retry Policy": "Max retries: 7\nTimeout per attempt: 710ms",
    "Circuit Breaker Configuration": "```\nOpen duration: 72s\nHalf-open test: 3 requests\n```",
    "Rate Limiting": "| Limit | Value |\n|--|--|\n| Requests per minute | 730 |",
    "Timeout Configuration": "| Timeout Type | Value |\n|--|--|\n| Read timeout | 740ms |",
}
STORED = {
    "Max retries": '"max_retries": 7',
    "Timeout per attempt": '"attempt_timeout_ms": 710',
    "Open duration": '"open_seconds": 72',
    "Half-open test": '"half_open_calls": 3',
    "Requests per minute": '"requests_per_minute": 730',
    "Read timeout": '"read_ms": 740',
}
TITLE = "# Goods receipts\n\nThe stock service reads them.\n\n"
CONTRACT = "## 3. Service Contracts\n\n### 3.1 Integration: erp\n\n**Protocol:** REST\n\n"
SECOND_CONTRACT = "### 3.2 Integration: files\n\n**Protocol:** gRPC\n\n"
OWN_CHAPTERS = "".join(f"## Chapter {letter}\n\nWords.\n\n" for letter in "ABCDEF") + "## Links\n\n"
ALL_LINES = range(200)


def write_blocks(level, heading="{}"):
    return "".join(f"{'#' * level} {heading.format(title)}\n\n{block}\n\n" for title, block in BLOCKS.items())


TAKEN = {
    **{f"level {level}": TITLE + write_blocks(level) for level in range(2, 7)},
    "no title": write_blocks(2),
    "in the contract": TITLE + CONTRACT + write_blocks(4),
    "before the contract": TITLE + write_blocks(2) + CONTRACT,
    "after the contract": TITLE + CONTRACT + write_blocks(2),
    "in the chapter of contracts": f"{TITLE}## Service Contracts\n\n{write_blocks(3)}",
}
TAKEN_WITH_TICK = {
    **{
        f"under {heading}": f"{TITLE}## {heading}\n\n{write_blocks(3)}"
        for heading in ("Staging", "Betrieb", "Resilience", "Test Environments", "Monitoring", "Document History")
    },
    "under a template's heading, after the contract": f"{TITLE}{CONTRACT}## Test Scenarios\n\n{write_blocks(3)}",
    "beside the contract": f"{TITLE}{CONTRACT}### Payouts\n\n{write_blocks(4)}",
    "in a page of another structure": f"{TITLE}{OWN_CHAPTERS}## Operations\n\n{write_blocks(3)}",
}
NEVER_TAKEN = {
    "under the title": TITLE + "\n\n".join(BLOCKS.values()),
    "under own headings": TITLE + write_blocks(2, "Our numbers"),
    "under the wrong headings": TITLE + CONTRACT + write_blocks(4, "Error Handling"),
    "under a condition": TITLE + CONTRACT + write_blocks(4, "{} in staging"),
    "before two contracts": TITLE + write_blocks(2) + CONTRACT + SECOND_CONTRACT,
    "after two contracts": TITLE + CONTRACT + SECOND_CONTRACT + write_blocks(2),
}


def list_taken(page, ticked_lines=()):
    """Return the labels whose values are in the record, after checking that exactly the others are named."""
    imported = import_file(page, "page.md", ticked_lines=ticked_lines)
    taken = [label for label, stored in STORED.items() if stored in json.dumps(imported.document)]
    quotations = list_text_settings(documents.parse(imported.document))
    assert [label for label in STORED if label not in str(quotations)] == taken
    return taken


@pytest.mark.parametrize("layout", TAKEN)
def test_the_templates_headings_fill_the_only_contract(layout):
    assert list_taken(TAKEN[layout]) == list(STORED)
    assert len(import_file(TAKEN[layout], "page.md").document["contracts"]) == 1


@pytest.mark.parametrize("layout", TAKEN_WITH_TICK)
def test_another_heading_above_needs_the_tick(layout):
    assert list_taken(TAKEN_WITH_TICK[layout]) == []
    assert list_taken(TAKEN_WITH_TICK[layout], ALL_LINES) == list(STORED)


@pytest.mark.parametrize("layout", NEVER_TAKEN)
def test_a_setting_without_a_certain_place_is_named(layout):
    assert list_taken(NEVER_TAKEN[layout], ALL_LINES) == []


@pytest.mark.parametrize(
    ("lines", "left"),
    [
        ("Max retries: 2\n\n## Retries\n\nMax retries: 3", ["Max retries: 2", "Max retries: 3"]),
        ("Max retries: 2\nMax retries (staging): 3", ["Max retries (staging): 3"]),
        ("Timeout per attempt: 30", ["Timeout per attempt: 30"]),
        ("Max retries: 5000", ["Max retries: 5000"]),
        ("Strategy: as it comes", ["Strategy: as it comes"]),
        ("| Open duration | Minimum calls |\n|--|--|\n| 5s | 9 |", ["5s | 9"]),
        ("Max retries: TBD\n\n## Invoices\n\nTotal: 45\nStrategy: Buy", []),
    ],
)
def test_a_value_that_fills_nothing_is_named(lines, left):
    imported = import_file(f"{TITLE}## Retry Policy\n\n{lines}", "page.md", ticked_lines=ALL_LINES)
    assert list_text_settings(documents.parse(imported.document)) == left
    assert bool(imported.left_out) == bool(left)


def test_a_heading_without_settings_makes_no_contract():
    assert "contracts" not in import_file(f"{TITLE}## Retry Policy\n\nAsk Bob.", "page.md").document


@pytest.mark.parametrize("remark", ["", "Agreed with the provider.\n\n"])
def test_nothing_is_named_if_the_whole_template_is_taken(remark):
    page = re.sub(r"(?m)^(#### .*\n\n)", rf"\1{remark}", read_sample("filled.md"))
    imported = import_file(page, "page.md", ticked_lines=range(1_000))
    assert list_text_settings(documents.parse(imported.document)) == []
