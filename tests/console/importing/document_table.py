"""Uploads several documents, and sends their table."""

from bs4 import BeautifulSoup
from django.core.files.uploadedfile import SimpleUploadedFile

from tests.console.browsing import form

NEW = "/integrations/new/"


def upload(browser, *files, **typed):
    return browser.post(NEW, {"file": [SimpleUploadedFile(*file) for file in files], **typed}, follow=True)


def press(browser, page, button="create", **typed):
    fields = form(page, "documents")
    sides = {"consumer": "Order Service", "provider": "Payment Service"}
    fields |= {name: sides[name[:8]] for name, value in fields.items() if name[:8] in sides and not value}
    fields = {name: value for name, value in (fields | typed).items() if value is not None}
    action = BeautifulSoup(page.content, "lxml").select("#documents")[0]["action"]
    return browser.post(action, fields | {button: "1"}, follow=True)
