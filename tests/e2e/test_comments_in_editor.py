"""The author answers a comment while editing, with and without JavaScript."""

import pytest
from playwright.sync_api import expect

from registry.models import Comment, Person, Revision
from registry.review import threads

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
EDITOR = "/integrations/delivery-slots/design/"


@pytest.mark.parametrize("has_script", [True, False])
def test_neither_an_edit_nor_a_reply_is_lost(visit, picture, list_page_problems, has_script):
    draft = Revision.objects.get(integration__slug="delivery-slots")
    reviewer = Person.objects.get(username="ivy")
    purpose, whole = (
        threads.open_thread(draft, path=path, text="Too vague.", by=reviewer) for path in ("overview.purpose", "")
    )
    page = visit("ann", java_script_enabled=has_script)
    page.goto(f"{EDITOR}?edit=overview.purpose")
    page.locator("[name='overview.purpose']").fill("Offer slots at the checkout.")
    thread, other_reply = page.locator(f"#thread-{purpose.pk}"), page.locator(f"#thread-{whole.pk} textarea")
    if has_script:
        other_reply.fill("Half a thought")
    else:
        expect(other_reply).to_be_hidden()
        page.get_by_role("button", name="Done").click()
    thread.locator("textarea").fill("Is it clear now?")
    thread.get_by_role("button", name="Reply").click()
    expect(thread.locator(".comment").last).to_contain_text("Is it clear now?")
    picture(page, "editor-with-comments")
    if has_script:
        expect(page.locator("#save-state")).to_contain_text("Saved")
    page.reload()
    expect(page.locator(".purpose")).to_have_text("Offer slots at the checkout.")
    expect(thread.locator("textarea")).to_have_value("")
    assert Comment.objects.filter(thread=purpose).count() == 2
    if has_script:
        expect(other_reply).to_have_value("Half a thought")
        assert list_page_problems(page) == []


def test_the_late_answer_to_an_edit_does_not_hide_a_reply(visit):
    draft = Revision.objects.get(integration__slug="delivery-slots")
    threads.open_thread(draft, path="overview.purpose", text="Too vague.", by=Person.objects.get(username="ivy"))
    page = visit("ann")
    page.goto(f"{EDITOR}?edit=overview.purpose")
    page.evaluate(
        """async () => {
          const { connection } = await import("/static/js/document/connection.js");
          const request = connection.request.bind(connection);
          connection.request = async (url, body) => {
            const reply = await request(url, body);
            if (body?.edits?.length && !window.release) {
              document.body.dataset.held = "";
              await new Promise((resolve) => { window.release = resolve; });
            }
            return reply;
          };
        }"""
    )
    page.locator("[name='overview.purpose']").fill("Offer slots at the checkout.")
    thread = page.locator(".thread", has_text="Too vague.")
    thread.locator("textarea").fill("Is it clear now?")
    page.wait_for_selector("body[data-held]")
    thread.get_by_role("button", name="Reply").click()
    expect(thread.locator(".comment")).to_have_count(2)
    page.evaluate(
        "import('/static/js/document/syncing.js').then(({ syncing }) => { release(); return syncing.running; })"
    )
    assert thread.locator(".comment").count() == 2
