"""Reads and writes the editor's fields for code."""

from playwright.sync_api import Locator, Page


def read_selected_code(page: Page) -> str:
    """Return the selection of the code editor that has the focus."""
    return str(page.locator(".CodeMirror-focused").evaluate("element => element.CodeMirror.getSelection()"))


def set_code(textarea: Locator, text: str) -> None:
    """Replace the text in the code editor that stands in for a text area."""
    textarea.locator("..").scroll_into_view_if_needed()
    editor = textarea.locator("xpath=following-sibling::*[contains(@class, 'CodeMirror')]")
    editor.get_by_role("textbox").focus()
    editor.evaluate(
        "({ CodeMirror: editor }, text) => { editor.execCommand('selectAll'); editor.replaceSelection(text); }", text
    )
