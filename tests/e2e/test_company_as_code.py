"""From an empty registry to served settings, with a folder of YAML and single sign-on alone."""

import json
import re
from contextlib import ExitStack
from pathlib import Path

import pytest
from integration_registry.__main__ import main
from playwright.sync_api import Page, expect

from registry.models import Person, Team
from tests.e2e.conftest import WatchedContext
from tests.e2e.journey_steps import fetch
from tests.tools import identity_provider

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]
FOLDER = Path(__file__).parents[2] / "docs/examples/company"
REVIEW = "/integrations/orders-to-payments/review/"
GROUPS = {
    "platform": ["role:administrators", "role:lead-architects"],
    "payments-leads": ["lead:payments"],
    "board": ["role:approvers"],
}
PEOPLE = {"ada": "platform", "paul": "payments-leads", "zoe": "board"}


def authenticate(page: Page, username: str) -> None:
    page.locator("[name=login]").fill(username)
    page.locator("[name=password]").fill("any")
    page.keyboard.press("Enter")


def sign_in_at_acme(page: Page, username: str, path: str) -> None:
    page.goto(path)
    page.get_by_role("link", name="Continue with Acme ID").click()
    authenticate(page, username)


def issue_personal_token(page: Page) -> str:
    page.get_by_text("New personal token").click()
    form = page.locator("#personal")
    form.get_by_label("Read only").uncheck()
    form.get_by_label("Name").fill("Set-up")
    form.get_by_role("button").click()
    return page.locator("#secret").inner_text().strip()


def sign(page: Page, username: str, role: str) -> None:
    page.get_by_role("region", name=f"Your signature as {role}").get_by_role("button", name=re.compile("^Sign")).click()
    authenticate(page, username)
    expect(page.locator(".seats .is-signed", has_text=username.title())).to_be_visible()


def test_a_company_reaches_its_settings_from_a_folder_and_single_sign_on(
    browser, live_server, settings, tmp_path, monkeypatch, list_layout_problems
):
    assert not Person.objects.exists() and not Team.objects.exists()
    with identity_provider.run_provider(live_server.url, tmp_path) as provider, ExitStack() as windows:
        provider.configure(settings, GROUPS)
        pages = {}
        for username, group in PEOPLE.items():
            provider.knows(username, preferred_username=username, name=username.title(), groups=[group])
            pages[username] = windows.enter_context(WatchedContext(browser, base_url=live_server.url)).new_page()

        sign_in_at_acme(pages["ada"], "ada", "/account/")
        expect(pages["ada"].get_by_role("heading", name=re.compile("^Tokens"))).to_be_visible()
        monkeypatch.setenv("REGISTRY_TOKEN", issue_personal_token(pages["ada"]))
        monkeypatch.setenv("REGISTRY_URL", live_server.url)
        monkeypatch.setenv("NO_PROXY", "*")
        assert main(["apply", str(FOLDER), "--yes", "-m", "The first version", "--secrets-to", str(tmp_path)]) == 0

        pages["ada"].goto(REVIEW)
        sign(pages["ada"], "ada", "author")
        for username, role in (("paul", "provider team lead"), ("zoe", "approver")):
            sign_in_at_acme(pages[username], username, REVIEW)
            sign(pages[username], username, role)
        assert list_layout_problems(pages["ada"], "/rules/house/few-retries/", "house-rule") == {}

    token = (tmp_path / "service-tokens.order-service.production.pods").read_text()
    status, _, body = fetch(f"{live_server.url}/api/v1/settings/orders-to-payments", token)
    assert (status, json.loads(body)["revision"]) == (200, "1.0")
    assert not any(person.has_usable_password() for person in Person.objects.all())
    pipeline_token_file = str(tmp_path / "machine-tokens.pipeline.main-branch")
    assert main(["diff", str(FOLDER), "--fail-on", "change", "--token-file", pipeline_token_file]) == 0
