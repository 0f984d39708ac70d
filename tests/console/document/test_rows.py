"""The buttons of a table's rows."""

import pytest

from tests.console.document.blocks import DESIGN, OpenBlock, PlainForm, load_revision, run_command
from tests.drafts import save_section

pytestmark = pytest.mark.long("document")


@pytest.fixture
def block(draft, ann):
    save_section(draft, "topics", [{"name": name} for name in "abc"], by=ann, if_match=draft.etag)
    return PlainForm(ann, "topics")


def join_names():
    return "".join(topic.name for topic in load_revision().record.topics)


@pytest.mark.long("document")
def test_rows_are_moved_deleted_restored_and_copied_without_javascript(block):
    for label, names in (("Move up: Topic c", "acb"), ("Move down: Topic a", "cab"), ("Delete: Topic a", "cb")):
        block.press(label)
        assert join_names() == names
    block.client.post(f"{DESIGN}undo/")
    assert join_names() == "cab"
    block.save(act=f"copy:{block.html.select_one('.block-form [data-row]')['data-row']}")
    assert join_names() == "ccab"


def test_a_new_response_gets_the_focus(draft, ann):
    block = PlainForm(ann, "contracts[payments-api].operations[create-payment]")
    block.save(act=block.html.find("button", string="Add a response")["value"])
    assert block.html.select_one("[autofocus]")["name"] == "contracts.0.operations.0.responses.1.status"


@pytest.mark.long("document")
def test_an_action_without_a_target_changes_nothing(block):
    for action in ("add:", "add:overview", "up:topics.~9", "up:topics.²", "delete:topics", "x:topics", "up:.", "keep:"):
        assert block.save(act=action).status in (200, 400, 409)
        assert join_names() == "abc", action


def test_a_deleted_block_comes_back(draft, ann):
    block = OpenBlock(ann, "contracts[payments-api]").save(act="delete:contracts.0")
    assert load_revision().record.contracts == ()
    run_command(block.client, "undo")
    assert load_revision().content_hash == draft.content_hash
