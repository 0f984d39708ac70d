"""Keys in typed text reach no lasting table."""

import pytest

from registry.authoring import revisions
from registry.design import secret_text
from registry.models import Comment
from registry.review import pending, proposals
from registry.support.errors import Conflict
from tests.console.browsing import edit, sign_in, text
from tests.console.document.blocks import DESIGN, Window, load_revision
from tests.withholding.traces import KEY, MARK, find_tables

PURPOSE = "overview.purpose"


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        (f"Use {KEY}.", "Use #."),
        ("Bearer eyJmadeupmadeup.madeup.signature.", "Bearer #."),
        ("a -----BEGIN RSA PRIVATE KEY-----\nmade\nup\n-----END RSA PRIVATE KEY----- b", "a # b"),
        ("a -----BEGIN PRIVATE KEY-----\nmadeup", "a #"),
        ("https://ann:madeup@example.com/v1", "https://#@example.com/v1"),
        ("ann:madeup1@example.com:5432", "ann:#@example.com:5432"),
        ("https://example.com/?api_key=made1@up&b=2", "https://example.com/?api_key=#&b=2"),
        (f"reg_madeup12_{'aB3' * 14}x", "#"),
        ("ghs_label", "ghs_label"),
        ("Tokens begin with ghp_, as in Bearer <token>.", "Tokens begin with ghp_, as in Bearer <token>."),
    ],
)
def test_the_whole_secret_is_masked_once(typed, expected):
    masked = secret_text.mask(typed)
    assert masked == secret_text.mask_unfinished(masked) == expected.replace("#", "[secret removed]")


@pytest.mark.long("document")
def test_the_record_keeps_a_key_and_undo_brings_back_neither_it_nor_a_mask(draft, ann):
    window = Window(sign_in(ann))
    window.type(PURPOSE, f"Call with {KEY[:14]}")
    window.type(PURPOSE, f"Call with {KEY}")
    assert load_revision().record.overview.purpose == f"Call with {KEY}"
    assert "secret-in-record" in [finding.code for finding in revisions.list_findings(load_revision())]
    window.type(PURPOSE, "Other words")
    assert find_tables(MARK) == set()
    assert window.client.get(f"{DESIGN}history/").status_code == 200

    assert "the history doesn't store secrets" in window.press("undo")["remarks"][-1]
    assert load_revision().record.overview.purpose == "Call with"


@pytest.mark.long("document")
def test_undo_takes_a_pasted_key_back(draft, ann):
    window = Window(sign_in(ann))
    window.type(PURPOSE, KEY)
    window.press("undo")
    assert load_revision().record == draft.record
    assert find_tables(MARK) == set()


def test_a_key_does_not_become_a_name(draft, ann):
    [unsaved] = Window(sign_in(ann)).type("contracts.0.name", KEY[:14])["unsaved"]
    assert "like a key" in unsaved["message"]
    assert find_tables(MARK) == set()


def test_the_api_masks_a_comment_and_says_so(draft, cora):
    url = "/api/v1/integrations/orders-to-payments/revisions/draft/threads"
    response = sign_in(cora).post(url, {"text": f"Try {KEY}"}, "application/json")
    assert response.json()["comments"][0]["text"] == "Try [secret removed]"
    assert "rotate it" in response["Registry-Warning"]


def test_the_console_advises_to_rotate_a_key_in_a_reason(approved, ann):
    page = edit(sign_in(ann), "/integrations/orders-to-payments/deprecate/", {"reason": KEY}, follow=True)
    assert "rotate it" in text(page)
    assert find_tables(MARK) == set()


def test_a_masked_suggestion_is_sent_but_not_applied(draft, ann, cora):
    pending.add(draft, path=PURPOSE, text="", proposal=KEY, by=cora)
    pending.send(draft, by=cora)
    assert find_tables(MARK) == set()
    with pytest.raises(Conflict, match="was masked"):
        proposals.accept(Comment.objects.get(), by=ann)


def test_only_a_valid_iban_is_one():
    assert secret_text.has_iban("To BE68 5390 0754 7034 BIC X")
    assert secret_text.has_iban('"DE89370400440532013000"')
    assert not secret_text.has_iban("DE88370400440532013000")
