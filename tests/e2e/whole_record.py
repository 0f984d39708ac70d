"""A record with every chapter of the template, written in the browser."""

import json

from playwright.sync_api import expect

SLUG = "returns-to-refunds"
REQUEST = (
    '{"returnId": "R-1001", "amount": 49.90, "currency": "EUR", '
    '"metadata": {"sourceSystem": "returns-portal", "timestamp": "2027-01-05T10:00:00Z"}}'
)
PROTO = """service RefundStatus {
  rpc GetStatus (StatusRequest) returns (StatusReply);
  rpc WatchStatus (StatusRequest) returns (stream StatusReply);
}
message StatusRequest { string id = 1; string tenant_id = 2; bool with_history = 3; }
message StatusReply { string id = 1; string status = 2; google.protobuf.Timestamp created_at = 3; }"""
EVENT = {"entityId": "F-77", "tenantId": "t-1", "actorId": "u-9", "previousState": None}
EVENTS = {
    "completed": {"amount": 49.9, "currency": "EUR", "newState": "PAID"},
    "failed": {"reason": "CARD_EXPIRED", "retryable": False, "newState": "FAILED"},
}
SOURCE = "https://refunds.example/refunds"


def start(author, consumer_team, provider_team):
    page = author.page
    page.goto("/integrations/new/")
    answers = {
        "consumer": "Returns Portal",
        "provider": "Refund Service",
        "consumer_team": consumer_team,
        "provider_team": provider_team,
        "name": "Returns to Refunds",
        "address": "https://127.0.0.1:9151/v1",
        "purpose": "Pay customers back as soon as their returned parcel has been inspected.",
    }
    page.locator("summary", has_text="More").click()
    for name, text in answers.items():
        page.locator(f"#{name}").fill(text)
    page.get_by_label("Criticality").select_option("high")
    page.get_by_text("Other", exact=True).click()
    page.get_by_label("REST, gRPC and events").check()
    author.input_count += len(answers) + 4
    author.press("Create draft")
    expect(page.locator("#draft-bar")).to_contain_text("Click a value and type")


def write(author):
    impact = "Refunds wait, and support calls rise after one day."
    author.fill("overview", project="Self-service returns", impact_if_down=impact)
    author.fill("sla", rto="4 hours", rpo="0")
    author.write("parties.0.contact", "#aftersales")
    author.write("parties.1.contact", "#finance-tech")
    author.fill("topology", gateway="Kong", provider_store="PostgreSQL", alert_system="PagerDuty")
    write_contracts(author)
    write_events(author)
    author.fill("consistency", model="eventual", max_lag_seconds="60 s")
    author.write("saga.orchestrator", "Returns Portal")
    author.fill("saga.steps.0", name="Restock the item", service="Warehouse", compensation="Take the item out of stock")
    author.fill("saga.steps.1", name="Create the refund", service="Refund Service", compensation="Cancel the refund")
    author.fill("saga.steps.2", name="Close the return", service="Returns Portal")
    write_testing_and_monitoring(author)


def write_contracts(author):
    author.write("contracts.0.name", "Refunds API")
    author.fill("contracts.0.base_urls.1", environment="Staging", url="https://127.0.0.1:9152/v1")
    author.fill("contracts.0.authentication", type="oauth2_client_credentials", rotation_period="90 days")
    author.save()
    endpoint = "https://127.0.0.1:9150/oauth/token"
    author.fill("contracts.0.authentication", token_endpoint=endpoint, rotation_process="Through Vault")
    author.insert_usual("contracts.0.policy.retry")
    author.write("contracts.0.idempotent", "Yes, with the header Idempotency-Key")
    author.write("contracts.0.idempotency_header", "X-Idempotency-Key")
    author.write("contracts.0.policy.retry.attempt_timeout_ms", "3 s")
    author.fill("contracts.0.policy.timeouts", connect_ms="1 s", read_ms="3 s", total_ms="15000 ms")
    author.insert_usual("contracts.0.policy.circuit_breaker")
    author.fill("contracts.0.policy.circuit_breaker", open_seconds="30 s", alert_after_seconds="120 s")
    limits = {
        "requests_per_minute": "600",
        "burst_per_second": "50",
        "daily_quota": "200,000",
        "shared_by_instances": "no",
    }
    author.fill("contracts.0.policy.rate_limit", **limits)
    author.insert_usual("contracts.0.policy.rate_limit")
    response = '{"refundId": "F-77", "status": "PENDING", "requestId": "7c1e"}'
    for index, (line, example) in enumerate(
        (("POST /refunds", response), ("GET /refunds/{refundId}", response.replace("PENDING", "PAID")))
    ):
        author.add("contracts.0.operations", line)
        author.insert_usual(f"contracts.0.operations.{index}")
        author.write(f"contracts.0.operations.{index}.responses.0.body_example", example)
    author.write("contracts.0.operations.0.request_example", REQUEST)
    author.insert_usual("contracts.0.errors")
    author.fill("contracts.0.errors.9", status="402", code="INSUFFICIENT_FUNDS", action="alert_and_stop")
    author.write("contracts.1.name", "Refund status")
    author.fill("contracts.1.base_urls.0", environment="Production", url="127.0.0.1:9153")
    author.write("contracts.1.definition.proto", PROTO)


def write_events(author):
    for index, (name, details) in enumerate(EVENTS.items()):
        envelope = {"specversion": "1.0", "id": "1", "type": f"com.example.refund.{name}", "source": SOURCE}
        author.add("events", json.dumps(envelope | {"data": EVENT | details}))
        author.fill(f"events.{index}", topic=f"refunds.{name}", consumed_by="Returns Portal, Notification Service")
    on_kafka = {"dead_letter": "refunds.dlq", "broker": "Kafka"}
    author.fill(
        "topics.0", partitions="12", retention="7 days", consumer_groups="returns-portal, notifications", **on_kafka
    )
    author.fill("topics.1", partitions="3", retention="14 days", consumer_groups="returns-portal", **on_kafka)
    author.insert_usual("ordering", "deduplication")
    author.fill("ordering.0", guarantee="strict", scope="tenantId")
    author.write("ordering.1.guarantee", "none")
    author.write("deduplication.window", "14 days")


def write_testing_and_monitoring(author):
    author.write("testing.pact.broker_url", "https://127.0.0.1:9154")
    author.insert_usual("testing.environments", "testing.scenarios")
    expected = "201, and refund.COMPLETED follows"
    author.fill("testing.scenarios.5", title="A full refund is requested", expected=expected, kind="happy")
    expected = "Only that amount is paid"
    author.fill("testing.scenarios.6", title="A partial refund is requested", expected=expected, kind="happy")
    author.insert_usual("monitoring.metrics", "monitoring.tracing", "monitoring.alert_routes")
    for row, threshold in ((1, "5"), (2, "2000"), (5, "1000")):
        author.write(f"monitoring.metrics.{row}.threshold", threshold)
    author.fill("monitoring.tracing", tool="Jaeger", dashboard_url="https://127.0.0.1:9155/d/refunds")
    author.write("monitoring.tracing.sampling.0.percent", "10 %")
    routes = (("pagerduty", "Aftersales"), ("slack", "#refund-alerts"), ("pagerduty", "Aftersales"))
    for row, (channel, target) in enumerate(routes):
        author.fill(f"monitoring.alert_routes.{row}", channel=channel, target=target)
    author.fill("monitoring.alert_routes.3", condition="Circuit breaker open", channel="slack", target="#refund-alerts")
