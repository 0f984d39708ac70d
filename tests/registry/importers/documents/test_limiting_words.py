"""Adds limiting words to each live value of the template. The value is absent, or stands with those words."""

import json
import random
from typing import NamedTuple

import pytest

from registry.design.record import documents
from registry.importers import Folder, ImportOptions, read, read_folder
from tests.registry.exporting.samples import export

from ..corpus import get_fields, read_sample
from . import document_shapes


class LiveValue(NamedTuple):
    heading: str
    label: str
    written: str
    stored: str
    """As it stands in the record's JSON."""


VALUES = [
    LiveValue("Retry Policy", "Max retries", "7", '"max_retries": 7'),
    LiveValue("Retry Policy", "Strategy", "Exponential backoff with jitter", '"jitter": "full"'),
    LiveValue("Retry Policy", "Delays", "[300ms, 700ms]", '"delays_ms": [300, 700]'),
    LiveValue("Retry Policy", "Timeout per attempt", "7s", '"attempt_timeout_ms": 7000'),
    LiveValue("Circuit Breaker Configuration", "Failure threshold", "70% failures in 9s", '"failure_percent": 70'),
    LiveValue("Circuit Breaker Configuration", "Open duration", "70s", '"open_seconds": 70'),
    LiveValue("Circuit Breaker Configuration", "Half-open test", "7 requests", '"half_open_calls": 7'),
    LiveValue("Circuit Breaker Configuration", "Alert on", "Circuit open for > 70s", '"alert_after_seconds": 70'),
    LiveValue("Rate Limiting", "Requests per minute", "700", '"requests_per_minute": 700'),
    LiveValue("Rate Limiting", "Burst limit", "70", '"burst_per_second": 70'),
    LiveValue("Rate Limiting", "Daily quota", "7000", '"daily_quota": 7000'),
    LiveValue("Timeout Configuration", "Connection timeout", "7s", '"connect_ms": 7000'),
    LiveValue("Timeout Configuration", "Read timeout", "7s", '"read_ms": 7000'),
    LiveValue("Timeout Configuration", "Total request timeout", "7s", '"total_ms": 7000'),
    LiveValue("Request Contract", "Endpoint", "GET https://yard.example.com/a", '"url": "https://yard.example.com"'),
    LiveValue("4.4 Idempotency Strategy", "Deduplication window", "7 days", '"window": "P7D"'),
    LiveValue("7.2 Distributed Tracing", "Sampling rate", "7% in production", '"production", "percent": "7"'),
]
WORDS = [
    *("UAT", "Nur Abnahme", "In staging", "Hourly", "Week", "Per tenant", "Option A", "We decided against this"),
    *("Provider", "Webhook", "The server", "What the carrier does towards us"),
]


def list_placements(value, words):
    """Return the blocks of a section for each place that the words may have."""
    heading, line = (4, value.heading), f"{value.label}: {value.written}"
    row = (value.label, value.written)
    return {
        "before": [heading, ("p", words), ("p", line)],
        "after": [heading, ("p", line), ("p", words)],
        "caption": [heading, ("p", f"{words}:"), ("table", [("Setting", "Value"), row])],
        "caption of code": [heading, ("p", f"{words}:"), ("code", ("", line))],
        "own label": [heading, ("p", line), ("p", f"Applies to: {words}")],
        "in code": [heading, ("code", ("", f"{line}\n# {words}"))],
        "in the label": [heading, ("p", f"{value.label} ({words}): {value.written}")],
        "in the value": [heading, ("p", f"{line} ({words})")],
        "remark": [heading, ("table", [("Setting", "Value", "Notes"), (*row, words)])],
        "window": [heading, ("table", [("Limit", "Value", "Window"), (*row, words)])],
        "no header": [heading, ("table", [(*row, words)])],
        "column": [heading, ("table", [("Setting", f"Value ({words})"), row])],
        "first column": [heading, ("table", [(words, "Value"), row])],
        "own row": [heading, ("table", [("Setting", "Value"), (words, ""), row])],
        "heading": [(4, f"{value.heading} ({words})"), ("p", line)],
        "heading above": [(4, words), (5, value.heading), ("p", line)],
        "heading before": [(4, words), heading, ("p", line)],
        "heading below": [heading, ("p", line), (5, "Scope"), ("p", words)],
        "contract": [("p", words), heading, ("p", line)],
    }


def import_blocks(blocks, name, ticked_lines):
    content = document_shapes.WRITERS[name]([*document_shapes.START, ("p", "Protocol: REST"), *blocks])
    if isinstance(content, str):
        content = content.encode()
    return read_folder(Folder.from_upload(content, name), options=ImportOptions(ticked_lines=ticked_lines))


def find_fault(value, words, blocks, name):
    preview = import_blocks(blocks, name, frozenset())
    if value.stored in json.dumps(preview.document):
        return "taken without a tick"
    ticked = import_blocks(blocks, name, frozenset(range(100)))
    if value.stored in json.dumps(ticked.document):
        if words not in str(preview.setting_blocks):
            return "offered without its words"
        if words not in str(ticked.document):
            return "reviewers don't see its words"
    return ""


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("name", document_shapes.WRITERS)
@pytest.mark.parametrize("count", [1, pytest.param(19, marks=pytest.mark.long("sweeps"))])
def test_a_limited_value_is_absent_or_stands_with_its_words(name, count):
    rng = random.Random(name)
    faults = []
    for value in VALUES:
        for placement in rng.sample(list(list_placements(value, "")), count):
            words = rng.choice(WORDS)
            if fault := find_fault(value, words, list_placements(value, words)[placement], name):
                faults.append(f"{placement}: {value.label}, “{words}”: {fault}")
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize("value", VALUES, ids=lambda value: value.label)
def test_a_value_without_other_words_needs_no_tick(value):
    blocks = [(4, value.heading), ("table", [("Setting", "Value"), (value.label, value.written)])]
    assert value.stored in json.dumps(import_blocks(blocks, "a.md", frozenset()).document)


def read_contract(text, ticked_lines=range(100)):
    imported = read(document_shapes.CONTRACT + text, "a.md", options=ImportOptions(ticked_lines=ticked_lines))
    return imported.document["contracts"][0], imported.document.get("notes")


def read_limit(row, column="Window"):
    return read_contract(f"#### Rate Limiting\n\n| Limit | Value | {column} |\n|--|--|--|\n| {row} |")


@pytest.mark.parametrize(
    ("row", "column"),
    [
        *((f"Requests per minute | 60 | {window}", "Window") for window in ("hourly", "60s per tenant", "TBD", "1h")),
        ("Requests per minute | 60 | hour", "Unit"),
        ("Requests per minute | 60 | per hour", "Notes"),
        ("Requests per minute | 20/s | ", "Window"),
        ("Burst limit | 60 | per minute", "Window"),
        ("Daily quota | 60 | calendar month", "Period"),
        ("Daily quota | 30000 per month | 24h", "Window"),
    ],
)
def test_a_limit_with_another_window_is_never_a_value(row, column):
    contract, [note] = read_limit(row, column)
    assert "policy" not in contract
    assert row in note["text"]


@pytest.mark.parametrize(
    "row",
    [
        *(f"Requests per minute | 7 | {window}" for window in ("per minute", "1-minute", "/min", "60", "PT1M", "—")),
        *(f"Daily quota | 7 | {window}" for window in ("daily", "Calendar day (UTC)", "rolling 24 hours", "86,400 s")),
        "Burst limit | 7/s | every second",
    ],
)
def test_a_window_that_means_the_fields_own_gives_the_value(row):
    assert list(read_limit(row)[0]["policy"]["rate_limit"].values()) == [7]


LIMITS_OF_TEMPLATE = "#### Rate Limiting\n\n| Limit | Value | Window | Action when exceeded |\n|--|--|--|--|\n"
OWN_WINDOWS = {
    "Requests per minute": (
        *("60s token bucket", "Leaky bucket, 1 min", "60s (sliding window log)", "1 minute (60s)", "token bucket"),
        *("60s, resets every minute", "per minute; resets at the top of the minute", "60s (GCRA)"),
        *("last 60 seconds", "over the past minute", "in any 60-second period", "trailing 1 min", "60s interval"),
        *("60s lookback", "60 sec time window", "most recent 60 seconds"),
    ),
    "Burst limit": (
        "1s using a token-bucket algorithm",
        "1s, refilled continuously",
        "1s burst",
        "1 second (burst)",
        "last second",
        "burst: 1s",
        "Burst",
    ),
    "Daily quota": (
        *("24h (resets at midnight UTC)", "day, reset 02:00 Europe/Berlin", "Resets daily at 5 am UTC+1"),
        *("24 hours from midnight", "calendar day (00:00–23:59 CET)", "resets at midnight Pacific Time"),
        *("last 24 hours", "24h period"),
    ),
}
RESTRICTIONS = (
    *("{} per tenant", "{} (per API key)", "not {}", "{}, if enabled", "{} in staging", "{}?", "~~{}~~", "{} or 1h"),
    *("{}, 09:00–17:00", "{}, never resets", "{}, resets hourly", "{}, resets on Mondays", "{}, no token bucket"),
)


@pytest.mark.parametrize("label", OWN_WINDOWS)
@pytest.mark.parametrize("ticked_lines", [range(100), ()], ids=["ticked", "unticked"])
def test_an_algorithm_or_a_reset_beside_the_fields_window_keeps_the_value(label, ticked_lines):
    for window in OWN_WINDOWS[label]:
        contract, _ = read_contract(f"{LIMITS_OF_TEMPLATE}| {label} | 7 | {window} | |", ticked_lines)
        assert list(contract.get("policy", {}).get("rate_limit", {}).values()) == [7], window


@pytest.mark.parametrize(
    ("action", "is_taken"), [("HTTP 429, Retry-After", True), ("HTTP 429, Retry-After in staging", False)]
)
def test_an_algorithm_is_kept_as_a_note_and_excuses_no_other_words(action, is_taken):
    row = f"| Requests per minute | 7 | 60s token bucket | {action} |"
    contract, notes = read_contract(LIMITS_OF_TEMPLATE + row, frozenset())
    assert ("policy" in contract) == is_taken
    assert "token bucket" in str(notes)


@pytest.mark.parametrize("restriction", RESTRICTIONS)
def test_a_scope_a_condition_or_a_negation_beside_the_window_stays_a_question(restriction):
    for label, windows in OWN_WINDOWS.items():
        for window in windows:
            assert "policy" not in read_limit(f"{label} | 7 | {restriction.format(window)}")[0], window


@pytest.mark.parametrize("window", [*OWN_WINDOWS["Burst limit"], *OWN_WINDOWS["Daily quota"], "last 30 seconds"])
def test_the_window_of_another_field_stays_a_question(window):
    assert "policy" not in read_limit(f"Requests per minute | 7 | {window}")[0]


@pytest.mark.parametrize(
    "text",
    [
        "<!--\nMax retries: 5\n-->",
        "<!-- never closed\n\nMax retries: 5",
        "Open. <!-- once\n#### Retries\n```\nMax retries: 5\n```\n-->",
        "```\nStrategy: TBD\n/*\nMax retries: 5\n*/\n```",
        "\\<!--\n\nMax retries: 5\n\n-->",
        "| Setting | Value |\n|--|--|\n<!-- | Strategy | Fixed |\n| Max retries | 5 |\n-->",
        "## Footnotes and comments\n\nRetry Policy\n\nMax retries: 5",
    ],
)
def test_text_inside_a_comment_is_never_a_value(text):
    contract, notes = read_contract(f"#### Retry Policy\n\n{text}")
    assert "policy" not in contract
    assert "Max retries" in str(notes)


def test_a_table_goes_on_after_a_comment():
    rows = "| Timeout | Value |\n|--|--|\n<!-- | Read | 1s | -->\n| Read | 2s |"
    assert read_contract(f"#### Timeouts\n\n{rows}")[0]["policy"] == {"timeouts": {"read_ms": 2_000}}


@pytest.mark.parametrize(
    ("text", "field"),
    [
        ("Idempotency: YES\n\nFrom next year.", "idempotent"),
        ("#### Errors\n\nReads:\n\n| Status | Action |\n|--|--|\n| 500 | Retry with exponential backoff |", "action"),
        ("#### Retries\n\nMax retries: 5\n\n#### Limits\n\n#### Risks\n\nWrites are never retried.", "max_retries"),
        ("#### Retries\n\nMax retries: 5\n\n#### Exceptions\n\nNot for POST.", "max_retries"),
        ("#### Retries\n\nMax retries: 5\n\n##### Testing\n\nOnly there.", "max_retries"),
        ("#### Callbacks\n\nThey call us.\n\n#### Retries\n\nMax retries: 5", "max_retries"),
        ("#### Retries\n\n```text title=UAT\nMax retries: 5\n```", "max_retries"),
        ("Provider:\n\n| Max retries | 5 |\n|--|--|", "max_retries"),
        ("#### Errors\n\n| Status | Action | Notes |\n|--|--|--|\n| 500 | Fail fast | GET only |", "action"),
    ],
)
def test_other_live_values_wait_for_a_tick_too(text, field):
    assert field not in str(read_contract(text, ())[0])
    assert field in str(read_contract(text, range(30))[0])


def test_an_action_in_own_words_stands_once_in_its_row():
    contract, notes = read_contract(
        "#### Errors\n\n| Status | Action | Notes |\n|--|--|--|\n| 500 | Call, no retry | Rare |"
    )
    assert (contract["errors"], notes) == ([{"status": "500", "notes": "Call, no retry — Rare"}], None)


def test_the_registrys_own_export_needs_no_tick():
    fields = get_fields(read(read_sample("filled.md"), "a.md"))
    text = export("markdown", documents.parse(fields))
    assert get_fields(read(text, "a.md", options=ImportOptions(ticked_lines=()))) == fields


TABLES = {
    '"action"': ("Error Handling", "HTTP Status | Error Code | Consumer Action", "500 | BROKEN | Fail fast"),
    '"guarantee"': (
        "4.3 Ordering Guarantees",
        "Integration | Ordering | Scope | Notes",
        "a | Strict order | Per id | ",
    ),
    '"dead_letter"': ("4.2 Topics / Queues", "Topic/Queue | Partitions | Dead letters", "a | 3 | a.dlq"),
    '"url"': ("Base URLs", "Environment | URL", "production | https://a.example"),
    '"window"': ("4.4 Idempotency Strategy", "Setting | Value", "Deduplication window | 7 days"),
    '"read_ms"': ("Timeout Configuration", "Timeout Type | Value", "Read timeout | 7s"),
}


@pytest.mark.slow
@pytest.mark.parametrize("form", ["{} - {}", "{} ({})", "{}, {}", "{} {}"])
def test_extra_words_in_any_heading_or_cell_hold_its_live_value_back(form):
    faults = []
    for stored, (heading, head, row) in TABLES.items():
        texts = ["3.2 Integration: Bike Docks", heading, *row.split(" | ")]
        is_in_contract = not heading[0].isdigit()
        for position in (None, *range(0 if is_in_contract else 1, len(texts))):
            contract, title, *cells = (
                form.format(text, "staging only") if index == position else text for index, text in enumerate(texts)
            )
            blocks = [(3, contract), (4 if is_in_contract else 3, title), ("table", [head.split(" | "), cells])]
            fault = find_fault(LiveValue("", "", "", stored), "staging only", blocks, "a.md")
            if fault != ("taken without a tick" if position is None else ""):
                faults.append(f"{contract}, {title}, {cells}: {fault}")
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize(
    ("cell", "code"), [("BROKEN (reads only)", "BROKEN"), ("Bad Request", "Bad Request"), ("A1 or B2", "A1 or B2")]
)
def test_a_remark_is_taken_out_of_an_error_code(cell, code):
    text = f"#### Errors\n\n| Status | Error Code | Action |\n|--|--|--|\n| 500 | {cell} | Fail fast |"
    assert read_contract(text)[0]["errors"][0]["code"] == code
