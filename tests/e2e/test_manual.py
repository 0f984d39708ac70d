"""The manual is accessible in every layout, and works without JavaScript."""

import pytest
from playwright.sync_api import expect

pytestmark = pytest.mark.browser


@pytest.mark.long("accessibility")
@pytest.mark.parametrize(
    ("name", "path", "status"),
    [
        ("contents", "/manual/", 200),
        ("pictures", "/manual/start/first-integration/", 200),
        ("tables", "/manual/operate/troubleshooting/", 200),
        ("code", "/manual/operate/back-up/", 200),
        ("search", "/manual/search/?words=rotate+token", 200),
        ("missing", "/manual/nothing/", 404),
    ],
)
def test_pages_are_accessible(context, live_server, list_layout_problems, name, path, status):
    assert list_layout_problems(context.new_page(), live_server.url + path, f"manual-{name}", status=status) == {}


@pytest.mark.long("browser")
def test_help_and_search_work_without_javascript(visit, picture):
    page = visit("ann", java_script_enabled=False)
    page.set_viewport_size({"width": 320, "height": 700})
    page.goto("/teams/")
    page.get_by_role("link", name="Help", exact=True).click()
    expect(page.get_by_role("heading", level=1)).to_have_text("People, roles and teams")
    picture(page, "manual-signed-in")
    page.get_by_label("Words in the manual").fill("rotate token")
    page.keyboard.press("Enter")
    page.get_by_role("link", name="Tokens: Rotate a token").click()
    expect(page.get_by_role("heading", name="Rotate a token")).to_be_in_viewport()
