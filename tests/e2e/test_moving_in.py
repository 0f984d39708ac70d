"""Wiki pages become approved records, in a browser."""

import pytest
from playwright.sync_api import expect

from registry.models import Integration
from registry.set_up import organisation
from tests import sample_data
from tests.background import finish_imports
from tests.console.importing import wiki_pages
from tests.e2e.conftest import give_session

pytestmark = [pytest.mark.browser, pytest.mark.long("browser"), pytest.mark.django_db(transaction=True)]
PAGE_COUNT = 6


def test_pages_are_imported_submitted_and_signed_together(context, live_server, list_layout_problems, picture):
    author = sample_data.create_person("author", "Ada Author", group="administrators")
    sample_data.create_person("approver", "Abe Approver", group="approvers")
    organisation.set_up(name="Co", own_name=author.name, environments=["Live"], review_mode="one_approver", by=author)
    page, other_page, problems = context.new_page(), context.new_page(), {}

    def check(name):
        page.wait_for_load_state()
        problems.update(list_layout_problems(other_page, page.url, f"moving-in-{name}"))

    give_session(context, "author", live_server.url)
    page.goto(f"{live_server.url}/integrations/new/")
    files = [*map(wiki_pages.write_page, range(PAGE_COUNT)), ("scan.pdf", b"%PDF-\xff")]
    page.locator("#file").set_input_files(
        [{"name": name, "mimeType": "text/plain", "buffer": text} for name, text in files]
    )
    page.locator("#begin .button.is-main").click()
    expect(page.get_by_role("heading", name=f"Import {PAGE_COUNT} documents")).to_be_visible()
    check("table")
    page.get_by_role("button", name="Tick them in all documents").click()
    page.get_by_label("page-003.md: Despite these words").uncheck()
    page.locator("[name=protocol-all]").select_option("rest")
    page.get_by_label("Team of new systems").fill("Operations")
    page.get_by_role("button", name="Import the documents").click()
    expect(page.get_by_text("could not be imported")).to_be_visible()
    picture(page, "moving-in-refused")
    empty = {box.get_attribute("name"): box.input_value() for box in page.locator("[list=systems]").all()}
    for name, system in wiki_pages.answer_systems(empty).items():
        page.locator(f"[name={name}]").fill(system)
    page.get_by_role("button", name="Import the documents").click()
    page.get_by_label("Select all on this page").check()
    picture(page, "moving-in-list")
    page.get_by_role("button", name="Submit…").click()
    expect(page.get_by_text("2 drafts are ready")).to_be_visible()
    check("drafts")
    page.locator("[name=criticality-all]").select_option("low")
    page.get_by_role("button", name="Save in the drafts").click()
    expect(page.get_by_text(f"{PAGE_COUNT} drafts are ready")).to_be_visible()
    page.get_by_label("Reason").fill("From the wiki.")
    for box in page.locator("[name^=why-]").all():
        box.fill("As it runs today.")
    page.get_by_label("Confirm with your password").fill("author")
    picture(page, "moving-in-ready")
    page.get_by_role("button", name="Sign and submit").click()
    expect(page.get_by_text(f"submitted {PAGE_COUNT} of {PAGE_COUNT}")).to_be_visible()

    give_session(context, "approver", live_server.url)
    page.reload()
    check("signing")
    page.get_by_label("Sign Interface 000").check()
    page.locator(".set-first summary").nth(1).click()
    expect(page.get_by_text("Slow on Mondays").locator("visible=true")).to_have_count(1)
    expect(page.locator("[name=chosen]:checked")).to_have_count(1)
    picture(page, "moving-in-reading")
    page.get_by_role("link", name="Select all").click()
    page.get_by_label("Confirm with your password").fill("approver")
    page.get_by_role("button", name="Sign the ticked records").click()
    expect(page.get_by_text(f"signed {PAGE_COUNT} of {PAGE_COUNT}")).to_be_visible()
    assert Integration.objects.exclude(in_force=None).count() == PAGE_COUNT
    assert problems == {}


def test_the_progress_of_a_large_import_leads_to_its_drafts(context, live_server, ann, catalog, list_layout_problems):
    give_session(context, "ann", live_server.url)
    page = context.new_page()
    page.goto(f"{live_server.url}/integrations/new/?consumer=order-service&provider=payment-service")
    files = [{"name": f"{n}.md", "mimeType": "text/plain", "buffer": b"# Page %d\n\nText." % n} for n in range(26)]
    page.locator("#file").set_input_files(files)
    page.locator("#begin .button.is-main").click()
    page.get_by_role("button", name="Import the documents").click()
    expect(page.get_by_text("Waiting for the worker")).to_be_visible()
    assert list_layout_problems(context.new_page(), page.url, "moving-in-progress") == {}
    finish_imports()
    expect(page.get_by_text("26 new drafts from 26 files")).to_be_visible()
