"""Import of completed design documents, as users write them."""

import pytest

from registry.importers import ImportResult, read

from ..corpus import get_fields, import_sample, list_left_out, read_sample


def import_filled() -> ImportResult:
    return import_sample("filled.md")


def test_the_templates_own_words_are_understood() -> None:
    document = import_filled().document
    [contract] = document["contracts"]
    assert document["sla"] == {"rto": "PT15M"}
    assert document["topology"] == {
        "consumer_service": "OrderService",
        "queue": "orders.events",
        "provider_store": "payments-db",
        "alert_system": "PagerDuty",
    }
    assert [error.get("action") for error in contract["errors"]] == [
        "fix_request",
        "refresh_credentials_and_retry_once",
        "alert_and_stop",
        "check_resource",
        "skip_as_duplicate",
        "escalate",
        "back_off_retry_after",
        "retry_with_backoff",
        "fail_fast",
        None,
    ]
    assert contract["policy"] == {
        "retry": {
            "max_retries": 3,
            "retry_on_statuses": [500, 502, 503, 429],
            "retry_on_network_errors": True,
            "strategy": "exponential",
            "base_delay_ms": 200,
            "multiplier": "2",
            "jitter": "full",
            "attempt_timeout_ms": 2_000,
        },
        "circuit_breaker": {
            "failure_percent": 50,
            "window_seconds": 30,
            "open_seconds": 30,
            "half_open_calls": 1,
            "alert_after_seconds": 20,
        },
        "rate_limit": {
            "requests_per_minute": 1_200,
            "requests_per_minute_action": "reject_with_retry_after",
            "burst_per_second": 20,
            "burst_action": "reject_immediately",
            "daily_quota": 500_000,
            "daily_action": "reject_and_contact_support",
        },
        "timeouts": {"connect_ms": 500, "total_ms": 10_000},
    }
    assert contract["operations"] == [
        {
            "name": "post-payments",
            "method": "POST",
            "path": "/payments",
            "headers": [
                {"name": "Content-Type", "value": "application/json"},
                {"name": "X-Request-ID", "value": "a UUID"},
            ],
            "request_example": '{"orderId": "o-1"}',
            "responses": [{"status": status, "body_example": '{"paymentId": "p-1"}'} for status in (200, 201)],
        }
    ]


def test_alerts_and_tracing_are_read_from_their_sentences() -> None:
    monitoring = import_filled().document["monitoring"]
    assert monitoring["metrics"][1:] == [
        {
            "name": "error_rate",
            "type": "gauge",
            "condition": "above",
            "threshold": "5",
            "unit": "%",
            "lasting": "PT5M",
            "severity": "high",
        },
        {"name": "circuit_open", "type": "gauge", "condition": "equals", "threshold": "1", "severity": "critical"},
    ]
    assert monitoring["tracing"]["headers"] == ["X-Request-ID", "traceparent"]
    assert [(route["channel"], route["target"]) for route in monitoring["alert_routes"]] == [
        ("pagerduty", "checkout"),
        ("slack", "#checkout"),
    ]


def test_unrecognized_content_is_listed_by_line() -> None:
    assert list_left_out(import_filled()) == [
        (18, "Criticality was not recognized: Critical | High | Medium | Low"),
        (21, "Max data loss still has a placeholder: {{RPO}}"),
        (40, "Not recognized: The gateway is shared with the other teams."),
        (57, "Unknown row: Colour | blue"),
        (92, "The action was not recognized and is kept as a note: Laugh"),
        (
            141,
            "Topic/queue still has a placeholder: "
            "{{TOPIC_NAME_2}} | {{N}} | {{RETENTION}} | {{CONSUMER_GROUPS}} | {{PRODUCER_SERVICE}}",
        ),
    ]


def test_no_line_is_skipped_silently() -> None:
    imported = import_filled()
    noted = {note.line for note in (*imported.understood, *imported.left_out)}
    note_lines = {line for note in imported.document["notes"] for line in note["text"].split("\n")}
    note_lines |= {f"## {note['title']}" for note in imported.document["notes"]}
    inside, silent = False, []
    for number, line in enumerate(read_sample("filled.md").split("\n"), 1):
        fence = line.startswith("```")
        if (
            line.strip()
            and not inside
            and not fence
            and not line.startswith("|--")
            and number not in noted
            and line not in note_lines
        ):
            silent.append((number, line))
        inside ^= fence
    assert silent == []


def test_numbered_headings_are_recognized_without_hash_marks() -> None:
    bare = "\n".join(
        line.lstrip("# ") if line[:4] in ("## 1", "### ") else line for line in read_sample("filled.md").split("\n")
    )
    assert read(bare, "a.md").document["topics"] == import_filled().document["topics"]


@pytest.mark.parametrize("end", ["\r\n", "\r"])
def test_other_line_ends_make_no_difference(end: str) -> None:
    assert read(read_sample("filled.md").replace("\n", end), "a.md").document == import_filled().document


def test_placeholder_contract_name_is_not_imported() -> None:
    imported = read("## 3. Service Contracts\n\n### 3.1 Integration: {{NAME}}\n\n**Protocol:** GraphQL", "a.md")
    assert imported.document == {"contracts": [{"protocol": "graphql"}]}
    assert list_left_out(imported) == [(3, "Integration still has a placeholder: {{NAME}}")]


def test_the_templates_own_steps_name_the_strategy() -> None:
    step = "1. Check processed_events table: SELECT 1 WHERE event_id = $1"
    imported = read(f"### 4.4 Idempotency Strategy\n\nFor each consumed event:\n{step}\n5. ACK message", "a.md")
    assert (get_fields(imported), list_left_out(imported)) == (
        {"deduplication": {"strategy": "processed_events", "store": "processed_events"}},
        [],
    )
