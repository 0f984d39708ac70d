"""One message beside a queue's list: its parts, its rights, and masked values that are revealed in their place."""

import json
import random

import pytest
from bs4 import BeautifulSoup
from django.urls import reverse

from console.dead_letters import letter_body
from registry.dead_letters import actions
from registry.dead_letters.content import masking
from registry.dead_letters.content.payloads import PlainPayload
from registry.models import Event, Membership
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import select
from tests.letters import read_details

HTMX = {"HX-Request": "true"}
SECRET = "pat@example.com"
NAMES = ("a", "b/c", "~1", "", '": ', "{", "]", "•••••", "é\\", "line\nend", "0")


@pytest.fixture
def letter(queue):
    queue.configure(masked=["email", "x-user"])
    return queue.fail({"body": json.dumps({"order": 7, "email": SECRET}), "x-user": "u-4711", "x-error": "no stock"})


def open_pane(browser, letter, tab="body"):
    return browser.get(reverse("letter", args=[letter.pk]), {"tab": tab, "near": letter.pk}, headers=HTMX)


@pytest.mark.long("dead_letters")
def test_the_pane_has_one_part_and_the_page_has_all(queue, letter):
    parts = {"body": ".letter-body .k", "headers": ".letter-headers", "details": ".pairs", "history": ".moves"}
    for tab in parts:
        pane = open_pane(queue.browser, letter, tab)
        assert [name for name, selector in parts.items() if select(pane, selector)] == [tab]
        assert SECRET not in pane.content.decode() and b"u-4711" not in pane.content
        assert "no-store" in pane["Cache-Control"]
    page = queue.browser.get(reverse("letter", args=[letter.pk]))
    assert all(select(page, selector) for selector in parts.values())


def test_the_pane_needs_the_right_to_read(queue, letter, mallory):
    assert open_pane(sign_in(mallory), letter).status_code == 404


def test_only_people_on_call_get_a_link_that_reveals(queue, letter, ann):
    assert len(select(open_pane(queue.browser, letter), ".reveal")) == 1
    Membership.objects.get_or_create(team=queue.source.team, person=ann)
    url, browser = reverse("letter", args=[letter.pk]), sign_in(ann)
    page = browser.get(url, {"reveal": 1})
    assert select(page, ".letter-body") and not select(page, ".reveal, #reveal")
    refused = browser.post(f"{url}?tab=body", {"act": "reveal", "path": "body/email", "why": "x"}, headers=HTMX)
    assert refused.status_code == 403 and SECRET not in refused.content.decode()


@pytest.mark.parametrize(("tab", "value"), [("body", SECRET), ("headers", "u-4711")])
def test_a_value_is_revealed_in_its_place_after_a_reason(queue, letter, tab, value):
    [link] = select(open_pane(queue.browser, letter, tab), ".reveal")
    question = queue.browser.get(link["href"].replace("#reveal", f"&tab={tab}"), headers=HTMX)
    [form] = select(question, "#reveal")
    url, typed = form["action"].replace("#reveal", f"&tab={tab}"), {"act": "reveal"}
    typed["path"] = form.select("[name=path]")[0]["value"]
    refused = queue.browser.post(url, typed | {"why": " "}, headers=HTMX)
    assert refused.status_code >= 400 and select(refused, "#message #reveal-why")
    assert value not in refused.content.decode() and not Event.objects.filter(kind="letter.revealed").exists()
    answer = queue.browser.post(url, typed | {"why": "A customer asks"}, headers=HTMX)
    assert [mark.get_text() for mark in select(answer, ".revealed")] == [value]
    assert read_details(Event.objects.get(kind="letter.revealed"))["reason"] == "A customer asks"


def test_an_action_in_the_pane_leads_back_to_the_list(queue, letter):
    [form] = select(open_pane(queue.browser, letter), ".letter-acts")
    answer = queue.browser.post(form["action"], {"act": "take"})
    assert answer["Location"] == f"{queue.url}?near={letter.pk}"
    assert select(queue.browser.get(answer["Location"]), "#pane")[0]["data-message"] == str(letter.pk)


def test_the_latest_note_stands_above_every_part_without_masked_values(queue, letter):
    actions.add_note(letter, text=f"Wait until {SECRET} has answered", by=queue.person)
    assert "Wait until ••••• has answered" in text(open_pane(queue.browser, letter))


def build_value(randomness, secrets, depth=0):
    if depth > 3 or randomness.random() < 0.2:
        return randomness.choice([1, None, "x", "{", "•••••", [], {}])
    if randomness.random() < 0.4:
        return [build_value(randomness, secrets, depth + 1) for _ in range(randomness.randint(1, 3))]
    members = {name: build_value(randomness, secrets, depth + 1) for name in randomness.sample(NAMES, 2)}
    secrets.append(f"secret-{len(secrets)}-end")
    return members | {"email": secrets[-1]}


def unmask(value, secret):
    """The judge: the body with this one secret, and dots for the others."""
    if isinstance(value, list):
        return [unmask(element, secret) for element in value]
    if isinstance(value, dict):
        return {
            name: "•••••" if name == "email" and member != secret else unmask(member, secret)
            for name, member in value.items()
        }
    return value


def test_each_revealed_value_stands_where_the_producer_put_it():
    randomness = random.Random(1)
    for _ in range(40):
        secrets: list[str] = []
        value = [build_value(randomness, secrets)]
        payload = PlainPayload(json.dumps(value).encode(), (), b"")
        content = masking.mask_payload(payload, ["email"])
        assert len(content.hidden) == len(secrets)
        for path in content.hidden:
            secret = masking.get_value_at(payload, path)
            body = letter_body.build(content, letter_body.Reveals(dict.fromkeys(content.hidden, "?"), path, secret))
            page_text = BeautifulSoup(f"<pre>{body.html}\n{body.rest}</pre>", "lxml").get_text()
            assert json.loads(page_text) == unmask(value, secret) and not body.unplaced


def test_a_value_beyond_the_cut_or_inside_a_string_can_still_be_revealed(monkeypatch):
    monkeypatch.setattr(masking, "MAX_SHOWN_LENGTH", 60)
    value = {"inner": json.dumps({"email": SECRET}), "long": "x" * 100, "email": "kim@example.com"}
    content = masking.mask_payload(PlainPayload(json.dumps(value).encode(), (), b""), ["email"])
    body = letter_body.build(content, letter_body.Reveals(dict.fromkeys(content.hidden, "?")))
    assert 'aria-label="Reveal body/inner/email"' in body.html
    assert [path for path, _ in body.unplaced] == ["body/email"]
