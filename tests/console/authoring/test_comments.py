"""The author sees the review in the editor, and answers there."""

import pytest
from bs4 import BeautifulSoup
from django.db import connection
from django.test.utils import CaptureQueriesContext

from registry.models import Comment, Revision, Thread
from registry.services.review import reviews, threads
from tests.console.browsing import browse, form, text

CONTRACTS = "/integrations/orders-to-payments/edit/contracts/"
OVERVIEW = "/integrations/orders-to-payments/edit/overview/"
TIMEOUT = "contracts[payments-api].policy.timeouts.read_ms"
TIMEOUT_FIELD = "contracts.0.policy.timeouts.read_ms"


@pytest.fixture
def comment_on(review, cora):
    """`comment_on(path)` opens a thread on a version that was returned to its author."""
    reviews.request_changes(review, by=cora, comment="See my comments.")
    return lambda path, by=cora: threads.open_thread(review.revision, path=path, text="Why this?", by=by)


def parse(page):
    return BeautifulSoup(page.text, "lxml")


def test_the_request_is_on_top_and_a_comment_beside_its_field(comment_on, ann):
    thread = comment_on(TIMEOUT)
    page = parse(browse(ann).get(CONTRACTS))
    assert "Cora Cole requested changes" in page.select_one("#returned").text
    assert "See my comments." in page.select_one("#returned").text
    article = page.select_one(f"#thread-{thread.pk}")
    assert article.parent.select_one("input")["name"] == TIMEOUT_FIELD
    assert all(fold.has_attr("open") for fold in article.find_parents("details"))


@pytest.mark.parametrize(
    ("path", "url"),
    [
        ("", OVERVIEW),
        ("sla", OVERVIEW),
        ("attachments", OVERVIEW),
        ("parties[order-service].team", OVERVIEW),
        ("contracts[payments-api]", CONTRACTS),
        ("contracts[payments-api].definition.proto", CONTRACTS),
    ],
)
def test_each_open_comment_is_shown_once_and_counted(comment_on, ann, cora, path, url):
    thread = comment_on(path)
    threads.resolve(comment_on(path), by=cora)
    page = parse(browse(ann).get(url))
    assert [article["id"] for article in page.select(".thread")] == [f"thread-{thread.pk}"]
    chapter = page.select_one(f"#rail a[href='{url}']")
    assert "1 open comment" in " ".join(chapter.text.split())
    assert not chapter.select(".is-complete")


def test_a_reply_saves_the_chapter_and_keeps_other_replies(comment_on, ann):
    first, second = comment_on(TIMEOUT), comment_on("contracts")
    browser = browse(ann)
    typed = {TIMEOUT_FIELD: "1234", f"reply.{first.pk}": "Lowered.", f"reply.{second.pk}": "Half a"}
    response = browser.post(CONTRACTS, form(browser.get(CONTRACTS), "sheet") | typed | {"reply": first.pk})
    assert response["Location"] == f"{CONTRACTS}#thread-{first.pk}"
    assert list(Comment.objects.filter(by=ann).values_list("thread", "text")) == [(first.pk, "Lowered.")]
    assert Revision.objects.get().record.contracts[0].policy.timeouts.read_ms == 1234
    fields = form(browser.get(CONTRACTS), "sheet")
    assert (fields[f"reply.{first.pk}"], fields[f"reply.{second.pk}"]) == ("", "Half a")


def test_a_thread_is_resolved_only_by_those_who_may(comment_on, ann):
    own, foreign = comment_on(TIMEOUT, by=ann), comment_on(TIMEOUT)
    browser = browse(ann)
    page = browser.get(CONTRACTS)
    assert [button["value"] for button in parse(page).select("[name=resolve]")] == [str(own.pk)]
    fields = form(page, "sheet") | {f"reply.{foreign.pk}": "Done."}
    browser.post(CONTRACTS, fields | {"resolve": own.pk})
    refused = browser.post(CONTRACTS, fields | {"resolve": foreign.pk}, follow=True)
    assert "Only Cora Cole" in text(refused)
    assert form(refused, "sheet")[f"reply.{foreign.pk}"] == "Done."
    assert Thread.objects.get(resolved_at=None) == foreign


def test_more_comments_need_no_more_queries(comment_on, ann, paul, django_assert_num_queries):
    browser = browse(ann)
    comment_on(TIMEOUT)
    browser.get(CONTRACTS)
    with CaptureQueriesContext(connection) as queries:
        browser.get(CONTRACTS)
    count = len(queries)
    for path in (TIMEOUT, "contracts", "sla"):
        threads.reply(comment_on(path), text="I agree.", by=paul)
    with django_assert_num_queries(count):
        browser.get(CONTRACTS)
