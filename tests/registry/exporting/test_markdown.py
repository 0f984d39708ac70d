"""A design record as Markdown with the structure of the template, and its import."""

import itertools
import json
import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import example, given
from markdown_it import MarkdownIt

from registry.design.record import DesignRecord, characters, documents
from registry.exporting.markdown import EXPORT_MARK, Cover, FullApproval, HistoryRow, SignatureRow, write_markdown
from registry.importers import read
from server.places import PROJECT
from tests.registry.exporting.template_headings import HEADINGS, SEED
from tests.strategies import records

COVER = Cover(
    name="Orders | to *payments*",
    version="1.0",
    date="2026-01-02",
    author="Ann Archer",
    status="Approved",
    reviewers=("Cora", "Paul"),
    history=(HistoryRow("0.1", "2026-01-01", "Ann Archer", "Initial draft"),),
    signatures=(SignatureRow("Author", "Ann Archer", "2026-01-02", "ed25519:ab…"), SignatureRow("Approver")),
)
DEMO = PROJECT / "registry" / "demo" / "integrations"


TABLES = [
    "| Version | Date | Author | Changes |",
    "| Party | System | Team | Contact |",
    "| Method | Details |",
    "| HTTP Status | Error Code | Consumer Action |",
    "| Limit | Value | Window | Action when exceeded |",
    "| Timeout Type | Value | Notes |",
    "| Topic/Queue | Partitions | Retention | Consumers | Producer |",
    "| Integration | Ordering | Scope | Notes |",
    "| Step | Compensation | Notes |",
    "| Environment | Purpose | Trigger |",
    "| Metric | Type | Alert Condition | Severity |",
    "| Condition | Alert Channel | Escalation |",
    "| Role | Name | Date | Signature |",
]


def export_lines(document: dict[str, Any]) -> list[str]:
    return write_markdown(documents.parse(document), COVER).splitlines()


def test_headings_match_the_template() -> None:
    assert [line for line in export_lines(SEED) if line.startswith("#")] == HEADINGS


def test_an_empty_record_has_every_heading_too() -> None:
    item_prefixes = {"#### ", "### 3"}
    assert [line for line in export_lines({}) if line.startswith("#")] == [
        heading for heading in HEADINGS if heading[:5] not in item_prefixes
    ]


def test_tables_match_the_template() -> None:
    exported = export_lines(SEED)
    assert [line for line, rule in itertools.pairwise(exported) if rule.startswith("| ---")] == TABLES


def test_fields_beyond_the_template_get_extra_columns() -> None:
    topics = [{"name": "orders", "dead_letter": "orders.dlq"}, {"name": "stock", "key": "tenantId"}]
    exported = export_lines({"topics": topics})
    start = exported.index("| Topic/Queue | Partitions | Retention | Consumers | Producer | Key | Dead letters |")
    assert exported[start + 2 : start + 4] == [
        "| orders | — | — | — | — | — | orders.dlq |",
        "| stock | — | — | — | — | tenantId | — |",
    ]


def test_sentences_match_the_template() -> None:
    """The export uses the template's own sentences, with values."""
    policy: dict[str, Any] = {
        "retry": {"max_retries": 1, "retry_on_statuses": [500, 429], "retry_on_network_errors": True},
        "circuit_breaker": {
            "failure_percent": 50,
            "window_seconds": 30,
            "half_open_calls": 1,
            "alert_after_seconds": 9,
        },
    }
    policy["retry"] |= {"strategy": "exponential", "jitter": "full", "base_delay_ms": 200, "attempt_timeout_ms": 900}
    exported = export_lines(
        {
            "sla": {"rto": "PT15M", "rpo": "PT0S"},
            "contracts": [
                {
                    "protocol": "rest",
                    "consumer": "a",
                    "provider": "b",
                    "idempotent": True,
                    "idempotency_header": "Idempotency-Key",
                    "operations": [
                        {
                            "method": "POST",
                            "path": "/pay",
                            "headers": [{"name": "X-Request-ID", "value": "a UUID", "required": True}],
                            "request_example": "{}",
                            "responses": [{"status": 201, "body_example": "[]"}],
                        }
                    ],
                    "policy": policy,
                }
            ],
            "testing": {"scenarios": [{"kind": "error", "title": "Provider is slow", "expected": "It gives up"}]},
            "monitoring": {
                "metrics": [{"condition": "above", "threshold": "5", "unit": "%", "lasting": "PT5M"}],
                "tracing": {
                    "headers": ["X-Request-ID", "traceparent"],
                    "sampling": [{"environment": "production", "percent": "10"}],
                    "tool": "Tempo",
                    "dashboard_url": "https://grafana.example.com",
                },
                "alert_routes": [{"condition": "Breaker open", "channel": "pagerduty", "target": "checkout"}],
            },
        }
    )
    assert [sentence for sentence in SENTENCES if sentence not in exported] == []


SENTENCES = """\
- Acceptable downtime: 15 minutes (PT15M) | Max data loss: 0 seconds (PT0S)
**Protocol:** REST\x20\x20
**Direction:** a → b\x20\x20
**Idempotency:** YES — use Idempotency-Key header
**Endpoint:** POST /pay
**Headers:**
X-Request-ID: a UUID
**Request Body:**
**Successful Response 201:**
- Max retries: 1 (retry only on 500, 429, network errors)
- Strategy: Exponential backoff with full jitter
- Delays: [200ms]
- Timeout per attempt: 900ms
- Failure threshold: 50% failures in 30s window
- Half-open test: 1 request
- Alert on: Circuit open for > 9s
**Error scenarios:**
- Provider is slow — It gives up
| — | — | > 5% for 5 minutes (PT5M) | — |
- Trace ID propagation: X-Request-ID and traceparent headers forwarded
- Sampling rate: 10% in production
- Tracing tool: Tempo — dashboard: https://grafana.example.com
| Breaker open | PagerDuty checkout | — |""".splitlines()


def test_signatures_and_history_fill_their_tables() -> None:
    exported = export_lines({})
    assert "| 0.1 | 2026-01-01 | Ann Archer | Initial draft |" in exported
    assert "| Author | Ann Archer | 2026-01-02 | ed25519:ab… |" in exported


@pytest.mark.parametrize("space", [" ", "&#32;", "&#160;"])
def test_an_alternative_that_was_typed_into_an_export_is_no_name(space: str) -> None:
    record = documents.parse({"topics": [{"name": "orders", "key": "tenant", "consumer_groups": ["tenant"]}]})
    edited = write_markdown(record, COVER).replace("| tenant |", f"| tenant{space}or shop |")
    assert read(edited, "a.md").document["topics"] == [{"name": "orders"}]


def test_text_cannot_become_markup() -> None:
    exported = export_lines({"overview": {"purpose": "a|b <script> **x**\n## 3. y `z`"}})
    assert r"**Business Purpose:** a\|b \<script> \*\*x\*\*<br>## 3. y \`z\`" in exported


@pytest.mark.long("document")
@given(records())
def test_rendered_markdown_shows_user_text_unchanged(record: DesignRecord) -> None:
    normalized = documents.parse(documents.dump(record) | {"notes": []})
    markdown = write_markdown(normalized, COVER).removesuffix(f"{EXPORT_MARK}\n")
    # The exporter itself puts the place of an answer in italics, with its pointer as code.
    rendered = "".join(render_text(re.sub(r"(?m)^\| \*(.+?)\* \(`[^`]+`\) \|", r"| \1 |", markdown)).split())
    sections = {"overview", "parties", "topology", "events", "topics", "ordering", "saga", "testing"}
    texts = [leaf for section in sections for leaf in list_texts(documents.dump(normalized).get(section, {}))]
    choices = re.compile("[a-z_]+")
    assert [text for text in texts if "".join(text.split()) not in rendered and not choices.fullmatch(text)] == []


def test_a_code_block_is_fenced_by_more_backticks_than_it_holds() -> None:
    event = {"name": "e", "example": "````\n## 1. Integration Overview\n````"}
    exported = export_lines({"events": [event]})
    start = exported.index("`````json")
    assert exported[start : start + 5] == ["`````json", "````", "## 1. Integration Overview", "````", "`````"]


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(DEMO.glob("*.yaml")), ids=lambda path: str(path.stem))
def test_demo_record_survives_a_round_trip(path: Path) -> None:
    record = documents.parse(yaml.safe_load(path.read_text())["document"])
    imported = read(write_markdown(record, COVER), "a.md")
    assert imported.document == documents.dump(record)
    assert imported.left_out == ()


@pytest.mark.long("document")
@given(records())
@example(documents.parse({"overview": {"purpose": "An empty comment is <!---->."}}))
def test_round_trip_loses_only_invisible_characters(record: DesignRecord) -> None:
    cleaned = documents.parse(
        json.loads(characters.remove_hidden(json.dumps(documents.dump(record), ensure_ascii=False)))
    )
    imported = read(write_markdown(cleaned, COVER), "a.md")
    assert imported.document == documents.dump(documents.end_answers(cleaned))
    assert imported.left_out == ()


def test_the_last_full_approval_adds_nothing_to_an_import() -> None:
    record = documents.parse({"overview": {"purpose": "To pay."}})
    full_approval = FullApproval("0.9", (SignatureRow("Provider's lead", "Paul Petit", "2025-12-01", "ed25519:cd…"),))
    exported = write_markdown(record, replace(COVER, full_approval=full_approval))
    assert "Paul Petit" in exported
    imported = read(exported, "a.md")
    assert (imported.document, imported.left_out) == (documents.dump(record), ())


def test_round_trip_keeps_empty_items_and_scenario_order() -> None:
    document = {
        "contracts": [{}, {"operations": [{}, {"responses": [{}]}], "policy": {"environments": [{}]}}],
        "topics": [{}],
        "testing": {"scenarios": [{"kind": "error"}, {"title": "a", "kind": "happy"}, {"title": "b", "kind": "error"}]},
        "monitoring": {"tracing": {"headers": ["a", ""], "sampling": [{}]}},
    }
    assert read(write_markdown(documents.parse(document), COVER), "a.md").document == document


def render_text(text: str) -> str:
    """Return the text that a Markdown renderer shows. Fails on markup that the exporter doesn't use."""
    parts = []
    for token in MarkdownIt("commonmark").enable(["table", "strikethrough"]).parse(text):
        assert token.type not in ("html_block", "code_block", "hr", "blockquote_open", "lheading_open"), token.content
        if token.type == "fence":
            parts.append(token.content)
        for child in token.children or ():
            assert child.type in ("text", "softbreak", "hardbreak", "strong_open", "strong_close", "html_inline")
            assert child.type != "html_inline" or child.content == "<br>"
            parts.append(child.content if child.type == "text" else "")
    return "\n".join(parts)


def list_texts(value: Any) -> list[str]:
    if isinstance(value, dict | list):
        return [leaf for child in (value.values() if isinstance(value, dict) else value) for leaf in list_texts(child)]
    return [value] if isinstance(value, str) else []
