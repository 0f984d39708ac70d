"""A payment provider with webhooks, and a daily upload, are written without a refusal or a false statement."""

import pytest
from playwright.sync_api import expect

from registry.authoring import revisions
from registry.design.record.findings import Severity
from tests.console.document.blocks import load_revision
from tests.e2e.writing import Author, paste, use_link

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
API, POLICY = "contracts.0", "contracts.0.policy"
ERRORS = {"402": "Do not retry", "424": "Do not retry", "504": "Retry"}


def start(page, kind, **texts):
    author = Author(page)
    page.goto("/integrations/new/")
    page.evaluate("document.querySelectorAll('main details').forEach(fold => { fold.open = true; })")
    page.locator(f"[name=start][value={kind}]").check()
    for name, text in (texts | {"consumer_team": "Checkout", "purpose": "As agreed.", "slug": "vendor"}).items():
        page.locator(f"#{name}").fill(text)
    page.get_by_label("Another company runs the provider").check()
    page.get_by_label("Criticality").select_option("critical")
    author.press("Create draft")
    return author


def explain(author, address, text):
    use_link(author.find_block(address).get_by_role("button", name="Add a paragraph"))
    author.page.keyboard.insert_text(text)
    author.page.keyboard.press("Control+Enter")
    author.wait()


def read_document(author):
    """Return the document's text, after checking that no input was refused and no rule reports an error."""
    author.finish()
    expect(author.page.locator("#decisions")).to_be_empty()
    author.page.goto("/integrations/vendor/design/?show=all")
    revision = load_revision("vendor")
    findings = revisions.check_record(revision, revision.record)
    assert [finding.message for finding in findings if finding.severity == Severity.ERROR] == []
    return " ".join(author.page.locator("#document").text_content().split())


def write_calls(author):
    curl = "curl https://127.0.0.1:9/v1/payment_intents -u sk_test: -H 'Pay-Version: 2026' -d amount=20 -d currency=eur"
    for line in (curl, "GET /v1/payment_intents/{id}", "POST /v1/refunds"):
        author.add(f"{API}.operations", line)
    author.insert_usual(f"{API}.operations.0", f"{POLICY}.retry")
    author.write(f"{API}.idempotent", "Yes, with the header Idempotency-Key")
    author.fill(f"{API}.operations.0.responses.0", status="200", body_example='{"id": "pi_1" // and more\n}')
    author.fill(f"{API}.authentication", rotation_period="90 days", rotation_process="Through Vault.")
    author.write(f"{API}.authentication.details", "The secret key is the user name")
    author.write(f"{API}.idempotency_key_lifetime", "24 hours")
    author.finish()
    explain(author, API, "A key has at most 255 characters. A repeated key replays even a 500.")
    author.fill(f"{API}.base_urls.1", environment="Staging", url="https://127.0.0.1:9/v1")
    author.insert_usual(f"{API}.errors")
    author.open(f"{API}.errors.9.status")
    rows = "".join(f"<tr><td><p>{status}</p><td><p>{action}</p>" for status, action in ERRORS.items())
    paste(author.page, "Status\n\nAction", f"<table><tr><th><p>Status</p><th><p>Action</p>{rows}</table>")
    author.page.get_by_role("dialog").get_by_role("button", name="Keep").click()
    author.fill(f"{POLICY}.retry", max_retries="2", base_delay_ms="500 ms", retry_on_statuses="429,500,502,503,504")
    author.fill(f"{POLICY}.timeouts", connect_ms="5 s", read_ms="30 s", total_ms="100 s")
    author.fill(f"{POLICY}.rate_limit", burst_per_second="100/s", daily_quota="none")
    author.finish()
    explain(author, f"{POLICY}.rate_limit", "25 a second for each endpoint, and in the sandbox.")


def test_a_payment_provider_with_webhooks(visit, picture):
    author = start(visit("ann"), "webhooks", consumer="Till", provider="Cards", address="https://127.0.0.1:9/v1")
    picture(author.page, "vendor-new")
    author.fill("overview", project="Card payments", impact_if_down="Nobody pays.")
    author.fill("sla", rto="30 min", rpo="0")
    author.fill("parties.1", company="Cards Inc.", contact="not known")
    author.fill("topology", gateway="Egress proxy", provider_store="unknown", alert_system="Opsgenie")
    write_calls(author)
    author.add("events", '{"id": "evt_1", "type": "payment_intent.succeeded"}')
    author.write("events.0.type", "none")
    author.fill("events.0", webhook="POST /webhooks/cards", webhook_signature="HMAC-SHA256 of timestamp.body, 5 min")
    author.fill("events.0", sender_addresses="192.0.2.0/28", redelivery_period="3 days", delivery="No order")
    author.add("events", "charge.refunded")
    author.write("events.1.type", "none")
    author.insert_usual("events.1", "monitoring.metrics", "monitoring.tracing")
    author.fill("deduplication", strategy="processed_events", window="30 days")
    author.fill("consistency", model="eventual", max_lag_seconds="5 minutes", notes="Daily reconciliation.")
    author.write("testing.pact.broker_url", "n/a")
    author.write("monitoring.metrics.2.threshold", "2 s")
    author.fill("monitoring.tracing", tool="Tempo", **{"sampling.0.percent": "10 %"})
    text = read_document(author)
    picture(author.page, "vendor-webhooks")
    assert [
        word for word in ("PagerDuty", "Bearer", "/v1/v1", "dlq", "Auth token", "RATE_LIMITED") if word in text
    ] == []
    assert author.page.locator("[data-address$='.team'].is-blank").count() == 0
    facts = ["Basic", "Keys are kept for 1 day", "replays even a 500", "Daily quota: none", "Pact broker: none"]
    facts += ["sends it by webhook to", "Redelivered for 3 days", "192.0.2.0/28", "100 s in all", "Cards Inc."]
    assert [fact for fact in facts if fact not in text] == []
    record = load_revision("vendor").record
    paths = ["/payment_intents", "/payment_intents/{id}", "/refunds"]
    assert [operation.path for operation in record.contracts[0].operations] == paths
    assert [row.status for row in record.contracts[0].errors[9:]] == list(ERRORS)
    assert [(event.name, event.envelope, event.redelivery_period) for event in record.events] == [
        ("payment_intent.succeeded", "none", "P3D"),
        ("charge.refunded", "none", "P3D"),
    ]
    assert (record.topics, record.monitoring.metrics[2].threshold) == ((), "2000")


def test_a_daily_upload(visit, picture):
    author = start(visit("ann"), "files", consumer="Wallet", provider="Guard", address="sftp://127.0.0.1/in")
    author.write("sla.rto", "1 business day")
    author.fill(f"{API}.authentication", type="ssh_key", details="Both the key and a password are required")
    files = f"{API}.definition"
    author.fill(files, written_by="consumer", file_pattern="transactions_YYYYMMDD.csv", file_format="csv")
    author.fill(files, schedule="daily at 02:00 America/New_York", first_load="A year of history")
    author.write(f"{files}.bad_file", "It is deleted, and an error log appears in the same folder")
    author.open(f"{files}.columns.0.name")
    paste(author.page, "Column\tData Type\tMandatory\nplayer\tstring\tyes\ngame\tstring\toptional")
    text = read_document(author)
    picture(author.page, "vendor-upload")
    assert [word for word in ("reads from", "Pact broker", "Traced") if word in text] == []
    facts = ["“1 business day”", "Wallet uploads files to Guard", "A year of history", "error log"]
    assert [fact for fact in facts if fact not in text] == []
    columns = load_revision("vendor").record.contracts[0].definition.columns
    assert [(column.name, column.required) for column in columns] == [("player", True), ("game", False)]
