"""The list on top of a review says how risky a change is, and quotes it."""

import pytest

from registry.authoring import revisions
from registry.document.comparing.change_list import list_changes
from registry.document.document_view import DocumentView
from tests.console.browsing import sign_in
from tests.console.document.blocks import Window, load_revision

pytestmark = pytest.mark.quick

NOTE = "Refunds wait for a day. " * 10 + "Read [the runbook](https://wiki.example/a) first."


@pytest.mark.parametrize(
    ("old", "new", "group", "quotation"),
    [
        ("Read", "Follow", "Texts", "for a day. <del>Read</del> <ins>Follow</ins>"),
        ("wiki.example", "other.example", "Links in texts", "(https://other.example/a)</ins>"),
        ("day", "week", "Texts", "<ins>week."),
        pytest.param("day", "very " * 20 + "long day", "Texts", "changed", id="too long to quote"),
    ],
)
def test_a_change_in_a_long_note_is_quoted_and_a_link_is_no_wording(db, old, new, group, quotation):
    texts = (NOTE, NOTE.replace(old, new))
    before, after = (revisions.parse({"notes": [{"title": "Outages", "text": text}]}) for text in texts)
    [change] = list_changes(DocumentView(after, before))
    assert change.group == group
    assert quotation in change.difference


def test_the_letters_that_differ_in_an_address_stand_out(db):
    contracts = [{"authentication": {"token_endpoint": f"https://{host}.example/"}} for host in ("mart", "rnart")]
    before, after = (revisions.parse({"contracts": [{"name": "shop", **contract}]}) for contract in contracts)
    [change] = list_changes(DocumentView(after, before))
    assert "<del>https://<b>m</b>art.example/</del> <ins>https://<b>rn</b>art.example/</ins>" in change.difference


LINKED = {
    "topics": [{"name": "bikes"}, {"name": "rides", "dead_letter": "bikes"}],
    "ordering": [{"topic": "bikes", "guarantee": "none"}],
    "events": [{"name": "bike.damaged", "topic": "bikes"}],
    "contracts": [
        {
            "name": "fleet",
            "idempotent": True,
            "idempotency_header": "Key",
            "operations": [{"name": "lock", "path": "/lock", "headers": [{"name": "Key"}]}],
            "policy": {"operations": [{"operation": "lock", "idempotent": True}]},
        }
    ],
    "notes": [
        {"about": about, "text": "Until March."} for about in ("contracts[fleet].errors", "events[bike.damaged]")
    ],
    "answers": [{"about": about, "kind": "none"} for about in ("topics[bikes].dead_letter", "ordering[bikes].scope")],
}


def edit_and_compare(author, texts):
    draft = load_revision()
    before = revisions.save(draft, LINKED, by=author, if_match=draft.etag).record
    window = Window(sign_in(author))
    for address, text in texts.items():
        assert window.type(address, text)["saved"]
    return list_changes(DocumentView(load_revision().record, before))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("address", "follower_count"),
    [
        ("topics.0.name", 5),
        ("events.0.name", 1),
        ("contracts.0.name", 1),
        ("contracts.0.operations.0.name", 1),
        ("contracts.0.idempotency_header", 1),
        ("topics.0.dead_letter", 1),
    ],
)
def test_one_edit_is_one_change_with_what_followed_below_it(draft, ann, address, follower_count):
    [change] = edit_and_compare(ann, {address: "other"})
    assert "<ins>other</ins>" in change.difference
    assert len(change.followers) == follower_count
    assert not set("›[:") & set("".join(listed.place for listed in (change, *change.followers)))


@pytest.mark.long("document")
def test_a_decision_beside_a_rename_is_not_folded(draft, ann):
    texts = {"topics.0.name": "cycles", "topics.0.partitions": "3", "ordering.0.guarantee": "strict"}
    changes = edit_and_compare(ann, texts | {"events.0.topic": "rides", "topics.0.retention": "not known"})
    assert [change.place for change in changes] == [
        "Name of topic cycles",
        "Partitions of topic cycles",
        "Guarantee of ordering cycles",
        "Event bike.damaged, Topic",
        "Retention of topic cycles",
    ]


@pytest.mark.parametrize(
    ("old", "new"),
    [("02:00", "00:30"), ("1.5", "5.1"), ("2027-01-02", "2027-02-01"), ("1,000", "1,500"), ("24/7", "24/5")],
)
def test_a_value_in_a_sentence_changes_as_a_whole(db, old, new):
    before, after = (revisions.parse({"overview": {"purpose": f"We have agreed on {text}."}}) for text in (old, new))
    [change] = list_changes(DocumentView(after, before))
    assert f"<del>{old}</del><ins>{new}</ins>." in change.difference


TABLE = (
    "The header:\n\n| No | Field | Place | Length |\n|---|---|--:|---|\n| 1 | Date | 24-31 | 8 |\n| 2 | Bank | 32 | 1 |"
)


@pytest.mark.parametrize(
    ("old", "new", "difference"),
    [
        ("24-31 | 8", "24-29 | 6", "Date: Place <del>24-31</del> <ins>24-29</ins>, Length <del>8</del> <ins>6</ins>"),
        ("Bank", "<b>", "<del>2, Bank, 32, 1</del> <ins>2, &lt;b&gt;, 32, 1</ins>"),
        ("| 1 | Date | 24-31 | 8 |\n", "", "<del>1, Date, 24-31, 8</del>"),
        ("| 8 |\n", "| 8 |\n" + "| 3 | Filler | 0 | 0 |\n" * 5, "5 changes to the rows of a table"),
        ("header", "trailer", "… The <del>header:</del> <ins>trailer:</ins> …"),
    ],
)
def test_a_change_in_a_table_names_its_row(db, old, new, difference):
    texts = (TABLE, TABLE.replace(old, new))
    before, after = (revisions.parse({"notes": [{"title": "Layout", "text": text}]}) for text in texts)
    [change] = list_changes(DocumentView(after, before))
    assert change.difference == difference
