"""What pages and mails say of a redrive. The judge is a consumer whose real results the test knows."""

import re
from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters.redrives import consumption, reports, results, sending
from registry.models import DeadLetter, RedriveJob
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import select
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.long("dead_letters")
CLAIMS = re.compile(r"didn't fail|\d+ (of \d+ )?processed|succe")
DUPLICATE = "processed, or skipped as a duplicate"


@pytest.fixture
def job(queue):
    """A redrive of two messages, which a consumer has taken and acknowledged."""
    queue.allow()
    queue.fail(*({"body": f'{{"order": {number}}}', "x-error": "no stock"} for number in range(2)))
    queue.press(queue.open_dialog(), "retry", act="send")
    job = RedriveJob.objects.get()
    for _ in range(3):
        RedriveJob.objects.update(next_send_at=None, rate_per_minute=60_000)
        sending.advance(job.pk, seconds=1)
    [(_, entries)] = queue.redis.xreadgroup("shipping", "worker", {queue.topic: ">"})
    assert queue.redis.xack(queue.topic, "shipping", *(entry_id for entry_id, _ in entries)) == 2
    consumption.record_reading(RedriveJob.objects.get())
    return job


def read_places(queue, job):
    reports.send_due()
    letter = queue.source.letters.latest("pk")
    urls = {
        "result": reverse("redrive", args=[job.pk]),
        "redrives": reverse("redrives"),
        "message": reverse("letter", args=[letter.pk]),
        "queue": f"{queue.url}?state=all",
        "inbox": "/",
    }
    return {name: queue.browser.get(url) for name, url in urls.items()}


def test_a_consumer_that_fails_and_drops_its_messages_gets_no_good_word(queue, job):
    queue.configure(read_through_at=redriving.get_future_time())
    assert results.decide_results(at=redriving.get_future_time()) == 2
    pages = read_places(queue, job)
    assert {name: claim[0] for name, page in pages.items() if (claim := CLAIMS.search(text(page)))} == {}
    assert not select(pages["result"], ".is-good, .counts .is-met") and not select(pages["redrives"], ".is-good")
    for name in ("result", "inbox"):
        assert "processed is not known" in text(pages[name])


def test_a_report_is_explained_once(queue, job):
    results.record_report(list(DeadLetter.objects.values_list("pk", flat=True)), timezone.now())
    pages = read_places(queue, job)
    assert [text(pages[name]).count(DUPLICATE) for name in ("result", "inbox")] == [1, 1]
    assert select(pages["result"], ".redrive-route .is-good")


def test_the_dialog_has_one_button_with_the_count_and_marks_a_cause_that_still_occurs(queue, monkeypatch):
    queue.allow()
    queue.fail(*({"body": "{}", "x-error": "no stock"} for _ in range(3)))
    dialog = queue.open_dialog()
    assert [" ".join(button.get_text().split()) for button in select(dialog, "#retry .is-main")] == [
        "Redrive 3 messages"
    ]
    assert "Is the cause fixed?" in text(dialog)
    monkeypatch.setattr("registry.dead_letters.redrives.round_trip.STILL_FAILING", timedelta(0))
    assert "Is the cause fixed?" not in text(queue.open_dialog())


def test_a_redrive_that_no_worker_prepares_asks_for_the_worker(queue):
    queue.allow()
    queue.fail({"body": "{}"})
    page = queue.press(queue.open_dialog(), "retry", act="send")
    assert "Is the worker running?" not in text(page)
    RedriveJob.objects.update(requested_at=timezone.now() - timedelta(minutes=2))
    assert "Is the worker running?" in text(queue.browser.get(page.wsgi_request.path))
