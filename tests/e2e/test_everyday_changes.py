"""How many screens and inputs the everyday changes take, from an integration's page."""

from collections.abc import Callable

import pytest
from django.test import Client
from django.utils import timezone
from playwright.sync_api import Page, expect

from registry.demo import files
from registry.models import Environment, Override, Person, Release, Review, System
from registry.monitoring import sampling
from registry.releases import instances
from registry.releases.instances import Breaker, IntegrationReport

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
OVERVIEW = "/integrations/orders-to-payments/"


class Effort:
    """Counts the screens on which something is done after the first one, and the controls that get input."""

    def __init__(self, page: Page) -> None:
        self.screens: set[str] = set()
        self.inputs: set[str] = set()
        page.expose_function("countScreen", lambda address: self.screens.add(address))
        page.expose_function("countInput", lambda name: self.inputs.add(name))
        page.add_init_script(
            "addEventListener('pointerdown', () => countScreen(location.pathname), true);"
            "addEventListener('input', (event) => countInput(event.target.name), true);"
        )
        page.goto(OVERVIEW)

    def count(self) -> tuple[int, int]:
        return len(self.screens - {OVERVIEW}), len(self.inputs)


def test_a_timeout_is_changed_and_the_demo_s_reviewers_sign(visit: Callable[..., Page]) -> None:
    page = visit("ann")
    effort = Effort(page)
    page.get_by_role("link", name="Live settings").first.click()
    page.get_by_role("link", name="Propose a change").click()
    page.get_by_label("Read timeout", exact=True).fill("1800")
    expect(page.locator("#impact")).to_contain_text("1.8 s")
    page.get_by_label("Why").fill("The bank answers faster now")
    page.get_by_label("Confirm with your password").fill(files.load_password())
    page.get_by_role("button", name="Sign and submit").click()
    expect(page.get_by_text("is signed and in review")).to_be_visible()
    assert effort.count() == (2, 3)
    review = Review.objects.get(integration__slug="orders-to-payments", state="open")
    assert review.record.contracts[0].policy.timeouts.read_ms == 1_800
    for username in ("cora", "paul", "ivy", "zoe"):
        signer = visit(username)
        signer.goto(page.url)
        signer.get_by_label("Confirm with your password").fill(files.load_password())
        signer.keyboard.press("Enter")
        expect(signer.get_by_text("Signed").first).to_be_visible()
        signer.wait_for_url("**signed=*")
    review.refresh_from_db()
    assert review.state == "approved"


def test_retries_are_stopped_in_production(visit: Callable[..., Page]) -> None:
    page = visit("ops")
    effort = Effort(page)
    page.get_by_role("link", name="Live settings").first.click()
    page.get_by_text("Override", exact=True).click()
    expect(page.get_by_role("link", name="Open the breaker")).to_be_in_viewport()
    page.get_by_role("link", name="Stop retries").click()
    page.locator("[name=reason]").fill("The bank is down")
    page.get_by_role("button", name="Stop retries").click()
    expect(page.get_by_text("Retries are stopped in Production until")).to_be_visible()
    expect(page.get_by_role("button", name="End override")).to_be_in_viewport()
    assert effort.count() == (2, 1)
    override = Override.objects.running().get(integration__slug="orders-to-payments", environment__slug="production")
    assert override.patch["contracts"]["payments-api"] == {"retry": {"max_retries": 0}}


def test_fewer_retries_are_drawn_while_typing(visit: Callable[..., Page]) -> None:
    page = visit("ann")
    page.goto(f"{OVERVIEW}live/change/?environment=production")
    page.get_by_label("Max retries").fill("1")
    expect(page.locator(".policy-picture")).to_contain_text("With the change. Worst case: 2 attempts")
    page.get_by_label("Why").fill("Fewer retries relieve the bank")
    page.get_by_label("Confirm with your password").fill(files.load_password())
    page.get_by_role("button", name="Sign and submit").click()
    expect(page.get_by_text("is signed and in review")).to_be_visible()


def test_the_banner_of_an_outage_stops_retries(visit: Callable[..., Page]) -> None:
    page = visit("ops")
    now = timezone.now()
    instances.report(
        system=System.objects.get(slug="order-service"),
        environment=Environment.objects.get(slug="production"),
        instance="one",
        sdk="python 0.1",
        started_at=now,
        integrations={"orders-to-payments": IntegrationReport(breakers={"payments-api": Breaker("open", now)})},
        now=now,
    )
    sampling.sample()
    effort = Effort(page)
    page.locator(".outage summary").click()
    page.locator(".outage").get_by_role("link", name="Stop retries").click()
    page.keyboard.type("The bank is down")
    page.get_by_role("button", name="Stop retries").click()
    expect(page.get_by_text("Retries are stopped in Production until")).to_be_visible()
    assert effort.count() == (1, 1)


def test_the_quick_overrides_work_for_every_live_contract_of_the_demo(demo: None, client: Client) -> None:
    client.force_login(Person.objects.get(username="ops"))
    releases = Release.objects.in_force().filter(environment__slug="production", integration__state="active")
    slugs = [release.integration.slug for release in releases if release.revision.record.contracts]
    assert len(slugs) > 3
    for slug in slugs:
        answer = client.post(f"/integrations/{slug}/live/wait-longer/", {"reason": "Slow", "seconds": 120})
        assert answer.status_code == 302 or "Calls already wait that long" in answer.text, slug
        for action in ("close-breaker", "open-breaker", "stop-retries"):
            assert client.post(f"/integrations/{slug}/live/{action}/", {"reason": "Down"}).status_code == 302, slug
