"""Working through a queue: the place in the list stays, and each action takes only what was shown or ticked."""

import csv
import io
import json
from urllib.parse import parse_qs, urlsplit

import pytest
from django.urls import reverse

from registry.dead_letters import actions, edits
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import select

SECRET = "pat@example.com"


@pytest.fixture
def ids(queue):
    """The IDs of four messages in the order of the list."""
    queue.configure(masked=["email"])
    queue.fail(*({"body": json.dumps({"order": number, "email": SECRET, "shop": "north"})} for number in range(4)))
    return list(queue.source.letters.order_by("-died_at", "-pk").values_list("pk", flat=True))


def open_pane(queue, key, **query):
    url = reverse("letter", args=[key], query=query | {"tab": "body", "near": key})
    return queue.browser.get(url, headers={"HX-Request": "true"})


def read_open_message(page):
    return int(select(page, "#pane")[0]["data-message"])


def set_aside(queue, pane):
    url = select(pane, ".letter-acts")[0]["action"]
    return queue.browser.post(url, {"act": "archive", "why": "A test"}, follow=True)


def discard(queue, pane):
    return queue.press(queue.browser.get(select(pane, "a[href*='act=discard']")[0]["href"]), why="A test")


def edit(queue, pane):
    page = queue.browser.get(select(pane, "a[href*='/edit/']")[0]["href"])
    [form] = select(page, "form[action*='/edit/']")
    return queue.browser.post(form["action"], {"body": '{"shop": "north"}', "reason": "A test"}, follow=True)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("act", "position", "next_position"), [(set_aside, 1, 2), (set_aside, 3, 2), (discard, 1, 2), (edit, 2, 2)]
)
def test_an_action_keeps_the_place_the_cause_and_the_search(queue, ids, act, position, next_position):
    filters = {"group": str(queue.source.groups.get().pk), "search": "north", "state": "open"}
    queue.open(**filters)
    page = act(queue, open_pane(queue, ids[position], **filters))
    assert {name: page.wsgi_request.GET.get(name) for name in filters} == filters
    assert read_open_message(page) == ids[next_position]


def test_the_pane_shows_no_message_of_another_queue(queue, ids):
    other = letters.create_source(None, queue.source.broker, team=queue.source.team, topic="", by=queue.person)
    foreign = letters.create_letter(other)
    for name in ("message", "near"):
        assert read_open_message(queue.browser.get(queue.url, {name: foreign.pk})) == ids[0]


def test_the_buttons_of_the_pane_take_only_its_message(queue, ids):
    pane = open_pane(queue, ids[1], letters=",".join(map(str, ids)))
    links = select(pane, "a[href*='act=discard'], a[href*='/redrive/']")
    assert [parse_qs(urlsplit(link["href"]).query)["letters"] for link in links] == [[str(ids[1])]] * 2


def test_a_download_has_exactly_the_ticked_messages(queue, ids):
    assert select(queue.open(), ".for-selection [value=download]")
    actions.archive(queue.source, [ids[2]], reason="Meanwhile", by=queue.person)
    answer = queue.browser.post(f"{queue.url}?state=open", {"act": "download", "letter": ids[1:3]}, follow=True)
    content = answer.getvalue().decode()
    assert [row["id"] for row in json.loads(content)] == ids[1:3]
    assert "north" in content and SECRET not in content


def test_an_edit_shows_in_the_history_and_the_export(queue, ids):
    letter = queue.source.letters.get(pk=ids[0])
    for shop in ("east", "sverige"):
        body = json.dumps({"shop": shop, "note": f"ask {SECRET}"})
        seen = letter.edits.values_list("pk", flat=True).last() or edits.ORIGINAL
        edits.edit(letter, body=body, headers=[], reason=f"{SECRET} moved", seen=seen, by=queue.person)
    history = queue.browser.get(reverse("letter", args=[letter.pk]), {"tab": "history"}, headers={"HX-Request": "true"})
    assert f"Edit 2 just now , by {queue.person.name} ••••• moved" in text(history)
    url = reverse("letters-export", args=[queue.key, "json"])
    assert [bool(row["edited_at"]) for row in json.loads(queue.browser.get(url).getvalue())] == [True, *[False] * 3]
    content = queue.browser.get(url, {"content": 1}).getvalue().decode()
    edited, unedited, *_ = json.loads(content)
    assert "north" in edited["body"] and "sverige" in edited["edit"]["body"] and unedited["edit"] is None
    assert (edited["edit"]["by"], edited["edit"]["reason"]) == (queue.person.username, "••••• moved")
    assert SECRET not in content
    sheet = queue.browser.get(reverse("letters-export", args=[queue.key, "csv"]), {"content": 1}).getvalue().decode()
    assert json.loads(next(csv.DictReader(io.StringIO(sheet)))["edit"]) == edited["edit"]
