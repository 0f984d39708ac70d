"""Whoever starts a redrive is told its result once, and whenever it needs a person."""

from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.audit import chat_messages
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.redrives import waves
from registry.models import DeadLetterSource, Event, Notice, OutboxMessage, Person
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.registry.dead_letters.redrives.progressing import run_cycles, wait


def list_reports():
    notices = Notice.objects.filter(kind__startswith="redrive.").order_by("pk")
    return [notice.text.partition("\n")[0] for notice in notices]


@pytest.mark.long("dead_letters")
def test_result_is_told_once_when_the_messages_have_stayed_away(source, stream, start_redrive, ops_on_call):
    Person.objects.filter(pk=ops_on_call.pk).update(email="ops@example.com", wants_mail=True)
    job = run_cycles(start_redrive(letters.create_letter(source)))
    stream.consume()
    assert (run_cycles(job).state, list_reports()) == ("finished", [])
    wait()
    summary = (
        "Messages: 1 taken and not come back within 10 minutes. "
        "Whether they were processed is not known. Look in the consumer's log."
    )
    assert list_reports() == [summary]
    path = reverse("redrive", args=[job.pk])
    mail = OutboxMessage.objects.get(payload__kind="redrive.concluded").payload
    assert source.place in mail["subject"] and summary in mail["text"] and mail["text"].endswith(path)
    chat = chat_messages.build_message(Event.objects.get(kind="redrive.concluded"), None)
    assert chat.lines[1:] == (f"From {source.place} to {stream.name}", summary) and chat.url.endswith(path)
    assert summary in text(sign_in(ops_on_call).get("/"))


@pytest.mark.long("dead_letters")
def test_stalled_redrive_asks_one_question_that_one_click_answers(source, stream, start_redrive, ops_on_call):
    job = run_cycles(start_redrive(*(letters.create_letter(source) for _ in range(3))))
    assert list_reports() == []
    wait()
    question = "Nothing shows that the messages are taken. Is the consumer running?"
    assert list_reports() == [f"{question} Messages: 1 with an unknown result, 2 not sent."]
    browser, url = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    assert question in text(browser.get("/"))
    page = browser.get(url)
    assert page.content.decode().count('name="act"') == 2
    assert "Change the rate" in text(browser.get(url, {"actions": "all"}))
    assert browser.post(url, form(page, "answer") | {"act": "skip_wait"}).status_code == 302
    assert question not in text(browser.get("/"))
    assert (run_cycles(job).state, len(stream.read_ids())) == ("finished", 3)


@pytest.mark.long("dead_letters")
def test_redrive_that_pauses_itself_says_so(source, start_redrive):
    job = run_cycles(start_redrive(*(letters.create_letter(source, body=b"secret") for _ in range(2))))
    letters.collect(source, BrokerMessage("900", b"secret"))
    run_cycles(job)
    assert list_reports() == ["It has paused itself. Is the cause fixed? Messages: 1 failed again, 1 not sent."]


@pytest.mark.parametrize(("trouble", "question"), [("", ""), ("Redis is not responding", "blocked")])
def test_a_worker_that_was_only_stopped_asks_nobody_about_the_broker(source, start_redrive, trouble, question):
    job = start_redrive(letters.create_letter(source))
    DeadLetterSource.objects.update(read_through_at=timezone.now() - timedelta(hours=1), trouble=trouble)
    assert waves.build_read_wait(job).question == question


def test_only_a_broker_that_keeps_failing_needs_a_person(source, start_redrive):
    job = start_redrive(letters.create_letter(source))
    questions = []
    for _ in range(6):
        waves.postpone_without_lease(job.pk, "Redis is not responding")
        job.refresh_from_db()
        questions.append(job.question)
    assert questions == [""] * 5 + ["blocked"]
