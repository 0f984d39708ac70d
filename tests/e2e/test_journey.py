"""The whole process in a real browser: a design record is written, submitted, signed by five users and served."""

import json
import re
from collections.abc import Callable
from datetime import timedelta

import pytest
from django.utils import timezone
from playwright.sync_api import Page, expect
from pytest_django.live_server_helper import LiveServer

from registry.accounts import delegations
from registry.demo import files
from registry.models import (
    Alert,
    Delivery,
    DeliveryAttempt,
    Environment,
    Person,
    Review,
    Revision,
    SyntheticCheck,
    SyntheticCheckOutage,
)
from registry.monitoring import synthetic_checks
from registry.notifications import webhooks
from registry.review import approvals, reviews, threads
from tests.e2e.journey_steps import SIGNERS, fetch, issue_token
from tests.e2e.writing import Author

pytestmark = pytest.mark.browser
ADDRESS = "/integrations/orders-to-gift-cards"


def write(page: Page, picture: Callable[[Page, str], None]) -> None:
    """Ann copies an integration and changes the number of retries."""
    page.goto("/")
    page.get_by_role("link", name="New integration").click()
    page.get_by_text("Other", exact=True).click()
    page.get_by_label("A copy of another integration").check()
    page.get_by_label("Integration to copy").select_option(label="Orders to payments")
    page.locator("summary", has_text="More").click()
    page.get_by_role("textbox", name="Name", exact=True).fill("Orders to gift cards")
    page.get_by_role("button", name="Create draft").click()
    retries = Author(page).open("contracts.0.policy.retry.max_retries")
    retries.fill("a few")
    retries.blur()
    expect(page.get_by_text("Max retries is not a whole number. Write digits only")).to_be_visible()
    picture(page, "editor-with-a-problem")
    Author(page).write("contracts.0.policy.retry.delays_ms", "0")
    retries.fill("1")
    retries.blur()
    expect(page.get_by_text("is not a whole number")).to_have_count(0)
    Author(page).finish()
    picture(page, "editor")


def fix(page: Page, picture: Callable[[Page, str], None]) -> None:
    """A delay of 0 is an error. It prevents submission, and links to the field."""
    page.goto(f"{ADDRESS}/submit/")
    expect(page.get_by_role("button", name="Submit for review")).to_be_disabled()
    picture(page, "submit-blocked")
    page.locator("#errors + p a").first.click()
    waits = page.locator("[name='contracts.0.policy.retry.delays_ms']")
    expect(waits).to_be_visible()
    waits.fill("250 ms")
    Author(page).finish()


def submit(page: Page, picture: Callable[[Page, str], None]) -> None:
    page.goto(f"{ADDRESS}/submit/")
    for justification in page.locator("textarea[name^='why:']").all():
        justification.fill("Gift cards follow the same agreement as card payments.")
    page.get_by_label("What changed, and why").fill("Gift cards are paid like cards, with one retry fewer.")
    picture(page, "submit")
    page.get_by_role("button", name="Submit for review").click()
    expect(page).to_have_url(re.compile(f"{ADDRESS}/review/"))


def sign(page: Page, role: str, picture: Callable[[Page, str], None]) -> None:
    page.goto(f"{ADDRESS}/review/")
    picture(page, f"sign-as-{role.replace('/', '-').replace(' ', '-')}")
    panel = page.get_by_role("region", name=f"Your signature as {role}")
    panel.get_by_label("Confirm with your password").fill(files.load_password())
    panel.get_by_role("button", name=re.compile("^Sign")).click()
    expect(page.locator(".seats .is-signed", has_text=re.compile(role, re.IGNORECASE))).to_be_visible()


def test_a_record_is_written_signed_by_five_and_served(
    visit: Callable[..., Page], live_server: LiveServer, picture: Callable[[Page, str], None]
) -> None:
    people = {name: visit(name) for name, _ in SIGNERS}
    write(people["ann"], picture)
    fix(people["ann"], picture)
    submit(people["ann"], picture)
    token = issue_token(people["ivy"])
    url = f"{live_server.url}/api/v1/settings/orders-to-gift-cards"
    assert fetch(url, token)[0] == 404

    for name, role in SIGNERS:
        sign(people[name], role, picture)
    expect(people["zoe"].get_by_text("Approved as 1.0")).to_be_visible()
    picture(people["zoe"], "review-approved")

    status, headers, body = fetch(url, token)
    served = json.loads(body)
    assert (status, served["revision"], served["environment"]) == (200, "1.0", "production")
    assert served["contracts"]["payments-api"]["retry"]["max_retries"] == 1
    again, headers_again, nothing = fetch(url, token, **{"If-None-Match": headers["etag"]})
    assert (again, nothing, headers_again["etag"]) == (304, b"", headers["etag"])

    people["ann"].goto(f"{ADDRESS}/live/")
    picture(people["ann"], "live-settings")


def test_without_javascript_a_draft_is_edited_submitted_and_signed(visit: Callable[..., Page]) -> None:
    page = visit("ann", java_script_enabled=False)
    page.goto("/integrations/delivery-slots/design/?edit=parties")
    rows = page.locator("[name^='parties.'][name$='.contact']")
    before = rows.count()
    rows.last.fill("nobody yet")
    page.get_by_role("button", name="Save", exact=True).click()
    expect(rows).to_have_count(before + 1)
    page.get_by_role("button", name=re.compile("^Delete")).last.click()
    expect(rows).to_have_count(before)
    page.get_by_role("button", name="Undo").click()
    expect(rows.nth(before - 1)).to_have_value("nobody yet")
    page.get_by_role("button", name=re.compile("^Delete")).last.click()
    page.get_by_role("button", name="Done").click()
    page.goto("/integrations/delivery-slots/submit/")
    for justification in page.locator("textarea[name^='why:']").all():
        justification.fill("Agreed with the planners.")
    page.get_by_label("What changed, and why").fill("First version.")
    page.get_by_role("button", name="Submit for review").click()
    page.get_by_label("Your password").fill("not my password")
    page.get_by_role("button", name=re.compile("^Sign")).click()
    expect(page.get_by_role("alert").get_by_text("Not signed.")).to_be_visible()
    page.get_by_label("Your password").fill(files.load_password())
    page.get_by_role("button", name=re.compile("^Sign")).click()
    expect(page.get_by_text("1 of 5", exact=True)).to_be_visible()


PAGES = {
    "home": "/",
    "integrations": "/integrations/",
    "integrations-none": "/integrations/?q=nothing+is+called+this",
    "integration-new": "/integrations/new/",
    "record": "/integrations/orders-to-payments/",
    "charts": "/integrations/orders-to-payments/monitoring/charts/",
    "record-not-connected": "/integrations/supplier-price-files/?environment=staging",
    "record-events": "/integrations/orders-to-warehouse/",
    "record-files": "/integrations/supplier-price-files/",
    "live": "/integrations/orders-to-payments/live/",
    "live-none": "/integrations/delivery-slots/live/",
    "monitoring": "/integrations/orders-to-payments/?show=checks",
    "alerts": "/integrations/orders-to-payments/alerts/",
    "alerts-set-up": "/alerts/set-up/",
    "problems": "/problems/",
    "problems-tidy": "/problems/?source=tidy",
    "test-results": "/integrations/orders-to-payments/test-results/",
    "monitoring-none": "/integrations/delivery-slots/?show=checks",
    "history": "/integrations/orders-to-payments/changes/",
    "exports": "/integrations/orders-to-stock/design/?export=1",
    "diff": "/integrations/orders-to-payments/diff/?from=1.0&to=1.1",
    "review-open": "/integrations/shop-to-catalogue/review/",
    "review-done": "/integrations/orders-to-payments/review/",
    "review-none": "/integrations/delivery-slots/review/",
    "review-threads": "/integrations/payment-status-live/review/",
    "record-as-reviewed": "/integrations/orders-to-payments/?revision=0.1",
    "verify": "/verify/{hash}/",
    "verify-none": "/verify/",
    "notices": "/?show=earlier",
    "approval-rules": "/approval-rules/",
    "design-draft": "/integrations/delivery-slots/design/",
    "design-open": "/integrations/orders-to-warehouse/design/?edit=topics",
    "comment": "/integrations/payment-status-live/design/comment/?on=sla.latency_p99_ms",
    "edit-yaml": "/integrations/delivery-slots/edit/yaml/",
    "submit": "/integrations/payments-to-ledger/submit/",
    "retire": "/integrations/delivery-slots/retire/",
    "landscape": "/landscape/",
    "landscape-around": "/landscape/?system=order-service",
    "landscape-none": "/landscape/?system=nobody",
    "systems": "/systems/",
    "system": "/systems/order-service/",
    "teams": "/teams/",
    "team": "/teams/checkout/",
    "event": "/events/example.groenmarkt.payments.payment.status-changed.v1/",
    "environments": "/environments/",
    "environment": "/environments/production/",
    "trail": "/trail/",
    "rules": "/rules/",
    "rule": "/rules/retry-unsafe/",
    "findings": "/problems/?source=findings",
}

ADMINISTRATORS_PAGES = {
    "account": "/account/",
    "people": "/people/",
    "self-check": "/problems/self-check/",
    "approval-rule": "/approval-rules/{rule}/",
    "approval-rule-new": "/approval-rules/new/",
    "connections": "/connections/",
    "webhook-new": "/webhooks/new/",
    "webhook": "/webhooks/{webhook}/",
    "webhook-edit": "/webhooks/{webhook}/edit/",
    "delivery": "/webhooks/deliveries/{delivery}/",
    "monitoring-checks": "/integrations/orders-to-payments/?show=checks",
    "synthetic-check": "/integrations/orders-to-payments/monitoring/checks/production/payments-api/",
}


@pytest.fixture
def busy(demo: None) -> dict[str, object]:
    """The demo with threads, a rule, a delegation and a failed webhook. Returns the parameters of their URLs."""
    people = {person.username: person for person in Person.objects.all()}
    review = Review.objects.open().select_related("revision__integration").get(integration__slug="payment-status-live")
    reviews.note_visit(review, by=people["ann"])
    thread = threads.open_thread(
        review.revision, path="sla.latency_p99_ms", text="Is this enough?", proposal=437, by=people["paul"]
    )
    threads.reply(thread, text="What does the vendor promise?\nWe measured more.", by=people["cora"])
    settled = threads.open_thread(review.revision, path="", text="Who is on call?", by=people["cora"])
    threads.resolve(settled, by=people["cora"])
    minimums = {"author": 1, "platform": 2, "approver": 1}
    rule = approvals.save_rule(
        name="Monitoring alone", weight=10, minimums=minimums, within=["monitoring"], by=people["ivy"]
    )
    now = timezone.now()
    delegations.delegate(
        to=people["dario"], starts_at=now, ends_at=now + timedelta(days=5), reason="On leave", by=people["ivy"]
    )
    webhook, _ = webhooks.save(
        name="Chat", url="https://hooks.example.com/x", kinds=["review.signed"], by=people["ivy"]
    )
    delivery = Delivery.objects.create(
        webhook=webhook, event_id="e1", kind="review.signed", body='{"id": "e1"}', created_at=now, next_attempt_at=now,
        state="given_up", attempts=1,
    )  # fmt: skip
    DeliveryAttempt.objects.create(delivery=delivery, at=now, status=503, duration_ms=31, error="It answered 503.")
    approved = Revision.objects.get(integration__slug="orders-to-payments", state="approved")
    production = Environment.objects.get(slug="production")
    Alert.objects.create(
        integration=approved.integration, environment=production, fingerprint="a1", name="IntegrationErrorRate",
        severity="high", summary="Too many errors", started_at=now, seen_at=now,
    )  # fmt: skip
    check = synthetic_checks.start(
        approved.integration, production, "payments-api", path="/payments/pay_1", by=people["ivy"]
    )
    SyntheticCheck.objects.filter(pk=check.pk).update(
        outcome="failed", detail="Responded 503.", duration_ms=12, checked_at=now
    )
    SyntheticCheckOutage.objects.create(synthetic_check=check, started_at=now, detail="Responded 503.")
    return {"hash": approved.content_hash, "rule": rule.pk, "webhook": webhook.pk, "delivery": delivery.pk}


@pytest.mark.long("accessibility")
@pytest.mark.parametrize(("username", "pages"), [("ann", PAGES), ("ivy", ADMINISTRATORS_PAGES)])
def test_every_page_is_accessible_and_fits(
    visit: Callable[..., Page],
    list_layout_problems: Callable[..., dict[str, list[str]]],
    busy: dict[str, object],
    username: str,
    pages: dict[str, str],
) -> None:
    page = visit(username)
    problems: dict[str, list[str]] = {}
    for name, address in pages.items():
        problems |= list_layout_problems(page, address.format(**busy), name)
    assert problems == {}
