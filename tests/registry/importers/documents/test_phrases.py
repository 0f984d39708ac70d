"""A phrase becomes a value only if all of it is understood. Otherwise it is quoted, and its field stays empty."""

import pytest

from registry.importers import ImportOptions, read

CONTRACT = "## 3. Service Contracts\n\n### 3.1 Integration: api\n\n"
ERRORS = f"{CONTRACT}#### Error Handling\n\n| HTTP Status | Error Code | Consumer Action |\n|---|---|---|\n"
RETRY = f"{CONTRACT}#### Retry Policy\n\n"
OVERVIEW = "## 1. Integration Overview & Context\n\n"
PARTIES = f"{OVERVIEW}| Party | System | Team |\n|---|---|---|\n"
TOPICS = "### 4.2 Topics / Queues\n\n| Topic/Queue | Retention | Consumers |\n|---|---|---|\n"
AUTHENTICATION = f"{CONTRACT}#### Authentication\n\n| Method | Details |\n|---|---|\n"
ORDERING = "### 4.3 Ordering Guarantees\n\n| Integration | Ordering |\n|---|---|\n"
ROUTES = "### 7.3 Alert Routing\n\n| Condition | Alert Channel |\n|---|---|\n"
COPIED_PARTIES = f"{OVERVIEW}Party System Team Contact\n"
LIMITS = f"{CONTRACT}#### Rate Limiting\n\n| Limit | Value | Window | Action when exceeded |\n|---|---|---|---|\n"


def list_fields(value):
    """Return the names of all fields that have a value, at any depth."""
    if isinstance(value, dict):
        return set(value).union(*map(list_fields, value.values()))
    return set().union(*map(list_fields, value)) if isinstance(value, list) else set()


@pytest.mark.parametrize(
    ("text", "phrase", "field"),
    [
        *(
            (ERRORS + "| 500 | X | {} |", phrase, "action")
            for phrase in (
                "Retry if idempotent, else escalate",
                "Never skip - escalate to the desk",
                "Do NOT refresh token, alert on-call",
                "Do not retry, no backoff",
                "Back to the customer, no retry",
                "Retry with backoff, do not open circuit",
                "Retry 3 times then alert",
            )
        ),
        *(
            (RETRY + "Max retries: 3 ({})", phrase, "retry_on_statuses")
            for phrase in (
                "any error but 400",
                "on 503; 409 never",
                "on 503 and 429; 400 and 404 no retry",
                "502, 503 only, 500 not",
                "any 5xx but 503",
                "5xx (not 501), 429, timeouts",
                "5xx except 501, and network errors",
                "5xx, no 4xx except 429",
                "5xx but not 500, 429",
            )
        ),
        (RETRY + "Max retries: 3 ({})", "connection errors, not timeouts", "retry_on_network_errors"),
        (RETRY + "Max retries: {}", "3 (only if idempotent)", "max_retries"),
        (RETRY + "Max retries: {}", "3 for GET, 0 for POST", "max_retries"),
        (RETRY + "Strategy: {}", "Exponential not wanted", "strategy"),
        (RETRY + "Timeout per attempt: {}", "2s (10s for reports)", "attempt_timeout_ms"),
        (ERRORS + "| {} | X | Fail fast |", "404 unless cached", "status"),
        (LIMITS + "| Requests per minute | 600 | 60s | {} |", "HTTP 429, no Retry-After", "requests_per_minute_action"),
        (CONTRACT + "Protocol: {}", "Kafka", "protocol"),
        (CONTRACT + "Idempotency: {}", "YES — use Idempotency-Key except for refunds", "idempotent"),
        (CONTRACT + "Endpoint: {}", "POST /a or /b", "path"),
        (
            AUTHENTICATION + "| Type | {} |",
            "OAuth2 authorization code",
            "type",
        ),
        (OVERVIEW + "Criticality: {}", "Low now, Critical from go-live", "criticality"),
        (OVERVIEW + "Criticality: {}", "Low?", "criticality"),
        (OVERVIEW + "Acceptable downtime: {}", "4h (1h in January)", "rto"),
        (PARTIES + "| Provider | Carrier | {} |", "n/a", "team"),
        (PARTIES + "| Provider | Carrier | {} |", "Payments or Treasury", "team"),
        (TOPICS + "| orders | 7 days | {} |", "desk, finance (not reporting)", "consumer_groups"),
        (
            ORDERING + "| a | {} |",
            "Strict order not needed",
            "guarantee",
        ),
        ("### 5.1 Consistency Model\n\nModel: {}", "Strong consistency not required", "model"),
        (
            ROUTES + "| Open | {} |",
            "PagerDuty not at night",
            "channel",
        ),
        (
            COPIED_PARTIES + "Provider (server) {}",
            "Gift Card Service Payments b@example.com",
            "system",
        ),
    ],
)
def test_partly_understood_phrase_is_quoted_and_not_stored(text, phrase, field):
    imported = read(text.format(phrase), "design.md")
    assert field not in list_fields(imported.document)
    assert [note for note in imported.left_out if phrase in note.text]


def test_field_that_was_not_understood_stays_blank():
    text = (
        f"{OVERVIEW}Type: Bidirectional\n\n{CONTRACT}Protocol: REST/HTTPS\n\n#### Retry Policy\n\n"
        "Max retries: 2 (any error but 400)\n\n"
        "#### Circuit Breaker Configuration\n\nOpen duration: 5s (60s at night)\n\n"
        f"{TOPICS}| orders | 1 day, or 7 for audits | desk |"
    )
    imported = read(text, "design.md", options=ImportOptions(ticked_lines=range(100)))
    document = imported.document
    policy = document["contracts"][0]["policy"]
    assert policy["retry"] == {"max_retries": 2}
    assert "circuit_breaker" not in policy
    assert "retention" not in document["topics"][0]
