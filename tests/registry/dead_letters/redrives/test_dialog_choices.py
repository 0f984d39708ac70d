"""How many messages a person redrives, which group they belong to, and how rows are told apart."""

import pytest
from django.urls import reverse

from registry.dead_letters.connecting import places
from registry.dead_letters.redrives import gathering, jobs
from registry.models import Broker, DeadLetterSource, RedriveJob
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.registry.dead_letters.brokers.on_call import open_dialog, open_retry, submit
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import run_cycles


@pytest.mark.long("dead_letters")
def test_only_the_oldest_are_sent(source, stream, ops_on_call, monkeypatch):
    monkeypatch.setattr(gathering, "CHUNK", 2)
    for _ in range(5):
        letters.create_letter(source)
    browser = sign_in(ops_on_call)
    for wrong_limit in ("0", "few"):
        page = submit(browser, open_dialog(browser, **{"to:none": stream.name}), "retry", act="send", limit=wrong_limit)
        assert page.status_code == 400 and "Write a number such as 100" in text(page)
    assert "Redrive 3 messages" in text(
        submit(browser, open_dialog(browser, **{"to:none": stream.name}), "retry", act="look", limit="3")
    )
    submit(browser, open_dialog(browser, **{"to:none": stream.name}), "retry", act="send", limit="3")
    redriving.drive(RedriveJob.objects.get())
    assert stream.read_ids() == [letter.wire_id for letter in source.letters.order_by("died_at", "pk")[:3]]


@pytest.mark.long("dead_letters")
def test_group_is_named_once_and_only_it_is_waited_for(source, stream, ops_on_call):
    stream.client.xgroup_create(stream.name, "billing")
    letters.create_letter(source)
    browser, field = sign_in(ops_on_call), f"group:{stream.name}"
    submit(browser, open_dialog(browser, **{"to:none": stream.name}), "retry", act="send", **{field: "billing"})
    job = run_cycles(RedriveJob.objects.get())
    stream.consume("billing")
    assert jobs.get_progress(run_cycles(job)).acknowledged == 1
    letters.create_letter(source)
    assert form(open_dialog(browser, **{"to:none": stream.name}), "retry")[field] == "billing"


@pytest.mark.long("dead_letters")
def test_rows_show_the_id_and_the_masked_body(source, start_redrive, ops_on_call, mallory):
    DeadLetterSource.objects.update(masked=["email"])
    letter = letters.create_letter(source, body=b'{"email": "kim@example.com", "order": "A-17"}')
    run_cycles(start_redrive())
    browser = sign_in(ops_on_call)
    assert "A-17" in text(browser.get(reverse("source", args=[source.pk]), {"state": "retrying"}))
    for page in (open_retry(browser), browser.get(reverse("letter", args=[letter.pk]))):
        assert letter.wire_id in text(page) and "A-17" in text(page) and "kim@" not in text(page)
    assert "A-17" not in text(open_retry(sign_in(mallory)))


@pytest.mark.long("dead_letters")
def test_the_dialog_says_what_becomes_of_unmapped_headers(source, stream, ops_on_call):
    letters.create_letter(source, headers=(("error", "No price"), ("original_queue", stream.name)))
    browser = sign_in(ops_on_call)
    dialog = open_dialog(browser, **{"to:none": stream.name})
    assert "original_queue seems to say where it failed" in text(dialog)
    assert "teams to name it under Header mapping" in text(dialog)
    assert "error No price" in text(dialog).partition("What the consumer receives")[2]
    submit(browser, dialog, "retry", act="send")
    redriving.drive(RedriveJob.objects.get())
    assert [message["error"] for message in stream.messages()] == ["No price"]


def test_a_mistyped_queue_is_a_problem_of_its_name(source, ada, monkeypatch):
    Broker.objects.update(kind="rabbitmq")
    monkeypatch.setattr(places, "fetch_queue_kinds", lambda broker: {"orders": "quorum"})
    page = sign_in(ada).post(reverse("source-destinations", args=[source.pk]), {"topic": "ordres"})
    assert "No queue of this name was found" in text(page)
    assert list(page.context["form"].errors) == ["topic"]
