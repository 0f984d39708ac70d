"""In a browser: charts, the policy's picture while typing, fields that apply, and the code editor."""

from datetime import timedelta

import pytest
from django.utils import timezone
from playwright.sync_api import expect

from registry.models import Environment, HealthPoint, Integration, TrafficMinute
from tests.e2e.writing import Author
from tests.reporting import report_minutes

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]
OVERVIEW = "/integrations/orders-to-payments/"
RENEWED_WITHIN_MS = 5_000
DRAFT = "/integrations/delivery-slots/design/"


def test_banner_diagram_and_charts_follow_the_current_reading_together(visit, live_server, list_page_problems):
    place = {
        "integration": Integration.objects.get(slug="orders-to-payments"),
        "environment": Environment.objects.get(slug="production"),
    }
    HealthPoint.objects.all().delete()
    TrafficMinute.objects.all().delete()
    for minutes_ago, calls in ((1, 0), (0, 120)):
        at = timezone.now().replace(second=0, microsecond=0) - timedelta(minutes=minutes_ago)
        HealthPoint.objects.create(**place, step_seconds=60, starts_at=at, sampled_at=at, calls=calls, failed=0)
    report_minutes((12, 0, "closed"))
    page = visit("ann")
    page.goto(live_server.url + OVERVIEW)
    expect(page.locator("#figure-calls")).to_contain_text("12")
    expect(page.locator("[data-figure=calls] .trend .line")).to_be_attached()
    report_minutes((100, 60, "closed"))
    expect(page.locator(".outage")).to_be_visible(timeout=60_000)
    assert "60 %" in page.locator("#figure-errors").inner_text()
    assert page.locator("#topology .topo-label.is-failing").text_content() == "60 % failed"
    expect(page.locator("[data-figure=calls] .trend .line")).to_be_attached()
    assert list_page_problems(page) == []
    page.locator("#figure-calls").click()
    expect(page.locator("[data-measures=calls] canvas")).to_be_visible()
    page.locator(".health-charts").press("Home")
    expect(page.locator("[data-measures=calls] [data-value]")).to_have_text("–")
    assert list_page_problems(page) == []
    page.go_back()
    page.locator("#promise-list summary", has_text="Details").click()
    page.get_by_role("link", name="Alert rules").click()
    page.get_by_text("Files for monitoring tools").click()
    assert list_page_problems(page) == []


def wait_for_renewal(page, selector):
    page.locator(selector).evaluate("part => part.dataset.isOld = true")
    expect(page.locator(f"{selector}:not([data-is-old])")).to_be_attached(timeout=30_000)


@pytest.mark.parametrize(("path", "part"), [(OVERVIEW, "#banner"), ("/problems/", "#board")])
def test_an_outage_keeps_its_open_menu_and_the_focus_while_it_is_renewed(
    visit, live_server, list_page_problems, path, part
):
    report_minutes((100, 100, "open"))
    page = visit("ops")
    page.goto(live_server.url + path)
    menu, action = page.locator(".outage summary"), page.get_by_role("link", name="Stop retries")
    menu.press("Enter")
    page.keyboard.press("Tab")
    assert list_page_problems(page) == []
    page.wait_for_timeout(2 * RENEWED_WITHIN_MS)
    expect(action).to_be_focused()
    page.keyboard.press("Escape")
    wait_for_renewal(page, part)
    expect(menu).to_be_focused()


def test_the_fold_of_what_was_signed_stays_open_while_it_is_renewed(visit, live_server):
    page = visit("ann")
    page.goto(f"{live_server.url}/integrations/supplier-price-files/?environment=staging")
    summary = page.locator("#promise-list .fold > summary")
    summary.press("Enter")
    wait_for_renewal(page, "#promise-list")
    expect(page.locator("#promise-list li").first).to_be_visible()
    expect(summary).to_be_focused()


def test_an_old_link_to_a_section_leads_to_the_document(visit, live_server):
    page = visit("ann")
    page.goto(f"{live_server.url}/integrations/orders-to-payments/#contracts")
    expect(page).to_have_url(f"{live_server.url}/integrations/orders-to-payments/design/#contracts")
    page.goto(f"{live_server.url}/integrations/orders-to-payments/#observed")
    expect(page).to_have_url(f"{live_server.url}/integrations/orders-to-payments/?show=observed#observed")


def test_the_editor_follows_the_protocol_and_draws_the_policy_while_typing(visit, live_server):
    page = visit("ann")
    page.goto(live_server.url + DRAFT)
    author = Author(page)
    author.write("contracts.0.policy.timeouts.total_ms", "120 s")
    # An attempt takes 1.2 s.
    expect(page.locator(".policy-picture .attempt").first).to_have_attribute("width", "1.00%")
    file_pattern = page.locator("[data-address='contracts.0.definition.file_pattern']")
    expect(file_pattern).to_have_count(0)
    author.write("contracts.0.protocol", "file")
    author.write("contracts.0.definition.file_pattern", "orders.csv")
    author.write("contracts.0.protocol", "grpc")
    author.finish()
    expect(file_pattern).to_have_text("orders.csv")


def test_the_code_editor_saves_its_text_and_marks_the_line_of_a_finding(visit, live_server, list_page_problems):
    page = visit("ann")
    page.goto(live_server.url + DRAFT)
    Author(page).write("contracts.0.protocol", "grpc")
    Author(page).open("contracts.0.definition.proto")
    editor = page.locator("[name='contracts.0.definition.proto'] + .cm-editor")
    editor.click()
    page.keyboard.press("Control+A")
    page.keyboard.insert_text('syntax = "proto3";\nmessage A { Missing b = 1; }')
    expect(editor.locator(".cm-line.has-error")).to_contain_text("Missing")
    page.keyboard.press("Tab")
    expect(page.locator(".cm-focused")).to_have_count(0)
    Author(page).wait()
    assert list_page_problems(page) == []
    page.reload()
    expect(page.locator("#contract-1-proto")).to_contain_text("Missing b = 1")
