"""Quantities in a completed document become the intended settings or a question, but never wrong settings."""

import contextlib
from typing import Any

import pytest

from registry.design.quantities import UnclearQuantity
from registry.design.record import documents
from registry.exporting.markdown import Cover, write_markdown
from registry.importers import ImportOptions, ImportResult, read
from registry.importers.documents.template import PAIRS, ROWS, TABLES

from ..corpus import list_left_out

RETRY, BREAKER = "#### Retry Policy", "#### Circuit Breaker Configuration"
TIMEOUTS = "#### Timeout Configuration\n\n| Timeout Type | Value | Notes |\n|---|---|---|"
LIMITS = "#### Rate Limiting\n\n| Limit | Value | Window | Action when exceeded |\n|---|---|---|---|"


def import_contract(*lines: str) -> ImportResult:
    """Import a contract with these lines of text, all of them ticked."""
    text = "\n\n".join(["## 3. Service Contracts", "### 3.1 Integration: stock-api", *lines])
    return read(text, "a.md", options=ImportOptions(ticked_lines=range(100)))


def import_policy(*lines: str) -> dict[str, Any]:
    """Return the single part of the imported contract's policy."""
    [part] = import_contract(*lines).document["contracts"][0]["policy"].values()
    return dict(part)


@pytest.mark.parametrize(
    ("heading", "line", "values"),
    [
        (BREAKER, "Open duration: 2 minutes", {"open_seconds": 120}),
        (BREAKER, "Alert on: Circuit open for > 5 minutes", {"alert_after_seconds": 300}),
        (BREAKER, "Failure threshold: 50% failures in 2 minutes", {"failure_percent": 50, "window_seconds": 120}),
        (BREAKER, "Failure threshold: > 5 % within the last 1.5 min", {"failure_percent": 5, "window_seconds": 90}),
        (RETRY, "Delays: [0,2s, 0,4s]", {"strategy": "explicit", "delays_ms": [200, 400]}),
        (RETRY, "Timeout per attempt: 1,5 s", {"attempt_timeout_ms": 1_500}),
        (RETRY, "Strategy: Exponential backoff, no jitter", {"strategy": "exponential", "jitter": "none"}),
        (TIMEOUTS, "| Read timeout | 2 | seconds |", {"read_ms": 2_000}),
        (RETRY, "Max retries: 3 (never on 400 or 409)", {"max_retries": 3}),
        (RETRY, "Max retries: 3 (all 5xx except 501)", {"max_retries": 3, "retry_on_statuses": [500, 502, 503, 504]}),
        (RETRY, "Retry on: 503, not network errors", {"retry_on_statuses": [503], "retry_on_network_errors": False}),
        (RETRY, "Retry on: 5xx but not 500, 504", {"retry_on_statuses": [502, 503]}),
        (LIMITS, "| Requests per minute | 1.200 | 60s sliding | |", {"requests_per_minute": 1_200}),
        (LIMITS, "| Requests per minute | 1.2k/min | | |", {"requests_per_minute": 1_200}),
        (LIMITS, "| Daily quota | 1M | 24h | |", {"daily_quota": 1_000_000}),
    ],
)
def test_a_setting_is_read_with_its_unit(heading: str, line: str, values: dict[str, Any]) -> None:
    assert import_policy(*([f"{heading}\n{line}"] if line.startswith("|") else [heading, line])) == values


@pytest.mark.parametrize(
    ("heading", "line", "readings"),
    [
        (RETRY, "Timeout per attempt: 1.500 ms", ("1.5 ms", "1500 ms")),
        (RETRY, "Max retries: 2-3", ("2", "3")),
        (RETRY, "Max retries: 3 attempts", ("3 retries", "2 retries")),
        (BREAKER, "Failure threshold: 12,5% failures in 30s window", ("12 %", "13 %")),
        (LIMITS, "| Requests per minute | 100 | 10 s | |", ("counts in 60 s", "the window “10 s”")),
    ],
)
def test_ambiguous_value_is_left_out_with_both_readings(heading: str, line: str, readings: tuple[str, str]) -> None:
    imported = import_contract(*([f"{heading}\n{line}"] if heading == LIMITS else [heading, line]))
    assert imported.document["contracts"] == [{"name": "stock-api"}]
    assert line in imported.document["notes"][0]["text"]
    [(_, text)] = list_left_out(imported)
    assert all(reading in text for reading in readings)


def test_text_dropped_from_a_value_is_reported() -> None:
    imported = import_contract(RETRY, "Max retries: 3 (never on 400)", "Timeout per attempt: 2s (end to end)")
    notes = list_left_out(imported)
    assert [line for line, _ in notes] == [7, 9]
    assert "never on 400" in notes[0][1]
    assert "end to end" in notes[1][1]


def test_a_range_of_statuses_is_marked_as_a_guess() -> None:
    guessed = [
        note.line
        for note in import_contract(RETRY, "Max retries: 3 (only on 5xx)").understood
        if note.kind == "guessed" and "the statuses were taken as" in note.text
    ]
    assert guessed == [7]


@pytest.mark.parametrize(
    ("condition", "metric"),
    [
        ("> 1,000", {"condition": "above", "threshold": "1000"}),
        ("> 2,5%", {"condition": "above", "threshold": "2.5", "unit": "%"}),
        ("> 2.125 % for 5 min", {"condition": "above", "threshold": "2.125", "unit": "%", "lasting": "PT5M"}),
        ("below 10k over 1h", {"condition": "below", "threshold": "10000", "lasting": "PT1H"}),
        ("> 1.000", {}),
        ("> 1,1,1", {}),
        (">= 1", {}),
        ("when it is slow", {}),
    ],
)
def test_alert_threshold_is_read_completely_or_left_out(condition: str, metric: dict[str, Any]) -> None:
    table = f"## 7. Monitoring\n\n| Metric | Alert Condition |\n|---|---|\n| lag | {condition} |"
    imported = read(table, "a.md")
    assert imported.document["monitoring"]["metrics"] == [{"name": "lag", **metric}]
    assert bool(list_left_out(imported)) is (metric == {})


def test_ambiguous_thresholds_and_units_survive_a_round_trip() -> None:
    metrics = [
        {"name": "a", "threshold": "1.125", "unit": "s", "condition": "above"},
        {"name": "b", "threshold": "5", "unit": "k"},
        {"name": "c", "threshold": "5", "unit": "500 over 3"},
        {"name": "d", "threshold": "5", "unit": ",5 %"},
        {"name": "e", "threshold": "5", "unit": "MB"},
    ]
    document = {
        "monitoring": {"metrics": metrics},
        "contracts": [{"authentication": {"rotation_process": "every 3 days by hand"}}],
    }
    cover = Cover("A", "1.0", "2026-01-02", "Ann", "Draft")
    assert read(write_markdown(documents.parse(document), cover), "a.md").document == document


HOSTILE = {
    "spaces": "5" + " " * 20_000 + "x",
    "percent": "5%" + " " * 20_000 + "x",
    "every": "every " + " " * 20_000 + "(",
    "digits": "> " + "1," * 10_000 + "x",
    "signs": "500 " * 5_000 + "x",
}


@pytest.mark.long("importing")
@pytest.mark.parametrize("kind", HOSTILE)
@pytest.mark.large_input
def test_very_long_values_set_no_numeric_field(kind: str) -> None:
    parsers = [parse for place in (*PAIRS.values(), *ROWS.values()) for _, parse in place.values()]
    parsers += [parse for _, columns in TABLES.values() for parse in columns.values()]
    for parse in parsers:
        with contextlib.suppress(UnclearQuantity):
            fields = parse(HOSTILE[kind]) or {}
            assert not [name for name, value in fields.items() if isinstance(value, int | float)]


@pytest.mark.parametrize("kind", HOSTILE)
@pytest.mark.parametrize(
    ("prefix", "reason"),
    [
        ("", "Not recognized"),
        ("- ", "Not recognized"),
        ("**Type:** ", "Unknown label"),
        ("Max retries: ", "Max retries was not recognized"),
    ],
)
@pytest.mark.large_input
def test_very_long_line_is_left_out(kind: str, prefix: str, reason: str) -> None:
    imported = read(f"{RETRY}\n\n{prefix}{HOSTILE[kind]}", "a.md")
    assert set(imported.document) <= {"notes"}
    reasons = [(line, note.partition(":")[0]) for line, note in list_left_out(imported)]
    assert reasons == [(3, reason)]


@pytest.mark.parametrize("kind", HOSTILE)
@pytest.mark.large_input
def test_very_long_heading_is_kept_in_a_note(kind: str) -> None:
    record = documents.parse(read(f"{RETRY}\n\n# {HOSTILE[kind]}", "a.md").document)
    note_texts = "".join(f"{note.title} {note.text}" for note in record.notes)
    assert len("".join(note_texts.split())) >= len("".join(HOSTILE[kind].split()))
