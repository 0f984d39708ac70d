"""The effects of each change are described with exactly these sentences."""

import json
from typing import Any

import pytest

from registry.design.diff import Consequence, assess, judge_records
from registry.design.diff.consequence import format_ratio
from registry.design.record import documents
from tests.registry.design.consequences import describe_consequences
from tests.registry.design.rules.sample import SAMPLE, edit_sample

ROUTED_ALERTS = (
    "“Error rate above 5 % for 5 minutes”, “integration_latency_seconds above 1.5 s for 5 minutes”, "
    "“Open circuit breaker for 20 seconds”, “Dead letters above 50 for 15 minutes”, "
    "“Consumer lag above 1000 messages for 5 minutes”"
)
POLICY = "contracts.0.policy"


def weigh_changes(before: dict[str, Any], changes: dict[str, Any]) -> list[Consequence]:
    old, new = documents.parse(edit_sample(before)), documents.parse(edit_sample(changes))
    return assess(old, new, judge_records(old, new).definition_effects)


def describe_changes(changes: dict[str, Any], before: dict[str, Any] | None = None) -> list[str]:
    return [f"{consequence.verdict}: {consequence}" for consequence in weigh_changes(before or {}, changes)]


CASES: list[tuple[dict[str, Any], list[str]]] = [
    (
        {f"{POLICY}.retry.max_retries": 4, f"{POLICY}.timeouts.total_ms": 20_000},
        [
            "worse: payments-api: worst-case time per call 6.6 s → 13 s (+97 %)",
            "neutral: payments-api in staging: worst-case time per call 4.2 s as before",
            "worse: payments-api: maximum attempts per call 3 → 5 (+67 %)",
            "neutral: payments-api in staging: maximum attempts per call 2 as before",
            "neutral: payments-api: time limit for the whole call 8 s → 20 s (× 2.5)",
            "worse: payments-api: requests per minute at worst, if a proxy retries 900 → 1,500 (+67 %)",
            "neutral: payments-api in staging: requests per minute at worst, if a proxy retries 600 as before",
            "worse: payments-api: limit and retries together may now exceed what the provider accepts",
        ],
    ),
    (
        {f"{POLICY}.environments.0.retry.max_retries": 0},
        [
            "better: payments-api in staging: worst-case time per call 4.2 s → 2 s (× 0.48)",
            "better: payments-api in staging: maximum attempts per call 2 → 1 (−50 %)",
            "better: payments-api in staging: requests per minute at worst, if a proxy retries 600 → 300 (−50 %)",
        ],
    ),
    (
        {f"{POLICY}.retry.attempt_timeout_ms": 500},
        [
            "better: payments-api: worst-case time per call 6.6 s → 2.1 s (× 0.32)",
            "better: payments-api in staging: worst-case time per call 4.2 s → 1.2 s (× 0.29)",
            "better: payments-api: without an answer, the first attempt fails after at most 2 s → 500 ms (× 0.25)",
            "worse: payments-api: calls within the promised p99 may now time out",
        ],
    ),
    (
        {f"{POLICY}.circuit_breaker.minimum_calls": 100},
        ["worse: payments-api: when every call fails, the breaker opens after 15 s → never"],
    ),
    (
        {f"{POLICY}.circuit_breaker.window_seconds": 60, f"{POLICY}.circuit_breaker.open_seconds": 120},
        [
            "neutral: payments-api: when every call fails, the breaker opens after 15 s → 30 s (× 2)",
            "neutral: payments-api: the breaker stays open for 30 s → 2 min (× 4)",
        ],
    ),
    (
        {f"{POLICY}.rate_limit.daily_quota": None, f"{POLICY}.rate_limit.burst_action": "wait"},
        [
            "neutral: payments-api: calls allowed per day, for each process since its start 200,000 → not stated",
            "neutral: payments-api: action at the burst limit HTTP 429 at once → Wait for a free slot",
        ],
    ),
    (
        {f"{POLICY}.retry.retry_on_statuses": [429, 500, 504], f"{POLICY}.retry.retry_on_network_errors": False},
        # The error table retries 5xx, whatever the list has.
        ["neutral: payments-api: tried again after network errors yes → no"],
    ),
    (
        {f"{POLICY}.retry.retry_on_statuses": [408, 429, 500]},
        ["neutral: payments-api: now tried again after 408"],
    ),
    (
        {"contracts.0.idempotent": False},
        [],
    ),
    (
        {"contracts.0.authentication.type": "none", "contracts.0.authentication.rotation_period": "P30D"},
        [
            "worse: payments-api: authentication by OAuth 2 client credentials → None",
            "neutral: payments-api: credentials are changed every 90 days → 30 days (× 0.33)",
        ],
    ),
    (
        {"contracts.0.base_urls.1.url": "https://other.example.com"},
        [
            "neutral: payments-api: called in staging at https://payments.staging.example.com/v1 → "
            "https://other.example.com"
        ],
    ),
    (
        {"contracts.0.operations": [{"name": "get-payment", "method": "GET", "path": "/payments/{id}"}]},
        [
            "neutral: payments-api: can now be called: GET /payments/{id}",
            "worse: payments-api: can no longer be called: POST /payments",
        ],
    ),
    (
        {"contracts.0.operations.0.path": "/v2/payments"},
        ["worse: payments-api: called as POST /payments → POST /v2/payments"],
    ),
    (
        {"contracts.0.errors.4": {"status": "500-503", "action": "fail_fast"}},
        [
            "neutral: payments-api: no longer tried again after 501, 504–599",
            "neutral: payments-api: on 500–503 the consumer will Retry with back-off → Fail fast (circuit breaker)",
            "neutral: payments-api: on 504–599 the consumer will Retry with back-off → not stated",
        ],
    ),
    (
        {"contracts.0.name": "payments"},
        ["neutral: payments: the live settings get a new name payments-api → payments"],
    ),
    (
        {"contracts": []},
        ["worse: Contracts: removed from the live settings: payments-api"],
    ),
    (
        {"topics.0.retention": "P3D", "topics.0.partitions": 24, "topics.0.consumer_groups": ["mail", "order-workers"]},
        [
            "worse: payments.events: messages are kept 7 days → 3 days (× 0.43); a reader that is down for "
            "longer than 3 days loses messages",
            "neutral: payments.events: parallel consumers per group 12 → 24 (× 2); keys move, so their order "
            "breaks while old messages are read",
            "neutral: payments.events: now read by mail",
        ],
    ),
    ({"ordering.0.guarantee": "none"}, ["worse: payments.events: order of messages Strict → None"]),
    ({"ordering": []}, ["worse: payments.events: order of messages Strict → not stated"]),
    (
        {"deduplication.window": "P1D"},
        [
            "worse: Deduplication: messages are remembered for 14 days → 1 day (× 0.071); a duplicate that "
            "comes later than 1 day takes effect again",
            "worse: Deduplication: a message replayed from the start of its topic may now take effect twice",
        ],
    ),
    (
        {"consistency.max_lag_seconds": 30},
        ["better: Consistency: maximum lag between the systems 1 min → 30 s (−50 %)"],
    ),
    (
        {"overview.criticality": "high", "sla.rto": "PT1H", "sla.rpo": "PT5M", "sla.availability_percent": "99.9"},
        [
            "neutral: Overview: criticality Critical → High",
            "worse: Service levels: maximum recovery time (RTO) 15 min → 1 h (× 4)",
            "worse: Service levels: maximum data loss (RPO) 0 s → 5 min",
            "worse: Service levels: maximum downtime in 30 days 21 min 36 s → 43 min 12 s (× 2)",
        ],
    ),
    (
        {"parties.0.team": "loyalty"},
        ["neutral: Parties: team whose lead signs for the consumer checkout → loyalty"],
    ),
    (
        {"monitoring.metrics.1.threshold": "10", "monitoring.metrics.1.lasting": "PT1M"},
        [
            "neutral: integration_error_rate: alert when above 5 % → 10 % (× 2); fires later",
            "neutral: integration_error_rate: the alert waits for 5 min → 1 min (× 0.2); fires earlier",
        ],
    ),
    (
        {"monitoring.alert_routes.0.target": "payments-on-call"},
        [f"neutral: Alerts: {ROUTED_ALERTS} are meant for PagerDuty checkout-on-call → PagerDuty payments-on-call"],
    ),
    (
        {"monitoring.alert_routes": []},
        [f"worse: Alerts: {ROUTED_ALERTS} are meant for PagerDuty checkout-on-call → nobody"],
    ),
    (
        {"monitoring.alert_routes.0.alerts": SAMPLE["monitoring"]["alert_routes"][0]["alerts"][1:]},
        ["worse: Alerts: “Open circuit breaker for 20 seconds” is meant for PagerDuty checkout-on-call → nobody"],
    ),
    ({"overview.purpose": "Other words.", "testing": {}}, []),
]


@pytest.mark.parametrize(("changes", "sentences"), CASES, ids=[" ".join(changes) for changes, _ in CASES])
def test_each_change_has_the_expected_consequences(changes: dict[str, Any], sentences: list[str]) -> None:
    assert describe_changes(changes) == sentences


NUMBERS = [
    changes for changes, _ in CASES if all(".policy." in path or path.startswith(("sla", "topics")) for path in changes)
]


@pytest.mark.parametrize("changes", NUMBERS, ids=" ".join)
def test_reverting_a_change_has_the_opposite_verdict(changes: dict[str, Any]) -> None:
    opposite = {"worse": "better", "better": "worse", "neutral": "neutral"}
    forward, back = (
        [sentence.partition(":")[0] for sentence in sentences]
        for sentences in (describe_changes(changes), describe_changes({}, changes))
    )
    assert sorted(back) == sorted(opposite[verdict] for verdict in forward)


def test_renaming_a_group_is_worse_in_both_directions() -> None:
    renamed = {"topics.0.consumer_groups": ["shipping"]}
    for sentences in (describe_changes(renamed), describe_changes({}, renamed)):
        assert "worse: payments.events: a group under a new name may process old events again" in sentences


def test_first_version_lists_its_main_figures() -> None:
    assert describe_consequences(None, documents.parse(SAMPLE)) == [
        "payments-api: worst-case time per call 6.6 s",
        "payments-api: maximum attempts per call 3",
    ]


@pytest.mark.slow
def test_every_consequence_leads_to_a_field() -> None:
    sections = set(documents.parse(SAMPLE).model_dump())
    for changes, _ in CASES:
        for consequence in weigh_changes({}, changes):
            assert consequence.path.split(".")[0].split("[")[0] in sections, consequence


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (2, 3, "+50 %"),
        (3, 2, "−33 %"),
        (1_000, 1_001, "+0.1 %"),
        (2, 4, "× 2"),
        (2, 5, "× 2.5"),
        (1, 12_345, "× 12,345"),
        (10, 1, "× 0.1"),
        (0, 5, ""),
        (None, 5, ""),
    ],
)
def test_ratio_is_a_percentage_or_a_factor(old: int | None, new: int | None, expected: str) -> None:
    assert format_ratio(old, new) == expected


def test_many_changed_operations_are_summarized() -> None:
    calls = [{"name": f"get-{number}", "method": "GET", "path": f"/{number}"} for number in range(8)]
    moved = [call | {"path": f"/v2{call['path']}"} for call in calls]
    before = {"contracts.0.operations": calls}
    assert describe_changes({"contracts.0.operations": moved}, before) == [
        "worse: payments-api: 8 operations are called differently, such as GET /0 → GET /v2/0"
    ]
    assert len(describe_changes({"contracts.0.operations": [*calls[:4], *moved[4:]]}, before)) == 4


def test_changed_json_example_has_no_consequence() -> None:
    assert describe_changes({"contracts.0.operations.0.request_example": json.dumps({"orderId": "ord_2"})}) == []


def test_breaker_that_never_opens_in_an_environment_is_reported() -> None:
    """Staging requires a million calls per window, so its circuit breaker never opens, whatever its other
    settings are.
    """
    staging = {
        "environment": "staging",
        "circuit_breaker": {"minimum_calls": 1_000_000, "failure_percent": 50, "window_seconds": 30},
    }
    before = {f"{POLICY}.environments": [staging]}
    after = before | {f"{POLICY}.circuit_breaker.window_seconds": 60}
    assert describe_changes(after, before) == [
        "neutral: payments-api: when every call fails, the breaker opens after 15 s → 30 s (× 2)",
        "neutral: payments-api in staging: when every call fails, the breaker opens after never as before",
    ]
