"""The settings that an import withholds are found again in the record, until someone enters them."""

import pytest

from registry.design.record import documents
from registry.importers import ImportOptions, read
from registry.importers.text_settings import list_text_settings

CONTRACT = "## 3. Service Contracts\n\n### 3.1 Integration: Prices\n\n**Protocol:** REST\n\n"
EVENTS = "## 4. Event-Driven Integrations\n\n"
SECTIONS = [
    f"{CONTRACT}#### Retry Policy\n\n- Max retries: 1\n- Strategy: Exponential backoff with jitter",
    f"{CONTRACT}#### Circuit Breaker Configuration\n\n- Open duration: 20s\n- Half-open test: 3 requests",
    f"{CONTRACT}#### Rate Limiting\n\n| Limit | Value |\n|---|---|\n| Requests per minute | 600 |\n| Burst limit | 9 |",
    f"{CONTRACT}#### Timeouts\n\n| Type | Value |\n|---|---|\n| Connection timeout | 200ms |\n| Read timeout | 2 s |",
    f"{CONTRACT}#### Error Handling\n\n| HTTP Status | Error Code | Consumer Action |\n|---|---|---|\n"
    "| 400 | BAD | Log error, do NOT retry — fix request |\n| 500 | DOWN | Retry with exponential backoff |",
    f"{CONTRACT}#### Base URLs\n\n| Environment | URL |\n|---|---|\n| production | https://prices.example.com |",
    f"{EVENTS}### 4.2 Topics / Queues\n\n| Topic/Queue | Dead letters |\n|---|---|\n| orders | orders.dlq |",
    f"{EVENTS}### 4.3 Ordering Guarantees\n\n| Integration | Ordering |\n|---|---|\n| orders | Strict order |",
    f"{EVENTS}### 4.4 Idempotency Strategy\n\nDeduplication window: 7 days",
    "## 7. Monitoring\n\n### 7.2 Distributed Tracing\n\nSampling rate: 7% in production",
]


def import_section(section, ticked_lines=()):
    text = f"# Integration Design\n\n{section}\n\nAll this is for the pilot.\n"
    return read(text, "page.md", options=ImportOptions(ticked_lines=ticked_lines))


@pytest.mark.parametrize("section", SECTIONS)
def test_exactly_the_unticked_settings_are_listed(section):
    [block] = import_section(section).setting_blocks
    for count in range(len(block.settings) + 1):
        imported = import_section(section, [setting.line for setting in block.settings[:count]])
        unticked = [setting.quotation for setting in block.settings[count:]]
        assert list_text_settings(documents.parse(imported.document)) == unticked


def test_a_setting_that_was_entered_or_whose_block_is_gone_is_not_listed():
    document = import_section(SECTIONS[0]).document
    document["contracts"][0]["policy"] = {"retry": {"max_retries": 0}}
    assert len(list_text_settings(documents.parse(document))) == 2
    document["contracts"][0]["policy"] = {"retry": {"max_retries": 1}}
    assert list_text_settings(documents.parse(document)) == ["- Strategy: Exponential backoff with jitter"]
    assert list_text_settings(documents.parse({"notes": document["notes"]})) == []
