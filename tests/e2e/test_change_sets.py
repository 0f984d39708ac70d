"""The screens, inputs, mails and confirmations of a provider's move, a new region and the next consumer.

An input is a field that is filled, or a box, link or button that is pressed. `RECORDS=150` tries the whole company.
"""

import os
import re
from collections import Counter
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from registry.catalog import entries
from registry.models import OutboxMessage, Release, Review
from tests.change_sets import company, steps
from tests.e2e.conftest import give_session
from tests.e2e.writing import Author

pytestmark = [pytest.mark.browser, pytest.mark.long("browser"), pytest.mark.django_db(transaction=True)]
RECORDS = int(os.environ.get("RECORDS", "14"))


class User:
    def __init__(self, context, origin):
        self.context, self.origin = context, origin
        self.page = context.new_page()
        self.page.set_default_timeout(60_000)
        self.screens: list[str] = []
        self.page.on("domcontentloaded", lambda page: self.screens.append(page.url))

    def begin(self, username, path):
        self.page.goto("about:blank")
        give_session(self.context, username, self.origin)
        self.screens.clear()
        self.input_count = 0
        self.page.goto(self.origin + path)

    def fill(self, label, text):
        self.input_count += 1
        self.page.get_by_label(re.compile(rf"^\s*{label}(\s+optional)?\s*$")).fill(text)

    def press(self, name, role="button"):
        self.input_count += 1
        self.page.get_by_role(role, name=name).first.click()

    def wait_for(self, text):
        expect(self.page.get_by_text(re.compile(f"{text}|The work goes on")).first).to_be_visible(timeout=60_000)
        steps.work()
        expect(self.page.get_by_text(re.compile(text)).first).to_be_visible(timeout=60_000)
        self.page.wait_for_load_state()

    def submit(self, count):
        self.fill("Reason", "A new data centre.")
        self.fill("Confirm with your password", "arch")
        self.press("Sign and submit")
        self.wait_for(f"submitted {count} of {count}")


def let_everybody_sign(user):
    mails = [mail for mail in steps.deliver_mails() if "To sign" in mail.subject + mail.body]
    assert set(Counter(mail.to[0] for mail in mails).values()) == {1}
    for mail in mails:
        assert mail.body.count("asks you to sign") == 1
        username = mail.to[0].partition("@")[0]
        if username not in ("plat2", "plat3", "appr2"):
            user.begin(username, urlsplit(mail.body.split()[-1]).path)
            if user.page.get_by_role("link", name="tick all").count():
                user.press("tick all", "link")
                user.page.wait_for_url("**ticks=all")
            user.fill("Confirm with your password", username)
            user.press("Sign the ticked records")
            user.wait_for("You have signed")
    assert not Review.objects.open().exists()
    assert set(Counter(mail.to[0] for mail in steps.deliver_mails()).values()) == {1}
    print(f"{len(mails)} requests by mail")


@pytest.fixture
def user(context, live_server, empty_cache):
    return User(context, live_server.url)


def test_a_move_a_region_and_a_consumer(user):
    people = company.create(RECORDS)
    OutboxMessage.objects.all().delete()
    user.begin("arch", "/integrations/s01-s00/design/")
    Author(user.page).write("contracts.0.base_urls.1.url", steps.NEW_URL)
    user.input_count += 2
    user.press("Apply to other records…")
    user.submit(company.CONSUMERS)
    assert (len(user.screens), user.input_count) == (3, 6)
    let_everybody_sign(user)
    served = Release.objects.filter(environment__slug="production").in_force()
    assert sum(steps.NEW_URL.encode() in bytes(release.body) for release in served) == company.CONSUMERS

    entries.save_environment(slug="asia", name="Asia", position=2, is_production=True, by=people["admin"])
    user.begin("arch", "/environments/asia/")
    user.press("Add missing URLs…", "link")
    user.page.locator("#add-urls button").click()
    user.wait_for("0 records are ready")
    user.fill("New values", "https://{provider}.asia.example.com/v1")
    user.press("Fill in and check")
    user.wait_for(f"{RECORDS} records are ready")
    user.submit(RECORDS)
    let_everybody_sign(user)
    assert sum(b".asia.example" in bytes(release.body) for release in Release.objects.all()) == RECORDS

    user.begin("arch", "/integrations/new/")
    user.fill("Consumer", "System 13")
    user.fill("Provider", "System 00")
    user.press("POST /payments", "checkbox")
    user.fill("Purpose", "Take the money.")
    user.page.locator("summary", has_text="More").click()
    user.page.get_by_label("Criticality").select_option("low")
    user.input_count += 2
    user.press("Create draft")
    user.page.wait_for_load_state()
    Author(user.page).insert_usual("contracts.0.errors")
    user.input_count += 1
    user.press("Submit…", "link")
    questions = user.page.locator("#submit #justification").all() or user.page.locator("#submit [name^=why]").all()
    for question in [*questions, user.page.locator("#change_note")]:
        if not question.input_value():
            question.fill("Agreed with the provider.")
            user.input_count += 1
    user.fill("Confirm with your password", "arch")
    user.press("Sign and submit for review")
    user.page.wait_for_url("**/review/**")
    assert Review.objects.open().get().record.contracts[0].find_endpoint("production") == steps.NEW_URL
    print(f"The next consumer took {user.input_count} inputs")
    assert user.input_count <= 12


def test_the_pages_fit_and_pass_the_accessibility_check(
    user, catalog, ann, cora, paul, ivy, zoe, sign, list_layout_problems
):
    problems = {}

    def check(username, path, name):
        user.begin(username, "/")
        problems.update(list_layout_problems(user.page, user.origin + path, f"change-sets-{name}"))

    for slug in ("orders", "refunds", "vouchers", "invoices"):
        steps.add_approved(slug, ann, sign)
    check("ann", "/change-sets/", "empty")
    check("ann", "/change-sets/new/", "new")
    path = f"/change-sets/{steps.start(ann).pk}/"
    steps.send_preview(ann, "check/", column=f"{steps.NEW_URL}\n{steps.NEW_URL}\nhttp://pay.example.net\nnonsense")
    check("ann", path, "preview")
    steps.send_preview(ann)
    check("zoe", path, "sign")
    check("ann", f"{path}withdraw/", "withdraw")
    steps.sign_all(cora, paul, ivy, zoe)
    check("zoe", path, "approved")
    check("zoe", f"{path}roll-back/?environment=production", "roll-back")
    check("ann", "/systems/payment-service/", "provider")
    check("ann", "/integrations/new/?provider=payment-service", "consumer")
    assert problems == {}
