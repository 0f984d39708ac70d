"""The buttons of a table's rows."""

import pytest

from tests.console.browsing import form
from tests.console.document.blocks import DESIGN, OpenBlock, load_revision, run_command
from tests.drafts import save_section


@pytest.fixture
def block(draft, ann):
    save_section(draft, "topics", [{"name": name} for name in "abc"], by=ann, if_match=draft.etag)
    return OpenBlock(ann, "topics")


def join_names():
    return "".join(topic.name for topic in load_revision().record.topics)


def test_rows_are_moved_deleted_restored_and_copied_without_javascript(block):
    fields = block.fields
    for action, names in (
        ("up:topics.2", "acb"),
        ("down:topics.0", "cab"),
        ("delete:topics.1", "cb"),
        ("undo", "cab"),
        ("copy:topics.0", "ccab"),
    ):
        fields = form(block.client.post(f"{DESIGN}save/", fields | {"act": action}), "form-topics")
        assert join_names() == names


def test_a_new_row_gets_the_focus(block):
    assert block.save(act="add:topics").reply["focus"] == "topics.3.name"


def test_an_action_without_a_target_changes_nothing(block):
    for action in (
        "add:",
        "add:overview",
        "add:topics.0",
        "up:topics.9",
        "up:topics.²",
        "delete:topics",
        "x:topics.0",
        "up:.",
        "undo",
    ):
        assert (block.save(act=action, undo="forged").status, join_names()) == (200, "abc"), action


def test_a_deleted_block_comes_back(draft, ann):
    block = OpenBlock(ann, "contracts[payments-api]").save(act="delete:contracts.0")
    assert load_revision().record.contracts == ()
    run_command(block.client, "undo")
    assert load_revision().content_hash == draft.content_hash
