"""From an empty registry to a shop's 21 edges in review, in a real browser with a real Prometheus."""

from datetime import timedelta

import pytest
from playwright.sync_api import expect

from registry.models import Integration, System
from registry.set_up import organisation
from tests import shapes, telemetry

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]


def test_a_landscape_is_adopted_with_few_inputs(live_server, context, tmp_path, list_layout_problems, monkeypatch):
    monkeypatch.setattr("registry.models.monitoring.telemetry.STALE_AFTER", timedelta(days=1))
    link, page, inputs = organisation.invite_first_administrator(), context.new_page(), []

    def use(role, name, text=None):
        inputs.append(name)
        control = page.get_by_label(name).first if role == "field" else page.get_by_role(role, name=name).first
        if text is None:
            control.click()
        elif role == "combobox":
            control.select_option(text)
        else:
            control.fill(text)

    page.goto(live_server.url + link[link.index("/sign-in/") :])
    for field in page.locator("input[type=password]").all():
        inputs.append("password")
        field.fill("a long phrase")
    inputs.append("Enter")
    page.keyboard.press("Enter")
    for name, text in (("name", "Acme"), ("own_name", "Ada Adams")):
        inputs.append(name)
        page.locator(f"[name={name}]").fill(text)
    use("radio", "Author and one approver")
    inputs.append("Enter")
    with page.expect_navigation():
        page.keyboard.press("Enter")
    with telemetry.run_prometheus(tmp_path, past=shapes.list_shop()) as url:
        use("link", "Inbox")
        use("link", "Connect telemetry")
        use("link", "Connect Production")
        use("field", "URL", url)
        use("button", "Save")
        expect(page.get_by_text("Saved.")).to_be_visible()
        telemetry.run_worker(shapes.NOW)
    use("link", "Problems")
    use("link", "Differences from designs")
    use("link", "Without a design")
    expect(page.locator("[name=selected]")).to_have_count(23)
    check_url = page.get_by_role("link", name="Details order to mail").get_attribute("href")
    other_page = context.new_page()
    assert list_layout_problems(other_page, page.url, "adopting") == {}
    assert list_layout_problems(other_page, live_server.url + check_url, "observed-calls") == {}
    use("checkbox", "Select all")
    use("field", "Team of the consumers", "Shop")
    use("field", "Alerts go to", "#shop")
    use("combobox", "Criticality", "low")
    use("combobox", "Protocol", "grpc")
    page.set_default_timeout(120_000)
    use("button", "Make drafts and submit them")
    expect(page.get_by_text("21 of 21 in review")).to_be_visible()
    page.locator(".set-first summary").first.click()
    expect(page.locator(".set-document").first).to_contain_text("#shop")
    assert len(inputs) <= 30, inputs
    assert list(Integration.objects.values_list("current__state", flat=True)) == ["in_review"] * 21
    assert list_layout_problems(other_page, page.url, "signing-adopted") == {}
    use("link", "Select all")
    use("field", "Confirm with your password", "a long phrase")
    use("button", "Sign the ticked records")
    expect(page.get_by_text("signed 21 of 21")).to_be_visible()
    assert System.objects.count() == 16 and not System.objects.filter(slug__regex=r"\d|webshop")
