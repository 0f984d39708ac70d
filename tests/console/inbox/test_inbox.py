"""The inbox on the home page: what the user has to sign, answer, review again or finish."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from django.db.models import F
from django.test import Client
from django.utils import timezone

from registry.authoring import integrations
from registry.dead_letters import ledger
from registry.dead_letters import waiting_sources as services
from registry.models import DeadLetter, Environment, Integration, Person, Review, Revision, Thread
from registry.review import approvals, reviews, submitting, threads
from tests import background, letters, sample_data
from tests.console.browsing import sign_in, text
from tests.drafts import save_section
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

RETRIES = "contracts[payments-api].policy.retry.max_retries"
State = DeadLetter.State
REVIEW_URL = "/integrations/orders-to-payments/review/"


def get_home_page(person: Person) -> Any:
    client = Client()
    client.force_login(person)
    return client.get("/")


def count_inbox_rows(person: Person) -> dict[str, int]:
    context = get_home_page(person).context
    return {name: len(context[name]) for name in ("to_sign", "to_answer", "changed", "drafts")}


def visit_review(person: Person) -> None:
    client = Client()
    client.force_login(person)
    assert client.get(REVIEW_URL).status_code == 200


def rewrite(review: Review, by: Person) -> Revision:
    reviews.withdraw(review, by=by, reason="A better text")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    return save_section(draft, "sla", {"rto": "PT2H"}, by=by, if_match=draft.etag)


@pytest.mark.long("authoring")
def test_thread_waits_for_the_author_then_for_the_asker(
    review: Review, ann: Person, cora: Person, paul: Person, sign: Callable[..., None]
) -> None:
    sign(review, "author")
    thread = threads.open_thread(review.revision, path=RETRIES, text="Why so few?", by=cora)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, cora, paul)] == [1, 0, 0]
    page = get_home_page(ann)
    assert f'href="{REVIEW_URL}?version=0.1&amp;round=1&amp;since=0#thread-{thread.pk}"' in page.content.decode()
    assert "payments-api › Max retries Cora Cole: Why so few?" in text(page)
    threads.reply(thread, text="It is a pilot.", by=ann)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, cora, paul)] == [0, 1, 0]
    threads.reply(thread, text="What of the provider?", by=paul)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, cora, paul)] == [1, 1, 0]
    threads.resolve(thread, by=cora)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, cora, paul)] == [0, 0, 0]


@pytest.mark.slow
def test_reply_by_any_coauthor_clears_the_thread_for_all_authors(
    draft: Revision, ann: Person, zoe: Person, cora: Person
) -> None:
    zoe.groups.add(sample_data.get_group("lead-architects"))
    draft = save_section(draft, "sla", {"rto": "PT2H"}, by=zoe, if_match=draft.etag)
    thread = threads.open_thread(draft, path="sla", text="Is this so?", by=cora)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, zoe)] == [1, 1]
    threads.reply(thread, text="It is.", by=zoe)
    assert [count_inbox_rows(person)["to_answer"] for person in (ann, zoe, cora)] == [0, 0, 1]


def test_inbox_shows_the_proposed_value(review: Review, ann: Person, cora: Person) -> None:
    threads.open_thread(review.revision, path=RETRIES, text="", proposal=1, by=cora)
    assert "Cora Cole: proposes “1”" in text(get_home_page(ann))


@pytest.mark.slow
def test_threads_of_approved_versions_leave_the_inbox(
    review: Review, ann: Person, ada: Person, cora: Person, sign: Callable[..., None]
) -> None:
    approvals.save_rule(name="Open", weight=1, minimums={"author": 1, "approver": 1}, threads_block=False, by=ada)
    fresh = rewrite(review, ann)
    second = submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Second")
    threads.open_thread(second.revision, path="", text="Why?", by=cora)
    sign(second, "author", "approver")
    assert not Thread.objects.get().is_resolved
    assert count_inbox_rows(ann)["to_answer"] == 0


@pytest.mark.long("authoring")
def test_seen_or_signed_review_reappears_after_changes_by_others(
    review: Review, ann: Person, cora: Person, paul: Person, ivy: Person, sign: Callable[..., None]
) -> None:
    visit_review(cora)
    sign(review, "provider_lead")
    assert [count_inbox_rows(person)["changed"] for person in (cora, paul, ivy)] == [0, 0, 0]
    fresh = rewrite(review, ann)
    assert [count_inbox_rows(person)["changed"] for person in (ann, cora, paul, ivy)] == [0, 1, 1, 0]
    assert "Withdrawn: Orders to payments 0.1 Ann Archer withdrew it" in text(get_home_page(cora))
    second = submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Second")
    threads.open_thread(second.revision, path="sla", text="See?", by=ann)
    page = get_home_page(cora)
    [row] = page.context["tasks"]
    assert (row.title, row.detail, row.action) == ("Orders to payments", "0.2", "Sign")
    assert row.text.endswith("Submitted again since you saw it; 1 comment")
    assert f'href="{REVIEW_URL}?version=0.2&amp;round=2&amp;since=0"' in page.content.decode()
    visit_review(cora)
    assert [count_inbox_rows(person)["changed"] for person in (cora, paul)] == [0, 1]


def test_requested_changes_are_one_row_with_their_comments_and_notices(
    review: Review, ann: Person, cora: Person
) -> None:
    visit_review(ann)
    threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    reviews.request_changes(review, by=cora, comment="Say why.")
    context = get_home_page(ann).context
    [row] = context["tasks"]
    assert row.text.startswith("Changes were requested.")
    assert "Cora Cole: Why?" in row.text
    assert (context["drafts"], context["submitted"]) == ([], [])


@pytest.mark.long("authoring")
def test_news_is_no_task_and_needs_no_dismissing(
    review: Review, sign: Callable[..., None], ann: Person, cora: Person
) -> None:
    threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    threads.resolve(Thread.objects.get(), by=cora)
    sign(review)
    for is_new in (True, False):
        assert not sign_in(ann).get("/notices/count/").content.strip()
        page = get_home_page(ann)
        [row] = page.context["news"]
        assert (row.title, row.is_new, page.context["tasks"]) == ("Approved: Orders to payments 1.0", is_new, [])
        assert "Dismiss" not in text(page)
    assert row.title in text(sign_in(ann).get("/?show=earlier"))


def test_own_actions_do_not_appear_as_changes(review: Review, cora: Person) -> None:
    visit_review(cora)
    threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    reviews.request_changes(review, by=cora, comment="Say why.")
    assert count_inbox_rows(cora)["changed"] == 0


def test_signature_count_follows_the_approval_rule(
    draft: Revision, ann: Person, ada: Person, sign: Callable[..., None]
) -> None:
    approvals.save_rule(name="Small", weight=1, minimums={"author": 1, "platform": 1, "approver": 1}, by=ada)
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x")
    sign(review, "author")
    assert "1 of 3 signed" in text(get_home_page(ann))


@pytest.mark.long("authoring")
def test_inbox_is_truncated_with_a_constant_query_count(review: Review, ann: Person, cora: Person) -> None:
    client = Client()
    client.force_login(ann)
    limit = QueryLimit(23)
    for size in (1, 21):
        while Thread.objects.count() < size:
            threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
        with limit:
            page = client.get("/")
    assert "Not all tasks are shown. Show more" in text(page)
    assert len(page.context["to_answer"]) == 20
    assert len(client.get("/?more=200").context["to_answer"]) == 21


def test_empty_inbox_shows_an_empty_state(review: Review, mallory: Person) -> None:
    page = text(get_home_page(mallory))
    assert "Nothing waits for you" in page


def list_urgent_sources(person: Person) -> list[tuple[str, int, bool]]:
    queues = services.iter_urgent(person, only_own=False)
    return [(source.place, state.waiting.number, source.is_mine) for source, state in queues]


@pytest.mark.slow
def test_sources_are_sorted_by_own_team_then_oldest_open_letter(
    approved: Integration, ann: Person, ops: Person, cora: Person
) -> None:
    other = integrations.create(name="Other", slug="other", by=ann)
    broker, now = letters.create_broker(Environment.objects.get(slug="production")), timezone.now()
    for integration, place, days in (
        (approved, "own", 1),
        (other, "old", 9),
        (other, "older", 11),
        (other, "calm", 20),
    ):
        source = letters.create_source(integration, broker, place=place)
        letter = letters.create_letter(source, died_at=now - timedelta(days=days))
        letters.create_letter(source, died_at=now)
        if place == "calm":
            ledger.move_all(source.letters.values_list("pk", flat=True), State.OPEN, State.PARKED, by=ops)
        if place == "old":
            assert ledger.move(letter, State.ARCHIVED)
    assert list_urgent_sources(ops) == []
    background.count_depths()
    assert list_urgent_sources(ops) == [("older", 2, False), ("own", 2, False), ("old", 1, False)]
    assert list_urgent_sources(cora) == [("own", 2, True), ("older", 2, False), ("old", 1, False)]
    assert "Dead letters of Orders to payments Production 2 waiting in own" in text(get_home_page(cora))
    assert "oldest 1 day ago" in text(get_home_page(cora))
    DeadLetter.objects.filter(source__place="older").update(state="parked", moved_by=ops, version=F("version") + 1)
    assert list_urgent_sources(ops) == [("own", 2, False), ("old", 1, False)]
    with QueryLimit(5):
        assert len(list_urgent_sources(ops)) == 2


def test_inbox_omits_dead_letters_when_none_are_open(approved: Integration, cora: Person) -> None:
    source = letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")))
    letter = letters.create_letter(source, died_at=timezone.now() - timedelta(days=1))
    background.count_depths()
    assert "Dead letters of" in text(get_home_page(cora))
    ledger.move_all([letter.pk], State.OPEN, State.PARKED, by=cora)
    assert "Dead letters of" not in text(get_home_page(cora))


def test_signers_see_the_author_and_author_sees_signature_count(review, sign, ann, cora):
    sign(review, "author", "platform")
    [task] = get_home_page(cora).context["tasks"]
    assert ann.name in task.text
    [waiting] = get_home_page(ann).context["submitted"]
    assert (waiting.slug, waiting.version, waiting.signed, waiting.required) == ("orders-to-payments", "0.1", 2, 5)


def test_badge_counts_the_tasks_before_and_after_a_visit(review: Review, cora: Person) -> None:
    for _ in range(2):
        assert b">1<span" in sign_in(cora).get("/notices/count/").content
        assert len(get_home_page(cora).context["tasks"]) == 1
