"""Reads and writes the editor's fields for code."""

from playwright.sync_api import Locator, Page, expect


def read_selected_code(page: Page) -> str:
    """Return the selection of the code editor that has the focus."""
    expect(page.locator(".cm-focused")).to_be_visible()
    return str(page.evaluate("getSelection().toString()"))


def set_code(textarea: Locator, text: str) -> None:
    """Replace the text in the code editor that stands in for a text area."""
    textarea.locator("..").scroll_into_view_if_needed()
    textarea.locator("+ .cm-editor").get_by_role("textbox").press("Control+a")
    textarea.page.keyboard.insert_text(text)
