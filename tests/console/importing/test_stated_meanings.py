"""What a file says about one operation or one side isn't signed for another."""

import itertools
import json

import pytest

from registry import importers
from tests.console.browsing import sign_in, text
from tests.console.marks import select

from .imported import get_current_draft
from .previews import resubmit, upload_file

UNLISTED = None


def describe_errors(meanings):
    paths = {}
    for number, meaning in enumerate(meanings):
        responses = {"200": {}} if meaning is UNLISTED else {"404": {"description": meaning}}
        paths[f"/things{number}"] = {"get": {"responses": responses}}
    return json.dumps({"openapi": "3.0.0", "info": {"title": "Yard"}, "paths": paths})


def get_notes(imported):
    return imported.document["contracts"][0]["errors"][0].get("notes", "")


@pytest.mark.parametrize("meanings", list(itertools.product(["No van"], *[["No van", "No dock", "", UNLISTED]] * 2)))
def test_a_meaning_that_only_some_operations_give_names_them(meanings):
    notes = get_notes(importers.read(describe_errors(meanings), "a.json"))
    if len(set(meanings)) == 1:
        assert notes == "No van"
        return
    for number, meaning in enumerate(meanings):
        owners = [part.partition(" (")[0] for part in notes.split("; ") if f"GET /things{number}" in part]
        assert owners == ([meaning] if meaning else [])


def test_meanings_that_do_not_fit_into_the_row_are_reported_as_left_out():
    imported = importers.read(describe_errors([f"No thing of kind {number}" for number in range(30)]), "a.json")
    assert get_notes(imported) == ""
    assert [note.kind for note in imported.left_out if "404" in note.text] == ["left"]


def test_a_meaning_of_many_operations_does_not_list_them():
    imported = importers.read(describe_errors([*["No van"] * 30, UNLISTED]), "a.json")
    assert get_notes(imported) == "No van (some operations)"


MESSAGE = {"message": {"$ref": "#/components/messages/Placed"}}
GROUP = {"bindings": {"kafka": {"groupId": {"type": "string", "enum": ["own-readers"]}}}}


def describe_channel(**operations):
    messages = {"Placed": {"payload": {"type": "object"}}}
    info = {"title": "Shared events", "description": "All our events."}
    channels = {"placed": operations}
    return json.dumps({"asyncapi": "2.6.0", "info": info, "channels": channels, "components": {"messages": messages}})


@pytest.mark.parametrize(
    ("described", "receiving", "sides"),
    [
        ("provider", MESSAGE, ("yard", ("till",))),
        ("consumer", MESSAGE, ("till", ("yard",))),
        ("provider", MESSAGE | GROUP, ("yard", ("yard",))),
    ],
)
def test_a_publisher_only_reads_its_event_if_the_file_names_its_group(ann, catalog, described, receiving, sides):
    browser = sign_in(ann)
    page = upload_file(browser, describe_channel(publish=receiving, subscribe=MESSAGE), "a.json")
    assert ("Placed is listed under both publish and subscribe" in text(page)) == (receiving == MESSAGE)
    resubmit(browser, page, name="Judged", consumer="till", provider="yard", described=described, create="1")
    [event] = get_current_draft("judged").record.events
    assert (event.published_by, tuple(event.consumed_by)) == sides


def test_what_the_preview_asks_for_is_not_also_a_guess_to_check(ann, catalog):
    page = upload_file(sign_in(ann), describe_channel(subscribe=MESSAGE), "a.json")
    assert select(page, "input[type=radio][name=described]")
    assert select(page, "#understood > summary .is-met")
