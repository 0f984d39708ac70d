"""Completed documents are imported whichever Markdown style and wording their authors use."""

import re
from typing import Any

import pytest

from registry.design.record import documents
from registry.exporting.markdown import Cover, write_markdown
from registry.importers import read

from ..corpus import get_fields, list_left_out, read_sample

OVERVIEW = "## 1. Integration Overview & Context\n\n"


def import_overview(text: str) -> Any:
    return read(OVERVIEW + text, "a.md").document.get("overview", {})


@pytest.mark.parametrize(
    "options",
    [
        "Critical | **High** | Medium | Low",
        "☐ Critical ☒ High ☐ Medium ☐ Low",
        "[ ] Critical | [x] High | [ ] Low",
        "~~Critical~~ | High | ~~Medium~~ | ~~Low~~",
        "Critical | High ✓ | Medium",
        "\n- [ ] Critical\n- [x] High\n- [ ] Low",
    ],
)
def test_the_marked_option_is_the_choice(options: str) -> None:
    assert import_overview(f"**Criticality:** {options}") == {"criticality": "high"}


@pytest.mark.parametrize("options", ["**Critical** | **High** | Low", "☐ Critical ☐ High", "~~Low~~ | High | Medium"])
def test_unmarked_options_are_reported(options: str) -> None:
    imported = read(f"{OVERVIEW}**Criticality:** {options}\n**Type:** **Asynchronous** | Synchronous", "a.md")
    assert get_fields(imported) == {"overview": {"type": "asynchronous"}}
    assert [line for line, _ in list_left_out(imported)] == [3]


@pytest.mark.parametrize(
    "heading",
    [
        "## **1\\. Integration Overview & Context** {#1.-integration-overview}",
        "## 1. Integration\u00a0Overview\u00a0&\u00a0Context",
        "## 1) Overview and context ##",
        "# Integration Overview",
        "1. Integration Overview & Context",
        "**1. Integration Overview & Context**",
        "1. Integration Overview & Context\n---------------------",
    ],
)
def test_heading_is_recognized_in_any_style(heading: str) -> None:
    assert read(f"{heading}\n\n**Criticality:** High", "a.md").document == {"overview": {"criticality": "high"}}


def test_reworded_heading_is_only_recognized_by_its_number_in_the_template() -> None:
    text = "## 1. What this is about\n\n**Criticality:** High\n\n"
    assert get_fields(read(text + "## 3. Service Contracts", "a.md")) == {"overview": {"criticality": "high"}}
    assert get_fields(read(text + "## 3. Costs", "a.md")) == {}


def test_section_numbers_are_ignored_if_numbering_differs() -> None:
    imported = read("## 1. Overview\n\n## 2. Words used\n\nGateway: a door\n\n## 3. Topology\n\nGateway: kong", "a.md")
    assert get_fields(imported) == {"topology": {"gateway": "kong"}}


def test_synonyms_of_columns_and_labels_are_recognized() -> None:
    imported = read(
        "### 4.2 Queues\n\n| Topic / Queue | Consumer groups |\n|---|---|\n| levels | shop; pricing<br>mail |\n\n"
        "## 3. Contracts\n\n### 3.1 Stock query\n\n#### Errors\n\n| Status | Code | Action |\n|---|---|---|\n"
        "| 500, 502, 503 | DOWN | Fail fast |\n",
        "a.md",
    )
    errors = [{"status": status, "code": "DOWN", "action": "fail_fast"} for status in ("500", "502", "503")]
    assert (imported.document, list_left_out(imported)) == (
        {
            "topics": [{"name": "levels", "consumer_groups": ["shop", "pricing", "mail"]}],
            "contracts": [{"name": "stock-query", "errors": errors}],
        },
        [],
    )


def test_cell_with_two_channels_gives_two_routes_unless_they_are_a_target() -> None:
    rows = "| Condition | Alert Channel |\n|---|---|\n| Slow | Slack #a, PagerDuty b |"
    routes = read(f"### 7.3 Alert Routing\n\n{rows}", "a.md").document["monitoring"]["alert_routes"]
    assert [(route["channel"], route["target"]) for route in routes] == [("slack", "#a"), ("pagerduty", "b")]
    document = {"monitoring": {"alert_routes": [{"channel": "slack", "target": "#a, Slack + PagerDuty"}]}}
    text = write_markdown(documents.parse(document), Cover("A", "1.0", "2026-01-02", "Ann", "Draft"))
    assert read(text, "a.md").document == document


def test_value_continues_below_its_label() -> None:
    text = "**Business Purpose:**\n\nSell what is there.\nNothing else.\n\n**Criticality:** High\n\nA remark."
    imported = read(OVERVIEW + text, "a.md")
    assert get_fields(imported) == {
        "overview": {"purpose": "Sell what is there.\nNothing else.", "criticality": "high"}
    }
    assert [line for line, _ in list_left_out(imported)] == [10]


def test_a_line_break_is_no_part_of_a_value() -> None:
    assert import_overview("**Project:** Shelves\\\n**Criticality:** High\\") == {
        "project": "Shelves",
        "criticality": "high",
    }


def add_hard_breaks(text: str) -> str:
    """End each line within a paragraph with a backslash, which some tools use instead of two spaces."""
    return text.replace("  \n", "\\\n")


def test_record_survives_rewritten_line_breaks() -> None:
    document = {
        "overview": {"project": "ends in \\", "purpose": "a; b\\", "criticality": "high"},
        "topics": [{"name": "a", "consumer_groups": ["x;y", "&amp;", "a, b", "–"]}],
        "events": [{"name": "created {#1}"}],
        "contracts": [{"operations": [{"method": "GET", "path": "https://a.example/b"}]}],
    }
    text = write_markdown(documents.parse(document), Cover("A", "1.0", "2026-01-02", "Ann", "Draft"))
    assert add_hard_breaks(text) != text
    assert read(text, "a.md").document == get_fields(read(add_hard_breaks(text), "a.md")) == document


def test_a_filled_document_reads_the_same_with_the_marks_of_google_docs() -> None:
    text = read_sample("filled.md")
    marked = re.sub(r"^(#+) (?:([\d.]+?)\.? )?(.+)$", r"\1 **\2\\. \3** {#a-1}", text, flags=re.MULTILINE)
    assert marked.count("{#") > 20
    assert read(marked.replace("**\\. ", "**"), "a.md").document == read(text, "a.md").document


COPIED = """Integration Design Document

Project: Shelves Integration: Stock to shop Version: 1.0

1. Integration Overview & Context

Integration Name: Stock to shop Type: Synchronous (REST/gRPC)

Criticality: High

Parties:

Party System Team Contact
Consumer (caller) web-shop storefront shop@example.com
Provider (server) stock logistics #stock

3. Service Contracts

3.1 Integration: stock-api

Protocol: REST/HTTPS Direction: web-shop → stock Idempotency: NO

Request Contract

Endpoint: POST /levels

Headers:

Accept: application/json

Request Body:

{
  "sku": "a"
}

Error Handling

HTTP Status Error Code Consumer Action
429 SLOW_DOWN Backoff per Retry-After header

Rate Limiting

Limit\tValue\tWindow\tAction when exceeded
Burst limit\t20\t1s\tHTTP 429 immediately

Timeout Configuration

Timeout Type Value Notes
Read timeout 1.5 s Time to receive first byte

4. Event-Driven Integrations

4.1 Event Schemas (CloudEvents 1.0)

Event: level.CHANGED

Published by: stock Consumed by: web-shop, pricing

7. Monitoring & Alerting

7.1 Key Metrics

Metric Type Alert Condition Severity
lag Gauge > 5 for 5m HIGH

7.3 Alert Routing

Condition Alert Channel Escalation
Breaker open PagerDuty stock + Slack #stock On-call engineer
"""


def test_page_copied_as_plain_text_is_imported() -> None:
    imported = read(COPIED, "")
    assert list_left_out(imported) == []
    assert get_fields(imported) == {
        "overview": {"project": "Shelves", "type": "synchronous", "criticality": "high"},
        "parties": [
            {"role": "consumer", "system": "web-shop", "team": "storefront", "contact": "shop@example.com"},
            {"role": "provider", "system": "stock", "team": "logistics", "contact": "#stock"},
        ],
        "contracts": [
            {
                "name": "stock-api",
                "protocol": "rest",
                "consumer": "web-shop",
                "provider": "stock",
                "idempotent": False,
                "operations": [
                    {
                        "name": "post-levels",
                        "method": "POST",
                        "path": "/levels",
                        "headers": [{"name": "Accept", "value": "application/json"}],
                        "request_example": '{\n  "sku": "a"\n}',
                    }
                ],
                "errors": [{"status": "429", "code": "SLOW_DOWN", "action": "back_off_retry_after"}],
                "policy": {
                    "rate_limit": {"burst_per_second": 20, "burst_action": "reject_immediately"},
                    "timeouts": {"read_ms": 1_500},
                },
            }
        ],
        "events": [{"name": "level.CHANGED", "published_by": "stock", "consumed_by": ["web-shop", "pricing"]}],
        "monitoring": {
            "metrics": [
                {
                    "name": "lag",
                    "type": "gauge",
                    "condition": "above",
                    "threshold": "5",
                    "lasting": "PT5M",
                    "severity": "high",
                }
            ],
            "alert_routes": [
                {"condition": "Breaker open", "channel": channel, "target": target, "escalation": "On-call engineer"}
                for channel, target in (("pagerduty", "stock"), ("slack", "#stock"))
            ],
        },
    }
