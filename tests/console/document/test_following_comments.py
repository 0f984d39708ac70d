"""A comment stays with its value, whatever happens to the item around it."""

import pytest

from registry.authoring import revisions
from registry.models import Thread
from registry.review import pending, proposals, reviews, submitting, threads
from registry.support.errors import Conflict
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision, load_root, parse, read_text
from tests.record_fields import build_full_document, list_cases

RETRIES = "contracts[payments-api].policy.retry.max_retries"


def submit(by):
    draft = load_revision()
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Next.", justification="As agreed.")


@pytest.mark.long("document")
def test_a_comment_on_any_item_follows_its_renaming(draft, ann, cora):
    draft = revisions.save(draft, build_full_document(), by=ann, if_match=draft.etag)
    window, blocks = Window(sign_in(ann)), {}
    nodes = [(case, window.root.descend(case.address)) for case in list_cases()]
    keys = [(case, node) for case, node in nodes if node.parent and node.spec.name == node.parent.spec.inner.KEY]
    for _, node in keys:
        blocks[threads.open_thread(draft, path=node.pointer, text="Why?", by=cora).pk] = node.find_block().address
    for case, _ in keys:
        window.type(case.address, str(case.new))
    assert sum(load_root().descend(case.address).pointer != node.pointer for case, node in keys) > 15
    page = parse(window.client.get(DESIGN).content)
    for key, address in blocks.items():
        assert page.find(id=f"thread-{key}").find_parent(class_="doc-block")["id"] == f"block-{address}"
    assert "(deleted)" not in read_text(page)


@pytest.mark.long("document")
@pytest.mark.parametrize("is_from_last_release", [False, True])
def test_the_next_round_says_changed_only_of_a_changed_value(review, ann, cora, is_from_last_release):
    suggestion = threads.open_thread(review.revision, path=RETRIES, text="Fewer.", proposal=1, by=cora)
    threads.open_thread(review.revision, path="contracts[payments-api].errors[401].code", text="Odd.", by=cora)
    if is_from_last_release:
        Thread.objects.update(place="", value_hash="")
    reviews.request_changes(review, by=cora, comment="See above.")
    window = Window(sign_in(ann))
    window.type("contracts.0.name", "cards")
    window.type("contracts.0.errors.1.code", "EXPIRED")
    submit(ann)
    page = parse(sign_in(cora).get(f"/integrations/{SLUG}/review/?since=1").content)
    assert [read_text(badge) for badge in page.select("#discussion .badge")] == ["No answer yet", "Changed since"]
    proposals.accept(suggestion.comments.get(), by=ann)
    assert load_revision().record.contracts[0].policy.retry.max_retries == 1


@pytest.mark.long("document")
def test_a_suggestion_is_not_applied_to_another_item_of_the_same_name(draft, ann, cora):
    thread = threads.open_thread(draft, path="contracts[payments-api].errors[401].code", text="", proposal="X", by=cora)
    window = Window(sign_in(ann))
    window.press("delete", "contracts.0.errors.1")
    window.type("contracts.0.errors.0.status", "401")
    with pytest.raises(Conflict, match="no longer has this field"):
        proposals.accept(thread.comments.get(), by=ann)
    assert "(deleted)" in read_text(parse(window.client.get(DESIGN).content).find(id="block-contracts.0.errors"))


def test_comments_that_are_sent_after_a_rename_reach_their_value(draft, ann, cora):
    pending.add(draft, path=RETRIES, text="Later.", by=cora)
    Window(sign_in(ann)).type("contracts.0.name", "cards")
    pending.send(draft, by=cora)
    sign_in(cora).post(
        f"/integrations/{SLUG}/threads/", {"path": "contracts.~0.policy.retry.max_retries", "text": "Now."}
    )
    assert [thread.path for thread in Thread.objects.all()] == [RETRIES.replace("payments-api", "cards")] * 2
