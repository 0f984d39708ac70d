"""Uploads a file, and answers its preview."""

from typing import Any

from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client

from tests.console.browsing import form

NEW = "/integrations/new/"
IMPORT_INTO_DRAFT = "/integrations/orders-to-payments/import/"


def upload_file(browser: Client, content: str | bytes, name: str = "file.yaml", url: str = NEW, **typed: str) -> Any:
    """Upload a file, with what is typed in the same form, and return the resulting page."""
    data = content.encode() if isinstance(content, str) else content
    return browser.post(url, {"text": "", "format": "", "file": SimpleUploadedFile(name, data)} | typed, follow=True)


def resubmit(browser: Client, page: Any, **said: Any) -> Any:
    """Submit the form of the preview again, with some values changed."""
    return browser.post(page.request["PATH_INFO"], form(page) | said)


def choose_environment(page: Any, answer: str) -> dict[str, str]:
    return {f"url:{placed.key}": answer for placed in page.context["preview"].urls}
