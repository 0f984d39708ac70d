"""Taking a pasted secret back, in a browser."""

import pytest
from playwright.sync_api import expect

from registry.models import Integration, Person
from registry.review import threads
from tests.withholding.traces import KEY


@pytest.mark.long("accessibility")
def test_withholding_is_accessible_and_fits(visit, list_layout_problems, list_page_problems, picture):
    integration = Integration.objects.filter(current__state="in_review").earliest("slug")
    assert integration.current
    threads.open_thread(
        integration.current, path="overview.purpose", text="Who?", by=Person.objects.get(username="ivy")
    )
    page, design = visit("ivy"), f"/integrations/{integration.slug}/design/"
    problems = list_layout_problems(page, "/withheld/", "withheld-empty")
    page.goto(design)
    page.get_by_role("link", name="Edit your comment").click()
    page.get_by_label("Comment", exact=True).fill(f"Ask Quillfeather for {KEY}")
    page.get_by_role("button", name="Save").click()
    expect(page.locator(".comment .notice")).to_contain_text("rotate it")

    for text in (integration.name, "Quillfeather"):
        page.goto("/withheld/search/")
        page.get_by_label("Text", exact=True).fill(text)
        page.locator("main").get_by_role("button", name="Search").click()
        expect(page.locator("main table")).to_be_visible()
        assert list_page_problems(page) == []
        picture(page, f"withheld-preview-{text[0]}")
    page.get_by_label("Reason").fill("Name of a customer")
    page.get_by_role("button", name="Withhold").click()
    expect(page.get_by_text("The text is withheld.")).to_be_visible()

    problems |= list_layout_problems(page, page.url, "withheld-one")
    problems |= list_layout_problems(page, "/withheld/", "withheld-list")
    page.goto(design)
    expect(page.locator("main")).not_to_contain_text("Quillfeather")
    picture(page, "withheld-design")
    assert problems == {}
