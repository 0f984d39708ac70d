"""No setting of a source lets someone publish parts of messages that they may not read."""

import json

import pytest
import yaml
from django.urls import reverse

from registry.configuration.dead_letters import SourceSettingsEntry
from registry.dead_letters import sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.models import DeadLetterSource, Environment
from registry.models.dead_letters.sources import CONVENTIONS
from tests import letters
from tests.console.browsing import edit, sign_in, text
from tests.states import shared_fixture

pytestmark = pytest.mark.slow

API = "/api/v1/dead-letter-sources"
JSON = "application/json"
PRIVATE = "QuillfeatherError"  # Only a value that looks like a class can be shown to others.
REFUSAL = "Only people who can read this source's messages"


@shared_fixture
def source(approved, ops):
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind="kafka")
    return letters.create_source(approved, broker, by=ops, masked=["email"])


def collect_message(source):
    source.refresh_from_db()
    body = json.dumps({"customer": PRIVATE, "data": {"customer": PRIVATE}}).encode()
    letters.collect(source, BrokerMessage(str(source.letters.count()), body, (("x-customer", PRIVATE.encode()),)))
    refreshing.refresh_all()


def is_published(source, person):
    browser = sign_in(person)
    urls = (reverse("dead-letters"), reverse("source", args=[source.pk]), f"{API}/{source.pk}", "/trail/")
    return any(PRIVATE in browser.get(url, follow=True).text for url in urls)


@pytest.mark.parametrize("name", ["data.customer", "customer", "x-customer"])
def test_no_setting_publishes_a_value(source, ada, cora, mallory, name):
    collect_message(source)
    browser = sign_in(ada)
    for setting, field in SourceSettingsEntry.model_fields.items():
        if field.default == "":
            browser.patch(f"{API}/{source.pk}", {setting: name}, JSON)
        elif field.default == [] and setting != "masked":
            browser.patch(f"{API}/{source.pk}", {setting: [name]}, JSON)
    collect_message(source)
    assert source.searchable == [name]
    assert not is_published(source, ada)
    assert not is_published(source, mallory)
    sources.change_conventions(source, error_class_header=name, by=cora)
    assert is_published(source, mallory)


@pytest.mark.parametrize("convention", CONVENTIONS)
def test_the_console_the_api_and_files_refuse_alike(source, ada, convention):
    browser, change = sign_in(ada), {convention: "data.customer"}
    stored = browser.get(f"{API}/{source.pk}").json()
    entry = {name: stored[name] for name in SourceSettingsEntry.model_fields} | change
    page = edit(browser, reverse("source-conventions", args=[source.pk]), change)
    assert page.status_code == 400
    assert REFUSAL in text(page)
    assert 'value="data.customer"' in page.text
    assert REFUSAL in browser.patch(f"{API}/{source.pk}", change, JSON).text
    new_entry = entry | {"integration": None, "team": "payments", "topic": "", "place": "other.dead"}
    assert REFUSAL in browser.post(API, new_entry, JSON).text
    files = {"configuration": {"sources.yaml": yaml.safe_dump({"dead-letter-sources": [entry]})}}
    for verb in ("plan", "apply"):
        assert REFUSAL in browser.post(f"/api/v1/{verb}", files, JSON).text
    assert getattr(DeadLetterSource.objects.get(), convention) == ""


def test_removing_a_mask_does_not_publish_what_a_convention_reads(source, ada, cora, mallory):
    url = f"{API}/{source.pk}"
    assert sign_in(cora).patch(url, {"masked": ["customer"], "error_class_header": "customer"}, JSON).status_code == 200
    response = sign_in(ada).patch(url, {"masked": []}, JSON)
    collect_message(source)
    assert not is_published(source, mallory)
    assert response.status_code == 403


def test_an_administrator_keeps_and_clears_conventions(source, ada, cora, mallory):
    sources.change_conventions(source, error_class_header="customer", origin_header="customer", by=cora)
    collect_message(source)
    browser, url = sign_in(ada), f"{API}/{source.pk}"
    assert browser.patch(url, {"retention_days": 5, "masked": ["email", "phone"]}, JSON).status_code == 200
    assert browser.patch(url, {"error_class_header": "", "origin_header": ""}, JSON).status_code == 200
    refreshing.refresh_all()
    assert not is_published(source, mallory)
