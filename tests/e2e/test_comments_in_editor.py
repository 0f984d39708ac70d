"""The author answers a comment while editing, with and without JavaScript."""

import pytest
from playwright.sync_api import expect

from registry.models import Comment, Person, Revision
from registry.services.review import threads

pytestmark = pytest.mark.browser
EDITOR = "/integrations/delivery-slots/edit/overview/"


@pytest.mark.parametrize("has_script", [True, False])
def test_neither_an_edit_nor_a_reply_is_lost(visit, picture, list_page_problems, has_script):
    draft = Revision.objects.get(integration__slug="delivery-slots")
    reviewer = Person.objects.get(username="ivy")
    purpose, whole = (
        threads.open_thread(draft, path=path, text="Too vague.", by=reviewer) for path in ("overview.purpose", "")
    )
    page = visit("ann", java_script_enabled=has_script)
    page.goto(EDITOR)
    page.locator(f"#thread-{whole.pk} textarea").fill("Half a thought")
    page.locator("[name='overview.purpose']").fill("Offer slots at the checkout.")
    page.locator(f"#thread-{purpose.pk} textarea").fill("Is it clear now?")
    page.locator(f"#thread-{purpose.pk}").get_by_role("button", name="Reply").click()
    expect(page.locator(f"#thread-{purpose.pk} .comments")).to_contain_text("Is it clear now?")
    picture(page, "editor-with-comments")
    page.goto(EDITOR)
    expect(page.locator("[name='overview.purpose']")).to_have_value("Offer slots at the checkout.")
    expect(page.locator(f"#thread-{whole.pk} textarea")).to_have_value("Half a thought")
    expect(page.locator(f"#thread-{purpose.pk} textarea")).to_have_value("")
    assert Comment.objects.filter(thread=purpose).count() == 2
    if has_script:
        assert list_page_problems(page) == []
