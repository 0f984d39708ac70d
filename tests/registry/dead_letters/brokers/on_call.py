"""One person who connects a broker and retries its dead letters in the console, and the worker behind it."""

import time
from urllib.parse import urlsplit

import pytest
from bs4 import BeautifulSoup
from django.urls import reverse

from registry.models import DeadLetterSource, Environment, Person, RedriveJob
from registry.set_up import organisation
from tests import background
from tests.console.browsing import form, sign_in, text
from tests.letters import count_imbalance


@pytest.fixture
def founder(db):
    organisation.invite_first_administrator()
    browser = sign_in(Person.objects.get())
    fields = {"name": "Acme", "own_name": "Ada Adams", "environments": "Production", "review_mode": "alone"}
    assert browser.post("/set-up/", fields).status_code == 302
    yield browser
    assert count_imbalance() == 0


def add_broker(browser, url, **fields):
    """Return the page with its queues. A user and a password in the URL are typed into their fields."""
    parts = urlsplit(url)
    if parts.password:
        fields |= {"username": parts.username, "password": parts.password}
        url = url.replace(f"{parts.username}:{parts.password}@", "")
    fields |= {"url": url, "slug": "main", "environment": Environment.objects.get().pk, "is_active": "on"}
    return browser.post(reverse("broker-new"), fields, follow=True)


def submit(browser, page, name, **fields):
    return browser.post(page.wsgi_request.get_full_path(), form(page, name) | fields, follow=True)


def open_dialog(browser, **query):
    return browser.get(reverse("redrive-new", args=[DeadLetterSource.objects.get().pk], query=query))


def retry(browser):
    """Accept what the dialog proposes, and return its text."""
    dialog = open_dialog(browser)
    page = submit(browser, dialog, "retry", act="send")
    assert page.redirect_chain, text(page)
    return text(dialog)


def read_preview(dialog):
    """Return the body that the dialog shows."""
    body = BeautifulSoup(dialog.content, "lxml").select_one("[aria-label='The body that is sent']")
    return body.get_text().encode() if body else b""


def open_retry(browser):
    return browser.get(reverse("redrive", args=[RedriveJob.objects.latest("pk").pk]))


def list_letters(browser, status):
    url = reverse("source", args=[DeadLetterSource.objects.get().pk])
    return browser.get(url, {"state": status}).context["page"].rows


def work():
    background.collect_all()
    RedriveJob.objects.update(next_check_at=None)
    background.drive_redrives()
    time.sleep(0.7)


def work_until(is_done, describe=str):
    deadline = time.monotonic() + 90
    while not is_done():
        assert time.monotonic() < deadline, describe()
        work()


def work_until_shown(browser, words):
    work_until(lambda: words in text(open_retry(browser)), lambda: text(open_retry(browser)))
