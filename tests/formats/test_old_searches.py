"""No redrive selects or sends by a search of an earlier grammar, and no message is lost or doubled by that."""

from importlib import import_module

import pytest
from django.apps import apps
from django.urls import reverse

from registry.audit import integrity
from registry.dead_letters.content import content_search
from registry.dead_letters.redrives import jobs, sending
from registry.models import Event, LetterSearch, RedriveJob
from tests import database
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue

MIGRATION = import_module("registry.migrations.0173_end_old_searches")
SEARCH = "tenant=nordic"
BODIES = [f'{{"tenant": "nordic", "order": {number}}}'.encode() for number in range(3)]

pytestmark = pytest.mark.slow


def start_redrive(queue):
    queue.allow()
    queue.fail(*({"body": body} for body in BODIES))
    queue.press(queue.open_dialog(search=SEARCH), "retry", act="send")
    return RedriveJob.objects.get()


def migrate(job, grammar):
    """Release 0.8.0 stored no grammar."""
    del job.selector["grammar"]
    if grammar:
        job.selector["grammar"] = grammar
    job.save(update_fields=["selector"])
    MIGRATION.cancel_redrives(apps, None)
    job.refresh_from_db()


def read_page(queue, job):
    return text(queue.browser.get(reverse("redrive", args=[job.pk])))


def test_a_redrive_that_has_not_selected_yet_is_cancelled_and_says_why(queue):
    job = start_redrive(queue)
    migrate(job, grammar=None)
    assert (job.state, queue.work()) == ("cancelled", [])
    assert "its search was written for an earlier release" in read_page(queue, job)
    requested, cancelled = (Event.objects.get(kind=f"redrive.{kind}") for kind in ("requested", "cancelled"))
    assert (cancelled.chain, cancelled.subject) == (requested.chain, requested.subject)
    assert integrity.verify().is_intact


def test_the_unsent_messages_are_released_and_each_is_sent_once(queue):
    job = start_redrive(queue)
    RedriveJob.objects.update(rate_per_minute=1)
    sending.advance(job.pk, seconds=1)
    assert (jobs.get_progress(job).sent, jobs.get_progress(job).waiting) == (1, 2)

    migrate(job, grammar=2)

    assert (job.state, jobs.get_progress(job).cancelled) == ("cancelled", 2)
    assert queue.source.letters.filter(state="open").count() == 2
    assert sorted(entry[b"body"] for entry in queue.send(queue.open_dialog(search=SEARCH))) == BODIES


def test_a_redrive_with_todays_grammar_goes_on(queue):
    job = start_redrive(queue)
    migrate(job, grammar=job.selector["grammar"])
    assert len(queue.work()) == len(BODIES)


def test_a_finished_redrive_keeps_its_search(queue):
    job = start_redrive(queue)
    queue.work()
    migrate(job, grammar=None)
    assert job.state == "finished" and f"3 messages, {SEARCH}" in read_page(queue, job)


def test_only_searches_for_terms_in_an_earlier_grammar_are_deleted(queue):
    queue.fail({"body": BODIES[0]})
    kept_text, old_terms = (content_search.find_or_start(queue.source, SEARCH, kind) for kind in ("text", "terms"))
    kept_terms = content_search.find_or_start(queue.source, "order=0", "terms")
    with database.with_dropped_column("registry_lettersearch", "grammar", "smallint DEFAULT 3") as cursor:
        cursor.execute(
            "UPDATE registry_lettersearch SET grammar = 1 WHERE id IN (%s, %s)", [kept_text.pk, old_terms.pk]
        )
        cursor.execute(MIGRATION.END_OLD_SEARCHES)
    assert set(LetterSearch.objects.all()) == {kept_text, kept_terms}
