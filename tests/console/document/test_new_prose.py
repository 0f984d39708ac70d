"""What the server does for someone who writes prose."""

import pytest

from tests.console.browsing import sign_in

DESIGN = "/integrations/orders-to-payments/design/"


@pytest.mark.parametrize(("title", "saved_title"), [("Open questions", "Open questions"), ("", "Note")])
def test_a_new_note_has_its_own_title_and_all_of_its_text(draft, ann, title, saved_title):
    typed = {"at": "notes", "chapter": "testing", "title": title, "text": "## First\n\nSecond"}
    sign_in(ann).post(f"{DESIGN}add/", typed)
    draft.refresh_from_db()
    assert draft.document["notes"] == [{"title": saved_title, "section": "testing", "text": "## First\n\nSecond"}]


def test_pasted_cells_come_back_as_a_table(draft, ann):
    reply = sign_in(ann).post(f"{DESIGN}paste/", {"cells": "a\tb\n1\t2"}).json()
    assert reply["markdown"].strip() == "| a | b |\n| --- | --- |\n| 1 | 2 |"
