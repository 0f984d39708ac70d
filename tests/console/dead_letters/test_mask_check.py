"""Saving a mask that hides nothing gives a warning. The message's own page is the judge of what a mask hides."""

import gzip
import json
from typing import Any

import pytest
from django.urls import reverse

from registry.dead_letters.content import mask_check
from registry.models import Payload
from tests import letters
from tests.console.browsing import form, sign_in, text

SECRET = "ann@example.com"
CUSTOMER = json.dumps({"customer": {"email": SECRET}})
MESSAGES: dict[str, dict[str, Any]] = {
    "JSON": {"body": CUSTOMER.encode()},
    "a list": {"body": json.dumps({"customer": [{"Email": SECRET}]}).encode()},
    "JSON in a string": {"body": json.dumps({"data": CUSTOMER}).encode()},
    "XML": {"body": f"<order><customer><email>{SECRET}</email></customer></order>".encode()},
    "gzip": {"body": gzip.compress(CUSTOMER.encode())},
    "a header": {"headers": (("Email", SECRET),)},
    "JSON in a header": {"headers": (("x-context", CUSTOMER),)},
}
NAMES = ("email", "customer.email", "$.Customer[*].email", "customer", "emial", "customer.mail", "buyer.email")
WARNING = "Not found in the latest messages"


@pytest.fixture
def design_document():
    return letters.build_document()


@pytest.fixture
def source(approved, catalog, cora):
    return letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=cora)


def save_masks(browser, source, *names):
    url = reverse("source-settings", args=[source.pk])
    page = text(
        browser.post(
            url, form(browser.get(url), "settings") | {"is_active": "on", "masked": "\n".join(names)}, follow=True
        )
    )
    assert "are saved" in page
    return page


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("kind", MESSAGES)
def test_a_mask_gets_a_warning_if_its_value_stays_visible(source, cora, kind):
    browser, letter = sign_in(cora), letters.create_letter(source, **MESSAGES[kind])
    has_warning, is_visible = {}, {}
    for name in NAMES:
        has_warning[name] = WARNING in save_masks(browser, source, name)
        is_visible[name] = SECRET in text(browser.get(reverse("letter", args=[letter.pk])))
    if kind in ("JSON in a string", "JSON in a header"):
        # In a text, the last part of a name is enough to hide a value. The name is still wrong.
        assert has_warning.pop("buyer.email") and not is_visible.pop("buyer.email")
    assert has_warning == is_visible
    assert set(is_visible.values()) == {True, False}


def test_each_save_names_the_masks_that_were_not_found(source, cora):
    browser = sign_in(cora)
    letters.create_letter(source, **MESSAGES["JSON"])
    for _ in range(2):
        assert f"{WARNING}: “phone” and “<b>”." in save_masks(browser, source, "phone", "email", "<b>")


@pytest.mark.parametrize("line", ["email, phone", "phone;email", " email,phone, "])
def test_names_on_one_line_are_separate_masks(source, cora, line):
    browser, letter = sign_in(cora), letters.create_letter(source, **MESSAGES["JSON"])
    assert f"{WARNING}: “phone”." in save_masks(browser, source, line)
    page = text(browser.get(reverse("letter", args=[letter.pk])))
    assert "customer" in page and SECRET not in page


def test_a_stored_name_with_a_comma_stays_whole(source, cora):
    source.masked = ["name, first"]
    source.save()
    browser = sign_in(cora)
    stored_text = form(browser.get(reverse("source-settings", args=[source.pk])), "settings")["masked"]
    save_masks(browser, source, stored_text, "email, phone")
    source.refresh_from_db()
    assert sorted(source.masked) == ["email", "name, first", "phone"]


def test_only_the_latest_message_is_loaded_if_it_has_every_mask(source, monkeypatch):
    letters.create_letter(source, body=b"{}")
    latest = letters.create_letter(source, **MESSAGES["JSON"])
    source.masked = ["email"]
    loaded_keys, load = [], Payload.from_db

    def note_and_load(_model, *arguments, **options):
        payload = load(*arguments, **options)
        loaded_keys.append(payload.pk)
        return payload

    monkeypatch.setattr(Payload, "from_db", classmethod(note_and_load))
    assert mask_check.check_latest(source) == []
    assert loaded_keys == [latest.pk]


def test_masks_without_messages_are_called_unchecked(source, cora):
    assert "wasn't checked, because there is no message to read" in save_masks(sign_in(cora), source, "email")


def test_an_administrator_learns_nothing_about_the_fields_of_messages(source, ada):
    letters.create_letter(source, **MESSAGES["JSON"])
    page = save_masks(sign_in(ada), source, "email", "emial")
    assert "wasn't checked, because you can't read the messages" in page
    assert WARNING not in page


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("page_name", ["source", "source-settings"])
def test_a_mask_from_before_the_first_message_is_checked_later(source, cora, ada, page_name):
    browser, url = sign_in(cora), reverse(page_name, args=[source.pk])
    save_masks(browser, source, "customer.emial", "phone")
    assert WARNING not in text(browser.get(url))
    letters.create_letter(source, body=b'{"phone": "12345"}')
    letters.create_letter(source, **MESSAGES["JSON"])
    assert f"{WARNING}: “customer.emial”." in text(browser.get(url))
    assert WARNING not in text(sign_in(ada).get(url))
