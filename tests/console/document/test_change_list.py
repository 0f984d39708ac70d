"""The list on top of a review says how risky a change is, and quotes it."""

import pytest

from console.document.comparing.change_list import list_changes
from console.document.sheet import Sheet
from registry.services.authoring import revisions

NOTE = "Refunds wait for a day. " * 10 + "Read [the runbook](https://wiki.example/a) first."


@pytest.mark.parametrize(
    ("old", "new", "group", "quotation"),
    [
        ("Read", "Follow", "Wording", "for a day. <del>Read</del> <ins>Follow</ins>"),
        ("wiki.example", "other.example", "Links in texts", "(https://other.example/a)</ins>"),
        ("day", "week", "Wording", "changed"),
    ],
)
def test_a_change_in_a_long_note_is_quoted_and_a_link_is_no_wording(db, old, new, group, quotation):
    texts = (NOTE, NOTE.replace(old, new))
    before, after = (revisions.parse({"notes": [{"title": "Outages", "text": text}]}) for text in texts)
    [change] = list_changes(Sheet(after, before))
    assert change.group == group
    assert quotation in change.difference


def test_the_letters_that_differ_in_an_address_stand_out(db):
    contracts = [{"authentication": {"token_endpoint": f"https://{host}.example/"}} for host in ("mart", "rnart")]
    before, after = (revisions.parse({"contracts": [{"name": "shop", **contract}]}) for contract in contracts)
    [change] = list_changes(Sheet(after, before))
    assert "<del>https://<b>m</b>art.example/</del> <ins>https://<b>rn</b>art.example/</ins>" in change.difference
