"""One whole record is written in the document, and five people take it through two rounds and a second version."""

import re
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from registry.demo import files
from registry.models import Integration, Notice
from tests.e2e import whole_record
from tests.e2e.conftest import NARROW
from tests.e2e.writing import Author

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
ADDRESS = f"/integrations/{whole_record.SLUG}"
RETRIES = "contracts.0.policy.retry.max_retries"
LAPTOP = {"width": 1366, "height": 800}


def load_integration():
    return Integration.objects.get(slug=whole_record.SLUG)


def submit(author, note="", picture=None):
    author.page.get_by_role("link", name="Submit…").click()
    dialog = author.page.get_by_role("dialog")
    expect(dialog.get_by_label("Confirm with your password")).to_be_visible()
    for reason in dialog.locator("[name^='why:']").all():
        reason.fill("Agreed with both teams.")
        author.input_count += 1
    if note:
        dialog.get_by_label("What changed, and why").fill(note)
        author.input_count += 1
    dialog.get_by_label("Confirm with your password").fill(files.load_password())
    author.input_count += 1
    if picture:
        picture(author.page, "submit-dialog")
    dialog.get_by_role("button", name="Sign and submit for review").click()
    author.page.wait_for_url(re.compile(r"/review/(\?|$)"))


def sign(page):
    page.goto(f"{ADDRESS}/review/")
    page.get_by_role("link", name="Sign…").click()
    page.keyboard.insert_text(files.load_password())
    page.keyboard.press("Enter")
    page.wait_for_url(re.compile("signed"))


def write_first_version(author, picture):
    page = author.page
    screens, refusals = [], []
    page.on("load", lambda: screens.append(urlsplit(page.url).path))
    page.on("response", lambda response: refusals.append(response.url) if response.status in (400, 409, 422) else None)
    whole_record.start(author, "Checkout", "Payments")
    picture(page, "new-record")
    whole_record.write(author)
    picture(page, "whole-record")
    assert screens == ["/integrations/new/", f"{ADDRESS}/design/"]
    submit(author, picture=picture)
    assert refusals == []
    assert author.input_count <= 118
    print(f"{author.input_count} inputs")

    record = load_integration().current.record
    assert [contract.name for contract in record.contracts] == ["refunds-api", "refund-status"]
    assert record.contracts[0].operations[0].request_example == whole_record.REQUEST
    assert [(row.topic, row.guarantee) for row in record.ordering] == [
        ("refunds.completed", "strict"),
        ("refunds.failed", "none"),
    ]
    assert record.events[0].consumed_by == ("returns-portal", "notification-service")
    assert [step.service for step in record.saga.steps][1:] == ["refund-service", "returns-portal"]


def suggest_fewer_retries(page, picture):
    page.goto(f"{ADDRESS}/review/")
    page.locator(f'[data-address="{RETRIES}"]').click()
    page.get_by_role("textbox", name="Comment", exact=True).fill("Four attempts are **too many** at the peak.")
    page.get_by_label("Suggested value").fill("2")
    picture(page, "first-review")
    page.get_by_role("button", name="Send", exact=True).click()
    expect(page.locator("#discussion")).to_contain_text("1 open point")
    page.get_by_role("link", name="Request changes").click()
    page.keyboard.insert_text("Fewer retries, please.")
    page.get_by_role("button", name="Request changes").click()
    expect(page.locator(".flashes")).to_contain_text("Returned")


def expect_address_on_first_screen(page, username, address):
    page.set_viewport_size(NARROW)
    page.goto("/")
    links = [link.get_attribute("href") for link in page.locator(f"main a[href^='{ADDRESS}/review/']").all()]
    assert links
    mailed = Notice.objects.filter(person__username=username, url__contains=f"{ADDRESS}/review/", kind="review.opened")
    for link in (f"{ADDRESS}/review/", f"{ADDRESS}/review/?since=seen", links[0], mailed.latest("pk").url):
        page.goto(link)
        expect(page.locator(".review-summary ins", has_text=address).first).to_be_in_viewport(ratio=1)


def test_a_whole_record_is_written_reviewed_twice_and_changed(visit, picture):
    pages = {name: visit(name) for name in ("ann", "cora", "paul", "ivy", "zoe")}
    for page in pages.values():
        page.set_viewport_size(LAPTOP)
    author = Author(pages.pop("ann"))
    write_first_version(author, picture)
    suggest_fewer_retries(pages["paul"], picture)

    author.page.goto(f"{ADDRESS}/design/")
    author.press("Apply")
    expect(author.page.locator(f'[data-address="{RETRIES}"]')).to_have_text("2")
    author.write("contracts.0.base_urls.0.url", "https://127.0.0.1:9161/v1")
    submit(author, "Two retries, as Paul suggested.")
    pages["paul"].goto(f"{ADDRESS}/review/")
    expect(pages["paul"].locator("#changes")).to_contain_text("2 changes since you returned it")
    expect(pages["paul"].locator("#discussion")).to_contain_text("Applied")
    expect(pages["paul"].locator("[data-other-effects]")).to_contain_text("13.4 s → 9.6 s")
    picture(pages["paul"], "second-round")
    for name in ("paul", "cora"):
        expect_address_on_first_screen(pages[name], name, ":9161")
    picture(pages["paul"], "second-round-on-a-phone")
    for page in pages.values():
        sign(page)
    assert load_integration().in_force.version == "1.0"

    author.page.goto(f"{ADDRESS}/design/")
    author.write("contracts.0.base_urls.0.url", "https://127.0.0.1:9171/v1")
    author.finish()
    expect(author.page.locator("#draft-bar")).to_contain_text("Your edits go into draft 1.1")
    expect(author.page.locator(".live-value")).to_contain_text(":9161")
    submit(author, "The provider moves.")
    expect_address_on_first_screen(pages["cora"], "cora", ":9171")
    for page in pages.values():
        sign(page)
    assert load_integration().in_force.record.contracts[0].base_urls[0].url == "https://127.0.0.1:9171/v1"
