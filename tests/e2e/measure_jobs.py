"""Walks the five main jobs from the inbox by keyboard, by mouse and on a phone, and prints what each takes. axe checks
every page on the way. Not part of the suite: `make test ARGS="-n0 -s tests/e2e/measure_jobs.py"`.
"""

import re

import pytest

from registry.demo import files
from registry.models import Integration
from tests.e2e.conftest import NARROW
from tests.e2e.hands import Hands

pytestmark = pytest.mark.browser


def find_link(hands, name):
    return hands.page.get_by_role("link", name=re.compile(name)).first


def find_button(hands, name):
    return hands.page.get_by_role("button", name=re.compile(name)).first


def write(hands):
    """Create a draft from a template, and state its purpose."""
    page = hands.page
    hands.use(find_link(hands, "New integration"))
    hands.write(page.get_by_label("Name", exact=True), "Orders to gift cards")
    hands.use(find_button(hands, "Create draft"), keys=("Enter",))
    hands.write(page.locator("[name='overview.purpose']"), "Pay with a gift card.")
    hands.use(find_button(hands, "Save and next"), palette="ne")
    page.wait_for_url(lambda url: "/overview/" not in url)
    hands.see(page.locator("#sheet"))
    assert "gift card" in Integration.objects.get(slug="orders-to-gift-cards").purpose


def review(hands):
    """Comment on a change, and mark its section as viewed."""
    page = hands.page
    hands.use(page.locator(".row-link").first, keys=("j", "Enter"))
    hands.use(page.locator("[data-change] .talk").first, keys=("n", "r"))
    hands.write(page.locator("#say textarea"), "Why this value?")
    hands.use(page.locator("#say").get_by_role("button", name="Comment"))
    hands.see(page.locator(".thread", has_text="Why this value?").first)
    hands.use(page.locator(".viewed button").first, keys=("v",))
    hands.see(page.locator(".viewed button[aria-pressed=true]"))


def sign(hands):
    page = hands.page
    hands.use(page.locator(".row-link").first, keys=("j", "Enter"))
    hands.write(page.get_by_label("Confirm with your password"), files.load_password(), keys=("s",))
    hands.use(find_button(hands, "^Sign a"), keys=("Enter",))
    hands.see(page.locator(".seats .is-signed", has_text="Provider team lead"))


def roll_back(hands):
    page = hands.page
    if hands.device == "phone":
        hands.use(page.locator(".bar .menu summary"))
    if hands.device == "keyboard":
        hands.steps += 1
        hands.jump("orders to pay", "Orders to payments")
    else:
        hands.use(find_link(hands, "^Integrations$"))
        hands.use(find_link(hands, "^Orders to payments$"))
    hands.use(page.locator(".tabs").get_by_role("link", name="Live settings"), palette="li")
    hands.use(find_link(hands, "Releases and rolling back"), palette="ro")
    hands.use(find_link(hands, "Roll back.* in Production"), palette="ro")
    hands.write(page.get_by_label("Reason"), "Payments is overloaded")
    hands.use(find_button(hands, "Roll back to"))
    hands.see(page.get_by_text("Production serves 1.0 again, as release"))


def redrive(hands):
    page = hands.page
    hands.use(page.locator(".row-link").first, keys=("j", "Enter"))
    hands.use(find_link(hands, "UnknownTenantException"))
    hands.use(page.locator(".yours").get_by_role("link", name="redrive"), palette="red")
    hands.write(page.get_by_label("Reason", exact=True), "The tenant exists now")
    hands.use(find_button(hands, r"Redrive \d"))
    page.wait_for_url(re.compile(r"/redrives/\d"))
    hands.see(page.get_by_role("heading", level=1))


@pytest.mark.parametrize("device", ["keyboard", "mouse", "phone"])
@pytest.mark.parametrize(
    ("job", "user"), [(write, "ann"), (review, "paul"), (sign, "paul"), (roll_back, "zoe"), (redrive, "ops")]
)
def test_job_is_completed_on_each_device(visit, list_page_problems, picture, job, user, device):
    page = visit(user, has_touch=device == "phone")
    page.goto("/")
    if device == "phone":
        page.set_viewport_size(NARROW)

    def check(current_page):
        picture(current_page, f"job-{job.__name__}-{device}-{len(hands.checked)}")
        return list_page_problems(current_page)

    hands = Hands(page, device, check)
    hands.see(page.get_by_role("heading", name="Inbox"))
    job(hands)
    print("\n|", " | ".join(map(str, [job.__name__.replace("_", " "), device, *hands.list_figures()])), "|")
