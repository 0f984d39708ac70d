"""A later round shows what changed since a reviewer's answer, whatever they have looked at."""

import pytest

from registry.importers import Folder
from registry.importing import description_updates
from registry.models import Revision
from registry.review import reviews
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import Window, parse, read_text
from tests.console.review.rounds import REVIEW, submit_again


def find_changes_url(page, answer):
    """After a decision, the page already shows only the changes."""
    label = "Show only changes" if answer == "opened" else "Link to this view"
    return parse(page.content).find("a", string=label)["href"]


def list_new_values(page):
    return {read_text(mark) for mark in parse(page.content).select("#document ins")}


@pytest.mark.long("review")
@pytest.mark.parametrize("answer", ["signed", "returned", "opened"])
def test_looking_never_changes_the_comparison(review, ann, cora, sign, answer):
    browser = sign_in(cora)
    if answer == "signed":
        sign(review, "consumer_lead")
    elif answer == "returned":
        reviews.request_changes(review, by=cora, comment="Say why.")
    else:
        browser.get(REVIEW)
    submit_again(review, ann, purpose="Pay the drivers.")
    changes_url = find_changes_url(browser.get(REVIEW), answer)
    for other_url in (REVIEW, f"{REVIEW}?round=1", f"{REVIEW}sign/consumer_lead/"):
        browser.get(other_url)
        for url in (changes_url, f"{REVIEW}?since=seen"):
            page = browser.get(url)
            assert list_new_values(page) == {"Pay the drivers."}
            assert f"since you {answer} it" in text(page)
    assert find_changes_url(browser.get(REVIEW), answer) == changes_url
    assert list_new_values(sign_in(ann).get(changes_url)) == {"Pay the drivers."}


@pytest.mark.long("review")
def test_a_round_that_was_only_opened_does_not_replace_the_signed_one(review, ann, cora, sign):
    sign(review, "consumer_lead")
    second = submit_again(review, ann, purpose="Pay the drivers.")
    browser = sign_in(cora)
    browser.get(REVIEW)
    submit_again(second, ann, project="Payouts")
    assert list_new_values(browser.get(f"{REVIEW}?since=seen")) == {"Pay the drivers.", "Payouts"}


@pytest.mark.long("review")
@pytest.mark.parametrize("since", ["seen", "2", "3", "-1", "x", "\x00"])
def test_without_such_an_earlier_round_everything_is_shown(review, ann, cora, since):
    submit_again(review, ann, purpose="Pay the drivers.")
    browser = sign_in(cora)
    browser.get(REVIEW)
    assert read_text(parse(browser.get(REVIEW, {"since": since}).content).find(id="changes")) == "First version"


@pytest.mark.long("review")
def test_a_changed_api_description_is_named_although_the_record_is_the_same(review, ann, cora):
    def import_description(version):
        content = f"openapi: 3.0.3\ninfo: {{title: Payments, version: '{version}'}}\npaths: {{/ping: {{get: {{}}}}}}"
        integration = Revision.objects.get().integration
        selection = description_updates.Selection("payments-api")
        incoming = description_updates.read(integration, Folder({"api.yaml": content.encode()}), selection)
        description_updates.apply(integration, incoming, by=ann)

    reviews.withdraw(review, by=ann, reason="No description")
    import_description(1)
    second = submit_again(review, ann)
    reviews.request_changes(second, by=cora, comment="That is the old one.")
    import_description(2)
    submit_again(second, ann)
    page = text(sign_in(cora).get(f"{REVIEW}?since=seen"))
    assert "No differences" not in page
    assert "The API description of payments-api has changed since you" in page


def test_the_next_rounds_note_starts_from_the_earlier_one(review, ann, cora):
    reviews.request_changes(review, by=cora, comment="Say why.")
    Window(sign_in(ann)).type("overview.purpose", "Pay the drivers.")
    note = parse(sign_in(ann).get(REVIEW.replace("review", "submit")).content).find(id="change_note")
    assert note.text == review.change_note != ""
    assert "only show the last note" in read_text(note.parent)
